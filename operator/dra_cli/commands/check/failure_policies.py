"""Gangs whose Jobs take an evicted pod for a failure, and Jobs that look like gangs but are none."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.commands.check.podgroups import awaits_derived_group
from dra_cli.emulation.workload_pods import Workload
from dra_reports.status.partial_jobs import MissingGang, missing_gang
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.pod_replacements import batch_job_of
from dra_scheduling.jobs.remedies import CountedEvictions, counted_evictions, job_at_risk
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.wire import InvalidObjectError, key_of, read_as

JOB_SET = "JobSet"


def counting_jobs(
    jobs: JobIndex, batch_jobs: Iterable[BatchJob], pods: Iterable[Pod]
) -> Iterator[tuple[ObjectKey, CountedEvictions]]:
    """Yield each Job once that has one of these pods in a gang, and that evictions can fail."""
    left = {key_of(one): one for one in batch_jobs}
    for pod in pods:
        if pod.is_finished or (job := batch_job_of(pod, left)) is None:
            continue
        if jobs.job_of(pod).is_gang or awaits_derived_group(jobs, pod):
            del left[key_of(job)]
            if mistake := job_at_risk(jobs, pod, job):
                yield key_of(job), mistake


def ungrouped_jobs(
    jobs: JobIndex, batch_jobs: Iterable[BatchJob], pods: Iterable[Pod]
) -> Iterator[tuple[ObjectKey, MissingGang]]:
    """Yield each Indexed Job once that has one of these pods, and can start in part."""
    left = {key_of(one): one for one in batch_jobs}
    for pod in pods:
        if not pod.is_finished and (job := batch_job_of(pod, left)) is not None:
            del left[key_of(job)]
            if hint := missing_gang(jobs, pod, job):
                yield key_of(job), hint


def job_set_remarks(workload: Workload) -> Remarks:
    """Yield the templates of Jobs that evictions can fail, in a new JobSet of several pods without a failurePolicy."""
    spec = workload.raw.get("spec")
    is_plain = workload.kind == JOB_SET and isinstance(spec, dict) and not spec.get("failurePolicy")
    if not is_plain or workload.metadata.uid or sum(one.count for one in workload.templates) <= 1:
        return
    for template in (one for one in workload.templates if one.holders):
        # What is wrong with the template has a finding of its own.
        with suppress(InvalidObjectError):
            job = read_as(BatchJob, {"metadata": {"name": template.role}, "spec": template.holders[-1]})
            if (mistake := counted_evictions(job)) is not None:
                yield warning(f"{template.path.removesuffix('.template.spec')}.podFailurePolicy", str(mistake))
