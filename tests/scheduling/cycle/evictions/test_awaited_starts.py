"""Which evictions the back-off counts: those of a loop, and none that served its purpose."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import ContainerStatus, Pod

SPARED = "evicted too often"
LATER = time_of(NOW + 3_600)


class OneGpu(VictimWorld):
    """A node with one GPU. After each step the scheduler goes on, is restarted, or is resumed from its state."""

    def __init__(self, between, **more):
        super().__init__(objects_of({"nodes": {"a": {"gpus": 1}}, **more}))
        self._between, self._count = between, 0

    def step(self):
        self.run()
        self.run(2)
        if self._between:
            getattr(self, self._between)()
            self.run()

    def add(self, job, **said):
        """Create a pod of a controller, or with `moves=False` the pod of that name."""
        self._count += 1
        uid = f"{job}{self._count}"
        name = uid if said.get("moves", True) else job
        pod = {"gpus": 1, "moves": True, "replaces": job, **said}
        *claims, made = objects({"pods": {uid: pod}})
        self.put(*claims, replace(made, metadata=replace(made.metadata, name=name)))
        self.step()
        return name

    def start(self, name):
        self.carry_out(self.requests[name])
        self.step()
        return name

    def evict(self, name):
        assert self.victims == [name]
        self.ends(self.victims.pop())
        self.step()

    def delete(self, name):
        self.ends(name)
        if name in self.requests:
            self.drop(BindRequest, name)
        self.step()


@pytest.fixture(params=["", "restart", "resume"])
def between(request):
    return request.param


@pytest.mark.parametrize(
    ("more", "low", "high"),
    [({}, {}, {"priority": 9}), ({"quotas": {"p": 0, "q": 1}}, {"queue": "p"}, {"queue": "q"})],
    ids=["preempt", "reclaim"],
)
def test_evictions_for_jobs_that_then_run_are_never_braked(between, more, low, high):
    world = OneGpu(between, **more)
    for _ in range(5):
        victim, urgent = world.start(world.add("low", **low)), world.add("high", **high)
        world.evict(victim)
        world.delete(world.start(urgent))

    assert world.notices == []


def test_an_eviction_has_served_if_a_job_of_a_higher_priority_takes_the_room_over(between):
    world = OneGpu(between)
    for _ in range(4):
        victim, first = world.start(world.add("low")), world.add("high", priority=5)
        world.put(replace(pod := world.find(Pod, victim), metadata=replace(pod.metadata, deletion_timestamp=LATER)))
        world.step()
        second = world.add("higher", priority=9)
        world.delete(first)
        world.victims = sorted(set(world.victims))
        world.evict(victim)
        world.delete(world.start(second))

    assert world.notices == []


def in_vain(world, ending, **low):
    victim, urgent = world.start(world.add("low", **low)), world.add("high", priority=9)
    world.evict(victim)
    if ending != "deleted":
        pod = world.find(Pod, urgent)
        containers = (ContainerStatus(name="main"),) if ending == "crashed" else ()
        status = replace(pod.status, phase="Failed", container_statuses=containers)
        world.put(replace(pod, spec=replace(pod.spec, node_name="a"), status=status))
    world.delete(urgent)


@pytest.mark.parametrize("ending", ["deleted", "rejected"])
def test_evictions_for_jobs_that_never_start_are_braked(between, ending):
    world = OneGpu(between)
    for _ in range(3):
        in_vain(world, ending)
    world.start(world.add("low"))

    assert SPARED in world.says[world.add("other", priority=9)]


def test_a_job_that_crashes_before_it_is_seen_running_has_started(between):
    world = OneGpu(between)
    for _ in range(4):
        in_vain(world, "crashed")

    assert world.notices == []


def test_evictions_for_a_job_that_keeps_losing_the_room_to_its_victim_are_braked(between):
    world = OneGpu(between)
    victim, urgent = world.start(world.add("low")), world.add("high", priority=9)
    for _ in range(3):
        world.evict(victim)
        world.drop(BindRequest, urgent)
        victim = world.add("low", runs="a", started=NOW - world.now)
        world.run(20)

    assert (world.victims, SPARED in world.says[urgent]) == ([], True)


def test_a_new_pod_without_an_owner_does_not_inherit_the_count_of_its_name(between):
    world = OneGpu(between)
    for _ in range(5):
        in_vain(world, "deleted", moves=False)

    assert world.notices == []


@pytest.mark.parametrize("jobs", ["xy", "xyz"])
def test_jobs_that_evict_each_other_in_turn_are_braked_and_keep_no_other_job_waiting(between, jobs):
    world = OneGpu(between)
    running = world.start(world.add(jobs[0]))
    for turn in range(1, 5 * len(jobs)):
        waiting = world.add(jobs[turn % len(jobs)], priority=turn)
        if not world.victims:
            break
        world.evict(running)
        running = world.start(waiting)
    assert (turn, SPARED in world.says[waiting]) == (4 * len(jobs), True)

    world.add("other", priority=99)

    assert world.victims == [running]
