"""Takes in manifests one by one, as an API server would: names, decodes and validates each, and sorts it by kind."""

from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from enum import Enum, auto
from functools import cached_property

from dra_cli.emulation.absent_owners import absent_owners
from dra_cli.emulation.admission import HOSTNAME, Policies, registered_node
from dra_cli.emulation.gang_labels import is_custom_workload
from dra_cli.emulation.loaded_manifests import UnknownField
from dra_cli.emulation.operators.child_manifests import Copies, UnknownPodsError, next_job
from dra_cli.emulation.operators.registry import EmulatedOperators, with_pod_group
from dra_cli.emulation.storage.volume_claim_templates import VolumeTemplates, ephemeral_templates
from dra_cli.emulation.storage.volume_controller import with_default_mode
from dra_cli.emulation.workload_pods import Workload, workload_of
from dra_cli.manifests.api_validation import refused
from dra_cli.manifests.api_validation.metadata_fields import metadata_faults
from dra_cli.manifests.api_validation.required_fields import missing_fields
from dra_cli.manifests.crd_schema import refused_by_schema
from dra_cli.manifests.input_limits import MOST_PODS
from dra_cli.manifests.load import STORED_FILE, Manifest
from dra_cli.manifests.misspelt_kinds import misspelling
from dra_cli.manifests.names_and_uids import Names, mapping_of, metadata_of
from dra_cli.manifests.unknown_fields import built_in_kinds, schema_faults
from dra_reports.text.problems import InputProblem
from dra_reports.text.subjects import CONTROLLERS, ManifestSubject, subject_of
from dra_scheduling import wire
from dra_scheduling.jobs.opt_in import OptIn
from dra_scheduling.jobs.opt_in_terms import DEFAULT_OPT_IN, OptInTerms
from dra_scheduling.jobs.owners.owner_kinds import parent_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import PriorityClass
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.workloads import (
    BatchJob,
    CronJob,
    DaemonSet,
)
from dra_scheduling.wire import InvalidObjectError, KubernetesObject, UnknownKindError, WireFault

_TELLING_KINDS = frozenset({DaemonSet, Namespace, PodDisruptionBudget, PriorityClass})
"""Of their stored objects the reader takes note. No other stored controller keeps its pod template."""
_STORED = Manifest(file=STORED_FILE, raw={})
Faults = tuple[WireFault, ...]


class Kept(Enum):
    """Which objects of an input are kept: all as written and each CronJob's next Job, or what a server would store."""

    EVERYTHING = auto()
    STORABLE = auto()


class PodBudget:
    """The limit on the pods of all workloads together. It adds up what they ask for, before the pods are made."""

    def __init__(self, most: int | None = None) -> None:
        self._most = MOST_PODS if most is None else most
        self._total = 0
        self._largest = (0, "", "")

    def ask(self, count: int, file: str, subject: str) -> None:
        """Count pods of a workload."""
        self._total += count
        if count > self._largest[0]:
            self._largest = (count, file, subject)

    @property
    def is_exceeded(self) -> bool:
        """Whether no further pod is to be made."""
        return self._total > self._most

    def problems(self) -> Iterator[InputProblem]:
        """Yield the refusal, if there is one. It names the largest workload."""
        if self.is_exceeded:
            count, file, subject = self._largest
            got = f"got {_shown(self._total)}" + (f", {_shown(count)} of them here" if count < self._total else "")
            yield InputProblem(file, subject, "$.spec", f"expected at most {self._most} pods of all workloads, {got}")


