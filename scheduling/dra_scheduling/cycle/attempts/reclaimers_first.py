"""Gives a ready job its attempt ahead of a borrower whose place it would otherwise reclaim at once.

Without this, the borrower would start only to be evicted. The order of the queues cannot prevent that: it knows only
the first job of each queue, and guesses which GPU model that job will get. The borrower loses no time, since it is
tried again right afterwards. Without quotas for models, only a job within its quota goes ahead.

A borrower can still lose its place to the replacement of a pod that was evicted from another model.
"""

from collections.abc import Collection, Container, Iterator, Sequence
from functools import partial
from itertools import islice

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import HintsOf, NodeHints
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.cycle.allocate import PlaceSearch, other_members
from dra_scheduling.cycle.attempts.attempt import Overtaken
from dra_scheduling.cycle.evictions.outranked_reclaims import MOST_RIVALS, TRIAL_STEPS
from dra_scheduling.cycle.pending.job_order import JobOrder
from dra_scheduling.gangs.job_placement import JobPlacement
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import NODE_RESOURCES
from dra_scheduling.queues.reclaim_rights import Reclaimer, ReclaimRights, VictimCharge
from dra_scheduling.state.assignments import Assignment, Outcome
from dra_scheduling.victims.actions import ineligible
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.search.trials import Trials

MOST_PODS = 16
"""So many of each queue's ready pods are looked at."""


