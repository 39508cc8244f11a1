"""The places that are held for the later members of a leader's group, and when they are of use no longer."""

from collections import Counter
from collections.abc import Sequence

from msgspec.structs import replace

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import charge_for, is_usable, only_devices, place_hold
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.gangs.lost_places import has_bad_device, has_tainted_device
from dra_scheduling.gangs.stand_ins import active_members
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.stand_in_pods import STAND_IN
from dra_scheduling.model.crds.holds import LEADER, REPLACEMENT, Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment


def holds_of(cluster: Cluster, job: JobKey) -> list[Hold]:
    """Return the places that are held for the later members of a job."""
    return [one for one in cluster.holds.held_for(job) if one.kind == LEADER] if cluster.holds.has_for(job) else []


def helper_hold(cluster: Cluster, pod: Pod) -> Hold | None:
    """Return the place that a gang keeps for a pod which is not its member."""
    gang = cluster.jobs.helped_by(pod)
    return None if gang is None else next(iter(holds_of(cluster, gang)), None)


def hold_for(cluster: Cluster, place: Assignment) -> Hold:
    """Return the hold of a stand-in's place, which is still assumed. Only an event ends it."""
    job = cluster.jobs.job_of(place.pod)
    own = [entry for entry, key in zip(place.claims, place.claim_keys, strict=True) if not _is_in_use(cluster, key)]
    return place_hold(
        LEADER,
        place.pod.metadata.uid,
        replace(place, claims=tuple(own)),
        beneficiary=job.key,
        reason=f"for the later members of {job.key}",
        until=None,
        subgroup=cluster.jobs.leaf_of(job, place.pod),
        charge=charge_for(cluster, place.pod),
    )


def needed_holds(cluster: Cluster, job: Job, holds: Sequence[Hold]) -> list[Hold] | None:
    """Return the holds that complete the job's whole minimum; None if all of them together do not.

    So it is when the leader has lost its place or a held place is of no use. A part of a minimum is worth no holds.
    """
    jobs, placements, root = cluster.jobs, cluster.placements, cluster.jobs.with_later(job).root
    members = active_members(cluster, job)
    promised = Counter(jobs.leaf_of(job, pod) for pod in members if placements.promise_of(pod.metadata.uid))
    # A victim counts until it terminates. Without the holds, its preemptor might fit and leave it running alone.
    counts = jobs.counts(job) + promised
    # The place of a lost later member stays held for its replacement, which outlasts a restart of the leaders.
    later = {one.leaf for one in jobs.later_members(job)}
    replacements = (one for one in cluster.holds.held_for(job.key) if one.kind == REPLACEMENT)
    counts += Counter(one.subgroup for one in replacements if one.subgroup in later)
    minimum = {leaf.name: leaf.minimum for leaf in root.leaves()}
    needed: list[Hold] = []
    for hold in holds:
        is_lacking = counts[hold.subgroup] < minimum.get(hold.subgroup, 0)
        if is_lacking and _is_of_use(cluster, hold):
            counts[hold.subgroup] += 1
            needed.append(hold)
    is_stopped = job.manager and job.fault is not None
    return needed if members and not is_stopped and root.is_satisfied(counts) else None


def _is_of_use(cluster: Cluster, hold: Hold) -> bool:
    """Whether the node takes the pod, its devices have no taint, and no plugin awaits the end of pods with claims.

    A plugin that has stopped may be restarting, also beside a driver. That is left to `lacks_devices`.
    """
    if hold.pod is None or not is_usable(cluster, hold.node, hold.pod) or has_tainted_device(cluster, hold):
        return False
    state = cluster.nodes[hold.node]
    changing = cluster.two_ways.changing_on(state) & state.offered
    return not changing or extended_names(pod_requests(hold.pod)).isdisjoint(changing)


def lacks_devices(cluster: Cluster, hold: Hold) -> bool:
    """Whether the node no longer offers what a needed hold has taken. So it is for a while when kubelet restarts."""
    names, state = extended_names(pod_requests(hold.pod)) if hold.pod else (), cluster.nodes[hold.node]
    of_dra = bool(only_devices(hold.allocations.values()).devices.results)
    is_short = any(state.free[name] < 0 if name in state.offered else not of_dra for name in names)
    return is_short or has_bad_device(cluster, hold)


def _is_in_use(cluster: Cluster, key: ObjectKey) -> bool:
    """Whether a claim keeps its devices without a hold, through a real pod."""
    claim = cluster.claims.get(key)
    is_allocated = claim is not None and claim.status.allocation is not None
    return is_allocated or not all(uid.startswith(STAND_IN) for uid in cluster.claims.intended_consumers(key))
