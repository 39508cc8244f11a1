"""Manifests to the objects of a cluster: what a server and its controllers would add is added.

Names, uids, namespaces and times; nodes as kubelets register them; priorities; pods of workloads; claims of templates;
volumes that are bound without a scheduler.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from enum import Enum, auto
from typing import NamedTuple, TypeVar

import msgspec
from msgspec.structs import replace

from dra_cli.emulation.absent_owners import absent_owners
from dra_cli.emulation.admission import Policies, created, registered_node, time_after
from dra_cli.emulation.claim_controller import ClaimMaker
from dra_cli.emulation.disruption_controller import with_budget_statuses
from dra_cli.emulation.fraction_admission import PlayedFractions
from dra_cli.emulation.gang_controllers import add_workload, is_custom_workload
from dra_cli.emulation.operators.child_manifests import Copies, UnknownPodsError
from dra_cli.emulation.operators.played_operators import PlayedOperators, with_pod_group
from dra_cli.emulation.pod_limit import PodBudget
from dra_cli.emulation.simulated_settings import simulated_settings
from dra_cli.emulation.storage.claim_templates import VolumeTemplates, claims_for, ephemeral_templates
from dra_cli.emulation.storage.volume_controller import with_claims_bound, with_default_mode
from dra_cli.emulation.workload_controllers import PodMaker, Workload, workload_of
from dra_cli.manifests.api_validation import refused
from dra_cli.manifests.api_validation.metadata_fields import metadata_faults
from dra_cli.manifests.api_validation.required_fields import missing_fields
from dra_cli.manifests.crd_schema import refused_by_schema
from dra_cli.manifests.identity import Names, uid_of, with_uid
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.manifests.misspelt_kinds import misspelling
from dra_cli.manifests.unknown_fields import built_in_kinds, schema_faults
from dra_cli.terminal.problems import InputProblem, each_once
from dra_deprecated.old_members import OldAttribute, old_arguments
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.grouping.pod_grouper import PodGrouper, Ungroupable, is_empty_relay, updated
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.membership import Grouping
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.podgroups import POD_GROUP_ANNOTATION, PodGroup, PriorityClass
from dra_scheduling.model.daemonsets import DaemonSet
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.model.workloads import BatchJob, Deployment, ReplicaSet, ReplicationController, StatefulSet
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.wire import (
    InvalidObjectError,
    KubernetesObject,
    UnknownKindError,
    WireFault,
    faults_of,
    key_of,
    read,
    unknown_fields_of,
    write,
)

FILE_SETTINGS = simulated_settings()
NO_OBJECT = "documents that are no objects"
CONTROLLERS = (BatchJob, DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet)
"""The kinds that the scheduler reads and that also create pods."""
_STORED = Manifest(file="cluster", raw={})
Faults = tuple[WireFault, ...]
K = TypeVar("K", bound=KubernetesObject)


class Kept(Enum):
    """Which objects of an input are kept: all of them, as written, or as a server would store them."""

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


class LoadedManifests(msgspec.Struct, frozen=True, kw_only=True):
    """Everything a cluster would hold, the file that each object of the input stands in, and what cannot be used.

    `ignored` counts objects of unknown kinds by `apiVersion Kind`, `unknown` are fields that nothing reads. `now`
    is the time there (RFC 3339, UTC), empty where nothing tells it. `stored_anyway` is what our servers would refuse of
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
    scheduler_names = OldAttribute("settings.scheduler_names")
    gpu = OldAttribute("settings.gpu")
    topology_args = OldAttribute("settings.topology_args")
    eviction = OldAttribute("settings.eviction")
    close_attributes = OldAttribute("settings.close_attributes")
    reservation_seconds = OldAttribute("settings.reservation_seconds")
    ready_seconds = OldAttribute("settings.ready_seconds")
    replacement_seconds = OldAttribute("settings.replacement_seconds")

    def of(self, kind: type[K]) -> tuple[K, ...]:
        """Return the objects of one kind, by namespace and name."""
        return tuple(value for value in self.objects if isinstance(value, kind))


