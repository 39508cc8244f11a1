"""The provisioner of the tests speaks the protocol: the real kube-scheduler and PV controller work with it."""

from dra_builders.storage_manifests import csi_driver, mounts
from dra_cluster.storage import Storage, segment_of
from dra_cluster.world import World
from dra_controlplane.server import ControlPlane


def test_kube_scheduler_reschedules_after_resource_exhausted(
    ground: World, storage: Storage, control_plane: ControlPlane
) -> None:
    node = ground.node("n1")
    ground.create(csi_driver(storage.driver, storageCapacity=True))
    storage.publish(node, "2Gi")
    storage.provisioner.limit(node, "0")
    storage.claim("data")
    ground.pod("app", on=node, volumes=mounts("data"), schedulerName="default-scheduler")

    control_plane.start_scheduler()
    try:
        ground.told("app", "FailedScheduling", 'provisioning failed for PVC "data"')
        storage.publish(node, "3Gi")
        assert ground.bound("app") == segment_of(storage.bound("data")) == node
    finally:
        control_plane.end("kube-scheduler")

    assert storage.selected_nodes("data")[:3] == [node, "", node]
    (capacity,) = ground.api.items("storage.k8s.io/v1/csistoragecapacities", namespace=ground.namespace)
    assert capacity["capacity"] == str(2 * 2**30)
