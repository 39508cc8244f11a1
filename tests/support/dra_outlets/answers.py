"""The answers of all outlets to why the jobs of an input wait."""

from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import NamedTuple

from dra_kube.api import Json
from dra_outlets.inputs import MOST_OBJECTS, read_input
from dra_outlets.played import Played, play
from dra_outlets.reader import Reader, Shown
from dra_outlets.users import editor_of
from dra_reports.text.problems import InputProblem
from dra_scheduling.jobs.job import JobKey

OF_WAITS = frozenset({"FailedScheduling", "Nominated"})
"""The reasons of the Events that say why a pod waits."""


class Said(NamedTuple):
    reason: str
    message: str


class JobAnswers(NamedTuple):
    """A waiting job, by the first of its pending pods."""

    job: JobKey
    pod: Json
    """As it is stored."""
    condition: Said | None
    """Its `PodScheduled`."""
    event: Said | None
    """The last one about the pod's wait."""
    administrator: Shown
    user: Shown
    """One with the role `edit` in the pod's namespace."""
    has_running_pods: bool
    """Whether the job has any, or the workload of which it is a replica."""


class Answers(NamedTuple):
    jobs: list[JobAnswers]
    played: Played
    left_out: Sequence[InputProblem]
    """What a cluster would have refused of the input."""


def answers(
    paths: Sequence[Path], flags: Sequence[str] = (), *, least_seconds: float = 0.0, most_objects: int = MOST_OBJECTS
) -> Answers:
    """Play the files as one cluster, with settings as `dra simulate` takes them. Raises `UnplayableError`."""
    given = read_input(paths, flags, most_objects)
    played = play(given, least_seconds)
    server, found = played.server, []
    if all(one["spec"].get("nodeName") for one in server.objects("pods").values()):
        return Answers(found, played, given.manifests.problems)
    administrator = Reader(server, played.now, "default")
    user_of = cache(lambda namespace: Reader(server, played.now, namespace, editor_of(namespace)))
    last_events = {one["involvedObject"]["uid"]: one for one in played.events if one["reason"] in OF_WAITS}
    for job, (pod, *_) in administrator.waiting():
        stored = server.objects("pods")[pod.key]
        conditions = {one["type"]: one for one in stored.get("status", {}).get("conditions", ())}
        written = _said(conditions.get("PodScheduled")), _said(last_events.get(pod.metadata.uid))
        shown = administrator.about(pod.key), user_of(pod.key.namespace).about(pod.key)
        found.append(JobAnswers(job.key, stored, *written, *shown, administrator.has_running_pods(job)))
    return Answers(found, played, given.manifests.problems)


def _said(raw: Json | None) -> Said | None:
    return None if raw is None else Said(raw.get("reason", ""), raw.get("message", ""))
