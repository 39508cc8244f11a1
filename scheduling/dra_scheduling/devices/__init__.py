"""Pools of published devices, kept up to date slice by slice, and what one node sees of them."""

from dra_scheduling.devices.indexed_slice import NodePlace, Reach
from dra_scheduling.devices.node_view import PoolOnNode, PoolProblem
from dra_scheduling.devices.pool_index import PoolIndex
from dra_scheduling.devices.pool_validity import INCOMPLETE, INVALID

__all__ = [
    "INCOMPLETE",
    "INVALID",
    "NodePlace",
    "PoolIndex",
    "PoolOnNode",
    "PoolProblem",
    "Reach",
]
