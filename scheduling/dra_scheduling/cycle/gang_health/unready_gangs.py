"""Frees the gangs that are bound and never get ready. They back off, and avoid the nodes that held them up.

That a gang was ready, or how often it was not, must outlast its pods and this process, so it is in its EvictionRecord.
"""

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from msgspec import field
from msgspec.structs import replace

from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.basics.refusals import ClusterEvent, in_short
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.gang_health.gang_timers import GangTimers
from dra_scheduling.cycle.part import ObservedChange, hears
from dra_scheduling.gangs.foreign_members import is_foreign_member
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.reached_minimums import running_members
from dra_scheduling.jobs.members.readiness import has_been_ready
from dra_scheduling.jobs.ready_backoff import group_of_record
from dra_scheduling.jobs.staleness import grace_of
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.eviction_records import EvictionRecord, GangReadiness
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.eviction_backoff import group_record_key

NO_TIMEOUT = -1.0
CHECK_SECONDS = 1.0
"""A gang is counted at most this often, however many of its members change."""
RETRY_SECONDS = 15.0
FIRST_BACKOFF, LONGEST_BACKOFF = 60.0, 3_600.0
FIRST_AVOIDANCE, LONGEST_AVOIDANCE = 600.0, 3_600.0
"""So long beyond the back-off nodes are avoided. It ends, because the cause may have been the job's own."""
MOST_NODES = 1_000
SHOWN = 3


class UnreadyState(Value, frozen=True):
    """The fields of `UnreadyGangs`, for recordings."""

    due: tuple[tuple[JobKey, float], ...] = ()
    ready: tuple[tuple[JobKey, str], ...] = ()
    since: dict[str, float] = field(default_factory=dict)


