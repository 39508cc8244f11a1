"""All rights of one job to end other pods, as one: to overruns, to borrowers and to lower priorities.

Each victim goes on the first ground that allows it. Those of the job's own queue also make room in its share.
`ReclaimAndMove` adds moves to this.
"""

from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from copy import copy
from itertools import chain

from msgspec.structs import replace

from dra_scheduling.basics.mappings import plus
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.crds.bindrequests import OVERRUN, OVERRUNS
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from dra_scheduling.queues.reclaim_rights import Aftermath, ReclaimRights, growth
from dra_scheduling.victims.eviction_units import FREE, OWN_WORK_RANK, Cost, Tier, Unit, occupants_of
from dra_scheduling.victims.occupants import Occupant, Occupants, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import EvictOverruns, Preempt, Rights

OVERRUN_RANK, PREEMPT_RANK = -2, -1
LOSES_OVERRUN = "of a queue that already loses a job for its maxRunTime or maxIdleTime"
ONLY_BORROWERS = Refusal(
    reason="NoVictims", message="no other victims than for reclaim", wake=ClusterEvent.ROOM, found=-1
)


class CombinedRights(Reclaim):
    """The right to reclaim, with the `grounds` on which pods go whatever their queue uses."""

    title = "all victims together"
    needs_other_ground = False
    """Whether reclaim alone is known to make room nowhere."""

    def __init__(
        self,
        occupants: Occupants,
        preemptor: Preemptor,
        own: Sequence[Occupant] | None = None,
        grounds: Sequence[Rights] | None = None,
    ) -> None:
        """`own` are the pods of the job's queue that may go; by default all that the grounds allow."""
        queue = preemptor.job.queue
        self.grounds = other_grounds(occupants, preemptor) if grounds is None else grounds
        self._own_rank = OWN_WORK_RANK if preemptor.is_within_quota(occupants.cluster) else PREEMPT_RANK
        self._of_grounds = {one for ground in self.grounds for one in ground.victim_attributes}
        if own is None:
            own = occupants.having({one for one in self._of_grounds if one.queue == queue})
        freed = (
            occupants.cluster.charges.freed_by([one.pod for one in own if not one.job.is_placeholder]) if own else {}
        )
        super().__init__(occupants, preemptor, freed.get(queue, NO_AMOUNTS))
        self._by_released: dict[Hashable, CombinedRights] = {}
        # A job that may not reclaim still has the other grounds. The verdicts on borrowers keep the refusal.
        self.refusal = ""

    @property
    def is_relevant(self) -> bool:
        """Whether pods could go on more than one ground."""
        return bool(self.has_payers or self._stranding) + sum(bool(one.victim_attributes) for one in self.grounds) > 1

    @property
    def may_keep_shares(self) -> bool:
        """Always, since pods go on the other grounds whatever their queue uses."""
        return True

    @property
    def may_free_quota(self) -> bool:
        """Whether the job is not preemptible.

        Pods that go only to free quota can return at once on other nodes, and take the queue above its share again.
        A preemptible job would then be reclaimed in turn, and all would start over.
        """
        return not self._preemptor.is_preemptible

    def reason_for(self, unit: Unit) -> str:
        """Return the reason of the ground on which the unit goes."""
        return ground.reason_for(unit) if (ground := self._ground(unit)) else self.reason

    def reclaimed(self, units: Sequence[Unit]) -> list[Unit]:
        """Return the units that go on no other ground."""
        return [unit for unit in super().reclaimed(units) if unit.job.queue in self._ranks and not self._ground(unit)]

    def protection(self, unit: Unit) -> str:
        """Return why the unit may go on no ground."""
        if self._ground(unit):
            return ""
        if unit.job.queue in self._ranks:
            verdicts = (Reclaim._verdict(self, one.attributes) for one in unit.occupants)  # noqa: SLF001 - its base
            return next((why for why in verdicts if isinstance(why, str)), "") or super().protection(unit)
        return next(filter(None, (one.why_stays(unit) for one in self.grounds)), "of the same queue")

    def unjustified(self, units: Sequence[Unit]) -> Mapping[Unit, str]:
        """Return the units that may not go with the others. Only own pods among them make room in the share."""
        reclaimed = self.reclaimed(units)
        overruns = [unit for unit in units if self.reason_for(unit) in OVERRUNS]
        refused = self._kept_from_borrower([unit for unit in units if unit not in overruns])
        refused = refused or self._beside_overruns(overruns, reclaimed)
        return self._refused(self._with_own(units, reclaimed), reclaimed) if reclaimed and not refused else refused

    def hopeless(self, units: Sequence[Unit], nodes: Collection[str]) -> Mapping[Unit, str]:  # noqa: ARG002 - any model counts
        """Return the borrowers that the job has no right to, even if all its own pods among these units go.

        Each unit alone is judged as if all lower priorities of the queue went, but most of these are on other nodes.
        """
        if self.may_free_quota or (released := self._released_by(units)) == self._reclaimer.released:
            return {}
        if (key := frozenset(released.items())) not in self._by_released:
            narrower = self._by_released[key] = copy(self)
            narrower._reclaimer = replace(self._reclaimer, released=released)  # noqa: SLF001 - its own copy
            narrower._demand(self._reclaimer.demand)  # noqa: SLF001 - its own copy
        narrower = self._by_released[key]
        return {unit: why for unit in self.reclaimed(units) if (why := Reclaim.protection(narrower, unit))}

    def rules_out(self, nodes: Collection[str], least: Cost, remote: Sequence[Occupant]) -> Refusal | None:  # noqa: ARG002 - any cost will do
        """Return a refusal if the job `needs_other_ground`, and has here no victim and no right beyond reclaim's."""
        if not self.needs_other_ground or self.may_free_quota or self._stranding or self._preemptor.is_over_limit:
            return None
        pods = chain(remote, *map(self._occupants.on.__getitem__, nodes))
        return ONLY_BORROWERS if self._of_grounds.isdisjoint([one.attributes for one in pods]) else None

    def exceeds_share(self, units: Sequence[Unit]) -> bool:
        """Whether the job takes its queue further above its fair share than these victims take it back."""
        return self._exceeds_share(occupants_of(units), NO_AMOUNTS)

    def models_on(self, nodes: Collection[str]) -> frozenset[str]:
        """Return those of the job's optional models that it may get on these nodes."""
        nodes_with = self._cluster.charges.nodes_with
        return frozenset(model for model in self._reclaimer.optional if nodes_with((model,), nodes))

    def exceeds_share_with(self, victims: Iterable[Occupant], models: Collection[str] | None) -> bool:
        """Whether it `exceeds_share` with whichever of these models it gets; with None, of all."""
        optional = {name: one for name, one in self._reclaimer.optional.items() if models is None or name in models}
        return self._exceeds_share(victims, optional)

    def _exceeds_share(self, victims: Iterable[Occupant], optional: Amounts) -> bool:
        queue = self._job.queue
        freed = self._freed(queue, list(dict.fromkeys(victims)))
        least = {model: amount - freed.get(model, 0) for model, amount in optional.items()}
        return Aftermath(self._table).exceeds_share(queue, growth(self._reclaimer.demand, freed), least)

    def makes_up_for_guess(self, units: Sequence[Unit]) -> bool:
        """Whether the queue's share calls for victims of its own, while a part of what it uses is only guessed."""
        others = [unit for unit in units if unit.job.queue != self._job.queue]
        is_guessed = len(others) < len(units) and self._job.queue in self._cluster.charges.guessed()
        return is_guessed and bool(self.unjustified(others))

    @property
    def _may_free_devices(self) -> bool:
        victims = (one for ground in self.grounds for one in ground.victim_attributes if not one.is_cpu_pod)
        return super()._may_free_devices or any(one.queue != self._reclaimer.queue for one in victims)

    def _with_own(self, units: Sequence[Unit], reclaimed: Sequence[Unit]) -> ReclaimRights:
        """Return the right to the reclaimed units, once the own ones are gone."""
        queues = frozenset(unit.job.queue for unit in reclaimed)
        return ReclaimRights(self._table, replace(self._reclaimer, released=self._released_by(units)), queues)

    def _released_by(self, units: Sequence[Unit]) -> Amounts:
        queue = self._job.queue
        own = (unit for unit in units if unit.job.queue == queue and not unit.job.is_placeholder)
        return plus(self._freed(queue, occupants_of(own)), self._own_placeholders)

    def _demand(self, demand: Amounts) -> None:
        super()._demand(demand)
        self._by_released = {}

    def _beside_overruns(self, overruns: Collection[Unit], reclaimed: Sequence[Unit]) -> dict[Unit, str]:
        """Return the units that may not go in one plan with these overruns.

        A job above its quota does not also reclaim from an overrun's queue: the two losses could take that queue below
        its share, and its replacements would take the place back.
        """
        if not overruns:
            return {}
        queues = () if self._own_rank == OWN_WORK_RANK else {unit.job.queue for unit in overruns}
        return {unit: LOSES_OVERRUN for unit in reclaimed if unit.job.queue in queues}

    def _ground(self, unit: Unit) -> Rights | None:
        return next((one for one in self.grounds if unit.tier != FREE and not one.why_stays(unit)), None)

    def _verdict(self, attributes: VictimAttributes) -> Tier | str:
        for ground in self.grounds:
            if (tier := ground.tiers.get(attributes, FREE)) != FREE:
                is_own = attributes.queue == self._job.queue and not attributes.is_placeholder
                rank = self._own_rank if is_own else PREEMPT_RANK
                return tier._replace(queue_rank=OVERRUN_RANK + tier.queue_rank if ground.reason == OVERRUN else rank)
        if attributes.queue == self._job.queue and self.grounds:
            return self.grounds[-1].verdicts[attributes]
        return super()._verdict(attributes)


def overrun_grounds(occupants: Occupants, preemptor: Preemptor) -> list[Rights]:
    """Return the right to evict overruns, if there are any."""
    has_any = preemptor.has_overruns or EvictOverruns.may_apply(occupants)
    return [EvictOverruns(occupants, preemptor)] if has_any else []


def other_grounds(occupants: Occupants, preemptor: Preemptor) -> list[Rights]:
    """Return the job's rights besides reclaim, the one that harms least first."""
    return [*overrun_grounds(occupants, preemptor), Preempt(occupants, preemptor)]
