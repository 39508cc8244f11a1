import pytest

from dra_bench import candidates, pod_rules, sweeps
from dra_bench.deciding import Deciding
from dra_bench.fleets import Fleet, fleets, pod_with_claim, wish
from dra_bench.pod_workloads import WORKLOADS, Workload
from dra_bench.searches import solve
from dra_bench.worlds import World, worlds
from dra_scheduling.allocation.outcomes import Allocated
from dra_scheduling.wire import read

SMALL = fleets(nodes=3, wide_nodes=3)


def placed(fleet: Fleet, count: int) -> int:
    deciding = Deciding(map(read, (*fleet.objects(), *pod_with_claim(0, wish(count, fleet.kind)))))
    deciding.decide_all()
    return deciding.placed


@pytest.mark.parametrize("world", tuple(worlds()), ids=lambda world: world.name)
def test_only_the_world_that_is_said_to_be_solvable_is(world: World) -> None:
    assert isinstance(solve(world), Allocated) == world.is_solvable


@pytest.mark.parametrize("fleet", SMALL, ids=lambda fleet: fleet.name)
def test_the_pod_that_shall_fit_does_and_the_other_one_does_not(fleet: Fleet) -> None:
    assert (placed(fleet, 1), placed(fleet, sweeps.TOO_MANY)) == (1, 0)


def test_only_the_last_instance_types_of_a_turn_have_no_devices() -> None:
    networks = candidates.KINDS["8 and 32, 8 and 16, none"]

    assert [len(candidates.slices_of("t", network)) for network in networks] == [2, 2, 2, 2, 0]


@pytest.mark.parametrize("workload", WORKLOADS, ids=lambda workload: workload.name)
def test_all_pods_of_a_workload_are_placed(workload: Workload) -> None:
    (rate,) = pod_rules.measure(lambda _: None, [workload.name], size=20)

    assert rate.placed == workload.scaled(20).pods
