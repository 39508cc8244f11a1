"""The table of owner kinds: how their pods are grouped. Minimums are in `grouping/gang_shapes`."""

from collections.abc import Iterable, Mapping
from enum import Enum, auto

import msgspec

from dra_scheduling.model.base import OwnerReference

TRAIN, BUILD, INFERENCE = "train", "build", "inference"
REPLICA_TYPE, REPLICA_INDEX = "training.kubeflow.org/replica-type", "training.kubeflow.org/replica-index"
JOB_ROLE = "training.kubeflow.org/job-role"
REPLICATED_JOB, JOB_INDEX = "jobset.sigs.k8s.io/replicatedjob-name", "jobset.sigs.k8s.io/job-index"
LWS_NAME = "leaderworkerset.sigs.k8s.io/name"
LWS_GROUP, LWS_WORKER = "leaderworkerset.sigs.k8s.io/group-index", "leaderworkerset.sigs.k8s.io/worker-index"
RAY_GROUP = "ray.io/group"
POD_GANG, POD_CLIQUE = "grove.io/podgang", "grove.io/podclique"
KNATIVE_SERVICE_LABEL = "serving.knative.dev/service"
SPARK_APPLICATION = "spark-app-selector"


class GroupedBy(Enum):
    """What a job is, for the pods of one kind of owner."""

    POD = auto()
    """Each pod, unless an annotation asks for a gang."""
    OWNER = auto()
    """All pods of the owner, with a minimum of 1 unless an annotation asks for a gang."""
    SPEC = auto()
    """A gang that the owner's spec describes. Its pods wait for the PodGroup."""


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


UNKNOWN_OWNER = OwnerKind("", "")
DEPLOYMENT = OwnerKind("apps", "Deployment", GroupedBy.POD, priority_class=INFERENCE)
GROVE_GANG = OwnerKind("scheduler.grove.io", "PodGang", GroupedBy.SPEC, "podgangs", ("v1alpha1",))
KNATIVE_SERVICE = OwnerKind(
    "serving.knative.dev", "Service", GroupedBy.POD, "services", ("v1",), INFERENCE, is_relayed=True
)
OWNER_KINDS = (
    DEPLOYMENT,
    OwnerKind("apps", "DaemonSet", GroupedBy.POD),
    OwnerKind("", "Node", GroupedBy.POD),
    OwnerKind("jobset.x-k8s.io", "JobSet", GroupedBy.SPEC, "jobsets", ("v1alpha2",)),
    OwnerKind("trainer.kubeflow.org", "TrainJob", GroupedBy.OWNER, "trainjobs", ("v1alpha1",)),
    OwnerKind("leaderworkerset.x-k8s.io", "LeaderWorkerSet", GroupedBy.SPEC, "leaderworkersets"),
    OwnerKind("ray.io", "RayCluster", GroupedBy.SPEC, "rayclusters"),
    OwnerKind("ray.io", "RayJob", GroupedBy.POD, "rayjobs", is_relayed=True),
    OwnerKind("ray.io", "RayService", GroupedBy.OWNER, "rayservices"),
    OwnerKind("kubeflow.org", "PyTorchJob", GroupedBy.SPEC, "pytorchjobs"),
    OwnerKind("kubeflow.org", "MPIJob", GroupedBy.SPEC, "mpijobs", ("v2beta1", "v1")),
    OwnerKind("kubeflow.org", "TFJob", GroupedBy.SPEC, "tfjobs"),
    OwnerKind("kubeflow.org", "XGBoostJob", GroupedBy.SPEC, "xgboostjobs"),
    OwnerKind("kubeflow.org", "JAXJob", GroupedBy.SPEC, "jaxjobs"),
    OwnerKind("kubeflow.org", "Notebook", priority_class=BUILD),
    OwnerKind("argoproj.io", "Workflow", GroupedBy.POD, "workflows", ("v1alpha1",), is_relayed=True),
    OwnerKind("serving.knative.dev", "Revision", GroupedBy.POD, priority_class=INFERENCE),
    KNATIVE_SERVICE,
    OwnerKind("serving.kserve.io", "InferenceService", GroupedBy.POD, priority_class=INFERENCE),
    OwnerKind(
        "serving.kserve.io",
        "LLMInferenceService",
        GroupedBy.POD,
        "llminferenceservices",
        ("v1alpha2", "v1alpha1"),
        INFERENCE,
        is_relayed=True,
    ),
    OwnerKind("grove.io", "PodCliqueSet", GroupedBy.OWNER, "podcliquesets", ("v1alpha1",)),
    GROVE_GANG,
)
"""Job, CronJob, ReplicaSet and StatefulSet need no entry: they are grouped like an unknown kind."""
WATCHED_OWNERS = tuple(one for one in OWNER_KINDS if one.plural)
FURTHER_KIND = r"^[A-Za-z0-9]+=[a-z0-9-]+(\.[a-z0-9-]+)+/[a-z0-9]+/[a-z0-9-]+$"
"""Kind=group/version/plural, of a custom kind."""
_BY_NAME: Mapping[tuple[str, str], OwnerKind] = {(one.group, one.kind): one for one in OWNER_KINDS}


def group_and_kind(owner: OwnerReference) -> tuple[str, str]:
    """Return what identifies the kind of an owner in all of its versions."""
    return owner.api_version.rpartition("/")[0], owner.kind


def owner_kind(owner: OwnerReference) -> OwnerKind:
    """Return the entry for an owner, `UNKNOWN_OWNER` if there is none."""
    return _BY_NAME.get(group_and_kind(owner), UNKNOWN_OWNER)


def watched_owners(further: Iterable[str]) -> tuple[OwnerKind, ...]:
    """Return the kinds that the role `podgroups` watches; each of the `further` ones matches `FURTHER_KIND`."""
    found = {(one.group, one.kind): one for one in WATCHED_OWNERS}
    for text in sorted(further):
        kind, group, version, plural = text.replace("=", "/").split("/")
        found.setdefault((group, kind), OwnerKind(group, kind, plural=plural, versions=(version,), is_relayed=True))
    return tuple(found.values())


def default_class(owners: tuple[OwnerReference, ...]) -> str:
    """Return the PriorityClass of pods with these owners, for the case that they name none and it exists."""
    return next((name for one in owners if (name := owner_kind(one).priority_class) != TRAIN), TRAIN)
