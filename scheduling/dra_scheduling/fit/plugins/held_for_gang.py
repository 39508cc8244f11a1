"""Keeps other pods off the first nodes of a gang. A backlog of small pods would take each node as it comes up."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.jobs.gang_nodes import GangNodes
from dra_scheduling.model.pods import Pod

_Prepared = tuple[GangNodes, frozenset[str]]


class HeldForGang(Rule[_Prepared]):
    """Closes a held node to all but the pods planned onto it, DaemonSet pods, and jobs of higher priority."""

    name = "HeldForGang"
    part_of = "NodeInitialized"
    holds_for_group = True  # It refuses only nodes that are a group of their own.

    def signature(self, pod: Pod, view: RuleView) -> list[str] | None:
        """Return the held nodes that are open to the pod, None if all are."""
        return None if view.gang_nodes is None else view.gang_nodes.open_to(pod)

    def prepare(self, wanted: Wanted, view: RuleView) -> _Prepared | None:
        """Return the live holds and the exceptions for such pods, None if no node is closed to them."""
        allowed = self.signature(wanted.pod, view)
        return None if allowed is None or view.gang_nodes is None else (view.gang_nodes, frozenset(allowed))

    def filter(self, prepared: _Prepared, host: Host) -> Refusal | None:
        """Return the refusal of a node that is held for another job."""
        (nodes, allowed), name = prepared, host.node.name
        if name in allowed or (hold := nodes.on(name)) is None:
            return None
        return refused("NodeHeldForGang", f"held {hold.reason}")
