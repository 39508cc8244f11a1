"""The terms that score a feasible node, one function each; a profile orders or weights them.

Terms for `tiers` are small where a node suits better; those for `weights` are as kube-scheduler's plugins have them: 0
to 100, or a count that is brought to that over all nodes that take the pod.
"""

from collections.abc import Callable, Mapping, Sequence

import msgspec

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import Alternative
from dra_scheduling.allocation.outcomes import Chosen
from dra_scheduling.basics.resources import Resources
from dra_scheduling.devices import PoolIndex, PoolOnNode
from dra_scheduling.devices.bits import union
from dra_scheduling.devices.consumable_capacity import shared_by_default, whole_rooms
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.free_devices import FreeDevices
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import NodeState

PACKED_RESOURCES = ("cpu", "memory")
FULL = 1000
MOST = 100
"""The best score of a plugin of kube-scheduler."""
NOTHING = frozenset[str]()


class FeasibleNode(msgspec.Struct, frozen=True, gc=False):
    """A node that takes the pod: what the pod needs of the node itself, and which devices it would get.

    `extended` are its extended resources, served by the node's device plugins or by DRA.
    """

    pod: Pod
    state: NodeState
    need: Resources
    chosen: Chosen | None
    pools: PoolIndex
    extended: frozenset[str] = NOTHING
    asks_for_devices: bool = False
    surplus: tuple[int, int] = (0, 0)
    """The cpu and memory that LeastAllocated counts for the pod's containers without requests."""
    waste: int = 0
    """What `DeviceWaste` says of the pod on this node."""
    joined: int = 0
    """What `joined_devices` says of its requests."""
    ledger: Ledger | None = None


Term = Callable[[FeasibleNode], int]


def has_devices(state: NodeState, pools: PoolIndex) -> bool:
    """Whether the node has devices of its own; what many nodes reach over a network makes none of them special."""
    return state.offers_devices or any(pool.pinned for pool in pools.on_node(state.place))


def device_nodes_left_alone(node: FeasibleNode) -> int:
    """Return 1 where a pod without devices would take a node that has some, else 0."""
    return 0 if node.asks_for_devices or not has_devices(node.state, node.pools) else 1


def alternatives_worth(node: FeasibleNode) -> int:
    """Return what the alternatives of `firstAvailable` are worth that the pod would get; the earlier, the more."""
    return node.chosen.score if node.chosen is not None else 0


def later_alternatives(node: FeasibleNode) -> int:
    """Return minus what the alternatives of `firstAvailable` are worth that the pod would get."""
    return -node.chosen.score if node.chosen is not None else 0


def devices_wasted(node: FeasibleNode) -> int:
    """Return the tenths of a device that later pods would lose: stranded without cpu or memory, or sought by others.

    Having to share a card that the pod asks for as a whole is worse than any of that.
    """
    return node.waste if node.joined >= 0 else node.waste - node.joined


def shared_devices_joined(node: FeasibleNode) -> int:
    """Return the less, the more of the pod's shares go to devices that are shared already, and the fuller these are."""
    return -node.joined


def joined_devices(query: ClaimQuery, chosen: Chosen, pools: Sequence[PoolOnNode], ledger: Ledger) -> int:
    """Return `FULL` for each device in use that a request could join, and the thousandths of it that are taken.

    A partition of a card that is cut already counts `FULL`, too.
    It is negative, by the same measure, if requests for whole cards have to join some for lack of idle ones.
    """
    worth = 0
    whole: dict[DeviceCriteria, None] = {}
    for pool in pools:
        if pool.profile.consumers and (free := pool.free_devices(ledger)).left:
            worth += FULL * _on_cut_cards(query.alternatives(chosen.choice), pool, free)
        if not pool.shareable or not (free := pool.free_devices(ledger)).charged:
            continue
        for asks, number in zip(query.asks, chosen.choice, strict=True):
            asked = asks[number].alternative
            roomy = 0 if asked.is_admin else pool.available_for(asked.criteria, free) & free.charged
            if roomy and not asked.criteria.capacity and roomy & shared_by_default(pool.sizes):
                whole[asked.criteria] = None
                continue
            taken = [_taken(room, free.rooms[device]) for device, room in whole_rooms(pool.sizes, roomy)]
            worth += sum(FULL + part for part in sorted(filter(None, taken), reverse=True)[: asked.wanted])
    if not whole:
        return worth
    return -sum(_crowding(criteria, query.alternatives(chosen.choice), pools, ledger) for criteria in whole) or worth


