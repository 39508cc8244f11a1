"""The gauge of NodeClaims that wait for longer than they should."""

from collections import Counter
from collections.abc import Callable, Iterable

from dra_operator.metrics import OVERDUE_NODECLAIMS
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims import NodeClaimSituation
from dra_scheduling.nodeclaims.conditions import INITIALIZED
from dra_scheduling.nodeclaims.current_wait import overdue_wait
from dra_scheduling.waits import WAITS


def is_under_way(claim: NodeClaim) -> bool:
    """Whether the NodeClaim is coming or going, and so may become overdue."""
    return is_to_go(claim) or not claim.holds(INITIALIZED)


def show_overdue(claims: Iterable[NodeClaim], situation: Callable[[NodeClaim], NodeClaimSituation]) -> bool:
    """Set the gauge from these NodeClaims, and return whether time alone could change it."""
    waiting = list(filter(is_under_way, claims))
    counts = Counter(found.awaited for one in waiting if (found := overdue_wait(situation(one))))
    for awaited in (awaited for awaited, rule in WAITS.items() if rule.who == NodeClaim.__name__ and rule.remedy):
        OVERDUE_NODECLAIMS.labels(awaited).set(counts[awaited])
    return bool(waiting)
