"""Waiting jobs that every change wakes do not keep the pods behind them from their attempts, nor lose room to them."""

from math import inf

import pytest

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_fleets import full, with_gangs
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.pending.scheduling_queue import PROMPT_TRIES, RETRY_INTERVAL, SchedulingQueue
from dra_scheduling.cycle.scheduler import UNLIMITED
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings

SMALL = {"cpu": "100m", "queue": "own"}


class SlowGangs(VictimWorld):
    """Gangs that have had their prompt tries. An attempt of one takes longer than a call may."""

    def __init__(self, gangs: int = 1, *, is_promised: bool = True, **given) -> None:
        self.slow_attempts, self.slow_prefix, self.between_calls = 0, "g", 0.0
        self.attempts_a_second = inf
        self._ending = (f"n0001-{slot}" for slot in range(8))
        said = with_gangs(full(2 * gangs), gangs, 2)
        for one in () if is_promised else said["pods"].values():
            one["is"] = "non-preemptible"
        settings = SchedulerSettings(patience_seconds=1.0, **given)
        super().__init__(objects_of(said), settings, deadlines=self)
        self.run()
        for slot in range(PROMPT_TRIES):
            self.ends(f"n0000-{slot}")
            self.run(0.01)
        assert (bool(self.victims), self.placed) == (is_promised, {})

    def allocating(self, pod) -> None:
        self.slow_attempts += pod.key.name.startswith(self.slow_prefix)

    def start(self, seconds: float):
        before = self.slow_attempts
        return lambda: self.slow_attempts - before >= (1 if seconds < 1.0 else seconds * self.attempts_a_second)

    def one_call(self, steps: int = UNLIMITED, **pods) -> tuple[list[str], int]:
        """Free a GPU and add the pods. Return those that the next call places, and its slow attempts."""
        self.now += self.between_calls
        self.ends(next(self._ending))
        self.put(*objects({"pods": pods}))
        self.slow_attempts = 0
        return [one.pod.key.name for one in self.decide(steps).assignments], self.slow_attempts


@pytest.mark.parametrize("is_promised", [True, False])
@pytest.mark.parametrize("pause", [0.0, RETRY_INTERVAL])
def test_a_slow_retry_ends_one_call_of_each_round(is_promised, pause) -> None:
    world = SlowGangs(is_promised=is_promised)
    world.between_calls = pause

    assert [world.one_call(s1=SMALL, s2=SMALL), world.one_call()] == [([], 1), (["s1", "s2"], 1)]
    assert [world.one_call(s3=SMALL), world.one_call()] == [([], 1), (["s3"], 1)]


@pytest.mark.parametrize("gangs", [3, 25])
def test_a_new_pod_is_placed_behind_any_number_of_slow_jobs_and_passes_none(gangs) -> None:
    world = SlowGangs(gangs)

    assert [world.one_call(small=SMALL), world.one_call()] == [([], 1), (["small"], gangs)]


@pytest.mark.parametrize(("steps", "cycle_pods"), [(1, 100), (UNLIMITED, 2)])
def test_retries_that_use_up_the_steps_or_the_pods_of_a_call_starve_nobody_either(steps, cycle_pods) -> None:
    world = SlowGangs(3, cycle_pods=cycle_pods)
    world.slow_prefix, world.between_calls = "nobody", RETRY_INTERVAL

    assert [world.one_call(steps, small=SMALL), world.one_call(steps)] == [([], 0), (["small"], 0)]


def test_calls_stay_short_while_no_job_is_woken_again() -> None:
    world = SlowGangs(3)
    world.one_call(small=SMALL)

    calls = [(len(world.decide().assignments), world.slow_attempts) for _ in range(3)]

    assert calls == [(0, 2), (0, 3), (1, 3)]


@pytest.mark.parametrize(("cycle_pods", "placed"), [(1, ["s1"]), (2, ["s1", "s2"])])
def test_a_call_that_goes_on_places_as_many_pods_as_any_other(cycle_pods, placed) -> None:
    world = SlowGangs(cycle_pods=cycle_pods)
    world.one_call(s1=SMALL, s2=SMALL, s3=SMALL)

    assert world.one_call() == (placed, 1)


def test_a_slow_first_attempt_ends_the_call() -> None:
    world = SlowGangs()
    world.one_call(giant=SMALL | {"cpu": 999}, small=SMALL)

    assert world.one_call() == ([], 2)


@pytest.mark.parametrize("is_promised", [True, False])
def test_room_that_is_freed_during_a_round_goes_to_the_first_job_at_once(is_promised) -> None:
    world = SlowGangs(is_promised=is_promised)
    assert world.one_call(rival={"gpus": 1, "queue": "own"}) == ([], 1)
    world.ends(*(one.key.name for one in world.pods if one.spec.node_name and one.key.name != "n0001-1"))

    assert world.one_call() == (["g00-000", "g00-001"], 1)


def test_the_round_is_part_of_the_state() -> None:
    world = SlowGangs()
    world.one_call(small=SMALL)

    assert SchedulingQueue(world.scheduler.state.pending.queue).round.tried == {"g00-000", "g00-001"}


def overloaded(**given) -> SlowGangs:
    """Return gangs whose retries take three seconds, after the first call that these have filled."""
    world = SlowGangs(12, **given)
    world.attempts_a_second = 4
    assert [world.one_call(small=SMALL), world.one_call()] == [([], 1), ([], 5)]
    return world


@pytest.mark.parametrize("pause", [0.0, RETRY_INTERVAL])
def test_retries_hold_up_an_urgent_pod_for_a_second_and_still_starve_nobody(pause) -> None:
    world = overloaded()
    world.between_calls = pause

    assert world.one_call(urgent=SMALL | {"priority": 1_000}) == (["urgent"], 5)
    assert world.one_call() == (["small"], 4)


@pytest.mark.parametrize("is_deleted", [False, True])
def test_jobs_that_sat_out_a_change_are_retried_once_nobody_else_is_ready(is_deleted) -> None:
    world = overloaded()
    world.ends(*(one.key.name for one in world.pods if one.spec.node_name and one.key.name.endswith("-7")))
    queue = world.scheduler.state.pending.queue
    assert SchedulingQueue(queue).round.sitting_out.keys() == {
        f"g0{gang}-00{pod}" for gang in range(1, 5) for pod in (0, 1)
    }
    if is_deleted:
        world.ends(*(one.uid for one in queue.entries if one.uid not in queue.sitting_out))
    world.slow_prefix, world.slow_attempts = "g03", 0
    world.run()

    assert (world.slow_attempts, world.scheduler.state.pending.queue.sitting_out) == (1, {})


def test_a_job_that_sits_out_takes_its_promised_place_at_once() -> None:
    world = overloaded()
    nodes = {world.requests[name].spec.selected_node for name in ("g03-000", "g03-001")}
    world.ends(*(one.key.name for one in world.pods if one.spec.node_name in nodes))

    assert world.one_call()[0] == ["g03-000", "g03-001"]


@pytest.mark.parametrize(("refusals", "ready"), [(1, 1), (2, 0)])
def test_room_that_seems_to_fit_wakes_a_job_that_sits_out_once(refusals, ready) -> None:
    world = SlowGangs(is_promised=False)
    queue = SchedulingQueue(world.scheduler.state.pending.queue)
    queue.round.sitting_out["g00-000"] = refusals
    queue.activate_entry(queue["g00-000"], world.now, at_once=True)

    assert queue.ready == ready
