"""The sizes of the partitions that a request may get, of published ones and of those of InstanceTypes."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from dra_scheduling.charges.capacity import Capacity
from dra_scheduling.charges.device_measure import fraction_of, may_be_partition
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.cel_views import device_view
from dra_scheduling.devices.device_criteria import DeviceCriteria
from dra_scheduling.devices.ledger import CounterKey
from dra_scheduling.model.crds.instancetypes import InstanceDevices, InstanceType
from dra_scheduling.model.slices import Device
from dra_scheduling.queues.amounts import DeviceResource
from kube_cel import EvaluationError

MOST_KEPT = 4096


class SizeRange(NamedTuple):
    """What one device counts at least and at most."""

    least: int
    most: int


class _PlannedPartition(NamedTuple):
    driver: str
    device: Device
    counters: Mapping[CounterKey, int]


class PartitionEstimates:
    """Each estimate is kept until `revise`. It is false while there are no partitions."""

    def __init__(self, capacity: Capacity, instance_types: Mapping[str, InstanceType]) -> None:
        self._capacity, self._instance_types = capacity, instance_types
        self._known: dict[tuple[DeviceResource, DeviceCriteria], SizeRange | None] = {}
        self._planned: list[_PlannedPartition] = []
        self._has_any = self._has_forgotten = False

    def __bool__(self) -> bool:
        return self._has_any

    def of(self, resource: DeviceResource, criteria: DeviceCriteria) -> SizeRange | None:
        """Return the range for one device, None if no partition matches or the resource counts each as 1."""
        if (resource, criteria) not in self._known:
            if len(self._known) >= MOST_KEPT:
                self._known, self._has_forgotten = {}, True
            self._known[resource, criteria] = self._estimate(resource, criteria)
        return self._known[resource, criteria]

    def revise(self, *, with_instance_types: bool) -> bool:
        """Follow the partitions; return whether demands have to be derived again."""
        if with_instance_types:
            self._planned = [one for kind in self._instance_types.values() for one in _partitions_of(kind.spec.devices)]
        before = self._known, self._has_any, self._has_forgotten
        self._known = {key: self._estimate(*key) for key in self._known}
        self._has_any, self._has_forgotten = bool(self._capacity.partitioned or self._planned), False
        return before != (self._known, self._has_any, self._has_forgotten)

    def _estimate(self, resource: DeviceResource, criteria: DeviceCriteria) -> SizeRange | None:
        if not resource.sizes_partitions:
            return None
        sizes = {*self._published(resource, criteria), *self._of_instance_types(resource, criteria)}
        return SizeRange(min(sizes), max(sizes)) if sizes else None

    def _published(self, resource: DeviceResource, criteria: DeviceCriteria) -> Iterator[int]:
        seen = set()
        for own, view in self._capacity.partitioned:
            usable, totals = view.verdict(criteria).usable if own is resource else 0, view.pool.totals
            # Pools whose devices all draw the same from equal counters have the same sizes.
            is_drawn = not usable & ~view.profile.consumers
            if usable and (look := (view.profile, usable, *totals.values()) if is_drawn else view) not in seen:
                seen.add(look)
                partitions = filter(may_be_partition, map(view.device, members(usable)))
                yield from (fraction_of(resource, one, view.key.driver, {}, totals) for one in partitions)

    def _of_instance_types(self, resource: DeviceResource, criteria: DeviceCriteria) -> Iterator[int]:
        for driver, device, counters in self._planned:
            with suppress(EvaluationError):
                if all(program.evaluate(device_view(driver, device)) for program in criteria.selection.programs):
                    yield fraction_of(resource, device, driver, {}, counters)


def _partitions_of(devices: InstanceDevices) -> Iterator[_PlannedPartition]:
    """Yield one device of each group of partitions, with the counters that it draws from."""
    totals = {
        (group.driver, group.name.replace("{index}", str(index))): group.counters
        for group in devices.shared_counters
        for index in range(min(group.count, MOST_KEPT))
    }
    for group in devices.groups:
        attributes = group.attributes | {
            name: values[0] for name, values in group.attributes_by_index.items() if values
        }
        device = Device(
            group.name, attributes=attributes, capacity=group.capacity, consumes_counters=group.consumes_counters
        )
        if may_be_partition(device):
            counters = {
                (one.counter_set, name): total.value.nano
                for one in group.consumes_counters
                for name, total in totals.get((group.driver, one.counter_set.replace("{index}", "0")), {}).items()
            }
            yield _PlannedPartition(group.driver, device, counters)
