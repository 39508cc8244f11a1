"""Weighs what the consolidation of nodes saves against the work that their pods lose.

A node would cost its price until its last pod is known to end, and is counted for a day at most. A job whose end is
unknown may end at any moment, and the node could then go without its loss. So with such a job it counts for an hour.

The removal loses the longest time that one of the pods loses, at the price of the whole node. At the price of that
pod's share, a large node would be worth the restart of a small job that has run for a week.

In a merge, the savings and losses of all nodes add up. A node whose loss exceeds all that it costs joins no merge.
"""

from collections.abc import Iterable, Sequence
from math import inf
from typing import NamedTuple

from dra_scheduling.cluster.restarts import loses_work_since, seconds_left, seconds_lost
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.pods import Pod

HOUR = 3_600.0
LONGEST_SAVING_SECONDS = 24 * HOUR
UNKNOWN_SAVING_SECONDS = HOUR
LEAST_PRICE = 1e-6
"""Stands for a price that is unknown or 0: such a node is still worth removing."""


class Saving(NamedTuple):
    """What the removal of nodes saves if the new places of their pods cost nothing.

    `net` is money, after the lost work. The pods need their new places for so many `hours`. The pod named `loser`
    accounts for the dearest loss, `most_lost`.
    """

    net: float = 0.0
    hours: float = 0.0
    most_lost: float = 0.0
    loser: str = ""

    @property
    def break_even(self) -> float:
        """The price by the hour at which the new places use up the saving."""
        return self.net / self.hours if self.hours else 0.0

    def after(self, price: float) -> float:
        """Return what is saved if the new places cost so much by the hour."""
        return self.net - price * self.hours

    def objection(self, price: float = 0.0) -> str:
        """Return in words that new places of this price do not pay; empty if they do, or no pod has to move."""
        if not self.loser or self.after(price) > 0:
            return ""
        # Figures would change with each search, and each new text is another Event.
        return f"the work that pod {self.loser} would lose costs more than the removal saves"


def saving_of(jobs: JobIndex, moved: Sequence[Pod], price: float | None, now: float) -> Saving:
    """Return the saving of one node with this price by the hour."""
    if not moved:
        return Saving()
    seconds, loser = max((seconds_lost(pod, loses_work_since(jobs, pod), now), pod.key) for pod in moved)
    hours, price = _seconds_saved(jobs, moved, now) / HOUR, price or LEAST_PRICE
    lost = price * seconds / HOUR
    return Saving(price * hours - lost, hours, lost, str(loser))


def together(savings: Iterable[Saving]) -> Saving:
    """Return the saving of nodes that go at once. Their new places are needed until the last pod ends."""
    found = Saving()
    for one in savings:
        worst = one if one.most_lost > found.most_lost else found
        found = worst._replace(net=found.net + one.net, hours=max(found.hours, one.hours))
    return found


def _seconds_saved(jobs: JobIndex, moved: Sequence[Pod], now: float) -> float:
    ending = [pod for pod in moved if jobs.lifetime(pod) is not Lifetime.SERVICE]
    if ending and seconds_left(jobs, ending, now) == inf:
        return UNKNOWN_SAVING_SECONDS
    return min(seconds_left(jobs, moved, now), LONGEST_SAVING_SECONDS)
