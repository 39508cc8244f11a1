"""Holds a pod against the limits of its queue and all ancestors, and a non-preemptible one against their quotas.

Most pods are settled before any node is asked: their least charge is too much, or their largest one fits. The others
get a `Headroom`, which the rule QueueLimits holds against the devices that each host finds.

The cpu and memory that devices take of their node are charged, but not checked beforehand, so one pod can exceed a
limit by that much.
"""

from collections.abc import Callable, Container, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.basics.tolerations import effective_tolerations
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.charges.demand import ChargeRange, PartitionEstimates, sum_of
from dra_scheduling.charges.device_measure import DeviceMeasure, alternatives_of
from dra_scheduling.charges.entries import PodEntry, labelled_queue
from dra_scheduling.charges.queue_sums import (
    OTHER_SCHEDULERS,
    OUTSIDE_QUEUES,
    ChargeEntry,
    Figure,
    Payer,
    QueueSums,
    Stage,
)
from dra_scheduling.charges.replicas.rollout_quota import RolloutQuota
from dra_scheduling.charges.restricted_nodes import passes
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.jobs.job import GUEST_QUEUE, Job
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.holds import Hold, ReservedCeiling
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import SIZE_ALTERNATIVE
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import GPU, INFINITE, NO_AMOUNTS, NODE_RESOURCES, Amounts, DeviceResource, figure
from dra_scheduling.queues.queue_tree import INVALID_QUEUE, NO_QUEUE
from dra_scheduling.queues.tree_repair import ROOT

OVER_LIMIT, OVER_QUOTA, CLAIM_OF_ANOTHER_QUEUE = "OverLimit", "NonPreemptibleOverQuota", "ClaimOfAnotherQueue"
OF_LIMITS = frozenset({OVER_LIMIT, OVER_QUOTA, CLAIM_OF_ANOTHER_QUEUE, NO_QUEUE, INVALID_QUEUE})
"""The reasons for which `QueueLimits` refuses a pod."""
FREES_QUOTA = (
    ClusterEvent.CHARGES | ClusterEvent.QUEUES | ClusterEvent.ROOM | ClusterEvent.DEVICES | ClusterEvent.CLASSES
)
KEPT_AWAITED = 256
_ADDS_CAPACITY = ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.SUPPLY


class Ceiling(NamedTuple):
    """A limit or quota of one queue, and how much of it is `used` without the pod's own requests and new devices."""

    reason: str
    queue: str
    resource: str
    bound: int
    used: int
    is_quota: bool = False
    """As in `ReservedCeiling`."""
    reserved: Hold | None = None
    """With this reservation, `used` is what will be used once its job has started."""

    def is_same_as(self, kept: ReservedCeiling) -> bool:
        """Whether a reservation means this ceiling."""
        return kept == self.reserving(kept.amount)

    def reserving(self, amount: float) -> ReservedCeiling:
        """Return the reservation of an amount below it."""
        is_limit = self.reason == OVER_LIMIT
        return ReservedCeiling(
            queue=self.queue, resource=self.resource, is_limit=is_limit, is_quota=self.is_quota, amount=amount
        )

    def is_exceeded_by(self, amounts: Amounts) -> bool:
        """Whether these amounts are too much. Nothing is never too much, even in a queue that is over its limit."""
        return amounts.get(self.resource, 0) > max(self.bound - self.used, 0)

    def refusal(self, amounts: Amounts, remark: str = "") -> Refusal:
        """Return the refusal of amounts that exceed it."""
        name = self.resource
        total, bound = figure(name, self.used + amounts.get(name, 0)), figure(name, self.bound)
        noun = "quota" if self.is_quota else "limit" if self.reason == OVER_LIMIT else "quota for non-preemptible pods"
        figures = f"{total} > {bound}" if total != bound else f"{figure(name, self.used)} of {bound} in use"
        message = f"queue {self.queue} would exceed its {name} {noun}: {figures}{remark}"
        if self.reserved is None or self.reserved.quota is None:
            facts = ReasonFacts(steady=f"{self.queue} {name} {noun} {bound}{remark}")
            return Refusal(reason=self.reason, message=message, wake=FREES_QUOTA, queue=self.queue, facts=facts)
        until = self.reserved.quota.terms.lent_until
        lent = "" if until is None else f", except for jobs that end by {time_of(until)}"
        message = f"room in the {name} {noun} of queue {self.queue} is reserved {self.reserved.reason}{lent}"
        return Refusal(reason=self.reason, message=message, wake=FREES_QUOTA | ClusterEvent.SHARES, queue=self.queue)


