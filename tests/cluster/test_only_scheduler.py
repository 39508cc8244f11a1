"""dra-scheduler instead of kube-scheduler, set up by the shipped overlay. The test is the kubelet of its pods."""

from collections.abc import Iterator
from dataclasses import replace

import pytest
import yaml

from dra_builders import manifests
from dra_cluster.mirror import Mirror
from dra_cluster.operators import Operators, RunningOperator, run_all
from dra_cluster.proxy import Proxy
from dra_cluster.world import World, devices
from dra_controlplane.client import Json
from dra_controlplane.commands import CONTROLLERS, WITHOUT_KUBELETS
from dra_controlplane.installation import OPERATOR_NAMESPACE, ROOT, install, resources
from dra_controlplane.server import ControlPlane

pytestmark = pytest.mark.controlplane

OVERLAY = ROOT / "manifests/overlays/only-scheduler"
LINUX = {"kubernetes.io/os": "linux"}
NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


@pytest.fixture(scope="module")
def plane() -> Iterator[ControlPlane]:
    with ControlPlane(profile=replace(WITHOUT_KUBELETS, controllers=f"{CONTROLLERS},daemonset-controller")) as plane:
        install(plane.client(), OVERLAY)
        plane.client().apply(shipped("namespace.yaml"))
        yield plane


@pytest.fixture
def seen(plane: ControlPlane) -> Iterator[Mirror]:
    with Mirror(plane.client()) as mirror:
        yield mirror


@pytest.fixture
def processes(plane: ControlPlane) -> Iterator[Operators]:
    with Proxy(plane.url, plane.ca, plane.folder / "proxy") as proxy, Operators(plane, proxy, tls=True) as operators:
        yield operators


def shipped(name: str) -> Json:
    document: Json = yaml.safe_load((OVERLAY / name).read_text())
    return document


def process_of(processes: Operators, role: str, file: str) -> RunningOperator:
    """A process with the scheduler names that a file of the overlay sets."""
    (container,) = shipped(file)["spec"]["template"]["spec"]["containers"]
    (names,) = (one["value"] for one in container["env"] if one["name"] == "DRA_SCHEDULER_NAME")
    return processes.add(role, roles=role, account=f"dra-{role}", scheduler_name=names, leader_elect="true")


def network_plugin() -> Json:
    labels = {"app": "network"}
    spec = {"containers": [manifests.container("main")], "tolerations": [{"operator": "Exists"}]}
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "network"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}},
    }


def wait_for_bound(world: World, count: int) -> list[str]:
    world.mirror.until(lambda: len(world.bound_pods()) == count, f"{count} pods to be bound")
    return world.bound_pods()


def test_an_empty_cluster_comes_up_without_another_scheduler(
    plane: ControlPlane, seen: Mirror, processes: Operators
) -> None:
    own, system = World(plane.client(), seen, OPERATOR_NAMESPACE), World(plane.client(), seen, "kube-system")
    nodes = ["control-plane-1", "worker-1", "worker-2"]
    for name in nodes:
        own.create({**manifests.node(name, labels=LINUX), "spec": {"taints": [NOT_READY]}})
    daemon_set = system.create(network_plugin())
    deployments = [own.create(one) for one in resources(OVERLAY) if one["kind"] == "Deployment"]
    (first,) = wait_for_bound(own, 1)
    assert first.startswith("dra-scheduler-bootstrap-")

    bootstrap = process_of(processes, "scheduler", "bootstrap.yaml")
    bootstrap.run()

    assert sorted(map(system.node_of, wait_for_bound(system, len(nodes)))) == nodes
    assert own.bound_pods() == [first]
    for name in nodes:
        own.api.patch(f"/api/v1/nodes/{name}", {"spec": {"taints": None}})
    wait_for_bound(own, sum(one["spec"]["replicas"] for one in deployments))
    assert bootstrap.terminate()[0] == 0
    system.remove("apps/v1/daemonsets", daemon_set["metadata"]["name"])


def test_a_running_cluster_is_taken_over_and_given_back(
    plane: ControlPlane, seen: Mirror, processes: Operators
) -> None:
    world = World(plane.client(), seen, "default")
    node = world.gpu_node("n1", 3, resources={"pods": "6"})
    world.gpu_template(world.gpu_class())
    ours = [process_of(processes, role, f"{role}-names.yaml") for role in ("scheduler", "binder")]

    def create(stage: str) -> None:
        world.pod(f"{stage}-plain", on=node, schedulerName="default-scheduler")
        world.pod(f"{stage}-gpu", manifests.from_template("gpu", "gpus"), schedulerName="default-scheduler")

    create("before")
    kube_scheduler = plane.start_scheduler()
    wait_for_bound(world, 2)
    kube_scheduler.kill()

    create("during")
    run_all(*ours)
    wait_for_bound(world, 4)
    world.ended("during-gpu")
    assert [one.terminate()[0] for one in ours] == [0, 0]

    create("after")
    kube_scheduler = plane.start_scheduler()
    wait_for_bound(world, 6)
    kube_scheduler.kill()

    seen.catch_up(world.namespace)
    held = [name for stage in ("before", "during", "after") for name in devices(world.claim_of(f"{stage}-gpu"))]
    assert sorted(held) == ["gpu-0", "gpu-1", "gpu-2"]
    assert [name for name in world.bound_pods() if world.request(name)] == ["during-gpu"]
