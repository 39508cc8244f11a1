"""The controllers of volumes in Kubernetes 1.37, for classes that wait for the first consumer.

The PV controller takes one step at a time, so that the binder's undo can fall between two.
"""

from collections.abc import Callable

from dra_apiserver.object_store import key_of
from dra_cli.emulation.storage.volume_claim_templates import claims_for, ephemeral_templates
from dra_scheduling.model.persistent_volumes import BIND_COMPLETED, BOUND_BY_CONTROLLER
from dra_scheduling.wire import read, write
from dra_soak.stored import CLAIM, VOLUME, Stored, volume_claim_keys

PROTECTION = "kubernetes.io/pvc-protection"


class VolumeController:
    """Makes ephemeral claims, completes bindings, and reclaims. `soon` calls after a lag.

    A provisioned volume goes with its claim. Any other is wiped and offered again, as by a local provisioner.
    """

    def __init__(self, stored: Stored, soon: Callable) -> None:
        self._stored, self._soon = stored, soon
        stored.listen("Pod", self._pod_changed)
        stored.listen(CLAIM, self._claim_changed)
        stored.listen(VOLUME, lambda _, new: new and soon(self._sync_volume, new))

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        if old is None and "volumes" in new["spec"]:
            self._soon(self._create_claims, new)
        elif old is not None and (new is None or new["status"]["phase"] != old["status"]["phase"]):
            for key in volume_claim_keys(old):
                self._soon(self._protect, key)

    def _claim_changed(self, old: dict | None, new: dict | None) -> None:
        if new is not None:
            self._soon(self._protect, key_of(new))
            return
        for volume in self._stored.of(VOLUME).values():
            if volume["spec"].get("claimRef", {}).get("uid") == old["metadata"]["uid"]:
                self._soon(self._sync_volume, volume)

    def _create_claims(self, pod: dict) -> None:
        if raw := self._stored.current(pod):
            for claim in claims_for(read(raw), ephemeral_templates(raw["spec"], "", "")):
                self._stored.create(write(claim))

    def _protect(self, key: tuple[str, str]) -> None:
        stored = self._stored
        if (claim := stored.get(CLAIM, *key)) is None:
            return
        if "deletionTimestamp" not in claim["metadata"]:
            stored.patch(claim, {"metadata": {"finalizers": [PROTECTION]}})
        elif not any(key in volume_claim_keys(one) for one in stored.running_pods()):
            stored.patch(claim, {"metadata": {"finalizers": None}})

    def _sync_volume(self, volume: dict) -> None:
        stored = self._stored
        if (volume := stored.current(volume)) is None:
            return
        name, named = volume["metadata"]["name"], volume["spec"].get("claimRef")
        claim = named and stored.current({"apiVersion": "v1", "kind": CLAIM, "metadata": named})
        if not named:
            stored.patch(volume, {"status": {"phase": "Available"}}, "status")
        elif not claim or claim["spec"].get("volumeName", name) != name:
            self._reclaim(volume)
        elif volume["status"]["phase"] != "Bound":
            stored.patch(volume, {"status": {"phase": "Bound"}}, "status")
        elif "volumeName" not in claim["spec"]:
            stored.patch(claim, {"metadata": {"annotations": {BIND_COMPLETED: "yes"}}, "spec": {"volumeName": name}})
            self._soon(self._sync_volume, volume)
        else:
            stored.patch(claim, {"status": {"phase": "Bound"}}, "status")

    def _reclaim(self, volume: dict) -> None:
        if volume["status"]["phase"] != "Released":
            self._stored.patch(volume, {"status": {"phase": "Released"}}, "status")
        elif volume["metadata"]["name"].startswith("pvc-"):
            self._stored.delete(volume)
        else:
            patch = {"metadata": {"annotations": {BOUND_BY_CONTROLLER: None}}, "spec": {"claimRef": None}}
            self._stored.patch(volume, patch)
