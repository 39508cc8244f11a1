"""What the explanations of one cluster share, so that none has to read the whole cluster again."""

from collections.abc import Iterable
from functools import cached_property

from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.equivalent_nodes import DeviceStates
from dra_scheduling.fit.ranking.node_signatures import MOST_READ
from dra_scheduling.victims.occupants import Occupants


class ExplainCache:
    """Caches that follow the changes of a cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self._states = DeviceStates(cluster.pools, cluster.ledger)

    @cached_property
    def occupants(self) -> Occupants:
        """The possible victims. They watch the cluster for good, so there must not be new ones for each search."""
        return Occupants(self.cluster)

    def device_states(self, queries: Iterable[ClaimQuery]) -> DeviceStates | None:
        """Return states that differ in all that these claims select by; None if that is not known."""
        asks = (ask for query in queries for alternatives in query.asks for ask in alternatives)
        read = [program.reads for ask in asks for program in ask.alternative.criteria.selection.programs]
        if None in read:
            return None
        reads = frozenset(one for some in read for one in some or () if one[0] == "attributes")
        if not reads <= self._states.reads:
            both = reads | self._states.reads
            reads = both if len(both) <= MOST_READ else reads
            self._states = DeviceStates(self.cluster.pools, self.cluster.ledger, reads)
        return self._states


def explain_cache(snapshot: Snapshot) -> ExplainCache:
    """Return those of the snapshot's cluster."""
    return snapshot.kept(_of_snapshot)


def _of_snapshot(snapshot: Snapshot) -> ExplainCache:
    return ExplainCache(snapshot.cluster)
