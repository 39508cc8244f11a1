"""What is wrong with a whole node: a listed taint, or a listed condition.

Scheduling sees such a condition as a taint, as Kubernetes does with its own. So capacity, holds and planning need no
rule for it. The Node is never written.
"""

from collections.abc import Iterator
from itertools import filterfalse
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint
from dra_scheduling.model.pods import CORDON_TAINT, Node, NodeCondition

CONDITION_TAINT = "dra-scheduler.dev/node-fault"
"""The key of that taint. Its value is the type of the condition, with `=False` where that is the fault."""


class FaultMarks(NamedTuple):
    """The keys of taints and the types of conditions by which a Node reports a fault."""

    taints: frozenset[str] = frozenset()
    conditions: frozenset[str] = frozenset()

    def on(self, node: Node) -> tuple[Taint, ...]:
        """Return the faults of a node that is `seen`. A taint that lets the replacement come back is none."""
        refusing = (one for one in node.spec.taints if one.effect in REFUSING_EFFECTS)
        return tuple(one for one in refusing if one.key in self.taints or one.key == CONDITION_TAINT)

    def seen(self, node: Node) -> Node:
        """Return the node as scheduling is to see it. A listed taint hides its conditions, for tolerations."""
        if not self.conditions or not (taints := tuple(self._of_conditions(node))) or self.on(node):
            return node
        return replace(node, spec=replace(node.spec, taints=(*node.spec.taints, *taints)))

    def repaired(self, node: Node) -> Node:
        """Return a node that is `seen` without its faults, and without the cordon that monitors add to them."""
        gone = {CORDON_TAINT, *(one.key for one in self.on(node))}
        taints = tuple(one for one in node.spec.taints if one.key not in gone)
        status = replace(node.status, conditions=tuple(filterfalse(self._is_fault, node.status.conditions)))
        return replace(node, spec=replace(node.spec, taints=taints, unschedulable=False), status=status)

    def _of_conditions(self, node: Node) -> Iterator[Taint]:
        for one in filter(self._is_fault, node.status.conditions):
            value = one.type if one.status == "True" else f"{one.type}={one.status}"
            yield Taint(CONDITION_TAINT, value, "NoSchedule", one.last_transition_time)

    def _is_fault(self, one: NodeCondition) -> bool:
        return f"{one.type}={one.status}" in self.conditions or (one.status == "True" and one.type in self.conditions)


def mark_text(taint: Taint) -> str:
    """Return a fault of a node in words, such as `condition GpuMemWatch`."""
    return f"condition {taint.value}" if taint.key == CONDITION_TAINT else f"taint {taint.key}"
