"""The one time by which a cluster's rules judge, and the times at which the pods of a trial start."""

from collections.abc import Iterator
from contextlib import contextmanager
from math import inf


class ClusterClock:
    """Seconds since 1970. Until `Cluster.set_time` has set them, `now` is infinite and no rule depends on the time."""

    def __init__(self) -> None:
        self.now = inf
        self.starts: tuple[float, ...] = ()
        """When the pods of the present trial start; empty for now."""
        self.is_move = False
        """Whether they are the replacements of running pods, whose start nobody knows."""

    @contextmanager
    def starting_at(self, *times: float, is_move: bool = False) -> Iterator[None]:
        """Within the block, a node takes only the pods that it would take at all these times. Shares do not change."""
        before, self.starts, self.is_move = (self.starts, self.is_move), times, is_move
        try:
            yield
        finally:
            self.starts, self.is_move = before

    @contextmanager
    def showing(self, now: float) -> Iterator[None]:
        """Let the rules answer for this time within the block. No node is applied again."""
        before, self.now = self.now, now
        try:
            yield
        finally:
            self.now = before


class ClockReader:
    """A part of the cluster that judges by its clock."""

    def __init__(self, clock: ClusterClock | None = None) -> None:
        self.clock = clock or ClusterClock()

    @property
    def now(self) -> float:
        """The time of the clock. Setting it sets the clock."""
        return self.clock.now

    @now.setter
    def now(self, now: float) -> None:
        self.clock.now = now
