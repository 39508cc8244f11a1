"""The GPUs of a node, be they a device plugin's or a DRA driver's, and whether one pod has them all."""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from contextlib import suppress

from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.basics.resources import in_base_units
from dra_scheduling.charges.device_measure import classes_of, counts_for
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.cluster.faulty_pods import working_devices
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import DeviceCriteria, device_criteria, selection
from dra_scheduling.devices.mig_profiles import CARD_PARTS, parts_of_resource
from dra_scheduling.devices.node_view import PoolOnNode
from dra_scheduling.devices.pool_shares import PARENT, UUID
from dra_scheduling.devices.product_names import device_model
from dra_scheduling.model.claims import DeviceRequestAllocationResult
from dra_scheduling.model.ids import DeviceID, PoolKey
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import Device
from dra_scheduling.state.node_state import NodeState
from kube_cel import CompileError


def card_of(device: Device) -> Hashable:
    """Return what the partitions of one card in a pool have in common: their counter sets, else its UUID."""
    if device.consumes_counters:
        return frozenset(one.counter_set for one in device.consumes_counters)
    return device.attributes.get(PARENT) or device.attributes.get(UUID) or device.name


class NodeGpus:
    """Answers for one state of the cluster."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._gpu = cluster, cluster.gpu
        self._criteria: list[DeviceCriteria] = []
        for one in classes_of(self._gpu, cluster.classes):
            # An invalid class hands out nothing.
            with suppress(CompileError):
                selected = selection(class_selector_texts(one))
                self._criteria.append(device_criteria(selected, (Toleration(operator="Exists"),)))

    def has_any(self, state: NodeState) -> bool:
        """Whether the node has GPUs."""
        return any(counts_for(self._gpu, name) for name in state.offered) or any(self._pools(state))

    def are_all_of(self, pod: Pod) -> bool:
        """Whether the bound pod has all GPUs of its node, each as a whole, so that a faulty one is surely its own."""
        if (state := self._cluster.nodes.get(pod.spec.node_name)) is None:
            return False
        pools = {pool.key: self._without_gpu(pool) for pool in self._pools(state)}
        others = (one for one in self._cluster.placements.pods_on(state.node.name) if one.key != pod.key)
        if any(self._of_plugin(state, one) or self._of_pools(pools, one) for one in others if one.spec.node_name):
            return False
        taken = self._of_plugin(state, pod)
        # Unlike `allocatable`, the capacity still counts a GPU that has failed.
        amounts = in_base_units((state.node.status.allocatable | state.node.status.capacity).items())
        announced = {name: some for name, some in amounts.items() if some and counts_for(self._gpu, name)}
        rest = set(pools)
        for name in announced.keys() | taken.keys():
            twins = self._twins(state, name).intersection(pools)
            if taken:
                # A plugin that has stopped announces nothing, and then only a driver tells how many cards there are.
                total = announced.get(name) or (len(self._cards(pools, twins)) if _is_whole_card(name) else 0)
                if not 0 < total <= taken.get(name, 0):
                    return False
                rest -= twins
            elif not twins:
                return False
        whole = [one.device_id for one in self._of_pools(pools, pod) if not one.share_id]
        mine = {(id_.pool_key, card_of(one)) for id_, one in self._published(whole) if PARENT not in one.attributes}
        return bool(taken or mine) and self._cards(pools, rest) <= mine

    def _twins(self, state: NodeState, resource: str) -> frozenset[PoolKey]:
        """Return the pools whose devices are those of a plugin's resource."""
        return frozenset() if state.has_separate_devices else self._cluster.two_ways.pools_for(resource, state.place)

    def _cards(self, pools: Mapping[PoolKey, set[str]], keys: Iterable[PoolKey]) -> set[tuple[PoolKey, Hashable]]:
        """Return the cards of the pools with these keys, given the other devices of each pool."""
        found = filter(None, map(self._cluster.pools.find, keys))
        every = [DeviceID(*pool.key, name) for pool in found for name in pool.current.homes.keys() - pools[pool.key]]
        return {(id_.pool_key, card_of(one)) for id_, one in self._published(every)}

    def _published(self, devices: list[DeviceID]) -> Iterator[tuple[DeviceID, Device]]:
        return ((one, device) for one in devices if (device := self._cluster.pools.device(one)))

    def _pools(self, state: NodeState) -> Iterator[PoolOnNode]:
        pools = self._cluster.pools
        own = (one for one in pools.on_node(state.place) if not pools.is_shared(one.key))
        return (pool for pool in own if any(pool.verdict(one).matching for one in self._criteria))

    def _without_gpu(self, pool: PoolOnNode) -> set[str]:
        """Return the names of the devices that are no GPUs. A card that no quota counts can still be the faulty one."""
        uncounted = pool.everything
        for criteria in self._criteria:
            uncounted &= ~pool.verdict(criteria).matching
        return {device.name for device in map(pool.device, members(uncounted)) if not _is_of_card(device)}

    def _of_plugin(self, state: NodeState, pod: Pod) -> dict[str, int]:
        if (charge := state.charges.get(pod.metadata.uid)) is None:
            return {}
        return {name: charge.amounts[name] for name in charge.from_plugin if counts_for(self._gpu, name)}

    def _of_pools(self, pools: Mapping[PoolKey, set[str]], pod: Pod) -> list[DeviceRequestAllocationResult]:
        """Return the pod's GPUs, published or not, given the other devices of each pool."""
        results = (one for claim in self._cluster.claims.of_pod(pod) for one in working_devices(claim))
        return [one for one in results if (key := one.device_id.pool_key) in pools and one.device not in pools[key]]


def _is_whole_card(resource: str) -> bool:
    return parts_of_resource(resource) == CARD_PARTS and not resource.endswith(".shared")


def _is_of_card(device: Device) -> bool:
    return bool(device.consumes_counters or PARENT in device.attributes or device_model(device.attributes)[0])
