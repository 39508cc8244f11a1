"""The part of the loop that searches victims for a job that no node takes."""

from collections.abc import Hashable, Mapping, Sequence
from math import inf

from msgspec import field
from msgspec.structs import replace

from dra_scheduling.allocation.deadline import IsLate
from dra_scheduling.basics.reasons import ClusterEvent, in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.allocate import RELEASED
from dra_scheduling.cycle.messages import is_tied_to_plan
from dra_scheduling.cycle.promised_jobs import SHOWN_VICTIMS, PromisedJobs
from dra_scheduling.model.base import Value
from dra_scheduling.state.assignments import Outcome, Unschedulable
from dra_scheduling.victims.actions import SearchResult, find_victims
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import Preemptor, preemptor_of
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.victims.victim_search import Victims

PROMISE_STEPS = 1_500
"""The work around a successful search, so that a call of `decide` ends after a few dozen of them."""
STEPS_PER_PAUSE_SECOND = 20_000
"""A long search without a result is repeated after a pause of about ten times its duration."""


class PausedSearch(Value, frozen=True, kw_only=True):
    """What a long search said, when it may run again, and where it goes on."""

    message: str
    until: float
    searched: dict[str, int] = field(default_factory=dict)


class Preemption:
    """Searches victims, and has their places promised."""

    def __init__(
        self, cluster: Cluster, settings: EvictionSettings, promises: PromisedJobs, paused: Mapping[str, PausedSearch]
    ) -> None:
        self._cluster, self.settings, self.promises = cluster, settings, promises
        self.paused = dict(paused)
        """By the lowest UID among a job's pending pods."""
        self._occupants: Occupants | None = None
        self._results: dict[Hashable, SearchResult] = {}

    def begin(self) -> None:
        """Forget the results of the last call of `decide`; within one call, equal pods share a search."""
        self._results.clear()

    def may_help(self, outcome: Unschedulable) -> bool:
        """Whether an eviction could help. This reads no pods in a cluster without queues, groups and priorities."""
        cluster, jobs = self._cluster, self._cluster.jobs
        lowest = min([cluster.placements.lowest_priority, *(one.value for one in jobs.priority_classes.values())])
        has_ranks = cluster.queues or any(jobs) or jobs.job_of(outcome.pod).priority > lowest
        return bool(
            has_ranks
            and self.settings.mode is not EvictionMode.OFF
            and outcome.wake & (RELEASED | ClusterEvent.DOMAINS)
            and not is_tied_to_plan(outcome)
        )

    def search(self, refused: Sequence[Unschedulable], now: float, is_late: IsLate) -> tuple[Sequence[Outcome], int]:
        """Return the outcomes of a job's refused pods after a search for victims, and its steps."""
        preemptor = preemptor_of(self._cluster, refused)
        if preemptor is None:
            return refused, 0
        # The victim of a promise that has just ended may be chosen again, and must not have two places then.
        self.promises.has_released |= self.promises.moves.expire(now)
        result = self._result(preemptor, now, is_late)
        if result.victims is not None:
            return self.promises.make(preemptor.pods, result.victims, now), result.steps + PROMISE_STEPS
        if result.retry_at < inf:
            self.promises.retries[refused[0].pod.metadata.uid] = result.retry_at
        if not result.message:
            return refused, result.steps
        wake = RELEASED | ClusterEvent.QUEUES | ClusterEvent.SHARES | ClusterEvent.VICTIMS
        told = [replace(one, message=f"{one.message}; {result.message}", wake=one.wake | wake) for one in refused]
        return told, result.steps

    def _result(self, preemptor: Preemptor, now: float, is_late: IsLate) -> SearchResult:
        uid = min(pod.metadata.uid for pod in preemptor.pods)
        paused = self.paused.get(uid)
        if paused is not None and now < paused.until:
            return SearchResult(message=paused.message, retry_at=paused.until)
        self.paused.pop(uid, None)
        searched = {} if paused is None else paused.searched
        occupants = self._occupants = self._occupants or Occupants(self._cluster)
        key = (preemptor.signature, self._cluster.changes.end, *searched.items())
        known = self._results.get(key)
        result = known or find_victims(occupants, preemptor, self.settings, now, searched, is_late)
        if result.victims is not None:
            if self.settings.mode is EvictionMode.ON:
                return result
            result = replace(result, victims=None, message=_report(result.victims))
        self._results[key] = result
        if result.searched or result.steps >= STEPS_PER_PAUSE_SECOND:
            until = now + result.steps / STEPS_PER_PAUSE_SECOND
            self.paused[uid] = PausedSearch(message=result.message, until=until, searched=result.searched)
            result = replace(result, retry_at=until) if result.searched else result
        return result if known is None else replace(result, steps=0)


def _report(found: Victims) -> str:
    nodes = in_short(sorted({one.node for one in found.assignments}), SHOWN_VICTIMS)
    names = sorted(str(one.pod.key) for one in found.pods if not one.is_leaving)
    if not names:
        return f"it fits on {nodes} once terminating pods are gone"
    victims = in_short(names, SHOWN_VICTIMS)
    return f"it would fit on {nodes} by evicting {victims} ({found.reason}), but DRA_EVICTION is report"
