"""A lost answer at every write of a bind with volumes and of its undo, and a kill in each.

The real server judges the write that is made again. `tests/binder/test_volumes.py` has every fault at every write.
"""

import math
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from dra_builders.manifests import from_claim
from dra_builders.storage_manifests import mounts
from dra_cluster.binds import POD, WRITES
from dra_cluster.faults import FAULTS, Hold, Match
from dra_cluster.mirror import PODS, VOLUME_CLAIMS, VOLUMES
from dra_cluster.operators import RunningOperator
from dra_cluster.proxy import Proxy
from dra_cluster.storage import Storage, segment_of
from dra_cluster.world import World, consumers
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until

BIND = {
    "reserve volume": Match(method="PATCH", path="/persistentvolumes/", body='"claimRef":{'),
    "select node": Match(method="PATCH", path="/persistentvolumeclaims/data", body='selected-node":"'),
    "record waiting": Match(method="PATCH", path=f"/bindrequests/{POD}/status", body='"Pending"'),
    "bind": WRITES["bind"],
}
UNDO = {
    "unreserve volume": Match(method="PATCH", path="/persistentvolumes/", body='"claimRef":null'),
    "deselect node": Match(method="PATCH", path="/persistentvolumeclaims/data", body='selected-node":null'),
}
LOST, KILLED = "reset after applying", "killed after"


@contextmanager
def disturbed(proxy: Proxy, binder: RunningOperator, write: Match, fault: str) -> Iterator[None]:
    """Lets a write that the block causes meet a fault or a kill; ends when it has, with a binder running."""
    hold = Hold()
    rule = proxy.disturb(write, hold.after() if fault == KILLED else FAULTS[fault])
    yield
    rule.wait()
    if fault == KILLED:
        hold.reached()
        binder.kill()
        hold.drop()
        binder.run()


@contextmanager
def paused_controllers(control_plane: ControlPlane) -> Iterator[None]:
    pid = control_plane.pids["kube-controller-manager"]
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@pytest.fixture
def node(world: World, storage: Storage) -> str:
    """A node with a device and a local volume, claims for both, and a claim to provision."""
    name = world.gpu_node("n1", 1)
    world.gpu_claim("gpu", world.gpu_class())
    storage.claim("cache", storage.static)
    storage.claim("data")
    storage.local_volume("local", name)
    return name


def create_pod(world: World) -> None:
    world.pod(POD, from_claim("gpu", "gpu"), volumes=mounts("cache", "data"))


@pytest.mark.parametrize(("write", "fault"), [*((write, LOST) for write in BIND), ("reserve volume", KILLED)])
@pytest.mark.usefixtures("node")
def test_the_first_decision_is_carried_out(
    world: World, storage: Storage, proxy: Proxy, binder: RunningOperator, write: str, fault: str
) -> None:
    # On a busy machine the volumes could be bound before the binder has to wait for them.
    storage.provisioner.delay_seconds = math.inf if write == "record waiting" else 0
    with disturbed(proxy, binder, BIND[write], fault):
        create_pod(world)
    storage.provisioner.delay_seconds = 0

    assert world.ended(POD)["metadata"]["generation"] == 1
    assert [world.node_of(POD)] == [segment_of(storage.bound("data"))] == storage.selected_nodes("data")
    assert storage.bound("cache")["metadata"]["name"] == world.named("local")
    assert consumers(world.claim("gpu")) == [POD]


@pytest.mark.parametrize(("write", "fault"), [*((write, LOST) for write in UNDO), ("deselect node", KILLED)])
@pytest.mark.usefixtures("node")
def test_nothing_is_left_of_a_pod_that_is_deleted_while_it_waits(
    world: World, control_plane: ControlPlane, proxy: Proxy, binder: RunningOperator, write: str, fault: str
) -> None:
    def written() -> list[bool]:
        volume = world.api.get(VOLUMES, world.named("local"))
        claim = world.api.get(VOLUME_CLAIMS, "data", namespace=world.namespace)
        annotated = ("annotations" in one["metadata"] for one in (volume, claim))
        return ["claimRef" in volume["spec"], *annotated, bool(consumers(world.claim("gpu")))]

    with paused_controllers(control_plane):
        create_pod(world)
        wait_until(lambda: all(written()), "devices and volumes to be written")
        with disturbed(proxy, binder, UNDO[write], fault):
            world.remove(PODS, POD)

        wait_until(lambda: not any(written()), "devices and volumes to be released")
