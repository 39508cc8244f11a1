"""Integrates what queues use over time, and folds it into the decaying record of a QueueUsage.

What the users of a queue use goes into that Queue's status in the same way.

The record is an object so that scheduling does not depend on Prometheus, and a dump has all that a decision read.
"""

from collections.abc import Mapping

from dra_scheduling.basics.times import duration_of, seconds_of, time_of
from dra_scheduling.model.crds.queues import QueueUsage, QueueUsageSpec, QueueUsageStatus, UserUsage
from dra_scheduling.queues.amounts import MEMORY, NO_AMOUNTS, Amounts
from dra_scheduling.queues.users import dominant_use
from kube_cel.quantity import NANO_PER_UNIT

NEGLIGIBLE = 1e-7
"""A queue whose past part of the cluster has decayed below this is dropped from the record."""
MOST_BYTES = 400_000
"""With the API server's list of managed fields the object stays below the 1.5 MB of etcd."""
BYTES_PER_NUMBER = 28
SHORTEST_SECONDS = 1.0
MOST_USERS = 256
IDLE_SECONDS = 3_600.0
"""The users' record of a queue that uses nothing only decays, and is written at this interval."""

Sums = dict[str, float]


class UsageMeter:
    """What was used since the record was last written. Only this is lost in a crash."""

    def __init__(self, now: float) -> None:
        self._began = self._sampled = now
        self._total = NO_AMOUNTS
        self._held: Mapping[str, Amounts] = {}
        self._capacity: Sums = {}
        self._queues: dict[str, Sums] = {}

    def sample(self, total: Amounts, held: Mapping[str, Amounts], now: float) -> None:
        """Count the previous sample until now, and this one from now on. `held` is by queue."""
        factor = max(0.0, now - self._sampled) / NANO_PER_UNIT
        _add(self._capacity, self._total, factor)
        for queue, amounts in self._held.items():
            _add(self._queues.setdefault(queue, {}), amounts, factor)
        self._total, self._held, self._sampled = total, held, now

    def is_due(self, record: QueueUsage) -> bool:
        """Whether the samples cover the record's interval."""
        return self._sampled - self._began >= _seconds(record.spec.interval)

    def folded_into(self, record: QueueUsage) -> QueueUsageStatus:
        """Return the record's status as of the last sample: the past has decayed, and the samples are added."""
        before = record.status
        age = max(0.0, self._sampled - seconds_of(before.last_update_time))
        decay = 0.5 ** (age / _seconds(record.spec.half_life))
        capacity, queues = dict(self._capacity), {queue: dict(sums) for queue, sums in self._queues.items()}
        _add(capacity, before.capacity, decay)
        for queue, sums in before.queues.items():
            _add(queues.setdefault(queue, {}), sums, decay)
        return QueueUsageStatus(time_of(round(self._sampled)), capacity, _largest(queues, capacity))

    def averaged_into(self, before: UserUsage | None, record: QueueUsage | None) -> UserUsage | None:
        """Return the record of a queue's users as of the last sample; the same object if no write is due."""
        spec = record.spec if record else QueueUsageSpec()
        past, span, half_life = before or UserUsage(), self._sampled - self._began, _seconds(spec.half_life)
        age = max(0.0, self._sampled - seconds_of(past.last_update_time))
        if span < _seconds(spec.interval) or not (self._queues or (before and age >= IDLE_SECONDS)):
            return before
        users: dict[str, Sums] = {}
        kept, added = 0.5 ** (age / half_life), (1 - 0.5 ** (span / half_life)) / span
        for part, factor in ((past.average, kept), (self._queues, added)):
            for name, sums in part.items():
                _add(users.setdefault(name, {}), sums, factor)
        # With what they use now, or a new user could never enter a full record.
        shares = {name: dominant_use(self._held.get(name, {}), one, self._total)[0] for name, one in users.items()}
        largest = sorted(users, key=lambda name: (-shares[name], name))[:MOST_USERS]
        # Not by the share, which is nothing while the cluster is scaled to zero.
        lasting = (
            name for name in largest if any(one >= NEGLIGIBLE for key, one in users[name].items() if key != MEMORY)
        )
        average = {name: users[name] for name in lasting}
        return UserUsage(time_of(round(self._sampled)), average) if average else None

    @property
    def is_empty(self) -> bool:
        """Whether nothing was held since the last write."""
        return not (self._queues or self._held)

    def written(self) -> None:
        """Start the next interval at the last sample."""
        self._began, self._capacity, self._queues = self._sampled, {}, {}


def sample_users(
    meters: Mapping[str, UsageMeter], total: Amounts, held: Mapping[str, Mapping[str, Amounts]], now: float
) -> dict[str, UsageMeter]:
    """Return a meter with this sample for each queue in `held`, which is by queue and user."""
    found = {}
    for queue, users in held.items():
        meter = meters.get(queue)
        # The first use after a long pause must not be averaged over that pause.
        found[queue] = UsageMeter(now) if meter is None or (users and meter.is_empty) else meter
        found[queue].sample(total, users, now)
    return found


def _seconds(duration: str) -> float:
    return max(SHORTEST_SECONDS, duration_of(duration) or 0.0)


def _add(sums: Sums, amounts: Mapping[str, float], factor: float) -> None:
    for resource, amount in amounts.items():
        if (more := amount * factor) > 0:
            sums[resource] = sums.get(resource, 0.0) + more


def _largest(queues: Mapping[str, Sums], capacity: Sums) -> dict[str, Sums]:
    """Return the biggest users, as many as the object has room for. History matters least for the others."""
    parts = {
        queue: max((amount / capacity[name] for name, amount in sums.items() if name in capacity), default=0.0)
        for queue, sums in queues.items()
    }
    kept, size = {}, 0
    for queue in sorted(parts, key=lambda queue: (-parts[queue], queue)):
        size += len(queue) + sum(len(name) + BYTES_PER_NUMBER for name in queues[queue])
        if size > MOST_BYTES or parts[queue] < NEGLIGIBLE:
            break
        kept[queue] = queues[queue]
    return kept
