"""NVIDIA's unchanged plugin under a real kubelet: on the stand-in, or with `GPU=1` on a card of this machine."""

from pathlib import Path

import pytest

from dra_node.fixtures import Clusters
from dra_node.scenario import SCENARIOS, Scenario, play, read_scenarios
from dra_nvidia.own_card import own_card
from dra_nvidia.real_node import NvidiaCluster


@pytest.fixture(scope="module")
def card() -> str | None:
    return own_card()


@pytest.mark.parametrize("scenario", list(read_scenarios(SCENARIOS / "nvidia")), ids=lambda one: one.name)
def test_nvidia(scenario: Scenario, card: str | None, clusters: Clusters, tmp_path: Path) -> None:
    clusters.discard()
    with NvidiaCluster(tmp_path, card, scenario.settings) as cluster:
        play(scenario, cluster)
