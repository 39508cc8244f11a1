"""The scenarios with the whole operator."""

from collections.abc import Iterator

import pytest

from dra_cluster.cluster import Cluster
from dra_cluster.fixtures import wait_until_free
from dra_cluster.operators import RunningOperator
from dra_cluster.world import World
from dra_scenarios.offline import LibraryRun
from dra_scenarios.on_server import ServerRun
from dra_scenarios.scenario import Scenario, Step, differences, scenarios

pytestmark = pytest.mark.slow

SCENARIOS = scenarios("onServer")
# Kubernetes' own controller evicts from tainted devices.
ON_SERVER = {
    "S42": [pytest.mark.controlplane],
    "S40": [pytest.mark.controlplane, pytest.mark.since("1.36", "DRADeviceTaints")],
}


@pytest.fixture
def both_roles(apart: Cluster) -> Iterator[RunningOperator]:
    operator = apart.operator("scenarios")
    yield operator
    operator.kill()


@pytest.mark.parametrize(
    "scenario",
    [
        pytest.param(one, id=one.name, marks=ON_SERVER.get(one.name.split()[0], ()))
        for one in SCENARIOS
        if "native" not in one.world
    ],
)
def test_a_scenario_comes_true(
    world: World, scheduler: RunningOperator, binder: RunningOperator, scenario: Scenario
) -> None:
    wait_until_free(world, scheduler)
    play(scenario, world, scheduler, binder)


@pytest.mark.controlplane
@pytest.mark.parametrize("scenario", [one for one in SCENARIOS if "native" in one.world], ids=str)
@pytest.mark.since("1.36", "GenericWorkload")
def test_on_a_server_with_pod_groups_of_kubernetes(
    site: World, both_roles: RunningOperator, scenario: Scenario
) -> None:
    play(scenario, site, both_roles, both_roles)


def play(scenario: Scenario, world: World, scheduler: RunningOperator, binder: RunningOperator) -> None:
    library = LibraryRun(scenario)
    *_, recounted = map(library.play, scenario.steps.values())
    steps = {**scenario.steps, "the status of queues is the sum over bound pods": Step(charged={**recounted.charged})}
    world.driver = "a"

    run = ServerRun(scenario, world, scheduler, binder)
    try:
        for name, step in steps.items():
            if wrong := list(differences(step, run.play(step))):
                pytest.fail(f"{name}: {'; '.join(wrong)}")
    finally:
        run.leave()
