"""Tells which refused jobs need no plan, since it is proved that none of their pods gets a new node.

Such a job is treated as in a cluster without NodePools: it searches for victims at once, and waits with equal jobs.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import nodes_that_may_help
from dra_scheduling.cycle.nodes.batch_window import is_for_nodes
from dra_scheduling.cycle.nodes.exhausted_supply import ExhaustedSupply, Refusals, Revision
from dra_scheduling.cycle.nodes.plan_refusals import PlanRefusals, note_freed
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.gangs.waiting import gang_of, pending_members
from dra_scheduling.provisioning.pending_changes import ExpectedDevices
from dra_scheduling.provisioning.who_provisions import karpenter_pools, suits
from dra_scheduling.state.assignments import Refused

_NO_POOLS: Revision = ("no NodePools",)


class NoNewNode(NamedTuple):
    """The proof that a job gets no node under this `revision`: in `words`, and by the UID of each pod."""

    revision: Revision
    words: str
    refusals: dict[str, Refusals]


WITHOUT_POOLS = NoNewNode(_NO_POOLS, "", {})


class UnservedJobs:
    """The answers for one loop. `is_in_plans` says whether a pod is planned for in any case."""

    def __init__(
        self,
        cluster: Cluster,
        supply: ExhaustedSupply,
        refusals: PlanRefusals,
        expected: Callable[[], ExpectedDevices],
        is_in_plans: Callable[[Pod], bool],
    ) -> None:
        self._cluster, self._refusals, self._expected, self._is_in_plans = cluster, refusals, expected, is_in_plans
        self._supply = supply
        self._found: dict[JobKey | str, NoNewNode | None] = {}
        """The answers of this call of `decide`, by gang or UID. Several steps of an attempt ask, and each member."""
        self._leaving: dict[str, ClusterEvent] | None = None

    def begin(self) -> None:
        """Forget what holds only within one call of `decide`."""
        self._found, self._leaving = {}, None
        self._supply.begin()

    def revision(self, now: float) -> Revision:
        """Return a value that changes whenever an `answer` may."""
        return self._supply.revision(now) if self._cluster.inventory.pools else _NO_POOLS

    def proof_for(self, outcome: Refused, now: float) -> NoNewNode | None:
        """Return why the job of a refused pod needs no plan, None if it does."""
        if not self._cluster.inventory.pools:
            return WITHOUT_POOLS
        pod, uid = outcome.pod, outcome.pod.metadata.uid
        key = gang.key if (gang := gang_of(self._cluster, pod)) else uid
        found = self._found.get(key)
        if key not in self._found or (found is not None and found.revision != self.revision(now)):
            found = self._found[key] = self._instead_of_plan(outcome, now)
        if found is not None and uid not in found.refusals:
            # No nodes are kept for this member, so it was not asked with the others.
            if not (own := self._supply.refusals(pod, now)):
                return None
            found.refusals[uid] = own
        return found

    def answer(self, pod: Pod, now: float) -> str | None:
        """Return in words why the pod's job gets no node, empty without NodePools; None if it may get one."""
        if not self._cluster.inventory.pools:
            return WITHOUT_POOLS.words
        found = self._refusals_of(self._with_gang(pod), now)
        return None if found is None else _in_words(found)

    def _with_gang(self, pod: Pod) -> Sequence[Pod]:
        gang = gang_of(self._cluster, pod)
        return (pod,) if gang is None else (pod, *pending_members(self._cluster, gang))

    def _refusals_of(self, pods: Sequence[Pod], now: float) -> dict[str, Refusals] | None:
        """Return the refusals by UID; None if one of the pods may get a node."""
        found: dict[str, Refusals] = {}
        for pod in pods:
            found[pod.metadata.uid] = own = found.get(pod.metadata.uid) or self._supply.refusals(pod, now)
            if not own:
                return None
        return found

    def _instead_of_plan(self, outcome: Refused, now: float) -> NoNewNode | None:
        pods = self._with_gang(outcome.pod)
        if any(map(self._is_in_plans, pods)) or (found := self._refusals_of(pods, now)) is None:
            return None
        is_told = any(self._refusals.get(pod.metadata.uid) for pod in pods)
        if not is_told and any(map(self._may_await_room, pods)) and is_for_nodes(self._cluster, outcome):
            return None
        return NoNewNode(self.revision(now), _in_words(found), found)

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


def _in_words(refusals: Mapping[str, Refusals]) -> str:
    return "; ".join(sorted({why.message for own in refusals.values() for why in own}))
