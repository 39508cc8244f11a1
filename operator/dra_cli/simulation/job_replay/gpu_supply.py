"""How many GPUs of some DeviceClasses and extended resources there are, counted as queues count them."""

from collections.abc import Iterable, Iterator, Mapping

from dra_scheduling.charges.capacity import Capacity, criteria_of, devices_for
from dra_scheduling.charges.device_measure import ONE_DEVICE, DeviceMeasure
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolIndex
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Node, NodeStatus
from dra_scheduling.queues.amounts import GPU, DeviceResource
from dra_scheduling.state.node_state import NodeState


class GpuSupply:
    """The GPUs of these `names` in a cluster, as it is at each question."""

    def __init__(self, cluster: Cluster, names: Iterable[str]) -> None:
        self._cluster = cluster
        known = sorted(set(names))
        classes = tuple(name for name in known if not is_explicit_name(name))
        self.measure = DeviceMeasure(
            [DeviceResource(GPU, classes, resource_names=tuple(filter(is_explicit_name, known)))]
        )

    def capacity(self) -> Capacity:
        """Return the capacity of all nodes. A caller that keeps it has to touch the nodes that change."""
        return Capacity(self.measure, self._cluster.nodes, self._cluster.pools, self._cluster.classes)

    def on_node(self, state: NodeState) -> int:
        """Return the GPUs that a node reaches."""
        return self._on(state, self._cluster.pools)

    def devices(self, nodes: Iterable[str]) -> set[DeviceID]:
        """Return the usable GPUs that these nodes reach in ResourceSlices."""
        cluster = self._cluster
        all_criteria = list(criteria_of(self.measure.resources[0], cluster.classes))
        states = filter(None, map(cluster.nodes.get, nodes))
        views = {view for state in states for view in cluster.pools.on_node(state.place)}
        return {DeviceID(*view.key, one.name) for view in views for one in devices_for(all_criteria, view)}

    def largest(self) -> int:
        """Return the most GPUs of one node that is there or could be launched."""
        return max((gpus for _, _, gpus in self.hosts()), default=0)

    def total(self) -> int:
        """Return the GPUs of all nodes, and of one node of each type that could be launched."""
        return gpus_in(self.capacity()) + sum(self._on(*one) for one in self._of_types())

    def hosts(self) -> Iterator[tuple[NodeState, PoolIndex, int]]:
        """Yield the nodes with GPUs, and one of each such type that could be launched, with their pools and GPUs."""
        present = ((state, self._cluster.pools) for state in self._cluster.nodes.values())
        return ((*one, gpus) for one in (*present, *self._of_types()) if (gpus := self._on(*one)))

    def _of_types(self) -> Iterator[tuple[NodeState, PoolIndex]]:
        inventory = self._cluster.inventory
        machines = {one.name for pool in inventory.templates() for one in inventory.table(pool).machines}
        for expanded in filter(None, map(inventory.expanded, inventory.instance_types)):
            if expanded.name in machines:
                metadata = ObjectMeta(name="node", labels=expanded.labels)
                node = Node(metadata, status=NodeStatus(allocatable=expanded.offered))
                pools = PoolIndex(self._cluster.features)
                for published in expanded.slices_for_node(node.name, node_uid=""):
                    pools.apply(published)
                yield NodeState(node, {}), pools

    def _on(self, state: NodeState, pools: PoolIndex) -> int:
        return gpus_in(Capacity(self.measure, {state.node.name: state}, pools, self._cluster.classes))


def gpus_in(capacity: Capacity) -> int:
    """Return the GPUs of a capacity, once it is up to date."""
    capacity.refresh()
    return whole_gpus(capacity.total)


def whole_gpus(amounts: Mapping[str, int]) -> int:
    """Return the number of GPUs among amounts of a `DeviceMeasure`."""
    return amounts.get(GPU, 0) // ONE_DEVICE
