"""Whom a job may evict. This is all that preemption, reclaim and consolidation differ in."""

from collections.abc import Mapping, Sequence
from typing import ClassVar

from dra_scheduling.model.bindrequests import CONSOLIDATE, PREEMPT, RECLAIM
from dra_scheduling.queues.amounts import NO_AMOUNTS, NODE_RESOURCES, Amounts
from dra_scheduling.queues.queue_order import in_victim_order
from dra_scheduling.queues.reclaim_rights import Reclaimer, ReclaimRights, VictimCharge
from dra_scheduling.victims.occupants import Occupant, Occupants, Standing, Tenure
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.units import FREE, Tier, Unit, occupants_of

FOREIGN = "held by pods of other schedulers"
BEING_BOUND = "not bound yet"
NOT_PREEMPTIBLE = "not preemptible"


class Rights:
    """The rights of one job. They are asked while nobody is evicted by trial.

    `verdicts` has, for every standing in the cluster, the tier of such pods as victims or why they stay.
    """

    reason: ClassVar[str]
    title: ClassVar[str]
    """What messages call it."""
    refusal = ""
    """Why the job may evict nobody in this way; empty if it may."""

    def __init__(self, occupants: Occupants, preemptor: Preemptor) -> None:
        self._occupants, self._cluster, self._job = occupants, occupants.cluster, preemptor.job
        self.verdicts = {standing: self._verdict(standing) for standing in occupants.standings}
        self.tiers = {standing: tier for standing, tier in self.verdicts.items() if isinstance(tier, Tier)}

    @property
    def is_relevant(self) -> bool:
        """Whether any pod is of the queue and priority of a victim, be it protected or leaving."""
        return any(not isinstance(self._queue_rank(standing), str) for standing in self.verdicts)

    def protection(self, unit: Unit) -> str:  # noqa: ARG002 - by default the standing decides
        """Return why the unit stays although its standing allows an eviction; empty if it may go."""
        return ""

    def unjustified(self, units: Sequence[Unit]) -> Mapping[Unit, str]:  # noqa: ARG002 - by default all may go
        """Return the units that may not go together with the others, each with the reason."""
        return {}

    def _queue_rank(self, standing: Standing) -> int | str:
        """Return the place of such pods' queue among the victims, or why their queue or priority protects them."""
        raise NotImplementedError

    def _verdict(self, standing: Standing) -> Tier | str:
        tenure = standing.tenure
        if tenure is Tenure.LEAVING:
            return FREE
        if tenure is Tenure.FOREIGN:
            return FOREIGN
        # Without queues, a priority of 100 is as good as any other, as in kube-scheduler.
        if not standing.is_preemptible and (standing.is_preemptibility_set or self._cluster.queues):
            return NOT_PREEMPTIBLE
        rank = self._queue_rank(standing)
        if isinstance(rank, str):
            return rank
        return BEING_BOUND if tenure is Tenure.BINDING else Tier(tenure, rank, standing.priority)


class Preempt(Rights):
    """Victims have a lower priority, and if there are queues, the same queue."""

    reason = PREEMPT
    title = "preemption"

    def _queue_rank(self, standing: Standing) -> int | str:
        if self._cluster.queues and standing.queue != self._job.queue and standing.tenure is not Tenure.FOREIGN:
            return "of other queues"
        return 0 if standing.priority < self._job.priority else "of equal or higher priority"


class Consolidate(Rights):
    """Victims are preemptible pods whose replacements fit on other nodes."""

    reason = CONSOLIDATE
    title = "consolidation"

    def protection(self, unit: Unit) -> str:
        """Return why the unit would not come back elsewhere."""
        pods = [one.pod for one in unit.occupants]
        if any(pod.metadata.controller is None for pod in pods):
            return "without a controller"
        has_named_claim = any(entry.resource_claim_name for pod in pods for entry in pod.spec.resource_claims)
        return "tied to a named ResourceClaim" if has_named_claim else ""

    def _queue_rank(self, standing: Standing) -> int | str:
        return "nominated" if standing.tenure is Tenure.NOMINATED else 0


