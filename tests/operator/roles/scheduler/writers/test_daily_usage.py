"""Every second of use is stored once and in its own day, whatever becomes of writes and leaders."""

import random
from itertools import pairwise

import pytest
from structlog.testing import capture_logs

from dra_apiserver.client import Fault, MemoryApi
from dra_apiserver.server import MemoryServer
from dra_kube.errors import MissingError, UnclearError
from dra_operating.loop import run_briefly
from dra_operator.roles.scheduler.writers.daily_usage import DailyUsageWriter
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.queues.daily_hours import DAY, ModelSample

MARCH = seconds_of("2026-03-01T00:00:00Z")


class Replica:
    def __init__(self, api, record="default", days=400):
        self.is_leading = True
        self.writer = DailyUsageWriter(api, days=days, may_write=lambda: self.is_leading, record=record)

    def lead(self, *, is_leading):
        self.is_leading = is_leading
        self.writer.on_leadership(has_taken_over=False)

    def submit(self, now, gpus):
        used = {("q", "n", "H100"): int(gpus * 10**9)} if gpus else {}
        self.writer.submit(ModelSample(used, {(one, ""): amount for one, amount in used.items()}), MARCH + now)

    async def sample(self, now, gpus):
        self.submit(now, gpus)
        await run_briefly(self.writer.run())


def stored(api):
    days = sorted(api.server.objects("dailyusages").items())
    return {
        name: sum(one.get("deviceSeconds", 0) for one in day["status"].get("entries", ())) for (_, name), day in days
    }


@pytest.mark.parametrize("seed", range(20))
async def test_steady_use_is_counted_exactly_through_midnights_failed_writes_and_changes_of_leader(seed):
    api, chance, now = MemoryApi(), random.Random(seed), 1000
    leader, standby = Replica(api), Replica(api)
    standby.lead(is_leading=False)
    await leader.sample(now, 0.5)
    for _ in range(40):
        now += chance.choice((2, 2, 11, 11, 600, -now % DAY, (-now - 3) % DAY, 2 * DAY))
        if chance.random() < 0.4:
            verb = chance.choice(("replace", "create", "get"))
            api.faults.append(
                Fault(verb=verb, path="", error=UnclearError(verb, 500), is_applied=chance.random() < 0.5)
            )
        if chance.random() < 0.3:
            leader, standby = standby, leader
            standby.lead(is_leading=False)
            leader.lead(is_leading=True)
        await leader.sample(now, 0.5)
        await standby.sample(now, 0.5)
    api.faults.clear()
    await leader.writer.drain(30)

    edges = [1000, *range(DAY, now + 1, DAY), now]
    assert [*stored(api).values()] == [0.5 * (end - start) for start, end in pairwise(edges)]


async def test_a_leader_whose_clock_is_still_in_yesterday_counts_nothing_again():
    first, second = Replica(api := MemoryApi()), Replica(api)
    for replica, now in ((first, -20), (first, 20), (second, -10), (second, 10), (second, 30)):
        await replica.sample(now, 1)

    assert stored(api) == {"default.2026-02-28": 20, "default.2026-03-01": 30}


async def test_a_late_write_that_counts_further_is_continued():
    old, new = Replica(api := MemoryApi()), Replica(api)
    for replica, now, gpus in ((old, 0, 4), (new, 0, 1), (old, 50, 1), (new, 20, 1), (new, 60, 1)):
        await replica.sample(now, gpus)

    assert stored(api) == {"default.2026-03-01": 210}


async def test_what_starts_before_the_last_day_is_read_does_not_count_for_the_gap():
    old, new = Replica(api := MemoryApi()), Replica(api)
    await old.sample(0, 4)

    new.submit(98, 1)
    await new.sample(100, 4)
    await new.sample(110, 4)

    assert stored(api) == {"default.2026-03-01": 1 * 100 + 4 * 10}


async def test_each_shard_continues_and_prunes_only_its_own_days():
    await Replica(api := MemoryApi(), "shard-a-b").sample(0, 8)
    replica = Replica(api, "shard-a", days=1)
    for now in (5, DAY, 3 * DAY + 7):
        await replica.sample(now, 1)
    assert stored(api) == {"shard-a-b.2026-03-01": 0, "shard-a.2026-03-03": DAY, "shard-a.2026-03-04": 7}

    await Replica(api, "shard-a", days=1).sample(9 * DAY, 1)
    assert stored(api) == {"shard-a-b.2026-03-01": 0, "shard-a.2026-03-10": 0}


async def test_the_end_of_use_is_written_and_then_only_a_sign_of_life():
    replica = Replica(api := MemoryApi())
    for now, gpus in ((0, 1), (4, 0), (10, 0), (100, 0), (200, 0), (310, 0), (400, 0)):
        await replica.sample(now, gpus)

    assert (stored(api), api.verbs()) == ({"default.2026-03-01": 4}, ["create", "create", "replace", "replace"])
    assert sum("dryRun" in path for _, path, _ in api.calls) == 1


@pytest.mark.parametrize("restarts", [False, True])
async def test_a_clock_that_jumps_ahead_neither_deletes_nor_invents_days(restarts):
    replica = Replica(api := MemoryApi(MemoryServer(lambda: MARCH)), days=2)
    for now in (0, 20, 9 * DAY, 9 * DAY + 20, 60):
        await (Replica(api, days=2) if restarts else replica).sample(now, 1)

    assert stored(api) == {"default.2026-03-01": 60}


@pytest.mark.parametrize("taken_over", [0, 1])
async def test_the_absence_of_a_shard_counts_once(taken_over):
    await Replica(api := MemoryApi(), "shard-a").sample(0, 1)
    other = Replica(api)
    for now in (0, 2 * DAY):
        await other.sample(now, taken_over)
    await Replica(api, "shard-a").sample(2 * DAY, 1)

    assert sum(stored(api).values()) == 2 * DAY


async def test_without_the_crd_it_warns_once_asks_seldom_and_counts_as_soon_as_that_is_applied():
    api = MemoryApi()
    replica, request, asked = Replica(api), api.request, []

    async def without_crd(method, path, *rest, **named):
        asked.append(method)
        raise MissingError(f"{method} {path}", 404)

    api.request = without_crd
    with capture_logs() as lines:
        for now in range(0, 120, 2):
            await replica.sample(now, 1)
    api.request = request
    for now in (120, 140):
        await replica.sample(now, 1)

    assert [one["event"].partition(":")[2] for one in lines] == [" run `dra install --crds | kubectl apply -f -`"]
    assert asked == ["POST", "GET"] * 2
    assert stored(api) == {"default.2026-03-01": 20}
