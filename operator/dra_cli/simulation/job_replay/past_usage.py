"""Writes the past usage of queues and their users during a replay, as the operator does."""

from math import inf

from msgspec.structs import replace

from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.job_replay.job_objects import USER_LABEL
from dra_scheduling.model.crds.queues import BY_LABEL, FairSharing, QueueUsageStatus
from dra_scheduling.queues.usage_decay import UsageMeter, sample_users

LEAST_SECONDS = 600.0
"""Each write gives new shares to all queues, and a minute's usage hardly moves them."""


class PastUsage:
    """The writer of the records that the cluster has. They start empty: their past is not the table's."""

    def __init__(self, api: SimulatedApi) -> None:
        self._api, self._meter, self._due = api, UsageMeter(api.time), inf
        if (record := api.cluster.queues.usage) is not None:
            api.put(replace(record, status=QueueUsageStatus()))
        self._users: dict[str, UsageMeter] = {}
        for name in list(api.cluster.queues.sharing):
            # All pods of a replay are in one namespace.
            queue = api.cluster.queues.objects[name]
            spec = replace(queue.spec, fair_sharing=FairSharing(BY_LABEL, USER_LABEL))
            api.put(replace(queue, spec=spec, status=replace(queue.status, users=None)))
        if record is not None or api.cluster.queues.sharing:
            self._due = api.time + LEAST_SECONDS

    def next_time(self) -> float:
        """Return when the record may be written next."""
        return self._due

    def advance(self) -> None:
        """Write the record if it is time."""
        record, now = self._api.cluster.queues.usage, self._api.time
        if now < self._due:
            return
        self._due = now + LEAST_SECONDS
        self.sample()
        for name, meter in self._users.items():
            queue = self._api.cluster.queues.objects[name]
            if (users := meter.averaged_into(queue.status.users, record)) is not queue.status.users:
                self._api.put(replace(queue, status=replace(queue.status, users=users)))
                meter.written()
        if record is not None and self._meter.is_due(record):
            self._api.put(replace(record, status=self._meter.folded_into(record)))
            self._meter.written()

    def sample(self) -> None:
        """Take note of what the queues hold from now on."""
        if self._due < inf:
            cluster = self._api.cluster
            held = {queue: dict(cluster.charges.charged(queue)) for queue in cluster.queues.objects}
            self._meter.sample(cluster.charges.total(), held, self._api.time)
            self._users = sample_users(self._users, cluster.charges.total(), cluster.users.sample(), self._api.time)
