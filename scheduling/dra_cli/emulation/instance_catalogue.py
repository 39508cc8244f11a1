"""The instance types that a simulated provider can launch."""

from dra_scheduling.cluster import Cluster
from dra_scheduling.instancetypes import Expanded, expand


class Catalogue:
    """The usable InstanceTypes of a cluster, each made ready once."""

    __slots__ = ("_by_class", "_cluster", "_expanded")

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._expanded: tuple[tuple[str, Expanded], ...] | None = None
        self._by_class: dict[str, tuple[Expanded, ...]] = {}

    def of_class(self, node_class: str) -> tuple[Expanded, ...]:
        """Return the types of a node class; of several with one name the first object's."""
        found = self._by_class.get(node_class)
        if found is None:
            types = self._cluster.inventory.instance_types
            own = (one for name, one in self._all() if types[name].belongs_to(node_class))
            found = tuple({one.name: one for one in reversed([*own])}.values())
            self._by_class[node_class] = found
        return found

    def called(self, name: str, node_class: str) -> Expanded | None:
        """Return the type whose nodes have this name as their instance type."""
        return next((one for one in self.of_class(node_class) if one.name == name), None)

    def _all(self) -> tuple[tuple[str, Expanded], ...]:
        if self._expanded is None:
            types = sorted(self._cluster.inventory.instance_types.items())
            made = ((name, expand(value, self._cluster.features)) for name, value in types)
            self._expanded = tuple((name, one) for name, one in made if isinstance(one, Expanded))
        return self._expanded