def subject_of(value: KubernetesObject) -> ManifestSubject:
    """Return kind and name of an object."""
    return ManifestSubject(KIND_NAMES[type(value)], key_of(value))


def complete(  # noqa: PLR0913 - independent options, each with a default
    loaded: RawManifests,
    namespace: str = "default",
    now: str | None = None,
    kept: Kept = Kept.STORABLE,
    scheduler_names: frozenset[str] | None = None,
    *,
    gpu: DeviceResource | None = None,
    settings: SchedulerSettings = FILE_SETTINGS,
    most_pods: int | None = None,
) -> LoadedManifests:
    """Return what a cluster would make of these manifests; problems are listed, what else there is stands.

    Where no time is given it is that of the latest dump, or else a moment after everything was created.
    `scheduler_names` and `gpu` take the place of those in the `settings`.
    """
    settings = replace(settings, scheduler_names=scheduler_names or settings.scheduler_names, gpu=gpu or settings.gpu)
    reader = _Reader(namespace, kept, settings.scheduler_names, PodBudget(most_pods))
    if loaded.others:
        reader.ignored[NO_OBJECT] = loaded.others
    for value in loaded.stored:
        reader.take_stored(value)
    for manifest in loaded.manifests:
        reader.take_written(manifest)
    reader.play_operators()
    objects = with_budget_statuses(tuple(_with_controllers(reader, settings)), reader.without_status)
    return LoadedManifests(
        objects=tuple(sorted(objects, key=lambda value: (type(value).__name__, key_of(value)))),
        files=reader.files,
        ignored=dict(sorted(reader.ignored.items())),
        problems=each_once((*loaded.problems, *reader.problems, *reader.budget.problems())),
        warnings=loaded.warnings,
        left_out=each_once(reader.left_out),
        unknown=tuple(reader.unknown),
        stored_anyway=tuple(reader.stored_anyway),
        workloads=tuple(reader.workloads),
        now=now or loaded.now or time_after(objects),
        settings=settings,
    )


@old_arguments(world="manifests")
def strictly(manifests: LoadedManifests) -> LoadedManifests:
    """Return the manifests with their unknown and missing fields as problems, as they are for `kubectl apply`."""
    unknown = (
        InputProblem(manifests.files[one.subject], str(one.subject), one.path, one.problem) for one in manifests.unknown
    )
    return replace(
        manifests, problems=each_once((*manifests.problems, *manifests.left_out, *unknown)), left_out=(), unknown=()
    )


