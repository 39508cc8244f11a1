"""The loop serves queues by their shares, whatever the size of its batches and the state of its back-offs."""

from collections import Counter
from itertools import product
from random import Random
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.call_counts import calls_of
from dra_cases.queue_tables import queue
from dra_cases.sampling import sample_size
from dra_loop.loop import Loop
from dra_scheduling.cycle.attempts.equal_jobs import EqualJobs
from dra_scheduling.cycle.events import BindRequestWrite, ObjectChanged, WriteResult
from dra_scheduling.cycle.pending.job_order import EARLY_REFUSALS
from dra_scheduling.cycle.pending.scheduling_queue import PROMPT_TRIES
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import CROWD, LONG_ROUND
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.crds.queues import Queue, QueueStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_status import figures_of, queue_status
from dra_scheduling.wire import KubernetesObject, read, write

NOW = 2e9
GPU = "nvidia.com/gpu"


def pod(of: str, **rest: object) -> Json:
    return {"labels": {QUEUE_LABEL: of}, "cpu": 0, "asks": {GPU: 1}, **rest}


class OneNode(Loop):
    def __init__(self, gpus: int) -> None:
        super().__init__((), SchedulerSettings(cycle_pods=8), NOW)
        self.add(nodes={"n": {"has": {GPU: gpus}}})

    def add(self, *objects: KubernetesObject, **world: Json) -> None:
        self.put(*map(read, manifests(world)), *objects)

    def placed(self, steps: int = 10**6) -> list[str]:
        pods = [one.pod for one in self.decide(steps).assignments]
        for one in pods:
            self.answer(one)
        return [one.metadata.name for one in pods]


def test_a_backlog_longer_than_a_batch_does_not_keep_another_queue_out() -> None:
    loop = OneNode(8)
    loop.add(queue("a"), queue("b", weight=3), pods={"a": pod("a", count=30, priority=9), "b": pod("b", count=30)})

    assert Counter(name[0] for name in loop.placed()) == {"a": 2, "b": 6}


def test_a_department_gains_nothing_by_having_more_queues() -> None:
    loop = OneNode(8)
    loop.add(*map(queue, ("d", "d/a", "d/b", "c")), pods={name: pod(name, count=8) for name in "abc"})

    assert Counter(name[0] for name in loop.placed()) == {"a": 2, "b": 2, "c": 4}


def refusals_ahead_of_a_job_within_quota(backlog: int) -> int:
    """Its department has all GPUs. Another one has a backlog that may evict nobody.

    The pods share a namespace, and are listed before the Queues, as they may be after a restart.
    """
    loop = OneNode(8)
    queues = queue("x", 4), queue("x/a", 4), queue("y", 4), queue("y/b", 2), queue("y/c", 2)
    waiting = pod("a", count=backlog, asks={GPU: 5}, spec={"preemptionPolicy": "Never"})
    loop.add(*queues, pods={"b": pod("b", count=8, runs="n"), "a": waiting, "c": pod("c")})
    refused = 0
    while not (decisions := loop.decide(100)).promises:
        assert decisions.outcomes
        refused += len(decisions.outcomes)
    return refused


@pytest.mark.parametrize("backlog", [4 * LONG_ROUND, CROWD + LONG_ROUND])
def test_a_job_within_quota_does_not_wait_for_the_refusal_of_another_departments_backlog(backlog: int) -> None:
    assert refusals_ahead_of_a_job_within_quota(backlog) < LONG_ROUND + 8


def test_behind_a_short_backlog_the_department_that_is_further_below_its_share_goes_first() -> None:
    assert refusals_ahead_of_a_job_within_quota(2 * LONG_ROUND) == 2 * LONG_ROUND


def test_a_quota_that_the_department_does_not_cover_lets_no_job_pass_a_backlog_only_to_be_reclaimed() -> None:
    loop = OneNode(8)
    queues = queue("x", 4), queue("x/a"), queue("y", 4), queue("y/b", 4), queue("y/c", 4)
    backlog = pod("a", count=4 * LONG_ROUND, asks={GPU: 5}, priority=9)
    owed, uncovered = (pod(name, asks={GPU: 4}) for name in "ac")
    loop.add(*queues, pods={"b": pod("b", count=4, runs="n"), "backlog": backlog, "a": owed, "c": uncovered})

    while not (decisions := loop.decide(100)).assignments:
        assert decisions.outcomes

    assert [one.pod.metadata.name for one in decisions.assignments] == ["a"]


def test_a_pod_that_was_refused_often_does_not_lose_its_attempt_to_new_pods() -> None:
    loop = OneNode(2)
    running = {name: pod("a", runs="n") for name in ("a1", "a2")}
    patient = pod("b", spec={"preemptionPolicy": "Never"})
    loop.add(queue("a"), queue("b"), pods={**running, "b1": patient})
    for number in range(PROMPT_TRIES):
        loop.add(nodes={f"useless-{number}": {}})
        assert loop.placed() == []

    loop.drop(Pod, "a1")
    loop.add(pods={"a3": pod("a")})

    assert loop.placed() == ["b1"]


