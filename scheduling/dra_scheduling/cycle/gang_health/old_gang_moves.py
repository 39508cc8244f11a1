"""The names with which gangs were moved. Only old programs come here, and the searches find no move."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.refusals import ClusterEvent, in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for, place_hold
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.jobs.families.built_in import LONGEST_BACKOFF_SECONDS
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.reached_minimums import running_members
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN, is_stand_in
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds import holds
from dra_scheduling.model.crds.holds import LONGEST_WAIT_SECONDS, MOVE, REPLACEMENT, Hold, HoldCharge
from dra_scheduling.model.eviction_events import EvictionCause, preempted_by, preempted_for_spare
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.lost_work import end_of
from dra_scheduling.victims.promises import EVICTIONS_A_SECOND, MARGIN_SECONDS
from dra_scheduling.victims.search.victim_search import Victims

SHOWN_NODES = 3
MAY_FIT = RELEASED | ClusterEvent.NODE | ClusterEvent.SLICES | ClusterEvent.CHARGES
VictimsFor = Callable[[Sequence[Pod], Sequence[Pod]], Victims | None]


class GangMoveState(Value, frozen=True):
    """By gang, when a move is sought next, and from when on a release brings that forward."""

    times: tuple[tuple[JobKey, float, float], ...] = ()


class NewPlace(NamedTuple):
    """The place for the next pod like `member`, which is running, pending or a stand-in."""

    member: Pod
    subgroup: str
    place: Assignment
    charge: HoldCharge


class Relocation(NamedTuple):
    """The running pods that have to go, and the places that make their parts whole."""

    pods: Sequence[Pod]
    places: Sequence[NewPlace]


class CombinedMove(Relocation):
    """A move with `victims`, which make room for the subgroups that stay."""

    victims: Victims


def may_move(cluster: Cluster, job: Job) -> bool:  # noqa: ARG001  as released
    """Return False: no gang moves."""
    return False


def find_move(*_: object, **__: object) -> None:
    """Return None: no gang moves."""


find_relocation = move_with_victims = find_move


def lift_holds(cluster: Cluster, job: Job, pods: Iterable[Pod]) -> list[Hold]:
    """Free and return the places that are held for the subgroups of these pods. Other subgroups keep their spares."""
    others = {leaf.name for leaf in job.root.leaves()} - {cluster.jobs.leaf_of(job, pod) for pod in pods}
    held = [one for one in cluster.holds.held_for(job.key) if one.kind == REPLACEMENT and one.subgroup not in others]
    cluster.holds.lift(held)
    return held


def new_places(
    cluster: Cluster, job: Job, members: Mapping[ObjectKey, Pod], places: Iterable[Assignment]
) -> list[NewPlace]:
    """Return the places with their charges. `members` has, by the key of each placed pod, the one it stands for."""
    return [
        NewPlace(members[one.pod.key], cluster.jobs.leaf_of(job, one.pod), one, charge_for(cluster, one.pod))
        for one in places
    ]


def repaired_member(cluster: Cluster, job: Job, found: CombinedMove) -> tuple[ObjectKey, str]:
    """Return a lost member, or its replacement, of a subgroup that stays, and the message for the victims."""
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    pod, _, place, _ = min((one for one in found.places if one.subgroup not in leaves), key=lambda one: one.member.key)
    key, reason = ObjectKey(job.key.namespace, member_name(pod)), found.victims.reason
    return key, preempted_for_spare(key, reason) if is_stand_in(pod) else preempted_by(pod, place.node, reason)


def move_request(cluster: Cluster, job: Job, found: Relocation) -> EvictionRequest:
    """Return the eviction of the members that move."""
    leaves = {cluster.jobs.leaf_of(job, pod) for pod in found.pods}
    places = [one for one in found.places if one.subgroup in leaves] or found.places
    nodes = in_short(sorted({one.place.node for one in places}), SHOWN_NODES)
    message = f"{job.key} has lost a member that cannot be replaced where it runs, and moves to {nodes}"
    return EvictionRequest(job.key, tuple(found.pods), message, EvictionCause.GANG_MOVED)


def move_holds(cluster: Cluster, job: Job, found: Relocation, now: float) -> list[Hold]:
    """Return the holds of the new places. They last until the owner should have replaced all members."""
    jobs = cluster.jobs
    leaving = (pod for pod in jobs.members(job) if pod.metadata.is_deleting)
    gone = min(max(now, *(end_of(pod, now) for pod in (*found.pods, *leaving))), now + LONGEST_WAIT_SECONDS)
    # Each evicted pod doubles the back-off of a Job.
    backoff = max(map(jobs.replacement_seconds, found.pods)) * 2.0 ** min(len(found.pods), 10)
    until = gone + min(backoff, LONGEST_BACKOFF_SECONDS) + MARGIN_SECONDS + len(found.pods) // EVICTIONS_A_SECOND
    return [_hold_of(job, one, until) for one in found.places]


def _hold_of(job: Job, new: NewPlace, until: float) -> Hold:
    member, subgroup, place, charge = new
    uid, why = member.metadata.uid.removeprefix(STAND_IN), holds.gang_move_reason(job.key, member_name(member))
    hold = place_hold(MOVE, uid, place, beneficiary=job.key, reason=why, until=until, subgroup=subgroup, charge=charge)
    return replace(hold, former_pod=member.key if member.spec.node_name else None, is_gang_move=True)


def hosts_left_behind(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the running hosts of the indivisible replicas of which one terminates for a faulty device.

    Their owner makes such a replica anew, but deletes the other hosts only once the first is gone.
    """
    if not job.replicated:
        return []
    jobs = cluster.jobs
    replicas = {leaf.name for one in job.root.walk() if one.name in job.replicated for leaf in one.children}
    evicted = (pod for pod in jobs.members(job) if pod.metadata.is_deleting and pod.key in cluster.faults.evicting)
    broken = replicas & {jobs.leaf_of(job, pod) for pod in evicted}
    return [pod for pod in running_members(jobs, job) if jobs.leaf_of(job, pod) in broken]


def member_name(pod: Pod) -> str:
    """Return the name of a pod, or of the lost member that it is `standing_in` for."""
    return pod.metadata.name.removeprefix("replacement of ")


keep_old_names(__name__)
