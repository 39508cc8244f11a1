"""The nodes of NodePools whose kubelets have rejected a controller's pods, also after these nodes are gone.

A rejected pod leaves its machine empty, and an empty one may go within a minute. So the pause before the next purchase
cannot rest on the nodes that are avoided. It doubles with each round of machines, and ends when a pod starts. Machines
that were bought together are one round, or a large gang would wait for an hour after one hiccup of a device plugin.

A controller that is created again under the same name inherits the pause. A restart keeps only the rejections whose
pods still exist, and knows their NodePool only while the node exists.
"""

from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange, grouped_by
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.state.cluster_clock import ClockReader, ClusterClock
from dra_scheduling.state.kubelet_rejections import MOST_REJECTIONS, WINDOW_SECONDS, Concerned, KubeletRejection
from dra_scheduling.state.node_sources import (
    FIRST_PURCHASE_PAUSE,
    LONGEST_PURCHASE_PAUSE,
    MOST_POOLS_IN_A_ROW,
    MachineOrigin,
    MachineSource,
    purchase_pause,
)
from dra_scheduling.waits import WaitKind

REMEMBERED_SECONDS = 6 * LONGEST_PURCHASE_PAUSE
"""While no pod starts. It spans so many rounds that the pause stays at its longest."""


class RejectingMachine(Value, frozen=True, kw_only=True):
    """The rejections of one controller's pods on one node, from the `first` to the `last`."""

    controller: Concerned
    node: str
    source: MachineSource
    bought_at: float
    first: float
    last: float
    pods: tuple[str, ...]
    """The names of the first `MOST_REJECTIONS`."""
    is_new: bool = False
    """Whether the node was launched for one of these pods."""
    is_gone: bool = False
    is_over: bool = False
    """Whether another node has started a pod of the controller since."""
    is_source_cleared: bool = False
    """Whether that node has the same `source`."""

    @property
    def keeps_rejecting(self) -> bool:
        """Whether it was no single mishap."""
        return len(self.pods) >= MOST_REJECTIONS

    @property
    def has_failed(self) -> bool:
        """Whether it counts against the next purchase. Of pods without a controller, one says nothing of the next."""
        return self.keeps_rejecting or (self.is_new and bool(self.controller.controller))


class PurchasePause(NamedTuple):
    """From when on pods get a new node, and from when on one of a NodePool that has not rejected them."""

    buys_from: float = 0.0
    changes_pool_from: float = 0.0


class RejectingMachines(ClockReader):
    """The machines by controller."""

    def __init__(self, clock: ClusterClock) -> None:
        super().__init__(clock)
        self.by_controller: dict[Concerned, list[RejectingMachine]] = {}

    def __bool__(self) -> bool:
        return bool(self.by_controller)

    def __iter__(self) -> Iterator[RejectingMachine]:
        return (one for controller in self.by_controller for one in self._of(controller))

    def add(self, rejection: KubeletRejection, origin: MachineOrigin) -> None:
        """Take note of a rejection, once."""
        controller, time = rejection.concerned[0], rejection.time
        known = self.by_controller.get(controller, [])
        here = next((one for one in known if one.node == rejection.node and not one.is_gone), None)
        before = here if here and here.last + WINDOW_SECONDS > time else None
        pods = (*(before.pods if before else ()), rejection.name)
        # By name, since a StatefulSet deletes its rejected pod, and a later scheduler sees only the next one.
        is_new = any(ObjectKey(rejection.namespace, name) in origin.nominees for name in pods)
        machine = RejectingMachine(
            controller=controller,
            node=rejection.node,
            source=origin.source,
            bought_at=origin.bought_at or time,
            first=min(before.first, time) if before else time,
            last=max(before.last, time) if before else time,
            pods=pods[:MOST_REJECTIONS],
            is_new=is_new or bool(here and here.is_new),
        )
        self.by_controller[controller] = [*(one for one in known if one is not here), machine]

    def started(self, controller: Concerned, node: str, source: MachineSource | None, bound_at: float) -> None:
        """Take note that a pod of the controller runs. The API server's times have whole seconds."""
        kept = []
        for one in self.by_controller.get(controller, ()):
            if one.last // 1 > bound_at:
                kept.append(one)
            elif one.node != node or one.is_gone:
                kept.append(replace(one, is_over=True, is_source_cleared=one.is_source_cleared or one.source == source))
        exchange(self.by_controller, controller, kept or None)

    def forget_node(self, name: str) -> None:
        """Give the next node of that name a fresh start."""
        for some in self.by_controller.values():
            some[:] = [replace(one, is_gone=True) if one.node == name else one for one in some]

    def keep_only(self, machines: Iterable[RejectingMachine]) -> None:
        """Know these machines and no others."""
        self.by_controller = grouped_by(machines, attrgetter("controller"))

    def sources(self, controller: Concerned) -> list[tuple[float, MachineSource]]:
        """Return where the controller's failed machines came from, each with the time of its first rejection."""
        return [(one.first, one.source) for one in self._of(controller) if one.has_failed and not one.is_source_cleared]

    def pause(self, controller: Concerned, suspect_since: float | None) -> PurchasePause:
        """Return the pause of the controller's pods. `suspect_since` is what the nodes that they avoid now say."""
        failed = [one for one in self._of(controller) if one.has_failed]
        in_vain = [one for one in failed if not one.is_over]
        rounds = _rounds(in_vain)
        if len(rounds) > 1:
            start = rounds[-1]
        elif suspect_since is not None:
            start = max((suspect_since, *rounds))
        else:
            return PurchasePause()
        goes_on = failed and len({one.source.pool for one in in_vain}) < MOST_POOLS_IN_A_ROW
        return PurchasePause(start + purchase_pause(len(rounds)), 0.0 if goes_on else start + FIRST_PURCHASE_PAUSE)

    def given_up(self) -> Iterator[RejectingMachine]:
        """Yield the machines that keep rejecting pods beyond the deadline, or their own, which start elsewhere."""
        for one in self:
            is_due = one.first + WaitKind.FAILING_MACHINE.seconds <= self.now or (one.is_new and one.is_over)
            if is_due and one.keeps_rejecting and not one.is_gone and one.last + WINDOW_SECONDS > self.now:
                yield one

    def _of(self, controller: Concerned) -> Iterator[RejectingMachine]:
        for one in self.by_controller.get(controller, ()):
            if one.last + (REMEMBERED_SECONDS if one.has_failed and not one.is_over else WINDOW_SECONDS) > self.now:
                yield one


def _rounds(machines: Iterable[RejectingMachine]) -> list[float]:
    """Return when each round began to fail. A machine that was bought after that time begins the next one."""
    times: list[float] = []
    for one in sorted(machines, key=attrgetter("first")):
        if not times or one.bought_at >= times[-1]:
            times.append(one.first)
    return times
