"""Each pod's devices, with what it says of them: the input from which usable requests are summed up."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.identity_cache import KEPT_PARTS, IdentityCache
from dra_scheduling.basics.mappings import add_count, keep_bounded
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.tolerations import effective_tolerations
from dra_scheduling.charges.card_index import CardFilter, CardIndex, Cards
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import ChargeRange
from dra_scheduling.charges.device_measure import ONE_DEVICE, alternatives_of
from dra_scheduling.charges.entries import PodEntry
from dra_scheduling.charges.model_match import expressions_of
from dra_scheduling.charges.queue_sums import OUTSIDE_QUEUES, Payer, Stage
from dra_scheduling.charges.restricted_nodes import ANYWHERE
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.claims import DeviceRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, NODE_RESOURCES
from dra_scheduling.queues.queue_tree import QueueTree

_ANY_CARD = CardFilter(tolerations=ANYWHERE, requests=(None,))


class DeviceNeed(NamedTuple):
    """A pod's `amount` of a resource, and the `least` that it can be. An optional model is one that it may get."""

    resource: str
    amount: int
    least: int
    is_optional: bool = False


class CardUser(msgspec.Struct, frozen=True, cache_hash=True):
    """A pod as far as shares depend on it. Replicas are equal."""

    queue: str
    is_preemptible: bool
    card_filter: CardFilter
    needs: tuple[DeviceNeed, ...]

    def bound(self, tree: QueueTree, resource: str) -> int:
        """Return the most that its queues ever let such pods have."""
        path = tree.path(self.queue)
        limit = min(tree.terms(one).allowance(resource).limit for one in path)
        return limit if self.is_preemptible else min(limit, *(tree.quota_to_keep(one, resource) for one in path))

    def cards(self, need: DeviceNeed, index: CardIndex, tree: QueueTree) -> Cards:
        """Return the cards that it could use, without those of models that its queues never have room for."""
        cards = index.usable(self.card_filter, need.resource, -(-need.least // ONE_DEVICE))
        for model in tree.models.of_gpu if need.resource == GPU else ():
            if need.least > self.bound(tree, model):
                cards &= ~index.of(model)
        return cards


def count_user(by_queue: dict[str, dict[CardUser, int]], user: CardUser, step: int) -> None:
    """Add to the number of such pods in their queue. Nothing is kept of a queue without any."""
    if not add_count(users := by_queue.setdefault(user.queue, {}), user, step) and not users:
        del by_queue[user.queue]


class UserReader:
    """Derives users from the entries of a book. A claim that pods share counts for one of them."""

    def __init__(self, book: ChargeBook) -> None:
        self._book, self._sources = book, book.reader.sources
        self._replicas = IdentityCache[dict[str, tuple[object, CardUser]]]()

    def of(self, key: ObjectKey, entry: PodEntry) -> CardUser:
        """Return the user for a pod or a held place."""
        book, payer = self._book, entry.own.payer
        parts, requests = [entry.own.demand], list[DeviceRequest]()
        for name, user in entry.claims.items():
            requests += book.reader.requests_of(name, self._sources.claims.get(name), (user,))
            claim = book.claims.get(name)
            is_own = claim and (claim.own.payer.stage, claim.own.payer.queue) == (payer.stage, payer.queue)
            if claim and is_own and book.first_users.get(name, key) == key:
                parts.append(claim.own.demand)
        if (pod := self._sources.placements.pods.get(key)) is None:
            return self._new(None, payer, parts, ())
        replicas = self._replicas.get(pod.spec) or self._replicas.keep(pod.spec, {})
        inputs = payer, parts, requests, key.namespace
        if (known := replicas.get(payer.queue)) is None or known[0] != inputs:
            known = keep_bounded(replicas, payer.queue, (inputs, self._new(pod, payer, parts, requests)), KEPT_PARTS)
        return known[1]

    def _new(
        self, pod: Pod | None, payer: Payer, parts: Sequence[ChargeRange], requests: Iterable[DeviceRequest]
    ) -> CardUser:
        needs = self._needs(ChargeRange.of_all(parts))
        card_filter = self._filter_of(pod, payer, requests) if pod and needs else _ANY_CARD
        if payer.queue in OUTSIDE_QUEUES and payer.stage is not Stage.PENDING:
            card_filter = card_filter._replace(node_selector=(), affinity=None, tolerations=ANYWHERE)
        return CardUser(payer.queue, payer.is_preemptible or bool(pod and is_system_pod(pod)), card_filter, needs)

    def _needs(self, demand: ChargeRange) -> tuple[DeviceNeed, ...]:
        found = []
        for name, most in demand.most.items():
            if name in NODE_RESOURCES:
                continue
            if name in demand.expected:
                found.append(DeviceNeed(name, demand.expected[name], demand.least.get(name, 0)))
            elif name in self._book.reader.measure.models:
                is_gpu = GPU in demand.expected and name in self._sources.tree.models.of_gpu
                amount = demand.expected[GPU] if is_gpu else most if most < INFINITE else ONE_DEVICE
                is_whole = is_gpu and not self._book.reader.measure.models[name].selectors
                found.append(DeviceNeed(name, amount, demand.least.get(GPU, 0) if is_whole else 1, is_optional=True))
        return tuple(found)

    def _filter_of(self, pod: Pod, payer: Payer, requests: Iterable[DeviceRequest]) -> CardFilter:
        ways = (way for request in requests for _, way in alternatives_of(request))
        return CardFilter(
            tuple(pod.spec.node_selector.items()),
            pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution,
            payer.tolerations or effective_tolerations(pod, self._sources.pools.features),
            tuple(pod_requests(pod).items()),
            tuple((way.device_class_name, expressions_of(way.selectors)) for way in ways),
        )
