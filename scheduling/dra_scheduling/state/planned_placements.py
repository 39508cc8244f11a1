"""Decisions about pods that are not carried out yet, and whom the promises among them wait for."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator

import msgspec

from dra_scheduling.basics.mappings import add_count, exchange, remove_member
from dra_scheduling.model.crds.bindrequests import FAILED, BindPromise, BindRequest
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_key
from dra_scheduling.state.assignments import Assignment, Promise
from dra_scheduling.state.migrations import is_stored_as


class PlannedPlacement(msgspec.Struct, frozen=True):
    """A decision of this process. It counts until the API shows another BindRequest than `seen`, or a newer one."""

    assignment: Assignment
    seen: BindRequest | None
    promise: Promise | None = None
    """Set if the pod is only nominated."""

    def is_ended_by(self, pod: Pod) -> bool:
        """Whether this state of the pod replaces the decision: no BindRequest follows a nomination or a plain pod."""
        if self.promise is not None:
            return bool(pod.spec.node_name) or pod.metadata.is_deleting or pod.is_finished
        return bool(pod.spec.node_name) and self.assignment.is_plain

    def is_followed_by(self, request: BindRequest) -> bool:
        """Whether this state of the pod's BindRequest cannot be older than the decision."""
        if self.seen is None or self.seen.metadata.uid != request.metadata.uid:
            return True
        return self.seen.metadata.generation < request.metadata.generation

    def is_written_as(self, request: BindRequest | None) -> bool:
        """Whether this is the promise that the BindRequest carries."""
        terms, written = self.assignment.promise, request.spec.promise if request else None
        return terms is not None and is_stored_as(terms, written)


class Plans:
    """The plans by pod UID. `on_victim` is called with the UID of a pod that becomes a victim or ceases to be one."""

    def __init__(self, on_victim: Callable[[str], None]) -> None:
        self._plans: dict[str, PlannedPlacement] = {}
        self._awaiting: dict[str | ObjectKey, dict[str, Promise]] = {}
        self._on_victim = on_victim
        self.get = self._plans.get
        self.victims = Counter[str]()
        """The UIDs of the pods that promises evict."""
        self.promises = 0

    def __iter__(self) -> Iterator[PlannedPlacement]:
        return iter(self._plans.values())

    @property
    def is_awaiting(self) -> bool:
        """Whether any promise waits for a pod or claim."""
        return bool(self._awaiting)

    def awaiting(self, awaited: str | ObjectKey) -> list[Promise]:
        """Return the promises that wait for the pod of this UID, or the claim of this name."""
        return list(self._awaiting.get(awaited, {}).values())

    def set(self, uid: str, plan: PlannedPlacement | None) -> None:
        """Let this be the pod's plan."""
        before = exchange(self._plans, uid, plan)
        if before is not None and before.promise is not None:
            for awaited in _awaited(before.promise):
                remove_member(self._awaiting, awaited, uid)
            self._count_victims(before.assignment.promise, -1)
            self.promises -= 1
        if plan is not None and plan.promise is not None:
            for awaited in _awaited(plan.promise):
                self._awaiting.setdefault(awaited, {})[uid] = plan.promise
            self._count_victims(plan.assignment.promise, 1)
            self.promises += 1

    def follow(self, pod: Pod, before: BindRequest | None, request: BindRequest | None) -> None:
        """Take note that the pod's own BindRequest has changed from `before`; None stands for none.

        An ordinary request replaces its plan. A promise stays a plan, so that the loop can withdraw it at once.
        """
        uid = pod.metadata.uid
        plan = self.get(uid)
        if request is not None and request.spec.promise is None:
            if plan is not None and plan.is_followed_by(request):
                self.set(uid, None)
        elif request is None or request.phase == FAILED:
            if plan is not None and plan.is_written_as(request or before) and not _has_failed(before, request):
                self.set(uid, None)
        elif plan is None or plan.is_written_as(before):
            is_new = before is None or before.spec != request.spec
            if is_new and not (pod.spec.node_name or pod.metadata.is_deleting or pod.is_finished):
                assignment = _assignment_of(pod, request)
                self.set(uid, PlannedPlacement(assignment, request, as_promise(assignment)))

    def count_victim(self, uid: str, change: int) -> None:
        """Count more or fewer decisions that evict the pod."""
        add_count(self.victims, uid, change)
        self._on_victim(uid)

    def _count_victims(self, terms: BindPromise | None, change: int) -> None:
        """Count more or fewer promises with these terms."""
        for victim in () if terms is None else terms.victims:
            self.count_victim(victim.uid, change)


def as_promise(assignment: Assignment, victims: Iterable[str] = (), claims: Iterable[ObjectKey] = ()) -> Promise:
    """Return what the cluster holds for a promised assignment. It waits for what its terms name, else for these."""
    if (terms := assignment.promise) is not None:
        victims = (*(victim.uid for victim in terms.victims), *terms.awaited)
        claims = (ObjectKey(*name.partition("/")[::2]) for name in terms.victim_claims)
    return Promise(assignment=assignment, victims=tuple(victims), victim_claims=tuple(claims))


def _awaited(promise: Promise) -> set[str | ObjectKey]:
    return {*promise.victims, *promise.victim_claims}


def _has_failed(before: BindRequest | None, request: BindRequest | None) -> bool:
    """Whether this decision was known to have failed already, so that an equal promise is a later one."""
    return before is not None and before.phase == FAILED and (request is None or request.spec == before.spec)


def _assignment_of(pod: Pod, request: BindRequest) -> Assignment:
    spec = request.spec
    claims = [(entry, key) for entry in spec.resource_claim_allocations if (key := claim_key(pod, entry.name))]
    return Assignment(
        pod=pod,
        node=spec.selected_node,
        claims=tuple(entry for entry, _ in claims),
        claim_keys=tuple(key for _, key in claims),
        extended=spec.extended_resource_claim_allocation,
        of_node=spec.node_allocatable_resource_claim_statuses,
        volumes=spec.volume_bindings,
        promise=spec.promise,
    )
