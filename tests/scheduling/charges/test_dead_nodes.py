"""A pod that is terminating on a node that is down keeps its devices, but not its part of the queue's limit."""

import pytest

from dra_builders.gpu_worlds import racks
from dra_builders.shorthand import merged
from dra_cases.gpu_clusters import gpu_resource, gpus, objects
from dra_cases.recount import assert_charges
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings


def at_the_limit(restart, by, group=None, fleet="1:a 1:a 1:a"):
    """Return a world in which m0 and m1 use the whole limit, and `new` waits to replace m1."""
    pod = {**(MEMBER if group else {"gpus": 1}), "queue": "q", "by": by}
    said = racks(fleet, served_by="plugin" if by == "plugin" else "dra") | {
        "quotas": {"q": {"quota": 2, "limit": 2}},
        "groups": {"g": {"min": 2, "queue": "q"}},
        "pods": {"m0": pod | {"runs": "n0"}, "m1": pod | {"runs": "n1"}, "new": pod},
    }
    world = RestartedWorld(said, SchedulerSettings(gpu=gpu_resource()), restart)

    def reports(ready):
        node = merged(said["nodes"]["n1"], {"status": {"conditions": [{"type": "Ready", "status": ready}]}})
        world.put(*objects({"nodes": {"n1": node}}))
        world.step(1)
        assert_charges(world.cluster)

    return world, reports


@pytest.mark.parametrize("restart", RESTARTS)
@pytest.mark.parametrize("by", ["plugin", "template"])
@pytest.mark.parametrize("group", [None, "g"])
def test_the_replacement_of_a_pod_on_a_dead_node_is_within_the_limit(restart, by, group):
    world, reports = at_the_limit(restart, by, group)
    reports("Unknown")
    assert world.placed == {}
    world.terminates("m1")
    world.step(1)
    assert world.placed == {"new": "n2"}


@pytest.mark.parametrize("by", ["plugin", "template"])
def test_a_terminating_pod_is_charged_while_its_node_is_ready(by):
    world, reports = at_the_limit("never", by)
    world.terminates("m1")
    reports("True")
    assert world.placed == {}
    reports("Unknown")
    assert (world.placed, gpus(world.cluster.charges.charged("q"))) == ({"new": "n2"}, 2)
    reports("True")
    assert gpus(world.cluster.charges.charged("q")) == 3


@pytest.mark.parametrize("by", ["plugin", "template"])
def test_the_devices_of_a_stuck_pod_stay_taken(by):
    world, reports = at_the_limit("never", by, fleet="1:a 1:a")
    world.terminates("m1")
    reports("Unknown")
    assert (world.placed, gpus(world.cluster.charges.charged("q"))) == ({}, 1)
