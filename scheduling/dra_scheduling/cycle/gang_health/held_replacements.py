"""Holds the places of a running gang for the pods that replace its members.

A member that fails or is deleted leaves a hold at once, before its claims give up their devices. Whether the gang needs
it is judged before each decision, so the order in which pods, owners and groups are seen does not matter.
Where the replacement cannot have that place, no other is held: it looks for one like any pod, but before new work.

The holds of a gang end together, and are not extended while a new node is launched for one member. After a crash before
the HoldSet was written, no hold can be rebuilt for a pod that is already gone, or for a failed gang without a running
member.
"""

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from itertools import takewhile

from msgspec.structs import replace

from dra_scheduling.basics.keyed_heap import KeyedHeap
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.cycle.part import LoopPart, ObservedChange, hears
from dra_scheduling.disruption.closed_nodes import keeps_place
from dra_scheduling.gangs.lost_places import (
    former_of,
    found_place,
    has_bad_device,
    is_alive,
    left_place,
)
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.owners.owner_index import AWAITED
from dra_scheduling.jobs.owners.owner_kinds import group_and_kind
from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.holds import CONTROLLER, LONGEST_WAIT_SECONDS, MOVE, REPLACEMENT, Hold, hold_key
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_scheduling.model.crds.podgroups import NON_PREEMPTIBLE
from dra_scheduling.model.eviction_causes import BY_EVICTION_API, EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import DISRUPTION_TARGET, Node, Pod
from dra_scheduling.model.workloads import BatchJob, ScalableObject

SLACK_SECONDS = 5.0
"""The end of a hold moves by no less, or each member of a large gang would have all HoldSets written again."""
COLLECTION_SECONDS = 600.0
"""For so long a deleted owner is remembered. The garbage collector deletes its pods only after it."""
TO_BE_REPLACED = frozenset({EvictionCause.DEVICE_FAULT, EvictionCause.COLLISION})
EVICTED = frozenset({BY_EVICTION_API, "PreemptionByScheduler"})
_CHANGES_NODES = ClusterEvent.SLICES | ClusterEvent.NODE


class ReplacementsState(Value, frozen=True):
    """The fields of `HeldReplacements`, for a snapshot."""

    changed: tuple[JobKey, ...] = ()
    evicted: tuple[str, ...] = ()
    is_taking_over: bool = False
    placeless: tuple[Hold, ...] = ()
    deleted: tuple[tuple[str, float], ...] = ()


