"""Adds up the work that each reclaim loses, with the evictions that its victims' replacements cause.

First victims alone would make a young pod of a high priority look cheap, although it comes back and preempts its
team's oldest job.
"""

from dra_histories.checker.promise.borrowed import lost_work
from dra_histories.checker.promise.wrongful import Loss, Wrongs


class Losses:
    """Fills a list with the reclaims that can be compared with the best plan."""

    def __init__(self, found: list[Loss]) -> None:
        self._found = found
        self._evicted_by: dict[str, int | None] = {}
        """By workload, the place in the list of the reclaim that its last eviction goes back to."""

    def add(self, wrongs: Wrongs) -> None:
        """Take in the evictions of one moment. A decision for a victim counts for the reclaim that evicted that."""
        found, causes = self._found, {}
        for decision in wrongs.decisions:
            if (at := self._evicted_by.get(decision.gang.workload.workload)) is not None:
                more, first = lost_work(wrongs.books, decision.unmoved), found[at]
                found[at] = first._replace(ours=first.ours + more, passed_on=first.passed_on + more)
            elif loss := decision.loss():
                at = len(found)
                found.append(loss)
            causes |= {one.gang.workload.workload: at for one in decision.unmoved}
        self._evicted_by |= causes
