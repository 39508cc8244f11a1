"""Services and the controllers of pods. Only their selectors are read, for default topology spread."""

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


SelectingObject = Service | ReplicationController | ReplicaSet | StatefulSet
