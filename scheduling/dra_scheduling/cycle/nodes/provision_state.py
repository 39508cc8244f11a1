"""What the provisioner remembers besides the cluster."""

import msgspec

from dra_scheduling.cycle.decisions import NodeClaimOrder
from dra_scheduling.cycle.nodes.batch_window import BatchState
from dra_scheduling.cycle.nodes.nodeclaim_tracker import TrackerState
from dra_scheduling.cycle.nodes.plan_refusals import KeptRefusal
from dra_scheduling.cycle.nodes.terminating_pods import TerminatingState
from dra_scheduling.jobs.gang_nodes import NodeHold
from dra_scheduling.model.base import Value


class ProvisionState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    batch: BatchState = BatchState()
    tracker: TrackerState = TrackerState()
    terminating: TerminatingState = TerminatingState()
    backoff: dict[str, tuple[float, ...]] = msgspec.field(default_factory=dict)
    refusals: dict[str, KeptRefusal] = msgspec.field(default_factory=dict)
    waiting_for_node: tuple[str, ...] = ()
    chosen_nodes: dict[str, str] = msgspec.field(default_factory=dict)
    victim_pauses: dict[str, float] = msgspec.field(default_factory=dict)
    left_since: dict[str, float] = msgspec.field(default_factory=dict)
    orders: tuple[NodeClaimOrder, ...] = ()
    holds: dict[str, NodeHold] = msgspec.field(default_factory=dict)
