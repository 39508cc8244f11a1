"""The test tables of KAI and Kueue through the loop, with devices from claims."""

from pathlib import Path

import pytest

from dra_builders.queue_lines import line_world
from dra_cases.case_files import load_yaml
from dra_cases.victim_worlds import ReplacingWorld

pytestmark = pytest.mark.slow

TABLES = load_yaml((Path(__file__).parent / "peer-tables.yaml").read_text())
CASES = {name: (resource, *case) for resource in ("gpu", "cpu") for name, case in TABLES[resource].items()}


@pytest.mark.parametrize("name", CASES)
def test_a_line_is_decided_as_listed_and_nobody_else_is_evicted_later(name: str) -> None:
    resource, line, theirs = CASES[name]
    ours, _ = TABLES["otherwise"].get(name, (theirs, ""))
    world = ReplacingWorld(line_world(line, resource))

    assert world.first_answer() == ours
    assert ReplacingWorld(line_world(line, resource), direction=-1).first_answer() == ours
    assert (ours != theirs) == (name in TABLES["otherwise"])

    victims, chosen = set(world.victims), [one.pod_key for one in world.requests.values()]
    world.settle()
    world.assert_settled()
    assert sorted(set(world.victims) - victims) == TABLES["later"].get(name, [])[:-1]
    assert all(world.scheduler.cluster.placements.pods[key].spec.node_name for key in chosen)
