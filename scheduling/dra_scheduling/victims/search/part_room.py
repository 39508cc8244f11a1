"""Bounds the idle room of nodes whose devices are shared, partitioned or attached, by who could use it.

No one number describes such a node: the rest of a card is room for a small share, and none for a whole GPU. If it
counted as room for all, one such node would make every pod of the cluster look movable.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from math import inf

from dra_scheduling.allocation.claims.requests import parse_claim
from dra_scheduling.basics.identity_cache import IdentityCache
from dra_scheduling.basics.mappings import keep_bounded, summed
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import device_criteria, selection
from dra_scheduling.devices.pool_shares import ONE, PoolShares
from dra_scheduling.gangs.node_counts import Wanted, plugin_devices
from dra_scheduling.model.claims import ResourceClaimSpec
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.victims.occupants import Occupant, Occupants, VictimAttributes
from dra_scheduling.victims.search.device_gaps import KEPT_WANTED, DeviceGaps


def most_devices(state: NodeState, gaps: DeviceGaps | None, gone: Sequence[Occupant] = ()) -> float:
    """Return how many devices a node with these gaps could give at most, once these of its pods are gone."""
    if gaps is None:
        return inf
    of_plugins = sum(map(plugin_devices, (state.free, *(pod.gain for pod in gone))))
    return of_plugins + gaps.served(summed(map(gaps.gain, gone)))


def devices_without(occupants: Occupants, node: str, wanted: Wanted, gone: Sequence[Occupant]) -> float:
    """Return the `most_devices` of a node for pods that want these."""
    return most_devices(occupants.cluster.nodes[node], DeviceGaps.kept(occupants, node, wanted), gone)


class PartCounts:
    """The `devices_without` the pods that have these attributes, by default the leaving ones. Kept for each node."""

    def __init__(self, occupants: Occupants, gone: frozenset[VictimAttributes] | None = None) -> None:
        self._occupants, self._gone = occupants, gone

    @cached_property
    def _known(self) -> dict[str, dict[Wanted, float]]:
        return self._occupants.table((PartCounts, self._gone))

    def on(self, node: str, wanted: Wanted) -> float:
        """Return how many such devices a node could give at most."""
        known = self._known.setdefault(node, {})
        if (found := known.get(wanted)) is None:
            found = devices_without(self._occupants, node, wanted, self._gone_from(node))
            keep_bounded(known, wanted, found, KEPT_WANTED)
        return found

    def _gone_from(self, node: str) -> list[Occupant]:
        gone, pods = self._gone, self._occupants.on[node]
        return [pod for pod in pods if (pod.is_leaving if gone is None else pod.attributes in gone)]


class PartRoom(PartCounts):
    """The room once the leaving pods are gone. `nodes` are those whose devices cannot be counted."""

    def __init__(self, occupants: Occupants, nodes: Collection[str]) -> None:
        super().__init__(occupants)
        self._cluster, self.nodes = occupants.cluster, nodes
        self._parsed = IdentityCache[Wanted]()

    @cached_property
    def _wanted(self) -> dict[str, dict[Occupant, Wanted]]:
        return self._occupants.table((PartRoom, self._cluster.classes.revision))

    def for_anyone(self, node: str, wanted: Wanted) -> Iterator[float]:
        """Yield what the node could give to a job that wants these devices, and to each sort of running pod."""
        yield self.on(node, wanted)
        yield from (self.on(node, sort) for sort in self._sorts - {wanted})
        yield self.shifting(node)

    def shifting(self, node: str) -> int:
        """Return how many pods could get other devices of the node with the counters that they draw themselves."""
        known: dict[str, int] = self._occupants.table((PartRoom.shifting, self._cluster.classes.revision))
        if node not in known:
            leaving, pods = self._gone_from(node), self._wanted_on(node).items()
            known[node] = sum(
                devices_without(self._occupants, node, wanted, (pod, *leaving)) > pod.size
                for pod, wanted in pods
                if not pod.is_leaving
            )
        return known[node]

    def wanted_by(self, pod: Occupant) -> Wanted:
        """Return what the pod's replacement would ask for."""
        return self._wanted_on(pod.node).get(pod) or self._read(pod)

    def has_parts_for(self, wanted: Wanted) -> bool:
        """Whether one card may serve several such requests."""
        known: dict[str, bool] = self._occupants.table((PoolShares, wanted))
        for node in self.nodes:
            if node not in known:
                known[node] = any(part < ONE for part in self._parts_on(node, wanted))
            if known[node]:
                return True
        return False

    @cached_property
    def _sorts(self) -> set[Wanted]:
        known: dict[str, set[Wanted]] = self._occupants.table((set, PartRoom, self._cluster.classes.revision))
        for node in self._occupants.on.keys() - known.keys():
            known[node] = set(self._wanted_on(node).values())
        return set[Wanted]().union(*known.values())

    def _wanted_on(self, node: str) -> dict[Occupant, Wanted]:
        if node not in self._wanted:
            self._wanted[node] = {pod: self._read(pod) for pod in self._occupants.on[node] if pod.size}
        return self._wanted[node]

    def _read(self, pod: Occupant) -> Wanted:
        found = dict.fromkeys(criteria for claim in pod.claims for criteria in self._of_claim(claim.spec))
        # DRA may serve the replacement of a pod that has its devices from a device plugin.
        return tuple(found) or (device_criteria(selection(())),)

    def _of_claim(self, spec: ResourceClaimSpec) -> Wanted:
        if (found := self._parsed.get(spec)) is None:
            claim = parse_claim("", spec, self._cluster.classes.classes, self._cluster.features)
            requests = () if isinstance(claim, Refusal) else claim.requests
            found = self._parsed.keep(spec, tuple(way.criteria for asked in requests for way in asked.alternatives))
        return found

    def _parts_on(self, node: str, wanted: Wanted) -> Iterator[int]:
        for pool in self._cluster.pools.on_node(self._cluster.nodes[node].place):
            shares = PoolShares(pool)
            for criteria in wanted:
                yield from (shares.taken(criteria, 1, 1 << number) for number in members(pool.verdict(criteria).usable))