class _Reader:
    """Sorts manifests into values, workloads, what admission reads, and what nothing here reads."""

    __slots__ = (
        "_kept",
        "_names",
        "_operators",
        "_seen",
        "budget",
        "custom",
        "files",
        "ignored",
        "left_out",
        "policies",
        "problems",
        "scheduler_names",
        "stored_anyway",
        "unknown",
        "values",
        "volume_templates",
        "without_status",
        "workloads",
    )

    def __init__(self, namespace: str, kept: Kept, scheduler_names: frozenset[str], budget: PodBudget) -> None:
        self.scheduler_names = scheduler_names
        self._names = Names(namespace)
        self._kept = kept
        self._operators = PlayedOperators()
        self._seen: dict[ManifestSubject, Manifest] = {}
        self.files: dict[ManifestSubject, str] = {}
        self.ignored: Counter[str] = Counter()
        self.left_out: list[InputProblem] = []
        self.problems: list[InputProblem] = []
        self.stored_anyway: list[InputProblem] = []
        self.unknown: list[UnknownField] = []
        self.values: list[KubernetesObject] = []
        self.volume_templates: dict[ObjectKey, VolumeTemplates] = {}
        self.workloads: list[Workload] = []
        self.custom: list[Manifest] = []
        self.policies = Policies()
        self.budget = budget
        self.without_status: set[tuple[type, ObjectKey]] = set()

    def take_stored(self, value: KubernetesObject) -> None:
        """Take in an object of a cluster. Most are of kinds that would only be written and read again."""
        is_plain = (
            isinstance(value, Pod) and value.status.phase and not any(one.ephemeral for one in value.spec.volumes)
        )
        if not (value.metadata.uid and (is_plain or isinstance(value, ResourceClaim | ResourceSlice))):
            self.take_written(Manifest(file=_STORED.file, raw=write(value)))
        elif self._is_new(subject_of(value), _STORED):
            self.values.append(value)

    def take_written(self, manifest: Manifest) -> None:
        """Take in an object of the input. Unlike what is derived from one, it answers for all its fields."""
        faults = () if self._is_stored(manifest.raw) else metadata_faults(manifest.raw)
        # What has a UID had them all, and a dump leaves them out.
        missing, left_out = ((), ()) if _metadata(manifest.raw).get("uid") else missing_fields(manifest.raw)
        known, named = len(self.problems), self.take(manifest, (*faults, *missing))
        if left_out and len(self.problems) == known:
            self.left_out += (InputProblem(manifest.file, _called(named), *fault) for fault in left_out)

    def take(self, manifest: Manifest, faults: Faults = ()) -> Mapping[str, object]:
        """Take in an object, and return it with its name and namespace."""
        place = "" if _has_name(manifest.raw) else manifest.place
        with self.noting_problems(manifest.file, place, manifest.raw):
            manifest = self._names.complete(manifest)
            self._sort(manifest, faults)
        return manifest.raw

    def play_operators(self) -> None:
        """Take in the objects that operators would create, once the whole input is read."""
        copies: list[tuple[str, Copies]] = []
        for workload in self._operators.workloads:
            with self.noting_problems(workload.file):
                try:
                    children = self._operators.children(workload)
                except UnknownPodsError as why:
                    self.ignored[f"{workload.raw['apiVersion']} {workload.raw['kind']} {why}"] += 1
                    continue
                for child in children:
                    if isinstance(child, Copies):
                        copies.append((workload.file, child))
                        self.budget.ask(child.numbers.stop - child.numbers.start, workload.file, _called(workload.raw))
                    else:
                        self.take(Manifest(file=workload.file, raw=child))
        for file, one in () if self.budget.is_exceeded else copies:
            for raw in one.pods():
                self.take(Manifest(file=file, raw=raw))

    def add_absent_owners(self) -> Iterator[ObjectMeta]:
        """Take in the controllers between workloads and their pods that the input has left out, and yield them."""
        pods = [one for one in self.values if isinstance(one, Pod)]
        for raw in list(absent_owners(self.workloads, pods, self.files)):
            # What is wrong with a template is reported for its workload.
            with suppress(InvalidObjectError):
                self.values.append(owner := read(raw))
                yield owner.metadata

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

    def _sort(self, manifest: Manifest, faults: Faults) -> None:
        raw = registered_node(manifest.raw) if manifest.raw.get("kind") == "Node" else manifest.raw
        try:
            value = read(raw)
        except UnknownKindError as error:
            self._sort_unknown(manifest, str(error), faults)
        else:
            if self._is_new(subject_of(value), manifest):
                self._keep(value, raw, manifest.file, faults)

    def _keep(self, value: KubernetesObject, raw: Mapping[str, object], file: str, faults: Faults) -> None:
        subject = subject_of(value)
        if isinstance(value, Pod) and any(volume.ephemeral for volume in value.spec.volumes):
            self.volume_templates[value.key] = ephemeral_templates(raw.get("spec"), str(subject), "$.spec")
        if isinstance(value, Pod | PodDisruptionBudget) and not raw.get("status"):
            self.without_status.add((type(value), value.key))
        if isinstance(value, PriorityClass):
            self.policies.priority_classes.append(value)
        unknown, mistyped = schema_faults(raw)
        if not self._is_stored(raw):
            # The rules take the types for granted.
            faults += tuple(mistyped) or (*refused(value, raw), *refused_by_schema(raw))
        self.unknown += (UnknownField(subject, *one) for one in (*unknown_fields_of(raw), *unknown))
        if self._refuses(faults, raw, file, str(subject)):
            return
        self.values.append(with_default_mode(value) if self._kept is Kept.STORABLE else value)
        raw, group = with_pod_group(raw) if isinstance(value, BatchJob) else (raw, None)
        if group is not None:
            self.take(Manifest(file=file, raw=group))
        if isinstance(value, CONTROLLERS) and (workload := workload_of(raw)) is not None:
            self.workloads.append(workload)

    def _is_stored(self, raw: Mapping[str, object]) -> bool:
        """Whether the object is taken as it is: what has a UID was stored by a server, whatever another would say."""
        return self._kept is Kept.STORABLE and bool(_metadata(raw).get("uid"))

    def _refuses(self, faults: Faults, raw: Mapping[str, object], file: str, subject: str) -> bool:
        """Note what a server would refuse of an object, and return whether it is left out for that."""
        noted = self.stored_anyway if _metadata(raw).get("uid") else self.problems
        noted += (InputProblem(file, subject, *fault) for fault in faults)
        return bool(faults) and self._kept is Kept.STORABLE

    def _sort_unknown(self, manifest: Manifest, api: str, faults: Faults) -> None:
        raw = manifest.raw
        if not _metadata(raw).get("uid") and (slip := misspelling(str(raw["apiVersion"]), str(raw["kind"]))):
            raise InvalidObjectError(_called(raw), *slip)
        workload = None if self._operators.plays(raw) else workload_of(raw)
        unknown, mistyped = schema_faults(raw, () if workload is None else workload.templates)
        # Of other kinds it is not even known whether they are meant for an API server.
        if workload is not None or self._operators.plays(raw) or api in built_in_kinds():
            faults += () if self._is_stored(raw) else tuple(mistyped)
            if self._refuses(faults, raw, manifest.file, _called(raw)):
                return
        if self.policies.take(api, manifest.raw):
            return
        is_played = self._operators.take(manifest)
        if is_custom := is_custom_workload(manifest.raw):
            self.custom.append(manifest)
        if is_played or (is_custom and workload is None):
            return
        if workload is None:
            self.ignored[api] += 1
        elif self._is_new(subject := ManifestSubject(workload.kind, workload.key), manifest):
            self.workloads.append(workload)
            self.unknown += (UnknownField(subject, *fault) for fault in unknown)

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


