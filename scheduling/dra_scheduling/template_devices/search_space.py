"""The devices of one instance type side by side: published ones first, then its template devices."""

from collections.abc import Callable, Hashable, Iterable, Sequence

from dra_scheduling.allocation.solver.search_space import Group, SearchSpace
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.attributes import AttributeSource
from dra_scheduling.devices.bits import members, union
from dra_scheduling.devices.free_devices import FreeDevices
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.model.ids import DeviceID

PoolAvailability = tuple[PoolOnNode, FreeDevices]
Components = dict[str, tuple[frozenset[DeviceID], ...]]
"""Template devices that will share an attribute, by attribute."""


class TemplateSearchSpace(SearchSpace):
    """A search space in which template devices may agree in an attribute that is not known yet."""

    __slots__ = ("_bound", "first_template")

    def __init__(
        self, published: Sequence[PoolAvailability], templates: Sequence[PoolAvailability], bound: Components
    ) -> None:
        super().__init__((), Ledger())
        self._put(published)
        self.first_template = self.pools[-1][0] + self.pools[-1][1].width if self.pools else 0
        count = len(self.pools)
        self._put(templates)
        self._bound = {name: self._masks(components, count) for name, components in bound.items()}

    def agreeing(self, sources: Sequence[AttributeSource]) -> list[Group]:
        """Return the groups of devices that agree: by a value that they have, or because they will be bound.

        A device is never in groups of both kinds, so that values and bindings do not mix. What is derived is no
        attribute of a device, so that nothing is bound by it.
        """
        groups = super().agreeing(sources)
        for column, source in enumerate(sources):
            known = union([group[column] for group in groups])
            for mask in self._bound.get(source, ()) if isinstance(source, str) else ():
                if mask & ~known:
                    groups.append(tuple(mask & ~known if place == column else 0 for place in range(len(sources))))
        return groups

    def looks(self, content_of: Callable[[PoolOnNode, FreeDevices], Hashable]) -> Hashable:
        """Return all that an answer depends on; search spaces with equal signatures give the same one."""
        contents = tuple(content_of(pool, free_devices) for _, pool, free_devices in self.pools)
        bound = tuple(sorted(self._bound.items()))
        return contents, tuple(self.broken), self.first_template, bound

    def _put(self, stocked: Sequence[PoolAvailability]) -> None:
        free_by_pool = dict(stocked)
        self.lay_out(tuple(free_by_pool), lambda pool: free_by_pool[pool])

    def _masks(self, components: Iterable[frozenset[DeviceID]], count: int) -> tuple[int, ...]:
        numbers = {
            DeviceID(*pool.key, pool.device(number).name): offset + number
            for offset, pool, _ in self.pools[count:]
            for number in members(pool.everything)
        }
        masks = (sum(1 << numbers[device] for device in component if device in numbers) for component in components)
        return tuple(mask for mask in masks if mask)
