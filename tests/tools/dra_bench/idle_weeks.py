"""A week in which an assumed share of the held GPU time is idle: no rule, a reaper that always kills, and ours.

A spell lies within a job's run time, so the load stays the trace's. A job that is evicted in a spell comes back as a
new job when the spell would have ended, with the rest of its work, and not at all if the spell was its end.
"""

import random
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from math import inf
from statistics import mean
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from dra_bench.reference_policies import NODE_GPUS
from dra_bench.report import Table
from dra_bench.weeks import HOUR, Week, objects_of, rare_retries, week_of
from dra_cli.simulation.job_replay.played_jobs import PlayedJobs, _Job
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.simulation.job_replay.result import run_seconds
from dra_cli.simulation.job_tables.rows import JobRow
from dra_reports.listings.eviction_rows import PodEviction
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.gpu_idle import IdleSpell, with_idle_spell
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionSettings
from dra_scheduling.wire import KubernetesObject

PERCENTS = (5, 16)
NO_RULE, REAPER, OURS = RULES = ("no rule", "reaper", "maxIdleTime")
EVERY, MOST_GPUS = 4, 64
LIMIT = HOUR
SHORTEST_SPELL = 1.5 * HOUR
WAKING = 134 / 200
"""The part of the spells beyond an hour that ended in new work, in Alibaba's trace of servers."""
PROOF_SECONDS = 600
SETTINGS = SchedulerSettings(eviction=EvictionSettings(consolidation=False))
"""Without moves, and with one queue and one priority, every eviction is for idleness."""
COLUMNS = ("idle, %", "rule", "use, %", "mean wait, h", "p99 wait, h", "evictions", "would have woken", "waited then")


class Spell(NamedTuple):
    """The seconds of a job's run time at which it turns idle, and at which it wakes or ends."""

    start: float
    end: float


class IdleFigures(msgspec.Struct, frozen=True, kw_only=True):
    """What one rule made of one week. Waits are in seconds."""

    percent: int
    rule: str
    use: float
    """The share of the GPUs that work while any job waits, until the last arrival."""
    mean_wait: float
    p99_wait: float
    evictions: int
    woken: int
    """The evicted jobs that would have woken."""
    delayed: int
    """Those of them that found no room when they came back."""


def thinned(trace: Sequence[JobRow], first: int, jobs: int) -> Week:
    """Return a week as long as that of so many jobs, with every fourth of those up to 64 GPUs, on fewer nodes."""
    return week_of([row for row in trace[first : first + jobs] if row.gpus <= MOST_GPUS][::EVERY], 0)


def spells_of(rows: Sequence[JobRow], percent: int) -> dict[int, Spell]:
    """Return spells of a quarter to three quarters of random jobs, by their place, up to that share of the GPU time."""
    chance, found = random.Random(percent), {}
    left = percent / 100 * sum(row.gpus * run_seconds(row) for row in rows)
    for index in chance.sample(range(len(rows)), len(rows)):
        row, total = rows[index], run_seconds(rows[index])
        seconds = round(total * chance.uniform(0.25, 0.75))
        if seconds >= SHORTEST_SPELL and row.gpus * seconds <= left:
            left -= row.gpus * seconds
            start = chance.randrange(1, int(total - seconds)) if chance.random() < WAKING else total - seconds
            found[index] = Spell(start, start + seconds)
    return found


