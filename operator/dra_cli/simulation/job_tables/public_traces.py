"""The public traces that their column names do not explain: flags for those of Alibaba, and Philly's JSON.

Sources: the READMEs of alibaba/clusterdata and msr-fiddle/philly-traces.

Each of Philly's attempts arrives when the one before it ends. In Alibaba's trace of 2020 each task is a job that
arrives at its start, in that of 2025 instances from before the trace are left out, and in that of 2026 requests are
taken as those of one worker. Its lists of 2023 without times cannot be replayed.
"""

import re
from collections.abc import Collection, Iterator

import msgspec

from dra_cli.manifests.input_limits import MOST_JOBS
from dra_cli.manifests.syntax_errors import BrokenTextError
from dra_cli.simulation.job_tables.number_cells import CellError
from dra_cli.simulation.job_tables.rows import JobRow, JobTable, broken_limit
from dra_cli.simulation.job_tables.time_cells import DateReader
from dra_reports.text.blocks import counted

_COLUMNS = {
    "Alibaba's tasks of 2020, which have starts but no arrivals": (
        "submit_s=start_time start_s=start_time nodes=inst_num gpus_per_pod_percent=plan_gpu "
        "cpu_per_pod_percent=plan_cpu memory_per_pod_gib=plan_mem"
    ),
    "Alibaba's instances of 2025": "name=instance_sn gpus=gpu_request cpu=cpu_request memory_gib=memory_request",
    "Alibaba's jobs of 2026": "queue=organization nodes=worker_num gpus_per_pod=gpu_request cpu_per_pod=cpu_request",
}
PHILLY_LOG = re.compile(r'\s*\[\s*\{[^{]*"attempts"\s*:')


class _Server(msgspec.Struct, frozen=True):
    gpus: tuple[str, ...] = ()


class _Attempt(msgspec.Struct, frozen=True):
    start_time: str | None = None
    end_time: str | None = None
    detail: tuple[_Server, ...] = ()


class _PhillyJob(msgspec.Struct, frozen=True):
    jobid: str
    submitted_time: str
    attempts: tuple[_Attempt, ...]
    vc: str = ""


def trace_advice(titles: Collection[str]) -> str:
    """Return the flags that read the public trace with these columns, nothing for another table."""
    for trace, columns in _COLUMNS.items():
        if all(one.partition("=")[2] in titles for one in columns.split()):
            return f"for {trace}, pass {' '.join(f'--column {one}' for one in columns.split())}"
    return ""


def philly_jobs(file: str, text: str) -> JobTable:
    """Return a row for each attempt in Philly's `cluster_job_log`. Raises `BrokenTextError`."""
    try:
        jobs = msgspec.json.decode(text, type=list[_PhillyJob])
    except (msgspec.DecodeError, RecursionError) as error:
        raise BrokenTextError("", f"expected Philly's cluster_job_log: {error}") from error
    if (attempts := sum(len(job.attempts) for job in jobs)) > MOST_JOBS:
        raise BrokenTextError("", f"expected at most {MOST_JOBS:,} attempts: take a part, as with jq '.[:20000]'")
    rows = tuple(row for job in jobs for row in _attempts_of(job))
    notes = ["each attempt is a job, which arrives when the attempt before it ends"]
    if untried := sum(not job.attempts for job in jobs):
        notes.append(f"left out: {counted(untried, 'job')} that never ran")
    if attempts > len(rows):
        notes.append(f"left out: {counted(attempts - len(rows), 'attempt')} without a start, or an end after it")
    return JobTable(file=file, rows=rows, notes=tuple(notes))


def _attempts_of(job: _PhillyJob) -> Iterator[JobRow]:
    place = f"job {job.jobid}"
    arrival = _seconds(place, job.submitted_time)
    for attempt in job.attempts:
        start, end = _seconds(place, attempt.start_time), _seconds(place, attempt.end_time)
        if start is not None and end is not None and start <= end:
            row = JobRow(
                name=job.jobid,
                submit=start if arrival is None else min(arrival, start),
                start=None if arrival is None else start,
                duration=end - start,
                gpus=sum(len(one.gpus) for one in attempt.detail),
                nodes=len(attempt.detail),
                queue=job.vc,
                place=place,
            )
            if (broken := broken_limit(row)) is not None:
                raise BrokenTextError(place, broken[1])
            yield row
        arrival = end


def _seconds(place: str, text: str | None) -> float | None:
    try:
        return None if not text or text == "None" else DateReader(()).moment(text).seconds
    except CellError as error:
        raise BrokenTextError(place, str(error)) from error
