"""The usage record: integrated, decayed and bounded."""

import json

from msgspec.structs import replace

from dra_cases.queue_tables import nano, queue, table_of, tree_of
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.queues import QueueUsage, QueueUsageSpec, UserUsage
from dra_scheduling.queues.usage_decay import MOST_USERS, UsageMeter
from dra_scheduling.wire import write

HOUR = 3600
EMPTY = QueueUsage(ObjectMeta(name="default"), QueueUsageSpec(half_life="1h"))


def after_an_hour(record: QueueUsage, start: int, **held: float) -> QueueUsage:
    """The record as a process writes it that has just started."""
    meter = UsageMeter(start)
    meter.sample(nano(8), {name: nano(units) for name, units in held.items()}, start)
    meter.sample(nano(8), {}, start + HOUR)
    return replace(record, status=meter.folded_into(record))


def test_usage_counts_half_after_a_half_life() -> None:
    status = after_an_hour(after_an_hour(EMPTY, 0, a=8), HOUR, b=2).status

    assert {name: round(sums["gpu"]) for name, sums in status.queues.items()} == {"a": 4 * HOUR, "b": 2 * HOUR}
    assert round(status.capacity["gpu"]) == 12 * HOUR


def test_a_queue_that_had_the_cluster_gets_less_until_the_other_has_caught_up() -> None:
    record, shares = after_an_hour(EMPTY, 0, a=8), []
    for hour in range(1, 7):
        table = table_of(tree_of(queue("a"), queue("b"), record), 8, {}, {"a": 8, "b": 8})
        shares.append(table.fair_share("a")["gpu"] // 10**9)
        record = after_an_hour(record, hour * HOUR, a=shares[-1], b=8 - shares[-1])

    assert (shares[0], shares[-1]) == (0, 4)


def test_old_usage_is_dropped() -> None:
    assert list(after_an_hour(after_an_hour(EMPTY, 0, a=8), 30 * HOUR, b=1).status.queues) == ["b"]


def test_of_too_many_queues_the_biggest_users_are_kept() -> None:
    record = after_an_hour(EMPTY, 0, **{f"{n:063}": (n + 1) / 7777 for n in range(10_000)})

    assert len(json.dumps(write(record))) < 500_000
    assert f"{9999:063}" in record.status.queues


def test_a_full_record_of_users_takes_a_newcomer_and_empties_when_nothing_runs() -> None:
    before = UserUsage("1970-01-01T00:00:00Z", {f"u{one}": {"gpu": 0.1} for one in range(MOST_USERS)})
    meter, total = UsageMeter(0), {"gpu": 8 * 10**9}
    meter.sample(total, {"new": {"gpu": 10**9}}, 0)
    meter.sample(total, {"new": {"gpu": 10**9}}, 60)
    after = meter.averaged_into(before, None)
    assert (len(after.average), "new" in after.average) == (MOST_USERS, True)

    idle = UsageMeter(60)
    idle.sample(total, {}, 600)
    assert idle.averaged_into(after, None) is after
    idle.sample(total, {}, 30 * 86_400)
    assert idle.averaged_into(after, None) is None
