"""Plays external-provisioner and the CSI driver behind it. The real PV controller completes the bindings."""

import http.client
import threading
import time
from contextlib import suppress
from typing import Self

from dra_builders.manifests import HOSTNAME
from dra_builders.storage_manifests import SELECTED_NODE, accessible_from, csi_volume, storage_capacity
from dra_cluster.mirror import VOLUME_CLAIMS, VOLUMES, Mirror
from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from kube_cel.quantity import Quantity

STORAGE_KINDS = (VOLUME_CLAIMS, VOLUMES)
STORAGE_PROVISIONER = "volume.kubernetes.io/storage-provisioner"
IMMEDIATE = ""
"""The segment of claims that do not wait for a consumer. Their volumes are accessible from every node."""
POLL_SECONDS = 0.05


class CsiDriver:
    """Creates the volume of a claim when it is asked to. A segment is a value of the node label `topology_key`.

    Attributes:
        refusing: segments in which the driver fails. Claims keep their selected node and are retried.
        exhausted: the segment of each ResourceExhausted so far, oldest first. The claim lost its selected node.
    """

    def __init__(self, api: ApiClient, driver: str, topology_key: str = HOSTNAME) -> None:
        self.driver = driver
        self.topology_key = topology_key
        self.refusing: set[str] = set()
        self.exhausted: list[str] = []
        self._api = api
        self._free_bytes: dict[str, int] = {}
        self._published: dict[str, Json] = {}
        self._provisioned: set[str] = set()

    def limit(self, segment: str, size: str) -> None:
        """Sets the free space of a segment, which is unlimited at first. A published capacity becomes stale."""
        self._free_bytes[segment] = _bytes(size)

    def publish(self, segment: str, size: str, *, class_name: str, namespace: str) -> Json:
        """Sets the free space of a segment and returns its CSIStorageCapacity, which shrinks with each new volume."""
        self.limit(segment, size)
        capacity = storage_capacity(f"{class_name}-{segment}", class_name, {self.topology_key: segment}, size)
        capacity["metadata"]["namespace"] = namespace
        self._published[segment] = capacity
        return self._api.apply(capacity)

    def lacks_volume(self, claim: Json) -> bool:
        """Whether the claim is still to be provisioned."""
        meta = claim["metadata"]
        return not (claim["spec"].get("volumeName") or meta["uid"] in self._provisioned or "deletionTimestamp" in meta)

    def provision(self, claim: Json) -> None:
        """Makes one attempt. Raises `ApiError`."""
        selected = claim["metadata"]["annotations"].get(SELECTED_NODE)
        if not selected:
            of_class = self._api.get("storage.k8s.io/v1/storageclasses", claim["spec"]["storageClassName"])
            if of_class["volumeBindingMode"] == "Immediate" and IMMEDIATE not in self.refusing:
                self._create_volume(claim, None)
            return
        node = self._api.find("v1/nodes", selected)
        segment = node["metadata"]["labels"].get(self.topology_key) if node is not None else None
        if segment is None:
            self._reschedule(claim)
        elif segment not in self.refusing:
            self._provision_in(segment, claim)

    def _provision_in(self, segment: str, claim: Json) -> None:
        size = _bytes(claim["spec"]["resources"]["requests"]["storage"])
        if size > self._free_bytes.get(segment, size):
            self._reschedule(claim)
            self.exhausted.append(segment)
            return
        self._create_volume(claim, accessible_from(self.topology_key, segment))
        if segment in self._free_bytes:
            self._free_bytes[segment] -= size
        if segment in self._published:
            self._api.apply(self._published[segment] | {"capacity": str(self._free_bytes[segment])})

    def _create_volume(self, claim: Json, affinity: Json | None) -> None:
        meta, spec = claim["metadata"], claim["spec"]
        reference = {"apiVersion": "v1", "kind": "PersistentVolumeClaim"}
        volume = csi_volume(
            f"pvc-{meta['uid']}",
            spec["storageClassName"],
            self.driver,
            spec["resources"]["requests"]["storage"],
            accessModes=spec["accessModes"],
            volumeMode=spec["volumeMode"],
            claimRef=reference | {field: meta[field] for field in ("namespace", "name", "uid")},
            nodeAffinity=affinity,
        )
        self._api.create(volume)
        self._provisioned.add(meta["uid"])

    def _reschedule(self, claim: Json) -> None:
        """Removes the selected node, which is how a provisioner asks the scheduler for another one."""
        meta = claim["metadata"]
        patch = {"metadata": {"resourceVersion": meta["resourceVersion"], "annotations": {SELECTED_NODE: None}}}
        self._api.patch(path_of(VOLUME_CLAIMS, meta["name"], namespace=meta["namespace"]), patch)


class Provisioner(CsiDriver):
    """Creates a volume for each claim that the PV controller hands to the driver, for as long as the context lasts.

    `mirror` has to follow `STORAGE_KINDS`. On exit the volumes are marked for deletion, so that they go with their
    claims.

    Attributes:
        delay_seconds: how long a volume takes; `math.inf` holds all claims until it is lowered.
    """

    def __init__(self, api: ApiClient, mirror: Mirror, driver: str, topology_key: str = HOSTNAME) -> None:
        super().__init__(api, driver, topology_key)
        self.delay_seconds = 0.0
        self._mirror = mirror
        self._first_seen: dict[str, float] = {}
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, name=f"provisioner {driver}", daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._thread.join()
        for uid in self._provisioned:
            with suppress(ApiError, OSError):
                self._api.delete(VOLUMES, f"pvc-{uid}")

    def _run(self) -> None:
        while not self._stopped.wait(POLL_SECONDS):
            for claim in filter(self._is_due, self._mirror.items(VOLUME_CLAIMS)):
                # The next round retries, as a controller would.
                with suppress(ApiError, OSError, http.client.HTTPException):
                    self.provision(claim)

    def _is_due(self, claim: Json) -> bool:
        meta = claim["metadata"]
        if (meta.get("annotations") or {}).get(STORAGE_PROVISIONER) != self.driver or not self.lacks_volume(claim):
            return False
        now = time.monotonic()
        return now - self._first_seen.setdefault(meta["uid"], now) >= self.delay_seconds


def _bytes(size: str) -> int:
    return Quantity.parse(size).ceil_value()
