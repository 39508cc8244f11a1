"""How far the queues of a replay stay below their fair shares."""

from collections.abc import Collection

from dra_cli.simulation.job_replay.player import JobReplay
from dra_scheduling.queues.amounts import GPU


class ShareGaps:
    """Watches a replay. A fair share is never more than its queue asks for, so a queue without work lacks nothing."""

    def __init__(self, queues: Collection[str]) -> None:
        self._queues, self._time = queues, 0.0
        self._shares = self._lacking = 0
        self._all_shares = self._all_lacking = 0.0

    @property
    def percent(self) -> float:
        """The part of the GPU hours of all fair shares that their queues did not get."""
        return 100 * self._all_lacking / (self._all_shares or 1)

    def __call__(self, replay: JobReplay) -> None:
        """Take in a moment of the replay."""
        self._all_shares += self._shares * (replay.time - self._time)
        self._all_lacking += self._lacking * (replay.time - self._time)
        table, self._time = replay.cluster.shares.current(), replay.time
        shares = {queue: table.fair_share(queue).get(GPU, 0) for queue in self._queues}
        self._shares = sum(shares.values())
        self._lacking = sum(max(one - table.charges.staying(queue).get(GPU, 0), 0) for queue, one in shares.items())
