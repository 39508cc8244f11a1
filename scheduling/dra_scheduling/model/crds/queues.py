"""Queues (scheduling.run.ai/v2, with KAI's fields) and the record of their past usage."""

from math import copysign

from dra_scheduling.model.base import ClusterScopedObject, Value
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.slices import DeviceSelector
from kube_cel.quantity import Quantity

DEVICE_QUOTAS_ANNOTATION = "dra-scheduler.dev/device-quotas"
"""`spec.deviceResources` as JSON, for clusters where KAI's own CRD prunes the field."""
UNMATCHED_MODELS = "unmatched-models"
"""On the earlier Queue in a hold: the device resources whose definition there stays in force, one a line."""
DEFINITION = "definition "
"""Begins the name of a Queue in a hold that only has such a definition. No real name has a space."""
NO_LIMIT = -1.0
USAGE_NAME = "default"
"""The name of the one QueueUsage that is read."""
NO_STOP, HOLD, HOLD_AND_DRAIN = "None", "Hold", "HoldAndDrain"
STOP_POLICIES = (NO_STOP, HOLD, HOLD_AND_DRAIN)
BY_NAMESPACE, BY_LABEL = "Namespace", "Label"


OMITTED = -0.0
"""An omitted number. Programs read it as 0, and its sign tells it from a written 0."""


def is_omitted(number: float) -> bool:
    """Whether the number is `OMITTED`."""
    return number == 0 and copysign(1, number) < 0


class QueueResource(Value, frozen=True):
    """A queue's terms for one resource. -1 is unlimited."""

    quota: float = OMITTED
    limit: float = OMITTED
    over_quota_weight: float = OMITTED


class QueueResources(Value, frozen=True):
    """KAI's resources: `cpu` in millicores, `memory` in units of 10^6 bytes, `gpu` in devices."""

    cpu: QueueResource | None = None
    memory: QueueResource | None = None
    gpu: QueueResource | None = None


class DeviceQuota(Value, frozen=True):
    """A queue's terms for a device resource, in devices. One with classes or selectors also defines it."""

    name: str
    device_classes: tuple[str, ...] = ()
    capacity: str = ""
    counter: str = ""
    quota: float = OMITTED
    limit: float = NO_LIMIT
    over_quota_weight: float = 1.0
    node_selector: dict[str, str] = {}
    selectors: tuple[DeviceSelector, ...] = ()


class FairSharing(Value, frozen=True):
    """Who takes turns within a queue: namespaces, or the values of a `label` of the pods."""

    by: str = ""
    label: str = ""


class QueueSpec(Value, frozen=True):
    """A queue's place in the tree and its terms. The times are Go durations; empty inherits."""

    display_name: str = ""
    parent_queue: str = ""
    priority: int = 100
    preempt_min_runtime: str = ""
    reclaim_min_runtime: str = ""
    resources: QueueResources | None = None
    device_resources: tuple[DeviceQuota, ...] = ()
    stop_policy: str = ""
    fair_sharing: FairSharing | None = None
    default_run_time: str = ""
    max_run_time: str = ""
    consolidation_min_runtime: str = ""
    max_idle_time: str = ""


class ShownGPUs(Value, frozen=True):
    """A queue's GPUs as rounded decimals, for the columns of kubectl: a quantity would read `13494140625n`."""

    fair_share: str = ""
    allocated: str = ""
    requested: str = ""
    setting: str = ""
    """The scheduler's `DRA_GPU`, unless that is the default."""
    quota: str = ""
    limit: str = ""
    models: str = ""
    """The quotas by model, such as `a100=4,h100=8`."""


class UserUsage(Value, frozen=True):
    """What the users of a queue lately held: a decaying average by user and resource, in cores, bytes or devices."""

    last_update_time: str = ""
    average: dict[str, dict[str, float]] = {}


class StoredQuotaWait(Value, frozen=True):
    """The job of the condition `WaitingWithinQuota`, and what is in its way. The cause is that condition's reason."""

    job: str = ""
    detail: str = ""
    case: str = ""
    pods: tuple[str, ...] = ()
    protected_until: str = ""


class QueueStatus(Value, frozen=True):
    """The figures of a queue together with its descendants, by resource."""

    child_queues: tuple[str, ...] = ()
    allocated: dict[str, Quantity] = {}
    allocated_non_preemptible: dict[str, Quantity] = {}
    requested: dict[str, Quantity] = {}
    fair_share: dict[str, Quantity] = {}
    conditions: tuple[Condition, ...] = ()
    gpus: ShownGPUs | None = None
    users: UserUsage | None = None
    within_quota: StoredQuotaWait | None = None


class Queue(ClusterScopedObject, frozen=True):
    """A tenant's part of the cluster."""

    spec: QueueSpec = QueueSpec()
    status: QueueStatus = QueueStatus()


class QueueUsageSpec(Value, frozen=True):
    """How fast past usage decays, how often it is written (Go durations), and how much it counts (KAI's k)."""

    half_life: str = "24h"
    interval: str = "1m"
    k_value: float = 1.0


class QueueUsageStatus(Value, frozen=True):
    """Decayed sums by resource, in units times seconds: of the cluster's capacity, and of each queue's allocation."""

    last_update_time: str = ""
    capacity: dict[str, float] = {}
    queues: dict[str, dict[str, float]] = {}


class QueueUsage(ClusterScopedObject, frozen=True):
    """The usage record. Time-based fair share is on while it exists."""

    spec: QueueUsageSpec = QueueUsageSpec()
    status: QueueUsageStatus = QueueUsageStatus()
