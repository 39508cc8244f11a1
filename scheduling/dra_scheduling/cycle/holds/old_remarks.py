"""The remarks on holds as plain sentences, as release 0.6.0 offered them."""

from collections.abc import Sequence

from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.holds.hold_messages import add_remark, remark_on_held_place, remark_on_reservation, worded
from dra_scheduling.state.assignments import Outcome, RemarkKind


def held_place_remark(cluster: Cluster, outcomes: Sequence[Outcome]) -> str:
    """Return the text of `remark_on_held_place`, or nothing."""
    return found.text if (found := remark_on_held_place(cluster, outcomes)) else ""


def reservation_remark(cluster: Cluster, outcomes: Sequence[Outcome]) -> str:
    """Return the text of `remark_on_reservation`, or nothing."""
    return found.text if (found := remark_on_reservation(cluster, outcomes)) else ""


def with_remark(outcome: Outcome, remark: str) -> Outcome:
    """Return what `add_remark` makes of a sentence."""
    return add_remark(outcome, worded(RemarkKind.HELD, remark) if remark else None)
