"""A collection of inputs that were once answered wrongly, where it is at hand. The eviction brake is off."""

import os
from copy import copy
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from dra_cases.case_files import load_yaml
from dra_cli.emulation.complete import complete
from dra_cli.emulation.instance_catalogue import Catalogue
from dra_cli.manifests.load import load
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.provider import Provider
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.settings import EvictionSettings

FAULTS = Path(os.environ.get("DRA_FAULTS", Path(__file__).parents[3] / "shared" / "corpus" / "faults"))
CASES = load_yaml(Path(__file__).with_name("known_faults.yaml").read_text())
SETTINGS = SchedulerSettings(eviction=EvictionSettings(brake=False))
PAUSES = (1, 10, 25, 80, 80, 80, 400)

pytestmark = pytest.mark.skipif(not FAULTS.is_dir(), reason="no collection of faults (DRA_FAULTS)")


def restarted(played):
    """Return the cluster with a new scheduler. Controllers and kubelets keep their memory."""
    again = SimulatedCluster(played.api.objects.values(), SETTINGS, (), time_of(played.api.time))
    again.evictions = copy(played.evictions)
    vars(again.evictions)["_api"] = again.api
    again.api.watchers.append(again.evictions._observe)  # noqa: SLF001  it moves to the new API
    return again


def matches(names, patterns):
    patterns = patterns.split()
    return len(names) == len(patterns) and all(map(fnmatchcase, sorted(names), patterns))


@pytest.mark.parametrize("restarts", [False, True], ids=["steady", "restarts"])
@pytest.mark.parametrize("name", CASES)
def test_a_known_fault_gets_the_right_answer(name, restarts):
    case, world = CASES[name], complete(load([str(FAULTS / f"{name}.yaml")]))
    running = {pod.metadata.uid for pod in world.of(Pod) if pod.spec.node_name}
    played = SimulatedCluster(world.objects, SETTINGS, (), world.now)

    for seconds in PAUSES:
        played.run_for(seconds)
        played = restarted(played) if restarts else played
        if played.api.of(NodeClaim):
            played.launch(Provider(played.cluster, Catalogue(played.cluster), world.of(ResourceSlice), world.now))

    evicted = [one.pod.key.name for one in played.evictions.done]
    bound = [pod for pod in played.api.of(Pod) if pod.spec.node_name and pod.metadata.uid not in running]
    assert matches(evicted, case.get("evicted", "")), evicted
    assert matches([pod.key.name for pod in bound], case.get("bound", "")), [pod.key.name for pod in bound]
    assert matches([key.name for key in played.cluster.faults.pods], case.get("faulty", ""))
    labels = {node.name: node.metadata.labels for node in played.api.of(Node)}
    if "racks" in case:
        assert len({labels[pod.spec.node_name]["rack"] for pod in bound}) == case["racks"]
    if "devices" in case:
        results = [one.status.allocation.devices.results for one in played.api.of(ResourceClaim)]
        assert sorted(" ".join(one.device for one in each) for each in results) == case["devices"]
    if "types" in case:
        assert [one["node.kubernetes.io/instance-type"] for one in labels.values()] == case["types"].split()
