"""Which domains are worth a search and in which order, and which units may go there."""

import heapq
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import groupby, islice
from math import inf

from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.disruption.protection import stays_until
from dra_scheduling.gangs.shortfall import terms_of_class
from dra_scheduling.model.bindrequests import CONSOLIDATE, EVICTION_REFUSED
from dra_scheduling.model.persistent_volumes import READ_WRITE_ONCE_POD, volume_claims
from dra_scheduling.nodeclaims.conditions_and_steps import DO_NOT_DISRUPT
from dra_scheduling.topology.domains import Domains
from dra_scheduling.victims.bounds import NOT_HELPFUL, DemandRooms, RoomBound
from dra_scheduling.victims.group_claims import kept_by_group
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.rights import BEING_BOUND, Rights
from dra_scheduling.victims.units import FREE, Cost, Tier, Unit, units_of

OVERDUE_SECONDS = 30.0
"""So long after the end of its grace period, nobody counts on a pod to go."""
BIND_SECONDS = 2.0
LIMIT_VICTIMS = 32
"""For each pod that a limit refuses, so many pods on other nodes are candidates."""
COUNT_STEPS = 5
"""What it costs to count one node."""
Domain = Collection[str]


class Candidates:
    """The candidates of one job under one kind of rights."""

    def __init__(self, occupants: Occupants, preemptor: Preemptor, rights: Rights, now: float) -> None:
        self._occupants, self._cluster = occupants, occupants.cluster
        self._preemptor, self._rights, self._tiers, self._now = preemptor, rights, rights.tiers, now
        self.refused: list[tuple[Domain, Refusal]] = []
        """The domains that have been ruled out."""
        self.protections: dict[Occupant, str] = {}
        """Why pods stay whose standing would allow an eviction."""
        self.retry_at = now + BIND_SECONDS if BEING_BOUND in rights.verdicts.values() else inf
        """When the first protection ends by itself."""
        self.is_complete = True
        """Whether no possible victim is left out."""
        self.steps = 0
        self._rooms = [DemandRooms(occupants, demand) for demand in preemptor.demands]
        self._anywhere = [one for one in self._holders_for_any_node() if one.standing in self._tiers]
        self._on_shared_pools = self._holders_of_shared_pools()
        remote = [*self._anywhere, *self._on_shared_pools]
        self._first_remote = heapq.nsmallest(1, remote, key=lambda one: self._cheapest((one,), 1))
        self._started: dict[object, float] = {}

    def domains(self) -> Iterator[tuple[Cost, Domain]]:
        """Yield the domains that counting does not rule out, each with a lower bound of its cost, the lowest first."""
        if self._preemptor.domains is None:
            yield from self._nodes()
            return
        found = [(self._least_cost(nodes), nodes) for nodes in self._preemptor.domains]
        self.refused += [(nodes, cost) for cost, nodes in found if isinstance(cost, Refusal)]
        yield from sorted([(cost, nodes) for cost, nodes in found if isinstance(cost, Cost)], key=lambda one: one[0])

    def bounds(self, nodes: Domain) -> list[RoomBound]:
        """Return the job's bounds in the domain, with nobody released."""
        return [RoomBound(rooms, nodes) for rooms in self._rooms]

    def units(self, nodes: Domain) -> list[Unit]:
        """Return the units that may go and could make room on these nodes, the first victim first."""
        found = []
        for unit in self._units(nodes):
            if why := self._protection(unit):
                self.protect(unit, why)
            else:
                found.append(unit)
        return found

    def protect(self, unit: Unit, why: str) -> None:
        """Note why a unit stays."""
        self.protections.update(dict.fromkeys(unit.occupants, why))

    def spared(self, victims: Sequence[Occupant], highest: Tier) -> Counter[str]:
        """Return how many other pods stay for which reason. `highest` is the tier of the dearest victim."""
        protected = self.protections.keys() - victims
        found = Counter(self.protections[one] for one in protected)
        others = self._occupants.standings - Counter(one.standing for one in (*victims, *protected))
        for standing, count in others.items():
            verdict = self._rights.verdicts[standing]
            if isinstance(verdict, str):
                found[verdict] += count
            elif verdict > highest:
                is_same_queue = verdict.queue_rank == highest.queue_rank
                found["ranked above the victims by " + ("priority" if is_same_queue else "their queue's share")] += (
                    count
                )
            elif verdict != FREE:
                found["not needed: no smaller or younger set of victims was found"] += count
        return found

    def staying(self, nodes: Domain) -> list[str]:
        """Return in words which pods stay in the domain, and which claims they keep from being freed."""
        verdicts, by_uid = self._rights.verdicts, self._occupants.by_uid
        pods = {
            one: self.protections.get(one, verdicts[one.standing]) for node in nodes for one in self._occupants.on[node]
        }
        counts = Counter(why for why in pods.values() if isinstance(why, str))
        claims = [claim for one, verdict in pods.items() if not isinstance(verdict, str) for claim in one.claims]
        shared = {
            f"pod {other.pod.key} keeps ResourceClaim {claim.key}"
            for claim in claims
            for user in claim.status.reserved_for
            if (other := by_uid.get(user.uid)) and (other in self.protections or other.standing not in self._tiers)
        }
        shared.update(kept_by_group(claim) for claim in claims if claim.reserving_group)
        return [*(f"{why}: {count}" for why, count in sorted(counts.items())), *sorted(shared)]

    def _nodes(self) -> Iterator[tuple[Cost, Domain]]:
        """Yield single nodes. A node is counted only once its first victim could be the best of all."""
        key = frozenset(self._tiers.items())
        rough: dict[str, tuple[Cost, str]] = self._occupants.table(key)
        is_local = not self._first_remote
        counted: dict[str, Cost | Refusal] = self._occupants.table((key, self._preemptor.demands)) if is_local else {}
        heap: list[tuple[Cost, str]] = []
        for node in self._occupants.on:
            known = counted.get(node) if is_local else self._cheapest([*self._local((node,)), *self._first_remote], 1)
            if known is None:
                heap.append(rough.get(node) or rough.setdefault(node, (self._first_victim(node), node)))
            elif isinstance(known, Cost):
                heap.append((known, node))
            else:
                self.refused.append(((node,), known))
        heapq.heapify(heap)
        terms = terms_of_class(self._preemptor.classes[0]).values()
        while heap:
            cost, node = heapq.heappop(heap)
            if node in counted:
                if any(self._stays_closed(term, node) for term in terms):
                    self.refused.append(((node,), NOT_HELPFUL))
                else:
                    yield cost, (node,)
                continue
            found = counted[node] = self._least_cost((node,))
            if isinstance(found, Cost):
                heapq.heappush(heap, (found, node))
            else:
                self.refused.append(((node,), found))

    def _stays_closed(self, term: Domains, node: str) -> bool:
        """Whether affinity or spread keeps the pod off the node, and counts none of the pods that could go for it."""
        if term.open_among(self._cluster.topology.nodes.bits[node]):
            return False
        self.steps += COUNT_STEPS
        return not any(term.selects(one.pod) for unit in self._units((node,)) for one in unit.occupants)

    def _first_victim(self, node: str) -> Cost:
        return self._cheapest(self._local((node,)), 1)

    def _least_cost(self, nodes: Domain) -> Cost | Refusal:
        self.steps += COUNT_STEPS * len(nodes)
        bound, tiers = RoomBound(self._rooms[0], nodes), self._tiers
        pods = sorted(self._local(bound.nodes), key=lambda one: tiers[one.standing])
        if bound.is_met:
            return self._cheapest([*pods, *self._first_remote], 1)
        paid: list[Occupant] = []
        for tier, group in groupby(pods, key=lambda one: tiers[one.standing]):
            some = list(group)
            bound.release(some)
            paid += some if tier != FREE else ()
            if bound.slots >= bound.count:
                bound.restore(paid)
                return self._cheapest(paid, max(bound.fewest(paid), 1))._replace(tier=tier)
        return bound.shortage()

    def _cheapest(self, pods: Sequence[Occupant], count: int) -> Cost:
        """Return a lower bound of the cost of so many of these pods."""
        tier = min([self._tiers[one.standing] for one in pods], default=FREE)
        if tier == FREE:
            return Cost()
        jobs = max(count - sum(map(self._occupants.has_other_members, pods)), 0)
        priorities = sum(sorted([one.standing.priority for one in pods])[:count])
        return Cost(0, tier, count, jobs, priorities, -sorted([one.started for one in pods])[-count])

    def _units(self, nodes: Domain) -> list[Unit]:
        pods = dict.fromkeys((*self._local(nodes), *self._remote(nodes)))
        return units_of(self._occupants, [(one, self._tiers[one.standing]) for one in pods])

    def _local(self, nodes: Domain) -> list[Occupant]:
        return [one for node in nodes for one in self._occupants.on[node] if one.standing in self._tiers]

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
        related = {standing for standing in tiers if path(standing.queue)[-1:] == root}
        pods = [one for one in self._occupants.by_uid.values() if one.standing in related]
        pods.sort(key=lambda one: (tiers[one.standing], -one.started, one.pod.metadata.uid))
        most = LIMIT_VICTIMS * self._preemptor.count
        self.is_complete = len(pods) <= most
        yield from pods[:most]
        yield from islice((one for one in pods if one.size and not one.is_leaving), most)

    def _protection(self, unit: Unit) -> str:
        if unit.tier == FREE:
            pod = unit.occupants[0].pod
            end = seconds_of(pod.metadata.deletion_timestamp) or inf
            return f"terminating for too long ({pod.key})" if end + OVERDUE_SECONDS < self._now else ""
        verdicts = (self._rights.verdicts[one.standing] for one in unit.occupants)
        of_member = next((why for why in verdicts if isinstance(why, str)), "")
        if unit.job.key == self._preemptor.job.key:
            return "of the same job"
        if self._rights.reason == CONSOLIDATE:
            end = max(stays_until(one.pod) for one in unit.occupants)
            if self._now < end:
                self.retry_at = min(self.retry_at, end)
                return f"annotated with {DO_NOT_DISRUPT}"
        return of_member or self._min_runtime(unit) or self._rights.protection(unit) or self._refusal(unit)

    def _refusal(self, unit: Unit) -> str:
        refused = self._cluster.refused_evictions
        for one in unit.occupants if refused.state else ():
            last = refused.of(one.pod.metadata.uid)
            if self._now < last.until:
                self.retry_at = min(self.retry_at, last.until)
                return f"not evictable ({EVICTION_REFUSED} {one.pod.key}: {last.answer})"
        return ""

    def _min_runtime(self, unit: Unit) -> str:
        job, queues = unit.job, self._cluster.queues
        if not queues or unit.is_surplus or unit.tier.state is not OccupantState.RUNNING or self._preemptor.is_system:
            return ""
        seconds = queues.min_runtime(self._preemptor.job.queue, job.queue)
        if not seconds:
            return ""
        if job.key not in self._started:
            self._started[job.key] = self._cluster.jobs.started_at(job) or unit.occupants[0].started
        end = self._started[job.key] + seconds
        if end <= self._now:
            return ""
        self.retry_at = min(self.retry_at, end)
        return f"within the min-runtime of {seconds:g}s"
