"""Every second of use is stored once, whatever becomes of writes and leaders."""

import json
import random

import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_kube.errors import UnclearError
from dra_operating.loop import run_briefly
from dra_operator.metrics import REGISTRY
from dra_operator.roles.scheduler.writers import device_usage
from dra_operator.roles.scheduler.writers.device_usage import DeviceUsageWriter
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.gpu_setting import FORMER_GPU_TEXT
from dra_scheduling.model.crds.device_usage import LAST_RESORT_SINCE, REMAINDER_SINCE, DeviceUsage, earlier_gpu
from dra_scheduling.settings.published import PUBLISHED_SETTINGS, published_text
from dra_scheduling.settings.table import SchedulingOptions
from dra_scheduling.victims.settings import BudgetPolicy
from dra_scheduling.wire import read, read_as

PATH = "/apis/dra-scheduler.dev/v1alpha1/deviceusages/default"


class Replica:
    def __init__(self, api, *, is_served=True):
        self.is_leading = True
        self.writer = DeviceUsageWriter(api, is_served=is_served, may_write=lambda: self.is_leading)

    def lead(self, *, is_leading):
        self.is_leading = is_leading
        self.writer.on_leadership(has_taken_over=False)

    async def sample(self, now, gpus):
        self.writer.submit({("q", "n", "gpu"): int(gpus * 10**9)} if gpus else {}, now)
        await run_briefly(self.writer.run())


def stored(api):
    return sum(one.get("deviceSeconds", 0) for one in api.objects[PATH]["status"]["entries"])


def metric():
    labels = {"queue": "q", "namespace": "n", "resource": "gpu"}
    return REGISTRY.get_sample_value("dra_scheduler_device_seconds_total", labels)


@pytest.fixture
def replicas():
    api = MemoryApi()
    both = Replica(api), Replica(api)
    yield api, *both
    for one in both:
        one.lead(is_leading=False)


@pytest.mark.parametrize("seed", range(10))
async def test_steady_use_is_counted_exactly_through_failed_writes_and_changes_of_leader(replicas, seed):
    (api, leader, standby), chance, now = replicas, random.Random(seed), 1000
    standby.lead(is_leading=False)
    await leader.sample(now, 0.5)
    for _ in range(40):
        now += chance.choice((2, 2, 11, 600))
        if chance.random() < 0.3:
            error = UnclearError("replace", 500)
            api.faults.append(Fault(verb="replace", path="", error=error, is_applied=chance.random() < 0.5))
        if chance.random() < 0.2:
            leader, standby = standby, leader
            standby.lead(is_leading=False)
            leader.lead(is_leading=True)
        await leader.sample(now, 0.5)
        await standby.sample(now, 0.5)
    api.faults.clear()
    await leader.writer.drain(30)

    assert stored(api) == metric() == 0.5 * (now - 1000)


@pytest.mark.parametrize(("gpus", "now", "seconds"), [(1, 1110, 140), (8, 1110, 440), (0, 1110, 40), (4, 900, 40)])
async def test_a_gap_counts_what_is_in_use_at_both_ends(replicas, gpus, now, seconds):
    api, first, second = replicas
    await first.sample(1000, 4)
    await first.sample(1010, 4)
    first.lead(is_leading=False)
    assert metric() is None

    await second.sample(now, gpus)

    assert stored(api) == metric() == seconds


async def test_what_starts_before_the_record_is_read_does_not_count_for_the_gap(replicas):
    api, first, second = replicas
    await first.sample(1000, 4)
    first.lead(is_leading=False)

    second.writer.submit({("q", "n", "gpu"): 10**9}, 1098)
    await second.sample(1100, 4)
    await second.sample(1110, 4)

    assert stored(api) == 1 * 100 + 4 * 10


async def take_over(replica, monkeypatch, now):
    """Return the times that the loop hears of."""
    heard = []
    monkeypatch.setattr(device_usage, "wall_time", lambda: now)
    replica.writer.on_since = lambda record: heard.append(seconds_of(record.metadata.annotations[REMAINDER_SINCE]))
    await replica.writer.take_over(lambda: replica.is_leading)
    return heard


@pytest.mark.parametrize("is_upgrade", [False, True])
async def test_the_time_of_the_first_takeover_is_stored_once(replicas, monkeypatch, is_upgrade):
    api, first, second = replicas
    if is_upgrade:
        await first.sample(900, 1)
        await first.sample(910, 1)

    assert await take_over(first, monkeypatch, 1000.5) == await take_over(second, monkeypatch, 2000) == [1000]
    assert not is_upgrade or stored(api) == 10
    assert seconds_of(api.objects[PATH]["status"]["since"]) == (900 if is_upgrade else 1000)


