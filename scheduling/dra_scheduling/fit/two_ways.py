"""Nodes whose device plugin and DRA driver announce the same devices. Such a node serves one way at a time.

No API says that two announcements are the same hardware. A pool is taken to be a plugin's resource if only this node
reaches it, and it has a device of the class that names the resource or, for a GPU, of any class that counts as `gpu`
and is not another vendor's.

kubelet deletes the slices when it starts, while their devices stay in use. So a pool that is not published counts as
long as it has taken devices, if it is named as all known drivers do it: after the class and the node.

MIG resources can be announced twice too, but NVIDIA's channels cannot. The node's GPUs count once, by the plugin's
number.
"""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.charges.device_measure import classes_of, counts_for
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.devices.device_criteria import DeviceCriteria, device_criteria, selection
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.devices.ledger import Holder, Ledger
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.extended_resources.vendors import are_of_two_vendors
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import PoolKey
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.node_state import SEPARATE_DEVICES, NodeState, TwinPools
from kube_cel import CompileError

REMEDY = f'stop one of the two, or if their devices differ, annotate the node with {SEPARATE_DEVICES}="true"'


class TwoWays:
    """Finds the pools that are a device plugin's devices too, and keeps `NodeState.twice` up to date."""

    def __init__(
        self, nodes: Mapping[str, NodeState], pools: PoolIndex, ledger: Ledger, classes: ClassIndex, gpu: DeviceResource
    ) -> None:
        self.nodes, self._pools, self._ledger, self._classes, self._gpu = nodes, pools, ledger, classes, gpu
        self._linked: dict[str, dict[str, DeviceCriteria]] = {}
        self._revision = -1
        self._with_plugin: set[str] = set()

    def classes_for(self, resource: str) -> Mapping[str, DeviceCriteria]:
        """Return, by name, what the classes select whose devices may be those of a plugin's resource."""
        if self._revision != self._classes.revision:
            self._linked, self._revision = {}, self._classes.revision
        if (found := self._linked.get(resource)) is None:
            found = self._linked[resource] = {}
            for one in self._linked_to(resource) if is_explicit_name(resource) else ():
                # An invalid class hands out nothing.
                with suppress(CompileError):
                    found[one.metadata.name] = device_criteria(selection(class_selector_texts(one)))
        return found

    def _linked_to(self, resource: str) -> Iterator[DeviceClass]:
        yield from self._classes.candidates(resource)
        if counts_for(self._gpu, resource):
            for one in classes_of(self._gpu, self._classes):
                if not are_of_two_vendors(self._gpu, resource, one.metadata.name):
                    yield one

    def pools_for(self, resource: str, place: NodePlace) -> frozenset[PoolKey]:
        """Return the node's pools that have the devices of a plugin's resource."""
        if not (linked := self.classes_for(resource)):
            return frozenset()
        pools = self._pools
        own = (pool for pool in pools.on_node(place) if not pools.is_shared(pool.key))
        found = {pool.key for pool in own if any(pool.verdict(one).matching for one in linked.values())}
        named = (PoolKey(name, place.name) for name in linked)
        return frozenset(found.union(key for key in named if self._ledger.taken(key) and self._is_absent(key)))

    def _is_absent(self, key: PoolKey) -> bool:
        return self._pools.find(key) is None or self._pools.problem(key) is not None

    def twins_of(self, state: NodeState) -> TwinPools:
        """Return the pools of each resource that the node announces twice."""
        names = sorted(state.offered) if state.offers_devices and not state.has_separate_devices else ()
        return {name: pools for name in names if (pools := self.pools_for(name, state.place))}

    def stopped_on(self, state: NodeState, migrating: Iterable[str]) -> TwinPools:
        """Return the pools of each of these resources that pods still have from a device plugin which has stopped."""
        names = () if state.has_separate_devices else (name for name in migrating if name not in state.offered)
        return {name: pools for name in names if (pools := self.pools_for(name, state.place))}

    def changing_on(self, state: NodeState) -> set[str]:
        """Return the resources whose new way awaits the end of the old one's pods.

        A plugin that restarts beside a driver looks the same until it is back.
        """
        names = () if state.has_separate_devices else state.migrating
        return {name for name in names if name in state.offered or self.pools_for(name, state.place)}

    def follow_node(self, name: str) -> None:
        """Take over a node that has come, changed or gone."""
        state = self.nodes.get(name)
        if state is not None and state.offers_devices:
            self._with_plugin.add(name)
        else:
            self._with_plugin.discard(name)
        if state is not None:
            state.set_twice(self.twins_of(state))

    def follow_devices(self, reach: Reach) -> list[str]:
        """Take over other slices or classes; return the nodes for which that makes a difference."""
        changed = []
        for name in sorted(self._with_plugin if reach.is_everywhere else self._with_plugin & reach.nodes):
            if (state := self.nodes.get(name)) is not None and (now := self.twins_of(state)) != state.twice:
                state.set_twice(now)
                changed.append(name)
        return changed

    def unpublished_on(self, claims: Iterable[ResourceClaim | None]) -> frozenset[str]:
        """Return the nodes with a plugin on which these claims have devices of a pool that is not published."""
        if not self._with_plugin:
            return frozenset()
        allocations = (one.status.allocation for one in claims if one is not None)
        keys = (result.device_id.pool_key for one in allocations if one for result in one.devices.results)
        return frozenset(key[1] for key in keys if key[1] in self._with_plugin and self._is_absent(key))

    def may_take(self, query: ClaimQuery | None, pools: Iterable[PoolKey], place: NodePlace) -> bool:
        """Whether the claims may get a device of these pools. Admin access takes none."""
        views = [view for view in self._pools.on_node(place) if view.key in pools]
        asks = (ask.alternative for request in (query.asks if query else ()) for ask in request)
        return any(view.verdict(one.criteria).matching for one in asks if not one.is_admin for view in views)

    def may_take_later(self, query: ClaimQuery | None, resource: str) -> bool:
        """Like `may_take`, for a node that has published nothing yet: the classes of the requests decide."""
        asks = (ask.alternative for request in (query.asks if query else ()) for ask in request)
        return any(one.class_name in self.classes_for(resource) for one in asks if not one.is_admin)

    def taken(self, pools: Iterable[PoolKey], leaving: frozenset[Holder] = frozenset()) -> int:
        """Return how many devices of the pools are allocated, promised or held, other than by `leaving` holders."""
        count = 0
        for taken in filter(None, map(self._ledger.taken, pools)):
            count += sum(not leaving.issuperset(one.values()) for one in taken.dedicated.values())
            shared = (said for name, said in taken.shared.items() if name not in taken.dedicated)
            count += sum(not leaving.issuperset(holder for holder, _ in said.values()) for said in shared)
        return count
