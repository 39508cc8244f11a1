"""Where a node came from. A failure there may be that of its whole NodePool or instance type."""

from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.state.node_state import NodeState

MOST_POOLS_IN_A_ROW = 3
"""A pod that has failed in so many NodePools is likely to be the cause itself."""


class MachineSource(Value, frozen=True, order=True):
    """A node's NodePool and instance type."""

    pool: str
    instance_type: str = ""


def source_of(state: NodeState | None) -> MachineSource | None:
    """Return None for a node that is unknown, or no NodePool's."""
    labels = state.node.metadata.labels if state is not None else {}
    pool = labels.get(NODE_POOL_LABEL)
    return MachineSource(pool, labels.get(INSTANCE_TYPE_LABEL, "")) if pool else None
