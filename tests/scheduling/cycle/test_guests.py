"""Guests keep kube-scheduler's terms: no queue, no gang of ours, no move, and a turn by priority and age."""

import pytest

from dra_builders.gpu_worlds import NOW, racks
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.disruption.do_not_disrupt import gang_protection
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.metadata.kept_queue import kept_queue

GUEST = {"gpus": 1, "metadata": {"annotations": {GUEST_ANNOTATION: "true"}}}
QUEUED = {"gpus": 1, "queue": "a"}
QUEUES = {"quotas": {"a": 4, "b": 4}}
BORROWING = {"quotas": {"a": 0, "b": 4}}
GANG = {"groups": {"g": {"min": 2}}}


def settled(fleet, pods, more=QUEUES, restart="never"):
    world = RestartedWorld({**racks(fleet), **more, "pods": pods}, DEFAULT_SETTINGS, restart)
    world.step(5)
    return world


def aged(pod, seconds):
    return merged(pod, {"metadata": {"creationTimestamp": time_of(NOW - seconds)}})


@pytest.mark.parametrize(
    "said",
    [
        {},
        {"queue": "missing"},
        {"priority": 99},
        {"priority": 1000},
        {"group": "g"},
        {"group": "missing"},
        {"labels": {"kueue.x-k8s.io/podset": "main"}},
        {"metadata": {"annotations": {"gpu-memory": "16Gi"}}},
    ],
    ids=str,
)
def test_a_guest_waits_for_nothing_that_kube_scheduler_does_not_know(said):
    world = settled("1:a", {"guest": merged(GUEST, said)}, QUEUES | GANG)

    assert list(world.placed) == ["guest"], world.says
    assert not kept_queue(world.requests["guest"])
    world.carry_out(world.requests["guest"])
    assert world.step(600) == []
    assert [queue for queue, *_ in world.cluster.charges.in_use()] == ["~guests"]


@pytest.mark.parametrize(
    "more", [{}, BORROWING, {"quotas": {"a": 0}}, BORROWING | {"priorities": {"train": 50}}], ids=str
)
@pytest.mark.parametrize("pause", [0.0, 12.0, 1000.0])
def test_guests_and_queued_pods_get_freed_devices_by_priority_and_age(more, pause):
    kinds = (GUEST, QUEUED, GUEST, GUEST, QUEUED, QUEUED, GUEST, QUEUED)
    waiting = {f"p{9 - place}": aged(pod, 100 - place) for place, pod in enumerate(kinds)}
    urgent = {"urgent": {**aged(GUEST, 1), "priority": 1}}
    world, order = settled("1:a", urgent | waiting, more), []

    for _ in range(len(kinds) + 1):
        (name,) = world.placed
        order.append(name)
        world.carry_out(world.requests[name])
        world.step(pause)
        world.ends(name)
        world.step(10)

    assert order == ["urgent", *waiting]


@pytest.mark.parametrize(("gpus", "first"), [(1, "queued"), (2, "guest")])
def test_a_guest_passes_a_job_within_quota_only_within_the_remainder(gpus, first):
    world = settled(f"{gpus}:a", {"guest": aged(GUEST, 9), "queued": aged(QUEUED, 1)}, {"quotas": {"a": 1}})

    assert (next(iter(world.placed)), len(world.placed), world.victims) == (first, gpus, [])


@pytest.mark.parametrize(
    ("running", "waiting", "more", "is_evicted"),
    [
        (GUEST, GUEST, QUEUES, True),
        ({**GUEST, "priority": 500, "is": "non-preemptible"}, {**GUEST, "priority": 501}, {"quotas": {"a": 0}}, True),
        (GUEST, {**GUEST, "priority": 0}, QUEUES, False),
        (GUEST, {**GUEST, "spec": {"preemptionPolicy": "Never"}}, QUEUES, False),
        (GUEST, QUEUED, BORROWING, False),
        (QUEUED, GUEST, {"quotas": {"a": 0, "b": 1}}, False),
        (GUEST, QUEUED, {}, True),
        (QUEUED, GUEST, {}, True),
    ],
)
def test_priority_preempts_but_not_between_guests_and_queues(running, waiting, more, is_evicted):
    world = settled("1:a", {"low": {**running, "runs": "n0"}, "high": {"priority": 10, **waiting}}, more)

    assert world.victims == ["low"] * is_evicted, world.says
    world.finish_evictions()
    world.step(5)
    assert list(world.placed) == ["high"] * is_evicted


@pytest.mark.parametrize(("small", "large", "moves"), [(QUEUED, QUEUED, 1), (GUEST, QUEUED, 0), (QUEUED, GUEST, 0)])
def test_a_guest_is_not_moved_and_moves_nobody(small, large, moves):
    running = {name: {**small, "moves": True, "started": 1, "runs": name} for name in ("n0", "n1")}
    world = settled("2:a 2:a", {**running, "large": {**large, "gpus": 2}}, {"quotas": {"a": 2 + 2 * moves}})

    assert len(world.victims) == moves
    assert bool(gang_protection(world.cluster.jobs, [world.pod("n0")])) == (small is GUEST)


@pytest.mark.parametrize(("gpus", "placed"), [(1, 0), (2, 2)])
def test_a_gang_of_kubernetes_holds_for_guests_and_needs_no_queue(gpus, placed):
    native = {"native": {"g": {"schedulingPolicy": {"gang": {"minCount": 2}}}}}
    world = settled(f"{gpus}:a", {"guest": {**GUEST, "in": "g", "count": 2}}, QUEUES | native)

    assert len(world.placed) == placed, world.says


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("order", [1, -1], ids=["opted in", "opted out"])
def test_a_gang_survives_a_change_of_the_label(order, restart):
    old, new = (merged(MEMBER, GUEST), MEMBER)[::order]
    world = settled(
        "1:a 1:a", {"old": {**old, "runs": "n0"}, "new": new}, GANG | {"quotas": {"default-queue": 4}}, restart
    )

    world.carry_out(world.requests["new"])
    world.put(*objects({"pods": {"high": {"gpus": 1, "priority": 75}}}))

    assert world.step(600) == world.victims == []
    assert "refused" not in world.says["high"]