def _on_cut_cards(asked: Sequence[Alternative], pool: PoolOnNode, free: FreeDevices) -> int:
    """Return how many of the requested devices the cards in use could give, each request by itself."""
    cut = pool.profile.consumers & ~pool.shareable & ~union(pool.profile.untouched(pool.pool.totals, free.left))
    working = (one for one in asked if cut and not one.is_admin)
    return sum(min(one.wanted, (pool.available_for(one.criteria, free) & cut).bit_count()) for one in working)


def _crowding(
    criteria: DeviceCriteria, asked: Sequence[Alternative], pools: Sequence[PoolOnNode], ledger: Ledger
) -> int:
    """Return the measure of the emptiest cards in use that the requests with these criteria need beside idle ones."""
    missing = sum(one.wanted for one in asked if one.criteria is criteria and not one.is_admin)
    taken: list[int] = []
    for pool in pools:
        free = pool.free_devices(ledger)
        available = pool.available_for(criteria, free)
        missing -= (available & ~free.charged).bit_count()
        taken += (_taken(room, free.rooms[one]) for one, room in whole_rooms(pool.sizes, available & free.charged))
    return sum(FULL + part for part in sorted(taken)[: max(missing, 0)])


def _taken(whole: Mapping[str, int], left: Mapping[str, int]) -> int:
    """Return the thousandths of the fullest capacity, rounded up. Shares that take nothing are not packed."""
    return max((FULL - left[name] * FULL // amount for name, amount in whole.items() if amount > 0), default=0)


def devices_left_free(node: FeasibleNode) -> int:
    """Return how many devices that match the pod's requests stay free, of DRA and of device plugins."""
    left = node.chosen.free_left if node.chosen is not None else 0
    if not node.extended or node.extended.isdisjoint(node.state.offered):
        return left
    return left + sum(node.state.free[name] - node.need.get(name) for name in node.extended & node.state.offered)


def room_left_free(node: FeasibleNode) -> int:
    """Return the shares of cpu and memory that stay free, together, in thousandths."""
    allocatable, free, amounts = node.state.allocatable, node.state.free, node.need.amounts
    share = 0
    for name in PACKED_RESOURCES:
        if name in allocatable:
            share += (free[name] - amounts.get(name, 0)) * FULL // allocatable[name]
    return share


def least_allocated(node: FeasibleNode) -> int:
    """Return how much of cpu and memory stays free on the average, 0 to 100 (NodeResourcesFit, LeastAllocated)."""
    scores = [
        max(node.state.free[name] - node.need.get(name) - own - others, 0) * MOST // node.state.allocatable[name]
        for name, own, others in zip(PACKED_RESOURCES, node.surplus, node.state.surplus, strict=True)
        if name in node.state.allocatable
    ]
    return sum(scores) // len(scores) if scores else 0


def balanced_allocation(node: FeasibleNode) -> int:
    """Return how evenly cpu and memory are used, and whether the pod makes it better: 0 to 100, where 75 is no change.

    As NodeResourcesBalancedAllocation has it; a pod that requests neither makes no difference, and counts 0.
    """
    if not any(node.need.get(name) for name in PACKED_RESOURCES):
        return 0
    change = _evenness(node.state, node.need) - _evenness(node.state, Resources({}))
    return MOST // 2 + (MOST // 2 + change) // 2


def _evenness(state: NodeState, need: Resources) -> int:
    """Return 100 where the same shares of cpu and memory are used, less by half the difference of the shares."""
    shares = [
        min((state.allocatable[name] - state.free[name] + need.get(name)) / state.allocatable[name], 1.0)
        for name in PACKED_RESOURCES
        if name in state.allocatable
    ]
    return int((1 - (max(shares) - min(shares)) / 2) * MOST) if shares else MOST
