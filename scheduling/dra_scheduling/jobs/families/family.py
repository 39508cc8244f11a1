"""What a family of workloads has to say, and the values that it says it in."""

import re
from collections.abc import Mapping, Sequence
from enum import Enum, IntEnum, auto
from typing import ClassVar, NamedTuple

import msgspec
from msgspec.structs import replace

from dra_scheduling.jobs.job import Segments
from dra_scheduling.jobs.owners.job_labels import MIN_MEMBER_ANNOTATION, MIN_SCALE_ANNOTATION, OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.kueue import MANAGED_LABEL, POD_SET_LABEL, QUEUE_NAME_LABEL
from dra_scheduling.model.crds.podgroups import NO_CONSTRAINT, PodGroupSpec, SubGroup, TopologyConstraint
from dra_scheduling.model.metadata.fractions import FractionRequest, fraction_request, with_fraction_claim
from dra_scheduling.model.metadata.workload_descriptions import NO_DESCRIPTION, Description
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workload_specs import CustomWorkload, MemberTemplate

TRAIN, BUILD, INFERENCE = "train", "build", "inference"
MOST_SUBGROUPS = 10_000
MOST_DIGITS = 9
WHOLE = ""
"""The name of the "replica" that all others of its revision need, such as Ray's head."""
_REVISION_LABELS = ("pod-template-hash", "controller-revision-hash")
_NOT_IN_NAMES = re.compile(r"[^a-z0-9]+")


class GroupedBy(Enum):
    """What a job is, for the pods of one kind of owner."""

    POD = auto()
    """Each pod, unless an annotation asks for a gang."""
    OWNER = auto()
    """All pods of the owner, with a minimum of 1 unless an annotation asks for a gang."""
    SPEC = auto()
    """A gang that the owner's spec describes. Its pods wait for the PodGroup."""


class Replacement(IntEnum):
    """What follows the eviction of a pod."""

    NONE = 0
    """No other pod, or nobody knows."""
    AT_A_COST = 1
    """Another pod, but the workload may fail, or the pod cannot run anywhere else."""
    FREE = 2


class Lifetime(Enum):
    """Whether the pods of a workload end by themselves."""

    UNKNOWN = auto()
    JOB = auto()
    SERVICE = auto()


class OwnerKind(msgspec.Struct, frozen=True):
    """One kind of owner. The role `podgroups` watches those with a `plural`, in the first version that is served."""

    group: str
    kind: str
    grouped_by: GroupedBy = GroupedBy.OWNER
    plural: str = ""
    versions: tuple[str, ...] = ("v1",)
    priority_class: str = TRAIN
    is_relayed: bool = False
    """Whether the role relays its labels to the scheduler, because its controller does not copy them to the pods."""
    replacement: Replacement = Replacement.NONE
    """For the pods that it controls directly."""
    has_helper_pods: bool = False
    """Whether it has pods outside its gang. They are in the queue of that gang."""
    ends_broken_gangs: bool = False
    """Whether its controller deals with a gang below its minimum, so that none is stale by default."""
    serves_running_job: bool = False
    """Whether it creates pods of its own only for a job that runs already, and that cannot end without them."""
    has_relatives: bool = False
    """Whether one of its pods may need another in order to end, even if they are no gang."""
    is_node_agent: bool = False
    """Whether each of its pods works for its own node, and so is no replica of the others."""
    rolling_update: str = ""
    """The field that has its `maxSurge` and `maxUnavailable`."""
    updates_in_place: bool = False
    """Whether a new replica gets the name of the one that it replaces."""
    routes_traffic: bool = False
    """Whether its status divides the requests among its revisions. The relay names the one that gets the most."""
    spec_fields: tuple[str, ...] = ()
    status_fields: tuple[str, ...] = ()
    """What is read of it besides the metadata, unless it is grouped by its spec."""

    @property
    def counts_pods(self) -> bool:
        """Whether a rollout counts single pods, even those of a gang."""
        return not self.updates_in_place and self.grouped_by is not GroupedBy.SPEC

    @property
    def has_content(self) -> bool:
        """Whether more than its metadata is read."""
        return bool(self.grouped_by is GroupedBy.SPEC or self.spec_fields or self.status_fields)