@patch.object(EqualJobs, "_membership_for", lambda *_: None)
def behind_delayed_jobs(too_large: int, priority: int) -> tuple[list[str], int]:
    """Free a GPU and add a pod. Return who gets it, and the refusals. Only jobs that are in no set are delayed."""
    loop, patient = OneNode(2), pod("a", spec={"preemptionPolicy": "Never"})
    waiting = {f"large{n}": patient | {"priority": 5, "asks": {GPU: 2}} for n in range(too_large)}
    loop.add(queue("a"), pods={name: pod("a", runs="n", priority=9) for name in ("a1", "a2")})
    loop.add(pods=waiting | {"small": patient | {"priority": 5}})
    for number in range(PROMPT_TRIES):
        loop.add(nodes={f"useless-{number}": {}})
        assert not any(one.assignments for one in loop.due())
    loop.drop(Pod, "a1")
    loop.add(pods={"new": pod("a", priority=priority)})
    found = loop.decide()
    return [one.pod.key.name for one in found.assignments], len(found.conditions)


@pytest.mark.parametrize("too_large", [0, 1, EARLY_REFUSALS - 1])
def test_a_new_pod_of_lower_priority_does_not_pass_a_delayed_job_behind_refused_ones(too_large: int) -> None:
    assert behind_delayed_jobs(too_large, 1)[0] == ["small"]


@pytest.mark.parametrize(("priority", "refusals"), [(1, EARLY_REFUSALS), (5, 1), (6, 0)])
def test_a_new_pod_does_not_wait_for_a_whole_backlog_of_delayed_jobs(priority: int, refusals: int) -> None:
    assert behind_delayed_jobs(2 * EARLY_REFUSALS, priority) == (["new"], refusals)


def test_a_scheduler_made_from_the_state_goes_on_in_the_same_order() -> None:
    loop = OneNode(8)
    loop.add(queue("a"), queue("b", weight=3), pods={name: pod(name, count=8) for name in "ab"})
    assert len(loop.placed(steps=1)) == 1

    heir = loop.heir()

    assert heir.placed() == loop.placed() != []


@pytest.mark.parametrize("seed", range(sample_size(10)))
def test_kept_shares_and_order_are_those_of_a_new_scheduler(seed: int) -> None:
    dice, loop, paths = Random(seed), OneNode(30), ("d", "d/e", "e/a", "e/b", "d/c", "f", "g")

    def any_pods(name: str) -> Json:
        asks = {GPU: dice.randint(1, 3)}
        return {name: pod(dice.choice("abcfg"), count=3, asks=asks, spec={"preemptionPolicy": "Never"})}

    loop.add(*map(queue, paths), pods=any_pods("first"))
    for step in range(24):
        other = dice.choice(list(loop.scheduler.cluster.placements.pods.values()))
        match dice.randrange(8):
            case 0:
                loop.add(queue(dice.choice(paths), dice.randrange(5), dice.randrange(3), dice.choice((-1, 6))))
            case 1:
                loop.add(nodes={"m": {"has": {GPU: dice.randrange(40)}}})
            case 2 | 3 if step > 4:
                loop.remove(other)
            case 4:
                loop.answer(other, WriteResult.REFUSED)
            case _:
                loop.add(pods=any_pods(f"p{step}") | any_pods(f"q{step}"))
        heir = loop.heir()

        assert loop.placed(steps=1) == heir.placed(steps=1)
        assert loop.scheduler.state.shares == heir.scheduler.state.shares


def calls_for_a_batch(queues: int, news: Json) -> int:
    loop, names = OneNode(1000), [f"q{number:03}" for number in range(queues)]
    loop.add(*map(queue, names), pods={f"p{number}": pod(f"q{number % (queues or 1):03}") for number in range(300)})
    loop.placed()
    loop.add(pods=news)
    return calls_of(loop.placed)


def test_a_batch_costs_no_more_with_more_waiting_queues() -> None:
    assert calls_for_a_batch(300, {}) < 1.05 * calls_for_a_batch(20, {}) < 2.7 * calls_for_a_batch(0, {})


def test_a_new_request_costs_the_other_waiting_queues_only_a_look_at_their_shares() -> None:
    news = {"new": pod("q000")}

    assert calls_for_a_batch(300, news) < calls_for_a_batch(20, news) + 3 * 300


def test_a_pod_starts_when_its_queue_is_created() -> None:
    loop = OneNode(1)
    loop.add(queue("a"), pods={"b1": pod("b")})
    assert loop.placed() == []

    loop.add(queue("b"))

    assert loop.placed() == ["b1"]


@pytest.mark.parametrize("queues", [(), ("a",)])
def test_pods_of_the_same_second_are_served_in_order_of_arrival(queues: tuple[str, ...]) -> None:
    loop = OneNode(3)
    loop.add(*map(queue, queues))
    # More than one batch. Only the last pod was created a second earlier.
    for number, name in enumerate("zyxwvutsrqp"):
        (manifest,) = manifests({"pods": {name: pod("a")}})
        manifest["metadata"]["creationTimestamp"] = f"2030-01-01T00:00:0{int(name != 'p')}Z"
        loop.scheduler.observe(ObjectChanged(read(manifest)), NOW - 1 + number / 100)

    assert loop.placed() == ["p", "z", "y"]


