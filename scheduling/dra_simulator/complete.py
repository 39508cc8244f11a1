"""Manifests to the objects of a cluster: what a server and its controllers would add is added.

Names, uids, namespaces and times; nodes as kubelets register them; priorities; pods of workloads; claims of templates;
volumes that are bound without a scheduler.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from enum import Enum, auto
from typing import NamedTuple, TypeVar

import msgspec

from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.cluster.cluster import DEFAULT_SCHEDULER_NAMES
from dra_scheduling.grouping.pod_grouper import PodGrouper, Ungroupable, is_empty_relay
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.daemonsets import DaemonSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.pod_topology import DEFAULT_TOPOLOGY_ARGS, TopologyArgs
from dra_scheduling.model.podgroups import PodGroup, PriorityClass
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import BatchJob, Deployment, ReplicaSet, ReplicationController, StatefulSet
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.victims.settings import DEFAULT_EVICTION, EvictionSettings
from dra_scheduling.wire import (
    InvalidObjectError,
    KubernetesObject,
    UnknownKindError,
    WireFault,
    faults_of,
    key_of,
    read,
    unknown_fields_of,
)
from dra_simulator.admission import Policies, created, registered_node, time_after
from dra_simulator.api_validation import refused
from dra_simulator.crd_schema import refused_by_schema
from dra_simulator.gang_controllers import add_workload, is_custom_workload
from dra_simulator.identity import Names, uid_of, with_uid
from dra_simulator.load import Loaded, Manifest
from dra_simulator.operators.child_manifests import UnknownPodsError
from dra_simulator.operators.played_operators import PlayedOperators, with_pod_group
from dra_simulator.problems import InputProblem
from dra_simulator.replicas import PodMaker, Workload, workload_of
from dra_simulator.schema import fields_that_do_not_exist
from dra_simulator.storage.claim_templates import VolumeTemplates, claims_for, ephemeral_templates
from dra_simulator.storage.volume_controller import with_claims_bound, with_default_mode
from dra_simulator.templates import ClaimMaker

NO_OBJECT = "documents that are no objects"
CONTROLLERS = (BatchJob, DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet)
"""The kinds that the scheduler reads and that also create pods."""
K = TypeVar("K", bound=KubernetesObject)


class Kept(Enum):
    """Which objects of an input make up its world: all of them, as written, or as a server would store them."""

    EVERYTHING = auto()
    STORABLE = auto()


class ManifestSubject(NamedTuple):
    """An object of the input by kind and name."""

    kind: str
    key: ObjectKey

    def __str__(self) -> str:
        return f"{self.kind} {self.key}"


class UnknownField(NamedTuple):
    """A field of an object of ours that its kind does not have: its path, and what was expected."""

    subject: ManifestSubject
    path: str
    problem: str


class World(msgspec.Struct, frozen=True, kw_only=True):
    """Everything a cluster would hold, the file that each object of the input stands in, and what cannot be used.

    `ignored` counts objects of unknown kinds by `apiVersion Kind`, `unknown` are fields that nothing reads. `now`
    is the time there (RFC 3339, UTC), empty where nothing tells it. `stored_anyway` is what our servers would refuse of
    objects that have a UID: another server stored them, so they are used.
    """

    objects: tuple[KubernetesObject, ...]
    files: Mapping[ManifestSubject, str]
    ignored: Mapping[str, int]
    problems: tuple[InputProblem, ...]
    unknown: tuple[UnknownField, ...] = ()
    stored_anyway: tuple[InputProblem, ...] = ()
    workloads: tuple[Workload, ...] = ()
    now: str
    scheduler_names: frozenset[str] = DEFAULT_SCHEDULER_NAMES
    topology_args: TopologyArgs = DEFAULT_TOPOLOGY_ARGS
    gpu: DeviceResource = DEFAULT_GPU
    eviction: EvictionSettings = DEFAULT_EVICTION

    def of(self, kind: type[K]) -> tuple[K, ...]:
        """Return the objects of one kind, by namespace and name."""
        return tuple(value for value in self.objects if isinstance(value, kind))


def subject_of(value: KubernetesObject) -> ManifestSubject:
    """Return kind and name of an object."""
    return ManifestSubject(KIND_NAMES[type(value)], key_of(value))


def complete(
    loaded: Loaded,
    namespace: str = "default",
    now: str | None = None,
    kept: Kept = Kept.STORABLE,
    scheduler_names: frozenset[str] = DEFAULT_SCHEDULER_NAMES,
) -> World:
    """Return what a cluster would make of these manifests; problems are listed, what else there is stands.

    Where no time is given it is that of the latest dump, or else a moment after everything was created.
    """
    reader = _Reader(namespace, kept, scheduler_names)
    if loaded.others:
        reader.ignored[NO_OBJECT] = loaded.others
    for manifest in loaded.manifests:
        reader.take(manifest)
    reader.play_operators()
    objects = tuple(_with_controllers(reader))
    return World(
        objects=tuple(sorted(objects, key=lambda value: (type(value).__name__, key_of(value)))),
        files=reader.files,
        ignored=dict(sorted(reader.ignored.items())),
        problems=tuple(sorted({*loaded.problems, *reader.problems})),
        unknown=tuple(reader.unknown),
        stored_anyway=tuple(reader.stored_anyway),
        workloads=tuple(reader.workloads),
        now=now or loaded.now or time_after(objects),
        scheduler_names=scheduler_names,
    )


class _Reader:
    """Sorts manifests into values, workloads, what admission reads, and what nothing here reads."""

    __slots__ = (
        "_kept",
        "_names",
        "_operators",
        "_seen",
        "custom",
        "files",
        "ignored",
        "policies",
        "problems",
        "scheduler_names",
        "stored_anyway",
        "unknown",
        "values",
        "volume_templates",
        "workloads",
    )

    def __init__(self, namespace: str, kept: Kept, scheduler_names: frozenset[str]) -> None:
        self.scheduler_names = scheduler_names
        self._names = Names(namespace)
        self._kept = kept
        self._operators = PlayedOperators()
        self._seen: dict[ManifestSubject, Manifest] = {}
        self.files: dict[ManifestSubject, str] = {}
        self.ignored: Counter[str] = Counter()
        self.problems: list[InputProblem] = []
        self.stored_anyway: list[InputProblem] = []
        self.unknown: list[UnknownField] = []
        self.values: list[KubernetesObject] = []
        self.volume_templates: dict[ObjectKey, VolumeTemplates] = {}
        self.workloads: list[Workload] = []
        self.custom: list[Manifest] = []
        self.policies = Policies()

    def take(self, manifest: Manifest) -> None:
        place = "" if _has_name(manifest.raw) else manifest.place
        with self.noting_problems(manifest.file, place, manifest.raw):
            self._sort(self._names.complete(manifest))

    def play_operators(self) -> None:
        """Take in the objects that operators would create, once the whole input is read."""
        for workload in self._operators.workloads:
            with self.noting_problems(workload.file):
                try:
                    for child in self._operators.children(workload):
                        self.take(child)
                except UnknownPodsError as why:
                    self.ignored[f"{workload.raw['apiVersion']} {workload.raw['kind']} {why}"] += 1

    @contextmanager
    def noting_problems(self, file: str, place: str = "", raw: object = None) -> Iterator[None]:
        """Note all that makes an object of the file unusable, and go on; `place` tells of what has no name."""
        try:
            yield
        except InvalidObjectError as error:
            subject = f"{place}, {error.subject}" if place else error.subject
            told = (*unknown_fields_of(raw), *faults_of(error, raw))
            self.problems += (InputProblem(file, subject, *fault) for fault in told)
        except RecursionError:
            message = "expected less deep nesting"
            self.problems.append(InputProblem(file=file, object="object", path="$", message=message))

    def _sort(self, manifest: Manifest) -> None:
        raw = registered_node(manifest.raw) if manifest.raw.get("kind") == "Node" else manifest.raw
        try:
            value = read(raw)
        except UnknownKindError as error:
            self._sort_unknown(manifest, str(error))
        else:
            if self._is_new(subject_of(value), manifest):
                self._keep(value, raw, manifest.file)

    def _keep(self, value: KubernetesObject, raw: Mapping[str, object], file: str) -> None:
        subject = subject_of(value)
        if isinstance(value, Pod) and any(volume.ephemeral for volume in value.spec.volumes):
            self.volume_templates[value.key] = ephemeral_templates(raw.get("spec"), str(subject), "$.spec")
        if isinstance(value, PriorityClass):
            self.policies.priority_classes.append(value)
        faults = self._faults(value, raw)
        noted = self.stored_anyway if value.metadata.uid else self.problems
        noted += (InputProblem(file, str(subject), *fault) for fault in faults)
        self.unknown += (
            UnknownField(subject, *one) for one in (*unknown_fields_of(raw), *fields_that_do_not_exist(raw))
        )
        if faults and self._kept is Kept.STORABLE:
            return
        self.values.append(with_default_mode(value) if self._kept is Kept.STORABLE else value)
        raw, group = with_pod_group(raw) if isinstance(value, BatchJob) else (raw, None)
        if group is not None:
            self.take(Manifest(file=file, raw=group))
        if isinstance(value, CONTROLLERS) and (workload := workload_of(raw)) is not None:
            self.workloads.append(workload)

    def _faults(self, value: KubernetesObject, raw: Mapping[str, object]) -> tuple[WireFault, ...]:
        """Return what a server would refuse. What has a UID was stored by one, whatever another one would say."""
        is_stored = bool(value.metadata.uid) and self._kept is Kept.STORABLE
        return () if is_stored else (*refused(value, raw), *refused_by_schema(raw))

    def _sort_unknown(self, manifest: Manifest, api: str) -> None:
        if self.policies.take(api, manifest.raw):
            return
        is_played = self._operators.take(manifest)
        workload = None if is_played else workload_of(manifest.raw)
        if is_custom_workload(manifest.raw):
            self.custom.append(manifest)
        if is_played:
            return
        if workload is None:
            self.ignored[api] += 1
        elif self._is_new(subject := ManifestSubject(workload.kind, workload.key), manifest):
            self.workloads.append(workload)
            faults = fields_that_do_not_exist(manifest.raw, workload.templates)
            self.unknown += (UnknownField(subject, *fault) for fault in faults)

    def _is_new(self, subject: ManifestSubject, manifest: Manifest) -> bool:
        """Whether the object was not there yet. The same object with another content is a problem."""
        before = self._seen.setdefault(subject, manifest)
        self.files.setdefault(subject, manifest.file)
        if before is manifest:
            return True
        if before.raw != manifest.raw:
            message = f"expected one definition, and {before.file} holds another one"
            self.problems.append(InputProblem(file=manifest.file, object=str(subject), path="$", message=message))
        return False


def _has_name(raw: Mapping[str, object]) -> bool:
    metadata = raw.get("metadata")
    return isinstance(metadata, Mapping) and bool(metadata.get("name") or metadata.get("generateName"))


def _with_controllers(reader: _Reader) -> Iterator[KubernetesObject]:
    now = time_after(reader.values)
    given = [created(value, now) for value in reader.values]
    pods = [pod for one in given if isinstance(one, Pod) for pod in _admitted(reader, one)]
    nodes = (value for value in given if isinstance(value, Node))
    controllers = PodMaker(reader.workloads, pods, nodes, reader.scheduler_names)
    made = _pods_of_workloads(reader, controllers)
    pods += [pod for one in made for pod in _admitted(reader, created(one, now))]
    pods = sorted(map(with_uid, pods), key=key_of)
    templates = reader.volume_templates | controllers.volume_templates
    claims = (claim for pod in pods if (own := templates.get(pod.key)) for claim in claims_for(pod, own))
    given = [
        *(value for value in given if not isinstance(value, Pod)),
        *(value for value in controllers.replica_sets if subject_of(value) not in reader.files),
        *(value for value in claims if subject_of(value) not in reader.files),
    ]
    given = [with_uid(value) for value in with_claims_bound(given)]
    given = [reader.policies.admit_template(one) if isinstance(one, DaemonSet) else one for one in given]
    given += (with_uid(created(group, now)) for group in _groups(reader, controllers, [*given, *pods]))
    maker = ClaimMaker(
        {value.key: value for value in given if isinstance(value, ResourceClaim)},
        {key_of(value): value for value in given if isinstance(value, ResourceClaimTemplate)},
        {key_of(value): value for value in given if isinstance(value, KubernetesPodGroup)},
    )
    yield from map(maker.serve, pods)
    yield from maker.claims.values()
    yield from (value for value in given if not isinstance(value, ResourceClaim))


def _groups(reader: _Reader, controllers: PodMaker, objects: list[KubernetesObject]) -> Iterator[PodGroup]:
    """Yield the PodGroups that the role `podgroups` would add."""
    grouper = PodGrouper(frozenset(one.spec.scheduler_name for one in objects if isinstance(one, Pod)))
    for raw in controllers.custom_workloads:
        add_workload(grouper, raw)
    for manifest in reader.custom:
        with reader.noting_problems(manifest.file):
            add_workload(grouper, manifest.raw)
    for value in objects:
        grouper.apply(value)
    for key in grouper.groups:
        group = grouper.group(key)
        if group is None:
            continue
        owner = group.owner if isinstance(group, Ungroupable) else group.metadata.owner_references[0]
        subject = ManifestSubject(owner.kind, ObjectKey(key.namespace, owner.name))
        file = reader.files.get(subject, "-")
        if isinstance(group, Ungroupable):
            noted = reader.problems if owner.uid == uid_of(subject.kind, *subject.key) else reader.stored_anyway
            noted.append(InputProblem(file, str(subject), "$", f"expected a valid gang: {group.problem}"))
        elif subject_of(group) not in reader.files and not is_empty_relay(group):
            reader.files[subject_of(group)] = file
            yield group


def _admitted(reader: _Reader, pod: Pod) -> Iterator[Pod]:
    """Yield the pod as admission leaves it, unless that refuses it."""
    admitted, faults = reader.policies.admit(pod)
    if not faults:
        yield admitted
    subject = subject_of(pod)
    reader.problems += (InputProblem(reader.files[subject], str(subject), *fault) for fault in faults)


def _pods_of_workloads(reader: _Reader, maker: PodMaker) -> list[Pod]:
    made: list[Pod] = []
    for workload in sorted(reader.workloads, key=lambda workload: (workload.kind, workload.key)):
        file = reader.files[ManifestSubject(workload.kind, workload.key)]
        with reader.noting_problems(file):
            new = tuple(maker.pods_of(workload))
            made += new
            reader.files |= {subject_of(pod): file for pod in new}
    return made
