"""The scheduler's clock, which is compared with the times in objects."""

from itertools import pairwise

import pytest

from dra_operator.host import HOST, OperatorHost
from dra_operator.roles.scheduler.role import steady_wall_clock


class Machine(OperatorHost):
    uptime, time_of_day = 50.0, 1_800_000_000.0

    def monotonic(self):
        return self.uptime

    def wall_time(self):
        return self.time_of_day

    def run(self, seconds, rate=1.0):
        self.uptime += seconds * rate
        self.time_of_day += seconds


@pytest.fixture
def machine():
    token = HOST.set(Machine())
    yield HOST.get()
    HOST.reset(token)


@pytest.mark.parametrize("rate", [0.96, 1.04])
def test_it_shows_the_time_of_day_though_timers_run_fast_or_slow(machine, rate):
    clock = steady_wall_clock()

    machine.run(3600, rate)

    assert clock() == pytest.approx(machine.time_of_day, abs=0.01)


@pytest.mark.parametrize("step", [-30, 30])
def test_it_follows_a_time_of_day_that_is_set_without_a_jump(machine, step):
    clock = steady_wall_clock()
    times = [clock()]

    machine.time_of_day += step
    for _ in range(300):
        machine.run(1)
        times.append(clock())

    assert all(0.89 < after - before < 1.11 for before, after in pairwise(times))
    assert times[-1] == pytest.approx(machine.time_of_day, abs=0.01)
