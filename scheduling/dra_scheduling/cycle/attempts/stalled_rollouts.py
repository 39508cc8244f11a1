"""What to tell the owner of a rollout whose new replica finds no room: the old ones wait for it.

A Deployment deletes old pods until `replicas - maxUnavailable` are left, counting the new ones that are ready. The
StatefulSet of a LeaderWorkerSet updates from the highest index down, so it may not get past a surge group that waits.
"""

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.holds.hold_messages import worded
from dra_scheduling.cycle.holds.lent_holds import lent_by_trial
from dra_scheduling.gangs.job_placement import place_job
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.rollouts import Rollout
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome, RefusalRemark, RemarkKind, Unschedulable

MOST_UNAVAILABLE = 8
"""So many old replicas are tried for the room of one new one."""
TRIAL_STEPS = 2_000


class StalledRollout(NamedTuple):
    """A rollout that waits. With `max_unavailable`, 0 if none helps, its controller deletes the `ended` pods."""

    rollout: Rollout
    max_unavailable: int = 0
    ended: Sequence[Pod] = ()

    @property
    def cause(self) -> str:
        """What waits."""
        _, kind, name = self.rollout.service
        return f"the {'paused ' * self.rollout.is_paused}rollout of {kind} {name} waits for it"

    @property
    def brief_remedy(self) -> str:
        """What to set, without where."""
        resume, surge = "resume it and " * self.rollout.is_paused, " and maxSurge: 0" * self.rollout.has_spares
        return f"{resume}set maxUnavailable: {self.max_unavailable}{surge}"

    @property
    def remedy(self) -> str:
        """What lets the new replica start, and at what cost."""
        is_outage = self.max_unavailable >= self.rollout.wanted
        cost = "stops the service until a new replica is ready" if is_outage else "lets old replicas go first"
        return f"{self.brief_remedy} in {self.rollout.kind.rolling_update}, which {cost}"


def stalled_rollout(cluster: Cluster, pod: Pod, fits_without: Callable[[Sequence[Pod]], bool]) -> StalledRollout | None:
    """Return the rollout that waits for a refused pod, if there is one."""
    rollouts, services = cluster.jobs.rollouts, cluster.jobs.services
    rollout, own = rollouts.of(pod), services.replica_of(pod)
    if rollout is None or own is None or not rollout.is_under_way:
        return None
    kind = rollout.kind
    is_making_room = len(services.pods(own.service)) > sum(map(len, rollout.replicas.values()))
    if is_making_room or not (kind.rolling_update and rollout.wanted) or kind.updates_in_place != rollout.has_spares:
        return StalledRollout(rollout)
    old, missing = list[list[Pod]](), rollout.wanted
    for replica, keys in reversed(list(rollout.replicas.items())):
        bound = [one for one in rollouts.pods(keys) if one.spec.node_name]
        for pods in filter(None, [[one] for one in bound] if kind.counts_pods else [bound]):
            if replica.cohort != own.cohort:
                old.append(pods)
            missing -= replica.cohort != own.cohort or all(map(is_up, pods))
    old = sorted(old, key=lambda pods: all(map(is_up, pods)))[:MOST_UNAVAILABLE]
    ended = [[one for pods in old[: last + 1] for one in pods] for last in range(len(old))]
    last = 0 if ended and fits_without(ended[0]) else bisect_left(ended, 1, 1, key=fits_without)
    if last >= len(ended) or missing + last < 0:
        return StalledRollout(rollout)
    return StalledRollout(rollout, missing + last + 1, ended[last])


def remark_on_rollout(cluster: Cluster, outcomes: Sequence[Outcome]) -> RefusalRemark | None:
    """Return what a rollout adds to the refusals of one attempt."""
    pods = [one.pod for one in outcomes if isinstance(one, Unschedulable)] if cluster.jobs.rollouts.mixed else []
    found = stalled_rollout(cluster, pods[0], partial(_fits_without, cluster, pods)) if pods else None
    if found is None:
        return None
    if not found.max_unavailable:
        return worded(RemarkKind.HINT, found.cause)
    return worded(RemarkKind.HINT, f"{found.cause}: {found.brief_remedy}", f"{found.cause}: {found.remedy}")


def _fits_without(cluster: Cluster, pods: Sequence[Pod], ended: Sequence[Pod]) -> bool:
    with cluster.statement() as trial, lent_by_trial(cluster, pods):
        for pod in ended:
            trial.evict(pod, EvictedAs.GONE)
        return bool(place_job(cluster, trial, pods, SearchBudget(steps=TRIAL_STEPS)).assignments)
