"""A host that devices are asked of: the instance types that it may become, and the devices that each will have."""

from collections.abc import Iterable
from functools import cached_property

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.requirements import Requirement, Requirements
from dra_scheduling.devices import NodePlace, PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.free_devices import FreeDevices
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.devices.pool_validity import Pool
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import DeviceID, PoolKey
from dra_scheduling.model.slices import Device, ResourcePool, ResourceSlice
from dra_scheduling.template_devices.seen_devices import SeenTemplatePool

Offering = tuple[Requirement, ...]
ANYWHERE = NodePlace("", {})


class TemplateDevices:
    """Template pools in the order of drivers and names; made once a type and kept, with all that is found out of them.

    A template is of the instance that it comes with: what it says about nodes, generations and numbers of slices does
    not matter. Otherwise it obeys the rules of published slices, so that nothing is promised that cannot be published.
    """

    def __init__(
        self,
        slices: Iterable[ResourceSlice] = (),
        features: Features = DEFAULT_FEATURES,
        rules: tuple[DeviceTaintRule, ...] = (),
    ) -> None:
        """`rules` taint the devices besides what the slices say; they must not name pools, which have no name yet."""
        self._slices = tuple(slices)
        self._features = features
        by_pool = grouped_by(self._slices, lambda template: PoolKey(template.spec.driver, template.spec.pool.name))
        self.pools = tuple(_pool(key, by_pool[key], features, rules) for key in sorted(by_pool))
        self.drivers = frozenset(pool.key.driver for pool in self.pools)
        self.fresh: dict[PoolOnNode, FreeDevices] = {pool: pool.free_devices_with(None) for pool in self.pools}

    @cached_property
    def by_id(self) -> dict[DeviceID, Device]:
        """All devices, in the order of their pools."""
        devices = ((pool.key, pool.device(number)) for pool in self.pools for number in members(pool.everything))
        return {DeviceID(*key, device.name): device for key, device in devices}

    def tainted(self, rules: tuple[DeviceTaintRule, ...]) -> TemplateDevices:
        """Return the same devices with the taints of these rules."""
        return TemplateDevices(self._slices, self._features, rules)


NO_DEVICES = TemplateDevices()


class DeviceHostType(msgspec.Struct, frozen=True, kw_only=True):
    """An instance type. It can be had under the labels of any of its offerings, without offerings under all."""

    name: str
    devices: TemplateDevices = NO_DEVICES
    offerings: tuple[Offering, ...] = ()


class DeviceHost(msgspec.Struct, frozen=True, kw_only=True):
    """A node that is there, or one that could be. Names are unique among all candidates.

    `requirements` are those of the candidate together with those of the pod that is to be placed. `node` is where a
    node is that exists already; `node_pool` says whose attribute bindings hold.
    """

    name: str
    requirements: Requirements
    types: tuple[DeviceHostType, ...]
    node_pool: str = ""
    node: NodePlace | None = None

    @classmethod
    def of_node(cls, node: NodePlace, instance_type: str = "") -> DeviceHost:
        """Return an initialized node: all its devices are published."""
        only = DeviceHostType(name=instance_type)
        return cls(name=node.name, requirements=Requirements.of_labels(node.labels), types=(only,), node=node)

    @classmethod
    def of_node_being_set_up(cls, node: NodePlace, instance_type: DeviceHostType, node_pool: str = "") -> DeviceHost:
        """Return a node whose devices are those of its type until it is initialized."""
        return cls(
            name=node.name,
            requirements=Requirements.of_labels(node.labels),
            types=(msgspec.structs.replace(instance_type, offerings=()),),
            node_pool=node_pool,
            node=node,
        )

    @classmethod
    def of_node_claim(
        cls, name: str, requirements: Requirements, types: tuple[DeviceHostType, ...], node_pool: str = ""
    ) -> DeviceHost:
        """Return a NodeClaim, planned before or new, that one of the types is going to serve."""
        return cls(name=name, requirements=requirements, types=types, node_pool=node_pool)


def _pool(
    key: PoolKey, slices: list[ResourceSlice], features: Features, rules: tuple[DeviceTaintRule, ...]
) -> PoolOnNode:
    pool = Pool(key, features)
    whole = ResourcePool(name=key.pool, resource_slice_count=len(slices))
    for number, template in enumerate(sorted(slices, key=_order)):
        spec = replace(
            template.spec, pool=whole, node_name="", node_selector=None, all_nodes=True, per_device_node_selection=False
        )
        content = ResourceSlice(metadata=ObjectMeta(name=f"{number:06}"), spec=spec)
        pool.add(IndexedSlice(content, features, rules))
    view = pool.current.view(pool, ANYWHERE)
    return PoolOnNode(key, SeenTemplatePool(pool), view.slice_views, features)


def _order(template: ResourceSlice) -> tuple[str, tuple[str, ...]]:
    return template.metadata.name, tuple(device.name for device in template.spec.devices)
