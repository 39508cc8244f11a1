"""The objects of an input as a cluster would hold them, with their files and problems. `complete` makes them."""

from collections.abc import Mapping
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.emulation.workload_pods import Workload
from dra_reports.text.problems import InputProblem, each_once
from dra_reports.text.subjects import ManifestSubject
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.wire import KubernetesObject

FILE_SETTINGS = simulated_settings()


class UnknownField(NamedTuple):
    """A field that the kind of its object does not have: its path, and what was expected."""

    subject: ManifestSubject
    path: str
    problem: str


class ReplacedObject(NamedTuple):
    """An object that a later `file` has changed. Of a Queue, the earlier version is kept."""

    subject: ManifestSubject
    api_version: str
    file: str
    earlier_file: str
    former_queue: Queue | None


class LoadedManifests(msgspec.Struct, frozen=True, kw_only=True):
    """The completed input: all that a cluster would hold, the file of each object, and what cannot be used.

    `ignored` counts objects of unknown kinds by `apiVersion Kind`, `unknown` are fields that nothing reads. `now`
    is the time there (RFC 3339, UTC), empty if it is not known. `stored_anyway` is what our servers would refuse of
    objects that have a UID: another server stored them, so they are used. `warnings` are about the text of files.
    `left_out` are fields that a server requires and scheduling does without.
    """

    objects: tuple[KubernetesObject, ...]
    files: Mapping[ManifestSubject, str]
    ignored: Mapping[str, int]
    problems: tuple[InputProblem, ...]
    unknown: tuple[UnknownField, ...] = ()
    stored_anyway: tuple[InputProblem, ...] = ()
    warnings: tuple[InputProblem, ...] = ()
    workloads: tuple[Workload, ...] = ()
    now: str
    left_out: tuple[InputProblem, ...] = ()
    settings: SchedulerSettings = FILE_SETTINGS
    replaced: tuple[ReplacedObject, ...] = ()

    def of[K: KubernetesObject](self, kind: type[K]) -> tuple[K, ...]:
        """Return the objects of one kind, by namespace and name."""
        return tuple(value for value in self.objects if isinstance(value, kind))

    def queue_edits(self) -> list[tuple[Queue, Queue]]:
        """Return each replaced Queue as it was at first and as it is now, in the order of the edits."""
        now = {one.name: one for one in self.of(Queue)} if self.replaced else {}
        found: dict[str, tuple[Queue, Queue]] = {}
        for former in (one.former_queue for one in self.replaced):
            if former is not None and (edited := now.get(former.name)):
                # One that was written by hand has got its UID and its age only here.
                identity = {name: getattr(edited.metadata, name) for name in ("uid", "creation_timestamp")}
                found.setdefault(former.name, (replace(former, metadata=replace(former.metadata, **identity)), edited))
        return list(found.values())


def strictly(manifests: LoadedManifests) -> LoadedManifests:
    """Return the manifests with their unknown and missing fields as problems, as they are for `kubectl apply`."""
    files = manifests.files
    unknown = (InputProblem(files[one.subject], str(one.subject), one.path, one.problem) for one in manifests.unknown)
    problems = each_once((*manifests.problems, *manifests.left_out, *unknown))
    return replace(manifests, problems=problems, left_out=(), unknown=())