class Reclaim(Rights):
    """Victims are of other queues that hold more than they are entitled to."""

    reason = RECLAIM
    title = "reclaim"

    def __init__(self, occupants: Occupants, preemptor: Preemptor) -> None:
        cluster, job = occupants.cluster, preemptor.job
        table, demand = cluster.shares.current(), cluster.charges.demand(preemptor.pods[: preemptor.count])
        queues = {one.queue for one in occupants.standings if one.tenure is not Tenure.FOREIGN} - {job.queue}
        reclaimer = Reclaimer(queue=job.queue, demand=demand, is_preemptible=job.is_preemptible)
        self._rights = ReclaimRights(table, reclaimer, frozenset(queues))
        self.refusal = "" if self._rights.refusal is None else self._rights.refusal.message
        self._ranks: dict[str, int | str] = {queue: self._queue_protection(queue, demand) for queue in sorted(queues)}
        payers = {queue: (queue,) for queue, protection in self._ranks.items() if not protection}
        self._ranks |= {queue: rank for rank, queue in enumerate(in_victim_order(table, payers, lambda _: NO_AMOUNTS))}
        super().__init__(occupants, preemptor)

    @property
    def is_relevant(self) -> bool:
        """Whether another queue has pods."""
        return bool(self._ranks)

    def protection(self, unit: Unit) -> str:
        """Return why the unit's queue keeps it, even if all other consumers of its claims went with it."""
        pods = dict.fromkeys([*unit.occupants, *self._consumers(unit)])
        refusal = self._rights.protection(self._charge((unit,), list(pods)))
        return "" if refusal is None else refusal.message

    def unjustified(self, units: Sequence[Unit]) -> Mapping[Unit, str]:
        """Return the units that would take too much from their queue. Only the largest may cross its share."""
        charges = [(self._charge(chunk, occupants_of(chunk)), chunk) for chunk in self._chunks(units)]
        charges.sort(key=lambda pair: sorted(pair[0].amounts.items(), key=lambda item: item[0] in NODE_RESOURCES))
        tally = self._rights.tally()
        return {unit: refusal.message for charge, chunk in charges if (refusal := tally.take(charge)) for unit in chunk}

    def _queue_rank(self, standing: Standing) -> int | str:
        return self._ranks.get(standing.queue, "of the same queue")

    def _queue_protection(self, queue: str, demand: Amounts) -> str:
        """Return why not even the smallest victim may be taken from the queue."""
        found = [self._rights.protection(VictimCharge(queue=queue, amounts={name: 1})) for name in sorted(demand)]
        return found[0].message if found and found[0] and all(found) else ""

    def _charge(self, units: Sequence[Unit], pods: Sequence[Occupant]) -> VictimCharge:
        queue = units[0].job.queue
        amounts = self._cluster.charges.freed_by([one.pod for one in pods]).get(queue, NO_AMOUNTS)
        return VictimCharge(queue=queue, amounts=amounts, is_surplus=all(unit.is_surplus for unit in units))

    def _consumers(self, unit: Unit) -> list[Occupant]:
        uids = (user.uid for one in unit.occupants for claim in one.claims for user in claim.status.reserved_for)
        return list(filter(None, map(self._occupants.by_uid.get, uids)))

    def _chunks(self, units: Sequence[Unit]) -> list[list[Unit]]:
        """Return the units in sets that are charged together, because they share pods or claims."""
        chunks: dict[Unit, list[Unit]] = {}
        first_with: dict[Occupant, Unit] = {}
        for unit in units:
            chunks[unit] = [unit]
            for one in (*unit.occupants, *self._consumers(unit)):
                other = first_with.setdefault(one, unit)
                if chunks[other] is not chunks[unit] and other.job.queue == unit.job.queue:
                    merged = chunks[other] + chunks[unit]
                    chunks.update(dict.fromkeys(merged, merged))
        return [chunk for unit, chunk in chunks.items() if chunk[0] is unit]
