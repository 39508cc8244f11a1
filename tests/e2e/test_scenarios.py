"""Every file of `scenarios/`, on real nodes."""

import pytest

from dra_node.fixtures import Clusters
from dra_node.scenario import Scenario, play, read_scenarios

# Those that can share a cluster run one after the other.
ALL = sorted(read_scenarios(), key=lambda one: (one.is_disruptive, one.gates, len(one.nodes), bool(one.settings)))


@pytest.mark.parametrize("scenario", ALL, ids=lambda one: one.name)
def test_scenario(scenario: Scenario, clusters: Clusters) -> None:
    if scenario.is_disruptive:
        clusters.discard()
    with clusters.use(tuple(scenario.nodes), scenario.gates, scenario.settings) as cluster:
        play(scenario, cluster)
    if scenario.is_disruptive:
        clusters.discard()
