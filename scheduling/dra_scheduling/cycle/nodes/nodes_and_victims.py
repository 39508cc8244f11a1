"""Has nodes launched for jobs that new nodes alone cannot help, if that spares victims or victims alone would not do.

The job is planned as if its victims were gone, under the fair shares that the new nodes will bring. Nobody is evicted
until all nodes are ready, so a failed launch costs no work. If the right to evict ends meanwhile, the nodes are removed
like other empty ones. This search proposes no moves of its own.
"""

from collections.abc import Hashable, Sequence

from msgspec.structs import replace

from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import RESTART_SECONDS
from dra_scheduling.cycle.decisions import NodeClaimOrder
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.nodes.batch_window import is_over_limit
from dra_scheduling.cycle.nodes.provisioner import Provisioner
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.provisioning import ProvisioningResult
from dra_scheduling.state.assignments import Refused
from dra_scheduling.victims.lost_work import SLOW_SECONDS
from dra_scheduling.victims.preemptor import Preemptor, preemptor_of
from dra_scheduling.victims.search.victim_search import Victims
from dra_scheduling.victims.search.with_new_nodes import NodesWithVictims
from dra_scheduling.victims.settings import EvictionMode, Prefer

PAUSE_SECONDS = 30.0
"""Between two searches for one job; each makes several plans."""
BUSY_SECONDS = 5.0


class NodesAndVictims:
    """The jobs of one call of `decide` that may need both, whose nodes are ordered at its end."""

    def __init__(
        self, cluster: Cluster, provisioner: Provisioner, preemption: Preemption, reporter: CycleReporter
    ) -> None:
        self._cluster, self._provisioner, self._preemption = cluster, provisioner, preemption
        self._reporter = reporter
        self._jobs: list[Sequence[Refused]] = []
        self._sparing: dict[str, ProvisioningResult] = {}
        """By the UID of a job's first pod, the plan that spares some of its victims."""

    def nodes_come_first(self, refused: Refused, job: Preemptor, found: Victims, now: float) -> bool:
        """Whether the job has to leave these victims alone for now, since new nodes will spare some of them."""
        provisioner, may_need_both = self._provisioner, job.count > 1 or job.is_over_limit
        if self._preemption.settings.prefer is Prefer.EVICT:
            # Even then a budget is violated only if no node can be had. A plan that refuses the job wakes it.
            if not found.is_last_resort:
                return False
            if not provisioner.has_given_up(refused, now):
                return True
        if not (may_need_both and provisioner.may_launch_for(job.pods)) or provisioner.unserved.proof_for(refused, now):
            return False
        if (end := self._arrival_end(job, found)) > now:
            self._retry(job.uid, end)
            return True
        # A job within its quota takes a further victim rather than wait longer, so a node has to spare that one.
        wait_seconds = SLOW_SECONDS if job.is_within_quota(self._cluster) else RESTART_SECONDS
        if result := self._search_for(job, now, wait_seconds).instead_of(found):
            self._sparing[job.uid] = result
        return result is not None

    def _arrival_end(self, job: Preemptor, found: Victims) -> float:
        """Return until when a member waits for a new node that these victims would leave unused.

        A node may be seen before its devices. A search at that moment finds the victims that the node was to spare.
        """
        used, arriving = {one.node for one in found.assignments}, self._provisioner.tracker.arriving
        made_for = self._cluster.nodes_made_for
        unserved = (pod for pod in job.pods if used.isdisjoint(state.node.name for _, state in made_for(pod)))
        return max((arriving.get(pod.metadata.uid, 0.0) for pod in unserved), default=0.0)

    def without_victims(self, refused: Sequence[Refused], now: float) -> None:
        """Take note of a job for which no victims were found. A lone pod can need both only for its queue's limit."""
        cluster, first = self._cluster, refused[0]
        if not self._provisioner.may_launch or self._preemption.settings.mode is not EvictionMode.ON:
            return
        is_gang = cluster.jobs.job_of(first.pod).is_gang
        may_need_both = is_gang or is_over_limit(first) or cluster.limits.would_exceed((first.pod,))
        may_get_nodes = may_need_both and not self._provisioner.unserved.proof_for(first, now)
        if may_get_nodes and self._provisioner.has_given_up(first, now):
            self._jobs.append(refused)

    def postpone(self, now: float) -> None:
        """Retry the jobs later, since a plan is about to be made."""
        while self._jobs:
            self._retry(self._jobs.pop()[0].pod.metadata.uid, now + BUSY_SECONDS)
        while self._sparing:
            self._retry(self._sparing.popitem()[0], now + BUSY_SECONDS)

    def orders(self, now: float, *, is_planning: bool = False) -> tuple[NodeClaimOrder, ...]:
        """Return the NodeClaims of one of the jobs, if any: like every plan, it is written before the next is made."""
        if self._sparing and not (is_planning or self._provisioner.is_writing):
            first = self._sparing.pop(next(iter(self._sparing)))
            self.postpone(now)
            return self._provisioner.order(first)
        if self._sparing:
            self.postpone(now)
        jobs, self._jobs = self._jobs, []
        provisioner, pauses = self._provisioner, self._provisioner.victim_pauses
        if jobs:
            for uid in [uid for uid, until in pauses.items() if until <= now]:
                del pauses[uid]
        orders: tuple[NodeClaimOrder, ...] = ()
        hopeless: set[Hashable] = set()
        for refused in jobs:
            uid = min(one.pod.metadata.uid for one in refused)
            if provisioner.is_writing or uid in pauses or any(provisioner.awaits_node(one.pod, now) for one in refused):
                self._retry(uid, pauses.get(uid, now + BUSY_SECONDS))
                continue
            try:
                orders = self._search(uid, refused, hopeless, now)
            except Exception as error:  # noqa: BLE001  whatever it is, it concerns this job alone
                pauses[uid] = now + PAUSE_SECONDS
                self._reporter.failed(Phase.PLAN, error, [one.pod for one in refused])
        return orders

    def _search(
        self, uid: str, refused: Sequence[Refused], hopeless: set[Hashable], now: float
    ) -> tuple[NodeClaimOrder, ...]:
        provisioner, preemptor = self._provisioner, preemptor_of(self._cluster, refused)
        if preemptor is None or preemptor.signature in hopeless:
            return ()
        search = self._search_for(preemptor, now)
        result = search.run()
        if search.plans:
            provisioner.victim_pauses[uid] = now + PAUSE_SECONDS
        if result is not None:
            return provisioner.order(result)
        hopeless.add(preemptor.signature)
        if search.retry_at is not None:
            self._retry(uid, search.retry_at)
        return ()

    def _search_for(self, job: Preemptor, now: float, wait_seconds: float = RESTART_SECONDS) -> NodesWithVictims:
        options = self._provisioner.options(now, existing={pod.metadata.uid: "" for pod in job.pods})
        options = replace(options, wait_seconds=wait_seconds)
        return NodesWithVictims(self._preemption.occupants, job, self._preemption.settings, options, now)

    def _retry(self, uid: str, when: float) -> None:
        retries = self._preemption.promises.retries
        retries[uid] = min(when, retries.get(uid, when))
