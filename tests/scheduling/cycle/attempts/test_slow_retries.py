"""A waiting job that every change wakes does not keep the pods behind it from their attempts."""

import pytest

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_fleets import full, with_gangs
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.pending.scheduling_queue import PROMPT_TRIES, RETRY_INTERVAL
from dra_scheduling.cycle.scheduler import UNLIMITED
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import MOST_RENEWALS

SMALL = {"cpu": "100m", "queue": "own"}


class SlowGangs(VictimWorld):
    """Gangs that have had their prompt tries. An attempt of one takes longer than a call may."""

    def __init__(self, gangs: int = 1, *, is_promised: bool = True, **given) -> None:
        self.slow_attempts, self.slow_prefix = 0, "g"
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
        return lambda: seconds < 1.0 and self.slow_attempts > before

    def one_call(self, steps: int = UNLIMITED, **pods) -> list[str]:
        """Free a GPU, add the pods, and return those that the next call places."""
        self.ends("n0001-0")
        self.put(*objects({"pods": pods}))
        self.slow_attempts = 0
        return [one.pod.key.name for one in self.decide(steps).assignments]


@pytest.mark.parametrize("is_promised", [True, False])
@pytest.mark.parametrize("pause", [0.0, RETRY_INTERVAL])
def test_pods_behind_a_slow_retry_have_the_time_of_a_whole_call(is_promised, pause) -> None:
    world = SlowGangs(is_promised=is_promised)
    world.now += pause

    assert (world.one_call(s1=SMALL, s2=SMALL), world.slow_attempts) == (["s1", "s2"], 1)


def test_the_steps_of_a_call_are_not_renewed() -> None:
    world = SlowGangs()

    assert (world.one_call(steps=1, small=SMALL), world.slow_attempts) == ([], 1)


@pytest.mark.parametrize(("cycle_pods", "placed"), [(1, ["s1"]), (2, ["s1", "s2"])])
def test_a_refusal_ahead_of_its_time_takes_none_of_the_pods_of_a_renewed_call(cycle_pods, placed) -> None:
    world = SlowGangs(cycle_pods=cycle_pods)
    world.slow_prefix = "large"
    world.put(*objects({"pods": {"large": {"gpus": 2, "queue": "own"}}}))
    world.run()

    assert (world.one_call(s1=SMALL, s2=SMALL, s3=SMALL), world.slow_attempts) == (placed, 1)


def test_a_slow_first_attempt_ends_the_call() -> None:
    world = SlowGangs()

    assert (world.one_call(giant=SMALL | {"cpu": 999}, small=SMALL), world.slow_attempts) == ([], 2)


def test_a_slow_retry_that_fits_is_delivered_at_once() -> None:
    world = SlowGangs()
    world.ends(*(one.key.name for one in world.pods if one.spec.node_name and one.key.name != "n0001-0"))

    assert world.one_call(small=SMALL) == ["g00-000", "g00-001"]


@pytest.mark.parametrize(("gangs", "placed"), [(3, ["small"]), (MOST_RENEWALS, ["small"]), (MOST_RENEWALS + 5, [])])
def test_a_new_pod_passes_no_slow_job_of_its_queue_and_the_call_ends(gangs, placed) -> None:
    world = SlowGangs(gangs)

    assert (world.one_call(small=SMALL), world.slow_attempts) == (placed, min(gangs, MOST_RENEWALS + 1))
