"""Tells which refused jobs need no plan, since it is proved that none of their pods gets a new node.

Such a job is treated as in a cluster without NodePools: it searches for victims at once, and waits with equal jobs.
"""

from collections.abc import Callable, Sequence

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import nodes_that_may_help
from dra_scheduling.cycle.nodes.batch_window import is_for_nodes
from dra_scheduling.cycle.nodes.exhausted_supply import ExhaustedSupply
from dra_scheduling.cycle.nodes.plan_refusals import PlanRefusals, note_freed
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.gangs.waiting import gang_of, pending_members
from dra_scheduling.provisioning.pending_changes import ExpectedDevices
from dra_scheduling.provisioning.who_provisions import karpenter_pools, suits
from dra_scheduling.state.assignments import Refused


class UnservedJobs:
    """The answers for one loop. `is_in_plans` says whether a pod is planned for in any case."""

    def __init__(
        self,
        cluster: Cluster,
        refusals: PlanRefusals,
        expected: Callable[[], ExpectedDevices],
        is_in_plans: Callable[[Pod], bool],
    ) -> None:
        self._cluster, self._refusals, self._expected, self._is_in_plans = cluster, refusals, expected, is_in_plans
        self.supply = ExhaustedSupply(cluster)
        self._gangs: dict[JobKey, tuple[object, bool]] = {}
        """The answers of this call of `decide`, each with the revision: the members ask one after the other."""
        self._leaving: dict[str, ClusterEvent] | None = None

    def begin(self) -> None:
        """Forget what holds only within one call of `decide`."""
        self._gangs, self._leaving = {}, None
        self.supply.begin()

    def revision(self, now: float) -> object:
        """Return a value that changes whenever an `answer` may."""
        return self.supply.revision(now) if self._cluster.inventory.pools else False

    def includes(self, outcome: Refused, now: float) -> bool:
        """Whether the job of a refused pod needs no plan."""
        if not self._cluster.inventory.pools:
            return True
        if (gang := gang_of(self._cluster, outcome.pod)) is None:
            return self._needs_no_plan(outcome, (outcome.pod,), now)
        revision = self.revision(now)
        if gang.key not in self._gangs or self._gangs[gang.key][0] != revision:
            self._gangs[gang.key] = revision, self._needs_no_plan(outcome, self._with_gang(outcome.pod), now)
        return self._gangs[gang.key][1] and bool(self.supply.refusals(outcome.pod, now))

    def answer(self, pod: Pod, now: float) -> str | None:
        """Return in words why the pod's job gets no node, empty without NodePools; None if it may get one."""
        if not self._cluster.inventory.pools:
            return ""
        answers = [self.supply.refusals(member, now) for member in self._with_gang(pod)]
        return "; ".join(sorted({why.message for answer in answers for why in answer})) if all(answers) else None

    def _with_gang(self, pod: Pod) -> Sequence[Pod]:
        gang = gang_of(self._cluster, pod)
        return (pod,) if gang is None else (pod, *pending_members(self._cluster, gang))

    def _needs_no_plan(self, outcome: Refused, pods: Sequence[Pod], now: float) -> bool:
        if any(map(self._is_in_plans, pods)) or not all(self.supply.refusals(pod, now) for pod in pods):
            return False
        is_told = any(self._refusals.get(pod.metadata.uid) for pod in pods)
        return is_told or not (any(map(self._may_await_room, pods)) and is_for_nodes(self._cluster, outcome))

    def _may_await_room(self, pod: Pod) -> bool:
        """Whether a first plan may find room that is about to be free, so that neither victims nor Karpenter act.

        A search for victims counts on terminating pods by itself. Karpenter does not, but it skips pods with claims.
        """
        cluster = self._cluster
        if self._expected().nodes:
            return True
        if pod.spec.resource_claims or not any(suits(pool, pod) for pool in karpenter_pools(cluster)):
            return False
        if self._leaving is None:
            self._leaving = {}
            for other in cluster.placements.pods.values():
                if other.metadata.is_deleting and other.spec.node_name:
                    note_freed(self._leaving, other)
        return any(nodes_that_may_help(cluster, pod, self._leaving))
