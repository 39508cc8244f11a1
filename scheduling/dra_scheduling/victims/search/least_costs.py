"""Lower bounds of what victims cost. A member of a gang without surplus counts as the whole gang, on whatever nodes."""

from collections.abc import Iterable, Mapping, Sequence

from dra_scheduling.jobs.job import JobKey
from dra_scheduling.victims.lost_work import loss_of, stop_loss
from dra_scheduling.victims.occupants import Occupant, Occupants, VictimAttributes
from dra_scheduling.victims.units import FREE, Cost, Tier

Part = tuple[Cost, list[Occupant]]
"""Candidates that go only together, and the least that this costs."""


class LeastCosts:
    """The bounds of one search. All pods that it is asked about have a tier."""

    def __init__(self, occupants: Occupants, tiers: Mapping[VictimAttributes, Tier]) -> None:
        self._occupants, self._tiers = occupants, tiers
        self._gangs: dict[JobKey, Cost | None] = {}

    def of_any(self, pods: Iterable[Occupant]) -> Cost:
        """Return a bound for the sets that have one of these pods."""
        return least_of([self._of_gang(one) or self._of_pod(one) for one in pods])

    def of_enough(self, pods: Sequence[Occupant], lacking: Mapping[str, int]) -> Cost:
        """Return a bound for the sets that free these amounts. `pods` are in the order of tiers; the last is needed."""
        parts = self._parts(pods)
        if not parts:
            return Cost()
        count, loss = 1, 0
        for name, amount in lacking.items():
            gains = [(sum([one.gain.get(name, 0) for one in some]), cost.loss) for cost, some in parts]
            count, loss = max(count, _fewest(gains, amount)), max(loss, _fractional_loss(gains, amount))
        _, _, losses, sizes, jobs, priorities, ages = (
            sorted(one)[:count] for one in zip(*(c for c, _ in parts), strict=True)
        )
        tier = self._tiers[pods[-1].attributes]
        return Cost(0, tier, max(loss, sum(losses)), sum(sizes), sum(jobs), sum(priorities), ages[-1])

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
                self._gangs[key] = Cost(0, self._tiers[one.attributes], loss, len(pods), 1, priorities, age)
        return self._gangs[key]


def least_of(costs: Sequence[Cost]) -> Cost:
    """Return a bound for all of these. Its `pods` are the fewest of any, which tells whether one pod might do."""
    return min(costs)._replace(pods=min([one.pods for one in costs])) if costs else Cost()


def _fewest(gains: Sequence[tuple[int, int]], amount: int) -> int:
    """Return how many parts free the amount at least, given the gain and the loss of each."""
    for count, (gain, _) in enumerate(sorted(gains, reverse=True), 1):
        if (amount := amount - gain) <= 0:
            return count
    return len(gains)


def _fractional_loss(gains: Sequence[tuple[int, int]], amount: int) -> int:
    """Return the least loss that frees the amount if parts could be cut. What one frees beyond it is of no use."""
    useful = [(min(gain, amount), loss) for gain, loss in gains if gain > 0]
    scale, total = amount * amount, 0
    # The scale is so large that the integer quotients are in the order of the exact ones.
    for gain, loss in sorted(useful, key=lambda one: one[1] * scale // one[0]):
        if gain >= amount:
            return total + loss * amount // gain
        total, amount = total + loss, amount - gain
    return total
