"""The parts of NodePools' limits that waiting jobs have reserved, as a plan for other pods sees them."""

from collections import Counter

from msgspec.structs import replace

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.plugins.reservation import MAY_START, NODE_RESERVED
from dra_scheduling.inventory import PoolTemplate
from dra_scheduling.model.crds.holds import ReservationTerms, ReservedPool
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.gangs.waiting import awaits_nodes, gang_of
from dra_scheduling.provisioning.nodepool_limits import Limits

LAUNCH_SECONDS = 900.0
"""So much earlier a pod has to end if it needs a new node. Or each launch would put the job off a little more."""
TO_BE_EMPTIED = Refusal(
    reason=NODE_RESERVED, message="reserved for a job that needs its NodePool's limits", wake=MAY_START
)


class ReservedLimits:
    """The reservations by NodePool, for one plan. A pool has one at most."""

    def __init__(self, cluster: Cluster, limits: Limits) -> None:
        self._cluster, self._limits = cluster, limits
        self._terms: dict[tuple[str, str, str], ReservationTerms] = {}
        self._pools: dict[str, tuple[tuple[str, str, str], ReservedPool]] = {}
        self._kept: dict[str, Counter[str]] = {}
        self._closed: dict[str, frozenset[str]] = {}
        for job, hold in cluster.reservations.quotas.items():
            if hold.quota and hold.quota.node_pools:
                until = hold.quota.terms.lent_until
                self._terms[job] = replace(
                    hold.quota.terms, lent_until=until and until - LAUNCH_SECONDS, takes_back=False
                )
                self._pools.update((one.name, (job, one)) for one in hold.quota.node_pools)

    def closed_to(self, pod: Pod) -> frozenset[str]:
        """Return the NodePools whose reservation the pod does not pass."""
        if not self._pools:
            return frozenset()
        if (uid := pod.metadata.uid) not in self._closed:
            jobs = self._cluster.reservations.closed_among(pod, self._terms)
            jobs = [] if jobs and self._completes_gang(pod) else jobs
            self._closed[uid] = frozenset(name for name, (job, _) in self._pools.items() if job in jobs)
        return self._closed[uid]

    def kept_from(self, pod: Pod, template: PoolTemplate) -> Counter[str] | None:
        """Return how much of what is left of the pool's limits the pod may not take, None if it passes."""
        if template.name not in self.closed_to(pod):
            return None
        if template.name not in self._kept:
            _, pool = self._pools[template.name]
            going = filter(None, map(self._cluster.inventory.claims.get, pool.node_claims))
            freed = Limits(self._cluster).total_of(template, going)
            self._kept[template.name] = Counter(pool.amounts) - freed
        return self._kept[template.name]

    def keeps_off(self, pod: Pod, pool: str, claim: str) -> bool:
        """Whether the pod may not join a NodeClaim, because that may have been made of the reserved part."""
        inventory = self._cluster.inventory
        template = inventory.template(pool) if pool in self._pools else None
        if template is None or (kept := self.kept_from(pod, template)) is None:
            return False
        left = self._limits.left_of(template, inventory.table(template))
        return claim in self._pools[pool][1].node_claims or any(most < kept[name] for name, most in left.items())

    def message(self, pool: str) -> str:
        """Return in words for whom the pool's limits are reserved."""
        job, _ = self._pools[pool]
        until = self._terms[job].lent_until
        lent = "" if until is None else f", except for jobs that end by {time_of(until)}"
        return f"room in its limits is reserved {self._cluster.reservations.quotas[job].reason}{lent}"

    def _completes_gang(self, pod: Pod) -> bool:
        if (job := gang_of(self._cluster, pod)) is None:
            return False
        tally = self._cluster.jobs.tally(job)
        return not job.root.is_satisfied(tally.counts) and (bool(tally.bound) or awaits_nodes(self._cluster, job))
