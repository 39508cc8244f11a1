"""The least that one device counts for a request, where shares count by `ANY_CAPACITY`.

Only shareable devices are read, published ones and those of InstanceTypes. Requests that none of them serves with a
part keep an exact charge, and with it the short ways through limits, gangs and plans.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from dra_scheduling.charges.capacity import Capacity
from dra_scheduling.charges.device_measure import ONE_DEVICE, fraction_of
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.consumable_capacity import portion
from dra_scheduling.devices.selections import DeviceCriteria
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.slices import Device
from dra_scheduling.queues.amounts import DeviceResource

MOST_KEPT = 4096


class ShareEstimate(NamedTuple):
    """What a device counts at `least`, and what is `expected`: the least on published devices, if one serves."""

    least: int
    expected: int


class ShareEstimates:
    """Keeps each estimate until `revise`."""

    def __init__(self, capacity: Capacity, instance_types: Mapping[str, InstanceType]) -> None:
        self._capacity, self._instance_types = capacity, instance_types
        self._known: dict[tuple[DeviceResource, DeviceCriteria], ShareEstimate] = {}
        self._planned: list[tuple[str, Device]] = []
        self._seen = -1
        self._has_forgotten = False
        self.has_shareable = False
        self.follow_instance_types()

    def of(self, resource: DeviceResource, wish: DeviceCriteria) -> ShareEstimate:
        """Return the estimate for one device."""
        if (resource, wish) not in self._known:
            if len(self._known) >= MOST_KEPT:
                self._known, self._has_forgotten = {}, True
            self._known[resource, wish] = self._estimate(resource, wish)
        return self._known[resource, wish]

    def follow_instance_types(self) -> None:
        """Note that an InstanceType has changed."""
        self._seen = -1

    def revise(self) -> bool:
        """Follow the shareable devices; return whether demands have to be derived again."""
        if self._seen == self._capacity.shareable_changes:
            return False
        if self._seen < 0:
            groups = (group for one in self._instance_types.values() for group in one.spec.devices.groups)
            self._planned = [
                (one.driver, Device(one.name, capacity=one.capacity))
                for one in groups
                if one.allow_multiple_allocations
            ]
        self._seen, before = self._capacity.shareable_changes, (self._known, self.has_shareable, self._has_forgotten)
        self._known = {key: self._estimate(*key) for key in self._known}
        self.has_shareable, self._has_forgotten = bool(self._capacity.shareable or self._planned), False
        return before != (self._known, self.has_shareable, self._has_forgotten)

    def _estimate(self, resource: DeviceResource, criteria: DeviceCriteria) -> ShareEstimate:
        published = min(self._published(resource, criteria), default=0)
        planned = min(self._of_instance_types(resource, criteria), default=ONE_DEVICE)
        return ShareEstimate(min(published or planned, planned), published or planned)

    def _published(self, resource: DeviceResource, criteria: DeviceCriteria) -> Iterator[int]:
        seen = set()
        for own, view in self._capacity.shareable:
            usable = view.verdict(criteria).usable & view.shareable if own is resource else 0
            if usable and (look := (view.sizes, usable)) not in seen:
                seen.add(look)
                portions = view.portions(criteria)
                for number in members(usable):
                    yield fraction_of(resource, view.device(number), view.key.driver, dict(portions[number]), {})

    def _of_instance_types(self, resource: DeviceResource, criteria: DeviceCriteria) -> Iterator[int]:
        for driver, device in self._planned:
            if criteria.selection.may_select(driver) and (taken := portion(device, driver, criteria.capacity)):
                yield fraction_of(resource, device, driver, dict(taken), {})
