"""Where a node came from. A failure there may be that of its whole NodePool or instance type."""

from collections.abc import Container, Iterable, Iterator
from typing import NamedTuple

from dra_scheduling.basics.mappings import remove_member
from dra_scheduling.basics.pauses import doubling_pause
from dra_scheduling.model.base import Value
from dra_scheduling.model.crds.instancetypes import INSTANCE_TYPE_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import NODE_POOL_LABEL
from dra_scheduling.state.cluster_clock import ClockReader, ClusterClock
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.waits import WaitKind

MOST_POOLS_IN_A_ROW = 3
"""A pod that has failed in so many NodePools is likely to be the cause itself."""
FIRST_PURCHASE_PAUSE, LONGEST_PURCHASE_PAUSE = WaitKind.UNTRIED_POOL.seconds, WaitKind.PURCHASE_PAUSE.seconds


class MachineSource(Value, frozen=True, order=True):
    """A node's NodePool and instance type."""

    pool: str
    instance_type: str = ""


class MachineOrigin(NamedTuple):
    """A node's `source`, and when and for which pods its NodeClaim was made, if that is known."""

    source: MachineSource
    bought_at: float = 0.0
    nominees: frozenset[ObjectKey] = frozenset()


class SourceDoubt(Value, frozen=True):
    """The last failure of a controller's pod on a node of a `source` that has started none of its pods since."""

    controller: str
    source: MachineSource
    time: float


class SourceDoubts(ClockReader):
    """Keeps consolidation from a cheap NodePool that fails: each try evicts a running pod, which then comes back."""

    def __init__(self, clock: ClusterClock) -> None:
        super().__init__(clock)
        self._times: dict[str, dict[MachineSource, float]] = {}

    def __bool__(self) -> bool:
        return bool(self._times)

    def __iter__(self) -> Iterator[SourceDoubt]:
        return (one for controller in sorted(self._times) for one in self._of(controller))

    def add(self, controller: str, source: MachineSource | None, time: float) -> None:
        """Take note of a failure. Consolidation evicts no pod without a controller."""
        if controller and source:
            times = self._times.setdefault(controller, {})
            times[source] = max(time, times.get(source, time))

    def started(self, controller: str, source: MachineSource, bound_at: float) -> None:
        """Take note that a pod of the controller runs. The API server's times have whole seconds."""
        if (time := self._times.get(controller, {}).get(source)) is not None and time // 1 <= bound_at:
            remove_member(self._times, controller, source)

    def keep_only(self, doubts: Iterable[SourceDoubt]) -> None:
        """Know these doubts and no others."""
        kept, self._times = list(doubts), {}
        for one in kept:
            self.add(one.controller, one.source, one.time)

    def against(self, controller: str, pool: str, types: Container[str]) -> MachineSource | None:
        """Return a doubted source that has this NodePool or one of these types."""
        sources = (one.source for one in self._of(controller))
        return next((one for one in sources if one.pool == pool or one.instance_type in types), None)

    def _of(self, controller: str) -> Iterator[SourceDoubt]:
        for source, time in sorted(self._times.get(controller, {}).items()):
            if time + WaitKind.FAILED_SOURCE.seconds > self.now:
                yield SourceDoubt(controller, source, time)


def source_of(state: NodeState | None) -> MachineSource | None:
    """Return None for a node that is unknown, or no NodePool's."""
    labels = state.node.metadata.labels if state is not None else {}
    pool = labels.get(NODE_POOL_LABEL)
    return MachineSource(pool, labels.get(INSTANCE_TYPE_LABEL, "")) if pool else None


def purchase_pause(failures: int) -> float:
    """Return how long pods that may be the cause themselves get no new node, after so many machines have failed."""
    return doubling_pause(failures, FIRST_PURCHASE_PAUSE, LONGEST_PURCHASE_PAUSE)
