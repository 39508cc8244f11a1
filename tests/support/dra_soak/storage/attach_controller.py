"""Kubernetes' attach/detach controller with a CSI attacher: a VolumeAttachment outlives its last pod."""

from collections import Counter

from dra_apiserver.object_store import with_metadata
from dra_builders.storage_manifests import volume_attachment
from dra_soak.kubelet import is_finished
from dra_soak.storage.storage_plans import CSI_DRIVER
from dra_soak.stored import CLAIM, is_binding, volume_claim_keys
from dra_soak.world import SoakWorld


class AttachController:
    """Attaches when a pod is bound, and detaches some `seconds` after it has ended."""

    def __init__(self, world: SoakWorld, seconds: float) -> None:
        self._world, self._stored, self._seconds = world, world.stored, seconds
        self._of_pod: dict[str, list[tuple[str, str]]] = {}
        self._users = Counter()
        world.stored.listen("Pod", self._pod_changed)

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        uid = (new or old)["metadata"]["uid"]
        if is_binding(old, new):
            claims = filter(None, (self._stored.get(CLAIM, *key) for key in volume_claim_keys(new)))
            volumes = filter(None, (one["spec"].get("volumeName") for one in claims))
            self._of_pod[uid] = [(volume, new["spec"]["nodeName"]) for volume in volumes]
            for volume, node in self._of_pod[uid]:
                self._world.after(0, self._count, volume, node, 1)
        elif new is None or is_finished(new):
            for volume, node in self._of_pod.pop(uid, ()):
                self._world.after(self._seconds, self._count, volume, node, -1)

    def _count(self, volume: str, node: str, step: int) -> None:
        self._users[volume, node] += step
        attachment = with_metadata(volume_attachment(volume, CSI_DRIVER, node), name=f"{volume}-on-{node}")
        if not self._users[volume, node]:
            self._stored.delete(attachment)
        elif not self._stored.find(attachment):
            self._stored.create(attachment)
