"""Keeps pods off the room that a pod of another scheduler may be on its way to.

That room may be free again in a moment, so it is no cause for evictions or new nodes. The rule therefore holds only in
the search for another place, once the best one has turned out to be contested (`cycle/attempts/yielding`).
"""

from collections.abc import Callable
from functools import partial

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted, refused
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Waiting

YIELDING = "YieldingToScheduler"
_CONTESTED = refused(YIELDING, "another scheduler may be about to bind a pod there")


def is_yielding(outcome: object) -> bool:
    """Whether the pod has room, and leaves it to another scheduler for now."""
    return isinstance(outcome, Waiting) and bool(outcome.reasons) and outcome.reasons[0].reason == YIELDING


class OtherSchedulers(Rule[Callable[[str], bool]]):
    """Refuses the nodes on which the pod would take contested room."""

    name = "OtherSchedulers"
    part_of = "NodeResourcesFit"

    def signature(self, _: Pod, view: RuleView) -> object:
        """Return the edition of what is contested, None while that does not count."""
        return view.contested.edition if view.contested and view.contested.judge else None

    def prepare(self, wanted: Wanted, view: RuleView) -> Callable[[str], bool] | None:
        """Return the test of a node for such pods."""
        return partial(view.contested.judge, wanted.needs) if view.contested and view.contested.judge else None

    def filter(self, prepared: Callable[[str], bool], host: Host) -> Refusal | None:
        """Return the refusal of a contested node."""
        return _CONTESTED if prepared(host.node.name) else None
