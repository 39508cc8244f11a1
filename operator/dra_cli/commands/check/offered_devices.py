"""The devices of an input, asked by selectors."""

from collections.abc import Iterable, Sequence
from functools import lru_cache, reduce
from typing import NamedTuple

import msgspec

from dra_cli.commands.check.findings import Remarks, warning
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.mappings import largest_of
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.model.slices import DeviceSelector, ResourceSlice
from kube_cel import CompileError, Program, compile_selector


class DeviceSelection(msgspec.Struct, frozen=True, eq=False):
    """Some devices of the input: one mask a slice, and how many they are. It is equal to itself alone."""

    masks: tuple[int, ...]
    count: int

    @classmethod
    def of(cls, masks: Iterable[int]) -> DeviceSelection:
        """Return the selection of these devices."""
        chosen = tuple(masks)
        return cls(chosen, sum(mask.bit_count() for mask in chosen))


class Failures(NamedTuple):
    """On how many devices a program fails, and how it does on the first of them."""

    devices: int
    first: str


class NamedSelection(NamedTuple):
    """What selectors choose from, and how messages call it: `of the input`."""

    choice: DeviceSelection
    whose: str


class OfferedDevices:
    """The devices in the newest generation of every pool of the input.

    Answers are kept: many claims of a cluster ask for the same.
    """

    def __init__(self, slices: Iterable[ResourceSlice], features: Features = DEFAULT_FEATURES) -> None:
        indexed = [IndexedSlice(value, features) for value in slices]
        newest = largest_of((one.key, one.content.spec.pool.generation) for one in indexed)
        self._slices = tuple(one for one in indexed if one.content.spec.pool.generation == newest[one.key])
        self.everything = DeviceSelection.of(indexed_slice.everything for indexed_slice in self._slices)
        self._narrowed: dict[tuple[DeviceSelection, Program], DeviceSelection] = {}
        self._failures: dict[tuple[DeviceSelection, Program], Failures] = {}

    def narrowed(self, choice: DeviceSelection, program: Program) -> DeviceSelection:
        """Return the devices that the program selects among these."""
        found = self._narrowed.get((choice, program))
        if found is None:
            pairs = zip(self._slices, choice.masks, strict=True)
            found = DeviceSelection.of(indexed_slice.evaluate(program, mask)[0] for indexed_slice, mask in pairs)
            self._narrowed[choice, program] = found
        return found

    def failures(self, choice: DeviceSelection, program: Program) -> Failures:
        """Return how the program fails on some of these devices."""
        found = self._failures.get((choice, program))
        if found is None:
            pairs = zip(self._slices, choice.masks, strict=True)
            failing = ((one, number) for one, mask in pairs for number in members(one.evaluate(program, mask)[1]))
            texts = [one.error_text(program, number) for one, number in failing]
            found = self._failures[choice, program] = Failures(len(texts), texts[0] if texts else "")
        return found


def programs_of(selectors: Sequence[DeviceSelector]) -> tuple[Program, ...] | None:
    """Return the compiled selectors, None if one of them does not compile."""
    compiled = tuple(_compiled(one.cel.expression if one.cel is not None else "") for one in selectors)
    programs = tuple(program for program in compiled if isinstance(program, Program))
    return programs if len(programs) == len(compiled) else None


def match_remarks(
    selectors: Sequence[DeviceSelector], path: str, offer: OfferedDevices, among: NamedSelection
) -> Remarks:
    """Yield a warning for the selector that leaves no device of those that are there."""
    programs = programs_of(selectors)
    if programs is None or not among.choice.count:
        return
    left, whose = among.choice, among.whose
    for number, program in enumerate(programs):
        narrowed = offer.narrowed(left, program)
        if not narrowed.count:
            failures = offer.failures(left, program)
            failed = f"; it fails on {failures.devices} of them: {failures.first}" if failures.devices else ""
            message = f"selects none of the {left.count} devices {whose}{failed}"
            yield warning(f"{path}[{number}].cel.expression", message)
            return
        left, whose = narrowed, "that the selectors before it leave"


def selected(
    selectors: Sequence[DeviceSelector], offer: OfferedDevices, among: DeviceSelection
) -> DeviceSelection | None:
    """Return the devices that all selectors select; None if one of them does not compile."""
    programs = programs_of(selectors)
    return None if programs is None else reduce(offer.narrowed, programs, among)


@lru_cache(maxsize=4096)
def _compiled(expression: str) -> Program | CompileError:
    try:
        return compile_selector(expression)
    except CompileError as failure:
        return failure
