"""Nodes that only some pods can use, and how much of them the queues share.

Free room behind a cordon, a taint or a maintenance counts only as far as pending pods that can pass ask for it. What
queues hold there always counts, so that cordoning or losing a busy node changes no share.

So GPU nodes with the usual taint count, and control plane nodes do not. Node selectors, affinity and the size of a pod
count in `usable_requests`.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import NamedTuple

from dra_scheduling.basics.mappings import add_count, exchange, plus
from dra_scheduling.charges.maintenance import PlannedMaintenance
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint, Toleration
from dra_scheduling.model.pods import CORDON_TAINT, NOT_READY_TAINT, UNREACHABLE_TAINT, Node
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT

Tolerations = tuple[Toleration, ...]
ANYWHERE: Tolerations = (Toleration(operator="Exists"), Toleration(key=MAINTENANCE_AT, operator="Exists"))
CORDON = (CORDON_TAINT, "", "NoSchedule")
DOWN_TAINTS = (NOT_READY_TAINT, UNREACHABLE_TAINT)


class NodeBarrier(NamedTuple):
    """What keeps pods off a node: its taints as key, value and effect, or that it is not ready for any."""

    taints: tuple[tuple[str, str, str], ...] = ()
    is_down: bool = False

    @property
    def is_closed(self) -> bool:
        """Whether the node is being emptied, as against set apart for some pods."""
        return any(one == CORDON or one[0] == MAINTENANCE_AT for one in self.taints)


OPEN, DOWN = NodeBarrier(), NodeBarrier(is_down=True)


def is_down(node: Node) -> bool:
    """Whether the node is reported as anything but Ready."""
    return (ready := node.ready) is not None and ready.status != "True"


def is_tainted_as_down(node: Node) -> bool:
    """Whether the node is down, and Kubernetes has closed it to new pods for that reason."""
    return is_down(node) and any(one.key in DOWN_TAINTS and one.effect == "NoSchedule" for one in node.spec.taints)


def has_capacity(node: Node) -> bool:
    """Whether the node counts: it is initialized, and not down."""
    return not node.is_being_set_up and not is_down(node)


def barrier_of(node: Node, maintenance: PlannedMaintenance | None = None) -> NodeBarrier:
    """Return what a pod has to pass to be placed on the node."""
    if not has_capacity(node):
        return DOWN
    window = maintenance.barrier_on(node.name) if maintenance else ""
    if not (node.spec.taints or node.spec.unschedulable or window):
        return OPEN
    taints = {(one.key, one.value, one.effect) for one in node.spec.taints if one.effect in REFUSING_EFFECTS}
    if node.spec.unschedulable:
        taints.add(CORDON)
    if window:
        taints.add((MAINTENANCE_AT, window, "NoSchedule"))
    return NodeBarrier(tuple(sorted(taints))) if taints else OPEN


class BarrierSums:
    """What queues hold behind each barrier, and what their pending pods ask for by what they tolerate."""

    def __init__(self) -> None:
        self.held: dict[NodeBarrier, dict[str, int]] = {}
        self.foreign: dict[NodeBarrier, dict[str, int]] = {}
        """What pods of other schedulers hold."""
        self.asked: dict[Tolerations, dict[str, int]] = {}
        self.held_in_all: dict[str, int] = {}

    def hold(self, barrier: NodeBarrier, amounts: Amounts, sign: int, *, is_foreign: bool) -> None:
        """Add what a placed pod or its claim takes, or with a sign of -1 subtract it."""
        if not is_foreign:
            for name, amount in amounts.items():
                self.held_in_all[name] = self.held_in_all.get(name, 0) + sign * amount
        if barrier != OPEN:
            add_under(self.foreign if is_foreign else self.held, barrier, amounts, sign)

    def usable(self, total: Amounts, behind: Mapping[NodeBarrier, Amounts]) -> Amounts:
        """Return what queues hold or can get of the `total`, of which some parts are `behind` barriers."""
        usable = plus(total, self.held.get(DOWN, NO_AMOUNTS))
        for barrier, capacity in behind.items():
            taken = [self.held.get(barrier, NO_AMOUNTS), self.foreign.get(barrier, NO_AMOUNTS)]
            taken += (amounts for tolerations, amounts in self.asked.items() if passes(tolerations, barrier))
            for name, idle in capacity.items():
                add_count(usable, name, -max(idle - sum(one.get(name, 0) for one in taken), 0))
        # Devices in use may be missing from the capacity: they are tainted, or their driver is restarting.
        for name, amount in self.held_in_all.items():
            usable[name] = max(usable.get(name, 0), amount)
        return {name: amount for name, amount in usable.items() if amount > 0}

    def set_apart(self, name: str, total: int, behind: Mapping[NodeBarrier, Amounts]) -> dict[NodeBarrier, int]:
        """Return the idle room behind taints where no queue holds the resource, unless that is all there is."""
        having = {one: some[name] for one, some in behind.items() if name in some}
        unused = {one: have for one, have in having.items() if not (one.is_closed or name in self.held.get(one, ()))}
        if total <= sum(have for one, have in having.items() if one.is_closed or one in unused):
            return {}
        return {one: max(have - self.foreign.get(one, NO_AMOUNTS).get(name, 0), 0) for one, have in unused.items()}


def add_under[Key](sums: dict[Key, dict[str, int]], key: Key, amounts: Amounts, sign: int) -> None:
    """Add amounts to the sum under a key; an empty sum is not stored."""
    exchange(sums, key, plus(sums.get(key, NO_AMOUNTS), amounts, sign) or None)


@lru_cache(maxsize=4096)
def passes(tolerations: Tolerations, barrier: NodeBarrier) -> bool:
    """Whether a pod tolerates all taints of the barrier. To tolerate everything does not pass a maintenance."""
    taints = (Taint(key=key, value=value, effect=effect) for key, value, effect in barrier.taints)
    return all(
        any(one.tolerates(taint) for one in tolerations if one.key or taint.key != MAINTENANCE_AT) for taint in taints
    )
