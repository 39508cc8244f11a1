"""The jobs that `-l` selects."""

from collections.abc import Callable

from dra_cli.sources.snapshots import CommandSnapshot
from dra_reports.explain.workload_pods import WorkloadIndex
from dra_reports.text.subjects import ManifestSubject
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey


def job_selection(snapshot: CommandSnapshot) -> Callable[[JobKey], bool]:
    """Return whether `-l` selects a job. People label their Jobs and pods, and seldom see the PodGroup."""
    selector = snapshot.arguments.selector
    if not selector.terms:
        return lambda _: True
    index = WorkloadIndex(snapshot, snapshot.cluster)
    return lambda key: selector.matches_together(
        index.labels_around(ManifestSubject(key.kind, ObjectKey(key.namespace, key.name)))
    )
