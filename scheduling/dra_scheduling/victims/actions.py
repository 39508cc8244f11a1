"""Tries consolidation, reclaim and preemption for a job, in KAI's order."""

from collections.abc import Iterator, Mapping
from math import inf

import msgspec

from dra_scheduling.allocation.deadline import IsLate, never
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.victims.bounds import is_spare
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim, ReclaimAndPreempt, SparingReclaim
from dra_scheduling.victims.rights import Consolidate, Preempt, Rights, SystemPreempt
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.victims.trials import Trials
from dra_scheduling.victims.units import FREE
from dra_scheduling.victims.victim_search import NoVictims, Victims, VictimSearch

SPARING_STEPS = 2_000
"""What the second search of a reclaim may spend, on top of three times the first."""
MEMBER_STEPS = 2_000
"""What a search may spend for each pod to be placed, on top of the steps in the settings."""


class SearchResult(msgspec.Struct, frozen=True, kw_only=True):
    """The victims, or a `message` that says why there are none; it is empty if nobody comes into question.

    `retry_at` is when a protection ends. `searched` has, by kind of rights, where a search goes on whose budget ended.
    """

    victims: Victims | None = None
    message: str = ""
    retry_at: float = inf
    searched: dict[str, int] = {}
    steps: int = 0
    placements: int = 0


def find_victims(
    occupants: Occupants,
    preemptor: Preemptor,
    settings: EvictionSettings,
    now: float,
    searched: Mapping[str, int] | None = None,
    is_late: IsLate = never,
) -> SearchResult:
    """Return who would have to go for the job. The cluster stays as it is; no statement may be open."""
    occupants.refresh()
    cluster = occupants.cluster
    budget = SearchBudget(steps=settings.steps + MEMBER_STEPS * preemptor.count, is_late=is_late)
    messages: list[str] = []
    unfinished: dict[str, int] = {}
    steps, placements, retry_at = 0, 0, inf

    def search(rights: Rights, budget: SearchBudget, skip: int) -> Victims | NoVictims:
        nonlocal steps, placements
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, preemptor.pods, budget)
            found = VictimSearch(occupants, preemptor, rights, trials, settings.budgets, now).run(skip)
        steps, placements = steps + trials.steps, placements + trials.placements
        return found

    for rights in (one for one in _rights(occupants, preemptor, settings) if one.is_relevant):
        if (refused := _ineligible(preemptor, now)) is not None:
            return refused
        if rights.refusal:
            messages.append(f"{rights.title}: {rights.refusal}")
            continue
        found = search(rights, budget, (searched or {}).get(rights.title, 0))
        if isinstance(found, Victims):
            if type(rights) is Reclaim and not rights.is_sparing(found.units):
                more = SearchBudget(steps=min(budget.steps, SPARING_STEPS + 3 * steps), is_late=is_late)
                sparing = search(SparingReclaim(occupants, preemptor), more, 0)
                found = sparing if isinstance(sparing, Victims) and _is_no_worse(sparing, found) else found
            return SearchResult(victims=found, steps=steps, placements=placements)
        messages.append(f"{rights.title}: {found.message}")
        retry_at = min(retry_at, found.retry_at)
        if found.searched:
            unfinished[rights.title] = found.searched
    return SearchResult(
        message="; ".join(messages), retry_at=retry_at, searched=unfinished, steps=steps, placements=placements
    )


def _is_no_worse(sparing: Victims, first: Victims) -> bool:
    """Whether no budget is violated, and no victim would come back and preempt a pod that was spared for it."""
    spared = {one.standing for one in set(first.pods).difference(sparing.pods)}
    taken = {one.standing for one in set(sparing.pods).difference(first.pods)}
    outranks = any(one.queue == other.queue and one.priority > other.priority for one in taken for other in spared)
    return not outranks and not sparing.violating


def _rights(occupants: Occupants, preemptor: Preemptor, settings: EvictionSettings) -> Iterator[Rights]:
    if preemptor.is_system:
        yield SystemPreempt(occupants, preemptor)
        return
    if occupants.cluster.queues:
        may_move = settings.consolidation and preemptor.job.is_preemptible and not preemptor.is_over_limit
        if may_move and is_spare(occupants, preemptor.demands[0]):
            yield Consolidate(occupants, preemptor)
        yield Reclaim(occupants, preemptor)
    preempt = Preempt(occupants, preemptor)
    yield preempt
    lower = {standing for standing, tier in preempt.tiers.items() if tier != FREE}
    if lower and len(occupants.cluster.queues) > 1:
        yield ReclaimAndPreempt(
            occupants, preemptor, [one for one in occupants.by_uid.values() if one.standing in lower]
        )


def _ineligible(preemptor: Preemptor, now: float) -> SearchResult | None:
    job = preemptor.job
    if preemptor.never_preempts:
        return SearchResult(message="preemption: not eligible due to preemptionPolicy=Never")
    if job.preemption_delay:
        start = max(job.created, min(pod.metadata.creation_timestamp for pod in preemptor.pods))
        if now < (end := seconds_of(start) + job.preemption_delay):
            return SearchResult(message=f"preemption: delayed until {time_of(end)}", retry_at=end)
    return None
