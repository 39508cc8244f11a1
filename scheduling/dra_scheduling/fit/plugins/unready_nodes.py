"""Keeps a gang off the nodes on which it did not get ready."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.model.crds.eviction_records import GangReadiness
from dra_scheduling.model.pods import Pod

_Prepared = tuple[frozenset[str], Refusal]


class UnreadyNodes(Rule[_Prepared]):
    """Refuses these nodes. A score would not do: in a full cluster, they are the only free ones."""

    name = "UnreadyNodes"
    part_of = "NodeAffinity"

    def signature(self, pod: Pod, view: RuleView) -> tuple[str, ...] | None:
        """Return until when which nodes are avoided, None if none are."""
        found = _avoided(pod, view)
        return None if found is None else (found.avoided_until, *found.nodes)

    def prepare(self, wanted: Wanted, view: RuleView) -> _Prepared | None:
        """Return the avoided nodes and their refusal."""
        if (found := _avoided(wanted.pod, view)) is None:
            return None
        message = f"avoided until {found.avoided_until}, because the gang did not get ready there"
        return frozenset(found.nodes), refused("NodeAvoided", message)

    def filter(self, prepared: _Prepared, host: Host) -> Refusal | None:
        """Return the refusal of an avoided node."""
        return prepared[1] if host.node.name in prepared[0] else None


def _avoided(pod: Pod, view: RuleView) -> GangReadiness | None:
    return view.failed_starts.avoided_by(pod) if view.failed_starts else None
