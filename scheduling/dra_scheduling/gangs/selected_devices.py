"""Which devices selectors select, for reports. The loop does not know that of nodes which an earlier rule refuses.

It shares no answer with the loop, whose work a replay must repeat. A device that would cost too much to ask about
counts as selected, which only raises the bounds that reports prove.
"""

from collections.abc import Hashable, Mapping

from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.devices.cel_views import DRIVER_ONLY, by_marks, device_view
from dra_scheduling.devices.device_criteria import Selection
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.model.slices import Device
from kube_cel import EvaluationError
from kube_cel.reads import Read

MOST_EVALUATIONS, MOST_COST = 256, 100_000
"""Of one selection: for so many devices that differ in what it reads, and of this estimated cost in all."""
KEPT_SELECTIONS, KEPT_READS = 256, 8


class _Answers:
    """What one selection has said, by driver and by what it reads of a device."""

    __slots__ = ("_drivers", "_known", "_most", "_selection")

    def __init__(self, selection: Selection) -> None:
        self._selection = selection
        self._most = min(MOST_EVALUATIONS, MOST_COST // max(sum(one.most_cost for one in selection.programs), 1))
        self._drivers: dict[str, bool] = {}
        self._known: dict[tuple[str, Hashable], bool] = {}

    def of_driver(self, driver: str) -> bool:
        """Whether any device of the driver may be selected."""
        if (found := self._drivers.get(driver)) is None:
            found = self._drivers[driver] = self._selection.may_select(driver)
        return found

    def of_device(self, driver: str, mark: Hashable, device: Device) -> bool:
        """Whether the devices with this mark may be selected."""
        if (found := self._known.get((driver, mark))) is None:
            if len(self._known) >= self._most:
                return True
            found = self._known[driver, mark] = self._selects(driver, device)
        return found

    def _selects(self, driver: str, device: Device) -> bool:
        view = device_view(driver, device)
        try:
            return all(one.evaluate(view) for one in self._selection.programs)
        except EvaluationError:
            # It fails in the same way for the loop, which then does not hand out the device.
            return False


class SelectedDevices:
    """The answers for the present slices. It keeps them alive, and so has to go when one changes."""

    __slots__ = ("_alike", "_answers")

    def __init__(self) -> None:
        self._answers: dict[Selection, _Answers] = {}
        self._alike: dict[frozenset[Read], dict[IndexedSlice, Mapping[Hashable, int]]] = {}

    def __call__(self, pool: PoolOnNode, selection: Selection) -> int:
        """Return the devices of the pool that may be selected."""
        answers = self._answers.get(selection)
        answers = answers or keep_bounded(self._answers, selection, _Answers(selection), KEPT_SELECTIONS)
        driver, reads, found = pool.key.driver, selection.reads, 0
        if not answers.of_driver(driver):
            return 0
        if reads is not None and reads <= DRIVER_ONLY:
            return pool.everything
        for view in pool.slice_views:
            devices = view.indexed_slice.devices
            for mark, alike in self._told_apart(view.indexed_slice, reads).items():
                if alike & view.visible and answers.of_device(driver, mark, devices[alike.bit_length() - 1]):
                    found |= (alike & view.visible) << view.offset
        return found

    def _told_apart(self, indexed: IndexedSlice, reads: frozenset[Read] | None) -> Mapping[Hashable, int]:
        if reads is None:
            return {(indexed, number): 1 << number for number in range(len(indexed.devices))}
        if (by_slice := self._alike.get(reads)) is None:
            by_slice = keep_bounded(self._alike, reads, {}, KEPT_READS)
        if (found := by_slice.get(indexed)) is None:
            found = by_slice[indexed] = by_marks(indexed.key.driver, indexed.devices, reads)
        return found
