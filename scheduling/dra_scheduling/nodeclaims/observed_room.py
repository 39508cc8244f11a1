"""Keeps an InstanceType's `status.observed`: how the two newest nodes of each NodePool differ from the type.

The list outlives its nodes, so a type that was bought in vain is not bought again once the node is removed. What only
one node has shown is doubted after a while, and a second one decides. An edit of the type starts afresh.
`inventory/observed_nodes.py` says what plans make of it.
"""

from collections.abc import Callable, Iterable, Iterator
from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.instancetypes import Expanded
from dra_scheduling.inventory.observed_nodes import (
    ROOM,
    ExpectedNode,
    age_of,
    best_of,
    differences,
    expected_in,
    listed_in,
)
from dra_scheduling.model.crds.instancetypes import InstanceType, ObservedNode, ObservedRoom
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import NODE_POOL_LABEL, Node
from dra_scheduling.nodeclaims.conditions import INITIALIZED

KEPT_OF_POOL = 2
MOST_KEPT = 64
SETTLING_SECONDS = 300.0
"""For so long after its initialization, a node may still get the labels and time slices that others have."""
BELIEVED_SECONDS = 6 * 3600.0
"""For so long the only node of a pool counts against its type, and less long once its NodeClaim is gone."""
BELIEVED_WHEN_GONE_SECONDS = 1800.0
NEAR_PERCENT = 101
"""The memory of equal machines differs by some pages, which is not worth a write for each."""

ClaimLookup = Callable[[str], NodeClaim | None]


def settles_at(claim: NodeClaim) -> float:
    """Return from when on it counts that the node lacks labels or time slices, in seconds since 1970."""
    return seconds_of(claim.since(INITIALIZED)) + SETTLING_SECONDS


def observed_with(
    instance_type: InstanceType,
    expanded: Expanded,
    claim: NodeClaim,
    node: Node,
    *,
    selected: AbstractSet[str],
    now: str,
) -> ObservedRoom | None:
    """Return the type's `status.observed` with this node of it, None if that stays as it is.

    `selected` are the keys of the labels that DaemonSets ask for.
    """
    if claim.metadata.is_deleting or not claim.holds(INITIALIZED):
        return None
    pool = claim.metadata.labels.get(NODE_POOL_LABEL, "")
    listed, own = listed_in(instance_type, pool), differences(expanded, claim, node, selected)
    before = next((one for one in listed if one.is_of(claim)), None)
    expected = expected_in(instance_type, expanded, pool)
    if seconds_of(now) < settles_at(claim) and _is_unfinished(own, expected, expanded):
        return None
    if not _is_news(own, before, listed, expanded) or (not listed and own == expected == ExpectedNode()):
        return None
    seen = ObservedNode(
        node_pool=pool,
        node_claim=claim.name,
        created=claim.metadata.creation_timestamp,
        since=now,
        allocatable=own.allocatable,
        labels=own.labels,
    )
    others = (one for one in instance_type.observed.nodes if one is not before)
    return _of_nodes(instance_type, expanded, (seen, *others))


def doubted(instance_type: InstanceType, expanded: Expanded, claim_named: ClaimLookup, now: str) -> ObservedRoom | None:
    """Return `status.observed` in which the only node of a pool is doubted if it is time, None if it stays as it is."""
    due = [one for one, time in doubt_times(instance_type, expanded, claim_named) if time <= seconds_of(now)]
    nodes = (replace(one, is_doubted=True) if one in due else one for one in instance_type.observed.nodes)
    return _of_nodes(instance_type, expanded, nodes) if due else None


def doubt_times(
    instance_type: InstanceType, expanded: Expanded, claim_named: ClaimLookup
) -> Iterator[tuple[ObservedNode, float]]:
    """Yield the nodes that alone make their type look worse, each with the time until which it is believed."""
    for first, *others in grouped_by(instance_type.observed.nodes, lambda one: one.node_pool).values():
        if not others and best_of([first], expanded.offered).is_worse_than(ExpectedNode(), expanded.offered):
            is_living = first.is_of(claim_named(first.node_claim))
            believed = BELIEVED_SECONDS if is_living else BELIEVED_WHEN_GONE_SECONDS
            yield first, seconds_of(first.since) + believed


def _is_unfinished(own: ExpectedNode, expected: ExpectedNode, expanded: Expanded) -> bool:
    """Whether the node lacks labels or time slices that are expected of it."""
    slices = (name for name, amount in expected.allocatable.items() if amount > expanded.offered[name])
    return any(name not in own.allocatable for name in slices) or not expected.labels.keys() <= own.labels.keys()


def _is_news(own: ExpectedNode, before: ObservedNode | None, listed: list[ObservedNode], expanded: Expanded) -> bool:
    if before is not None:
        return (own.allocatable, own.labels) != (before.allocatable, before.labels)
    return len(listed) < KEPT_OF_POOL or not all(_confirms(own, one, expanded) for one in listed)


def _confirms(own: ExpectedNode, other: ObservedNode, expanded: Expanded) -> bool:
    """Whether the node has the same labels, and as much as the other or slightly more."""
    pairs = (
        (other.allocatable.get(name, one), own.allocatable.get(name, one)) for name, one in expanded.offered.items()
    )
    is_near = all(had <= has and has.nano * 100 <= had.nano * NEAR_PERCENT for had, has in pairs)
    return is_near and own.labels == other.labels


def _of_nodes(instance_type: InstanceType, expanded: Expanded, nodes: Iterable[ObservedNode]) -> ObservedRoom | None:
    """Return `status.observed` for the newest of these nodes, None if that is what it is."""
    newest = sorted(nodes, key=lambda one: age_of(one.created, one.node_claim), reverse=True)
    by_pool = grouped_by(newest, lambda one: one.node_pool)
    kept = [one for one in newest if one in by_pool[one.node_pool][:KEPT_OF_POOL]][:MOST_KEPT]
    room = {name: one for name, one in best_of(kept, expanded.offered).allocatable.items() if name in ROOM}
    if not instance_type.observed.nodes:
        # An older CRD prunes the list. Unless amounts only rise then, two nodes overwrite each other for ever.
        known, promised = instance_type.observed.allocatable, expanded.offered
        room |= {name: max(one, room.get(name, promised.get(name, one))) for name, one in known.items()}
    found = ObservedRoom(generation=instance_type.metadata.generation, allocatable=room, nodes=tuple(kept))
    return None if found == instance_type.status.observed else found
