"""Whether a pod of another scheduler may be on its way to the room that one of ours is about to take.

A device is contested if such a pod could be given it. An amount is if it would not last for all such pods and ours.

A partition is contested if such a pod could be given any partition of its pool.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from math import inf
from typing import NamedTuple

from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.inbound.inbound_pods import InboundPods
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.state.node_state import NodeState

Selects = Callable[[PoolOnNode], int]


class Contest(NamedTuple):
    """Pods of the `scheduler` may take this room, `until` a time unless they are seen to make progress."""

    scheduler: str
    until: float


def amount_contest(inbound: InboundPods, node: str, left: Mapping[str, int]) -> Contest | None:
    """Return the contest for the resources that our pod asks of the node, given what is `left` of them with it."""
    if (state := inbound.room.state(node)) is None:
        return None
    coming = Counter[str]()
    for key, equal in sorted(inbound.waiting.for_node(node)):
        count, until = inbound.waiting.under_way(key, inbound.opened(key, state), inbound.now)
        need = inbound.fit_of(key).need_on(state) if count and not equal.demand.pod.spec.node_name else None
        if need is None or not inbound.fits(key, state):
            continue
        asked = {name: amount for name, amount in need.node.items() if amount}
        if not equal.demand.is_chosen:
            count = min(
                count + inbound.more_expected(key), *(state.free[name] // amount for name, amount in asked.items())
            )
        coming.update({name: count * amount for name, amount in asked.items()})
        if any(coming[name] > left[name] for name in asked.keys() & left.keys()):
            return Contest(equal.demand.pod.spec.scheduler_name, until)
    return None


def device_contest(inbound: InboundPods, node: str, ours: Selects, written_at: float = inf) -> Contest | None:
    """Return the contest for the devices of our pod.

    Once they were `written_at` a time, they look taken, and only pods that came earlier may have found them free.
    """
    if (state := inbound.room.state(node)) is None:
        return None
    waiting, ledger = inbound.waiting, None if written_at == inf else Ledger()
    for pool in inbound.pools.on_node(state.place):
        if not (wanted := ours(pool)):
            continue
        # Partitions draw from the same counters. A device of the network can be taken from any other node.
        wanted, is_wide = pool.everything if pool.pool.totals else wanted, inbound.is_wide(pool.key)
        for key, equal in sorted(waiting.by_key.items() if is_wide else waiting.for_node(node)):
            fit = inbound.fit_of(key)
            if not fit.selects(fit.need_on(state), pool) & wanted:
                continue
            opened = max((inbound.opened(key, state), *(equal.opened.values() if is_wide else ())))
            count, until = waiting.under_way(key, opened, inbound.now, written_at)
            if count and (is_wide or inbound.fits(key, state, ledger)):
                return Contest(equal.demand.pod.spec.scheduler_name, until)
    return None


def these(devices: Collection[DeviceID]) -> Selects:
    """Return the selection of exactly these devices."""
    pools = {one.pool_key for one in devices}
    return lambda pool: pool.among(devices) if pool.key in pools else 0


def left_with(state: NodeState, asked: Mapping[str, int], uncounted: Iterable[Mapping[str, int]]) -> dict[str, int]:
    """Return what the node has left of the `asked` resources with some more pods."""
    left = {name: state.free[name] for name, amount in asked.items() if amount and name in state.free}
    for amounts in uncounted:
        for name in left:
            left[name] -= amounts.get(name, 0)
    return left
