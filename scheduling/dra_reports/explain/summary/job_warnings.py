"""The job that a summary is about: its name, and what its owner should know whether it waits or runs."""

from msgspec.structs import replace

from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.listings.job_list.overruns import OVERRUN_TEXT, has_overrun, idle_text, idleness
from dra_reports.status.group_status import INCOMPLETE, group_report
from dra_reports.status.partial_jobs import partial_job
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.remedies import (
    UNCOUNTED_FRACTION,
    has_uncounted_fraction,
    job_at_risk,
)
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import Pod


def with_job(cluster: Cluster, pod: Pod, summary: WaitSummary) -> WaitSummary:
    """Return the summary with its subject and warnings, and with the names that users know jobs by."""
    jobs, namespace = cluster.jobs, pod.key.namespace
    member, job = jobs.membership(pod), jobs.job_of(pod)
    return replace(
        summary,
        subject=str(jobs.name_of(member.job if member else job.key)),
        cause=jobs.named(summary.cause, namespace, job.fault.reason if job.fault else ""),
        warnings=warnings_about(cluster, pod),
    )


def warnings_about(cluster: Cluster, pod: Pod) -> tuple[str, ...]:
    """Return a mistake in the pod's Job, a lost member or room, an uncounted fraction, an overrun, idle GPUs."""
    gang = cluster.jobs.job_of(pod)
    job = cluster.jobs.batch_job_of(pod) if gang.is_gang else None
    mistake = job and job_at_risk(cluster.jobs, pod, job)
    loss = _loss(cluster, gang) if gang.key in cluster.jobs.groups else ""
    # A refusal is the cause already.
    is_uncounted = not cluster.jobs.kueue.refuses_fractions and has_uncounted_fraction(cluster.jobs, pod)
    losing = (stored := stored_reason(pod)) and stored.lost_room
    is_over = cluster.run_limits.pods and has_overrun(cluster, (pod, *cluster.jobs.members(gang)))
    overrun = is_over and f"{cluster.jobs.name_of(gang.key)} {OVERRUN_TEXT}"
    run = (pod, *cluster.jobs.members(gang)) if cluster.idle_jobs.pods and gang.is_one_run else (pod,)
    idle = (spell := idleness(cluster, run)) and f"{cluster.jobs.name_of(gang.key)} {idle_text(spell)}"
    in_part = (hint := partial_job(cluster, pod)) and hint.text("runs")
    found = mistake, in_part, loss, losing, is_uncounted and UNCOUNTED_FRACTION, overrun, idle
    return tuple(str(one) for one in found if one)


def _loss(cluster: Cluster, gang: Job) -> str:
    report = group_report(cluster, gang, {})
    if report.stale:
        return f"{report.stale.message}; its remaining pods may be evicted when the grace period ends"
    is_short = report.placed and report.scheduled.reason == INCOMPLETE
    return f"{cluster.jobs.name_of(gang.key)} runs below its minimum: {report.scheduled.message}" if is_short else ""
