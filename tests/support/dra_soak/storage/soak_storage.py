"""The storage of a soak: classes, zones and attach limits, the claims of pods, and a provisioner that may fail."""

from collections.abc import Sequence
from contextlib import suppress

from dra_apiserver.memory_client import MemoryClient
from dra_apiserver.object_store import with_metadata
from dra_builders import storage_manifests as make
from dra_cluster.provisioner import CsiDriver
from dra_controlplane.client import ApiError
from dra_histories.checker.events import NodeSet
from dra_histories.controllers.jobs import INDEX
from dra_histories.plans import Step
from dra_soak.storage.attach_controller import AttachController
from dra_soak.storage.storage_plans import CSI_DRIVER, EPHEMERAL, OWN, PREMADE, PROVISIONED, Mount, StoragePlan, zone_of
from dra_soak.storage.volume_controller import VolumeController
from dra_soak.stored import CLAIM
from dra_soak.world import SoakWorld

RETRY_SECONDS = 10.0
ALL_MODES = ["ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany"]
NOWHERE = {"allowedTopologies": [{"matchLabelExpressions": [{"key": make.ZONE, "values": ["none"]}]}]}
"""The class of pre-made volumes names their driver, since an unbound claim counts for the limit of its provisioner."""


class SoakStorage:
    """Create it before the first node."""

    def __init__(self, world: SoakWorld, plan: StoragePlan, nodes: Sequence[NodeSet]) -> None:
        self._world, self._stored, self._seconds = world, world.stored, plan.seconds
        self._mounts = {one.workload: one for one in plan.mounts}
        self._driver = CsiDriver(MemoryClient(world.stored.server), CSI_DRIVER, make.ZONE)
        self._stalled_until = 0.0
        self._busy: set[str] = set()
        """The UIDs of the claims with an attempt under way."""
        VolumeController(world.stored, world.soon)
        AttachController(world, plan.seconds)
        world.stored.listen(CLAIM, lambda _, new: new and self._begin(new))
        world.webhooks.append(self._admitted)
        objects = [make.storage_class(PROVISIONED, CSI_DRIVER), make.storage_class(PREMADE, CSI_DRIVER, **NOWHERE)]
        objects += (make.csi_node(one.name, plan.limits) for one in nodes)
        for index, place in enumerate(plan.premade):
            offer = {"accessModes": ALL_MODES, "nodeAffinity": make.accessible_from(*place)}
            objects.append(make.csi_volume(f"disk-{index}", PREMADE, CSI_DRIVER, **offer))
        for raw in objects:
            world.stored.create(raw)

    def disturb(self, step: Step) -> None:
        world, driver = self._world, self._driver
        if step.verb == "stall":
            self._stalled_until = world.now + step.number
        elif step.verb == "refuse":
            driver.refusing.add(step.target)
            world.after(step.number, driver.refusing.discard, step.target)
        else:
            driver.limit(step.target, "0")
            world.after(step.number, driver.limit, step.target, "1Pi")

    def _admitted(self, raw: dict) -> dict:
        meta = raw["metadata"]
        if raw["kind"] == "Node":
            return with_metadata(raw, labels=meta["labels"] | {make.ZONE: zone_of(meta["name"])})
        if raw["kind"] == "Pod" and (mount := self._mounts.get(meta["labels"]["app"])):
            return raw | {"spec": raw["spec"] | {"volumes": self._volumes(mount, meta)}}
        return raw

    def _volumes(self, mount: Mount, pod: dict) -> list[dict]:
        if mount.way == EPHEMERAL:
            return [make.ephemeral("scratch", mount.storage_class)]
        is_own = mount.way == OWN
        name = f"{mount.workload}-data-{pod['labels'].get(INDEX, 0) if is_own else 'all'}"
        mode = "ReadWriteOncePod" if is_own else "ReadWriteMany"
        claim = make.volume_claim(name, mount.storage_class, accessModes=[mode])
        self._world.save(with_metadata(claim, namespace=pod["namespace"]))
        return make.mounts(name)

    def _begin(self, claim: dict) -> None:
        """Provision for the node that is selected now, even if that is taken back before the volume is ready."""
        meta = claim["metadata"]
        is_wanted = make.SELECTED_NODE in meta.get("annotations", ()) and self._driver.lacks_volume(claim)
        if is_wanted and meta["uid"] not in self._busy:
            self._busy.add(meta["uid"])
            self._world.after(max(self._seconds, self._stalled_until - self._world.now), self._attempt, claim)

    def _attempt(self, claim: dict) -> None:
        with suppress(ApiError):
            self._driver.provision(claim)
        self._world.after(RETRY_SECONDS, self._retry, claim)

    def _retry(self, claim: dict) -> None:
        self._busy.remove(claim["metadata"]["uid"])
        if claim := self._stored.current(claim):
            self._begin(claim)
