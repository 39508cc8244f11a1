"""Volumes are bound by the real PV controller, and provisioned by the provisioner of the tests."""

import math
from collections.abc import Iterator

import pytest

from dra_builders.manifests import from_template
from dra_builders.storage_manifests import SELECTED_NODE, ZONE, ephemeral, mounts, volume_claim
from dra_cluster.mirror import CLAIMS, PODS, VOLUME_CLAIMS
from dra_cluster.operators import Operators, RunningOperator
from dra_cluster.storage import Storage, segment_of
from dra_cluster.world import World, consumers
from dra_controlplane.build import is_at_least
from dra_controlplane.client import Json


@pytest.fixture
def impatient(world: World, operators: Operators, binder: RunningOperator) -> Iterator[None]:
    binder.kill()
    operator = operators.add("hasty", roles="binder", account="dra-binder", binding_timeout_seconds="3")
    operator.run()
    yield
    operator.kill()


def nodes_in_zones(world: World, storage: Storage, scheduler: RunningOperator, *stems: str) -> list[str]:
    """Creates nodes whose zone is the first letter of their name, and makes the storage zonal."""
    storage.provisioner.topology_key = ZONE
    names = [world.node(stem, labels={ZONE: stem[0]}) for stem in stems]
    scheduler.wait_seen(world.api.get("v1/nodes", names[-1]))
    return names


def first_version(history: tuple[tuple[str, Json], ...], text: str) -> int:
    return next(int(one["metadata"]["resourceVersion"]) for _, one in history if text in str(one))


def test_a_pod_holds_its_device_while_its_volume_is_provisioned(world: World, storage: Storage) -> None:
    storage.provisioner.delay_seconds = math.inf
    world.node("cpu")
    node = world.gpu_node("gpu", 2)
    world.gpu_template(world.gpu_class())
    storage.claim("data")
    world.pod("trainer", from_template("gpu", "gpus"), volumes=mounts("data"))
    world.told("trainer", "VolumeBindingPending", 'PVC "data" to be provisioned')
    world.pod("other", from_template("gpu", "gpus"))

    assert world.bound("other") == node
    assert (world.node_of("trainer"), consumers(world.claim_of("trainer"))) == ("", ["trainer"])

    storage.provisioner.delay_seconds = 0

    assert world.bound("trainer") == segment_of(storage.bound("data")) == node
    # Without DRADeviceBindingConditions the server drops the field.
    assert bool(world.claim_of("trainer")["status"]["allocation"].get("allocationTimestamp")) == is_at_least("1.36")
    allocated = first_version(world.mirror.history(CLAIMS, world.namespace), "reservedFor")
    assert allocated < first_version(storage.mirror.history(VOLUME_CLAIMS, world.namespace), SELECTED_NODE)


def test_resource_exhausted_leads_to_another_zone(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    first, _, other = nodes_in_zones(world, storage, scheduler, "a1", "a2", "b1")
    storage.provisioner.limit("a", "0")
    storage.claim("data")
    world.pod("app", volumes=mounts("data"))

    assert world.bound("app") == other
    assert world.told("app", "BindFailed", first, 'provisioning failed for PVC "data"')
    assert storage.selected_nodes("data") == [first, "", other]
    assert storage.provisioner.exhausted == ["a"]


@pytest.mark.usefixtures("impatient")
def test_a_timeout_leads_to_another_node(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    first, other = nodes_in_zones(world, storage, scheduler, "a1", "b1")
    storage.provisioner.refusing.add("a")
    storage.claim("data")
    world.pod("app", volumes=mounts("data"))

    assert world.bound("app") == other
    assert world.told("app", "BindFailed", first, 'timed out after 3 s waiting for PVC "data"')
    assert storage.selected_nodes("data")[:3] == [first, "", other]


def test_a_claim_whose_selected_node_is_gone_is_provisioned_elsewhere(world: World, storage: Storage) -> None:
    storage.provisioner.delay_seconds = math.inf
    node = world.node("n1")
    metadata = {"name": "data", "annotations": {SELECTED_NODE: "deleted"}}
    world.create(volume_claim("data", storage.dynamic) | {"metadata": metadata})
    world.pod("app", volumes=mounts("data"))
    world.told("app", "VolumeBindingPending")

    assert storage.selected_nodes("data") == ["deleted", node]
    storage.provisioner.delay_seconds = 0
    assert world.bound("app") == node


def test_pods_that_share_a_claim_wait_for_one_volume(world: World, storage: Storage) -> None:
    storage.provisioner.delay_seconds = math.inf
    node = world.node("n1")
    storage.claim("data", accessModes=["ReadWriteMany"])
    for name in ("a", "b", "c"):
        world.pod(name, volumes=mounts("data"))
        world.told(name, "VolumeBindingPending")
    world.remove(PODS, "a")
    world.mirror.until(lambda: not world.request("a"), "the bind of the deleted pod to end")
    storage.provisioner.delay_seconds = 0

    assert world.bound("b") == world.bound("c") == node
    assert storage.selected_nodes("data") == [node]


def test_a_generic_ephemeral_volume_is_provisioned(world: World, storage: Storage) -> None:
    node = world.node("n1")
    world.pod("app", volumes=[ephemeral("scratch", storage.dynamic)])

    assert world.bound("app") == segment_of(storage.bound("app-scratch")) == node


def test_a_bind_request_that_omits_an_unbound_claim_fails(world: World, storage: Storage) -> None:
    storage.claim("data")
    pod = world.pod("app", volumes=mounts("data"), schedulerName="kai-scheduler")
    spec = {"podName": "app", "podUID": pod["metadata"]["uid"], "selectedNode": world.node("n1")}
    world.create(
        {"apiVersion": "scheduling.run.ai/v1alpha2", "kind": "BindRequest", "metadata": {"name": "app"}, "spec": spec}
    )

    assert world.told("app", "BindFailed", "missing from spec.volumeBindings", "CRD")
    assert (world.node_of("app"), storage.selected_nodes("data")) == ("", [])
