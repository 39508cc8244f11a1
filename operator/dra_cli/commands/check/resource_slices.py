"""ResourceSlices: amounts that make no sense, and pools whose slices are missing, disagree or repeat names."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from dra_cli.commands.check.device_classes import is_gpu
from dra_cli.commands.check.findings import Remark, Remarks, error, warning
from dra_scheduling.basics.features import PARTITIONABLE_DEVICES, Features
from dra_scheduling.basics.mappings import grouped
from dra_scheduling.basics.unknown_fields import UNKNOWN_FIELD
from dra_scheduling.devices import INCOMPLETE, PoolIndex
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import portion, shared_by_default, sizes_of
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.slices import Device, ResourceSlice
from kube_cel.quantity import Quantity

Found = Mapping[str, tuple[Remark, ...]]


class SharingTrap(NamedTuple):
    """Why a pod that asks for a whole card may have to share it, and what helps."""

    problem: str
    remedy: str


SHARED_BY_DEFAULT = SharingTrap(
    "a request for a whole device gets only a share, so other pods may run on the same card",
    "let a request without capacity take all memory (NVIDIA's driver: consumableShares=memory)",
)
WITHOUT_CAPACITY = SharingTrap(
    "a GPU is shareable but publishes no capacity, so any number of pods that ask for a whole one may get it",
    "turn off consumable shares in the driver of such nodes",
)


def slice_remarks(value: ResourceSlice) -> Remarks:
    """Yield what is wrong in one slice, whatever else its pool has."""
    spec = value.spec
    for number, defined in enumerate(spec.shared_counters):
        for name, counter in defined.counters.items():
            yield from _negative(counter.value, f'$.spec.sharedCounters[{number}].counters["{name}"].value')
    for number, device in enumerate(spec.devices):
        yield from _device_remarks(device, spec.driver, f"$.spec.devices[{number}]")


def _device_remarks(device: Device, driver: str, path: str) -> Remarks:
    for name, capacity in device.capacity.items():
        here = f'{path}.capacity["{name}"]'
        yield from _negative(capacity.value, f"{here}.value")
        if capacity.request_policy is not None and capacity.request_policy.valid_range is not None:
            yield from _negative(capacity.request_policy.valid_range.min, f"{here}.requestPolicy.validRange.min")
    for number, consumption in enumerate(device.consumes_counters):
        for name, counter in consumption.counters.items():
            yield from _negative(counter.value, f'{path}.consumesCounters[{number}].counters["{name}"].value')
    if device.allow_multiple_allocations and portion(device, driver, ()) is None:
        yield error(f"{path}.capacity", "expected room for a request that names no amounts, and there is none")


def _negative(value: Quantity, path: str) -> Remarks:
    if value.nano < 0:
        yield error(path, f"expected no negative amount, got {value}")


class SliceRemark(NamedTuple):
    """A remark about the slice of that name."""

    name: str
    remark: Remark


def sharing_remarks(slices: Iterable[ResourceSlice]) -> Found:
    """Return a warning for each trap of each driver, by the name of its first slice with that trap."""
    found: dict[tuple[str, SharingTrap], SliceRemark] = {}
    for value in sorted(slices, key=lambda value: value.metadata.name):
        driver = value.spec.driver
        for trap, number in sharing_traps(value):
            remark = warning(f"$.spec.devices[{number}].capacity", f"with driver {driver}, {': '.join(trap)}")
            found.setdefault((driver, trap), SliceRemark(value.metadata.name, remark))
    return {name: tuple(remarks) for name, remarks in grouped(found.values()).items()}


def sharing_traps(value: ResourceSlice) -> Iterator[tuple[SharingTrap, int]]:
    """Yield each trap of a slice, with the number of its first device that has it."""
    driver, devices = value.spec.driver, value.spec.devices
    if cards := shared_by_default(sizes_of(driver, devices)):
        yield SHARED_BY_DEFAULT, min(members(cards))
    for number, device in enumerate(devices):
        if device.allow_multiple_allocations and not device.capacity and is_gpu(driver, device):
            yield WITHOUT_CAPACITY, number
            return


def pool_remarks(slices: Iterable[ResourceSlice], features: Features) -> Found:
    """Return what is wrong with pools in their newest generation, by the name of the slice that shows it."""
    index = PoolIndex(features)
    newest: defaultdict[PoolKey, list[ResourceSlice]] = defaultdict(list)
    for value in sorted(slices, key=lambda value: (-value.spec.pool.generation, value.metadata.name)):
        index.apply(value)
        mates = newest[PoolKey(value.spec.driver, value.spec.pool.name)]
        if not mates or mates[0].spec.pool.generation == value.spec.pool.generation:
            mates.append(value)
    problems = dict(index.problems())
    found: defaultdict[str, list[Remark]] = defaultdict(list)
    for key, mates in newest.items():
        problem = problems.get(key)
        shown = []
        if not any(mate.spec.devices for mate in mates):
            message = f"pool {key.driver}/{key.pool} has no devices in its newest generation"
            shown.append(SliceRemark(mates[0].metadata.name, warning("$.spec.devices", message)))
        if problem is not None:
            whole = _closed(mates[0], "$.spec.pool", problem.text, warning if problem.reason == INCOMPLETE else error)
            if problem.has_unknown_field:
                whole = whole._replace(remark=replace(whole.remark, reason=UNKNOWN_FIELD))
            shown = [*places, *shown] if (places := list(_places(mates, features))) else [whole]
        for at in shown:
            found[at.name].append(at.remark)
    return {name: tuple(remarks) for name, remarks in found.items()}


def _places(mates: list[ResourceSlice], features: Features) -> Iterator[SliceRemark]:
    """Yield the fields to mend in a pool that the allocator refuses."""
    yield from _disagreements(mates)
    yield from _repetitions(mates)
    if features.has(PARTITIONABLE_DEVICES):
        yield from _undefined_counters(mates)


def _disagreements(mates: list[ResourceSlice]) -> Iterator[SliceRemark]:
    first, *others = mates
    wanted = first.spec.pool.resource_slice_count
    for other in others:
        count = other.spec.pool.resource_slice_count
        if count != wanted:
            problem = f"its slices disagree, {count} here and {wanted} in ResourceSlice {first.metadata.name}"
            yield _closed(other, "$.spec.pool.resourceSliceCount", problem)


def _repetitions(mates: list[ResourceSlice]) -> Iterator[SliceRemark]:
    devices: dict[str, str] = {}
    sets: dict[str, str] = {}
    for mate in mates:
        spec, name = mate.spec, mate.metadata.name
        for what, path, items, seen in (
            ("devices", "devices", [device.name for device in spec.devices], devices),
            ("counter sets", "sharedCounters", [defined.name for defined in spec.shared_counters], sets),
        ):
            for number, item in enumerate(items):
                home = seen.setdefault(item, name)
                if home != name or item in items[:number]:
                    problem = f"it has two {what} called {item}, the first in ResourceSlice {home}"
                    yield _closed(mate, f"$.spec.{path}[{number}].name", problem)


def _undefined_counters(mates: list[ResourceSlice]) -> Iterator[SliceRemark]:
    if len(mates) != mates[0].spec.pool.resource_slice_count:
        # The slice that defines them may not be there yet.
        return
    defined = {each.name: frozenset(each.counters) for mate in mates for each in mate.spec.shared_counters}
    for mate in mates:
        for number, device in enumerate(mate.spec.devices):
            for index, consumption in enumerate(device.consumes_counters):
                name, here = consumption.counter_set, f"$.spec.devices[{number}].consumesCounters[{index}]"
                if name not in defined:
                    yield _closed(mate, f"{here}.counterSet", f"it has no counter set {name}")
                    continue
                for counter in sorted(set(consumption.counters) - defined[name]):
                    problem = f"its counter set {name} has no counter {counter}"
                    yield _closed(mate, f'{here}.counters["{counter}"]', problem)


def _closed(value: ResourceSlice, path: str, problem: str, grade: Callable[[str, str], Remark] = error) -> SliceRemark:
    """Return the remark that a field of the slice keeps its whole pool from use."""
    key = PoolKey(value.spec.driver, value.spec.pool.name)
    return SliceRemark(value.metadata.name, grade(path, f"pool {key} has no usable devices: {problem}"))
