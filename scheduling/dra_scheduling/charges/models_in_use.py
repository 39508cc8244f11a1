"""Splits the GPUs in use by model, so that each counts once and the parts add up to the charge of `gpu`.

The name is that of the Queues' models, else the device's product, else the node's label, else its driver or resource.
"""

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.charges.charge_book import ChargeBook, is_in_use
from dra_scheduling.charges.queue_sums import ChargeEntry
from dra_scheduling.devices.product_names import device_model, model_label
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.queues.amounts import GPU, Amounts
from dra_scheduling.queues.daily_hours import ModelSample
from dra_scheduling.queues.device_hours import Account
from dra_scheduling.queues.product_models import counted_as

UNKNOWN = "(unknown)"
RETRIES_PER_SAMPLE = 50
"""Labels and slices can come after a pod. Holders of GPUs without a name take turns at being read again."""


class _Part(NamedTuple):
    defined: str
    """The Queues' models that it is of."""
    product: str
    source: str
    amount: int
    created: str
    device: DeviceID | None = None

    @property
    def model(self) -> str:
        return self.defined or self.product


class ModelsInUse:
    """Follows the entries of one book. A sample derives only those that were touched since the last one."""

    def __init__(self, book: ChargeBook) -> None:
        self.book = book
        self._touched = book.touched_gpus = {*book.pods, *book.claims}
        self._parts: dict[ObjectKey, list[tuple[str, _Part]]] = {}
        self._unnamed: dict[ObjectKey, None] = {}
        self._in_use: dict[Account, int] = {}
        self._by_creation: dict[tuple[Account, str], int] = {}
        self._products: dict[tuple[str, str], int] = {}

    def sample(self) -> ModelSample:
        """Return what is in use. The book must be refreshed."""
        for key in sorted(self._touched.union(islice(self._unnamed, RETRIES_PER_SAMPLE))):
            now = list(self._parts_of(key))
            for parts, sign in ((now, 1), (exchange(self._parts, key, now or None) or [], -1)):
                for queue, part in parts:
                    account = queue, key.namespace, part.model or part.source
                    add_count(self._in_use, account, sign * part.amount)
                    add_count(self._by_creation, (account, part.created), sign * part.amount)
                    add_count(self._products, (part.product, part.defined), sign)
            self._unnamed.pop(key, None)
            if not all(part.model for _, part in now):
                self._unnamed[key] = None
        self._touched.clear()
        models = self.book.reader.measure.models
        products = (counted_as(product, name, models) for product, name in self._products if product and models)
        return ModelSample(dict(self._in_use), dict(self._by_creation), products=tuple(products))

    def _parts_of(self, key: ObjectKey) -> Iterator[tuple[str, _Part]]:
        """Yield the parts of the pod and of the claim of this name, each with its queue."""
        # A driver that restarts takes its slices away for a while.
        known = {part.device: part for _, part in self._parts.get(key, ()) if part.device}
        for entry, split in ((self.book.pods.get(key), self._of_pod), (self.book.claims.get(key), self._of_claim)):
            if entry is None or not is_in_use(entry.own.payer) or not (left := entry.own.demand.expected.get(GPU, 0)):
                continue
            for part in (*split(key, entry.own), _Part("", "", UNKNOWN, left, "")):
                if amount := min(left, part.amount):
                    left -= amount
                    named = part if part.model or not part.device else known.get(part.device, part)
                    yield (
                        entry.own.payer.shown,
                        part._replace(defined=named.defined, product=named.product, amount=amount),
                    )

    def _of_pod(self, key: ObjectKey, entry: ChargeEntry) -> Iterator[_Part]:
        reader, placements = self.book.reader, self.book.reader.sources.placements
        if (commitment := placements.commitment_of(key)) is None:
            return
        labels, created = self._labels_of(commitment.node), placements.pods[key].metadata.creation_timestamp
        for name, amount in commitment.charge.amounts.items():
            amounts = reader.measure.of_requests([(name, amount)], entry.payer.models.certain)
            if GPU in amounts and name not in commitment.charge.from_dra:
                product = labels.get(model_label(labels, name), "")
                yield _Part(self._models_among(amounts), product, name, amounts[GPU], created or "")

    def _of_claim(self, key: ObjectKey, entry: ChargeEntry) -> Iterator[_Part]:
        reader = self.book.reader
        claim, models = reader.sources.claims.get(key), reader.measure.models.keys() & entry.demand.expected.keys()
        if (held := reader.results_of(key, claim, self.book.users.get(key, ()))) is None:
            return
        created = claim.metadata.creation_timestamp if claim else ""
        for one in held.results:
            amounts = reader.amounts(replace(held, results=(one,)), models)
            device = reader.sources.pools.device(one.device_id)
            defined, product = self._models_among(amounts), device_model(device.attributes)[0] if device else ""
            yield _Part(defined, product, one.driver, amounts.get(GPU, 0), created or "", one.device_id)

    def _models_among(self, amounts: Amounts) -> str:
        return "+".join(sorted(self.book.reader.measure.models.keys() & amounts.keys()))

    def _labels_of(self, node: str) -> Mapping[str, str]:
        state = self.book.reader.sources.nodes.get(node)
        return {} if state is None else state.node.metadata.labels