def _metadata(raw: Mapping[str, object]) -> Mapping[str, object]:
    metadata = raw.get("metadata")
    return metadata if isinstance(metadata, Mapping) else {}


def _has_name(raw: Mapping[str, object]) -> bool:
    return bool(_metadata(raw).get("name") or _metadata(raw).get("generateName"))


def _called(raw: Mapping[str, object]) -> str:
    metadata = _metadata(raw)
    key = ObjectKey(str(metadata.get("namespace", "")), str(metadata.get("name", "without a name")))
    return f"{raw['kind']} {key}"


def _with_controllers(reader: _Reader, settings: SchedulerSettings) -> Iterator[KubernetesObject]:
    now, owners = time_after(reader.values), list(reader.add_absent_owners())
    given = [one if isinstance(one, PodGroup) else created(one, now) for one in reader.values]
    fractions = PlayedFractions(given, settings.gpu, reader.scheduler_names)
    pods = [pod for one in given if isinstance(one, Pod) for pod in _admitted(reader, fractions, one)]
    nodes = (value for value in given if isinstance(value, Node))
    controllers = PodMaker(reader.workloads, pods, nodes, reader.scheduler_names, owners)
    made = _pods_of_workloads(reader, controllers)
    pods += [pod for one in made for pod in _admitted(reader, fractions, created(one, now))]
    pods = sorted(map(with_uid, pods), key=key_of)
    templates = reader.volume_templates | controllers.volume_templates
    claims = (claim for pod in pods if (own := templates.get(pod.key)) for claim in claims_for(pod, own))
    given = [
        *(value for value in given if not isinstance(value, Pod)),
        *(created(value, now) for value in fractions.templates_for(pods)),
        *(value for value in controllers.replica_sets if subject_of(value) not in reader.files),
        *(value for value in claims if subject_of(value) not in reader.files),
    ]
    given = [with_uid(value) for value in with_claims_bound(given)]
    given = [reader.policies.admit_template(one) if isinstance(one, DaemonSet) else one for one in given]
    grouper = PodGrouper(frozenset(pod.spec.scheduler_name for pod in pods))
    groups = {one.key: one for one in given if isinstance(one, PodGroup)}
    if settings.grouping is not Grouping.OFF:
        groups |= {one.key: with_uid(one) for one in _groups(reader, controllers, grouper, [*given, *pods])}
    given = [*(one for one in given if not isinstance(one, PodGroup)), *_dated(groups.values(), pods, grouper, now)]
    maker = ClaimMaker(
        {value.key: value for value in given if isinstance(value, ResourceClaim)},
        {key_of(value): value for value in given if isinstance(value, ResourceClaimTemplate)},
        {key_of(value): value for value in given if isinstance(value, KubernetesPodGroup)},
    )
    yield from map(maker.serve, pods)
    yield from maker.claims.values()
    yield from (value for value in given if not isinstance(value, ResourceClaim))


