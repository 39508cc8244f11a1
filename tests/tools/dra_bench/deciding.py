"""Drives the scheduling loop as the operator's thread does, with writes that succeed at once."""

from collections.abc import Iterator

from dra_bench.clock import Took, running_time
from dra_loop.bare_loop import BareLoop


class Deciding(BareLoop):
    """A loop whose clock stands still, so that no pod gets a second turn."""

    placed = 0

    def decide_all(self) -> Took:
        """Give every pending pod its turn, and return the time spent in `Scheduler.decide`."""
        return sum(self.cycles(), Took(0.0, 0.0))

    def cycles(self) -> Iterator[Took]:
        """Do the same, and yield the time of each call."""
        now = self.now
        while self.scheduler.backlog.ready:
            started = running_time()
            decisions = self.scheduler.decide(now)
            took = running_time() - started
            if decisions.is_empty:
                raise RuntimeError("pods are ready, and the scheduler decides nothing")
            for one in decisions.assignments:
                self.answer(one.pod)
                self.placed += 1
            yield took