Kinds = tuple[OwnerKind, ...]


class UngroupableError(ValueError):
    """A workload from which no PodGroup follows; the text says why."""


class GangShape(msgspec.Struct, frozen=True):
    """A gang at its start. `minimum` counts pods, or direct subgroups if there are any; None is all of those."""

    minimum: int | None = None
    subgroups: tuple[SubGroup, ...] = ()
    segments: Segments | None = None
    constraint: TopologyConstraint = NO_CONSTRAINT
    description: Description = NO_DESCRIPTION


class ShapeInput(NamedTuple):
    """A workload, the terms of it and its owners, and the pods that the group has so far."""

    workload: CustomWorkload
    terms: OwnerTerms
    pods: Sequence[Pod] = ()
    gang: str = ""
    """As in `MemberPlace`."""
    owners: Sequence[CustomWorkload] = ()
    """Those above the workload, the lowest first."""
    parts: Sequence[CustomWorkload] = ()
    """The workloads below it that its gang is made of, and their other revisions."""


class Run(NamedTuple):
    """The start of a workload that a pod belongs to. The greatest one among the members is the current one."""

    is_leader: bool = False
    attempt: int = -1
    """The number of restarts before it; -1 if not known."""
    revision: str = ""
    size: int = 0
    """How many pods the gang had to have when the pod was created; 0 if not known."""

    def is_before(self, current: Run) -> bool:
        """Whether its pods are left over, and about to be deleted."""
        if current.is_leader and self.revision and current.revision:
            return self.revision != current.revision
        return 0 <= self.attempt < current.attempt


class MemberPlace(NamedTuple):
    """Where in its workload a pod, or a Job, belongs."""

    subgroup: str = ""
    part: str = ""
    ordinal: int = 0
    """Among the pods of the subgroup."""
    replica: str = ""
    """The indivisible set that it belongs to, if its part has such."""
    is_first: bool = False
    """Whether it is the pod that an exclusive subgroup begins with."""
    run: Run = Run()
    gang: str = ""
    """Tells the gangs of one workload apart."""


class RolePlace(NamedTuple):
    """The place that a pod has among the first replicas of a service's roles, if its replica is one of them."""

    owner: OwnerReference
    place: MemberPlace
    role: str
    is_first: bool | None
    """None if its replicas have no numbers, so that the scheduler chooses one."""


class ServiceKey(NamedTuple):
    """Identifies a service by the workload that stays the same through a rollout."""

    namespace: str
    kind: str
    name: str


class Replica(NamedTuple):
    """Pods that take requests without the other replicas. `revision` tells the old ones of a rollout from the new."""

    service: ServiceKey
    name: str
    revision: str = ""
    is_extra: bool = False
    """Whether its group is beyond the replicas that the workload wants, or has been."""
    whole_serves: bool = False
    """Whether the replica `WHOLE` takes requests without any other."""

    @property
    def cohort(self) -> tuple[str, bool]:
        """What replicas have in common that a rollout keeps or removes together."""
        return self.revision, self.is_extra


class TrafficShare(Enum):
    """How many requests a replica's revision gets."""

    WHEN_READY = auto()
    """No route decides that."""
    UNKNOWN = auto()
    MOST = auto()
    LESS = auto()


class ReplicaInput(NamedTuple):
    """A pod that serves, with the owner that decides about its group."""

    meta: ObjectMeta
    owner: ServiceKey
    place: MemberPlace
    description: Description
    group: str
    minimum: int
    """The pods that its group needs."""


