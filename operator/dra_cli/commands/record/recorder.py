"""From the changes of a cluster to the rows that a table lacks. It remembers only jobs whose objects still exist."""

from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice

from msgspec.structs import replace

from dra_cli.commands.record.holding_book import HoldingBook
from dra_cli.commands.record.table_file import RecordedTable, cells_of
from dra_cli.simulation.job_tables.holdings import GpuHolding, HoldingDoubt
from dra_cli.simulation.job_tables.job_parts import JobName, JobParts, Kind
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob, ObservedState, observed_job
from dra_cli.simulation.job_tables.pod_holdings import DEVICE_KINDS, PodHoldings
from dra_cli.simulation.job_tables.rows import amounts_of, broken_limit
from dra_cli.sources.live_cluster import Change
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.kueue import LocalQueue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import InvalidObjectError, KubernetesObject

HEARTBEAT_SECONDS = 300
"""So often a row is repeated while nothing changes, so that the table shows how long its jobs have run."""
GAP_SECONDS = 30
"""After so long without a view of the cluster, the time at which a deletion is seen is not taken for the job's end."""
_AWAITED = (LocalQueue, ResourceClaimTemplate)


class JobRecorder:
    """Keeps a table up to date. `warn` gets a sentence about each kind of job that is not recorded as it is."""

    def __init__(self, table: RecordedTable, gpu: DeviceResource, warn: Callable[[str], None]) -> None:
        self._table, self._gpu, self._warn = table, gpu, warn
        self._parts = JobParts()
        self._held = HoldingBook(PodHoldings(self._parts, gpu), self._job_of)
        self._written: dict[JobName, ObservedJob] = {}
        self._incomplete: dict[JobName, None] = {}
        """The jobs whose claim template, claim or LocalQueue may yet arrive."""
        self._warned: set[str] = set()
        self._began = self._seen_at = self._written_at = 0.0
        self._gaps: tuple[GpuHolding, ...] = ()
        """The time without a view of the cluster, if any, which the next row is to name."""

    def resume(self, listed: Iterable[Change], now: float) -> int:
        """Take in a whole cluster, append what has changed since the last row, and return the number of open jobs."""
        for change in listed:
            self._change(*change)
        jobs = {name: self._observed(name) for name in self._parts.names()}
        names = {job.uid or str(name): name for name, job in jobs.items() if job}
        gone: dict[str, ObservedJob] = {}
        for row, time in self._table.rows():
            self._began, self._seen_at = self._began or time, time
            self._held.restore(row)
            job = replace(row, held=())
            if job.uid in names:
                self._written[names[job.uid]] = job
            elif job.has_ended:
                gone.pop(job.uid, None)
            else:
                gone[job.uid] = job
        self._began = self._began or now
        if not self._table.has_holdings:
            self._warn(
                "warning: this table is of an earlier release, and lacks gpus_held: name a new one for exact bills"
            )
        rows = [replace(one, state=ObservedState.VANISHED, end=one.end or self._seen_at) for one in gone.values()]
        rows += (row for name, job in jobs.items() for row in self._news(name, job, now))
        self._held.resume(self._seen_at)
        self._follow_holdings(rows, now)
        self._set_seen(now)
        self._append(list(self._held.with_news(rows)), now)
        return sum(not one.has_ended for one in self._written.values())

    def take(self, changes: Iterable[Change], now: float) -> None:
        """Append the rows for these changes."""
        names: dict[JobName, None] = {}
        rows: list[ObservedJob] = []
        for kind, key, value in changes:
            if value is None:
                # The last state of an object may come together with its deletion.
                rows += self._settled(names, now)
            names |= dict.fromkeys(self._change(kind, key, value))
            if value and (kind in _AWAITED or (kind is ResourceClaim and not value.metadata.owner_references)):
                names |= self._incomplete
        self._append(list(self._held.with_news([*rows, *self._settled(names, now)])), now)

    def confirm(self, now: float, *, is_last: bool = False) -> None:
        """Note that the table is up to date."""
        self._set_seen(now)
        if is_last or now - self._written_at >= HEARTBEAT_SECONDS:
            self._written_at = now
            still_open = (one for one in self._written.values() if not one.has_ended)
            self._append(list(islice(chain(still_open, self._held.rows.values()), 1)), now)

    def _set_seen(self, now: float) -> None:
        if self._seen_at and now - self._seen_at > GAP_SECONDS:
            since = self._gaps[0].since if self._gaps else self._seen_at
            self._gaps = (GpuHolding("", since, 0, now, doubt=HoldingDoubt.GAP),)
        self._seen_at = now

    def _change(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> list[JobName]:
        self._held.change(kind, key, value)
        return [] if kind in DEVICE_KINDS else self._parts.change(kind, key, value)

    def _follow_holdings(self, rows: list[ObservedJob], now: float) -> None:
        self._held.settle(rows, now, self._seen_at if now - self._seen_at > GAP_SECONDS else None)

    def _job_of(self, pod: ObjectKey) -> ObservedJob | None:
        jobs = filter(None, map(self._written.get, self._parts.jobs_with(pod) if self._table.has_holdings else ()))
        return min(jobs, key=lambda one: one.has_ended, default=None)

    def _append(self, rows: list[ObservedJob], now: float) -> None:
        if rows:
            rows[0], self._gaps = replace(rows[0], held=(*self._gaps, *rows[0].held)), ()
            self._table.append(rows, now)
            self._written_at = now

    def _settled(self, names: dict[JobName, None], now: float) -> list[ObservedJob]:
        rows = [row for name in names for row in self._news(name, self._observed(name), now)]
        names.clear()
        self._follow_holdings(rows, now)
        return rows

    def _observed(self, name: JobName) -> ObservedJob | None:
        try:
            job = observed_job(self._parts, name, self._gpu)
        except InvalidObjectError as error:
            self._warn(f"passed over: {error}")
            return None
        self._incomplete.pop(name, None)
        if job and not job.has_ended and not (job.pod_sets and (job.queue or job.state is not ObservedState.QUEUED)):
            self._incomplete[name] = None
        return job

    def _news(self, name: JobName, job: ObservedJob | None, now: float) -> Iterator[ObservedJob]:
        before = self._written.get(name)
        if before and (job is None or job.uid not in {"", before.uid}):
            if not before.has_ended:
                self._written[name] = self._closed(before, now)
                yield self._written[name]
            # Its last pods must not come back as a job of their own, and a PodGroup may get new ones.
            if job or name not in self._parts.by_job:
                del self._written[name]
            before = None
        if job is None or (job.has_ended and (before.has_ended if before else 0 < job.end < self._began)):
            return
        if before is None:
            job = replace(job, uid=job.uid or str(name))
        else:
            job = self._continued(before, job, now) if self._parts.is_gang(name) else self._merged(before, job, now)
        if self._is_usable(name, job, now) and (before is None or cells_of(job, now) != cells_of(before, now)):
            self._written[name] = job
            yield job

    def _continued(self, before: ObservedJob, job: ObservedJob, now: float) -> ObservedJob:
        """Return a gang of Jobs, which are created and deleted one by one."""
        if amounts_of(job.pod_sets).gpus and not amounts_of(before.pod_sets).gpus:
            return replace(job, uid=before.uid)
        if job.has_ended and job.end < self._seen_at - GAP_SECONDS:
            # The Jobs that ran were deleted, and only earlier stages are left.
            return self._closed(before, now)
        return self._merged(before, job, now)

    def _merged(self, before: ObservedJob, job: ObservedJob, now: float) -> ObservedJob:
        """Return the job with the run time of all its runs."""
        has_run = bool(before.start) and before.state is not ObservedState.ADMITTED
        job = _with_past(before, job, has_run=has_run)
        if not has_run:
            return job
        job = replace(job, start=before.start, duration=0.0)
        if not job.has_ended and (job.is_idle or job.state is ObservedState.QUEUED):
            return replace(job, state=ObservedState.INTERRUPTED, end=self._closed(before, now).end)
        if job.has_ended and job.last_start < before.end:
            return replace(job, end=min(before.end, job.end))
        pause = max(job.last_start - before.end, 0.0) if before.end else 0.0
        return replace(job, start=job.start + pause, state=job.state if job.has_ended else ObservedState.RUNNING)

    def _closed(self, job: ObservedJob, now: float) -> ObservedJob:
        if now - self._seen_at > GAP_SECONDS:
            return replace(job, state=ObservedState.VANISHED, end=job.end or self._seen_at)
        return replace(job, state=ObservedState.DELETED, end=job.end or now)

    def _is_usable(self, name: JobName, job: ObservedJob, now: float) -> bool:
        for remark in (job.remark, *(job.losses if job.pod_sets else ())):
            if remark and remark not in self._warned:
                self._warned.add(remark)
                self._warn(f"{'note' if job.pod_sets else 'passed over'}: jobs {remark}, such as {name}")
        if (broken := broken_limit(job.row(now, ""))) is not None:
            self._warn(f"passed over: {name}: {broken[1]}")
        return bool(job.pod_sets) and broken is None


def _with_past(before: ObservedJob, job: ObservedJob, *, has_run: bool) -> ObservedJob:
    """Return the job with what its objects no longer show, as its first pods or its claim template are gone."""
    job = replace(job, uid=before.uid, submit=min(before.submit, job.submit))
    if job.may_lack_owners or (before.queue and not job.queue):
        job = replace(job, queue=before.queue, priority=before.priority, preemptibility=before.preemptibility)
    job = replace(job, flavors=job.flavors or before.flavors, node_selector=job.node_selector or before.node_selector)
    # Nor does a shared claim pass to this job when the pods of its first user are gone.
    has_grown = amounts_of(job.pod_sets).nodes > amounts_of(before.pod_sets).nodes
    if not job.pod_sets or (has_run and not has_grown):
        job = replace(job, pod_sets=before.pod_sets, device_class=before.device_class, remark="")
    return job
