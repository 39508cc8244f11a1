"""Which domains are worth a search and in which order, and which units could make room there."""

import heapq
from collections.abc import Callable, Collection, Iterator
from itertools import groupby, islice

from dra_scheduling.allocation.deadline import never
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.gangs.shortfall import terms_of_class
from dra_scheduling.model.persistent_volumes import READ_WRITE_ONCE_POD, volume_claims
from dra_scheduling.topology.domains import Domains
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.bounds import DemandRooms, RoomBound
from dra_scheduling.victims.search.least_costs import LeastCosts, least_of
from dra_scheduling.victims.search.node_bounds import NodeBounds
from dra_scheduling.victims.units import FREE, Cost, Unit, units_of

LIMIT_VICTIMS = 32
"""For each pod that a limit refuses, so many pods on other nodes are candidates."""
COUNT_STEPS = 5
"""What it costs to count one node."""
CLOSED = Refusal(reason="NoVictims", message="affinity or spread rules it out", wake=ClusterEvent.DOMAINS, found=-1)
Domain = Collection[str]


class Candidates:
    """The candidates of one job among the pods that have a tier."""

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, rights: Rights, check: Callable[[], object] = never
    ) -> None:
        self._check = check
        self._occupants, self._cluster = occupants, occupants.cluster
        self._preemptor, self._tiers, self._rights = preemptor, rights.tiers, rights
        self.refused: list[tuple[Domain, Refusal]] = []
        """The domains that have been ruled out."""
        self.is_complete = True
        """Whether no possible victim is left out."""
        self.steps = 0
        self._rooms = [DemandRooms(occupants, demand) for demand in preemptor.demands]
        self._anywhere = [one for one in self._holders_for_any_node() if one.attributes in self._tiers]
        self._on_shared_pools = self._holders_of_shared_pools()
        remote = [*self._anywhere, *self._on_shared_pools]
        self._costs = LeastCosts(occupants, rights.tiers)
        self._first_remote = [self._costs.of_any(remote)] if remote else []

    def domains(self) -> Iterator[tuple[Cost, Domain]]:
        """Yield the domains that counting does not rule out, each with a lower bound of its cost, the lowest first."""
        if self._preemptor.domains is None:
            terms = terms_of_class(self._preemptor.classes[0]).values()
            for least, node in self._nodes():
                if any(self._stays_closed(term, node) for term in terms):
                    self.refused.append(((node,), CLOSED))
                else:
                    yield least, (node,)
            return
        found = [(self._of_domain(nodes), nodes) for nodes in self._preemptor.domains]
        self.refused += [(nodes, cost) for cost, nodes in found if isinstance(cost, Refusal)]
        yield from sorted([(cost, nodes) for cost, nodes in found if isinstance(cost, Cost)], key=lambda one: one[0])

    def bounds(self, nodes: Domain) -> list[RoomBound]:
        """Return the job's bounds in the domain, with nobody released."""
        return [RoomBound(rooms, nodes) for rooms in self._rooms]

    def units(self, nodes: Domain) -> list[Unit]:
        """Return the units that could make room on these nodes, the first victim first."""
        pods = dict.fromkeys((*self._local(nodes), *self._remote(nodes)))
        return units_of(self._occupants, [(one, self._tiers[one.attributes]) for one in pods])

    def _nodes(self) -> Iterator[tuple[Cost, str]]:
        """Yield single nodes. Each is counted only once a rougher or older bound is the lowest of all.

        Costs grow with time, so an old bound is still a bound.
        """
        key, occupants = frozenset(self._tiers.items()), self._occupants
        rough: dict[str, Cost] = occupants.cost_table(key)
        bounds: NodeBounds[Cost] = (
            NodeBounds(occupants.on) if self._first_remote else occupants.bounds((key, self._preemptor.demands))
        )
        fresh = []
        for node in bounds.missing:
            least = rough.get(node) or rough.setdefault(node, self._costs.of_any(self._local((node,))))
            fresh.append((least_of([least, *self._first_remote]) if self._first_remote else least, node))
        bounds.fill(fresh)
        heap, counted = bounds.order.copy(), bounds.counted
        self.refused += bounds.refused.values()
        self.steps += len(heap) if self._first_remote else 0
        while heap:
            cost, node = heapq.heappop(heap)
            if refusal := self._rights.rules_out((node,), cost):
                self.refused.append(((node,), refusal))
                continue
            if node not in counted or counted[node][1] != occupants.now:
                bounds.count(node, self._least_cost((node,)), occupants.now)
            if not isinstance(found := counted[node][0], Cost):
                self.refused.append(((node,), found))
            elif found == cost:
                yield cost, node
            else:
                heapq.heappush(heap, (found, node))

    def _stays_closed(self, term: Domains, node: str) -> bool:
        """Whether affinity or spread keeps the pod off the node, and counts none of the pods that could go for it."""
        if term.open_among(self._cluster.topology.nodes.bits[node]):
            return False
        self.steps += COUNT_STEPS
        return not any(term.selects(one.pod) for unit in self.units((node,)) for one in unit.occupants)

    def _of_domain(self, nodes: Domain) -> Cost | Refusal:
        least = self._rights.rules_out(nodes, Cost()) or self._least_cost(nodes)
        return (self._rights.rules_out(nodes, least) or least) if isinstance(least, Cost) else least

    def _least_cost(self, nodes: Domain) -> Cost | Refusal:
        self._check()
        self.steps += COUNT_STEPS * len(nodes)
        bound, tiers = RoomBound(self._rooms[0], nodes), self._tiers
        pods = sorted(self._local(bound.nodes), key=lambda one: tiers[one.attributes])
        if bound.is_met:
            return least_of([*([self._costs.of_any(pods)] if pods else ()), *self._first_remote])
        paid: list[Occupant] = []
        for tier, group in groupby(pods, key=lambda one: tiers[one.attributes]):
            self._check()
            some = list(group)
            bound.release(some)
            paid += some if tier != FREE else ()
            if bound.slots >= bound.count:
                bound.restore(paid)
                return self._costs.of_enough(paid, bound.lacking())
        return bound.shortage()

    def _local(self, nodes: Domain) -> list[Occupant]:
        return [one for node in nodes for one in self._occupants.on[node] if one.attributes in self._tiers]

    def _remote(self, nodes: Domain) -> Iterator[Occupant]:
        yield from self._anywhere
        pools = {key for node in nodes for key in self._occupants.shared_pools.get(node, ())}
        yield from (one for one in self._on_shared_pools if any(device.pool_key in pools for device in one.devices))

    def _holders_of_shared_pools(self) -> list[Occupant]:
        """Return the candidates with devices that other nodes reach, if the job may need such devices."""
        shared = self._occupants.shared_pools
        if not shared or not any(one.has_devices for one in self._preemptor.classes):
            return []
        pods = self._local(shared)
        return [one for one in pods if any(device.pool_key in shared[one.node] for device in one.devices)]

    def _holders_for_any_node(self) -> Iterator[Occupant]:
        """Yield the pods that have the job's ReadWriteOncePod claims, or the quota that it lacks."""
        volumes = self._cluster.volumes
        for entry in (entry for pod in self._preemptor.pods for entry in volume_claims(pod)):
            claim = volumes.claims.get(entry.key)
            if claim is not None and READ_WRITE_ONCE_POD in claim.spec.access_modes:
                yield from self._occupants.of(use.pod for use in volumes.uses_of(entry.key))
        if self._preemptor.is_over_limit:
            yield from self._first_under_limit()

    def _first_under_limit(self) -> Iterator[Occupant]:
        """Yield the first victims, with and without devices, that count towards the same limits as the job."""
        path, tiers = self._cluster.queues.path, self._tiers
        root = path(self._preemptor.job.queue)[-1:]
        related = {attributes for attributes in tiers if path(attributes.queue)[-1:] == root}
        pods = [one for one in self._occupants.by_uid.values() if one.attributes in related]
        pods.sort(key=lambda one: (tiers[one.attributes], not one.is_starting, -one.started, one.pod.metadata.uid))
        most = LIMIT_VICTIMS * self._preemptor.count
        self.is_complete = len(pods) <= most
        yield from pods[:most]
        yield from islice((one for one in pods if one.size and not one.is_leaving), most)
