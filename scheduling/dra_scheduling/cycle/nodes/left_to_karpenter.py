"""Keeps pods that were left to Karpenter out of plans until Karpenter has had its chance."""

from collections.abc import Mapping, Sequence

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.nodes.plan_refusals import PlanRefusals
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import in_flight, nominated_nodeclaim
from dra_scheduling.provisioning.who_provisions import (
    LEFT_TO_KARPENTER,
    is_left,
    karpenter_pools,
    may_be_for,
    may_plan_in,
)
from dra_scheduling.waits import WaitKind

CHANCE_SECONDS = 15.0
"""Karpenter gathers pods for 10 seconds at most before it creates their NodeClaims."""
LONGEST_SECONDS = WaitKind.KARPENTERS_TURN.seconds
"""Karpenter gives a node so long to register. In a busy cluster some NodeClaim is always in flight."""
LEFT = Refusal(reason=LEFT_TO_KARPENTER, message="it is left to Karpenter", wake=ClusterEvent.SUPPLY)


class LeftPods:
    """The pods that are left to Karpenter, and by UID `since` when. After a restart the time begins anew."""

    def __init__(self, cluster: Cluster, refusals: PlanRefusals, since: Mapping[str, float]) -> None:
        self._cluster, self._refusals = cluster, refusals
        self.since = dict(since)

    def among(self, pods: Sequence[Pod], now: float) -> frozenset[str]:
        """Return the UIDs of the pods that no node may be planned for now. A gang waits as a whole."""
        cluster = self._cluster
        pools = karpenter_pools(cluster)
        if not pools:
            return frozenset()
        flying = list(filter(cluster.inventory.is_karpenters, in_flight(cluster)))
        templates = cluster.inventory.templates()
        left: list[Pod] = []
        for pod in pods:
            uid = pod.metadata.uid
            if not is_left(cluster.pod(pod.key) or pod, pools) or nominated_nodeclaim(cluster, pod):
                self.since.pop(uid, None)
                continue
            known = self._refusals.get(uid)
            waited = now - self.since.setdefault(uid, (known and known.since) or now)
            if not any(may_plan_in(cluster, one, pod) for one in templates):
                continue
            if waited < CHANCE_SECONDS or (waited < LONGEST_SECONDS and any(may_be_for(one, pod) for one in flying)):
                left.append(pod)
        gangs = {job.key for job in map(cluster.jobs.job_of, left) if job.is_gang}
        members = (pod for pod in pods if gangs and cluster.jobs.job_of(pod).key in gangs)
        return frozenset(pod.metadata.uid for pod in (*left, *members))
