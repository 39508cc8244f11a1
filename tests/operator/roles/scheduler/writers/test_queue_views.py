"""What QueueViews say, and how seldom they are written."""

import asyncio

import orjson
import pytest

from dra_apiserver.client import Fault, MemoryApi
from dra_builders.gpu_worlds import NOW
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.gpu_clusters import cluster_of
from dra_kube.errors import ApiError, UnclearError
from dra_operating.loop import on_virtual_clock, running
from dra_operator.roles.scheduler.samplers.queue_positions import FIRST_SECONDS, ROUND_SECONDS, QueuePositionSampler
from dra_operator.roles.scheduler.writers.daily_usage import DailyUsageWriter
from dra_operator.roles.scheduler.writers.queue_views import REFUSED_SECONDS, QueueViewSampler, QueueViewWriter
from dra_reports.status.queue_views import MOST_JOBS, NamespaceLine, is_line_outdated
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.queue_views import QueueViewStatus, ViewedJob, ViewedQueue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read, write_value

PATH = "/apis/dra-scheduler.dev/v1alpha1/namespaces/default/queueviews/default"
FIRST, SECOND = ({"default": QueueViewStatus(queues=(ViewedQueue(name="a", waiting=count),))} for count in (1, 2))


class Samples:
    """Pods without a group wait for the one GPU, which a pod of queue `a` has for two hours."""

    def __init__(self, waiting: int, quotas: dict | None = None) -> None:
        pods = {f"p{number:05}": {"gpus": 1, "queue": "a", "hours": 1} for number in range(waiting)}
        pods["run"] = {"gpus": 1, "queue": "a", "runs": "n", "hours": 2}
        quotas = {"a": 0.5} if quotas is None else quotas
        self.cluster = cluster_of(timed({"nodes": {"n": {"gpus": 1}}, "pods": pods, "quotas": quotas}))
        self.delivered: list[QueueViewStatus] = []
        self.positions = QueuePositionSampler(self.cluster, -1, lambda: 0.0)
        self.views = QueueViewSampler(self.cluster, self._take, "")
        self.positions.refused(self.cluster.pending())
        self.positions.run(NOW)

    def _take(self, views) -> None:
        if [views["default"]] != self.delivered[-1:]:
            self.delivered.append(views["default"])

    def at(self, seconds: float) -> QueueViewStatus:
        self.positions.run(NOW + seconds)
        self.views.run(self.cluster.charges.in_use(), self.positions.lines, NOW + seconds)
        return self.delivered[-1]


def test_lone_pods_get_a_place_and_move_up() -> None:
    samples = Samples(2)
    view = samples.at(FIRST_SECONDS)
    assert [(one.name, one.position, one.expected_start) for one in view.jobs] == [
        ("p00000", 1, time_of(NOW + 2 * HOUR)),
        ("p00001", 2, time_of(NOW + 3 * HOUR)),
    ]
    assert (view.queues[0].waiting, view.queues[0].borrowing) == (2, "queue a holds 1 gpu with a quota of 0.5")

    samples.cluster.remove(Pod, ObjectKey("default", "p00000"))

    assert [(one.name, one.position) for one in samples.at(FIRST_SECONDS + ROUND_SECONDS).jobs] == [("p00001", 1)]


def test_without_queues_there_is_one_line_without_a_name() -> None:
    assert Samples(2, {}).at(FIRST_SECONDS).queues == (ViewedQueue(name="", waiting=2),)


def test_at_rest_only_a_start_that_is_no_longer_expected_changes_the_view() -> None:
    samples = Samples(2)
    for seconds in range(int(FIRST_SECONDS), 4 * HOUR, 60):
        samples.at(seconds)

    assert [[bool(job.expected_start) for job in one.jobs] for one in samples.delivered] == [[True] * 2, [False] * 2]


@pytest.mark.parametrize(
    ("shown", "found", "is_outdated"), [(HOUR, 2 * HOUR, False), (-HOUR, 0, False), (-60, HOUR, True)]
)
def test_without_a_change_only_a_start_that_was_missed_is_put_off(shown, found, is_outdated) -> None:
    old, new = (
        NamespaceLine((ViewedJob(kind="Pod", name="p", position=1, expected_start=time_of(NOW + one)),))
        for one in (shown, found)
    )

    assert is_line_outdated(old, new, NOW, has_changed=False) == is_outdated


def test_ten_thousand_waiting_jobs_make_one_view_of_bounded_size() -> None:
    view = Samples(10_000).at(FIRST_SECONDS)

    assert (len(view.jobs), view.queues[0].waiting, view.queues[0].unlisted_from) == (MOST_JOBS, 10_000, MOST_JOBS + 1)
    assert len(orjson.dumps(write_value(view))) < 150_000


def leader(api: MemoryApi) -> QueueViewWriter:
    days = DailyUsageWriter(api, days=0, may_write=lambda: True, record="default")
    writer = QueueViewWriter(api, may_write=lambda: True, record="default", days=days)
    writer.on_leadership(has_taken_over=True)
    return writer


async def writes_for(api: MemoryApi, writer: QueueViewWriter, *samples) -> list[str]:
    """Submits one sample a second, and waits for all that follows."""
    api.calls.clear()
    for one in samples:
        writer.submit(one)
        await asyncio.sleep(1)
    await asyncio.sleep(2 * REFUSED_SECONDS)
    return [verb for verb, _, _ in api.calls if verb != "get"]


@on_virtual_clock
async def test_changes_in_quick_succession_cost_one_write_and_an_equal_view_none() -> None:
    api = MemoryApi()
    async with running((writer := leader(api)).run()):
        assert await writes_for(api, writer, FIRST, SECOND, {}, SECOND) == ["create", "replace"]
        assert await writes_for(api, writer, SECOND) == []
    async with running((writer := leader(api)).run()):
        # A new leader knows at first of no job that waits.
        assert await writes_for(api, writer, {}, SECOND) == []
        assert await writes_for(api, writer, {}) == ["delete"]


@on_virtual_clock
async def test_a_lost_answer_and_a_deleted_view_are_mended() -> None:
    api = MemoryApi()
    api.faults.append(Fault(verb="create", path="queueviews", error=UnclearError("create", 500), is_applied=True))
    async with running((writer := leader(api)).run()):
        await writes_for(api, writer, FIRST, SECOND)
        assert read(api.objects[PATH]).status == SECOND["default"]

        api.server.call("DELETE", PATH)
        await writes_for(api, writer, FIRST)
        assert read(api.objects[PATH]).status == FIRST["default"]


@on_virtual_clock
async def test_views_are_written_once_the_rights_are_there() -> None:
    api = MemoryApi()
    api.before = lambda method, _: ApiError(method, 403)
    async with running((writer := leader(api)).run()):
        assert await writes_for(api, writer, FIRST) == []
        api.before = lambda *_: None
        assert await writes_for(api, writer) == ["create"]
