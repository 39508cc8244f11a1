"""What the rules know of the room that pods of other schedulers may be on their way to."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import reduce
from operator import or_

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.fit.pod_needs import PodNeeds

IsContested = Callable[[PodNeeds, str], bool]


@dataclass(slots=True)
class ContestedRoom:
    """`judge` says whether a pod would take such room on a node. It is set only during a search that avoids it.

    Its answers are cached for as long as `edition` stays the same.
    """

    judge: IsContested | None = None
    edition: tuple[float, int] = (0.0, 0)


def selected_by(query: ClaimQuery | None, pool: PoolOnNode) -> int:
    """Return the devices of the pool that the claims could be given, whoever has them."""
    return 0 if query is None else reduce(or_, (pool.verdict(one).usable for one in query.all_criteria), 0)
