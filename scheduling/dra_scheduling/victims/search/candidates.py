"""Orders the domains by a lower bound of what their victims cost, and lists the units that could make room in each.

A node's first bound is its cheapest pod. Only when that is the lowest of all is the node counted: how many pods must go
to free what the job lacks, and the least work that this loses. A member of a gang without surplus counts as its gang.
"""

import heapq
from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import islice
from operator import attrgetter
from typing import Any, NamedTuple

from dra_scheduling.allocation.search_budget import never
from dra_scheduling.basics.mappings import summed
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.fit.plugins.inter_pod_affinity import AntiAffinityDomains
from dra_scheduling.fit.rules import first_refusal
from dra_scheduling.gangs.node_counts import NodeCounts, needs_of, wanted_by
from dra_scheduling.gangs.shortfall import terms_of_class
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.persistent_volumes import READ_WRITE_ONCE_POD, volume_claims
from dra_scheduling.topology.domains import Domains
from dra_scheduling.victims.consolidation import SpareDevices
from dra_scheduling.victims.eviction_units import FREE, Cost, Tier, Unit, key_of_tiers, units_of
from dra_scheduling.victims.lost_work import fractional_loss, loss_of, stop_loss
from dra_scheduling.victims.occupants import Occupant, Occupants, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.bounds import DemandRooms, RoomBound
from dra_scheduling.victims.search.device_gaps import Gap
from dra_scheduling.victims.search.node_bounds import NodeBounds
from dra_scheduling.victims.search.slot_prices import SlotPrices, member_prices

LIMIT_VICTIMS = 32
"""For each pod that a limit or quota keeps waiting, so many pods on other nodes are candidates."""
COUNT_STEPS = 5
"""What it costs to count one node."""
FEW_NODES = 32
"""A domain of up to so many nodes is always read as a whole."""
MANY_NODES = 64
PODS_A_NODE = 10
"""About so many are read to learn whether a node has a candidate."""
BARREN = Refusal(reason="NoVictims", message="no idle device and no allowed victim", wake=ClusterEvent.ROOM, found=-1)
CLOSED = Refusal(reason="NoVictims", message="affinity or spread rules it out", wake=ClusterEvent.DOMAINS, found=-1)
Domain = Collection[str]
GainOf = Callable[[Occupant], Mapping[str, int]]
_gain: GainOf = attrgetter("gain")
Part = tuple[Cost, list[Occupant]]
"""Candidates that go only together, and the least that this costs."""


class _Counted(NamedTuple):
    """The result of counting a domain of `size` nodes. Each of them has it in a table, until that node changes."""

    least: Cost | Refusal
    time: float
    size: int
    losses: list[int]
    """The last result of `LeastCosts.of_members`, if there is one. It stays a bound as long as `least` does."""


