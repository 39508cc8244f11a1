"""Brings the storage of a case about on a real server, where only the PV controller may complete a binding."""

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager

from dra_cluster.mirror import VOLUME_CLAIMS, VOLUMES, Mirror
from dra_cluster.provisioner import IMMEDIATE, STORAGE_KINDS, Provisioner
from dra_cluster.world import World
from dra_controlplane.client import Json
from dra_controlplane.waiting import wait_until
from dra_scheduling.model.persistent_volumes import BIND_COMPLETED


def prebind(body: Json, namespace: str) -> None:
    """Turns a bound claim or volume into a pre-bound one of the namespace, in place: the server assigns new UIDs."""
    body["metadata"].get("annotations", {}).pop(BIND_COMPLETED, None)
    if reference := body["spec"].get("claimRef"):
        body["spec"]["claimRef"] = {"namespace": namespace, "name": reference["name"]}


def synced(world: World, made: Json) -> Json:
    """Returns a volume or pre-bound claim once the PV controller has set its phase, and other objects as they are."""
    if made["kind"] == "PersistentVolume":
        resource = VOLUMES
    elif made["kind"] == "PersistentVolumeClaim" and made["spec"].get("volumeName"):
        resource = VOLUME_CLAIMS
    else:
        return made
    meta = made["metadata"]

    def current() -> Json | None:
        found = world.api.get(resource, meta["name"], namespace=meta.get("namespace"))
        return found if found["status"]["phase"] != "Pending" else None

    return wait_until(current, f"the PV controller to sync {meta['name']}")


@contextmanager
def provisioning(world: World, objects: Iterable[Json]) -> Iterator[None]:
    """Runs the provisioners of the classes among the objects. Immediate claims stay unbound, as the case has them."""
    drivers = {body["provisioner"] for body in objects if body["kind"] == "StorageClass"}
    with ExitStack() as stack:
        mirror = stack.enter_context(Mirror(world.api, STORAGE_KINDS if drivers else ()))
        for driver in drivers:
            provisioner = Provisioner(world.api, mirror, driver)
            provisioner.refusing.add(IMMEDIATE)
            stack.enter_context(provisioner)
        yield


def unbound_volumes(world: World, decision: Json) -> Iterator[str]:
    """Yields the claims of a BindRequest's spec that are not bound as it says."""
    for binding in decision.get("volumeBindings", ()):
        held = world.api.get(VOLUME_CLAIMS, binding["claimName"], namespace=world.namespace)["spec"].get("volumeName")
        if not held or held != binding.get("volumeName", held):
            yield f"decided {binding}, the server holds {held}"
