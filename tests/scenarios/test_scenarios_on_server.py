import pytest

from dra_cluster.fixtures import wait_until_free
from dra_cluster.operators import RunningOperator
from dra_cluster.world import World
from dra_scenarios.offline import LibraryRun
from dra_scenarios.on_server import ServerRun
from dra_scenarios.scenario import Scenario, Step, differences, scenarios


@pytest.mark.parametrize("scenario", scenarios("onServer"), ids=str)
def test_on_an_api_server(
    world: World, scheduler: RunningOperator, binder: RunningOperator, scenario: Scenario
) -> None:
    library = LibraryRun(scenario)
    *_, recounted = map(library.play, scenario.steps.values())
    steps = {**scenario.steps, "the status of queues is the sum over bound pods": Step(charged={**recounted.charged})}
    wait_until_free(world, scheduler)
    world.driver = "a"

    run = ServerRun(scenario, world, scheduler, binder)
    try:
        for name, step in steps.items():
            if wrong := list(differences(step, run.play(step))):
                pytest.fail(f"{name}: {'; '.join(wrong)}")
    finally:
        run.leave()
