"""The table of owner kinds: how their pods are grouped. Minimums are in `grouping/gang_shapes`."""

from collections.abc import Mapping
from enum import Enum, auto

import msgspec

from dra_scheduling.model.base import OwnerReference

TRAIN, BUILD, INFERENCE = "train", "build", "inference"
REPLICA_TYPE, REPLICA_INDEX = "training.kubeflow.org/replica-type", "training.kubeflow.org/replica-index"
REPLICATED_JOB, JOB_INDEX = "jobset.sigs.k8s.io/replicatedjob-name", "jobset.sigs.k8s.io/job-index"
LWS_NAME = "leaderworkerset.sigs.k8s.io/name"
LWS_GROUP, LWS_WORKER = "leaderworkerset.sigs.k8s.io/group-index", "leaderworkerset.sigs.k8s.io/worker-index"
RAY_GROUP = "ray.io/group"
POD_GANG, POD_CLIQUE = "grove.io/podgang", "grove.io/podclique"
SPARK_APPLICATION = "spark-app-selector"


class GroupedBy(Enum):
    """What a job is, for the pods of one kind of owner."""

    POD = auto()
    """Each pod, unless an annotation asks for a gang."""
    OWNER = auto()
    """All pods of the owner, with a minimum of 1 unless an annotation asks for a gang."""
    SPEC = auto()
    """A gang that the owner's spec describes. Its pods wait for the PodGroup."""
    LABELS = auto()
    """Each pod. But the scheduler cannot see this owner's labels: if it has some, a PodGroup carries them."""


class OwnerKind(msgspec.Struct, frozen=True):
    """One kind of owner. The role `podgroups` watches those with a `plural`, in the first version that is served."""

    group: str
    kind: str
    grouped_by: GroupedBy = GroupedBy.OWNER
    plural: str = ""
    versions: tuple[str, ...] = ("v1",)
    priority_class: str = TRAIN


UNKNOWN_OWNER = OwnerKind("", "")
DEPLOYMENT = OwnerKind("apps", "Deployment", GroupedBy.POD, priority_class=INFERENCE)
GROVE_GANG = OwnerKind("scheduler.grove.io", "PodGang", GroupedBy.SPEC, "podgangs", ("v1alpha1",))
OWNER_KINDS = (
    DEPLOYMENT,
    OwnerKind("apps", "DaemonSet", GroupedBy.POD),
    OwnerKind("", "Node", GroupedBy.POD),
    OwnerKind("jobset.x-k8s.io", "JobSet", GroupedBy.SPEC, "jobsets", ("v1alpha2",)),
    OwnerKind("trainer.kubeflow.org", "TrainJob", GroupedBy.OWNER, "trainjobs", ("v1alpha1",)),
    OwnerKind("leaderworkerset.x-k8s.io", "LeaderWorkerSet", GroupedBy.SPEC, "leaderworkersets"),
    OwnerKind("ray.io", "RayCluster", GroupedBy.SPEC, "rayclusters"),
    OwnerKind("ray.io", "RayJob", GroupedBy.LABELS, "rayjobs"),
    OwnerKind("ray.io", "RayService", GroupedBy.OWNER, "rayservices"),
    OwnerKind("kubeflow.org", "PyTorchJob", GroupedBy.SPEC, "pytorchjobs"),
    OwnerKind("kubeflow.org", "MPIJob", GroupedBy.SPEC, "mpijobs", ("v2beta1", "v1")),
    OwnerKind("kubeflow.org", "TFJob", GroupedBy.SPEC, "tfjobs"),
    OwnerKind("kubeflow.org", "XGBoostJob", GroupedBy.SPEC, "xgboostjobs"),
    OwnerKind("kubeflow.org", "JAXJob", GroupedBy.SPEC, "jaxjobs"),
    OwnerKind("kubeflow.org", "Notebook", priority_class=BUILD),
    OwnerKind("argoproj.io", "Workflow", GroupedBy.LABELS, "workflows", ("v1alpha1",)),
    OwnerKind("serving.knative.dev", "Revision", GroupedBy.POD, priority_class=INFERENCE),
    OwnerKind("serving.kserve.io", "InferenceService", GroupedBy.POD, priority_class=INFERENCE),
    OwnerKind("serving.kserve.io", "LLMInferenceService", GroupedBy.POD, priority_class=INFERENCE),
    OwnerKind("grove.io", "PodCliqueSet", GroupedBy.OWNER, "podcliquesets", ("v1alpha1",)),
    GROVE_GANG,
)
"""Job, CronJob, ReplicaSet and StatefulSet need no entry: they are grouped like an unknown kind."""
WATCHED_OWNERS = tuple(one for one in OWNER_KINDS if one.plural)
_BY_NAME: Mapping[tuple[str, str], OwnerKind] = {(one.group, one.kind): one for one in OWNER_KINDS}


def owner_kind(owner: OwnerReference) -> OwnerKind:
    """Return the entry for an owner, `UNKNOWN_OWNER` if there is none."""
    return _BY_NAME.get((owner.api_version.rpartition("/")[0], owner.kind), UNKNOWN_OWNER)


def default_class(owners: tuple[OwnerReference, ...]) -> str:
    """Return the PriorityClass of pods with these owners, for the case that they name none and it exists."""
    return next((name for one in owners if (name := owner_kind(one).priority_class) != TRAIN), TRAIN)
