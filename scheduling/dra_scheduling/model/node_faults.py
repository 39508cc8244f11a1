"""What is wrong with a whole node: a listed taint, or a listed condition that is true.

Scheduling sees such a condition as a taint, as Kubernetes does with its own. So capacity, holds and planning need no
rule for it. The Node is never written.
"""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Taint
from dra_scheduling.model.pods import Node

CONDITION_TAINT = "dra-scheduler.dev/node-fault"
"""The key of that taint. Its value is the type of the condition."""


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

    def _of_conditions(self, node: Node) -> Iterator[Taint]:
        for one in node.status.conditions:
            if one.status == "True" and one.type in self.conditions:
                yield Taint(CONDITION_TAINT, one.type, "NoSchedule", one.last_transition_time)
