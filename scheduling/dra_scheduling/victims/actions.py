"""Tries the eviction of overruns for a job, and then consolidation, reclaim and preemption in KAI's order."""

from collections.abc import Callable, Iterator, Mapping
from itertools import product
from math import inf

import msgspec

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.allocation.search_budget import IsLate, SearchBudget, never
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.bindrequests import PREEMPT, RECLAIM
from dra_scheduling.queues.amounts import Amounts
from dra_scheduling.state.assignments import PreemptionDelay, RemarkPart, Topic
from dra_scheduling.victims.consolidation import Consolidate, is_queue_full, may_move
from dra_scheduling.victims.eviction_units import FREE, Cost
from dra_scheduling.victims.handover import evicting_nominees, victims_staying
from dra_scheduling.victims.occupants import Occupants, OccupantState
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor
from dra_scheduling.victims.promises import missed_start
from dra_scheduling.victims.reclaim import BranchReclaim, Reclaim, ReclaimAndPreempt, SparingReclaim
from dra_scheduling.victims.reclaim_and_move import ReclaimAndMove
from dra_scheduling.victims.reclaim_delay import reclaim_delay
from dra_scheduling.victims.rights import AwaitLeaving, EvictOverruns, Preempt, Rights, preemption_rights
from dra_scheduling.victims.search.trials import Trials
from dra_scheduling.victims.search.victim_search import NoVictims, Victims, VictimSearch
from dra_scheduling.victims.settings import EvictionSettings

SPARING_STEPS = 2_000
"""What the second search of a reclaim may spend, on top of three times the first."""
MEMBER_STEPS = 2_000
"""What a search may spend for each pod to be placed, on top of the steps in the settings."""
SMALLEST_PART = 10
"""Each kind of rights gets at least this part of the steps, whatever earlier ones and other jobs take."""


class SearchAttempt(msgspec.Struct, frozen=True, kw_only=True):
    """How many domains were `searched` in earlier attempts, by kind of rights, and how many `jobs` share the steps."""

    searched: Mapping[str, int] = {}
    jobs: int = 1
    check: Callable[[], object] = never
    """Is called between the steps of long loops, and may raise to end the search."""


FIRST_ATTEMPT = SearchAttempt()


class SearchResult(msgspec.Struct, frozen=True, kw_only=True):
    """The victims, or a `message` that says why there are none; it is empty if nobody comes into question.

    `retry_at` is when a protection ends. `searched` is for the next attempt, and empty if the search is finished.
    """

    victims: Victims | None = None
    message: str = ""
    retry_at: float = inf
    searched: dict[str, int] = {}
    steps: int = 0
    placements: int = 0
    is_delayed: bool = False
    parts: tuple[RemarkPart, ...] = ()
    """The message for people."""
    delay: PreemptionDelay | None = None


def delayed_result(delay: PreemptionDelay, steps: int = 0) -> SearchResult:
    """Return the result of a job that evicts nobody before the delay ends."""
    return SearchResult(message=str(delay), retry_at=delay.until, is_delayed=True, delay=delay, steps=steps)


def find_victims(
    occupants: Occupants,
    preemptor: Preemptor,
    settings: EvictionSettings,
    now: float,
    turn: SearchAttempt = FIRST_ATTEMPT,
    is_late: IsLate = never,
) -> SearchResult:
    """Return who would have to go for the job. The cluster stays as it is."""
    cluster, starts = occupants.cluster, [now]
    result = _find_victims(occupants, preemptor, settings, now, turn, is_late)
    # Each round closes the nodes of at least one more window.
    while result.victims and (start := missed_start(cluster, result.victims, now)) and start not in starts:
        starts.append(start)
        with cluster.maintenance.starting_at(*starts):
            if (later := waiting_preemptor(cluster, preemptor.pods)) is None:
                return SearchResult(steps=result.steps)
            job = msgspec.structs.replace(preemptor, classes=later.classes, demands=later.demands)
            again = _find_victims(occupants, job, settings, now, turn, is_late)
        result = msgspec.structs.replace(again, steps=result.steps + again.steps)
    return result


