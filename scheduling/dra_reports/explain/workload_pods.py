"""The pods that somebody means by a workload, a group or labels, and the keys around a pod that are ignored."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.text.kind_words import means
from dra_reports.text.near_names import missing, near_keys, without_pods
from dra_reports.text.problems import InputProblem, UnusableInputError
from dra_reports.text.scheduling_keys import FIELDS, PLACES, meant_by
from dra_reports.text.subjects import CONTROLLERS, ManifestSubject, subject_of
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import LONE_POD
from dra_scheduling.jobs.owners.owner_kinds import parent_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import CronJob
from dra_scheduling.wire import key_of

SHOWN = 5
_MODELS = {name: kind for kind, name in KIND_NAMES.items()}
_READ_KINDS = (*(KIND_NAMES[one] for one in (*CONTROLLERS, CronJob)), "PodGroup")


class WorkloadIndex:
    """The workloads and groups of a snapshot, each with all pods below it.

    A workload of a kind that is not read, such as a JobSet in a cluster, is known from the references to it.
    """

    def __init__(self, snapshot: Snapshot, cluster: Cluster) -> None:
        self._snapshot, self._cluster = snapshot, cluster
        self._of_files = {ManifestSubject(one.kind, one.key): one.metadata for one in snapshot.named_workloads}

    @cached_property
    def _pods(self) -> dict[ManifestSubject, list[Pod]]:
        """The pods below each workload and group, as they are at the first question that needs them."""
        snapshot, groups = self._snapshot, self._cluster.jobs.groups
        read = [subject_of(one) for one in snapshot.objects if isinstance(one, (*CONTROLLERS, CronJob))]
        of_groups = (ManifestSubject(job.kind, key_of(group)) for job, group in groups.items())
        found: dict[ManifestSubject, list[Pod]] = {
            one: [] for one in (*self._of_files, *self._with_owners(read), *of_groups)
        }
        for pod in snapshot.of(Pod):
            for owner in self.above(pod):
                found.setdefault(owner, []).append(pod)
        return found

    def above(self, pod: Pod) -> set[ManifestSubject]:
        """Return the pod's group, its owners, and the owners of those."""
        job = self._cluster.jobs.job_of(pod).key
        left = list(self._owners(subject_of(pod)))
        if job.kind != LONE_POD:
            left.append(ManifestSubject(job.kind, ObjectKey(job.namespace, job.name)))
        if workload := self._cluster.jobs.kueue.workload_of(pod.key):
            left.append(ManifestSubject(workload.kind, ObjectKey(workload.namespace, workload.name)))
        return self._with_owners(left)

    def metadata_around(self, pod: Pod) -> dict[ManifestSubject, ObjectMeta]:
        """Return the metadata of the pod, and of what is known of all that is `above` it."""
        around = (subject_of(pod), *sorted(self.above(pod)))
        return {one: found for one in around if (found := self._metadata(one))}

    def created(self, subject: ManifestSubject) -> str:
        """Return when a workload, group or pod was created (RFC 3339); empty if that is not known."""
        return found.creation_timestamp if (found := self._metadata(subject)) else ""

    def named(self, word: str, name: str, namespace: str | None) -> tuple[ManifestSubject, list[Pod]]:
        """Return the workload of this type and name, with its pods. Raises `UnusableInputError`."""
        of_type = sorted(one for one in self._pods if means(word, one.kind))
        found = [one for one in of_type if one.key.name == name and namespace in {None, one.key.namespace}]
        if len({one.key for one in found}) == 1:
            return found[0], list({pod.key: pod for one in found for pod in self._pods[one]}.values())
        kind, key = of_type[0].kind if of_type else word, ObjectKey(namespace or "", name)
        if not found:
            similar = in_short(list(map(str, self._near(key, of_type) or of_type)), SHOWN)
            is_read = bool(self._of_files) or any(means(word, one) for one in _READ_KINDS)
            raise missing(kind, key, similar) if is_read else without_pods(kind, key, similar)
        message = f"expected one workload that is there, such as {in_short(list(map(str, found)), SHOWN)}"
        raise UnusableInputError(InputProblem(self._snapshot.source, f"{kind} {key}", "-", message))

    def labels_around(self, subject: ManifestSubject) -> list[Mapping[str, str]]:
        """Return the labels of a group, of its pods, and of all that owns either."""
        pods = self._pods.get(subject, ())
        related = self._with_owners([subject, *map(subject_of, pods)])
        return [found.labels for found in map(self._metadata, related) if found]

    def _metadata(self, subject: ManifestSubject) -> ObjectMeta | None:
        kind = _MODELS.get(subject.kind)
        value = self._snapshot.by_key(kind).get(subject.key) if kind else None
        return self._of_files.get(subject) if value is None else value.metadata

    def _near(self, key: ObjectKey, of_type: Sequence[ManifestSubject]) -> list[ManifestSubject]:
        """Return what has this name, whatever its type; else what has a similar one, of that type if there is any."""
        every = sorted(self._pods)
        among = [one for one in every if one.key.name == key.name] or of_type or every
        keys = near_keys(key, {one.key for one in among})
        return [one for near in keys[:SHOWN] for one in among if one.key == near]

    def _with_owners(self, left: list[ManifestSubject]) -> set[ManifestSubject]:
        found = set[ManifestSubject]()
        while left:
            if (one := left.pop()) not in found:
                found.add(one)
                left += self._owners(one)
        return found

    def _owners(self, subject: ManifestSubject) -> Iterator[ManifestSubject]:
        metadata = self._metadata(subject)
        for owner in filter(None, (*metadata.owner_references, parent_of(metadata))) if metadata is not None else ():
            yield ManifestSubject(owner.kind, ObjectKey(subject.key.namespace, owner.name))


class IgnoredKey(NamedTuple):
    """A label or annotation that is misspelt or misplaced."""

    written: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.written} is ignored"


def ignored_keys(snapshot: Snapshot, pod: Pod) -> dict[str, IgnoredKey]:
    """Return the ignored keys of the pod, its controller and its top owner, by the key that was meant."""
    around = {"the pod": pod.metadata}
    for owner in filter(None, (pod.metadata.controller, snapshot.cluster.jobs.top_owner(pod))):
        kinds: list[type[Any]] = [one for one in (*CONTROLLERS, CronJob) if KIND_NAMES[one] == owner.kind]
        for one in filter(
            None, (snapshot.by_key(kind).get(ObjectKey(pod.key.namespace, owner.name)) for kind in kinds)
        ):
            around[f"{owner.kind} {owner.name}"] = one.metadata
    keys = [
        (name, place, *item)
        for name, meta in around.items()
        for place in FIELDS
        for item in getattr(meta, place).items()
    ]
    read = {key for _, place, key, _ in keys if key in FIELDS[place]}
    return {
        meant: IgnoredKey(f"{place[:-1]} {key} of {name}", f"set the {PLACES[meant][:-1]} {meant}={value} instead")
        for name, place, key, value in keys
        if key not in FIELDS[place] and (meant := meant_by(key)) and meant not in read
    }