class _Left(Ceiling):
    """A quota that nobody has written: what the others leave of an ancestor's."""

    __slots__ = ()

    def refusal(self, amounts: Amounts, remark: str = "") -> Refusal:
        refusal = super().refusal(amounts, f"{remark}; it has only what the quotas of other queues leave")
        if self.reserved is not None or not isinstance(self, _LeftOfCluster):
            return refusal
        return replace(refusal, wake=refusal.wake | _ADDS_CAPACITY, facts=replace(refusal.facts, lacks_remainder=True))


class _LeftOfCluster(_Left):
    """What the quotas leave of the cluster. It grows with new nodes."""

    __slots__ = ()


class ModelChoice(NamedTuple):
    """The models that a pod may get, by what its queues have left of them.

    The nodes of a `closed` one refuse it, whichever of their devices it would get.
    """

    closed: tuple[tuple[DeviceResource, Refusal], ...] = ()
    within_quota: tuple[DeviceResource, ...] = ()
    borrowed: tuple[DeviceResource, ...] = ()
    classes: ClassIndex | None = None


NO_CHOICE = ModelChoice()


class Headroom(NamedTuple):
    """The ceilings that a pod may or may not exceed, depending on its devices.

    There are none if it fits on any devices, but some would leave more of a ceiling than others.
    `paid` are the shared claims that have no devices yet, but that the plan has charged already.
    """

    ceilings: tuple[Ceiling, ...]
    measure: DeviceMeasure
    paid: tuple[ObjectKey, ...] = ()
    choice: ModelChoice = NO_CHOICE
    partitions: PartitionEstimates | None = None

    def refusal(self, amounts: Amounts) -> Refusal | None:
        """Return the refusal by the first ceiling that these amounts exceed."""
        return next((one.refusal(amounts) for one in self.ceilings if one.is_exceeded_by(amounts)), None)


class _Awaited(NamedTuple):
    """What the pods with these UIDs free, by queue, as of a `mark` of the touched queues."""

    uids: Sequence[str]
    tree_revision: int
    mark: int
    freed: Mapping[str, Amounts]