def _find_victims(
    occupants: Occupants,
    preemptor: Preemptor,
    settings: EvictionSettings,
    now: float,
    turn: SearchAttempt,
    is_late: IsLate,
) -> SearchResult:
    cluster, ended = occupants.cluster, frozenset[str]()

    def search(job: Preemptor) -> SearchResult:
        occupants.refresh(now)
        budget = SearchBudget(steps=settings.steps + MEMBER_STEPS * job.count, is_late=is_late)
        return _Searches(occupants, job, settings, now, budget, turn).result()

    results = [search(preemptor)]
    # The victims of a nominee count as leaving only if it keeps its promise, so the job needs its own right to them.
    while (displaced := _displaced(cluster, results[-1])) > ended:
        with victims_staying(cluster, ended := displaced):
            results.append(search(preemptor))
    if displaced != ended:
        results.append(search(msgspec.structs.replace(preemptor, takes_over=False)))
    steps, placements = sum(one.steps for one in results), sum(one.placements for one in results)
    return msgspec.structs.replace(results[-1], steps=steps, placements=placements)


def find_leaving(
    occupants: Occupants, preemptor: Preemptor, settings: EvictionSettings, now: float, is_late: IsLate
) -> SearchResult:
    """Return the place that terminating pods free for a job whose reclaim is delayed, if they do."""
    occupants.refresh(now)
    budget = SearchBudget(steps=settings.steps, is_late=is_late)
    searches = _Searches(occupants, preemptor, settings, now, budget, FIRST_ATTEMPT)
    found = searches.of_terminating()
    victims = msgspec.structs.replace(found, reason=RECLAIM) if isinstance(found, Victims) else None
    return SearchResult(victims=victims, steps=searches.steps)


def _part(title: str, failure: NoVictims) -> RemarkPart:
    forms = tuple(f"{title}: {one}" for one in failure.forms or (failure.message,))
    return RemarkPart(forms, Topic.MOVES if title == Consolidate.title else Topic.OTHER)


def _displaced(cluster: Cluster, result: SearchResult) -> frozenset[str]:
    return evicting_nominees(cluster, (one.pod for one in result.victims.pods) if result.victims else ())


