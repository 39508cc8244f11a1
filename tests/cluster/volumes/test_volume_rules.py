"""Each volume rule keeps a pod pending on a real server, and the change that helps wakes it."""

import pytest

from dra_builders.storage_manifests import (
    ZONE,
    csi_driver,
    csi_node,
    csi_volume,
    mounts,
    storage_class,
    volume_attachment,
)
from dra_cluster.mirror import PODS, VOLUME_CLAIMS
from dra_cluster.operators import RunningOperator
from dra_cluster.provisioner import IMMEDIATE
from dra_cluster.storage import Storage, segment_of
from dra_cluster.world import OF_CLUSTER, World

NO_VOLUME = "didn't find available persistent volumes to bind"


def test_a_pod_waits_for_its_claim_and_then_for_immediate_binding(world: World, storage: Storage) -> None:
    storage.provisioner.refusing.add(IMMEDIATE)
    node = world.node("n1")
    world.create(storage_class(world.named("now"), storage.driver, volumeBindingMode="Immediate"))
    world.pod("app", volumes=mounts("data"))
    world.pending("app", 'persistentvolumeclaim "data" not found')
    storage.claim("data", world.named("now"))
    world.pending("app", "pod has unbound immediate PersistentVolumeClaims")

    storage.provisioner.refusing.clear()

    assert world.bound("app") == node
    assert storage.selected_nodes("data") == []


