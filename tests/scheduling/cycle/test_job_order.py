"""The loop serves queues by their shares, whatever the size of its batches and the state of its back-offs."""

from collections import Counter

import pytest

from dra_builders.shorthand import Json
from dra_builders.worlds import manifests
from dra_cases.queue_tables import queue
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.queue import PROMPT_TRIES
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import SchedulerSettings
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.podgroups import QUEUE_LABEL
from dra_scheduling.wire import KubernetesObject, read

NOW = 2e9
GPU = "nvidia.com/gpu"


def pod(of: str, **rest: object) -> Json:
    return {"labels": {QUEUE_LABEL: of}, "cpu": 0, "asks": {GPU: 1}, **rest}


class Loop:
    def __init__(self, gpus: int) -> None:
        self.objects: list[KubernetesObject] = []
        self.scheduler = Scheduler(SchedulerSettings(cycle_pods=8))
        self.scheduler.observe(LeadershipChanged(is_leading=True), NOW)
        self.add(nodes={"n": {"has": {GPU: gpus}}})

    def add(self, *objects: KubernetesObject, **world: Json) -> None:
        for value in (*map(read, manifests(world)), *objects):
            self.objects.append(value)
            self.scheduler.observe(ObjectChanged(value), NOW)

    def remove(self, name: str) -> None:
        self.scheduler.observe(ObjectRemoved(self.scheduler.cluster.placements.pods[ObjectKey("default", name)]), NOW)

    def placed(self, steps: int = 10**6) -> list[str]:
        return [one.pod.metadata.name for one in self.scheduler.decide(NOW, steps).assignments]


def test_a_backlog_longer_than_a_batch_does_not_keep_another_queue_out() -> None:
    loop = Loop(8)
    loop.add(queue("a"), queue("b", weight=3), pods={"a": pod("a", count=30, priority=9), "b": pod("b", count=30)})

    assert Counter(name[0] for name in loop.placed()) == {"a": 2, "b": 6}


def test_a_department_gains_nothing_by_having_more_queues() -> None:
    loop = Loop(8)
    loop.add(*map(queue, ("d", "d/a", "d/b", "c")), pods={name: pod(name, count=8) for name in "abc"})

    assert Counter(name[0] for name in loop.placed()) == {"a": 2, "b": 2, "c": 4}


def test_a_pod_that_was_refused_often_does_not_lose_its_turn_to_new_pods() -> None:
    loop = Loop(2)
    running = {name: pod("a", runs="n") for name in ("a1", "a2")}
    patient = pod("b", spec={"preemptionPolicy": "Never"})
    loop.add(queue("a"), queue("b"), pods={**running, "b1": patient})
    for number in range(PROMPT_TRIES):
        loop.add(nodes={f"useless-{number}": {}})
        assert loop.placed() == []

    loop.remove("a1")
    loop.add(pods={"a3": pod("a")})

    assert loop.placed() == ["b1"]


def test_a_scheduler_made_from_the_state_goes_on_in_the_same_order() -> None:
    loop, heir = Loop(8), Loop(8)
    loop.add(queue("a"), queue("b", weight=3), pods={name: pod(name, count=8) for name in "ab"})
    assert len(loop.placed(steps=1)) == 1

    heir.scheduler = Scheduler(loop.scheduler.settings, objects=loop.objects, state=loop.scheduler.state)

    assert heir.placed() == loop.placed() != []


def test_a_pod_starts_when_its_queue_is_created() -> None:
    loop = Loop(1)
    loop.add(queue("a"), pods={"b1": pod("b")})
    assert loop.placed() == []

    loop.add(queue("b"))

    assert loop.placed() == ["b1"]


@pytest.mark.parametrize("queues", [(), ("a",)])
def test_pods_of_the_same_second_are_served_in_order_of_arrival(queues: tuple[str, ...]) -> None:
    loop = Loop(3)
    loop.add(*map(queue, queues))
    # More than one batch. Only the last pod was created a second earlier.
    for number, name in enumerate("zyxwvutsrqp"):
        (manifest,) = manifests({"pods": {name: pod("a")}})
        manifest["metadata"]["creationTimestamp"] = f"2030-01-01T00:00:0{int(name != 'p')}Z"
        loop.scheduler.observe(ObjectChanged(read(manifest)), NOW - 1 + number / 100)

    assert loop.placed() == ["p", "z", "y"]