def test_a_queue_whose_first_pod_backs_off_is_ranked_by_the_next() -> None:
    loop = OneNode(20)
    loop.add(queue("a"), queue("b"), pods={"a": pod("a", count=4), "b1": pod("b", asks={GPU: 5}), "b2": pod("b")})
    assert loop.placed(steps=1) == ["a-00"]

    loop.scheduler.observe(BindRequestWrite(ObjectKey("default", "b1"), "b1", WriteResult.REFUSED), NOW)

    assert loop.placed(steps=1) == ["b2"]


def test_the_name_of_an_unknown_queue_is_forgotten_with_its_pods() -> None:
    loop = OneNode(1)
    loop.add(queue("a"))
    for number in range(30):
        loop.add(pods={"p": pod(f"typo-{number}")})
        loop.placed()
        loop.drop(Pod, "p")

    assert not loop.scheduler.cluster.charges.touched_since(0)[1]
    assert len(loop.scheduler._loop.pods.queue.touched_queues) < 5  # noqa: SLF001  memory shows nowhere else


def test_a_queue_that_is_deleted_after_its_pods_is_forgotten() -> None:
    loop = OneNode(1)
    charges = loop.scheduler.cluster.charges
    loop.add(queue("a"), queue("gone"), pods={"p": pod("gone")})
    assert loop.placed() == ["p"]
    loop.drop(Pod, "p")
    assert charges.touched_since(0)[1] == ["gone"]

    loop.drop(Queue, "gone")

    assert not charges.touched_since(0)[1]


def test_an_absurd_request_gains_no_share_and_leaves_the_status_readable() -> None:
    loop = OneNode(8)
    loop.add(queue("a"), queue("b"), pods={"a": pod("a", count=3, asks={GPU: 2**62}), "b": pod("b", count=8)})
    assert Counter(name[0] for name in loop.placed()) == {"b": 8}

    figures = figures_of(loop.scheduler.cluster.shares.current(), "a", (), {})
    written = replace(queue("a"), status=queue_status(figures, QueueStatus(), ""))

    assert figures.fair_share["gpu"] == 0
    assert read(write(written)) == written


def competing_gangs(api_version: str, spec: Json, first: str) -> tuple[list[Json], list[Json]]:
    """Two gangs of three pods that come in turns. The group `old` is a second older than `young`."""
    groups, pods = [], []
    for second, name in enumerate(("old", "young")):
        metadata = {
            "name": name,
            "uid": name,
            "namespace": "default",
            "creationTimestamp": f"2030-01-01T00:00:0{second}Z",
        }
        groups.append({"apiVersion": api_version, "kind": "PodGroup", "metadata": metadata, "spec": spec})
    for number in (3, 2, 1):
        for name in sorted(("old", "young"), key=lambda one: one != first):
            (manifest,) = manifests({"pods": {f"{name}-{number}": pod("a")}})
            manifest["metadata"]["creationTimestamp"] = "2030-01-01T00:00:02Z"
            if "minMember" in spec:
                manifest["metadata"]["annotations"] = {"pod-group-name": name}
            else:
                manifest["spec"]["schedulingGroup"] = {"podGroupName": name}
            pods.append(manifest)
    return groups, pods


def winners(groups: list[Json], pods: list[Json], pauses: tuple[bool, ...]) -> set[str]:
    """Returns the gangs that are placed if the loop decides after just these pods, and in the end."""
    loop, placed = OneNode(3), []
    loop.add(*map(read, groups))
    for number, (manifest, decides) in enumerate(zip(pods, (*pauses, True), strict=True)):
        loop.scheduler.observe(ObjectChanged(read(manifest)), NOW - 1 + number / 100)
        placed += loop.placed() if decides else []
    return {name.partition("-")[0] for name in placed}


EVERY_TIMING = list(product((False, True), repeat=5))


@pytest.mark.parametrize("first", ["old", "young"])
def test_of_two_gangs_of_kubernetes_the_one_with_the_first_pod_wins_whenever_the_loop_runs(first: str) -> None:
    gangs = competing_gangs("scheduling.k8s.io/v1beta1", {"schedulingPolicy": {"gang": {"minCount": 3}}}, first)

    assert [pauses for pauses in EVERY_TIMING if winners(*gangs, pauses) != {first}] == []


def test_of_two_gangs_of_kai_the_older_group_wins_and_within_a_second_the_first_pod() -> None:
    groups, pods = competing_gangs("scheduling.run.ai/v2alpha2", {"minMember": 3}, "young")
    assert winners(groups, pods, EVERY_TIMING[0]) == {"old"}

    groups[1]["metadata"]["creationTimestamp"] = groups[0]["metadata"]["creationTimestamp"]

    assert [pauses for pauses in EVERY_TIMING if winners(groups, pods, pauses) != {"young"}] == []