def test_each_static_volume_serves_one_pod(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    first, second = world.node("n1"), world.node("n2")
    claims = [storage.claim(name, storage.static) for name in ("a", "b")]
    scheduler.wait_seen(*claims, storage.local_volume("one", second))
    for name in ("a", "b"):
        world.pod(name, volumes=mounts(name))
    assert world.bound("a") == second
    world.pending("b", NO_VOLUME)

    storage.local_volume("two", first)

    assert world.bound("b") == segment_of(storage.bound("b")) == first
    assert world.ended("b")["metadata"]["generation"] == 1


def test_allowed_topologies_wait_for_a_node_in_the_zone(world: World, storage: Storage) -> None:
    world.node("a1", labels={ZONE: "a"})
    allowed = [{"matchLabelExpressions": [{"key": ZONE, "values": ["b"]}]}]
    world.create(storage_class(world.named("zonal"), storage.driver, allowedTopologies=allowed))
    storage.claim("data", world.named("zonal"))
    world.pod("app", volumes=mounts("data"))
    world.pending("app", NO_VOLUME)

    assert world.node("b1", labels={ZONE: "b"}) == world.bound("app")


def test_a_bound_volume_keeps_later_pods_in_its_zone(world: World, storage: Storage) -> None:
    storage.provisioner.topology_key = ZONE
    world.node("a1", labels={ZONE: "a"})
    storage.claim("data")
    world.pod("first", on=world.node("b1", labels={ZONE: "b"}, resources={"pods": "1"}), volumes=mounts("data"))
    world.bound("first")
    world.pod("second", volumes=mounts("data"))
    world.pending("second", "didn't match PersistentVolume's node affinity")

    assert world.node("b2", labels={ZONE: "b"}) == world.bound("second")


def test_the_zone_label_of_a_volume_is_heeded(world: World, storage: Storage) -> None:
    world.node("a1", labels={ZONE: "a"})
    name = world.named("disk")
    world.create(csi_volume(name, storage.static, storage.driver) | {"metadata": {"name": name, "labels": {ZONE: "b"}}})
    storage.claim("data", storage.static, volumeName=name)
    world.pod("app", volumes=mounts("data"))
    world.pending("app", "had no available volume zone")

    assert world.node("b1", labels={ZONE: "b"}) == world.bound("app")


def test_storage_capacity_is_used_up_and_raised(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    first, second = world.node("n1"), world.node("n2")
    driver = world.create(csi_driver(storage.driver, storageCapacity=True))
    claims = [storage.claim(name, size="60Gi") for name in ("a", "b")]
    scheduler.wait_seen(driver, *claims, storage.publish(first, "10Gi"), storage.publish(second, "100Gi"))
    for name in ("a", "b"):
        world.pod(name, volumes=mounts(name))
    assert world.bound("a") == second
    world.pending("b", "did not have enough free storage")

    storage.publish(first, "60Gi")

    assert world.bound("b") == first


def test_read_write_once_pod_waits_for_the_other_pod_to_end(world: World, storage: Storage) -> None:
    node = world.node("n1")
    storage.claim("data", accessModes=["ReadWriteOncePod"])
    world.pod("first", volumes=mounts("data"))
    world.bound("first")
    world.pod("second", volumes=mounts("data"))
    world.pending("second", "ReadWriteOncePod")

    world.remove(PODS, "first")

    assert world.bound("second") == node


def test_an_inline_disk_is_mounted_once_on_a_node(world: World) -> None:
    node = world.node("n1")
    disk = {"name": "disk", "iscsi": {"targetPortal": "san", "iqn": "iqn.2026-01.com.example:disk", "lun": 0}}
    world.pod("first", volumes=[disk])
    world.bound("first")
    world.pod("second", volumes=[disk])
    world.pending("second", "had no available disk")

    world.remove(PODS, "first")

    assert world.bound("second") == node


def test_a_volume_that_is_still_attached_counts_towards_the_limit(
    world: World, storage: Storage, scheduler: RunningOperator
) -> None:
    node = world.node("n1")
    scheduler.wait_seen(
        storage.local_volume("old", node),
        world.create(csi_node(node, {storage.driver: 2})),
        world.create(volume_attachment(world.named("old"), storage.driver, node)),
        *(storage.claim(name) for name in ("a", "b")),
    )
    for name in ("a", "b"):
        world.pod(name, volumes=mounts(name))
    world.bound("a")
    world.pending("b", "exceed max volume count")

    world.remove(OF_CLUSTER["VolumeAttachment"], world.named("old"))

    assert world.bound("b") == node


def test_a_pod_evicts_one_other_for_an_attachment(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    node, high = world.node("n1"), world.named("high")
    world.create(
        {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": high}, "value": 9}
    )
    scheduler.wait_seen(world.create(csi_node(node, {storage.driver: 2})), *map(storage.claim, ("a", "b", "urgent")))
    volumes = {}
    for name in ("a", "b"):
        world.pod(name, volumes=mounts(name))
        world.bound(name)
        volume = storage.bound(name)
        volumes[name] = volume["metadata"]["name"]
        attachment = world.create(volume_attachment(volumes[name], storage.driver, node))
        claim = storage.mirror.find(VOLUME_CLAIMS, world.namespace, name)
        scheduler.wait_seen(claim, volume, attachment, world.find_pod(name))
    world.pod("urgent", volumes=mounts("urgent"), priorityClassName=high)
    world.pending("urgent", "waiting for volumes to be detached")
    (victim,) = volumes.keys() - world.bound_pods()

    world.remove(OF_CLUSTER["VolumeAttachment"], volumes.pop(victim))

    assert world.bound("urgent") == node
    assert set(world.bound_pods()) == {"urgent", *volumes}


def test_a_pod_waits_for_the_driver_on_its_node(world: World, storage: Storage, scheduler: RunningOperator) -> None:
    node = world.node("n1")
    driver = world.create(csi_driver(storage.driver, preventPodSchedulingIfMissing=True))
    if "preventPodSchedulingIfMissing" not in driver["spec"]:
        pytest.skip("this Kubernetes has VolumeLimitScaling off")
    scheduler.wait_seen(driver)
    storage.claim("data")
    world.pod("app", volumes=mounts("data"))
    world.pending("app", "CSI driver is not installed on the node")

    world.create(csi_node(node, {storage.driver: 8}))

    assert world.bound("app") == node
