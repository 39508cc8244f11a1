"""The jobs of a dump, or of `kubectl get jobs,pods -o yaml`, as jobs to replay."""

from argparse import Namespace
from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.manifests.input_limits import MOST_JOBS
from dra_cli.manifests.load import RawManifests
from dra_cli.simulation.job_tables.holdings import HoldingDoubt
from dra_cli.simulation.job_tables.job_parts import JOB_KINDS, JobName, JobParts, read_part
from dra_cli.simulation.job_tables.observed_jobs import ObservedJob, observed_job
from dra_cli.simulation.job_tables.pod_holdings import DEVICE_KINDS, PodHoldings
from dra_cli.simulation.job_tables.rows import MOST_PROBLEMS, JobHolding, JobRow, JobTable, ReplayNote, broken_limit
from dra_cli.sources.published_settings import with_dumped_settings
from dra_cli.sources.scheduler_flags import given_settings
from dra_reports.text.blocks import counted
from dra_reports.text.problems import InputProblem, UnusableInputError, raise_if_any
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import InvalidObjectError, UnknownKindError

_READ = frozenset(KIND_OF[kind].name for kind in JOB_KINDS)
_OF_DEVICES = frozenset(KIND_OF[kind].name for kind in DEVICE_KINDS)
_NAMESPACE = "default"
_NEVER_RAN = "that never ran"
_ONLY_EXISTING = "A dump has only the pods that still exist, so the runs of evicted and deleted ones are missing."


def finished_jobs(file: str, loaded: RawManifests, gpu: DeviceResource | None) -> JobTable:
    """Return a row for each job that has started, the backlog and the holdings. Raises `UnusableInputError`."""
    if sum(one.raw.get("kind") == "Job" for one in loaded.manifests) > MOST_JOBS:
        raise UnusableInputError(InputProblem(file, "", "", f"expected at most {MOST_JOBS:,} Jobs"))
    problems = list(loaded.problems)
    gpu = gpu or simulated_settings(**given_settings(with_dumped_settings(Namespace(), loaded))).gpu
    parts = JobParts()
    pods = PodHoldings(parts, gpu)
    _read(loaded, parts, pods, problems)
    jobs = dict(_jobs(file, parts, gpu, problems))
    now = max((seconds_of(loaded.now), *(max(one.submit, one.start, one.end) for one in jobs.values())))
    rows: list[JobRow] = []
    backlog: list[JobRow] = []
    left_out: Counter[str] = Counter()
    assumed: Counter[str] = Counter()
    for name, job in jobs.items():
        if why := _why_left_out(job):
            left_out[why] += 1
            continue
        row = job.row(now, str(name))
        if (broken := broken_limit(row)) is not None:
            problems.append(InputProblem(file, str(name), "$", broken[1]))
        (rows if job.start or job.has_ended else backlog).append(row)
        assumed.update(_assumptions(job))
    raise_if_any(problems[:MOST_PROBLEMS])
    # What some pods of a job that never ran have held is on a bill.
    kinds: dict[str, type[str]] = {_NEVER_RAN: ReplayNote}
    notes = [kinds.get(why, str)(f"left out: {counted(count, 'job')} {why}") for why, count in left_out.items()]
    notes += (f"{counted(count, 'job')} {what}" for what, count in assumed.items())
    held = tuple(_holdings(parts, pods, jobs))
    table = JobTable(file=file, rows=tuple(rows), notes=tuple(notes), backlog=tuple(backlog), end=now)
    return replace(table, held=held, bill_notes=(_ONLY_EXISTING,))


def _holdings(parts: JobParts, pods: PodHoldings, jobs: dict[JobName, ObservedJob]) -> Iterator[JobHolding]:
    """Yield the holdings of all pods. One that is of no job, as that of a DaemonSet, has its own name."""
    for key, pod in pods.pods.items():
        name = next((one for one in parts.jobs_with(key) if one in jobs), None)
        job = jobs[name] if name else None
        for one in pods.of(key):
            is_ended_by_job = one.doubt is HoldingDoubt.END and pod.status.phase == "Succeeded"
            until = max(job.end, one.until) if job and is_ended_by_job else one.until
            queue = one.queue or (job.queue if job else "")
            yield JobHolding(job.name if job else str(key), "", str(name), one._replace(until=until, queue=queue))


def _read(loaded: RawManifests, parts: JobParts, pods: PodHoldings, problems: list[InputProblem]) -> None:
    for manifest in (one for one in loaded.manifests if str(one.raw.get("kind")) in _READ | _OF_DEVICES):
        try:
            value = read_part(manifest.raw)
        except InvalidObjectError as error:
            if manifest.raw["kind"] in _READ:
                problems.append(InputProblem(manifest.file, error.subject, error.path, error.problem))
        except UnknownKindError:
            continue
        else:
            for kind in (one for one in (*JOB_KINDS, *DEVICE_KINDS) if isinstance(value, one)):
                namespace = (value.metadata.namespace or _NAMESPACE) if KIND_OF[kind].is_namespaced else ""
                pods.change(kind, key := ObjectKey(namespace, value.metadata.name), value)
                if kind in JOB_KINDS:
                    parts.change(kind, key, value)


def _jobs(
    file: str, parts: JobParts, gpu: DeviceResource, problems: list[InputProblem]
) -> Iterator[tuple[JobName, ObservedJob]]:
    for name in parts.names():
        try:
            if (job := observed_job(parts, name, gpu)) is not None:
                yield name, job
        except InvalidObjectError as error:
            problems.append(InputProblem(file, error.subject, error.path, error.problem))


def _why_left_out(job: ObservedJob) -> str:
    if not job.submit:
        return "without a creationTimestamp"
    if not job.pod_sets:
        return job.remark
    return _NEVER_RAN if job.has_ended and not (job.start or job.duration) else ""


def _assumptions(job: ObservedJob) -> Iterator[str]:
    if job.remark:
        yield job.remark
    yield from job.losses
    if job.duration:
        yield "without pods in the dump: the time that they waited counts as run time"
    if job.start and not job.has_ended:
        yield "had not ended: the run time so far is used"