class ManifestReader:
    """The reader of one input. It sorts manifests into objects, workloads, policies of admission, and ignored ones."""

    def __init__(
        self,
        namespace: str,
        kept: Kept,
        scheduler_names: frozenset[str],
        budget: PodBudget,
        opt_in: OptInTerms = DEFAULT_OPT_IN,
    ) -> None:
        self.scheduler_names = scheduler_names
        self._namespaces: dict[str, Namespace] = {}
        self.opt_in = OptIn(self._namespaces, scheduler_names, opt_in)
        self._names = Names(namespace)
        self._kept = kept
        self._operators = EmulatedOperators()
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
        if not (value.metadata.uid and _is_plain(value)):
            self.take_written(Manifest(file=_STORED.file, raw=wire.write(value)))
        elif self._is_new(subject_of(value), _STORED):
            self.values.append(value)

    def take_written(self, manifest: Manifest) -> None:
        """Take in an object of the input. Unlike what is derived from one, it answers for all its fields."""
        faults = () if self._is_stored(manifest.raw) else metadata_faults(manifest.raw)
        # What has a UID had them all, and a dump leaves them out.
        missing, left_out = ((), ()) if metadata_of(manifest.raw).get("uid") else missing_fields(manifest.raw)
        known, named = len(self.problems), self.take(manifest, (*faults, *missing))
        if left_out and len(self.problems) == known:
            self.left_out += (InputProblem(manifest.file, _called(named), *fault) for fault in left_out)

    def take(self, manifest: Manifest, faults: Faults = ()) -> Mapping[str, object]:
        """Take in an object, and return it with its name and namespace."""
        metadata = metadata_of(manifest.raw)
        place = "" if metadata.get("name") or metadata.get("generateName") else manifest.place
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
                    if not self._is_read_for_children(workload):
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

    def _is_read_for_children(self, workload: Manifest) -> bool:
        """Whether the role `podgroups` reads the workload, and the input has objects below it."""
        meta = metadata_of(workload.raw)
        name = meta.get("namespace"), workload.raw["kind"], meta.get("name")
        return is_custom_workload(workload.raw) and name in self._parents

    @cached_property
    def _parents(self) -> set[tuple[object, ...]]:
        owners = ((one.metadata.namespace, parent_of(one.metadata)) for one in (*self.values, *self.workloads))
        return {(namespace, owner.kind, owner.name) for namespace, owner in owners if owner is not None}

    def add_absent_owners(self) -> Iterator[ObjectMeta]:
        """Take in the controllers between workloads and their pods that the input has left out, and yield them."""
        pods = [one for one in self.values if isinstance(one, Pod)]
        for raw in list(absent_owners(self.workloads, pods, self.files)):
            # What is wrong with a template is reported for its workload.
            with suppress(InvalidObjectError):
                self.values.append(owner := wire.read(raw))
                yield owner.metadata

    @contextmanager
    def noting_problems(self, file: str, place: str = "", raw: object = None) -> Iterator[None]:
        """Note all that makes an object of the file unusable, and go on; `place` identifies one without a name."""
        try:
            yield
        except InvalidObjectError as error:
            subject = f"{place}, {error.subject}" if place else error.subject
            faults = (*wire.unknown_fields_of(raw), *wire.faults_of(error, raw))
            self.problems += (InputProblem(file, subject, *fault) for fault in faults)
        except RecursionError:
            self.problems.append(InputProblem(file, "object", "$", "expected less deep nesting"))

    def _sort(self, manifest: Manifest, faults: Faults) -> None:
        raw = registered_node(manifest.raw) if manifest.raw.get("kind") == "Node" else manifest.raw
        try:
            value = wire.read(raw)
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
        if isinstance(value, Namespace):
            self._namespaces[value.metadata.name] = value
        unknown, mistyped = schema_faults(raw)
        if not self._is_stored(raw):
            # The rules take the types for granted.
            faults += tuple(mistyped) or (*refused(value, raw), *refused_by_schema(raw))
        self.unknown += (UnknownField(subject, *one) for one in (*wire.unknown_fields_of(raw), *unknown))
        if self._refuses(faults, raw, file, str(subject)):
            return
        self._store(value, raw, file)
        is_checked = isinstance(value, CronJob) and self._kept is Kept.EVERYTHING and not faults
        if is_checked and mapping_of(raw.get("spec")).get("jobTemplate"):
            job = wire.read(made := next_job(raw))
            if self._is_new(subject_of(job), Manifest(file=file, raw=made)):
                self._store(job, made, file)

    def _store(self, value: KubernetesObject, raw: Mapping[str, object], file: str) -> None:
        self.values.append(with_default_mode(value) if self._kept is Kept.STORABLE else value)
        raw, group = with_pod_group(raw) if isinstance(value, BatchJob) else (raw, None)
        if group is not None:
            self.take(Manifest(file=file, raw=group))
        if isinstance(value, CONTROLLERS) and (workload := workload_of(raw)) is not None:
            self.workloads.append(workload)

    def _is_stored(self, raw: Mapping[str, object]) -> bool:
        """Whether the object is taken as it is: what has a UID was stored by a server, whatever another would say."""
        return self._kept is Kept.STORABLE and bool(metadata_of(raw).get("uid"))

    def _refuses(self, faults: Faults, raw: Mapping[str, object], file: str, subject: str) -> bool:
        """Note what a server would refuse of an object, and return whether it is left out for that."""
        noted = self.stored_anyway if metadata_of(raw).get("uid") else self.problems
        noted += (InputProblem(file, subject, *fault) for fault in faults)
        return bool(faults) and self._kept is Kept.STORABLE

    def _sort_unknown(self, manifest: Manifest, api: str, faults: Faults) -> None:
        raw = manifest.raw
        if not metadata_of(raw).get("uid") and (slip := misspelling(str(raw["apiVersion"]), str(raw["kind"]))):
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
        if before is not manifest and before.raw != manifest.raw:
            message = f"expected one definition, and {before.file} holds another one"
            self.problems.append(InputProblem(manifest.file, str(subject), "$", message))
        return before is manifest


def _is_plain(value: KubernetesObject) -> bool:
    """Whether the reader neither changes a stored object nor learns anything from it."""
    if isinstance(value, Pod):
        volumes = value.spec.volumes
        return bool(value.status.phase) and not (volumes and any(one.ephemeral for one in volumes))
    if isinstance(value, Node):
        return HOSTNAME in value.metadata.labels and "pods" in value.status.allocatable
    return type(value) not in _TELLING_KINDS


def _called(raw: Mapping[str, object]) -> str:
    metadata = metadata_of(raw)
    key = ObjectKey(str(metadata.get("namespace", "")), str(metadata.get("name", "without a name")))
    return f"{raw['kind']} {key}"


def _shown(count: int) -> str:
    # Counts multiply, and Python refuses to write out a number of thousands of digits.
    return str(count) if count < 10**18 else "countless"