def _groups(
    reader: _Reader, controllers: PodMaker, grouper: PodGrouper, objects: list[KubernetesObject]
) -> Iterator[PodGroup]:
    """Yield the PodGroups that the role `podgroups` would add or bring up to date."""
    stored = {one.key: one for one in objects if isinstance(one, PodGroup)}
    for raw in controllers.custom_workloads:
        add_workload(grouper, raw)
    for manifest in () if reader.budget.is_exceeded else reader.custom:
        with reader.noting_problems(manifest.file):
            add_workload(grouper, manifest.raw)
    for value in objects:
        grouper.apply(value)
    generations = {one.metadata.uid: one.metadata.generation for one in objects if isinstance(one, CONTROLLERS)}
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
            yield _edited(group, generations.get(owner.uid, 0))
        elif group.key in stored and stored[group.key].is_managed and grouper.source(key) is not None:
            yield grouper.in_shard(updated(stored[group.key], group))


def _dated(groups: Iterable[PodGroup], pods: Iterable[Pod], grouper: PodGrouper, now: str) -> Iterator[PodGroup]:
    """Yield the groups with creation times. A gang whose pods are older than it would count as having lost nobody."""
    named: dict[ObjectKey, list[Pod]] = {}
    for pod in pods:
        if name := pod.metadata.annotations.get(POD_GROUP_ANNOTATION):
            named.setdefault(ObjectKey(pod.key.namespace, name), []).append(pod)
    for group in groups:
        members = (*named.get(group.key, ()), *grouper.members(JobKey(*group.key)))
        yield created(group, min([now, *filter(None, (pod.status.start_time for pod in members))]))


def _edited(group: PodGroup, generation: int) -> PodGroup:
    """Return the group with the generation of its owner, whose edits may have raised the minimum."""
    return replace(group, metadata=replace(group.metadata, generation=generation))


def _admitted(reader: _Reader, fractions: PlayedFractions, pod: Pod) -> Iterator[Pod]:
    """Yield the pod as admission leaves it, unless that refuses it."""
    admitted, faults = reader.policies.admit(pod)
    admitted, more = fractions.admit(admitted)
    faults += more
    if not faults:
        yield admitted
    subject = subject_of(pod)
    reader.problems += (InputProblem(reader.files[subject], str(subject), *fault) for fault in faults)


def _pods_of_workloads(reader: _Reader, maker: PodMaker) -> list[Pod]:
    made: list[Pod] = []
    workloads = sorted(reader.workloads, key=lambda workload: (workload.kind, workload.key))
    for workload in workloads:
        file = reader.files[ManifestSubject(workload.kind, workload.key)]
        # A template that makes no pod is reported below.
        with suppress(InvalidObjectError):
            if not (workload.kind == "DaemonSet" and reader.budget.is_exceeded):
                reader.budget.ask(maker.count_of(workload), file, workload.subject)
    for workload in () if reader.budget.is_exceeded else workloads:
        file = reader.files[ManifestSubject(workload.kind, workload.key)]
        with reader.noting_problems(file):
            new = tuple(maker.pods_of(workload))
            made += new
            reader.files |= {subject_of(pod): file for pod in new}
    return made
