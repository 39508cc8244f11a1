"""Warns of a mistake that keeps no pod waiting: a gang's Job that evictions can fail."""

from dra_operator.api.events import ReportEvent, warning
from dra_operator.logs import log
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import Decisions
from dra_scheduling.jobs.remedies import job_at_risk

NO_POLICY = "EvictionsCountAsFailures"


class GangJobSampler:
    """Records an Event on such a Job at its first decision. Runs on the thread."""

    def __init__(self, cluster: Cluster, report_event: ReportEvent) -> None:
        self._jobs, self._report_event = cluster.jobs, report_event
        self._seen: set[str] = set()
        """The UIDs of the Jobs that were checked."""

    def removed(self, uid: str) -> None:
        """Forget a Job that is gone; from any thread."""
        self._seen.discard(uid)

    def decided(self, decisions: Decisions) -> None:
        """Check the Jobs of these pods."""
        try:
            self._check(decisions)
        except Exception:  # noqa: BLE001  a defect in a warning must not end the scheduling thread
            log("scheduler").exception("could not check the Jobs of gangs")

    def _check(self, decisions: Decisions) -> None:
        for pod in (one.pod for one in decisions.outcomes):
            gang = self._jobs.group_of(pod)
            job = self._jobs.batch_job_of(pod) if gang and gang.is_gang else None
            if job is None or job.metadata.uid in self._seen:
                continue
            self._seen.add(job.metadata.uid)
            if mistake := job_at_risk(self._jobs, pod, job):
                self._report_event(warning(job, NO_POLICY, str(mistake)))
