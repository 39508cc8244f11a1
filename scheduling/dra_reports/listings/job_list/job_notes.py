"""What a job's owner should know besides its state: refused pods, an ignored run time, a maintenance."""

from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

from dra_reports.explain.workload_pods import WorkloadIndex
from dra_reports.listings.job_list.missing_pods import refused_pods, workload_around
from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.status.maintenance_notices import PodsByWindow, maintenance_text, threatened
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.run_time_annotations import CHECKPOINT_ANNOTATION, time_problems
from dra_scheduling.model.crds.queue_views import QueueView
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.maintenance_window import MaintenanceWindow

SHOWN_WINDOWS = 3


class JobNote(NamedTuple):
    """The same in a few words and in full."""

    summary: str
    message: str


def job_notes(snapshot: Snapshot, pods: Sequence[Pod]) -> list[JobNote]:
    """Return all notes on the pods of one job or workload."""
    return [*job_warnings(snapshot, pods), *unreadable_times(snapshot, [pod for pod in pods if not pod.is_finished])]


def job_warnings(snapshot: Snapshot, pods: Sequence[Pod]) -> list[JobNote]:
    """Return that further pods of their workload are refused, and the first maintenance windows that they outlast."""
    live = [pod for pod in pods if not pod.is_finished]
    windows = _published(snapshot, live) if snapshot.is_partial else _of_nodes(snapshot, live)
    texts = [maintenance_text(*one) for one in windows.items()][:SHOWN_WINDOWS]
    return [*_refusals(snapshot, live), *(JobNote("Maintenance planned", text) for text in texts)]


def unreadable_times(snapshot: Snapshot, pods: Sequence[Pod]) -> list[JobNote]:
    """Return each run time or checkpoint of the pods, their groups and their owners that is ignored, once."""
    index, jobs, found = snapshot.kept(_index), snapshot.cluster.jobs, dict[tuple[str, str], JobNote]()
    # Replicas differ only in their own annotations.
    different = {
        (
            pod.metadata.controller,
            (group := jobs.membership(pod)) and group.job,
            *time_problems(pod.metadata.annotations),
        ): pod
        for pod in sorted(pods, key=lambda pod: pod.key, reverse=True)
    }
    for subject, meta in (one for pod in different.values() for one in index.metadata_around(pod).items()):
        for key, problem in time_problems(meta.annotations):
            summary = "Checkpoint ignored" if key == CHECKPOINT_ANNOTATION else "Run time ignored"
            found.setdefault((key, problem), JobNote(summary, f"{subject}: annotation {key}: {problem}"))
    return list(found.values())


def _index(snapshot: Snapshot) -> WorkloadIndex:
    return WorkloadIndex(snapshot, snapshot.cluster)


def _refusals(snapshot: Snapshot, pods: Sequence[Pod]) -> Iterator[JobNote]:
    refused = refused_pods(snapshot)
    for name in sorted(refused.keys() & {workload_around(snapshot, pod) for pod in pods}) if refused else ():
        yield JobNote("Further pods are refused", f"pods are missing, because {refused[name].text(name.kind)}")


def _of_nodes(snapshot: Snapshot, pods: Sequence[Pod]) -> PodsByWindow:
    return threatened(snapshot.cluster, pods, seconds_of(snapshot.now))


def _published(snapshot: Snapshot, pods: Sequence[Pod]) -> PodsByWindow:
    """Return the same from the QueueViews, for a user who may not read the Nodes or the Queues' run times."""
    named, now = snapshot.kept(_named_jobs, QueueView), seconds_of(snapshot.now)
    found: dict[MaintenanceWindow, list[Pod]] = {}
    for pod in pods if named else ():
        for window, nodes in named.get(snapshot.cluster.jobs.job_of(pod).key, ()):
            if pod.spec.node_name in nodes and now < window.end:
                found.setdefault(window, []).append(pod)
    return dict(sorted(found.items()))


def _named_jobs(snapshot: Snapshot) -> dict[JobKey, list[tuple[MaintenanceWindow, frozenset[str]]]]:
    found: dict[JobKey, list[tuple[MaintenanceWindow, frozenset[str]]]] = {}
    for key, view in snapshot.by_key(QueueView).items():
        for one in view.status.maintenance:
            entry = MaintenanceWindow(seconds_of(one.at), seconds_of(one.until) or inf), frozenset(one.nodes)
            for job in one.jobs:
                found.setdefault(JobKey(key.namespace, job.name, job.kind), []).append(entry)
    return found