class _IdlingJobs(PlayedJobs):
    """Jobs with idle spells, beside the reaper or the operator's writer of the pod condition."""

    def __init__(self, spells: Mapping[int, Spell], rule: str, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._spells, self._rule = spells, rule
        self._idle: dict[int, float] = {}
        """Since when."""
        self._away: dict[int, float] = {}
        """When each evicted job would have woken or ended."""
        self._back: dict[int, float] = {}
        self._proof_at, self._last_arrival = inf, self._arrival(len(self._rows) - 1)
        self._sampled, self._working = self.start, 0.0
        self._was_waited = False
        self.worked = self.waited = 0.0
        self.woken = self.delayed = 0

    def next_time(self) -> float:
        return min(super().next_time(), self._proof_at if self._idle else inf)

    def advance(self) -> None:
        super().advance()
        if self._rule == OURS and (self._proof_at <= (now := self._api.time) or self._proof_at == inf):
            self._proof_at = now + PROOF_SECONDS
            for index, since in self._idle.items():
                self._write(self._live[index], IdleSpell(since, now))

    def sample(self) -> None:
        """Add up the GPU seconds of work, and the seconds, in which any job waited."""
        now = min(self._api.time, self._last_arrival)
        if self._was_waited:
            self.worked += self._working * (now - self._sampled)
            self.waited += now - self._sampled
        self._sampled, self._was_waited = now, bool(self.waiting)
        self._working = sum(
            one.row.gpus for one in self._live.values() if one.is_running and one.index not in self._idle
        )

    def started(self, pod: Pod) -> None:
        job, now = self._by_pod[pod.key], self._api.time
        super().started(pod)
        if job.is_running and job.index in self._back:
            self.delayed += now > self._back.pop(job.index)
        elif job.is_running and job.index in self._spells:
            self._at(now + self._spells[job.index].start, job, self._turn_idle)

    def evicted(self, eviction: PodEviction) -> None:
        job = self._by_pod[eviction.pod.key]
        since = self._idle.pop(job.index, None)
        if since is None and job.index not in self._away:
            raise RuntimeError(f"job {job.row.name} was evicted while it worked: {eviction.reason}")
        super().evicted(eviction)
        if since is not None:
            spell = self._spells[job.index]
            job.left, self._away[job.index] = run_seconds(job.row) - spell.end, since + spell.end - spell.start
            self.woken += job.left > 0
        self._set_waiting(job, -1)

    def ended(self, pod: Pod) -> None:
        job = self._by_pod[pod.key]
        self._forget(job, pod.key)
        if not job.pods:
            self._api.remove(job.group)
            self._api.remove(job.owner)
            self._at(max(self._away[job.index], self._api.time), job, self._return)

    def _return(self, job: _Job) -> None:
        del self._away[job.index]
        if job.left <= 0:
            self._record(job, self._api.time, "")
            return
        job.owner, job.group = self._objects.owners(job.index, job.row, len(job.sizes))
        job.since = self._back[job.index] = self._api.time
        self._set_waiting(job, 1)
        self._create(job, self._shapes.choices(job.row))

    def _turn_idle(self, job: _Job) -> None:
        spell, now = self._spells[job.index], self._api.time
        self._idle[job.index] = now
        self._at(now + spell.end - spell.start, job, self._wake)
        if self._rule == REAPER:
            self._at(now + LIMIT, job, self._reap)

    def _wake(self, job: _Job) -> None:
        del self._idle[job.index]
        if self._rule == OURS:
            self._write(job, None)

    def _finish(self, job: _Job) -> None:
        self._idle.pop(job.index, None)
        super()._finish(job)

    def _reap(self, job: _Job) -> None:
        self._played.evictions.evict(next(self._pods(job)), REAPER, is_forced=True)

    def _write(self, job: _Job, spell: IdleSpell | None) -> None:
        for pod in self._pods(job):
            self._api.put(with_idle_spell(pod, spell))


def _with_limit(week: Week) -> Iterator[KubernetesObject]:
    for value in objects_of(week):
        yield replace(value, spec=replace(value.spec, max_idle_time=f"{LIMIT}s")) if isinstance(value, Queue) else value


@rare_retries()
def measured(week: Week, percent: int, rule: str) -> list[IdleFigures]:
    """Return the figures of one of `RULES`. Raises `RuntimeError` if a job did not finish, or was evicted at work."""
    week = replace(week, rows=tuple(replace(row, queue="all") for row in sorted(week.rows, key=lambda row: row.submit)))
    replay = JobReplay(
        week.rows, _with_limit(week), SETTINGS, played_jobs=partial(_IdlingJobs, spells_of(week.rows, percent), rule)
    )
    jobs = replay.jobs
    assert isinstance(jobs, _IdlingJobs)
    result = replay.run(lambda _: jobs.sample())
    if result.unfinished:
        raise RuntimeError(f"{len(result.unfinished)} jobs did not finish: {result.unfinished[0].reason}")
    figures = IdleFigures(
        percent=percent,
        rule=rule,
        use=jobs.worked / (jobs.waited or 1) / (week.nodes * NODE_GPUS),
        mean_wait=result.waits.mean,
        p99_wait=result.waits.p99,
        evictions=len(result.evictions),
        woken=jobs.woken,
        delayed=jobs.delayed,
    )
    return [figures]


def table(results: Sequence[IdleFigures]) -> Table:
    """Return a row for each share and rule: the means of the weeks, and the sums of their evictions."""
    rows = []
    for percent, rule in ((percent, rule) for percent in PERCENTS for rule in RULES):
        if weeks := [one for one in results if (one.percent, one.rule) == (percent, rule)]:
            rows.append(
                (
                    str(percent) if rule == NO_RULE else "",
                    rule,
                    f"{100 * mean(one.use for one in weeks):.1f}",
                    f"{mean(one.mean_wait for one in weeks) / HOUR:.2f}",
                    f"{mean(one.p99_wait for one in weeks) / HOUR:.1f}",
                    str(sum(one.evictions for one in weeks)),
                    str(sum(one.woken for one in weeks)),
                    str(sum(one.delayed for one in weeks)),
                )
            )
    return Table(COLUMNS, tuple(rows))
