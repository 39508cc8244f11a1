"""Shards: the parts of a cluster that one label divides it into, each with a scheduler of its own.

The label and the meaning of its absence are those of KAI's node pools.
"""

from collections.abc import Mapping

from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.queues import USAGE_NAME
from dra_scheduling.model.pods import Node, Pod

SHARD_LABEL = "kai.scheduler/node-pool"
DEFAULT_SHARD = "default"
"""The shard of everything without the label."""
SHARD_NAME = r"^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$"
"""It is part of the names of Leases and Deployments."""
WRITER_LABEL = "dra-scheduler.dev/shard"
"""On a HoldSet, the shard that wrote it."""
FILLED_BY = "dra-scheduler.dev/filled-by"
"""On a node, the annotation with the only shard that may give out its room. It is empty between two shards."""
OWN_USAGE, INHERITED = "dra-scheduler.dev/own-usage", "dra-scheduler.dev/inherited"
"""Annotations that exist only in memory: on the shard's QueueUsage, and on a HoldSet that another shard wrote."""
LABELLED_ELSEWHERE = "dra-scheduler.dev/labelled-elsewhere"
"""In memory, the annotation of a pod that is the shard's only by its Queue. The new pods of its job are another's."""
BY_LABEL = (Node, NodeClaim)
"""The kinds that the API server can select for a shard."""
OF_SHARD = " of shard "
"""In memory, a pod of another shard has this and that shard's name behind the name of its scheduler."""
NO_LEADER = "ShardHasNoLeader"
"""The reason on a pod whose shard nobody schedules."""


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

    def may_fill(self, node: Node) -> bool:
        """Whether a node with the shard's label has been handed over to it, or no shard has filled it yet."""
        return node.metadata.annotations.get(FILLED_BY, self.name) == self.name


def scheduler_of(pod: Pod) -> str:
    """Return the scheduler's name that the API server has for a pod, whichever shard has seen it."""
    return pod.spec.scheduler_name.partition(OF_SHARD)[0]