class _Searches(msgspec.Struct):
    """The searches of one attempt, and what they have cost."""

    occupants: Occupants
    preemptor: Preemptor
    settings: EvictionSettings
    now: float
    budget: SearchBudget
    attempt: SearchAttempt
    steps: int = 0
    placements: int = 0
    reclaim: Reclaim | None = None
    """The right to reclaim alone, once that has been searched."""

    def result(self) -> SearchResult:
        """Return the victims under the first kind of rights that has any, else why each has none."""
        failures: dict[str, NoVictims] = {}
        delay, unmoved = None, set[str]()
        if isinstance(awaited := self.among_leaving(), Victims):
            return SearchResult(victims=awaited, steps=self.steps, placements=self.placements)
        for rights in self._in_turn(failures):
            if (refused := ineligible(self.preemptor, self.now)) is not None:
                return refused
            found = NoVictims(message=rights.refusal) if rights.refusal else self.under(rights)
            if isinstance(found, Victims):
                found = self.once_detached() or found
                if delay := reclaim_delay(self.occupants, self.preemptor, found, self.settings, self.now):
                    # It may still preempt by priority.
                    continue
                return SearchResult(victims=found, steps=self.steps, placements=self.placements)
            failures[rights.title] = found
            unmoved |= rights.unmoved
        if delay:
            return delayed_result(delay, self.steps)
        # One that took several attempts stays at its end. If it started over, two of them might never end together.
        searched = {name: one.searched for name, one in failures.items() if one.is_cut or name in self.attempt.searched}
        # Reclaim has said already who stays.
        parts = tuple(_part(title, one) for title, one in failures.items() if title != ReclaimAndMove.title)
        parts += (RemarkPart((f"a pod in its way is {min(unmoved)}",), Topic.REPLICAS),) if unmoved else ()
        return SearchResult(
            message="; ".join(part.forms[-1] for part in parts),
            parts=parts,
            retry_at=min((one.retry_at for one in failures.values()), default=inf),
            searched=searched if any(one.is_cut for one in failures.values()) else {},
            steps=self.steps,
            placements=self.placements,
        )

    def _in_turn(self, failures: Mapping[str, NoVictims]) -> Iterator[Rights]:
        """Yield the rights that are worth a search. Moves join reclaim last, once that has failed everywhere."""
        yield from (one for one in rights_of(self.occupants, self.preemptor, self.settings) if one.is_relevant)
        if (reclaim := self.reclaim) is None or not reclaim.tiers:
            return
        if not self.settings.consolidation or is_queue_full(self.occupants.cluster, self.preemptor):
            return
        if (failure := failures.get(reclaim.title)) is not None and not failure.is_cut:
            # If counting has ruled out every domain, only further candidates can help.
            others = (one for one, why in reclaim.verdicts.items() if isinstance(why, str))
            if failure.searched or any(one.may_move and one.state is OccupantState.RUNNING for one in others):
                both = ReclaimAndMove(self.occupants, self.preemptor, reclaim)
                yield from (both,) if both.is_relevant else ()

    def among_leaving(self) -> Victims | NoVictims | None:
        """Search the places of terminating pods and their volumes, if the job is a running gang below its minimum."""
        job, jobs = self.preemptor.job, self.occupants.cluster.jobs
        if not job.is_gang or not (tally := jobs.tally(job)).bound or job.root.is_satisfied(tally.counts):
            return None
        return self.once_detached() or self.of_terminating()

    def of_terminating(self) -> Victims | NoVictims | None:
        """Search the places of terminating pods, if there are any."""
        rights = AwaitLeaving(self.occupants, self.preemptor)
        return self._run(rights, self.budget.steps // SMALLEST_PART, 0) if rights.is_relevant else None

    def once_detached(self) -> Victims | None:
        """Return the place that the job has without victims, once the volumes of ended pods are detached."""
        cluster, pods = self.occupants.cluster, self.preemptor.pods
        if not cluster.volumes.attachments.awaited_by(pods):
            return None
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, pods, self.budget)
            placed = trials.place(cluster.nodes)
        self.steps += trials.steps
        if not placed:
            return None
        return Victims(
            reason=PREEMPT, pods=(), units=(), assignments=placed, cost=Cost(), violating=frozenset(), moves={}
        )

    def under(self, rights: Rights) -> Victims | NoVictims:
        """Return the victims under one kind of rights."""
        limit = self.budget.steps
        if rights.has_moves:
            # In a fragmented cluster every job tries this, mostly without success.
            limit = min(limit, limit // SMALLEST_PART + MEMBER_STEPS * (self.preemptor.count - 1))
        found = self._run(rights, limit, self.attempt.searched.get(rights.title, 0))
        if type(rights) is not Reclaim:
            return found
        self.reclaim = rights
        if isinstance(found, NoVictims):
            return (self._on_own_models(rights) if rights.has_payers else None) or found
        if rights.exceeds_branch(found.units, found.assignments):
            nearer = self._run(BranchReclaim(self.occupants, self.preemptor), limit, 0)
            if isinstance(nearer, NoVictims) or _disrupts_more(nearer, found):
                return found
            found = nearer
        if rights.is_sparing(found.units):
            return found
        limit = min(limit, SPARING_STEPS + 3 * self.steps)
        sparing = self._run(SparingReclaim(self.occupants, self.preemptor), limit, 0)
        return sparing if isinstance(sparing, Victims) and _is_no_worse(sparing, found) else found

    def _on_own_models(self, rights: Reclaim) -> Victims | None:
        """Search within the quotas of models. A trial takes any idle GPU, which can cost the job its right."""
        cluster, job = self.occupants.cluster, self.preemptor
        pods, tree = job.needed_pods, cluster.queues
        if not cluster.charges.optional_models(pods):
            return None
        table, leaf = cluster.shares.current(), tree.leaf(job.job.queue)
        if table.above_share(leaf, demand := cluster.charges.preferred_demand(pods), table.deserved(leaf)):
            return None
        if job.domains is not None:
            names = {*tree.models.judged(demand), *filter(table.deserved(leaf).get, tree.models.with_quota)}
            domains = [some for nodes in job.domains if (some := cluster.charges.nodes_with(names, nodes))]
            job = msgspec.structs.replace(job, domains=domains)
        with cluster.limits.borrowing_no_model(job.job.queue):
            found = self._run(rights, self.budget.steps, 0, job)
        return found if isinstance(found, Victims) else None

    def _run(self, rights: Rights, limit: int, skip: int, job: Preemptor | None = None) -> Victims | NoVictims:
        """Search, and once more if that causes an outage: bounds know only what each victim does alone."""
        share = max(self.budget.steps // self.attempt.jobs - self.steps, self.budget.steps // SMALLEST_PART)
        found = self._search(rights, (limit, share), skip, job)
        if isinstance(found, NoVictims) or not found.outages or self.preemptor.job.is_guest:
            return found
        highest = max(unit.tier.priority for unit in found.units if unit.tier.state is OccupantState.RUNNING)
        stopped = _stopped_priority(self.occupants.cluster, found)
        for most, priority in dict.fromkeys(product((0, len(found.outages) - 1), (highest, stopped))):
            other = self._search(rights.limited_to(most, priority), (limit, limit), 0, job)
            if isinstance(other, Victims) and _may_replace(other, found, stopped):
                return other
        return found

    def _search(self, rights: Rights, steps: tuple[int, int], skip: int, job: Preemptor | None) -> Victims | NoVictims:
        cluster, budget, settings, (limit, share) = self.occupants.cluster, self.budget, self.settings, steps
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, self.preemptor.pods, msgspec.structs.replace(budget, steps=limit))
            trials.check = self.attempt.check
            search = VictimSearch(
                self.occupants, job or self.preemptor, rights, trials, settings.budgets, self.now, brake=settings.brake
            )
            found = search.run(skip, share)
        self.steps += search.steps
        self.placements += trials.placements
        return found


def _disrupts_more(other: Victims, first: Victims) -> bool:
    return len(other.violating) > len(first.violating) or len(other.outages) > len(first.outages)


def _stopped_priority(cluster: Cluster, found: Victims) -> int:
    """Return the highest priority of the services that the victims stop."""
    replicas = ((one, cluster.jobs.services.replica_of(one.pod)) for one in found.pods)
    return max(one.attributes.priority for one, replica in replicas if replica and replica.service in found.outages)


def _may_replace(other: Victims, first: Victims, priority: int) -> bool:
    """Whether no more budgets are violated, and no more pods go that are above the stopped services' priority."""

    def higher(found: Victims) -> int:
        return sum(one.attributes.priority > priority and not one.is_leaving for one in found.pods)

    return not _disrupts_more(other, first) and higher(other) <= higher(first)


def _is_no_worse(sparing: Victims, first: Victims) -> bool:
    """Whether budgets and services are kept, no gang goes for one pod, and no victim would preempt a spared one."""
    if _disrupts_more(sparing, first) or (sparing.stops_gang and first.cost.pods == 1):
        return False
    spared = {one.attributes for one in set(first.pods).difference(sparing.pods)}
    taken = {one.attributes for one in set(sparing.pods).difference(first.pods)}
    outranks = any(one.queue == other.queue and one.priority > other.priority for one in taken for other in spared)
    return not outranks and not sparing.violating


def rights_of(
    occupants: Occupants, preemptor: Preemptor, settings: EvictionSettings, least: Amounts | None = None
) -> Iterator[Rights]:
    """Yield the kinds of rights that the job has, in the order in which they are tried.

    With the `least` that the job asks for, those are left out that can have no victims, and would only say why.
    """
    if preemptor.is_system or preemptor.job.admitted_by:
        yield preemption_rights(occupants, preemptor)
        return
    has_queue = bool(occupants.cluster.queues) and not preemptor.job.is_guest
    if has_queue:
        if EvictOverruns.may_apply(occupants):
            yield EvictOverruns(occupants, preemptor)
        if settings.consolidation and may_move(occupants, preemptor):
            yield Consolidate(occupants, preemptor)
        if least is None or Reclaim.may_apply(occupants, preemptor.job, least):
            yield Reclaim(occupants, preemptor)
    if least is not None and not (preemptor.outranks_equals or Preempt.may_apply(occupants, preemptor.job)):
        return
    preempt = Preempt(occupants, preemptor)
    yield preempt
    lower = {attributes for attributes, tier in preempt.tiers.items() if tier != FREE}
    if lower and has_queue and occupants.other_queues(preemptor.job):
        yield ReclaimAndPreempt(
            occupants, preemptor, [one for one in occupants.by_uid.values() if one.attributes in lower]
        )


def ineligible(preemptor: Preemptor, now: float) -> SearchResult | None:
    """Return why the job may not evict now under any rights, None if it may."""
    job = preemptor.job
    if why := preemptor.prohibition:
        return SearchResult(message=f"preemption: {why}")
    if job.preemption_delay:
        start = max(job.created, min(pod.metadata.creation_timestamp for pod in preemptor.pods))
        if now < (end := seconds_of(start) + job.preemption_delay):
            return delayed_result(PreemptionDelay(end))
    return None


keep_old_names(__name__)
