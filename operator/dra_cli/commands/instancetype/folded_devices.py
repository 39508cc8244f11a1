"""Folds single devices and counter sets into the groups of an InstanceType, which expand to exactly these again.

Grouping may change the order of devices. Pods that share partitioned GPUs can then be packed differently in a plan than
on the node.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import takewhile
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.listings.running_machines import DriverItem
from dra_scheduling.instancetypes.device_groups import INDEX, at_index
from dra_scheduling.model.crds.instancetypes import (
    AttributeBinding,
    BoundDevices,
    CounterSetGroup,
    DeviceGroup,
    InstanceDevices,
)
from dra_scheduling.model.node_selectors import PromisedTaint
from dra_scheduling.model.slices import CounterSet, Device, DeviceAttribute

LARGEST_GROUP = 512


class _Run(NamedTuple):
    """Items whose names are `pattern` with the indexes from 0 on."""

    driver: str
    pattern: str
    members: Sequence[DriverItem]


def folded_devices(
    devices: Mapping[DriverItem, Device],
    counter_sets: Mapping[DriverItem, CounterSet],
    bound: Mapping[str, Sequence[Sequence[DriverItem]]],
) -> InstanceDevices:
    """Return the devices in few groups; `bound` has by attribute the sets of devices that agree on it."""
    runs = _runs(list(devices), lambda keys: _groupable([devices[key] for key in keys]))
    drivers = {key.driver for key in devices}
    sets = _runs(
        [key for key in counter_sets if key.driver in drivers],
        lambda keys: _leading([counter_sets[key].counters for key in keys]),
    )
    return InstanceDevices(
        groups=tuple(_group(run, [devices[key] for key in run.members]) for run in runs),
        shared_counters=tuple(
            CounterSetGroup(run.driver, run.pattern, len(run.members), counter_sets[run.members[0]].counters)
            for run in sets
        ),
        bindings=tuple(
            AttributeBinding(name, tuple(_named(set(keys), runs))) for name, every in bound.items() for keys in every
        ),
    )


def _runs(keys: Sequence[DriverItem], groupable: Callable[[Sequence[DriverItem]], int]) -> list[_Run]:
    """Return runs that hold each key once, in the order of the keys. `groupable` says how many may begin a group."""
    order = {key: number for number, key in enumerate(keys)}
    possible = []
    for key in keys:
        for pattern in _patterns(key.name):
            numbered = (DriverItem(key.driver, at_index(pattern, index)) for index in range(LARGEST_GROUP))
            members = list(takewhile(order.__contains__, numbered))
            possible.append(_Run(key.driver, pattern, members[: groupable(members)]))
    left, runs = set(keys), []
    for run in sorted(possible, key=lambda one: -len(one.members)):
        members = list(takewhile(left.__contains__, run.members))
        if members[1:]:
            runs.append(run._replace(members=members))
            left.difference_update(members)
    runs += (_Run(key.driver, key.name, (key,)) for key in left)
    return sorted(runs, key=lambda run: min(order[key] for key in run.members))


def _patterns(text: str) -> Iterator[str]:
    """Yield what the text may be at index 0, the last place first."""
    return (f"{text[:at]}{INDEX}{text[at + 1 :]}" for at in reversed(range(len(text))) if text[at] == "0")


def _best_pattern(texts: Sequence[str]) -> tuple[int, str]:
    """Return how many of the first texts one pattern gives, and that pattern; it need not have an index."""
    counted = (
        (_true_at_first([at_index(pattern, index) == text for index, text in enumerate(texts)]), pattern)
        for pattern in (texts[0], *_patterns(texts[0]))
    )
    return max(counted, key=lambda one: one[0])


def _true_at_first(answers: Sequence[bool]) -> int:
    return [*answers, False].index(False)


def _leading(values: Sequence[object]) -> int:
    return _true_at_first([one == values[0] for one in values])


def _groupable(devices: Sequence[Device]) -> int:
    """Return how many of the first devices differ only in what a group can give each of them."""
    count = _leading([(one.attributes.keys(), _shape(one)) for one in devices])
    drawn = zip(*(one.consumes_counters for one in devices[:count]), strict=True)
    return min([count, *(_best_pattern([one.counter_set for one in column])[0] for column in drawn)])


def _shape(device: Device) -> Device:
    drawn = tuple(replace(one, counter_set="") for one in device.consumes_counters)
    return replace(device, name="", attributes={}, consumes_counters=drawn)


def _group(run: _Run, devices: Sequence[Device]) -> DeviceGroup:
    first = devices[0]
    columns = {name: tuple(one.attributes[name] for one in devices) for name in first.attributes}
    common = {name: one for name, values in columns.items() if (one := _for_all(values)) is not None}
    drawn = zip(*(one.consumes_counters for one in devices), strict=True)
    return DeviceGroup(
        driver=run.driver,
        name=run.pattern,
        count=len(devices),
        attributes=common,
        attributes_by_index={name: values for name, values in columns.items() if name not in common},
        capacity=first.capacity,
        consumes_counters=tuple(
            replace(column[0], counter_set=_best_pattern([one.counter_set for one in column])[1]) for column in drawn
        ),
        allow_multiple_allocations=first.allow_multiple_allocations,
        taints=tuple(PromisedTaint(one.key, one.value, one.effect) for one in first.taints),
        binds_to_node=first.binds_to_node,
        binding_conditions=first.binding_conditions,
        binding_failure_conditions=first.binding_failure_conditions,
        node_allocatable_resources=first.node_allocatable_resources,
    )


def _for_all(values: Sequence[DeviceAttribute]) -> DeviceAttribute | None:
    """Return the one attribute that gives each device its value, None where there is none."""
    texts = [one.string for one in values if one.string is not None]
    if len(texts) < len(values):
        return values[0] if _leading(values) == len(values) else None
    count, pattern = _best_pattern(texts)
    return DeviceAttribute(string=pattern) if count == len(values) else None


def _named(keys: set[DriverItem], runs: Sequence[_Run]) -> Iterator[BoundDevices]:
    for run in runs:
        indexes = tuple(index for index, key in enumerate(run.members) if key in keys)
        if len(indexes) == 1:
            yield BoundDevices(run.driver, run.members[indexes[0]].name)
        elif indexes:
            yield BoundDevices(run.driver, run.pattern, () if len(indexes) == len(run.members) else indexes)
