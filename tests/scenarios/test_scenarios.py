import os

import pytest

from dra_cases.invariants import shuffled
from dra_scenarios.offline import CommandRun, LibraryRun
from dra_scenarios.scenario import Observed, Scenario, differences, scenarios

SCENARIOS = scenarios("full") if os.environ.get("DRA_SCENARIOS") == "full" else scenarios()


def play(run: LibraryRun, scenario: Scenario) -> list[Observed]:
    found = []
    for name, step in scenario.steps.items():
        found.append(run.play(step))
        if wrong := list(differences(step, found[-1])):
            pytest.fail(f"{name}: {'; '.join(wrong)}")
    return found


@pytest.mark.parametrize("scenario", SCENARIOS, ids=str)
def test_in_the_library_in_any_order_of_objects(scenario: Scenario) -> None:
    run = LibraryRun(scenario)
    permuted = LibraryRun(scenario, shuffled)

    assert play(run, scenario) == play(permuted, scenario)
    run.assert_settled()


@pytest.mark.parametrize("scenario", SCENARIOS, ids=str)
def test_through_dra_simulate(scenario: Scenario) -> None:
    play(CommandRun(scenario), scenario)


def test_no_number_is_missing() -> None:
    assert {one.name.split()[0].rstrip("abcd") for one in SCENARIOS} == {f"S{number}" for number in range(1, 44)}
