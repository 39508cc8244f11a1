"""The instance types that a simulated provider can launch."""

from functools import cached_property

from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import Expanded, expand


class Catalogue:
    """The usable InstanceTypes of a cluster, each made ready once."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._by_class: dict[str, tuple[Expanded, ...]] = {}

    def of_class(self, node_class: str) -> tuple[Expanded, ...]:
        """Return the types of a node class; of several with one name the first object's."""
        if node_class not in self._by_class:
            types = self._cluster.inventory.instance_types
            own = [one for name, one in self._expanded.items() if types[name].belongs_to(node_class)]
            self._by_class[node_class] = tuple({one.name: one for one in reversed(own)}.values())
        return self._by_class[node_class]

    def called(self, name: str, node_class: str) -> Expanded | None:
        """Return the type whose nodes have this name as their instance type."""
        return next((one for one in self.of_class(node_class) if one.name == name), None)

    @cached_property
    def _expanded(self) -> dict[str, Expanded]:
        types = sorted(self._cluster.inventory.instance_types.items())
        made = ((name, expand(value, self._cluster.features)) for name, value in types)
        return {name: one for name, one in made if isinstance(one, Expanded)}
