"""Holds outlast the scheduler that made them."""

import pytest

from dra_builders import manifests
from dra_builders.manifests import from_template
from dra_cluster.mirror import PODS
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.client import path_of
from dra_controlplane.waiting import wait_until

RUNNING = {"name": "main", "image": "x", "imageID": "", "ready": True, "restartCount": 0, "state": {"running": {}}}


@pytest.fixture
def operator(apart):
    lasting = {"cooldown_seconds": "600", "replacement_seconds": "600"}
    running = apart.operators.add("holds", roles="scheduler,binder,podgroups", account="dra-scheduler", **lasting)
    running.run()
    yield running
    running.kill()


def stored(world, node):
    """Return the kinds of the holds in the node's HoldSet that have devices."""
    sets = world.api.list(OF_CLUSTER["HoldSet"])["items"]
    holds = (hold for one in sets if one["metadata"]["name"] == node for hold in one["spec"]["holds"])
    return [hold["kind"] for hold in holds if hold.get("allocations")]


def test_the_device_of_a_force_deleted_pod_stays_taken_over_a_restart(site, operator):
    node = site.gpu_node("n1", 1)
    site.gpu_template(site.gpu_class())
    site.pod("old", from_template("gpu", "gpus"))
    site.ended("old")
    site.patch_status(PODS, "old", {"phase": "Running", "containerStatuses": [RUNNING]})
    site.remove(PODS, "old")
    wait_until(lambda: stored(site, node) == ["cooldown"], "the hold to be stored")
    operator.kill()
    site.pod("next", from_template("gpu", "gpus"))
    operator.run()

    site.pending("next", "are blocked until", "old was deleted while its containers were running")


@pytest.mark.controlplane
def test_a_replacement_gets_its_place_over_a_restart(site, operator):
    node = site.gpu_node("n1", 2)
    site.gpu_template(site.gpu_class())
    body = manifests.workload("StatefulSet", "gang", 2, resourceClaims=[from_template("gpu", "gpus")])
    body["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": "2"}
    body["spec"]["podManagementPolicy"] = "Parallel"
    site.create(body)
    assert [site.bound(name) for name in ("gang-0", "gang-1")] == [node, node]
    site.pod("rival", from_template("gpu", "gpus"))
    site.pending("rival", "gpu")
    # The finalizer keeps the name taken, so that the replacement comes late.
    site.api.patch(path_of(PODS, "gang-0", namespace=site.namespace), {"metadata": {"finalizers": ["example.com/x"]}})
    site.remove(PODS, "gang-0")
    wait_until(lambda: stored(site, node) == ["replacement"], "the hold to be stored")
    operator.kill()
    site.patch_status(PODS, "gang-0", {"phase": "Failed"})
    operator.run()
    site.pod("younger", from_template("gpu", "gpus"))
    site.pending("younger", "is held for the replacement of pod")
    old = site.find_pod("gang-0")["metadata"]["uid"]
    site.purge(PODS, "gang-0")
    site.mirror.until(lambda: site.find_pod("gang-0").get("metadata", {}).get("uid", old) != old, "the replacement")

    assert site.bound("gang-0") == node
    wait_until(lambda: not stored(site, node), "the HoldSet to be deleted")
    assert site.bound_pods() == ["gang-0", "gang-1"]
