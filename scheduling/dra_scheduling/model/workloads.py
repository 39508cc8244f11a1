"""Services and the controllers of pods. Selectors are read for default topology spread, metadata for grouping."""

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.node_selectors import LabelSelector


class LabelSetSpec(Value, frozen=True):
    """A spec that selects pods by a set of labels."""

    selector: dict[str, str] = {}


class LabelSelectorSpec(Value, frozen=True):
    """A spec that selects pods by a label selector."""

    selector: LabelSelector = LabelSelector()


class Service(Value, frozen=True):
    """A Service (v1)."""

    metadata: ObjectMeta
    spec: LabelSetSpec = LabelSetSpec()


class ReplicationController(Value, frozen=True):
    """A ReplicationController (v1)."""

    metadata: ObjectMeta
    spec: LabelSetSpec = LabelSetSpec()


class ReplicaSet(Value, frozen=True):
    """A ReplicaSet (apps/v1)."""

    metadata: ObjectMeta
    spec: LabelSelectorSpec = LabelSelectorSpec()


class StatefulSet(Value, frozen=True):
    """A StatefulSet (apps/v1)."""

    metadata: ObjectMeta
    spec: LabelSelectorSpec = LabelSelectorSpec()


class Deployment(Value, frozen=True):
    """A Deployment (apps/v1)."""

    metadata: ObjectMeta


class BatchJob(Value, frozen=True):
    """A Job (batch/v1)."""

    metadata: ObjectMeta


class CronJob(Value, frozen=True):
    """A CronJob (batch/v1)."""

    metadata: ObjectMeta


MetadataObject = Deployment | BatchJob | CronJob
OwnerObject = MetadataObject | ReplicaSet | StatefulSet
SelectingObject = Service | ReplicationController | ReplicaSet | StatefulSet