class WorkloadFamily:
    """The rules for one family of workloads. The defaults are those of an owner of which nothing is known."""

    kinds: Kinds = ()
    works_below_minimum: ClassVar[bool] = False
    """Whether a gang of the family that serves has many replicas, which do not need each other."""
    head: ClassVar[str] = ""
    """The subgroup that all those replicas need."""
    label: ClassVar[str] = ""
    """Marks the pods of a family that their owners do not give away."""
    vital: ClassVar[Mapping[str, frozenset[str]]] = {}
    """By label, the values that mark a pod which its workload cannot lose."""
    application_label: ClassVar[str] = ""
    """Has one value on a vital pod and on the pods that it asks for once it runs."""
    lifetimes: ClassVar[dict[tuple[str, str], Lifetime]] = {}
    """By group and kind of owner. Those of its `kinds` that are left out are jobs."""
    replica_labels: ClassVar[tuple[str, str]] = "", ""
    """The label that all pods of a service share, and the one that tells its replicas of several pods apart."""
    service_marks: ClassVar[dict[str, str]] = {}
    """Labels of which each marks a service that has no owner."""
    cleanup_marks: ClassVar[dict[str, str]] = {}
    """Labels of which each marks a pod that runs after its workload, with the other labels of a member."""

    def describe(self, given: ShapeInput) -> GangShape:
        """Return the gang of a workload. Raises `UngroupableError`."""
        return annotated_shape(given.terms)

    def resized(self, description: Description, size: int) -> GangShape | None:  # noqa: ARG002 - a default
        """Return the gang for pods that were created with this size; None if the spec of the group holds."""
        return None

    def segments_of_kai(self, spec: PodGroupSpec) -> Segments | None:  # noqa: ARG002 - a default
        """Return the segments of a group that KAI has written. It labels pods with theirs, but not our new ones."""
        return None

    def place(self, meta: ObjectMeta, terms: OwnerTerms) -> MemberPlace | None:  # noqa: ARG002 - a default
        """Return the place of a pod, None if it is no member of the gang."""
        return MemberPlace(run=Run(size=whole_number(terms.minimum)))

    def place_of_job(self, meta: ObjectMeta) -> MemberPlace | None:  # noqa: ARG002 - a default
        """Return the place of the pods of a Job that the workload controls, None if they are no members."""
        return None

    def replica(self, given: ReplicaInput) -> tuple[Replica, int]:
        """Return the replica of a pod that serves, and how many pods that needs: its gang, or else the pod alone."""
        revision = next(filter(None, map(given.meta.labels.get, _REVISION_LABELS)), "")
        return Replica(given.owner, given.group if given.minimum > 1 else given.meta.name, revision), given.minimum

    def gang_owner(self, meta: ObjectMeta) -> OwnerReference | None:  # noqa: ARG002 - a default
        """Return the object that describes the gang of a pod with the family's `label`."""
        return None

    def role_place(self, meta: ObjectMeta) -> RolePlace | None:  # noqa: ARG002 - a default
        """Return what a pod with the family's `label` has to do with the first replicas of its service."""
        return None

    def rolled_out_as(self, meta: ObjectMeta) -> OwnerKind | None:  # noqa: ARG002 - a default
        """Return the kind whose rules a rollout of the pod follows, if that is not the kind that groups it."""
        return None

    def application(self, pod: Pod, terms: OwnerTerms) -> str:  # noqa: ARG002 - a default
        """Return the name of the job, which is no gang, of a pod with the family's `label`."""
        return ""

    def replacement(self, pod: Pod) -> Replacement | None:  # noqa: ARG002 - a default
        """Return what follows the eviction of a pod with the family's `label`; None if its controller decides."""
        return None

    def parent(self, meta: ObjectMeta) -> OwnerReference | None:  # noqa: ARG002 - a default
        """Return the owner to go on with, for an object whose controller is not watched."""
        return None

    def above_controller(self, meta: ObjectMeta) -> OwnerReference | None:  # noqa: ARG002 - a default
        """Return a higher owner that a pod's labels name. A restart may have deleted the pod's controller."""
        return None

    def later_pod(self, template: MemberTemplate, leader: Pod, leaf: str, description: Description) -> MemberTemplate:  # noqa: ARG002 - a default
        """Return the template of a later member with what the controller and its webhooks add."""
        return template

    def later_controller(self, leader: Pod, leaf: str, description: Description) -> str:  # noqa: ARG002 - a default
        """Return the `Kind/name` of the controller that will create a later member; empty if that is not known."""
        return ""


