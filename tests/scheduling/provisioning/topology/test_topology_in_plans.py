"""Default spread in plans, and affinity and spread when nodes are taken away. The YAML cases have the rest."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.turns import Play, told
from dra_scheduling.cluster import Cluster
from dra_scheduling.disruption.simulate_scheduling import simulate_without
from dra_scheduling.instancetypes import ZONE_LABEL
from dra_scheduling.model.pod_topology import DO_NOT_SCHEDULE, SCHEDULE_ANYWAY, TopologyArgs, TopologySpreadConstraint

WEB = {"app": "web"}
SUPPLY: Json = {"pools": {"default": {}}, "types": {"t": {"zones": ["z1", "z2", "z3"]}}}
BY_HOST, BY_ZONE = ([{"by": key, "of": WEB}] for key in ("host", "zone"))


@pytest.mark.parametrize(
    ("action", "zones"),
    [(DO_NOT_SCHEDULE, [["z1"], ["z2"], None]), (SCHEDULE_ANYWAY, [["z1"], ["z2"], None]), ("", [None] * 3)],
)
def test_listed_default_constraints_are_planned_for_and_system_defaults_are_not(action: str, zones: object) -> None:
    listed = (TopologySpreadConstraint(ZONE_LABEL, action, max_skew=1),) if action else None
    meta = {"name": "web", "namespace": "default"}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": {"selector": WEB}}
    play = Play()
    play.cluster = Cluster(topology_args=TopologyArgs(default_constraints=listed))
    pods = {"web": {"count": 2, "cpu": 6, "labels": WEB}, "without-service": {"cpu": 5}}
    play.add(SUPPLY | {"types": {"t": {"zones": ["z1", "z2"]}}, "objects": {"web": service}, "pods": pods})

    assert [one["needs"].get("zone") for one in play.turn().makes] == zones


@pytest.mark.parametrize(
    ("pods", "nodes", "new_zones"),
    [
        pytest.param(
            {"w": {"labels": WEB, "spread": BY_ZONE, "runs": {"a": 2, "b": 2, "c": 2}}},
            ["", ""],
            [["z3"]],
            id="a spread does not lose its last node in a zone",
        ),
        pytest.param(
            {
                "w": {"labels": WEB, "spread": BY_HOST, "runs": {"a": 1, "b": 1, "c": 1}, "cpu": 2, "priority": 1},
                "big": {"cpu": 6, "runs": {"a": 1}},
                "small": {"runs": {"b": 1, "c": 1}},
            },
            ["", ""],
            [None],
            id="a replacement is an empty domain for the pods before it too",
        ),
        pytest.param(
            {"w": {"labels": WEB, "anti": BY_ZONE, "runs": {"a": 1, "b": 1, "c": 1}}},
            [""],
            [["z3"]],
            id="a replacement is in the zone that anti-affinity leaves",
        ),
        pytest.param(
            {
                "follower": {"affinity": BY_HOST, "runs": "a"},
                "w": {"labels": WEB, "runs": "a", "needs": {"zone": ["z2", "z3"]}},
            },
            ["c", "c"],
            [],
            id="a pod follows the moved pod that it needs",
        ),
    ],
)
def test_what_if_heeds_affinity_and_spread(pods: Json, nodes: list[str], new_zones: object) -> None:
    zones = {"a": "z3", "b": "z1", "c": "z2"}
    play = Play()
    play.add({"nodes": {name: {"labels": {"host": name, "zone": zone}} for name, zone in zones.items()}})
    play.add(SUPPLY | {"pods": pods})

    result = simulate_without(play.cluster, ["a"])

    assert sorted(move.node for move in result.moves) == nodes
    assert [told(claim)["needs"].get("zone") for claim in result.created] == new_zones
    assert play.cluster.topology.nodes.by_name.keys() == zones.keys()


def test_what_if_needs_no_node_in_an_unused_zone_while_the_spread_keeps_its_domains() -> None:
    nodes = {name: {"labels": {"zone": zone}} for name, zone in {"a": "z1", "b": "z1", "c": "z2"}.items()}
    play = Play()
    play.add(SUPPLY | {"nodes": nodes, "pods": {"w": {"labels": WEB, "spread": BY_ZONE, "runs": {"a": 2, "c": 2}}}})

    assert [move.node for move in simulate_without(play.cluster, ["a"]).moves] == ["b", "b"]
