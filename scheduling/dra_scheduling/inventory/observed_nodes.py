"""What plans expect of a type's next node in a NodePool, by the nodes that its `status.observed` lists.

Those are the two newest of each pool, and the better one counts. So one odd machine changes nothing beside a sound one,
and two in a row change the type until a better one comes. `nodeclaims/observed_room.py` keeps the list.
"""

from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet

import msgspec

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, WELL_KNOWN_LABELS
from dra_scheduling.basics.resources import CPU, PODS
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.instancetypes import Expanded
from dra_scheduling.model.crds.instancetypes import InstanceType, ObservedNode
from dra_scheduling.model.crds.nodeclaims import PROVIDER_KEY, NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node
from kube_cel.quantity import Quantity

ROOM = (CPU, "memory", "ephemeral-storage", PODS)


class ExpectedNode(msgspec.Struct, frozen=True, kw_only=True):
    """How a node differs from its InstanceType: what it offers instead, and the labels that it gets after joining."""

    allocatable: dict[str, Quantity] = {}
    labels: dict[str, str] = {}

    def is_worse_than(self, other: ExpectedNode, promised: Mapping[str, Quantity]) -> bool:
        """Whether it offers less of something, or has a label more, which brings it the pod of a DaemonSet."""
        own, others = {**promised, **self.allocatable}, {**promised, **other.allocatable}
        return any(own[name] < others[name] for name in promised) or not self.labels.keys() <= other.labels.keys()


def listed_in(instance_type: InstanceType, pool: str) -> list[ObservedNode]:
    """Return the type's observed nodes of one NodePool, the newest first."""
    return [one for one in instance_type.observed.nodes if one.node_pool == pool]


def expected_in(instance_type: InstanceType, expanded: Expanded, pool: str) -> ExpectedNode:
    """Return what the next node of the pool will be. Labels and time slices are a pool's own, but room carries over."""
    if listed := listed_in(instance_type, pool):
        return best_of(listed, expanded.offered)
    room, promised = instance_type.observed.allocatable, expanded.offered
    return ExpectedNode(allocatable={name: one for name, one in room.items() if one < promised.get(name, one)})


def best_of(nodes: Sequence[ObservedNode], promised: Mapping[str, Quantity]) -> ExpectedNode:
    """Return the most that one of these nodes offers, and the labels that all of them have."""
    offers = [one.allocatable for one in nodes]
    labels = {key: value for key, value in nodes[0].labels.items() if all(key in one.labels for one in nodes)}
    if all(one.is_doubted for one in nodes):
        # The promise counts as a second node.
        offers, labels = [*offers, {}], {}
    most = {name: max(one.get(name, amount) for one in offers) for name, amount in promised.items()}
    return ExpectedNode(allocatable={name: one for name, one in most.items() if one != promised[name]}, labels=labels)


def differences(expanded: Expanded, claim: NodeClaim, node: Node, selected: AbstractSet[str]) -> ExpectedNode:
    """Return how the node differs from its type. `selected` are the keys of the labels that DaemonSets ask for."""
    # Our launcher writes the promise into the NodeClaim. After an edit, the type may stand for another machine.
    launched = claim.status.allocatable if PROVIDER_KEY in claim.metadata.annotations else {}
    offers = {
        name: has
        for name, promised in expanded.offered.items()
        if launched.get(name, promised) == promised and (has := _offer(name, promised, node)) != promised
    }
    foreseen = {*claim.metadata.labels, *expanded.requirements.by_key, *WELL_KNOWN_LABELS, HOSTNAME_LABEL}
    foreseen.update(one.key for one in claim.spec.requirements)
    labels = node.metadata.labels
    late = {key: labels[key] for key in sorted(selected - foreseen) if key in labels}
    return ExpectedNode(allocatable=offers, labels=late)


def _offer(name: str, promised: Quantity, node: Node) -> Quantity:
    """Return what of a resource the node stands for: less room, or more time slices. Missing devices are a failure."""
    has = node.status.allocatable.get(name, promised)
    if is_extended_name(name):
        # A device plugin takes a device that fails out of the allocatable, and leaves it in the capacity.
        return max(node.status.capacity.get(name, has), promised)
    return min(has, promised) if name in ROOM and not has.is_zero() else promised


def age_of(created: str, name: str) -> tuple[float, str]:
    """Return what orders NodeClaims from the oldest to the newest."""
    return seconds_of(created), name


def is_odd(
    instance_type: InstanceType, expanded: Expanded, claim: NodeClaim, node: Node, selected: AbstractSet[str]
) -> bool:
    """Whether the type's status has taken the node into account, and still expects the next one to be better."""
    pool = claim.metadata.labels.get(NODE_POOL_LABEL, "")
    age = age_of(claim.metadata.creation_timestamp, claim.name)
    if not any(age <= age_of(one.created, one.node_claim) for one in listed_in(instance_type, pool)):
        return False
    own = differences(expanded, claim, node, selected)
    return own.is_worse_than(expected_in(instance_type, expanded, pool), expanded.offered)
