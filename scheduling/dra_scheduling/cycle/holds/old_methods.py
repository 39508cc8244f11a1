"""Holds for programs that have no loop, as earlier releases offered them."""

from collections.abc import Sequence

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.holds.forced_deletions import CooldownHolds
from dra_scheduling.cycle.holds.lent_holds import places_for, take_back
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod


class ForcedDeletions(CooldownHolds):
    """Cool-downs with their own clock, for a cluster without a loop. In a loop, `HoldEnds` ends them."""

    def advance(self, now: float) -> ClusterEvent:
        """Free the devices whose cool-down is over, with all other holds whose time is up."""
        if not self._book:
            return ClusterEvent.NOTHING
        self._book.expire(now)
        return self._book.take_freed()

    def next_time(self) -> float | None:
        """Return when the next hold ends, None if there is none."""
        return self._book.next_time()


class OldHeldMoves:
    """The lending of places, which the loop leaves to `lent_holds`."""

    _cluster: Cluster

    def lend(self, pods: Sequence[Pod]) -> list[Hold]:
        """Free the places that are held for these pods, and return them for `take_back` after the pods' attempt."""
        lent = list(places_for(self._cluster, pods).values())
        self._cluster.holds.lift(lent)
        return lent

    def take_back(self, moves: Sequence[Hold], pods: Sequence[Pod]) -> bool:
        """Hold the places again, but one for each pod that has a place now; return whether any was used up."""
        return take_back(self._cluster, moves, pods)