def services(group: str, *kinds: str) -> dict[tuple[str, str], Lifetime]:
    """Return the `lifetimes` of kinds whose pods run until they are deleted."""
    return {(group, kind): Lifetime.SERVICE for kind in kinds}


def annotated_shape(terms: OwnerTerms) -> GangShape:
    """Return the shape that annotations give to any other owner. Raises `UngroupableError`."""
    return GangShape(annotated(terms.minimum, MIN_MEMBER_ANNOTATION if terms.min_member else MIN_SCALE_ANNOTATION, 1))


def subgroup_name(text: str) -> str:
    """Return the name of a role or replica type as a subgroup may be called."""
    return _NOT_IN_NAMES.sub("-", text.lower()).strip("-")


def whole_number(text: str, default: int = 0) -> int:
    """Return the number in a label or an annotation, or the default if it is none."""
    return int(text) if text.isdecimal() and len(text) <= MOST_DIGITS else default


def annotated(text: str, key: str, default: int) -> int:
    """Return the number in an annotation that a user has written. Raises `UngroupableError`."""
    if text and whole_number(text, -1) < 0:
        raise UngroupableError(f'the annotation {key} must be a whole number, not "{text[:40]}"')
    return whole_number(text, default)


def limited(subgroups: int) -> int:
    """Return the number of subgroups. Raises `UngroupableError` if they are too many."""
    if subgroups > MOST_SUBGROUPS:
        raise UngroupableError(f"{subgroups} subgroups would be needed, and the limit is {MOST_SUBGROUPS}")
    return subgroups


def constraint_of(terms: OwnerTerms, *templates: ObjectMeta) -> TopologyConstraint:
    """Return the constraint that the templates of a part ask for; the outer one comes first, and wins."""
    found = OwnerTerms(topology=terms.topology)
    for meta in reversed(templates):
        found = OwnerTerms.of(meta).over(found)
    return found.constraint


def requiring(constraint: TopologyConstraint, level: str) -> TopologyConstraint:
    """Return the constraint with a level that `spec.scheduling` requires, if any. Raises `UngroupableError`."""
    if not level:
        return constraint
    if constraint.required_topology_level not in {"", level}:
        levels = f'"{level[:100]}", and an annotation "{constraint.required_topology_level[:100]}"'
        raise UngroupableError(f"for the same pods, spec.scheduling requires the level {levels}; remove one")
    return replace(constraint, required_topology_level=level)


def segmentation(template: ObjectMeta, terms: OwnerTerms) -> tuple[int, TopologyConstraint]:
    """Return the size of segments, 0 for none, and the constraint of each. Raises `UngroupableError`."""
    own = OwnerTerms.of(template).over(terms)
    constraint = TopologyConstraint(own.topology, own.segment_required_level, own.segment_preferred_level)
    size = annotated(own.segment_size, "kai.scheduler/segment-size", 0)
    return size, constraint if constraint.is_set else NO_CONSTRAINT


def carried(template: MemberTemplate) -> MemberTemplate | None:
    """Return what a description keeps of a template; None if it says nothing about its pods."""
    pod = Pod(template.metadata, template.spec)
    if isinstance(request := fraction_request(pod), FractionRequest):
        # Annotations are not kept, so the claim that admission makes of them is.
        pod = with_fraction_claim(pod, request)
    return MemberTemplate(ObjectMeta(labels=template.metadata.labels), pod.spec) if pod.spec.containers else None


def is_for_kueue(meta: ObjectMeta) -> bool:
    """Whether Kueue has admitted a pod or template, or is going to decide on that."""
    return not meta.labels.keys().isdisjoint((POD_SET_LABEL, QUEUE_NAME_LABEL, MANAGED_LABEL))


def has_ended(workload: CustomWorkload, *conditions: str) -> bool:
    """Whether one of these conditions of the workload is true."""
    return any(one.type in conditions and one.status == "True" for one in workload.status.conditions)


def may_have_grown(workload: CustomWorkload, *, is_elastic: bool) -> bool:
    """Whether the workload may have been scaled. If its generation is not known, only an elastic one may."""
    generation = workload.metadata.generation
    return generation > 1 if generation else is_elastic
