"""What a request asks of a device, what that selects as bits, and the budget for evaluating its CEL selectors."""

from collections.abc import Callable
from functools import lru_cache
from typing import NamedTuple

import msgspec

from dra_scheduling.devices.consumable_capacity import Amounts
from dra_scheduling.model.node_selectors import Toleration
from kube_cel import Program, compile_selector
from kube_cel.reads import Read

COST_PER_READING = 4_096
"""So much is evaluated between two readings of the clock: some hundred devices, or one where it takes long."""
COST_OF_EVALUATION = 16
"""What an evaluation costs at least."""


class SelectorText(NamedTuple):
    """An expression and what people call it, for example `selector 1 of class gpu.example.com`."""

    origin: str
    expression: str


class Selection:
    """A conjunction of programs. One object stands for one content, so that answers are found by identity.

    A later program is asked only about the devices that the earlier ones selected.
    """

    __slots__ = ("origins", "programs", "reads")

    def __init__(self, texts: tuple[SelectorText, ...]) -> None:
        self.origins = tuple(text.origin for text in texts)
        self.programs: tuple[Program, ...] = tuple(compile_selector(text.expression) for text in texts)
        reads = [program.reads for program in self.programs]
        self.reads = None if None in reads else frozenset[Read]().union(*filter(None, reads))
        """All that the programs read of a device, None where that depends on the device."""

    def may_select(self, driver: str) -> bool:
        """Whether some device of the driver could be selected, as far as the driver alone tells."""
        return all(program.may_match(driver) for program in self.programs)


@lru_cache(maxsize=4096)
def selection(texts: tuple[SelectorText, ...]) -> Selection:
    """Return the selection of these selectors; equal texts give the same object. Raises `CompileError`."""
    return Selection(texts)


class DeviceCriteria:
    """What makes a device suitable for a request: selectors, tolerated taints, amounts of capacity.

    One object stands for one content, so that answers are found by identity.
    """

    __slots__ = ("capacity", "selection", "tolerations")

    def __init__(self, selected: Selection, tolerations: tuple[Toleration, ...], capacity: Amounts) -> None:
        self.selection = selected
        self.tolerations = tolerations
        self.capacity = capacity


@lru_cache(maxsize=4096)
def device_criteria(
    selected: Selection, tolerations: tuple[Toleration, ...] = (), capacity: Amounts = ()
) -> DeviceCriteria:
    """Return the criteria of this content; equal contents give the same object."""
    return DeviceCriteria(selected, tolerations, capacity)


class SelectorMasks(msgspec.Struct, frozen=True, kw_only=True):
    """Which devices the criteria select (`matching`), and which of those may be handed out at all (`usable`).

    Not meant are devices on which a selector failed (`failed`) and selected ones that can never give the capacity asked
    for (`lacking`). `tainted` ones are meant, and not usable because a taint is not tolerated: one of `taints`.
    """

    matching: int
    usable: int
    failed: int = 0
    lacking: int = 0
    tainted: int = 0
    taints: tuple[str, ...] = ()

    @property
    def numbers(self) -> tuple[int, int, int, int, int, tuple[str, ...]]:
        """How many devices there are of each kind, and the taints."""
        return (
            self.matching.bit_count(),
            self.usable.bit_count(),
            self.failed.bit_count(),
            self.lacking.bit_count(),
            self.tainted.bit_count(),
            self.taints,
        )


def _never() -> bool:
    return False


class EvaluationBudget:
    """The time for evaluating CEL selectors. It reads the clock now and then, and ends once it `was_late`."""

    __slots__ = ("_is_late", "_left", "was_late")

    def __init__(self, is_late: Callable[[], bool] = _never) -> None:
        self._is_late = is_late
        self._left = COST_PER_READING
        self.was_late = False

    def is_over(self, cost: int) -> bool:
        """Whether it is too late to evaluate something of this estimated cost."""
        self._left -= max(cost, COST_OF_EVALUATION)
        if self._left < 0 and not self.was_late:
            self._left = COST_PER_READING
            self.was_late = self._is_late()
        return self.was_late