class HeldReplacements(LoopPart):
    """The holds for replacements: they last `seconds` beyond the last loss and the owner's back-off; 0 is for none."""

    def __init__(
        self,
        cluster: Cluster,
        seconds: float,
        state: ReplacementsState,
        *,
        is_leading: bool,
        colliding: Container[str] = (),
    ) -> None:
        """`colliding` is a live view of the UIDs of the pods whose place another scheduler's pod has too."""
        self._colliding = colliding
        self._cluster, self._book, self._seconds = cluster, cluster.holds, seconds
        self._changed = set(state.changed)
        self._evicted = set(state.evicted)
        """The UIDs of the pods that this loop evicts as stale."""
        self._deleted = dict(state.deleted)
        """By UID, when the owners were deleted that nobody creates again, the oldest first."""
        self._is_leading, self._is_taking_over = is_leading, state.is_taking_over
        self._now = 0.0
        cluster.repairs.is_on = seconds > 0
        self._placeless: dict[JobKey, dict[str, Hold]] = {}
        """By gang and member, the holds of which no place is left. They only make the gang's other holds last."""
        self._placeless_ends: KeyedHeap[JobKey, float] = KeyedHeap()
        for hold in state.placeless:
            self._lose_place(hold)
        cluster.jobs.group_watchers.append(self._touch)
        self._book.end_watchers.append(self._ended)

    def saved(self) -> Mapping[str, object]:
        """Return what is to be looked at; the holds are in the book."""
        state = ReplacementsState(
            changed=tuple(sorted(self._changed)),
            evicted=tuple(sorted(self._evicted)),
            is_taking_over=self._is_taking_over,
            deleted=tuple(self._deleted.items()),
            placeless=tuple(sorted(self._all_placeless(), key=lambda one: one.key)),
        )
        return {"replacements": state}

    def advance(self, now: float) -> None:
        """Take note of the time. The book ends its own holds, and a review ends those without a place."""
        self._now = now
        if self._placeless:
            ended = takewhile(lambda timer: timer[0] <= now, self._placeless_ends.in_order())
            self._changed.update(key for _, key in ended)
        while self._deleted and self._deleted[oldest := next(iter(self._deleted))] + COLLECTION_SECONDS < now:
            del self._deleted[oldest]

    def next_time(self) -> float | None:
        """Return now if a gang with holds has changed, or else when holds without a place end."""
        if self._changed:
            return 0.0
        return self._placeless_ends.peek()[0] if self._placeless else None

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Review all gangs when this replica begins to lead."""
        self._is_leading = self._is_taking_over = is_leading
        self._placeless, self._placeless_ends = {}, KeyedHeap()

    @hears(Pod, ResourceClaim, ScalableObject, BatchJob, KueueWorkload, foreign=False)
    def before_change(self, change: ObservedChange) -> ClusterEvent | None:
        """Hold the place of a member that ends, or whose claim shows that first."""
        before, value = change.before, change.value
        if type(value) is not Pod and type(value) is not ResourceClaim:
            self._before_owner_change(change)
        elif type(before) is Pod and before.spec.node_name and type(value) is Pod:
            is_gone = change.is_removed or value.metadata.uid != before.metadata.uid
            if (is_gone or not is_alive(value)) and is_alive(before) and not has_completed(value):
                self._lost(before, is_victim=not self._is_leading and was_evicted(value))
            if is_gone:
                self._evicted.discard(before.metadata.uid)
        elif type(before) is ResourceClaim and before.status.reserved_for and type(value) is ResourceClaim:
            return self._claim_changed(before, None if change.is_removed else value)
        return None

    def _before_owner_change(self, change: ObservedChange) -> None:
        value = change.value
        if isinstance(value, ScalableObject | BatchJob) and (change.is_removed or value.metadata.is_deleting):
            self._owner_deleted(value.metadata, change.now)
        elif isinstance(value, ScalableObject | KueueWorkload):
            self._touch_namespace(value.metadata.namespace)

    def _owner_deleted(self, owner: ObjectMeta, now: float) -> None:
        """Note an owner whose pods nobody replaces. One with an owner of its own may be made anew, as by a JobSet."""
        above = owner.controller
        if owner.uid and (above is None or above.kind == "CronJob" or above.uid in self._deleted):
            self._deleted.setdefault(owner.uid, now)
        self._touch_namespace(owner.namespace)

    def _touch_namespace(self, namespace: str) -> None:
        held = (one.beneficiary for one in (*self._book.of_kind(REPLACEMENT), *self._all_placeless()))
        self._changed.update(JobKey(*one) for one in held if one.namespace == namespace)

    def _is_abandoned(self, pod: Pod) -> bool:
        """Whether the pod has no controller that could replace it."""
        return (owner := pod.metadata.controller) is None or owner.uid in self._deleted

    def _seems_abandoned(self, job: Job, pod: Pod) -> bool:
        """Whether the pod's controller is not there, and no owner of the group could create it again."""
        jobs, owner = self._cluster.jobs, pod.metadata.controller
        group = jobs.groups.get(job.key)
        is_watched = owner is not None and group_and_kind(owner) in AWAITED
        is_known = jobs.batch_job_of(pod) or jobs.wanted_pods(pod)
        return is_watched and not is_known and group is not None and not group.metadata.owner_references

    @hears(Pod, Node, wakes=True, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Look at the held devices again."""
        if wake and wake & _CHANGES_NODES and self._book.count_of(REPLACEMENT):
            self._changed.update(JobKey(*one.beneficiary) for one in self._book.of_kind(REPLACEMENT))

    @property
    def needs_review(self) -> bool:
        """Whether `begin` has anything to do."""
        return self._is_taking_over or bool(self._changed)

    def begin(self) -> None:
        """End the holds that changed gangs do not need, and set the time of the others."""
        if self._is_taking_over:
            self._is_taking_over = False
            self._take_over()
        while self._changed:
            self._review(self._changed.pop())

    def settled(self, decisions: Decisions, now: float) -> Decisions:  # noqa: ARG002  part of the protocol
        """Let the holds of a stale gang go with it."""
        jobs = self._cluster.jobs
        for gang in (one for one in decisions.stale if one.cause not in TO_BE_REPLACED):
            self._evicted.update(pod.metadata.uid for pod in gang.pods)
            if (job := jobs.get(gang.job)) is not None:
                leaves = {jobs.leaf_of(job, pod) for pod in gang.pods}
                is_all = all(pod.metadata.uid in self._evicted for pod in jobs.placed(job))
                self._end(one for one in self._holds_of(gang.job) if is_all or one.subgroup in leaves)
        return decisions

    def _claim_changed(self, before: ResourceClaim, after: ResourceClaim | None) -> ClusterEvent | None:
        if after is not None and after.status.reserved_for == before.status.reserved_for:
            return None
        namespace, staying = before.metadata.namespace, set(() if after is None else after.status.reserved_for)
        wake = None
        for user in (one for one in before.status.reserved_for if one not in staying):
            pod = self._cluster.pod(ObjectKey(namespace, user.name))
            if pod is not None and pod.metadata.uid == user.uid and pod.spec.node_name and is_alive(pod):
                self._lost(pod, is_victim=False)
            if self._book.get(hold_key(REPLACEMENT, user.uid, namespace)) is not None:
                # The devices stay taken, but the replacement may have them now.
                wake = ClusterEvent.DEVICES
        return wake

    def _lost(self, pod: Pod, *, is_victim: bool) -> None:
        job = self._cluster.jobs.group_of(pod)
        if job is None:
            return
        if self._cluster.placements.is_victim(pod.metadata.uid):
            self._evicting(job)
        elif not is_victim and self._is_held_for(job, pod):
            hold, ends_replica = left_place(self._cluster, job, pod), self._is_last_safe(job, pod)
            if hold.id in self._colliding:
                self._lose_place(hold)
            self._hold(hold)
            if ends_replica:
                self._keep_safe(job.key)

    def _is_last_safe(self, job: Job, pod: Pod) -> bool:
        """Whether the pod is the last one of a replica that only its quota protects."""
        charges, jobs = self._cluster.charges, self._cluster.jobs
        is_safe = charges.protection.may_borrow(pod, job) and not charges.is_preemptible(pod, job)
        if not is_safe or jobs.tally(job).bound > 1:
            return False
        return not any(is_alive(one) and one.key != pod.key for one in jobs.placed(job))

    def _keep_safe(self, key: JobKey) -> None:
        """Let the places keep the replica's quota, which is otherwise given only to replicas with a placed pod."""
        for hold in self._holds_of(key):
            if hold.charge is not None:
                self._put(replace(hold, charge=replace(hold.charge, preemptibility=NON_PREEMPTIBLE)))

    def _evicting(self, job: Job) -> None:
        """End the holds of a gang whose eviction has begun, unless it loses only surplus."""
        if holds := self._holds_of(job.key):
            tally, root = self._cluster.jobs.tally(job), self._cluster.jobs.whole(job).root
            counts = tally.counts + Counter(one.subgroup for one in holds)
            if root.lacking(counts - tally.victims) > root.lacking(counts):
                self._end(holds)

    def _is_held_for(self, job: Job, pod: Pod) -> bool:
        cluster, uid = self._cluster, pod.metadata.uid
        return (
            self._seconds > 0
            and job.is_gang
            and cluster.opt_in.stays_ours(pod)
            and uid not in self._evicted
            and not cluster.placements.is_victim(uid)
            and self._hold_for(job, pod) is None
            and not self._is_abandoned(pod)
            and not cluster.jobs.is_stopped(pod)
        )

    def _hold(self, hold: Hold) -> None:
        self._put(replace(hold, until=self._end_of(hold)))
        self._changed.add(JobKey(*hold.beneficiary))

    def _put(self, hold: Hold) -> None:
        if hold.id not in self._placeless.get(JobKey(*hold.beneficiary), ()) and keeps_place(self._cluster, hold):
            self._book.put(hold)
            return
        if self._book.get(hold.key) is not None:
            self._book.end(hold)
        if self._is_leading:
            self._lose_place(hold)

    def _ended(self, hold: Hold) -> None:
        if hold.kind != REPLACEMENT or not self._is_leading:
            return
        key = JobKey(*hold.beneficiary)
        if hold.pod is not None and not keeps_place(self._cluster, hold):
            self._lose_place(hold)
        if key in self._placeless:
            self._changed.add(key)

    def _lose_place(self, hold: Hold) -> None:
        key = JobKey(*hold.beneficiary)
        self._placeless.setdefault(key, {})[hold.id] = replace(hold, allocations={})
        self._note_placeless_end(key)

    def _forget_placeless(self, hold: Hold) -> bool:
        key = JobKey(*hold.beneficiary)
        if self._placeless.get(key, {}).pop(hold.id, None) is None:
            return False
        if self._placeless[key]:
            self._note_placeless_end(key)
        else:
            del self._placeless[key]
            self._placeless_ends.discard(key)
            self._changed.add(key)
        return True

    def _note_placeless_end(self, key: JobKey) -> None:
        """Take the end of one hold for the gang's, since its holds end together."""
        self._placeless_ends.push(key, next(iter(self._placeless[key].values())).until or 0.0)

    def _all_placeless(self) -> Iterator[Hold]:
        return (one for some in self._placeless.values() for one in some.values())

    def _end(self, holds: Iterable[Hold]) -> None:
        self._book.end(*(one for one in list(holds) if not self._forget_placeless(one)))

    def _take_over(self) -> None:
        """Hold the places of members that were lost while nobody was leading, or just before a crash."""
        cluster, jobs, plans = self._cluster, self._cluster.jobs, self._cluster.placements.plans
        self._changed.update(JobKey(*one.beneficiary) for one in self._book if one.beneficiary.kind != CONTROLLER)
        for job in sorted((one for one in jobs if one.is_gang), key=lambda one: one.rank):
            if job.root.is_satisfied(jobs.counts(job)) or jobs.tally(job).victims:
                continue
            lost = (pod for pod in jobs.members(job) if pod.spec.node_name and not is_alive(pod))
            held = [pod for pod in lost if not has_completed(pod) and self._is_held_for(job, pod)]
            if not (runs := bool(jobs.tally(job).bound)):
                # A new leader has not seen the deletion.
                held = [pod for pod in held if not self._seems_abandoned(job, pod)]
            # A place that has been promised since is no longer the gang's.
            for pod in (one for one in held if not (one.is_finished or plans.awaiting(one.metadata.uid))):
                hold = left_place(cluster, job, pod)
                # Nobody is evicted to make room on a bad device or a closed node.
                if not was_evicted(pod) or (runs and (has_bad_device(cluster, hold) or not keeps_place(cluster, hold))):
                    self._hold(hold)
            if jobs.placed(job):
                self._find_places(job, [pod for pod in held if pod.is_finished and not was_evicted(pod)])

    def _find_places(self, job: Job, failed: Sequence[Pod]) -> None:
        """Hold places for the latest failed members, whose own devices no object shows any more."""
        jobs = self._cluster.jobs
        held = (*self._book.held_for(job.key), *self._placeless.get(job.key, {}).values())
        counts = jobs.counts(job) + Counter(one.subgroup for one in held)
        minimum = {leaf.name: leaf.minimum for leaf in job.root.leaves()}
        for pod in sorted(failed, key=lambda one: one.metadata.creation_timestamp, reverse=True):
            leaf = jobs.leaf_of(job, pod)
            if counts[leaf] < minimum.get(leaf, 0) or job.root.lacking_anywhere(counts):
                counts[leaf] += 1
                if (hold := found_place(self._cluster, job, pod)) is None:
                    self._lose_place(hold := left_place(self._cluster, job, pod))
                self._hold(hold)

    def _review(self, key: JobKey) -> None:
        job, holds = self._cluster.jobs.get(key), self._holds_of(key)
        if job is None:
            self._end((*holds, *(one for one in self._book.held_for(key) if one.kind == MOVE)))
            return
        needed = {one.key: self._with_start(one) for one in self._needed(job, holds)} if holds else {}
        self._end(one for one in holds if one.key not in needed)
        # An owner that restarts all members creates the first new pod only when the last old one is gone.
        until = max(map(self._end_of, needed.values()), default=0.0)
        for hold in needed.values():
            self._put(replace(hold, until=until) if abs((hold.until or 0.0) - until) >= SLACK_SECONDS else hold)

    def _needed(self, job: Job, holds: Sequence[Hold]) -> Iterator[Hold]:
        """Yield the holds without which the gang could not have its minimum again, the latest losses first."""
        jobs = self._cluster.jobs
        root, tally = jobs.whole(job).root, jobs.tally(job)
        if (wanted := jobs.wanted_minimum(job)) is not None:
            # A replica keeps its place only while that is good, since no other replica waits for it.
            vital = {leaf.name for one in root.children if one.minimum for leaf in one.leaves()}
            good = {one.key for one in holds if self._book.get(one.key) and not has_bad_device(self._cluster, one)}
            root, holds = wanted, [one for one in holds if one.subgroup in vital or one.key in good]
        places = (one for one in self._book.held_for(job.key) if one.kind != REPLACEMENT and not one.is_whole_node)
        counts = tally.counts + Counter(one.subgroup for one in places)
        formers = {one.key: former_of(self._cluster, one) for one in holds}
        holds = [one for one in holds if not self._is_over(one, formers[one.key])]
        # A member whose claim was the first to show its end still counts.
        alive = (one for one in holds if (pod := formers[one.key]) and is_alive(pod) and not jobs.is_left_over(pod))
        counts -= Counter(one.subgroup for one in alive)
        if root.is_satisfied(counts):
            return
        minimum = {leaf.name: leaf.minimum for leaf in root.leaves()}
        completed = {key for key, pod in formers.items() if pod and has_completed(pod)}
        awaited = (one for one in holds if one.pod and jobs.is_replaced(one.pod) and one.key not in completed)
        renamed: list[Hold] = []
        latest_first = sorted(awaited, key=lambda one: (self._book.get(one.key) is None, -(one.since or self._now)))
        for hold in self._within_replicas(job, latest_first):
            if hold.subgroup not in minimum:
                renamed.append(hold)
            elif counts[hold.subgroup] < minimum[hold.subgroup] or root.lacking_anywhere(counts):
                counts[hold.subgroup] += 1
                yield hold
        yield from renamed[: root.lacking(counts)]

    def _is_over(self, hold: Hold, former: Pod | None) -> bool:
        """Whether the hold's time is up, or no replacement of ours can come."""
        if hold.pod and (owner := hold.pod.metadata.controller) and owner.uid in self._deleted:
            return True
        if (lost := former or hold.pod) is not None and self._cluster.opt_in.is_handed_back(lost):
            return True
        return hold.until is not None and hold.until <= self._now

    def _within_replicas(self, job: Job, holds: Sequence[Hold]) -> Iterator[Hold]:
        """Leave out the holds of pods that an owner which was scaled down does not replace."""
        jobs = self._cluster.jobs
        scales = [jobs.wanted_pods(one.pod) if one.pod else None for one in holds]
        lost = {one.id for one in holds}
        staying = (pod for pod, _ in jobs.places(job) if pod.metadata.uid not in lost) if any(scales) else ()
        taken = Counter(map(jobs.wanted_pods, staying))
        for hold, scale in zip(holds, scales, strict=True):
            taken[scale] += 1
            if scale is None or taken[scale] <= scale[1]:
                yield hold

    def _with_start(self, hold: Hold) -> Hold:
        is_just_free = hold.since is None and not self._cluster.placements.takes_room(hold.id)
        return replace(hold, since=self._now) if is_just_free else hold

    def _end_of(self, hold: Hold) -> float:
        free, pod = hold.since, hold.pod
        if free is None:
            former = former_of(self._cluster, hold)
            # A pod that outlasts its grace period must not keep the other places for ever.
            deadline = seconds_of(former.metadata.deletion_timestamp) if former else 0.0
            free = min(deadline, self._now + LONGEST_WAIT_SECONDS) or self._now
        return free + self._seconds + (self._cluster.jobs.replacement_seconds(pod) if pod else 0.0)

    def _hold_for(self, job: Job, pod: Pod) -> Hold | None:
        uid = pod.metadata.uid
        booked = self._book.get(hold_key(REPLACEMENT, uid, job.key.namespace))
        return booked or self._placeless.get(job.key, {}).get(uid)

    def _holds_of(self, key: JobKey) -> list[Hold]:
        held = (one for one in self._book.held_for(key) if one.kind == REPLACEMENT)
        return sorted((*held, *self._placeless.get(key, {}).values()), key=lambda one: one.key)

    def _touch(self, key: JobKey) -> None:
        if self._book.has_for(key) or key in self._placeless:
            self._changed.add(key)


def was_evicted(pod: Pod) -> bool:
    """Whether the pod may be the victim of a decision that this replica has not made."""
    return any(one.type == DISRUPTION_TARGET and one.reason in EVICTED for one in pod.status.conditions)