class ReadyReclaimers:
    """The jobs that have yet to be tried in one run of attempts. `decided` are the UIDs of pods with an outcome."""

    def __init__(self, cluster: Cluster, order: JobOrder, decided: Container[str], now: float) -> None:
        self._cluster, self._order, self._decided, self._now = cluster, order, decided, now
        self._table = cluster.shares.current()
        self._queues: dict[tuple[str, bool], list[str]] = {}
        """By resource, and whether only quotas count, the queues that may still have a job within their share."""

    @property
    def may_matter(self) -> bool:
        """Whether any place could be reclaimed by a job of this run."""
        return bool(self._table.contended or self._table.tree.models)

    def around(self, search: PlaceSearch) -> PlaceSearch:
        """Return a search that returns `Overtaken` instead of a place that would be reclaimed."""
        return _Unclaimed(self, search)

    def check(self, placed: Sequence[Assignment], budget: SearchBudget) -> Overtaken | None:
        """Return who goes first if a job fits instead of these places but not beside them, and has a right to them."""
        cluster, job_of = self._cluster, self._cluster.jobs.job_of
        job = job_of(placed[0].pod)
        if (
            job.manager
            or not self._may_have_rivals(job.queue, placed)
            or cluster.charges.why_protected(placed[0].pod, job, placed)
        ):
            return None
        with cluster.statement() as trial:
            for one in placed:
                # A promise of the pod is charged to its queue already. Its place would count twice.
                cluster.forget(one.pod.metadata.uid)
            victim = VictimCharge(queue=job.queue, amounts=cluster.charges.demand_at(placed))
            for first, rival in islice(self._rivals(victim), MOST_RIVALS):
                if self._would_reclaim(trial, rival, victim, placed, budget):
                    # The rival's queue may have a more important job. That would preempt the rival at once.
                    by = first if job_of(first).priority > job_of(rival).priority else rival
                    return Overtaken(pod=placed[0].pod, message="", reasons=(), wake=ClusterEvent.NOTHING, by=by)
        return None

    def _may_have_rivals(self, queue: str, placed: Sequence[Assignment]) -> bool:
        """Whether the job may borrow something scarce while another queue has a ready pod. Most need no trial."""
        table = self._table
        if table.tree.models:
            return True
        if not self._order.has_others_than(queue):
            return False
        leaf, demand = table.tree.leaf(queue), self._cluster.charges.demand(one.pod for one in placed)
        return bool(table.above_share(leaf, demand, table.deserved(leaf)))

    def _rivals(self, victim: VictimCharge) -> Iterator[tuple[Pod, Pod]]:
        """Yield each job whose share has room for what the victim borrows, as its queue's first pod and its own."""
        table, leaf = self._table, self._table.tree.leaf(victim.queue)
        for name, amount in table.tree.models.judged(victim.amounts).items():
            if name in NODE_RESOURCES or not table.above_share(leaf, {name: amount}, table.deserved(leaf)):
                continue
            needs_quota = not (table.tree.models and table.above_share(leaf, {name: amount}, table.entitled(leaf)))
            if (queues := self._queues.get((name, needs_quota))) is None:
                queues = self._queues[name, needs_quota] = self._order.queues()
            for queue in [one for one in queues if one != victim.queue]:
                found = self._within_share(queue, name, needs_quota=needs_quota)
                if first := next(found, None):
                    yield first
                    yield from found
                else:
                    queues.remove(queue)

    def _within_share(self, queue: str, name: str, *, needs_quota: bool) -> Iterator[tuple[Pod, Pod]]:
        table, charges, leaf = self._table, self._cluster.charges, self._table.tree.leaf(queue)
        share = table.deserved(leaf) if needs_quota else table.fair_share(leaf)
        room = share.get(name, 0) - charges.staying(leaf).get(name, 0)
        line = self._order.first_jobs(queue, MOST_PODS, self._decided) if room > 0 else []
        # Without models, the order of the queues has already ranked a queue's first job. A trial for a gang is costly,
        # so it is not repeated here.
        is_judged = line and not table.tree.models and self._cluster.jobs.job_of(line[0]).is_gang
        for pod in line[1:] if is_judged else line:
            if 0 < (charges.demand((pod,)).get(name) or charges.optional_models((pod,)).get(name, 0)) <= room:
                yield line[0], pod

    def _would_reclaim(
        self, trial: Statement, pod: Pod, victim: VictimCharge, placed: Collection[Assignment], budget: SearchBudget
    ) -> bool:
        cluster = self._cluster
        other = waiting_preemptor(cluster, (pod, *other_members(cluster, pod)))
        if other is None or ineligible(other, self._now) is not None:
            return False
        trials = Trials(cluster, trial, other.pods, SearchBudget(steps=TRIAL_STEPS, is_late=budget.is_late))
        if not (instead := trials.place(cluster.nodes)):
            return False
        job, demand = other.job, cluster.charges.demand_at(instead)
        with trials.undone():
            for one in placed:
                trial.assume(one)
            if trials.place(cluster.nodes):
                return False
            reclaimer = Reclaimer(
                queue=job.queue,
                demand=demand,
                is_preemptible=other.may_borrow or job.may_borrow_whole,
                others=partial(cluster.charges.waiting_beside, other.needed_pods),
            )
            return ReclaimRights(self._table, reclaimer, frozenset((victim.queue,))).tally().take(victim) is None


class _Unclaimed(PlaceSearch):
    def __init__(self, reclaimers: ReadyReclaimers, search: PlaceSearch) -> None:
        self._reclaimers, self._search = reclaimers, search

    def decide_pod(self, cluster: Cluster, pod: Pod, budget: SearchBudget, hints: NodeHints) -> tuple[Outcome, int]:
        outcome, steps = self._search.decide_pod(cluster, pod, budget, hints)
        overtaken = self._reclaimers.check((outcome,), budget) if isinstance(outcome, Assignment) else None
        return overtaken or outcome, steps

    def place_job(
        self, cluster: Cluster, trial: Statement, pods: Sequence[Pod], budget: SearchBudget, hints: HintsOf
    ) -> JobPlacement:
        start = trial.checkpoint()
        found = self._search.place_job(cluster, trial, pods, budget, hints)
        if found.assignments:
            trial.rollback(start)
            if overtaken := self._reclaimers.check(found.assignments, budget):
                return JobPlacement(refusals=(overtaken,))
        return found


keep_old_names(__name__)
