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
from dra_scheduling.victims.rights import Consolidate, Preempt, Reclaim, Rights
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.victims.trials import Trials
from dra_scheduling.victims.victim_search import Victims, VictimSearch

NEVER = "Never"
MEMBER_STEPS = 2_000
"""What a search may spend for each pod to be placed, on top of the steps in the settings."""


class SearchResult(msgspec.Struct, frozen=True, kw_only=True):
    """The victims, or a `message` that says why there are none; it is empty if nobody comes into question.

    `retry_at` is when a protection ends. `searched` has, by reason, where a search goes on whose budget ended.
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
    for rights in (one for one in _rights(occupants, preemptor, settings) if one.is_relevant):
        if (refused := _ineligible(preemptor, now)) is not None:
            return refused
        if rights.refusal:
            messages.append(f"{rights.title}: {rights.refusal}")
            continue
        with cluster.statement() as statement:
            trials = Trials(cluster, statement, preemptor.pods, budget)
            search = VictimSearch(occupants, preemptor, rights, trials, settings.budgets, now)
            found = search.run((searched or {}).get(rights.reason, 0))
        steps, placements = steps + trials.steps, placements + trials.placements
        if isinstance(found, Victims):
            return SearchResult(victims=found, steps=steps, placements=placements)
        messages.append(f"{rights.title}: {found.message}")
        retry_at = min(retry_at, found.retry_at)
        if found.searched:
            unfinished[rights.reason] = found.searched
    return SearchResult(
        message="; ".join(messages), retry_at=retry_at, searched=unfinished, steps=steps, placements=placements
    )


def _rights(occupants: Occupants, preemptor: Preemptor, settings: EvictionSettings) -> Iterator[Rights]:
    if occupants.cluster.queues:
        may_move = settings.consolidation and preemptor.job.is_preemptible and not preemptor.is_over_limit
        if may_move and is_spare(occupants, preemptor.demands[0]):
            yield Consolidate(occupants, preemptor)
        yield Reclaim(occupants, preemptor)
    yield Preempt(occupants, preemptor)


def _ineligible(preemptor: Preemptor, now: float) -> SearchResult | None:
    job = preemptor.job
    if all((job.preemption_policy or pod.spec.preemption_policy) == NEVER for pod in preemptor.pods):
        return SearchResult(message="preemption: not eligible due to preemptionPolicy=Never")
    if job.preemption_delay:
        start = max(job.created, min(pod.metadata.creation_timestamp for pod in preemptor.pods))
        if now < (end := seconds_of(start) + job.preemption_delay):
            return SearchResult(message=f"preemption: delayed until {time_of(end)}", retry_at=end)
    return None
