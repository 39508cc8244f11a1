"""Follows the promises whose victims make room for a gang's spare.

The replacement may not exist yet, so such a promise has a BindRequest that names no pod, and holds keep the place. The
binder evicts as for any promise. The request is withdrawn once its victims are evicted, or nobody awaits them.
"""

from collections.abc import Callable, Iterable, Mapping
from hashlib import sha256

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.events import BindRequestWrite, Event, WriteResult
from dra_scheduling.cycle.evictions.promised_jobs import PromisedJobs
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.crds.bindrequests import FAILED, BindPromise, BindRequest
from dra_scheduling.model.crds.holds import REPLACEMENT
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.planned_placements import as_promise
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS, promised
from dra_scheduling.victims.search.victim_search import Victims


class SparePromise(Value, frozen=True):
    """The promise in the BindRequest `key`. It has a `failure` once it is known to evict nobody else."""

    key: ObjectKey
    node: str
    terms: BindPromise
    failure: str = ""

    @property
    def assignment(self) -> Assignment:
        """The decision to be written. Its pod exists nowhere, and only gives the BindRequest its name."""
        meta = ObjectMeta(name=self.key.name, namespace=self.key.namespace, uid=self.key.name)
        return Assignment(pod=Pod(meta), node=self.node, promise=self.terms)


class SparePromises(LoopPart):
    """The promises for spares, also those of earlier leaders. `stays` is called with a victim that was not evicted."""

    def __init__(
        self, cluster: Cluster, promises: PromisedJobs, stays: Callable[[str], None], state: Iterable[SparePromise]
    ) -> None:
        self._cluster, self._promises, self._stays = cluster, promises, stays
        self._by_key: dict[ObjectKey, SparePromise] = {}
        for promise in state:
            self._count(promise)

    def saved(self) -> Mapping[str, object]:
        """Return the promises."""
        return {"spare_promises": tuple(self._by_key.values())}

    def next_time(self) -> float | None:
        """Return when the first promise is withdrawn."""
        return min(map(self._end_of, self._by_key.values())) if self._by_key else None

    @hears(BindRequest)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Follow the stored promises. An older binder deletes them, as does any if an older CRD drops `spareFor`."""
        request = change.value
        if change.is_removed:
            if isinstance(request, BindRequest) and (promise := self._by_key.get(request.key)):
                self._end(replace(promise, failure=promise.failure or "its BindRequest was deleted"), change.now)
        elif isinstance(request, BindRequest) and (terms := request.spec.promise) and terms.spare_for:
            failure = (request.status.reason or FAILED) if request.phase == FAILED else ""
            self._count(SparePromise(request.key, request.spec.selected_node, terms, failure))

    def observe_event(self, event: Event, now: float) -> None:  # noqa: ARG002  part of the protocol
        """Give up a promise that was not stored. One without an answer may yet evict, and counts until it expires."""
        if not isinstance(event, BindRequestWrite) or not event.has_failed or event.result is WriteResult.LOST:
            return
        if (promise := self._by_key.get(event.pod)) is not None:
            self._count(replace(promise, failure="its BindRequest could not be written"))

    def make(self, member: ObjectKey, found: Victims, now: float) -> None:
        """Have the running victims evicted for the replacement of this member."""
        until = now + MARGIN_SECONDS + len(found.pods) // EVICTIONS_A_SECOND
        (place,) = promised(self._cluster, replace(found, assignments=found.assignments[:1]), until)
        if place.promise is not None and place.promise.victims:
            terms = replace(place.promise, spare_for=member.name)
            name = f"dra-spare-{sha256(f'{member} {terms.victims[0].uid} {now}'.encode()).hexdigest()[:16]}"
            self._count(promise := SparePromise(ObjectKey(member.namespace, name), place.node, terms))
            self._promises.store(promise.assignment)

    def update(self, now: float) -> None:
        """Withdraw the promises that are over."""
        for promise in [one for one in self._by_key.values() if self._end_of(one) <= now]:
            self._end(promise, now)
            self._promises.withdraw((as_promise(promise.assignment),))

    def _end_of(self, promise: SparePromise) -> float:
        holds, running = self._cluster.holds, self._running(promise)
        is_for_spare = any(not running.isdisjoint(hold.awaited) for hold in holds.of_kind(REPLACEMENT))
        is_awaited = is_for_spare or any(map(self._cluster.placements.plans.awaiting, running))
        return seconds_of(promise.terms.expires) if running and is_awaited and not promise.failure else 0.0

    def _running(self, promise: SparePromise) -> set[str]:
        at = self._cluster.placements
        return {one.uid for one in promise.terms.victims if at.takes_room(one.uid) and not at.is_terminating(one.uid)}

    def _count(self, promise: SparePromise) -> None:
        plans, before = self._cluster.placements.plans, self._by_key.get(promise.key)
        plans.count_victims(promise.terms, 1)
        plans.count_victims(before.terms if before else None, -1)
        self._by_key[promise.key] = promise

    def _end(self, promise: SparePromise, now: float) -> None:
        """Forget the promise. After a failure the victims back off, so that others are chosen."""
        refused, running = self._cluster.refused_evictions, sorted(self._running(promise))
        has_failed = promise.failure or seconds_of(promise.terms.expires) <= now
        # If the binder has named a victim, that one alone backs off.
        if has_failed and all(refused.of(uid).until <= now for uid in running):
            for uid in running:
                refused.note(uid, promise.failure or "it has not begun to terminate", now)
        self._cluster.placements.plans.count_victims(self._by_key.pop(promise.key).terms, -1)
        for uid in running:
            self._stays(uid)
            self._cluster.holds.wake()
