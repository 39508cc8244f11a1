"""One test's storage: a CSI driver with its provisioner, a class for it, and a class of static volumes."""

from collections.abc import Iterator

import pytest

from dra_builders import storage_manifests
from dra_builders.manifests import HOSTNAME
from dra_cluster.mirror import VOLUME_CLAIMS, VOLUMES, Mirror
from dra_cluster.provisioner import STORAGE_KINDS, Provisioner
from dra_cluster.world import World
from dra_controlplane.client import ApiClient, Json


class Storage:
    """`dynamic` and `static` are the names of the two classes. Both wait for the first consumer."""

    def __init__(self, world: World, mirror: Mirror, provisioner: Provisioner) -> None:
        self.mirror = mirror
        self.provisioner = provisioner
        self.driver = provisioner.driver
        self.dynamic = world.named("dynamic")
        self.static = world.named("static")
        self._world = world
        world.create(storage_manifests.storage_class(self.dynamic, self.driver))
        world.create(storage_manifests.storage_class(self.static, storage_manifests.NO_PROVISIONER))

    def claim(self, name: str, class_name: str = "", size: str = "1Gi", **spec: object) -> Json:
        """Creates a claim, by default of the dynamic class."""
        return self._world.create(storage_manifests.volume_claim(name, class_name or self.dynamic, size, **spec))

    def local_volume(self, stem: str, node: str, size: str = "1Gi") -> Json:
        """Creates a static volume that only this node can use, and returns it when it is Available."""
        name, affinity = self._world.named(stem), storage_manifests.accessible_from(HOSTNAME, node)
        self._world.create(storage_manifests.csi_volume(name, self.static, self.driver, size, nodeAffinity=affinity))

        def available() -> Json | None:
            volume = self.mirror.find(VOLUMES, "", name)
            return volume if volume and volume["status"]["phase"] != "Pending" else None

        return self.mirror.until(available, f"volume {name} to be available")

    def publish(self, segment: str, size: str) -> Json:
        """Publishes the free space of the dynamic class in a segment."""
        return self.provisioner.publish(segment, size, class_name=self.dynamic, namespace=self._world.namespace)

    def bound(self, claim: str) -> Json:
        """Waits until a claim is bound, and returns its volume."""

        def volume() -> Json | None:
            found = self.mirror.find(VOLUME_CLAIMS, self._world.namespace, claim)
            if found is None or found["status"]["phase"] != "Bound":
                return None
            return self.mirror.find(VOLUMES, "", found["spec"]["volumeName"])

        return self.mirror.until(volume, f"claim {claim} to be bound")

    def selected_nodes(self, claim: str) -> list[str]:
        """The successive values of a claim's selected-node annotation, from the first one on; empty for a removal."""
        self.mirror.see(VOLUME_CLAIMS, self._world.namespace, claim)
        values = [""]
        for _, one in self.mirror.history(VOLUME_CLAIMS, self._world.namespace):
            value = (one["metadata"].get("annotations") or {}).get(storage_manifests.SELECTED_NODE, "")
            if one["metadata"]["name"] == claim and value != values[-1]:
                values.append(value)
        return values[1:]


def segment_of(volume: Json) -> str:
    """The one node or zone from which a volume is accessible."""
    (term,) = volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"]
    (segment,) = term["matchExpressions"][0]["values"]
    return str(segment)


@pytest.fixture(scope="session")
def storage_mirror(api: ApiClient) -> Iterator[Mirror]:
    """Claims and volumes. They are not in the main mirror, since each kind there slows `catch_up` down."""
    with Mirror(api, STORAGE_KINDS) as mirror:
        yield mirror


@pytest.fixture
def storage(ground: World, storage_mirror: Mirror) -> Iterator[Storage]:
    """The test's storage, with its provisioner at work."""
    with Provisioner(ground.api, storage_mirror, f"csi-{ground.id}.example.com") as provisioner:
        yield Storage(ground, storage_mirror, provisioner)
