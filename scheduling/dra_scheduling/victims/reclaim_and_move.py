"""The right to end some pods and move others, for a job that neither helps alone.

Each victim is judged by one of the two rights: it moves if it may not be reclaimed, or go on another ground.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from copy import copy
from functools import cached_property
from itertools import chain
from math import inf
from typing import Self

from dra_scheduling.allocation.search_budget import never
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.model.crds.bindrequests import RECLAIM
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.combined_rights import CombinedRights
from dra_scheduling.victims.consolidation import STUCK, Consolidate, may_move
from dra_scheduling.victims.eviction_units import FREE, OWN_WORK_RANK, Cost, Tier, Unit, occupants_of
from dra_scheduling.victims.occupants import Occupant, Occupants, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import Rights, SearchLimits
from dra_scheduling.victims.search.move_targets import MoveTargets


class ReclaimAndMove(Rights):
    """Both rights together. A moved pod may take the place of pods that are reclaimed for that."""

    reason = RECLAIM
    title = "reclaim with consolidation"
    has_moves = True

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, reclaim: Reclaim, check: Callable[[], object] = never
    ) -> None:
        """`check` is called between the steps of long loops, and may raise to end the search."""
        self.reclaim, self._move = reclaim, Consolidate(occupants, preemptor)
        self.targets = MoveTargets(occupants, reclaim, self._move, check)
        self.moved: Collection[str] | None = None
        """The UIDs of the pods that move, once that is settled."""
        self._stays_next: dict[tuple[frozenset[Occupant], frozenset[str] | None], bool] = {}
        """By victims of the job's queue, and by models. Most nodes have no such victim, and so ask the same."""
        super().__init__(occupants, preemptor)

    @property
    def is_relevant(self) -> bool:
        """Whether each right has candidates, and idle and borrowed devices may be enough: a move frees none."""
        having, kinds = self._occupants.having, self.reclaim.victim_attributes
        if not (kinds and self._move.victim_attributes) or self._is_next_victim(having(self._own_kinds)):
            return False
        return self._move.has_enough_with(pod for kind in kinds for pod in having((kind,)))

    def has_enough(self) -> bool:
        """Whether they may be enough if only those count that could really go. This can read every borrower."""
        return self._move.has_enough_with(self.reclaim.possible_victims(self.targets.check))

    @property
    def steps(self) -> int:
        """What the count of places for moved pods has cost."""
        return self.targets.steps

    @property
    def retry_at(self) -> float:
        """When a move that was too dear will be worth it. The gain grows only while enough devices are idle."""
        is_due = self._move.retry_at < inf and may_move(self._occupants, self._preemptor)
        return self._move.retry_at if is_due else inf

    def limited(self, limits: SearchLimits) -> Self:
        """Return the rights under these limits. What may no longer be reclaimed may still move."""
        narrower = type(self)(self._occupants, self._preemptor, self.reclaim.limited(limits), self.targets.check)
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
        refused = self._unmovable(moved)
        lost = [unit for unit in units if unit not in moved]
        if self._move.refusal and isinstance(self.reclaim, CombinedRights) and self.reclaim.exceeds_share(lost):
            refused = dict.fromkeys(moved, self._move.refusal)
        return {**refused, **self.reclaim.unjustified(lost)}

    def refused_moves(self, units: Sequence[Unit], nodes: Collection[str]) -> Mapping[Unit, str]:
        """Return those of a set that may not move: they lose too much, or the job would be the next victim."""
        moved = self.moved_among(units)
        if moved and self._is_next_victim(occupants_of(unit for unit in units if unit not in moved), nodes):
            return dict.fromkeys(moved, self._move.refusal)
        return self._unmovable(moved)

    def hopeless(self, units: Sequence[Unit], nodes: Collection[str]) -> Mapping[Unit, str]:
        """Return the units that can only move, if they may not, or if the job would be the next victim with any."""
        paid = [unit for unit in units if unit.tier != FREE]
        claimed = [unit for unit in paid if not self.must_move(unit)]
        unclaimed = self.reclaim.hopeless(claimed, nodes)
        lost = dict.fromkeys(unit for unit in claimed if unit not in unclaimed)
        if self._is_next_victim(occupants_of(unit for unit in units if unit.tier == FREE or unit in lost), nodes):
            return {unit: self._move.refusal for unit in paid if unit not in lost}
        return {unit: why for unit in unclaimed if (why := self._why_unmovable(unit))}

    def rules_out(self, nodes: Collection[str], least: Cost, remote: Sequence[Occupant]) -> Refusal | None:  # noqa: ARG002 - it includes reclaim
        """Return a refusal if no move in the domain is allowed, cheap and possible. Reclaim alone has been tried."""
        if self._is_next_victim(self._own_victims(nodes, remote), nodes):
            return STUCK
        movable = self._move.worth_moving(nodes, self.reclaim.tiers)
        return None if self.targets.any_has_place(self._with_members(movable)) else STUCK

    def _with_members(self, pods: Iterable[Occupant]) -> Iterator[Occupant]:
        """Yield the pods, and the members of their jobs that would move with them."""
        for pod in pods:
            leaves = {} if pod.is_evicted_singly and not pod.leaf else self._occupants.groups.get(pod.job.key, {})
            yield from chain((pod,), *leaves.values())

    def _is_next_victim(self, lost: Iterable[Occupant], nodes: Collection[str] | None = None) -> bool:
        """Whether the job may move nobody to get these nodes or any, even if these pods make room in its share."""
        if not (self._move.refusal and isinstance(reclaim := self.reclaim, CombinedRights)):
            return False
        own = frozenset(one for one in lost if one.job.queue == self._job.queue)
        if (key := (own, None if nodes is None else reclaim.models_on(nodes))) not in self._stays_next:
            self._stays_next[key] = reclaim.exceeds_share_with(*key)
        return self._stays_next[key]

    def _own_victims(self, nodes: Collection[str], remote: Sequence[Occupant]) -> Iterator[Occupant]:
        """Yield the pods of the job's queue that may go in the domain, and the other members of their jobs."""
        occupants, own = self._occupants, self._own_kinds
        pods = [pod for pod in chain(remote, *(occupants.on[node] for node in nodes)) if pod.attributes in own]
        yield from pods
        for job in {pod.job.key: pod.job for pod in pods if pod.is_grouped}.values():
            yield from chain(occupants.of(self._cluster.jobs.members(job)), *occupants.groups.get(job.key, {}).values())

    @cached_property
    def _own_kinds(self) -> set[VictimAttributes]:
        return {kind for kind in self.reclaim.tiers if kind.queue == self._job.queue}

    def _unmovable(self, moved: Sequence[Unit]) -> Mapping[Unit, str]:
        return {unit: why for unit in moved if (why := self._why_unmovable(unit))} or self._move.unjustified(moved)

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