@pytest.mark.parametrize(
    ("published", "earlier"),
    [
        (json.dumps({"DRA_GPU": FORMER_GPU_TEXT.removesuffix(",partitions=whole")}), FORMER_GPU_TEXT),
        ("", FORMER_GPU_TEXT),
        (published_text(SchedulingOptions(gpu="a"), "", ""), "a,partitions=size"),
        (published_text(SchedulingOptions(cycle_pods=7), "", ""), ""),
    ],
    ids=["0.31", "0.28", "another value", "another setting"],
)
async def test_a_setting_that_counted_otherwise_is_kept_with_its_end(replicas, monkeypatch, published, earlier):
    api, first, second = replicas
    first.writer.settings = published
    await take_over(first, monkeypatch, 1000)
    heard, expected = [], {time_of(2000): earlier} if earlier else {}

    for replica, now in ((second, 2000), (Replica(api), 3000)):
        monkeypatch.setattr(device_usage, "wall_time", lambda now=now: now)
        replica.writer.settings = published_text(SchedulingOptions(), "", "")
        replica.writer.on_since = lambda record: heard.append(earlier_gpu(record.metadata.annotations))
        replica.writer.changed(read(api.objects[PATH]))
        await replica.writer.take_over(lambda: True)
        assert heard[-1] == expected, "before the first decision"
        await replica.sample(now, 0)
        assert earlier_gpu(api.objects[PATH]["metadata"]["annotations"]) == expected


def with_budgets(policy):
    return published_text(SchedulingOptions(budgets=BudgetPolicy(policy)), "", "")


@pytest.mark.parametrize(
    ("published", "policy", "since"),
    [
        (with_budgets("respect"), "within-quota", time_of(2000)),
        ("", "within-quota", time_of(2000)),
        (None, "within-quota", None),
        (with_budgets("best-effort"), "within-quota", None),
        (with_budgets("respect"), "best-effort", None),
    ],
    ids=["0.31", "0.28", "a fresh installation", "from best-effort", "to best-effort"],
)
async def test_the_beginning_of_the_last_resort_is_kept(replicas, monkeypatch, published, policy, since):
    api, first, second = replicas
    if published is not None:
        first.writer.settings = published
        await take_over(first, monkeypatch, 1000)

    for replica, now in ((second, 2000), (Replica(api), 3000)):
        heard = {}
        monkeypatch.setattr(device_usage, "wall_time", lambda now=now: now)
        replica.writer.settings = with_budgets(policy)
        replica.writer.on_since = lambda record, heard=heard: heard.update(record.metadata.annotations)
        if PATH in api.objects:
            replica.writer.changed(read(api.objects[PATH]))
        await replica.writer.take_over(lambda: True)
        assert heard.get(LAST_RESORT_SINCE) == since, "before the first decision"
        await replica.sample(now, 0)
        assert api.objects[PATH]["metadata"]["annotations"].get(LAST_RESORT_SINCE) == since


@pytest.mark.parametrize("fails", [False, True])
async def test_a_leader_without_the_remainder_removes_the_time(replicas, monkeypatch, fails):
    api, first, second = replicas
    await take_over(first, monkeypatch, 1000)
    second.writer.has_remainder = False
    api.faults += [Fault(verb="get", path="", error=UnclearError("get", 500))] * fails

    assert await take_over(second, monkeypatch, 2000) == []
    if fails:
        await second.sample(2010, 1)

    assert await take_over(Replica(api), monkeypatch, 3000) == [3000]


@pytest.mark.parametrize("mishap", ["get", "create", "deleted"])
async def test_the_next_write_stores_a_time_that_is_missing(replicas, monkeypatch, mishap):
    api, first, second = replicas
    api.faults.append(Fault(verb=mishap, path="", error=UnclearError(mishap, 500)))
    assert await take_over(first, monkeypatch, 1000) == [1000]
    assert (PATH in api.objects) == (mishap == "deleted")
    if mishap == "deleted":
        await api.request("DELETE", PATH)

    await first.sample(1010, 1)

    assert await take_over(second, monkeypatch, 2000) == [1000]


async def test_the_end_of_use_is_written_and_then_nothing(replicas):
    api, replica, _ = replicas
    for now, gpus in ((900, 0), (1000, 1), (1002, 1), (1004, 0), (1010, 0), (1100, 0), (1200, 0)):
        await replica.sample(now, gpus)

    assert (stored(api), api.verbs()) == (4, ["create", "replace"])


async def test_a_deleted_record_starts_again_where_it_ended(replicas):
    api, replica, _ = replicas
    await replica.sample(1000, 1)
    await replica.sample(1100, 1)
    until = api.objects[PATH]["status"]["until"]
    api.remove(PATH)

    await replica.sample(1110, 1)

    assert (stored(api), metric(), api.objects[PATH]["status"]["since"]) == (10, 10, until)


async def test_without_the_crd_only_the_metric_counts():
    replica = Replica(api := MemoryApi(), is_served=False)
    for now in (1000, 1010, 1020):
        await replica.sample(now, 2)

    assert (metric(), api.calls) == (40, [])
    replica.lead(is_leading=False)


@pytest.mark.parametrize("has_remainder", [True, False])
async def test_an_idle_leader_publishes_its_settings_and_restores_them(replicas, has_remainder):
    api, first, second = replicas

    def published():
        return api.objects[PATH]["metadata"]["annotations"][PUBLISHED_SETTINGS]

    for replica, text in ((first, "old"), (second, "new")):
        replica.writer.settings, replica.writer.has_remainder = text, has_remainder
        await replica.writer.take_over(lambda: True)
        await replica.sample(1000, 0)
        assert published() == text

    api.objects[PATH]["metadata"]["annotations"][PUBLISHED_SETTINGS] = "edited"
    second.writer.changed(read_as(DeviceUsage, api.objects[PATH]))
    await second.sample(1020, 0)
    assert published() == "new"

    second.writer.changed(record := read_as(DeviceUsage, api.objects[PATH]))
    api.server.call("DELETE", PATH)
    second.writer.removed(record)
    await second.sample(1040, 0)
    assert published() == "new"
