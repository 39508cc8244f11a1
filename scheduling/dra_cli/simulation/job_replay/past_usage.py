"""Writes the QueueUsage during a replay, as the operator does, so that fair shares follow past usage."""

from math import inf

from msgspec.structs import replace

from dra_cli.simulation.api_server import SimulatedApi
from dra_scheduling.model.crds.queues import QueueUsageStatus
from dra_scheduling.queues.usage_decay import UsageMeter

LEAST_SECONDS = 600.0
"""Each write gives new shares to all queues, and a minute's usage hardly moves them."""


class PastUsage:
    """The writer of the QueueUsage, if the cluster has one. It starts empty: its past is not the table's."""

    def __init__(self, api: SimulatedApi) -> None:
        self._api, self._meter, self._due = api, UsageMeter(api.time), inf
        if (record := api.cluster.queues.usage) is not None:
            api.put(replace(record, status=QueueUsageStatus()))
            self._due = api.time + LEAST_SECONDS

    def next_time(self) -> float:
        """Return when the record may be written next."""
        return self._due

    def advance(self) -> None:
        """Write the record if it is time."""
        record, now = self._api.cluster.queues.usage, self._api.time
        if record is None or now < self._due:
            return
        self._due = now + LEAST_SECONDS
        self.sample()
        if self._meter.is_due(record):
            self._api.put(replace(record, status=self._meter.folded_into(record)))
            self._meter.written()

    def sample(self) -> None:
        """Take note of what the queues hold from now on."""
        if self._due < inf:
            cluster = self._api.cluster
            held = {queue: dict(cluster.charges.charged(queue)) for queue in cluster.queues.objects}
            self._meter.sample(cluster.charges.total(), held, self._api.time)