class LeastCosts:
    """Lower bounds of what victims cost, for one search. All pods that it is asked about have a tier."""

    def __init__(self, occupants: Occupants, tiers: Mapping[VictimAttributes, Tier]) -> None:
        self._occupants, self._tiers = occupants, tiers
        self._gangs: dict[JobKey, Cost | None] = {}

    def of_any(self, pods: Iterable[Occupant]) -> Cost:
        """Return a bound for the sets that have one of these pods."""
        return least_of([self._of_gang(one) or self._of_pod(one) for one in pods])

    def of_enough(self, pods: Sequence[Occupant], lacking: Mapping[str, int], gain_of: GainOf = _gain) -> Cost:
        """Return a bound for the sets that free these amounts. `pods` are in the order of tiers; the last is needed."""
        parts = self._parts(pods)
        if not parts:
            return Cost()
        count, loss, alone = 1, 0, [cost.pods == 1 for cost, _ in parts]
        freed = [(summed(map(gain_of, some)) if some[1:] else gain_of(some[0]), cost.loss) for cost, some in parts]
        # Most counters of a card are drawn alike.
        different = {(lacking[name], tuple([(of.get(name, 0), lost) for of, lost in freed])) for name in lacking}
        for amount, gains in different:
            count, loss = max(count, _fewest(gains, amount)), max(loss, fractional_loss(gains, amount, amount))
            alone = [could and gain >= amount for could, (gain, _) in zip(alone, gains, strict=True)]
        columns = zip(*(cost for cost, _ in parts), strict=True)
        _, _, losses, sizes, jobs, priorities, ages = (sorted(one)[:count] for one in columns)
        tier = self._tiers[pods[-1].attributes]
        # A small pod beside a gang is no reason to search the node for a single victim.
        least = max(sum(sizes), 1 if any(alone) else 2)
        return Cost(0, tier, max(loss, sum(losses)), least, sum(jobs), sum(priorities), ages[-1])

    def of_gaps(self, pods: Sequence[Occupant], bound: RoomBound) -> Cost:
        """Return a bound for the sets that free one more device, where devices cannot be counted."""
        costs, gains = [], {one: bound.gap_gain(one) for one in pods}
        for lacking in bound.open_gaps():
            some = [one for one, gain in gains.items() if not lacking.keys().isdisjoint(gain)]
            if Gap(lacking).served(summed(map(gains.__getitem__, some))):
                costs.append(self.of_enough(some, lacking, gains.__getitem__))
        return least_of(costs)

    def of_members(self, rooms: Mapping[str, NodeCounts], count: int, highest: Tier) -> int:
        """Return the least loss of room for so many members on these nodes, by victims up to that tier.

        `of_enough` adds up what the cheapest pods free anywhere. Here each member needs all its room on one node.
        """
        prices: list[int] = []
        for node, counts in rooms.items():
            pods = [one for one in self._occupants.on[node] if one.attributes in self._tiers]
            parts = [(one.gain, self._of_pod(one).loss) for one in pods if self._tiers[one.attributes] <= highest]
            prices += member_prices(parts, counts, count)
        return sum(sorted(prices)[:count])

    def _parts(self, pods: Iterable[Occupant]) -> list[Part]:
        parts: dict[object, Part] = {}
        for one in pods:
            if (whole := self._of_gang(one)) is None:
                parts[one] = self._of_pod(one), [one]
            else:
                parts.setdefault(one.job.key, (whole, []))[1].append(one)
        return list(parts.values())

    def _of_pod(self, one: Occupant) -> Cost:
        tier, occupants = self._tiers[one.attributes], self._occupants
        if tier == FREE:
            return Cost()
        jobs = int(not occupants.has_other_members(one))
        if one.least_cost[0] != (terms := (tier, jobs, occupants.now)):
            loss = loss_of((one,), occupants.now) + (stop_loss((one,), occupants.now) if jobs else 0)
            one.least_cost = terms, Cost(0, tier, loss, 1, jobs, one.attributes.priority, one.age)
        cost: Cost = one.least_cost[1]
        return cost

    def _of_gang(self, one: Occupant) -> Cost | None:
        """Return the cost of the gang that goes with the pod; None if it may go with less."""
        if not one.is_placed_member or one.is_evicted_singly:
            return None
        if (key := one.job.key) not in self._gangs:
            self._gangs[key] = None
            if pods := self._occupants.inseparable(one.job):
                now = self._occupants.now
                loss, age = loss_of(pods, now) + stop_loss(pods, now), max([each.age for each in pods])
                priorities = sum([each.attributes.priority for each in pods])
                harm = max([self._tiers.get(each.attributes, FREE).harm for each in pods])
                self._gangs[key] = Cost(
                    0, self._tiers[one.attributes]._replace(harm=harm), loss, len(pods), 1, priorities, age
                )
        return self._gangs[key]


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
        self._answers: dict[Hashable, dict[str, Any]] = {}
        self._rooms = [DemandRooms(occupants, demand) for demand in preemptor.demands]
        self._anywhere = [one for one in self._users_for_any_node() if one.attributes in self._tiers]
        self._on_shared_pools = self._users_of_shared_pools()
        remote = self._all_remote = [*self._anywhere, *self._on_shared_pools]
        self._costs = LeastCosts(occupants, rights.tiers)
        self._first_remote = [self._costs.of_any(remote)] if remote else []
        self._is_lazy = not remote and not rights.has_moves
        """Whether bounds of nodes may stand in for counting. Moves are ruled out by the exact cost."""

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
        yield from self._of_gang(self._preemptor.domains)

    @property
    def are_of_one_node(self) -> bool:
        """Whether each domain is one node, and no victim elsewhere bears on whether the job fits there."""
        return self._preemptor.domains is None and self._preemptor.is_monotone and not self._all_remote

    @cached_property
    def prices(self) -> list[SlotPrices]:
        """The bounds of single nodes for each demand of a gang."""
        return [SlotPrices(self._occupants, self._tiers, demand, self._check) for demand in self._preemptor.demands]

    def is_large(self, nodes: Domain) -> bool:
        """Whether the domain is worth reading only in part."""
        return self._is_lazy and len(nodes) > max(FEW_NODES, 2 * self._preemptor.count)

    def lacks_only_room(self, nodes: Domain) -> bool:
        """Whether nothing keeps a lone pod off the node but what is counted: no port, volume, limit or constraint."""
        job = self._preemptor
        if job.domains is not None or job.is_over_limit or self._all_remote or not job.is_monotone:
            return False
        if self._cluster.limits.has_ceiling(job.pods[0]) and self._cluster.queues.models:
            # The limit of a model shows only where such a device is free.
            return False
        (node,) = nodes
        state = self._cluster.nodes[node]
        if any(pool.takes_of_node for pool in self._cluster.pools.on_node(state.place)):
            # The cpu and memory that devices take show only once these are chosen.
            return False
        counts = self._rooms[0].on(node)
        return counts is not None and not any(
            (query and not query.is_plain) or first_refusal(one.checks, state)
            for one, query in counts.least.queries.items()
        )

    def closest(self, nodes: Domain, least: Cost) -> Cost:
        """Return the closest bound of a domain, given the one from `domains`."""
        found = self._counted(nodes, is_exact=True).least if self._is_only_and_large(nodes) else least
        return found if isinstance(found, Cost) else least

    def may_undercut(self, best: Cost, searched: Collection[Domain]) -> bool:
        """Whether a domain that is not `searched`, or a single pod in any, may cost no more than the best solution.

        The bounds of `domains` are too low to say so for a gang with large members. A no is a proof.
        """
        domains = self._preemptor.domains or ()
        if len(domains) < 2 or not self._is_lazy or best.violations:  # noqa: PLR2004 - no other domain
            return True
        return any(self._may_undercut(nodes, best, is_searched=nodes in searched) for nodes in domains)

    def _may_undercut(self, nodes: Domain, best: Cost, *, is_searched: bool) -> bool:
        least, _, _, losses = self._counted(nodes, is_exact=False)
        if isinstance(least, Refusal) or least.major > best.major:
            return False
        if least.pods <= 1:
            return True
        if is_searched or least.tier < best.tier:
            return not is_searched
        if not losses or losses[0] <= best.loss:
            self._check()
            losses[:] = [self._costs.of_members(self._rooms[0].helpful(nodes), self._rooms[0].count, least.tier)]
        return losses[0] <= best.loss

    def bounds(self, nodes: Domain) -> list[RoomBound]:
        """Return the job's bounds in the domain, with nobody released."""
        return [RoomBound(rooms, nodes) for rooms in self._rooms]

    def units(self, nodes: Domain, *, frees_quota: bool = False) -> list[Unit]:
        """Return the units that could make room on these nodes, or also in the job's quota, the first victim first."""
        pods = dict.fromkeys((*self._local(nodes), *self._remote(nodes), *(self._of_own_queue if frees_quota else ())))
        units = units_of(self._occupants, [(one, self._tiers[one.attributes]) for one in pods], self._tiers)
        return self._rights.as_taken(units)

    def with_excluding(self, helpful: Domain, nodes: Domain) -> Domain:
        """Return the helpful nodes, and those of the others on which a candidate keeps the job out by anti-affinity."""
        if self._preemptor.is_monotone or len(helpful) == len(nodes):
            return helpful
        terms = {key: term for one in self._preemptor.classes for key, term in terms_of_class(one).items()}
        apart = [term for term in terms.values() if isinstance(term, AntiAffinityDomains)]
        others = self._local([node for node in nodes if node not in helpful]) if apart else ()
        self.steps += len(others)
        return [*helpful, *dict.fromkeys(one.node for one in others if any(term.selects(one.pod) for term in apart))]

    def _nodes(self) -> Iterator[tuple[Cost, str]]:
        """Yield single nodes. Each is counted only once a rougher or older bound is the lowest of all.

        Costs grow with time, so an old bound is still a bound.
        """
        key, occupants = key_of_tiers(self._tiers, self._occupants.attribute_counts), self._occupants
        rough: dict[str, Cost] = occupants.cost_table(key)
        bounds: NodeBounds[Cost] = (
            NodeBounds(occupants.on) if self._first_remote else occupants.bounds((key, self._preemptor.demands))
        )
        fresh, barren = [], self._barren(bounds.missing)
        for node in barren:
            bounds.count(node, BARREN, occupants.now)
        for node in bounds.missing - barren:
            least = rough.get(node) or rough.setdefault(node, self._once(node, Cost, self._cheapest_pod))
            fresh.append((least_of([least, *self._first_remote]) if self._first_remote else least, node))
        bounds.fill(fresh)
        heap, counted = bounds.order.copy(), bounds.counted
        self.refused += bounds.refused.values()
        self.steps += len(heap) if self._first_remote else 0
        while heap:
            cost, node = heapq.heappop(heap)
            if refusal := self._rights.rules_out((node,), cost, self._all_remote):
                self.refused.append(((node,), refusal))
                continue
            if node not in counted or counted[node][1] != occupants.now:
                self.steps += COUNT_STEPS
                closer = self._once(node, self._preemptor.demands[0], self._least_cost)
                bounds.count(node, closer, occupants.now)
            if not isinstance(found := counted[node][0], Cost):
                self.refused.append(((node,), found))
            elif found == cost:
                yield cost, node
            else:
                heapq.heappush(heap, (found, node))

    def _barren(self, nodes: Domain) -> set[str]:
        """Return the nodes of a large cluster with neither idle devices nor candidates. For a preemption that is most.

        Counting them would only say in more detail why they are of no use, and each class of pods would count anew.
        Victims elsewhere do not help, since a device that several nodes reach always counts as idle.
        """
        occupants, demand = self._occupants, self._preemptor.demands[0]
        if len(occupants.on) <= MANY_NODES or not nodes:
            return set()
        if not needs_of(self._cluster, demand.classes, demand.shared)[0]:
            return set()
        spare, wanted = SpareDevices(occupants), wanted_by(self._cluster, demand.classes, demand.shared)
        tiers, counts = self._tiers.keys(), occupants.attribute_counts
        if sum([counts[one] for one in tiers]) < PODS_A_NODE * len(nodes):
            kept = set(nodes).difference([one.node for one in occupants.having(tiers)])
        else:
            kept = {node for node in nodes if tiers.isdisjoint([one.attributes for one in occupants.on[node]])}
        return {node for node in kept if not spare.has_any(node, wanted)}

    def _once[Answer](self, node: str, question: Hashable, answer: Callable[[Domain], Answer]) -> Answer:
        """Return the answer for a node, which is kept for this moment while its own pods keep their tiers.

        The other tables are lost whenever a tier changes anywhere, as it often does from one job to the next.
        """
        if self._first_remote:
            return answer((node,))
        if question not in self._answers:
            self._answers[question] = self._occupants.cost_table(
                (self._rights.reason, self._rights.has_moves, question)
            )
        table, tiers = self._answers[question], self._tiers
        terms = self._occupants.now, [tiers.get(one.attributes) for one in self._occupants.on[node]]
        if node not in table or table[node][0] != terms:
            table[node] = terms, answer((node,))
        found: Answer = table[node][1]
        return found

    def _cheapest_pod(self, nodes: Domain) -> Cost:
        return self._costs.of_any(self._local(nodes))

    def _stays_closed(self, term: Domains, node: str) -> bool:
        """Whether affinity or spread keeps the pod off the node, and counts none of the pods that could go for it."""
        if term.open_among(self._cluster.topology.nodes.bits[node]):
            return False
        self.steps += COUNT_STEPS
        return not any(term.selects(one.pod) for unit in self.units((node,)) for one in unit.occupants)

    def _of_gang(self, domains: Sequence[Domain]) -> Iterator[tuple[Cost, Domain]]:
        """Yield a gang's domains. One that has not changed is counted again only once its old bound is the lowest."""
        heap: list[tuple[Cost, bool, int]] = []
        for number, nodes in enumerate(domains):
            least, is_current = self._of_domain(nodes)
            if isinstance(least, Refusal):
                self.refused.append((nodes, least))
            else:
                heap.append((least if is_current else Cost(*least.major), is_current, number))
        heapq.heapify(heap)
        while heap:
            least, is_current, number = heapq.heappop(heap)
            if is_current:
                yield least, domains[number]
            elif isinstance(renewed := self._counted(domains[number], is_exact=True).least, Cost):
                heapq.heappush(heap, (renewed, True, number))

    def _of_domain(self, nodes: Domain) -> tuple[Cost | Refusal, bool]:
        """Return a bound or a refusal, and whether counting again would be of no use for the order."""
        if refusal := self._rights.rules_out(nodes, Cost(), self._all_remote):
            return refusal, True
        self.steps += COUNT_STEPS * len(nodes)
        if self._is_only_and_large(nodes) and (rough := self._uncounted(nodes)) is not None:
            return rough, True
        least, time, *_ = self._counted(nodes, is_exact=not self._is_lazy)
        if isinstance(least, Refusal):
            return least, True
        return self._rights.rules_out(nodes, least, self._all_remote) or least, time == self._occupants.now

    def _is_only_and_large(self, nodes: Domain) -> bool:
        return len(self._preemptor.domains or ()) == 1 and self.is_large(nodes)

    def _uncounted(self, nodes: Domain) -> Cost | None:
        """Return a bound that says only whether one pod might do; None if not even all would."""
        known, count = self.prices[0].of(nodes), self._preemptor.count
        if sum([one.slots_after_all for one in known]) < count:
            return None
        with_one = sum([one.slots_after_leaving for one in known]) + max([one.slots_by_one for one in known])
        return Cost(pods=2 if with_one < count else 0)

    def _counted(self, nodes: Domain, *, is_exact: bool) -> _Counted:
        """Return the bound of a domain; unless it `is_exact`, that of an earlier time will do."""
        now, present = self._occupants.now, self._occupants.attribute_counts
        key = key_of_tiers(self._tiers, present), self._preemptor.demands[0], _Counted
        table: dict[str, _Counted] = {} if self._first_remote else self._occupants.cost_table(key)
        kept = [table[node] for node in nodes if node in table]
        is_kept = kept and len(nodes) == kept[0].size == len([one for one in kept if one is kept[0]])
        if is_kept and (kept[0].time == now or not is_exact):
            return kept[0]
        found = _Counted(self._least_cost(nodes), now, len(nodes), kept[0].losses if is_kept else [])
        table.update(dict.fromkeys(nodes, found))
        return found

    def _least_cost(self, nodes: Domain) -> Cost | Refusal:
        self._check()
        bound, tiers = RoomBound(self._rooms[0], nodes), self._tiers
        by_tier: dict[Tier, list[Occupant]] = defaultdict(list)
        for node in bound.nodes:
            for one in self._occupants.on[node]:
                if (tier := tiers.get(one.attributes)) is not None:
                    by_tier[tier].append(one)
        groups = sorted(by_tier.items())
        if bound.is_met:
            pods = [one for _, some in groups for one in some]
            return least_of([*([self._costs.of_any(pods)] if pods else ()), *self._first_remote])
        paid: list[Occupant] = []
        for tier, some in groups:
            self._check()
            bound.release(some)
            paid += some if tier != FREE else ()
            if bound.slots >= bound.count:
                bound.restore(paid)
                least = self._costs.of_enough(paid, bound.lacking())
                return max(least, self._costs.of_gaps(paid, bound)) if bound.gaps else least
        return bound.shortage()

    def _local(self, nodes: Domain) -> list[Occupant]:
        return [one for node in nodes for one in self._occupants.on[node] if one.attributes in self._tiers]

    def _remote(self, nodes: Domain) -> Iterator[Occupant]:
        yield from self._anywhere
        pools = {key for node in nodes for key in self._occupants.shared_pools.get(node, ())}
        yield from (one for one in self._on_shared_pools if any(device.pool_key in pools for device in one.devices))

    def _users_of_shared_pools(self) -> list[Occupant]:
        """Return the candidates with devices that other nodes reach, if the job may need such devices."""
        shared = self._occupants.shared_pools
        if not shared or not any(one.has_devices for one in self._preemptor.classes):
            return []
        pods = self._local(shared)
        return [one for one in pods if any(device.pool_key in shared[one.node] for device in one.devices)]

    def _users_for_any_node(self) -> Iterator[Occupant]:
        """Yield the pods that have the job's ReadWriteOncePod claims, or the quota that it lacks."""
        volumes = self._cluster.volumes
        for entry in (entry for pod in self._preemptor.pods for entry in volume_claims(pod)):
            claim = volumes.claims.get(entry.key)
            if claim is not None and READ_WRITE_ONCE_POD in claim.spec.access_modes:
                yield from self._occupants.of(use.pod for use in volumes.uses_of(entry.key))
        if self._preemptor.is_over_limit:
            yield from self._first_under_limit()

    def _first_under_limit(self) -> Iterator[Occupant]:
        """Return the first victims that count towards the same limits as the job."""
        path, tiers = self._cluster.queues.path, self._tiers
        root = path(self._preemptor.job.queue)[-1:]
        return self._first_with({attributes for attributes in tiers if path(attributes.queue)[-1:] == root})

    @cached_property
    def _of_own_queue(self) -> list[Occupant]:
        queue = self._preemptor.job.queue
        return list(self._first_with({one for one, tier in self._tiers.items() if one.queue == queue and tier != FREE}))

    def _first_with(self, related: Collection[VictimAttributes]) -> Iterator[Occupant]:
        """Yield the first victims, with and without devices, that have any of these attributes."""
        tiers = self._tiers
        pods = self._occupants.having(related)
        pods.sort(key=lambda one: (tiers[one.attributes], not one.is_starting, -one.started, one.pod.metadata.uid))
        most = LIMIT_VICTIMS * self._preemptor.count
        self.is_complete &= len(pods) <= most
        yield from pods[:most]
        yield from islice((one for one in pods if one.size and not one.is_leaving), most)


def least_of(costs: Sequence[Cost]) -> Cost:
    """Return a bound for all of these. Its `pods` are the fewest of any, which tells whether one pod might do."""
    if not costs:
        return Cost()
    least, pods = min(costs), min([one.pods for one in costs])
    return least if least.pods == pods else least._replace(pods=pods)


def _fewest(gains: Sequence[tuple[int, int]], amount: int) -> int:
    """Return how many parts free the amount at least, given the gain and the loss of each."""
    for count, (gain, _) in enumerate(sorted(gains, reverse=True), 1):
        if (amount := amount - gain) <= 0:
            return count
    return len(gains)
