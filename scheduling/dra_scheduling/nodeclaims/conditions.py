"""The conditions of a NodeClaim, and the taints, annotation and finalizers that go with its life cycle."""

from msgspec.structs import replace

from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import INITIALIZED_LABEL, Node

__all__ = ["INITIALIZED_LABEL", "OWN_GROUP"]

LAUNCHED = "Launched"
REGISTERED = "Registered"
INITIALIZED = "Initialized"
READY = "Ready"
DRAINED = "Drained"
DEVICES_AS_PROMISED = "DevicesAsPromised"
LABELS_AS_PROMISED = "LabelsAsPromised"
DRIFTED = "Drifted"
MACHINE_DRIFTED = "MachineDrifted"
"""The provider's word that it would make the machine differently now. `Drifted` follows from it."""
CONSOLIDATABLE = "Consolidatable"
DISRUPTION_REASON = "DisruptionReason"

DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt"
DO_NOT_REPAIR = "karpenter.sh/do-not-repair"
TERMINATION = "karpenter.sh/termination"
INSTANCE = "dra-scheduler.dev/instance"
"""The provider's finalizer, on NodeClaims that have a machine or are about to."""

UNREGISTERED_TAINT = Taint(key="karpenter.sh/unregistered", effect="NoExecute")
DISRUPTED_TAINT = Taint(key="karpenter.sh/disrupted", effect="NoSchedule")
UNFIT_TAINT = Taint(key="dra-scheduler.dev/unfit", effect="NoSchedule")
"""On an empty node that was given up, and that the role `nodeclaims` removes because no scheduler has."""
DRIVERS_TAINT = "dra-scheduler.dev/drivers-not-ready"
"""The key of a start-up taint that is taken off a node once its DRA drivers have published."""
DO_NOT_SYNC_TAINTS = "karpenter.sh/do-not-sync-taints"
"""A label by which a node says that it has registered with its NodeClaim's taints, so that none is to be added."""
GIVEN_UP = "dra-scheduler.dev/given-up"
"""On the node of a NodeClaim of Karpenter that has missed its deadline, and stays for its jobs. No pod waits for it."""
LACKED_DEVICES = "dra-scheduler.dev/lacked-devices"
"""On the node of a NodeClaim of Karpenter: its missing devices were counted as a failure, which it may take back."""


def is_own(claim: NodeClaim) -> bool:
    """Whether the NodeClaim's life cycle is ours to manage."""
    return claim.spec.node_class_ref.group == OWN_GROUP


def has_taint(node: Node, taint: Taint) -> bool:
    """Whether the node has a taint of this key and effect."""
    return any((one.key, one.effect) == (taint.key, taint.effect) for one in node.spec.taints)


def stamped(condition: Condition, claim: NodeClaim, now: str) -> Condition:
    """Return the condition as it is written on the NodeClaim now (RFC 3339)."""
    return replace(condition, last_transition_time=now, observed_generation=claim.metadata.generation)
