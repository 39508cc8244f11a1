"""Keeps searches that find no victims from taking up the loop, however many jobs repeat them.

A search that has used up its steps stops between two domains, and pauses.
The more jobs pause, the shorter their searches and the longer their pauses.
"""

from collections.abc import Hashable, Mapping
from math import inf

from msgspec import field
from msgspec.structs import replace

from dra_deprecated.old_members import OldAttribute
from dra_scheduling.model.base import Value
from dra_scheduling.victims.actions import SearchAttempt, SearchResult
from dra_scheduling.victims.preemptor import Preemptor

STEPS_PER_SECOND = 20_000
"""What the repeated searches of all jobs may take together, about a fifth of the time."""
SHORTEST_PAUSE_SECONDS = 1.0


class PausedSearch(Value, frozen=True, kw_only=True):
    """What the search for the job `searcher` said, when it may run again, and where it goes on."""

    message: str
    until: float
    searched: dict[str, int] = field(default_factory=dict)
    searcher: str = ""
    restart_at: float | None = None
    """When domains that were searched may have victims: a protection ends, or the cluster has changed."""
    is_enforced: bool = True
    """False for a short pause, which only counts towards the pauses of other jobs."""

    @property
    def retry_at(self) -> float:
        """When the job has another turn even if nothing happens."""
        return self.until if self.searched else self.restart_at or inf


class SearchPauses:
    """The last search in vain of each job, by `Preemptor.uid`. Equal jobs share one."""

    next_turn = OldAttribute("next_attempt")

    def __init__(self, state: Mapping[str, PausedSearch]) -> None:
        self._by_job = dict(state)
        self._recent, self._looked_at = set(state), -inf
        """The jobs whose pauses were not over at the last look, and when that was."""
        # No part of the state: a signature holds pod classes, which are forgotten when a recording begins.
        self._by_signature: dict[Hashable, PausedSearch] = {}

    @property
    def state(self) -> dict[str, PausedSearch]:
        """The state from which another one can be made."""
        return dict(self._by_job)

    @property
    def unfinished(self) -> set[str]:
        """The jobs whose searches have domains left."""
        return {uid for uid, one in self._by_job.items() if one.searched}

    def forget(self, uid: str) -> None:
        """Forget a job that has found victims, is bound or is gone."""
        self._by_job.pop(uid, None)
        self._recent.discard(uid)

    def is_paused(self, preemptor: Preemptor, now: float) -> bool:
        """Whether the job's own last search keeps it from another."""
        own = self._by_job.get(preemptor.uid)
        return own is not None and own.is_enforced and now < own.until

    def last_result(self, preemptor: Preemptor, now: float) -> SearchResult | None:
        """Return what the job is told during a pause; None if it may search."""
        if self.is_paused(preemptor, now):
            own = self._by_job[preemptor.uid]
            # Whatever has woken it is looked at after the pause.
            self._by_job[preemptor.uid] = replace(own, restart_at=own.until)
            return SearchResult(message=own.message, retry_at=own.until)
        shared = self._by_signature.get(preemptor.signature) if self._by_signature else None
        if shared is None or shared.until <= now or shared.searcher not in self._by_job:
            return None
        # The searcher may have been woken since, by a change that this job came too late for.
        shared = self._by_job[preemptor.uid] = replace(shared, restart_at=self._by_job[shared.searcher].restart_at)
        self._recent.add(preemptor.uid)
        return SearchResult(message=shared.message, retry_at=shared.retry_at)

    def next_attempt(self, preemptor: Preemptor, now: float) -> SearchAttempt:
        """Return where the job's search goes on, and with how many others it shares the steps."""
        own = self._by_job.get(preemptor.uid)
        jobs = self._recent if now >= self._looked_at else self._by_job
        self._recent, self._looked_at = {uid for uid in jobs if now < self._by_job[uid].until}, now
        others = {self._by_job[uid].searcher for uid in self._recent} - {preemptor.uid}
        return SearchAttempt(searched={} if own is None else own.searched, jobs=1 + len(others))

    def pause(self, preemptor: Preemptor, turn: SearchAttempt, result: SearchResult, now: float) -> SearchResult:
        """Start the pause after a search in vain. Return the result, with the time of the next turn."""
        seconds = turn.jobs * result.steps / STEPS_PER_SECOND
        earlier = self._by_job[preemptor.uid].restart_at if turn.searched else None
        restart_at = min(result.retry_at, earlier or inf)
        paused = self._by_job[preemptor.uid] = PausedSearch(
            message=result.message,
            until=now + seconds,
            searched=result.searched,
            searcher=preemptor.uid,
            restart_at=restart_at if restart_at < inf else None,
            is_enforced=bool(result.searched) or seconds >= SHORTEST_PAUSE_SECONDS,
        )
        self._recent.add(preemptor.uid)
        if paused.is_enforced:
            for signature in [key for key, one in self._by_signature.items() if one.until <= now]:
                del self._by_signature[signature]
            self._by_signature[preemptor.signature] = paused
        return replace(result, retry_at=paused.retry_at)