class UnreadyGangs(GangTimers):
    """The `seconds` that members have to get ready. Unless they are positive, nobody is freed and back-offs end."""

    def __init__(self, cluster: Cluster, seconds: float, evictions: DecidedEvictions, state: UnreadyState) -> None:
        super().__init__(state.due)
        self._cluster, self._evictions = cluster, evictions
        self._seconds = seconds if evictions.is_on else NO_TIMEOUT
        self._ready = dict(state.ready)
        """The UIDs of the groups that have been ready."""
        self._since = dict(state.since)
        """By UID of a bound member, since when it is waited for; infinity once it has been ready."""
        if self._seconds > 0:
            cluster.jobs.group_watchers.append(self._touch)

    def saved(self) -> Mapping[str, object]:
        """Return the clocks."""
        return {"unready": UnreadyState(tuple(self._due.items()), tuple(self._ready.items()), dict(self._since))}

    @hears(Pod, EvictionRecord, foreign=False)
    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Follow records, and members that are bound or get ready."""
        value = change.value
        if isinstance(value, EvictionRecord) and value.spec.readiness is not None:
            self._check_by(group_of_record(value.key, value.spec.readiness), change.now + CHECK_SECONDS)
        elif self._seconds > 0 and isinstance(value, Pod):
            if change.before is not None and (change.is_removed or change.before.metadata.uid != value.metadata.uid):
                self._since.pop(change.before.metadata.uid, None)
            if not change.is_removed and value.spec.node_name:
                self._observe(value)

    def set_leading(self, now: float, *, is_leading: bool) -> None:
        """Check all gangs when this replica begins to lead."""
        if is_leading and self._seconds > 0:
            for job in self._cluster.jobs:
                self._check_by(job.key, now)

    def _observe(self, pod: Pod) -> None:
        job = self._cluster.jobs.group_of(pod)
        if job is not None and self._is_timed(job) and self._ready.get(job.key) != job.uid:
            self._touch(job.key)
            # It may be unready again by the next check.
            self._waited_for_since(pod)

    def _is_timed(self, job: Job) -> bool:
        return self._seconds > 0 and self._cluster.jobs.whole(job).is_gang and grace_of(job) < math.inf

    def _touch(self, key: JobKey) -> None:
        if self._cluster.jobs.get(key) is not None or self._stored(key) is not None:
            self._check_by(key, self.now + CHECK_SECONDS)
        else:
            # A standby replica never checks, and must not gather the groups that have come and gone.
            self._due.pop(key, None)
            self._ready.pop(key, None)

    def _stored(self, key: JobKey) -> GangReadiness | None:
        record = self._cluster.eviction_records.get(group_record_key(key))
        return None if record is None else record.spec.readiness

    def _store(self, key: JobKey, readiness: GangReadiness | None) -> None:
        if readiness != self._stored(key):
            self._evictions.note_readiness(key, readiness, self.now)

    def _check(self, key: JobKey) -> Iterator[EvictionRequest]:
        job, known = self._cluster.jobs.get(key), self._stored(key)
        if job is None or not self._is_timed(job):
            self._ready.pop(key, None)
            # A group without an object is gone between its old pods and its new ones.
            known = self._remaining(key, known) if known and job is None and self._seconds > 0 else None
            self._store(key, known if known and known.nodes else None)
            return
        if known is None or known.uid != job.uid:
            self._store(key, None)
            known = GangReadiness(kind=key.kind, name=key.name, uid=job.uid)
        if known.was_ready:
            self._ready[key] = job.uid
        if self._ready.get(key) == job.uid:
            return
        if known.failures:
            self._store(key, known := self._remaining(key, known))
        yield from self._judge(job, known)

    def _remaining(self, key: JobKey, known: GangReadiness) -> GangReadiness:
        """Return the record without what has ended, and check again when the rest does."""
        retry, avoided = seconds_of(known.retry_at), seconds_of(known.avoided_until)
        for end in (one for one in (retry, avoided) if one > self.now):
            self._check_by(key, end)
        known = known if retry > self.now else replace(known, retry_at="")
        return known if avoided > self.now else replace(known, nodes=(), avoided_until="")

    def _waited_for_since(self, pod: Pod) -> float:
        uid, started = pod.metadata.uid, min(seconds_of(pod.status.start_time), self.now)
        known = self._since.get(uid, started or self.now)
        self._since[uid] = math.inf if has_been_ready(pod) else max(known, started)
        return self._since[uid]

    def _judge(self, job: Job, known: GangReadiness) -> Iterator[EvictionRequest]:
        cluster, jobs = self._cluster, self._cluster.jobs
        pods = running_members(jobs, job)
        if not pods or job.is_guest or any(is_foreign_member(cluster, pod) for pod in pods):
            return
        ends = [(pod, self._waited_for_since(pod) + self._seconds) for pod in pods]
        ready = Counter(jobs.leaf_of(job, pod) for pod, end in ends if end == math.inf) + jobs.completed(job)
        if ready and jobs.whole(job).root.is_satisfied(ready):
            self._ready[job.key] = job.uid
            self._store(job.key, GangReadiness(kind=known.kind, name=known.name, uid=job.uid, was_ready=True))
            return
        if (following := min((end for _, end in ends if end > self.now), default=math.inf)) < math.inf:
            self._check_by(job.key, following)
        late = [pod for pod, end in ends if end <= self.now]
        tally = jobs.tally(job)
        in_time = tally.counts - Counter(jobs.leaf_of(job, pod) for pod in late)
        if not late or job.root.is_satisfied(in_time):
            return
        self._check_by(job.key, self.now + RETRY_SECONDS)
        # A gang below its minimum may be waiting for its lost member. That is a matter of staleness.
        if job.root.is_satisfied(tally.counts) and not tally.victims and not tally.being_bound:
            yield from self._free(job, pods, late, known)

    def _free(self, job: Job, pods: Sequence[Pod], late: list[Pod], known: GangReadiness) -> Iterator[EvictionRequest]:
        # Members that run may only be waiting for one whose containers have not started.
        stuck = [pod for pod in late if pod.status.phase == "Pending"] or late
        names = in_short([f"{pod.metadata.name} on {pod.spec.node_name}" for pod in stuck], SHOWN)
        message = f"{job.key} was not ready within {self._seconds:g}s, because of {names}"
        gang = EvictionRequest(job.key, tuple(pods), message, EvictionCause.NEVER_READY)
        if not self._evictions.passes(gang, self.now):
            return
        is_repeated = all(self._since[pod.metadata.uid] < seconds_of(known.freed_at) - 1 for pod in late)
        failures = max(known.failures + (not is_repeated), 1)
        gone = self.now + min(max(pod.grace_seconds for pod in pods), LONGEST_BACKOFF)
        retry = gone + doubling_pause(failures, FIRST_BACKOFF, LONGEST_BACKOFF)
        freed = replace(
            known,
            failures=failures,
            freed_at=time_of(self.now),
            message=message,
            retry_at=time_of(retry),
            nodes=tuple(dict.fromkeys((*(pod.spec.node_name for pod in stuck), *known.nodes)))[:MOST_NODES],
            avoided_until=time_of(retry + doubling_pause(failures, FIRST_AVOIDANCE, LONGEST_AVOIDANCE)),
        )
        self._store(job.key, self._remaining(job.key, freed))
        yield gang
