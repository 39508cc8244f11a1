"""The right to end some pods and move others, for a job that neither helps alone.

Each victim is judged by one of the two rights: it moves if it may not be reclaimed, or go on another ground.
"""

from collections.abc import Collection, Mapping, Sequence
from copy import copy
from math import inf
from typing import Self

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.model.crds.bindrequests import RECLAIM
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.combined_rights import CombinedRights
from dra_scheduling.victims.consolidation import STUCK, Consolidate, may_move
from dra_scheduling.victims.eviction_units import FREE, OWN_WORK_RANK, Cost, Tier, Unit
from dra_scheduling.victims.occupants import Occupants, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import Rights, SearchLimits


class ReclaimAndMove(Rights):
    """Both rights together. A moved pod may take the place of pods that are reclaimed for that."""

    reason = RECLAIM
    title = "reclaim with consolidation"
    has_moves = True

    def __init__(self, occupants: Occupants, preemptor: Preemptor, reclaim: Reclaim) -> None:
        self.reclaim, self._move = reclaim, Consolidate(occupants, preemptor)
        self.moved: Collection[str] | None = None
        """The UIDs of the pods that move, once that is settled."""
        super().__init__(occupants, preemptor)

    @property
    def is_relevant(self) -> bool:
        """Whether each right has candidates, and idle and borrowed devices may be enough: a move frees none."""
        has_both = bool(self.reclaim.victim_attributes and self._move.victim_attributes)
        return has_both and self._move.has_enough_with(self.reclaim.tiers)

    @property
    def retry_at(self) -> float:
        """When a move that was too dear will be worth it. The gain grows only while enough devices are idle."""
        is_due = self._move.retry_at < inf and may_move(self._occupants, self._preemptor)
        return self._move.retry_at if is_due else inf

    def limited(self, limits: SearchLimits) -> Self:
        """Return the rights under these limits. What may no longer be reclaimed may still move."""
        narrower = type(self)(self._occupants, self._preemptor, self.reclaim.limited(limits))
        narrower.limits = limits
        return narrower

    def moving(self, uids: Collection[str]) -> Self:
        """Return the rights if exactly these pods move."""
        settled = copy(self)
        settled.moved = uids
        return settled

    def at(self, placed: Sequence[Assignment]) -> Self:
        """Return the rights for these places."""
        exact = copy(self)
        exact.reclaim = self.reclaim.at(placed)
        return exact

    def reason_for(self, unit: Unit) -> str:
        """Return the ground on which the unit goes for good."""
        return self.reclaim.reason_for(unit)

    def details(self, lost: Sequence[Unit]) -> dict[Unit, str]:
        """Return what the owners of the units that go for good are told."""
        return self.reclaim.details(lost)

    def must_move(self, unit: Unit) -> bool:
        """Whether the unit is among the `moved`, or else may not be reclaimed even alone."""
        if self.moved is not None and any(one.uid in self.moved for one in unit.occupants):
            return True
        return bool(self.reclaim.why_stays(unit))

    def moved_among(self, units: Sequence[Unit]) -> list[Unit]:
        """Return the units that need another place. Until `moved` is set, also those too many to reclaim."""
        lost = [unit for unit in units if unit.tier != FREE and not self.must_move(unit)]
        reclaimed = set(lost).difference(self.reclaim.unjustified(lost) if self.moved is None else ())
        return [unit for unit in units if unit.tier != FREE and unit not in reclaimed]

    def protection(self, unit: Unit) -> str:
        """Return why the unit may neither be reclaimed nor moved."""
        return self._why_unmovable(unit) if self.must_move(unit) else ""

    def unjustified(self, units: Sequence[Unit]) -> Mapping[Unit, str]:
        """Return the units that take too much from their queue, or that may not move."""
        moved = self.moved_among(units)
        refused = {unit: why for unit in moved if (why := self._why_unmovable(unit))} or self._move.unjustified(moved)
        lost = [unit for unit in units if unit not in moved]
        if self._move.refusal and isinstance(self.reclaim, CombinedRights) and self.reclaim.exceeds_share(lost):
            refused = dict.fromkeys(moved, self._move.refusal)
        return {**refused, **self.reclaim.unjustified(lost)}

    def rules_out(self, nodes: Collection[str], least: Cost) -> Refusal | None:  # noqa: ARG002 - it includes reclaim
        """Return a refusal if no move in the domain is cheap enough. Reclaim alone has been tried."""
        return None if self._move.may_complete(nodes, self.reclaim.tiers) else STUCK

    def _why_unmovable(self, unit: Unit) -> str:
        return self._move.verdict_on(unit) or self._move.why_tied(unit) or self._move.why_too_dear(unit)

    def _verdict(self, attributes: VictimAttributes) -> Tier | str:
        return self.reclaim.tiers.get(attributes) or super()._verdict(attributes)

    def _queue_rank(self, attributes: VictimAttributes) -> int | str:
        return why if isinstance(why := self._move.verdicts[attributes], str) else OWN_WORK_RANK - 1


def reclaim_of(rights: Rights) -> Reclaim | None:
    """Return the part of the rights that takes from other queues, if they have one."""
    part = rights.reclaim if isinstance(rights, ReclaimAndMove) else rights
    return part if isinstance(part, Reclaim) else None
