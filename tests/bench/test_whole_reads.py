"""A quiet turn and a lone pod's decision read no collection of the cluster's size.

The guard of work counts `sorted` or a copy as one instruction. Here a built-in shows by its argument, and any copy by
its memory.
"""

import sys
import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import BuiltinFunctionType, MethodDescriptorType

import pytest

from dra_bench import backlog_rows, growth
from dra_bench.instructions import TOOL
from dra_histories.checker.rest import REACH_SECONDS
from dra_operator.roles.scheduler.scheduling_thread import SchedulingThread
from dra_scheduling.cycle.scheduler import Scheduler

COLLECTIONS = dict, list, tuple, set, frozenset, type({}.keys()), type({}.values()), type({}.items())
BUILT_IN = BuiltinFunctionType, MethodDescriptorType, type
ONE_ENTRY = {
    "len",
    "bool",
    "isinstance",
    "type",
    "id",
    "get",
    "pop",
    "setdefault",
    "add",
    "discard",
    "append",
    "heappush",
}
"""The built-ins whose cost hardly depends on the size of their argument."""
LAZY = {"node_ranking.py: Ranking._settle_order: values"}
"""This view is read only where the score of a node depends on others."""
SAMPLES = {
    "capacity.py: Capacity.all_views: items",
    "jobs_within_quota.py: jobs_within_quota: values",
    "models_in_use.py: ModelsInUse.sample: dict",
    "unlisted_classes.py: by_resource: items",
}
"""What samplers read at their own pace, and not in each turn."""
NODES, MORE_NODES = 100, 1_000
PLANTS = {
    "sorted": sorted,
    "sorted values": lambda pods: sorted(pods.values(), key=id),
    "copy": lambda pods: pods.copy(),
    "maximum": max,
}


@contextmanager
def whole_reads(monkeypatch, size: int, *places: tuple[type, str]) -> Iterator[set[str]]:
    """Collect the calls of built-ins on collections of at least this size, inside these methods."""
    found, monitoring, event = set(), sys.monitoring, sys.monitoring.events.CALL

    def see(code, _offset, function, first) -> None:
        if isinstance(function, BUILT_IN) and function.__name__ not in ONE_ENTRY:
            for one in (first, getattr(function, "__self__", None)):
                if isinstance(one, COLLECTIONS) and len(one) >= size:
                    found.add(f"{Path(code.co_filename).name}: {code.co_qualname}: {function.__name__}")

    def watched(method):
        def call(*arguments):
            before = monitoring.register_callback(TOOL, event, see)
            try:
                return method(*arguments)
            finally:
                monitoring.register_callback(TOOL, event, before)

        return call

    monitoring.use_tool_id(TOOL, __name__)
    try:
        with monkeypatch.context() as patches:
            for owner, name in places:
                patches.setattr(owner, name, watched(getattr(owner, name)))
            monitoring.set_events(TOOL, event)
            yield found
    finally:
        monitoring.set_events(TOOL, 0)
        monitoring.free_tool_id(TOOL)


def plant(monkeypatch, read, name: str = "decide") -> None:
    usual = getattr(Scheduler, name)

    def planted(self, *arguments):
        read(self.cluster.placements.pods)
        return usual(self, *arguments)

    monkeypatch.setattr(Scheduler, name, planted)


def warm_stage(nodes: int) -> growth.Stage:
    stage = growth.half_full(nodes)
    lone_pod(stage)
    return stage


def lone_pod(stage: growth.Stage) -> None:
    assert growth.lone_pod(stage) == "1 placed"
    stage.next_round()


def reads_for_lone_pod(monkeypatch, stage: growth.Stage) -> set[str]:
    with whole_reads(monkeypatch, NODES, (Scheduler, "observe"), (Scheduler, "decide")) as found:
        lone_pod(stage)
    return found - LAZY


def bytes_for_lone_pod(stage: growth.Stage) -> int:
    """Return the peak of memory in the best of three rounds, since any table grows now and then."""
    peaks = []
    for _ in range(3):
        tracemalloc.start()
        try:
            lone_pod(stage)
            peaks.append(tracemalloc.get_traced_memory()[1])
        finally:
            tracemalloc.stop()
    return min(peaks)


@pytest.fixture(scope="module")
def small() -> growth.Stage:
    return warm_stage(NODES)


@pytest.fixture(scope="module")
def large() -> growth.Stage:
    return warm_stage(MORE_NODES)


def test_a_lone_pod_is_decided_without_reading_all_pods_or_nodes(monkeypatch, small):
    assert reads_for_lone_pod(monkeypatch, small) == set()


@pytest.mark.parametrize("read", PLANTS.values(), ids=PLANTS)
def test_a_planted_read_of_all_pods_is_named(monkeypatch, small, read):
    plant(monkeypatch, read)

    assert {one.partition(":")[0] for one in reads_for_lone_pod(monkeypatch, small)} == {Path(__file__).name}


@pytest.mark.parametrize(
    ("read", "grows"),
    [(len, False), (sorted, True), (lambda pods: {**pods}, True), (lambda pods: [*pods], True)],
    ids=["as it is", "sorted", "copy", "list"],
)
def test_the_memory_for_a_lone_pod_grows_with_the_cluster_only_by_a_planted_copy(
    monkeypatch, small, large, read, grows
):
    plant(monkeypatch, read)

    more = bytes_for_lone_pod(large) - bytes_for_lone_pod(small)

    assert (more > 4 * (MORE_NODES - NODES)) == grows, f"{more} bytes more"


def test_the_turns_of_a_full_cluster_at_rest_read_all_pods_only_if_that_is_planted(monkeypatch):
    loop = backlog_rows.at_rest().site.loop
    # Until then a reservation's review may start the safety net again, and its attempts are no turns at rest.
    loop.advance(REACH_SECONDS - backlog_rows.SETTLE_SECONDS)

    def reads() -> set[str]:
        with whole_reads(monkeypatch, backlog_rows.SMALL.nodes, (SchedulingThread, "turn")) as found:
            loop.advance(120)
        return found - SAMPLES

    try:
        assert reads() == set()
        plant(monkeypatch, PLANTS["sorted"], "next_time")
        assert reads() == {"test_whole_reads.py: plant.<locals>.planted: sorted"}
    finally:
        loop.close()