class QueueLimits:
    """The limits in a cluster. While a plan is being made, the pods on its hosts count as if they were placed."""

    def __init__(
        self,
        charges: ClusterCharges,
        journal: Journal,
        reserved: Callable[[Pod], Sequence[Hold]] = lambda _: (),
        kept_quotas: Container[str] = (),
    ) -> None:
        """`reserved` returns the holds of room in queues that a pod may not use.

        `kept_quotas` are the queues whose quota is a limit for such pods.
        """
        self._charges, self._sources, self._journal = charges, charges.sources, journal
        self._reserved, self._kept_quotas, self.is_waived = reserved, kept_quotas, False
        self._not_borrowing: str | None = None
        self._borrowing = frozenset[ObjectKey]()
        self.can_be_launched: Callable[[Pod, Amounts, Amounts, DeviceMeasure], bool] | None = None
        """Whether NodePools can still add some amounts, in nodes that suit a pod which takes the first ones."""
        self._planned_sums, self._rollouts = QueueSums(), RolloutQuota(charges)
        self._planned: dict[tuple[type, ObjectKey], ChargeEntry] = {}
        self._limited: dict[str, bool] = {}
        self._tree_revision = -1
        self._awaited: dict[Hashable, _Awaited] = {}

    def verdict(self, pod: Pod) -> Refusal | Headroom | None:
        """Return why the pod's queue cannot take it, or what its devices must stay within, or None if it surely fits.

        A pod that has a place is asked as if it were to move: it fits unless its queue is above a ceiling already.
        """
        if self._needs_no_charges(pod):
            # Otherwise the charges would be derived for this alone, and those of a trial again after it.
            return None
        book = self._charges.book()
        if book is None or (entry := book.pods.get(pod.key)) is None or entry.own.payer.queue == OTHER_SCHEDULERS:
            return None
        if (self._planned and (Pod, pod.key) in self._planned) or is_system_pod(pod):
            return None
        is_guest = entry.own.payer.queue == GUEST_QUEUE
        if is_guest and entry.own.payer.stage is not Stage.PENDING:
            return None
        refusal = None if is_guest else self._queue_refusal(book, entry) or self._foreign_claim(book, entry)
        return refusal or (self._when_idle(book, entry) if self.is_waived else self._against_ceilings(book, entry, pod))

    def _when_idle(self, book: ChargeBook, pod: PodEntry) -> Headroom | None:
        """Return the ceilings of the models that the pod may get or not, and that no end of other pods would open."""
        if not (models := book.reader.measure.models):
            return None
        demand = ChargeRange.of_all([pod.own.demand, *(one.demand for _, one in self._claims_of(book, pod))])
        names = sorted((models.keys() & demand.most) - demand.least.keys())
        idle = (one._replace(used=0) for one in self._ceilings(book, pod.own.payer, names))
        found = tuple(one for one in idle if one.is_exceeded_by(demand.most))
        return (
            Headroom(found, book.reader.measure, partitions=book.reader.estimator.shares.partitions) if found else None
        )

    def headroom(self, pod: Pod) -> Headroom | None:
        """Return the `verdict` if it depends on the pod's devices. This is asked for every class of pods."""
        tree = self._sources.tree
        if not (tree and (tree.models.with_quota or self.has_ceiling(pod))):
            return None
        if not tree.models and self._charges.is_exact(pod):
            # It exceeds a ceiling on all devices, or on none.
            return None
        found = self.verdict(pod)
        if tree.models and not isinstance(found, Refusal):
            found = self._with_choice(pod, found)
        if found is None and pod.spec.resource_claims and not self._charges.is_exact(pod):
            book = self._charges.book()
            return None if book is None else Headroom((), book.reader.measure)
        return found if isinstance(found, Headroom) else None

    def _with_choice(self, pod: Pod, found: Headroom | None) -> Headroom | None:
        book, tree = self._charges.book(), self._sources.tree
        if book is None or (entry := book.pods.get(pod.key)) is None or entry.own.payer.queue == OTHER_SCHEDULERS:
            return found
        payer, measure = entry.own.payer, book.reader.measure
        claims = (one.demand for _, one in self._claims_of(book, entry) if one.payer.stage is payer.stage)
        demand = ChargeRange.of_all([entry.own.demand, *claims])
        closed: dict[DeviceResource, Refusal] = {}
        for one in found.ceilings if found else ():
            least = {one.resource: demand.least.get(GPU, 0)}
            if one.resource in tree.models.of_gpu and one.is_exceeded_by(least):
                refusal = one.refusal(least)
                wake = ClusterEvent.QUEUES if least[one.resource] > one.bound and type(one) is Ceiling else refusal.wake
                if not (model := measure.models[one.resource]).selectors:
                    closed.setdefault(model, replace(refusal, wake=wake | ClusterEvent.NODE))
        within, borrowed = list[DeviceResource](), list[DeviceResource]()
        for name in (one for one in tree.models.with_quota if one in demand.most and one not in demand.least):
            amount = demand.expected.get(GPU) or demand.most[name]
            used = self._used(book, payer.queue, Figure.STAYING, name)
            has_quota = used + amount <= tree.terms(payer.queue).allowance(name).quota
            (within if has_quota else borrowed).append(measure.models[name])
        if not (closed or within or borrowed):
            return found
        choice = ModelChoice(tuple(closed.items()), tuple(within), tuple(borrowed), self._sources.classes)
        return (found or Headroom((), measure))._replace(choice=choice)

    def has_ceiling(self, pod: Pod, job: Job | None = None) -> bool:
        """Whether a limit, or a quota for non-preemptible pods, may apply to the pod."""
        job, tree = job or self._sources.jobs.job_of(pod), self._sources.tree
        if job.is_guest:
            is_firm = tree.has_remainder and self._sources.jobs.remainder.is_never_reclaimed(pod, job)
            return is_firm and not is_system_pod(pod)
        is_bounded = self._has_limit(job.queue) or not self._charges.is_preemptible(pod, job)
        if not is_bounded:
            is_bounded = bool(self._sources.jobs.rollouts.mixed) and self._charges.protection.is_surge(pod)
        return is_bounded and not (job.manager or is_system_pod(pod))

    def has_room(self, pod: Pod, amounts: Amounts, besides: QueueSums, *, on_new_nodes: bool = False) -> bool:
        """Whether the pod's queues could be charged these amounts, on top of their charges and of other sums."""
        for one in self.ceilings(pod, amounts):
            if on_new_nodes and isinstance(one, _LeftOfCluster):
                continue
            more = besides.get(one.queue, Figure.CHARGED if one.reason == OVER_LIMIT else Figure.NON_PREEMPTIBLE)
            if one._replace(used=one.used + more.get(one.resource, 0)).is_exceeded_by(amounts):
                return False
        return True

    def would_exceed(self, pods: Sequence[Pod]) -> bool:
        """Whether these pending pods of one job are expected to exceed a ceiling. A lack of nodes can hide that."""
        if not (self._sources.tree and self.has_ceiling(pods[0])):
            return False
        demand = self._charges.demand(pods)
        return any(one.is_exceeded_by(demand) for one in self.ceilings(pods[0], demand))

    def too_low_for(self, pods: Sequence[Pod]) -> Ceiling | None:
        """Return a ceiling that these pending pods of one job exceed on any devices, even in an empty queue."""
        if self.is_waived or not (pods and self._sources.tree and self.has_ceiling(pods[0])):
            return None
        least = self._charges.least_demand(pods)
        return next(
            (one._replace(used=0) for one in self.ceilings(pods[0], least) if least[one.resource] > one.bound), None
        )

    def borrows_for_rollout(self, pods: Sequence[Pod]) -> bool:
        """Whether these pending pods of a non-preemptible service exceed a quota while its old replicas run."""
        book = self._charges.book() if pods and self._charges.protection.is_surge(pods[0]) else None
        if book is None or (entry := book.pods.get(pods[0].key)) is None:
            return False
        demand = self._charges.demand(pods)
        found = self._ceilings(book, self._payer(entry, pods[0]), sorted(demand))
        if self._sources.jobs.rollouts.role_of(pods[0]) is RolloutRole.SUCCESSOR:
            found = map(partial(self._beside_replicas, pods[0]), found)
        return any(one.reason == OVER_QUOTA and one.is_exceeded_by(demand) for one in found)

    def exceeded_by_guesses(self, pods: Sequence[Pod]) -> Iterator[Ceiling]:
        """Yield the ceilings that these pending pods of one job exceed only because of guessed charges."""
        if not (guessed := self._charges.guessed()):
            return
        demand = self._charges.demand(pods)
        for one in self.ceilings(pods[0], demand):
            if one.is_exceeded_by(demand) and not self._less(one, guessed).is_exceeded_by(demand):
                yield one

    def ceilings(self, pod: Pod, amounts: Amounts, *, with_quota: bool = False) -> list[Ceiling]:
        """Return the ceilings that apply to these amounts of the pod's job, `with_quota` as if it could not borrow."""
        book = self._charges.book() if with_quota or self.has_ceiling(pod) else None
        if book is None or (entry := book.pods.get(pod.key)) is None:
            return []
        payer, names = self._payer(entry, pod), sorted(name for name, amount in amounts.items() if amount > 0)
        judged = sorted(self._sources.tree.models.judged(amounts).keys() & names) if with_quota else []
        own = (
            self._with_new_nodes(pod, self._seen_by(pod, one), amounts) for one in self._ceilings(book, payer, names)
        )
        return [*own, *self._quotas(book, payer.queue, judged)]

    def limits_models(self, pod: Pod) -> bool:
        """Whether the pod's queues have room for some devices of a model, but not for any number."""
        models = self._sources.tree.models.by_name
        return bool(models) and any(one.bound for one in self.ceilings(pod, dict.fromkeys(models, 1)))

    def without(self, ceiling: Ceiling, pods: Iterable[Pod]) -> Ceiling:
        """Return the ceiling as it will be once these pods, and those that are leaving anyway, have ended."""
        if ceiling.reason != OVER_LIMIT:
            pods = [one for one in pods if not self._charges.is_preemptible(one)]
        return self._once_freed(ceiling, self._charges.freed_by(pods))

    def _once_freed(self, ceiling: Ceiling, freed: Mapping[str, Amounts]) -> Ceiling:
        charges, queue, name, used = self._charges, ceiling.queue, ceiling.resource, ceiling.used
        if ceiling.reason == OVER_LIMIT:
            used -= charges.charged(queue).get(name, 0) - charges.staying(queue).get(name, 0)
        return self._less(ceiling._replace(used=used), freed)

    def may_refuse_replacements(self, hold: Hold, pods: Sequence[Pod]) -> bool:
        """Whether a reservation leaves too little room if these placed pods start anew, and none of them passes it."""
        uids, kept = (hold.quota.awaited, hold.quota.ceilings) if hold.quota else ((), ())
        moved = {pod.metadata.uid for pod in pods}
        ending = [pod for uid in uids if uid not in moved and (pod := self._sources.placements.pod_with(uid))]
        ceilings = {one for pod in pods for one in self.ceilings(pod, self._charges.held_by((pod,)), with_quota=True)}
        pairs = ((one, each.amount) for one in ceilings for each in kept if one.is_same_as(each))
        return any(self.without(one, ending).used + int(amount) > one.bound for one, amount in pairs)

    @contextmanager
    def waived(self) -> Iterator[None]:
        """Let no ceiling refuse a pod within the block. It still gets no model that its queues never have room for."""
        before, self.is_waived = self.is_waived, True
        try:
            yield
        finally:
            self.is_waived = before

    @contextmanager
    def keeping(self, holds: Sequence[Hold]) -> Iterator[None]:
        """Keep every pod out of the room of these holds within the block, and out of no other."""
        before, self._reserved = self._reserved, lambda _: holds
        try:
            yield
        finally:
            self._reserved = before

    @contextmanager
    def borrowing_no_model(self, queue: str) -> Iterator[None]:
        """Let the queue's quotas of models be limits within the block."""
        before, self._not_borrowing = self._not_borrowing, queue
        try:
            yield
        finally:
            self._not_borrowing = before

    def plan(self, pod: Pod, found: Mapping[ObjectKey, Amounts], own: Amounts | None = None) -> None:
        """Count a pending pod until the open statement ends. What is not `found` or given counts as expected."""
        book = self._charges.book()
        entry = None if book is None else book.pods.get(pod.key)
        if book is None or entry is None or entry.own.payer.stage is not Stage.PENDING or not self._journal.is_open:
            return
        if not self._planned:
            self._planned_sums.set_paths(self._sources.tree.attached)
        payer = replace(self._payer(entry, pod), stage=Stage.PLACED)
        self._set_planned((Pod, pod.key), ChargeEntry(payer, ChargeRange.exactly(own) if own else entry.own.demand))
        for key, claim in self._claims_of(book, entry):
            if key in found or claim.payer.stage is Stage.PENDING:
                demand = ChargeRange.exactly(found[key]) if key in found else claim.demand
                self._set_planned((ResourceClaim, key), ChargeEntry(payer, demand))

    def _payer(self, entry: PodEntry, pod: Pod) -> Payer:
        """Return who is held against the ceilings. A rollout's new pod needs the quota that the old ones will leave."""
        payer = entry.own.payer
        if payer.stage is Stage.PENDING and self._charges.protection.is_surge(pod):
            return replace(payer, is_preemptible=False)
        return replace(payer, is_preemptible=True) if self._borrowing and pod.key in self._borrowing else payer

    @contextmanager
    def as_replacements(self, pods: Iterable[Pod]) -> Iterator[None]:
        """Let these replicas borrow within the block, as new ones may. Only the placed pods had the quota."""
        protection, jobs, before = self._charges.protection, self._sources.jobs, self._borrowing
        self._borrowing = frozenset(pod.key for pod in pods if protection.may_borrow(pod, jobs.job_of(pod)))
        try:
            yield
        finally:
            self._borrowing = before

    def _seen_by(self, pod: Pod, ceiling: Ceiling) -> Ceiling:
        if ceiling.reason == OVER_QUOTA and self._sources.jobs.rollouts.mixed:
            more = self._rollouts.still_to_come(pod, ceiling.queue, ceiling.resource)
            ceiling = ceiling._replace(used=ceiling.used + more)
        return self._beside_replicas(pod, ceiling)

    def _with_new_nodes(self, pod: Pod, ceiling: Ceiling, amounts: Amounts) -> Ceiling:
        """Return the remainder with the GPUs and tainted nodes that the pod may use, and what NodePools can add."""
        if not isinstance(ceiling, _LeftOfCluster):
            return ceiling
        name, remainder, charges, unusable = ceiling.resource, self._sources.tree.remainder, self._charges, 0
        if name == GPU and (parts := charges.partitions):
            left, unusable = (parts.all, 0) if charges.takes_partitions(pod) else (parts.for_good, parts.size)
            ceiling = ceiling._replace(bound=max(ceiling.bound + left - parts.counted, 0))
        if (wanted := ceiling.used + amounts.get(name, 0)) <= ceiling.bound:
            return ceiling
        apart, tolerations = charges.set_apart.get(name, {}), effective_tolerations(pod, self._sources.pools.features)
        counted = charges.total().get(name, 0) - sum(apart.values()) - unusable
        lacking = wanted - ceiling.bound + max(remainder.written[name] - counted, 0)
        lacking -= sum(idle for barrier, idle in apart.items() if passes(tolerations, barrier))
        if lacking <= 0 or self.can_be_launched is None:
            return ceiling if lacking > 0 else ceiling._replace(bound=wanted)
        own = charges.demand((pod,)) or charges.held_by((pod,))
        has_room = self.can_be_launched(pod, {name: own.get(name, 0)}, {name: lacking}, charges.measure())
        return ceiling._replace(bound=wanted) if has_room else ceiling

    def _beside_replicas(self, pod: Pod, ceiling: Ceiling) -> Ceiling:
        protection = self._charges.protection
        if ceiling.reason != OVER_QUOTA or not (protection.in_quota or protection.exchangeable):
            return ceiling
        return ceiling._replace(used=ceiling.used + protection.correction(pod, ceiling.queue, ceiling.resource))

    def _less(self, ceiling: Ceiling, by_queue: Mapping[str, Amounts]) -> Ceiling:
        below = (some for leaf, some in by_queue.items() if ceiling.queue in self._sources.tree.path(leaf))
        return ceiling._replace(used=ceiling.used - sum(some.get(ceiling.resource, 0) for some in below))

    def _needs_no_charges(self, pod: Pod) -> bool:
        """Whether the pod's queue takes it whatever is charged: there is no ceiling, and no queue owns its claims."""
        sources, claims = self._sources, self._sources.claims
        if not sources.tree or sources.placements.pods.get(pod.key) is not pod:
            return False
        if sources.placements.takes_room(pod.metadata.uid) or self.has_ceiling(pod, job := sources.jobs.job_of(pod)):
            return False
        return sources.tree.refusal(job.queue) is None and not any(
            claims.held_allocation(key) or labelled_queue(claims.get(key)) for key in claim_keys(pod).values()
        )

    def _set_planned(self, key: tuple[type, ObjectKey], entry: ChargeEntry | None) -> None:
        before = self._planned.pop(key, None)
        self._journal.note(partial(self._set_planned, key, before))
        self._planned_sums.replace(before, entry)
        if entry is not None:
            self._planned[key] = entry

    def _claims_of(self, book: ChargeBook, pod: PodEntry) -> Iterator[tuple[ObjectKey, ChargeEntry]]:
        for key in pod.claims:
            if (claim := book.claims.get(key)) and claim.own.demand.most:
                yield key, self._planned.get((ResourceClaim, key), claim.own)

    def _queue_refusal(self, book: ChargeBook, pod: PodEntry) -> Refusal | None:
        """Return why the queue takes no pods. An invalid one in use may refill its quota, for the pods it loses."""
        tree, queue = self._sources.tree, pod.own.payer.queue
        refusal = tree.refusal(queue)
        if refusal is None or refusal.reason != INVALID_QUEUE or not book.sums.get(queue, Figure.STAYING):
            return refusal
        new = (claim for _, claim in self._claims_of(book, pod) if claim.payer.stage is Stage.PENDING)
        most = sum_of(one.demand.most for one in (pod.own, *new))
        for terms in (one for one in map(tree.terms, tree.path(queue)) if one.errors):
            # An entry that cannot be read may have limited some of the GPUs.
            is_read = GPU in most and not tree.written_terms(terms.name).errors
            for name in (GPU,) if is_read else most.keys() - NODE_RESOURCES:
                if self._used(book, terms.name, Figure.CHARGED, name) + most[name] > terms.allowance(name).quota:
                    return replace(refusal, wake=refusal.wake | FREES_QUOTA)
        return None

    def _foreign_claim(self, book: ChargeBook, pod: PodEntry) -> Refusal | None:
        own = pod.own.payer.queue
        for key, claim in self._claims_of(book, pod):
            if claim.payer.queue == own or claim.payer.queue in OUTSIDE_QUEUES:
                continue
            if claim.payer.stage is not Stage.PENDING or book.reader.labelled_queue(self._sources.claims.get(key)):
                message = f"ResourceClaim {key} is charged to queue {claim.payer.queue}, but the pod is in queue {own}"
                wake = ClusterEvent.CHARGES | ClusterEvent.CLAIMS
                return Refusal(reason=CLAIM_OF_ANOTHER_QUEUE, message=message, wake=wake)
        return None

    def _against_ceilings(self, book: ChargeBook, pod: PodEntry, asking: Pod) -> Refusal | Headroom | None:
        payer = self._payer(pod, asking)
        if payer.is_preemptible and not self._has_limit(payer.queue):
            return None
        claims = dict(self._claims_of(book, pod))
        names = sorted({name for one in (pod.own, *claims.values()) for name in one.demand.most})
        undecided = [] if payer.stage is Stage.PENDING else list(self._of_other_models(book, payer, asking))
        ceilings = [self._seen_by(asking, one) for one in self._ceilings(book, payer, names)]
        if any(isinstance(one, _LeftOfCluster) for one in ceilings):
            asked = self._charges.demand_anywhere(asking)
            ceilings = [self._with_new_nodes(asking, one, asked) for one in ceilings]
        if payer.queue == self._not_borrowing:
            ceilings += self._quotas(book, payer.queue, self._sources.tree.models.with_quota)
        kept = [*ceilings, *self._quotas(book, payer.queue, names)] if payer.queue in self._kept_quotas else ceilings
        for ceiling in chain(ceilings, self._as_reserved(book, kept, asking) if payer.stage is Stage.PENDING else ()):
            if payer.stage is not Stage.PENDING:
                if ceiling.used > ceiling.bound:
                    return ceiling.refusal({})
                continue
            added = {key: one.demand for key, one in claims.items() if _is_added(one.payer, ceiling)}
            demand = ChargeRange.of_all([pod.own.demand, *added.values()])
            if ceiling.is_exceeded_by(demand.least):
                return self._refusal(book, asking, ceiling, demand.least)
            if ceiling.is_exceeded_by(demand.most):
                given = sum_of(one.most for key, one in added.items() if self._has_devices(key))
                undecided.append(ceiling._replace(used=ceiling.used + given.get(ceiling.resource, 0)))
        paid = tuple(key for key in claims if (ResourceClaim, key) in self._planned)
        partitions = book.reader.estimator.shares.partitions
        return Headroom(tuple(undecided), book.reader.measure, paid, partitions=partitions) if undecided else None

    def _of_other_models(self, book: ChargeBook, payer: Payer, pod: Pod) -> Iterator[Ceiling]:
        """Yield the ceilings for a placed pod that moves to another model. All pods of the queue may move with it."""
        held = self._charges.held_by((pod,)) if book.reader.measure.models else NO_AMOUNTS
        for one in self._ceilings(book, payer, sorted(book.reader.measure.models.keys() - held)):
            others = self._used(book, one.queue, Figure.CHARGED, GPU) - held.get(GPU, 0)
            yield one._replace(used=max(one.used, others))

    def _as_reserved(self, book: ChargeBook, ceilings: Sequence[Ceiling], pod: Pod) -> Iterator[Ceiling]:
        """Yield the ceilings as they will be when the jobs start whose reservations keep the pod out."""
        for hold in self._reserved(pod) if ceilings else ():
            uids, kept = (hold.quota.awaited, hold.quota.ceilings) if hold.quota else ((), ())
            for ceiling, amount in ((one, each.amount) for one in ceilings for each in kept if one.is_same_as(each)):
                then = self._without_awaited(book, ceiling, hold.beneficiary, uids)
                yield then._replace(used=then.used + int(amount), reserved=hold)

    def _without_awaited(self, book: ChargeBook, ceiling: Ceiling, job: Hashable, uids: Sequence[str]) -> Ceiling:
        """Return the ceiling `without` the pods that a job awaits.

        These may be hundreds, and each step of a trial asks. So what they free of a limit is summed up again only if a
        pod or claim below it has changed.
        """
        tree, pods = self._sources.tree, filter(None, map(self._sources.placements.pod_with, uids))
        if ceiling.reason != OVER_LIMIT:
            return self.without(ceiling, pods)
        known = self._awaited.get(key := (job, ceiling.queue))
        is_known = known is not None and known.uids is uids and known.tree_revision == tree.revision
        mark, touched = book.touched_queues.since(known.mark if known and is_known else book.touched_queues.mark)
        if known and is_known and not any(ceiling.queue in tree.path(queue) for queue in touched):
            freed = known.freed
        else:
            freed = self._charges.freed_by(pods)
        keep_bounded(self._awaited, key, _Awaited(uids, tree.revision, mark, freed), KEPT_AWAITED)
        return self._once_freed(ceiling, freed)

    def _refusal(self, book: ChargeBook, pod: Pod, ceiling: Ceiling, least: Amounts) -> Refusal:
        remark = "".join(self._alternatives(book, book.pods[pod.key], ceiling.resource))
        protection = self._charges.protection
        used = protection.used(ceiling.queue, ceiling.resource) if ceiling.reason == OVER_QUOTA else 0
        if used and not protection.passes_replicas(pod, self._sources.jobs.job_of(pod)):
            remark += f", of which services within the quota keep {figure(ceiling.resource, used)}"
        refusal = ceiling.refusal(least, remark)
        if ceiling.resource not in self._planned_sums.get(ceiling.queue, Figure.CHARGED):
            return refusal
        message = f"{refusal.message}, counting the pods that wait for new nodes"
        return replace(refusal, message=message, wake=refusal.wake | ClusterEvent.SUPPLY)

    def _has_limit(self, leaf: str) -> bool:
        tree = self._sources.tree
        if self._tree_revision != tree.revision:
            self._limited, self._tree_revision = {}, tree.revision
        if (found := self._limited.get(leaf)) is None:
            allowances = (one for queue in tree.path(leaf) for one in tree.terms(queue).allowances.values())
            found = any(one.limit < INFINITE for one in allowances)
            found = found or any(tree.terms(queue).errors for queue in tree.path(leaf))
            # Labels can name any number of queues that do not exist.
            if leaf in tree.objects:
                self._limited[leaf] = found
        return found or leaf in self._kept_quotas or leaf == self._not_borrowing

    def _has_devices(self, key: ObjectKey) -> bool:
        return (ResourceClaim, key) in self._planned or self._sources.claims.held_allocation(key) is not None

    def _ceilings(self, book: ChargeBook, payer: Payer, resources: list[str]) -> Iterator[Ceiling]:
        tree = self._sources.tree
        remainder = tree.remainder
        for queue in tree.path(payer.queue):
            terms = tree.terms(queue)
            for name in resources:
                quota, limit, _ = terms.allowance(name)
                if limit < INFINITE:
                    yield Ceiling(OVER_LIMIT, queue, name, limit, self._used(book, queue, Figure.CHARGED, name))
                if payer.is_preemptible:
                    continue
                if pool := remainder.unnamed.get((queue, name)):
                    if queue == payer.queue and remainder.size(pool) < INFINITE:
                        used = sum(remainder.kept_of(pool, one.kept) for one in (book.sums, self._planned_sums))
                        kind = _LeftOfCluster if pool[0] == ROOT else _Left
                        yield kind(OVER_QUOTA, queue, name, remainder.size(pool), used)
                elif quota < INFINITE:
                    yield self._quota_to_keep(book, queue, name, quota)

    def _quota_to_keep(self, book: ChargeBook, queue: str, name: str, quota: int) -> Ceiling:
        remainder, used = self._sources.tree.remainder, self._used(book, queue, Figure.NON_PREEMPTIBLE, name)
        if name not in remainder.takers.get(queue, ()):
            return Ceiling(OVER_QUOTA, queue, name, quota, used)
        if queue == GUEST_QUEUE and name in remainder.shared:
            used += self._used(book, remainder.partner(queue), Figure.NON_PREEMPTIBLE, name)
        kind = _LeftOfCluster if queue == GUEST_QUEUE or name in remainder.shared else _Left
        return kind(OVER_QUOTA, queue, name, quota, used)

    def _quotas(self, book: ChargeBook, leaf: str, resources: list[str]) -> Iterator[Ceiling]:
        tree = self._sources.tree
        for name in resources if tree.refusal(leaf) is None else ():
            if (quota := tree.terms(leaf).allowance(name)[0]) < INFINITE:
                used = self._used(book, leaf, Figure.CHARGED, name)
                yield Ceiling(OVER_LIMIT, leaf, name, quota, used, is_quota=True)

    def _used(self, book: ChargeBook, queue: str, kind: Figure, name: str) -> int:
        return book.sums.get(queue, kind).get(name, 0) + self._planned_sums.get(queue, kind).get(name, 0)

    def _alternatives(self, book: ChargeBook, pod: PodEntry, resource: str) -> Iterator[str]:
        """Yield a remark for each prioritized list, with what its alternatives would be charged."""
        for claim in filter(None, map(self._sources.claims.get, pod.claims)):
            for request in claim.spec.devices.requests:
                if request.first_available and not request.first_available[0].name.startswith(SIZE_ALTERNATIVE):
                    ways = ((name, book.reader.estimator.of_alternative(one)) for name, one in alternatives_of(request))
                    texts = (f"{name} needs {figure(resource, way.expected.get(resource, 0))}" for name, way in ways)
                    yield f" ({', '.join(texts)})"


def _is_added(claim: Payer, ceiling: Ceiling) -> bool:
    """Whether a new user of the claim adds it to what the ceiling counts."""
    is_new = claim.stage in {Stage.PENDING, Stage.STUCK} or claim.queue in OUTSIDE_QUEUES
    return is_new or (ceiling.reason == OVER_QUOTA and claim.is_preemptible)
