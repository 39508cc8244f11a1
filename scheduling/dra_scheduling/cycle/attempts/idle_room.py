"""Counts for how many pods of a job the nodes with idle devices have room. In a full cluster these are few.

The count can only prove that a job does not fit. It asks no node's rules, so it is cheap for any number of jobs.
Partitions and shares are counted for each sort of request, since the rest of a card is room only for some.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import islice
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange, keep_bounded
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.queue_state import IdleNode, IdleRoomState
from dra_scheduling.fit.reserved_devices import left_over
from dra_scheduling.gangs.node_counts import Wanted, idle_devices, needs_of, wanted_by
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.change_log import Everything
from dra_scheduling.victims.consolidation import freed_devices
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.search.bounds import PodDemand
from dra_scheduling.victims.search.device_gaps import KEPT_WANTED, DeviceGaps
from dra_scheduling.victims.search.part_room import PartCounts, most_devices

FEW_NODES = 128


class PodSizes(NamedTuple):
    """At least so many pods of a job take at least so much each."""

    pods: int
    devices: int
    cpu: int
    memory: int
    wanted: Wanted


def sizes_of(cluster: Cluster, demands: Iterable[PodDemand]) -> tuple[PodSizes, ...]:
    """Return the sizes of those demands that ask for devices."""
    found = ((one, *needs_of(cluster, one.classes, one.shared)) for one in demands)
    return tuple(
        PodSizes(
            demand.count,
            devices,
            others.get("cpu", 0),
            others.get("memory", 0),
            wanted_by(cluster, demand.classes, demand.shared),
        )
        for demand, devices, others in found
        if devices and demand.count
    )


def least_of(some: Iterable[Sequence[PodSizes]]) -> tuple[PodSizes, ...]:
    """Return sizes that fit wherever any of these do. They must differ only in cpu and memory."""
    return tuple(
        same[0]._replace(cpu=min(one.cpu for one in same), memory=min(one.memory for one in same))
        for same in zip(*some, strict=True)
    )


class IdleRoom:
    """The nodes with idle devices. One is `fresh` if it has gained room, or its reservation has changed.

    A reserved node keeps its devices idle for a long time. Without the mark, every change elsewhere would give each
    waiting job a precheck for this same room.
    """

    def __init__(self, cluster: Cluster, state: IdleRoomState, occupants: Callable[[], Occupants]) -> None:
        self._cluster, self._state, self._occupants = cluster, state, occupants
        self._cursor = -1
        self._answers: dict[tuple[PodSizes, bool], bool] = {}
        self._usable: dict[Wanted, tuple[dict[str, IdleNode], set[str]]] = {}
        """The answers of `_nodes_for`, each with the nodes that have changed since."""
        self._left_over: dict[str, tuple[Hold, dict[Wanted, int | None]]] = {}
        """By reserved node, its hold, and what that leaves to the pods which it keeps out."""

    @property
    def is_read(self) -> bool:
        """Whether there was a `look` since all was forgotten."""
        return self._cursor >= 0

    @property
    def has_fresh(self) -> bool:
        """Whether any node is marked."""
        return bool(self._state.fresh)

    def look(self) -> None:
        """Read the nodes that have changed. Not during a trial."""
        cluster, known = self._cluster, self._state.nodes
        changed, self._cursor = cluster.changes.since(self._cursor), cluster.changes.end
        moved = [name for name, one in known.items() if one.reservation != self._reservation_on(name)]
        for name in {*cluster.nodes, *known} if changed is Everything.EVERYTHING else changed.union(moved):
            self._left_over.pop(name, None)
            before, now = known.get(name), self._read(name)
            if now is None and before is None:
                continue
            self._answers.clear()
            for _, outdated in self._usable.values():
                outdated.add(name)
            if now is None:
                del known[name]
                self._state.fresh.discard(name)
                continue
            known[name] = now
            # No count shows that a partition or share has come free.
            is_uncounted = now.devices is None
            if before is None or is_uncounted or now.reservation != before.reservation or now.has_more_than(before):
                self._state.fresh.add(name)

    def forget_fresh(self) -> None:
        """Clear the marks, once every job has had its precheck and its attempt."""
        if self._state.fresh:
            self._state.fresh.clear()
            self._answers.clear()

    def forget(self) -> None:
        """Forget all nodes, so that the next `look` marks each as fresh."""
        self._cursor = -1
        self._usable.clear()
        self._left_over.clear()
        self._state.nodes.clear()
        self._state.fresh.clear()
        self._answers.clear()

    def may_fit(self, sizes: Iterable[PodSizes], *, only_news: bool) -> bool:
        """Whether there may be room. With `only_news`, reserved room counts only if the job could use a fresh node."""
        for one in sizes:
            if (answer := self._answers.get(key := (one, only_news))) is None:
                answer = self._answers[key] = self._may_fit(one, only_news=only_news)
            if not answer:
                return False
        return True

    def is_kept_out(self, pod: Pod, sizes: PodSizes) -> bool:
        """Whether such pods lack room, since reservations keep them from the idle devices.

        Only the reservations of nodes with room are judged. To ask all of them takes several times as long.
        """
        reserved, nodes = self._cluster.reservations, dict(self._taking_one(sizes))
        holds = [hold for name, one in nodes.items() if one.reservation and (hold := reserved.on(name))]
        if not (self.is_read and holds):
            return False
        closed = reserved.wholly_closed_among(pod, {one.beneficiary: reserved.terms[one.beneficiary] for one in holds})
        nodes |= {one.node: self._beside(one, sizes.wanted) for one in holds if one.beneficiary in closed}
        return not has_room(sizes, nodes.values())

    def _beside(self, hold: Hold, wanted: Wanted) -> IdleNode:
        cluster, known = self._cluster, self._left_over.get(hold.node)
        if known is None or known[0] is not hold:
            known = self._left_over[hold.node] = hold, {}
        if wanted not in known[1]:
            state = cluster.nodes[hold.node]
            ledger = left_over(cluster.reservations, hold.reservation, cluster.ledger) if hold.reservation else None
            if (devices := idle_devices(cluster, state, ledger)) is None:
                devices = _number(most_devices(state, DeviceGaps.on(cluster, hold.node, wanted, ledger)))
            keep_bounded(known[1], wanted, devices, KEPT_WANTED)
        return self._state.nodes[hold.node]._replace(devices=known[1][wanted])

    def _nodes_for(self, wanted: Wanted) -> dict[str, IdleNode]:
        """Return the nodes with idle devices, as pods see them that want these."""
        known = self._state.nodes
        found, outdated = self._usable.get(wanted) or keep_bounded(self._usable, wanted, ({}, {*known}), KEPT_WANTED)
        if outdated:
            now = {name: known[name] for name in outdated if name in known}
            now = {name: idle for name, idle in now.items() if may_offer(self._cluster, name, idle, wanted)}
            if uncounted := {name: idle for name, idle in now.items() if idle.devices is None}:
                (occupants := self._occupants()).refresh(only_new=uncounted)
                now |= with_parts(uncounted.items(), PartCounts(occupants, frozenset()), wanted)
            for name in outdated:
                exchange(found, name, now[name] if name in now and now[name].devices != 0 else None)
            outdated.clear()
        return found

    def few_nodes(self, sizes: PodSizes) -> list[str] | None:
        """Return the nodes that may take one such pod; None if there are many, or before the first look."""
        if not self.is_read:
            return None
        found = dict(islice(self._taking_one(sizes), FEW_NODES + 1))
        return sorted(found) if len(found) <= FEW_NODES else None

    def _taking_one(self, sizes: PodSizes) -> Iterator[tuple[str, IdleNode]]:
        one_pod = sizes._replace(pods=1)
        return (named for named in self._nodes_for(sizes.wanted).items() if has_room(one_pod, named[1:]))

    def without(self, victims: Iterable[Occupant]) -> dict[str, IdleNode]:
        """Return the nodes that would have idle devices if these pods were gone."""
        found = dict(self._state.nodes)
        for one in victims:
            free, gain = self._cluster.nodes[one.node].free, one.gain
            devices, cpu, memory, _ = found.get(one.node) or (0, free.get("cpu", 0), free.get("memory", 0), 0)
            devices = None if devices is None else devices + freed_devices(one)
            found[one.node] = IdleNode(devices, cpu + gain.get("cpu", 0), memory + gain.get("memory", 0), 0)
        return found

    def _may_fit(self, sizes: PodSizes, *, only_news: bool) -> bool:
        nodes, state = self._nodes_for(sizes.wanted), self._state
        if only_news and not has_room(sizes._replace(pods=1), filter(None, map(nodes.get, state.fresh))):
            return has_room(sizes, (idle for name, idle in nodes.items() if state.nodes[name].is_open))
        return has_room(sizes, nodes.values())

    def _read(self, name: str) -> IdleNode | None:
        state = self._cluster.nodes.get(name)
        if state is None or (devices := idle_devices(self._cluster, state)) == 0:
            return None
        return IdleNode(devices, state.free.get("cpu", 0), state.free.get("memory", 0), self._reservation_on(name))

    def _reservation_on(self, name: str) -> int:
        hold = self._cluster.reservations.on(name)
        return hold.reservation.terms.number + 1 if hold and hold.reservation else 0


def may_offer(cluster: Cluster, name: str, idle: IdleNode, wanted: Wanted) -> bool:
    """Whether any device of the node may be such a one. A whole GPU is of no use to a pod that wants a partition."""
    state = cluster.nodes.get(name)
    if idle.devices is None or state is None or state.offers_devices or not wanted:
        return True
    return any(pool.verdict(criteria).usable for pool in cluster.pools.on_node(state.place) for criteria in wanted)


def with_parts(
    nodes: Iterable[tuple[str, IdleNode]], counts: PartCounts, wanted: Wanted
) -> Iterator[tuple[str, IdleNode]]:
    """Yield the nodes, with the partitions and shares counted for pods that want these devices."""
    for name, idle in nodes:
        yield name, idle._replace(devices=_number(counts.on(name, wanted))) if idle.devices is None else idle


def _number(devices: float) -> int | None:
    return int(devices) if devices < inf else None


def has_room(sizes: PodSizes, nodes: Iterable[IdleNode]) -> bool:
    """Whether so many such pods fit into what these nodes have."""
    lacking, devices, cpu, memory, _ = sizes
    for one in nodes:
        if one.cpu >= cpu or not cpu:
            pods = lacking if one.devices is None else one.devices // devices
            lacking -= max(min(pods, one.cpu // cpu if cpu else pods, one.memory // memory if memory else pods), 0)
            if lacking <= 0:
                return True
    return False
