"""Shards: the parts of a cluster that one label divides it into, each with a scheduler of its own.

The label and the meaning of its absence are those of KAI's node pools. The scheduling loop knows nothing of shards: it
is shown no nodes of the others, and their pods as those of another scheduler.
"""

from collections.abc import Iterable, Mapping
from typing import TypeVar

from msgspec.structs import replace

from dra_scheduling.model.base import Value
from dra_scheduling.model.holds import HoldSet
from dra_scheduling.model.kept_queue import kept_queue
from dra_scheduling.model.kinds import KubernetesObject
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroup
from dra_scheduling.model.nodeclaims import NodeClaim
from dra_scheduling.model.nodepools import NodePool
from dra_scheduling.model.podgroups import POD_GROUP_ANNOTATION, PodGroup
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.queues import USAGE_NAME, Queue, QueueUsage

SHARD_LABEL = "kai.scheduler/node-pool"
DEFAULT_SHARD = "default"
"""The shard of everything without the label."""
SHARD_NAME = r"^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$"
"""It is part of the names of Leases and Deployments."""
WRITER_LABEL = "dra-scheduler.dev/shard"
"""On a HoldSet, the shard that wrote it."""
OWN_USAGE, INHERITED = "dra-scheduler.dev/own-usage", "dra-scheduler.dev/inherited"
"""Annotations that exist only in memory: on the shard's QueueUsage, and on a HoldSet that another shard wrote."""
BY_LABEL = (Node, NodeClaim)
"""The kinds that the API server can select for a shard."""
_OF_SHARD = " of shard "

Marked = TypeVar("Marked", QueueUsage, HoldSet)


class Shard(Value, frozen=True):
    """One shard, and the key of the label that names it."""

    name: str
    label: str = SHARD_LABEL

    @property
    def is_default(self) -> bool:
        """Whether it has the objects without the label."""
        return self.name == DEFAULT_SHARD

    @property
    def selector(self) -> str:
        """Its label selector."""
        return f"!{self.label}" if self.is_default else f"{self.label}={self.name}"

    @property
    def record_name(self) -> str:
        """The name of its QueueUsage and its DeviceUsage."""
        return USAGE_NAME if self.is_default else f"shard-{self.name}"

    def named_in(self, labels: Mapping[str, str]) -> str:
        """Return the shard that these labels name. A value that no selector of a shard can match is in quotes."""
        value = labels.get(self.label)
        return DEFAULT_SHARD if value is None else f'"{value}"' if value in {"", DEFAULT_SHARD} else value

    def has(self, labels: Mapping[str, str]) -> bool:
        """Whether these labels name this shard."""
        return self.named_in(labels) == self.name


class ShardScope:
    """What one shard's scheduler is shown. It follows the labels of PodGroups and Queues, which pods depend on."""

    def __init__(self, shard: Shard, scheduler_names: frozenset[str], objects: Iterable[KubernetesObject] = ()) -> None:
        self.shard = shard
        self._names = scheduler_names
        self._groups: dict[str, str] = {}
        """The shards of the groups that have the label, by `group_id`."""
        self._other_queues: dict[str, str] = {}
        for value in objects:
            self.follow(value)

    def follow(self, value: KubernetesObject, *, is_gone: bool = False) -> bool:
        """Take note of an object; return whether the pods of this group or queue are to be judged again."""
        labels = value.metadata.labels
        if isinstance(value, Queue):
            known, key, counts = self._other_queues, value.name, not self.shard.has(labels)
        elif isinstance(value, PodGroup | KubernetesPodGroup):
            known, key, counts = self._groups, id_of_group(value), self.shard.label in labels
        else:
            return False
        before = known.pop(key, None)
        if counts and not is_gone:
            known[key] = self.shard.named_in(labels)
        return known.get(key) != before

    def schedules(self, scheduler_name: str) -> bool:
        """Whether the shards schedule pods with this name in their spec."""
        return scheduler_name in self._names

    def may_have_pods_of(self, group: str) -> bool:
        """Whether the group has this shard's label, or none."""
        return self._groups.get(group, self.shard.name) == self.shard.name

    def shard_by(self, labels: Mapping[str, str], group: str) -> str:
        """Return the shard of a pod with these labels that names this group. The group's label wins."""
        return self._groups.get(group) or self.shard.named_in(labels)

    def shard_of(self, pod: Pod) -> str:
        """Return the shard that schedules the pod."""
        return self.shard_by(pod.metadata.labels, group_of(pod))

    def seen(self, value: KubernetesObject) -> KubernetesObject | None:
        """Return the object as the shard's scheduler is to see it, None if not at all."""
        match value:
            case Pod():
                return self._seen_pod(value)
            case Node() | NodeClaim() | Queue():
                return value if self.shard.has(value.metadata.labels) else None
            case NodePool():
                return value if self.shard.has(value.spec.template.metadata.labels) else None
            case QueueUsage():
                return _marked(value, OWN_USAGE) if value.metadata.name == self.shard.record_name else None
            case HoldSet() if value.metadata.labels.get(WRITER_LABEL) != self.shard.name:
                return _marked(value, INHERITED)
            case _:
                return value

    def _seen_pod(self, pod: Pod) -> Pod:
        name = scheduler_of(pod)
        if name not in self._names:
            return pod
        owner = self.shard_of(pod)
        if owner == self.shard.name and pod.spec.node_name:
            # Here its queue would count as deleted, and any other queue could evict it.
            owner = self._other_queues.get(kept_queue(pod), owner)
        shown = name if owner == self.shard.name else f"{name}{_OF_SHARD}{owner}"
        return pod if shown == pod.spec.scheduler_name else replace(pod, spec=replace(pod.spec, scheduler_name=shown))


def scheduler_of(pod: Pod) -> str:
    """Return the scheduler's name that the API server has for a pod, whichever shard has seen it."""
    return pod.spec.scheduler_name.partition(_OF_SHARD)[0]


def group_id(namespace: str, annotated: str | None, of_kubernetes: str | None) -> str:
    """Return one text for the group that a pod names in its annotation, or else in its spec; empty for none."""
    if annotated:
        return f"{namespace}/{annotated}"
    return f"{namespace}//{of_kubernetes}" if of_kubernetes else ""


def group_of(pod: Pod) -> str:
    """Return the `group_id` of the group that the pod names."""
    meta = pod.metadata
    return group_id(
        meta.namespace, meta.annotations.get(POD_GROUP_ANNOTATION), pod.spec.scheduling_group.pod_group_name
    )


def id_of_group(group: PodGroup | KubernetesPodGroup) -> str:
    """Return the `group_id` by which pods name the group."""
    meta = group.metadata
    return group_id(meta.namespace, meta.name if isinstance(group, PodGroup) else "", meta.name)


def _marked(value: Marked, annotation: str) -> Marked:
    return replace(value, metadata=replace(value.metadata, annotations={**value.metadata.annotations, annotation: ""}))
