"""Which devices a request selects, and their sums by model."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.map_cells import STRANDED, CellPart
from dra_cli.ui.page_contract import ROWS, Paged, PageRequest, SortKeys
from dra_reports.listings.device_census import (
    CORDONED,
    DeviceCounts,
    DeviceEntry,
    DeviceHolder,
    added_counts,
    whole_cards,
)
from dra_reports.listings.device_racks import natural_order
from dra_reports.listings.device_report import DeviceModel, DevicesOfNode, DeviceUser, PartitionProfile, device_report
from dra_scheduling.fit.scoring.device_waste import UsualNeed

STATES = ("used", "free", "held", STRANDED, "tainted", CORDONED, "faulty")


class DeviceFilter:
    """The filters by namespace, queue (with those below it), model and state."""

    def __init__(self, snapshot: CommandSnapshot, request: PageRequest) -> None:
        self._namespace, self._queue, self._model = request.namespace, request.queue, request.model
        self._state = request.query.get("state", "")
        self._faulty = snapshot.cluster.faults.nodes
        self._above = snapshot.cluster.queues.attached
        self._profiles = {
            one for one in device_report(snapshot).partitions if self._model == one.model != str(one.card)
        }
        self._divided = {one.card for one in self._profiles}
        self.is_by_holder = bool(self._namespace or self._queue)

    def has_model(self, model: DeviceModel) -> bool:
        """Whether devices of this model pass, or some of their partitions."""
        return not self._model or self._model == str(model) or model in self._divided

    def has_profile(self, profile: PartitionProfile) -> bool:
        """Whether these partitions pass."""
        return profile in self._profiles if self._profiles else self.has_model(profile.card)

    def has_holder(self, one: DeviceHolder | DeviceUser) -> bool:
        """Whether the devices of this holder pass."""
        is_in_queue = not self._queue or self._queue in self._above.get(one.queue, (one.queue,))
        return self._namespace in {"", one.namespace} and is_in_queue

    def has_node(self, node: DevicesOfNode) -> bool:
        """Whether the node has a device that passes."""
        if self.is_by_holder and not any(self.has_holder(one) and self.has_model(one.model) for one in node.users):
            return False
        if self._state == "faulty":
            return any((one.faults or one.node in self._faulty) and self._is_of_model(one) for one in node.entries)
        field = self._state if self._state in STATES else "total"
        if any(getattr(counts, field) and self.has_profile(one) for one, counts in node.partitions.items()):
            return True
        return any(getattr(counts, field) and self._model in {"", str(one)} for one, counts in node.models.items())

    def has_part(self, part: CellPart) -> bool:
        """Whether a part of a cell passes; the others are dimmed."""
        entry, state = part.entry, self._state
        if self.is_by_holder and not (part.holder and self.has_holder(part.holder)):
            return False
        is_in_state = state not in STATES or state == part.state or (state, part.state) == ("free", STRANDED)
        is_faulty = part.has_fault or entry.node in self._faulty
        return (is_in_state or (state == "faulty" and is_faulty)) and self._is_of_model(entry)

    def selected(self, node: DevicesOfNode) -> Iterator[tuple[DeviceModel, int]]:
        """Yield how many of the node's devices the holders that pass have. One that they share counts once."""
        users = [(one.model, count) for one, count in node.users.items() if self.has_holder(one)]
        if len(users) <= 1 or sum(node.users.values()) == node.counts.used:
            yield from users
            return
        for one in whole_cards(node.entries):
            amounts = [each.amount for each in one.holders if each.amount and self.has_holder(each)]
            yield DeviceModel(one.model, one.driver), bool(amounts) if one.device else int(sum(amounts))

    def _is_of_model(self, entry: DeviceEntry) -> bool:
        return self._model in {"", entry.model or entry.driver, entry.product}


class ModelRow(NamedTuple):
    """The devices of one model. `selected` are those in use by the namespace or queue that is asked for."""

    model: DeviceModel
    counts: DeviceCounts
    selected: int
    partitions: Sequence[tuple[PartitionProfile, DeviceCounts]] = ()


def _count_of(field: str) -> Callable[[ModelRow], int]:
    return lambda row: int(getattr(row.counts, field))


MODEL_KEYS: SortKeys[ModelRow] = {
    "model": lambda one: str(one.model),
    "use": lambda one: one.counts.used / one.counts.total,
    "selected": lambda one: one.selected,
    **{field: _count_of(field) for field in ("total", *STATES)},
}


class ModelFigures(NamedTuple):
    """The devices by model. `models` names all that there are, and `selection` whose devices `selected` counts."""

    rows: Sequence[ModelRow]
    whole: DeviceCounts
    models: Sequence[str]
    selection: str
    needs: Sequence[UsualNeed]
    paged: Paged[ModelRow]


def model_figures(snapshot: CommandSnapshot, request: PageRequest) -> ModelFigures:
    """Return the physical devices, with their partitions, of the models that the request selects."""
    report, wanted, selected = device_report(snapshot), DeviceFilter(snapshot, request), Counter[DeviceModel]()
    for node in report.nodes.values() if wanted.is_by_holder else ():
        for model, count in wanted.selected(node):
            selected[model] += count
    profiles = sorted(
        filter(wanted.has_profile, report.partitions), key=lambda one: (one.size, natural_order(one.profile))
    )
    rows = [
        ModelRow(
            model, counts, selected[model], [(one, report.partitions[one]) for one in profiles if one.card == model]
        )
        for model, counts in report.models.items()
        if wanted.has_model(model)
    ]
    drivers = {one.model.driver for one in rows if one.counts.stranded}
    return ModelFigures(
        rows,
        added_counts(one.counts for one in rows),
        report.model_names,
        " in ".join(filter(None, (request.queue, request.namespace))),
        [need for source, need in report.needs.items() if source in drivers],
        request.paged(rows, ROWS, "models", MODEL_KEYS),
    )
