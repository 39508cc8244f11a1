"""The pods that reservations await, for those who have to know what these need in order to end."""

from collections.abc import Collection, Iterator, Mapping
from math import inf

from dra_scheduling.fit.backfill import ReservedNodes
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.relatives import RelativesKey
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.change_log import ChangeLog


class AwaitedPods:
    """Reads the holds of reserving jobs, and tells the job index whose relatives they await."""

    def __init__(self, reserved: ReservedNodes, changes: ChangeLog) -> None:
        self._reserved, self._changes = reserved, changes
        self._jobs, self._placements = reserved.sources.jobs, reserved.sources.placements
        self._known: dict[RelativesKey, tuple[JobKey, ...]] = {}
        self._known_at: int | None = None
        self._jobs.relatives.awaited = self._needed
        if reserved.sources.holds is not None:
            reserved.sources.holds.watchers.append(self._changed)

    def by(self, job: JobKey) -> Iterator[tuple[Pod, str]]:
        """Yield the pods that a job awaits, each with the time at which that job was created."""
        for hold in (*self._reserved.holds_of(job), self._reserved.quotas.get(job)):
            yield from self._of_hold(hold)

    def _of_hold(self, hold: Hold | None) -> Iterator[tuple[Pod, str]]:
        if hold is None or (kept := hold.reservation or hold.quota) is None:
            return
        if (since := self._created(JobKey(*hold.beneficiary))) is not None:
            yield from ((pod, since) for pod in filter(None, map(self._placements.pod_with, kept.awaited)))

    def _created(self, key: JobKey) -> str | None:
        lone = self._placements.pods.get(ObjectKey(key.namespace, key.name))
        holder = self._jobs.get(key) or (self._jobs.job_of(lone) if lone else None)
        return holder.created if holder else None

    def _needed_by(self, pod: Pod, since: str) -> Collection[RelativesKey]:
        # A gang says itself what it needs.
        is_free = pod.is_finished or pod.metadata.is_deleting or self._jobs.job_of(pod).is_gang
        return () if is_free else tuple(self._jobs.relatives.needed_by(pod, since))

    def _needed(self) -> Mapping[RelativesKey, tuple[JobKey, ...]]:
        if self._known_at != self._changes.end:
            self._known, self._known_at = {}, self._changes.end
            terms = self._reserved.terms
            by_age = tuple(sorted((JobKey(*key) for key in terms), key=lambda key: (self._created(key) or "", key)))
            for place, key in enumerate(by_age):
                for pod, since in self.by(key):
                    # Borrowers leave in any case, and new ones keep coming.
                    if not self._reserved.is_borrower(pod, terms[key]):
                        for shared in self._needed_by(pod, since):
                            self._known.setdefault(shared, by_age[:place])
        return self._known

    def _changed(self, before: Hold | None, now: Hold | None) -> None:
        self._known_at, pending = None, self._jobs.relatives.pending
        if pending and self._reserved.now < inf and not self._changes.journal.is_open:
            old, new = (
                {shared for one in self._of_hold(hold) for shared in self._needed_by(*one)} for hold in (before, now)
            )
            if keys := sorted(key for shared in new - old for key in pending.get(shared, ())):
                self._jobs.relatives.on_needed(
                    list(filter(None, map(self._placements.pods.get, keys))), self._reserved.now
                )
