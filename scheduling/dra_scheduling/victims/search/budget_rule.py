"""Which victims of a job may go against a PodDisruptionBudget. Searches, the final check and explanations ask this.

Tenants write budgets, so one must not keep borrowed GPUs from the queue that owns them. A job within its quota that has
found no other victims therefore searches once more, as its *last resort*. A job that already waited when this
rule came into force has none, or an upgrade would evict running pods.

If the victims together exceed a budget, all of them that it selects must have borrowed. For guests, the quota is the
remainder.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property

from dra_scheduling.model.crds.bindrequests import OVERRUNS
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.eviction_units import AllowanceDraw, Unit, occupants_of
from dra_scheduling.victims.occupants import Occupant, Occupants
from dra_scheduling.victims.preemptor import Preemptor, predates_last_resort
from dra_scheduling.victims.protections import Budgets
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.settings import BudgetPolicy

SUBMIT_AGAIN = "submit the job again: only newer ones may reclaim against a PodDisruptionBudget"


def is_too_old(occupants: Occupants, preemptor: Preemptor, policy: BudgetPolicy) -> bool:
    """Whether the job has to be submitted again to have a last resort."""
    return policy is BudgetPolicy.WITHIN_QUOTA and predates_last_resort(occupants.cluster, preemptor.pods)


def has_last_resort(occupants: Occupants, preemptor: Preemptor, policy: BudgetPolicy, reclaim: Reclaim) -> bool:
    """Whether the job may reclaim against budgets unless it `is_too_old`, and one selects a pod that it could take."""
    if not (occupants.cluster.budgets and reclaim.victim_attributes and _is_owed(occupants, preemptor, policy)):
        return False
    return any(map(Budgets(occupants).selects, occupants.having(set(reclaim.victim_attributes))))


def borrowed_pods(
    occupants: Occupants, preemptor: Preemptor, policy: BudgetPolicy, lost: Sequence[Unit], placed: Sequence[Assignment]
) -> Collection[Occupant]:
    """Return those of a plan's victims that no budget would keep from the job in the end, unless it `is_too_old`."""
    if not _is_owed(occupants, preemptor, policy):
        return ()
    return set(occupants_of(_plain_reclaim(occupants, preemptor).at(placed).borrowed(lost)))


def _plain_reclaim(occupants: Occupants, preemptor: Preemptor) -> Reclaim:
    """Return the right to reclaim alone: a pod is borrowed or not, on whichever ground a plan takes it."""
    return Reclaim(occupants, preemptor, preemptor.displaces)


def _is_owed(occupants: Occupants, preemptor: Preemptor, policy: BudgetPolicy) -> bool:
    return policy is not BudgetPolicy.RESPECT and preemptor.is_within_quota(occupants.cluster)


class BudgetRule:
    """The budgets as they bind one job under one kind of rights."""

    def __init__(
        self, occupants: Occupants, preemptor: Preemptor, rights: Rights, policy: BudgetPolicy, *, is_last_resort: bool
    ) -> None:
        self._occupants, self._preemptor, self._rights = occupants, preemptor, rights
        self.budgets = Budgets(occupants)
        self.is_last_resort = (
            is_last_resort and _is_owed(occupants, preemptor, policy) and not is_too_old(occupants, preemptor, policy)
        )
        is_best_effort = policy is BudgetPolicy.BEST_EFFORT and not (is_last_resort or rights.keeps_budgets)
        self.may_violate = self.is_last_resort or is_best_effort
        """Whether any victim may go against a budget."""

    def forbidden(self, units: Sequence[Unit]) -> dict[Unit, str]:
        """Return the units that a budget keeps whoever else goes, each with the reason."""
        bound = (unit for unit in units if not self._may_be_exempt(unit))
        return {unit: why for unit in bound for why in self.budgets.violations(unit.occupants).values()}

    def draws(self, units: Sequence[Unit]) -> Iterator[AllowanceDraw]:
        """Yield what the units take from the budgets that bind them."""
        return self.budgets.draws(unit for unit in units if not self._may_be_exempt(unit))

    def kept(self, rights: Rights, units: Sequence[Unit], placed: Sequence[Assignment] = ()) -> dict[Unit, str]:
        """Return the units that a budget keeps from going with the others, given the rights for the job's places."""
        if not (violations := self.budgets.violations(occupants_of(units))):
            return {}
        if self.is_last_resort:
            exempt = self._borrowed(rights, units, placed)
            bound = [unit for unit in units if unit not in exempt]
            violations = self.budgets.violations(occupants_of(bound)) or self.budgets.at_risk(occupants_of(units))
        elif self.may_violate:
            bound = [unit for unit in units if rights.reason_for(unit) in OVERRUNS]
            violations = self.budgets.violations(occupants_of(sorted(units, key=bound.__contains__))) if bound else {}
        else:
            bound = list(units)
        return {unit: violations[one] for unit in bound for one in unit.occupants if one in violations}

    def violating(self, pods: Sequence[Occupant]) -> frozenset[Occupant]:
        """Return those of the victims that the binder has to be allowed to delete."""
        return frozenset(self.budgets.at_risk(pods) if self.is_last_resort else self.budgets.violations(pods))

    def may_delete(self, rights: Rights, units: Sequence[Unit], placed: Sequence[Assignment]) -> Collection[Occupant]:
        """Return those of the victims that may be deleted, whatever their budgets say by then."""
        if self.is_last_resort:
            return set(occupants_of(self._borrowed(rights, units, placed)))
        return set(occupants_of(units)) if self.may_violate else ()

    def _borrowed(self, rights: Rights, units: Sequence[Unit], placed: Sequence[Assignment]) -> Collection[Unit]:
        """Return those of the victims whose GPUs are borrowed from the job. A moved pod keeps as many as it has."""
        moved = set(rights.moved_among(units))
        lost = [unit for unit in units if unit not in moved]
        return (self._reclaim.at(placed) if placed else self._reclaim).borrowed(lost)

    def _may_be_exempt(self, unit: Unit) -> bool:
        if not self.is_last_resort:
            return self.may_violate
        return self._reclaim.may_be_borrowed(unit) and not self._rights.must_move(unit)

    @cached_property
    def _reclaim(self) -> Reclaim:
        return _plain_reclaim(self._occupants, self._preemptor)
