"""Objects by kind and name."""

from typing import NamedTuple

from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.workloads import (
    BatchJob,
    DaemonSet,
    Deployment,
    ReplicaSet,
    ReplicationController,
    StatefulSet,
)
from dra_scheduling.wire import KubernetesObject, key_of

CONTROLLERS = (BatchJob, DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet)
"""The kinds that the scheduler reads and that also create pods."""


class ManifestSubject(NamedTuple):
    """An object of the input by kind and name."""

    kind: str
    key: ObjectKey

    def __str__(self) -> str:
        return f"{self.kind} {self.key}"


def subject_of(value: KubernetesObject) -> ManifestSubject:
    """Return kind and name of an object."""
    return ManifestSubject(KIND_NAMES[type(value)], key_of(value))
