"""Installations whose pods never start, since the control plane has no kubelet, and other people's GPU pods."""

import json

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_controlplane.installation import OPERATOR_NAMESPACE, await_crds, trial_pod
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator

pytestmark = [pytest.mark.long, pytest.mark.controlplane, pytest.mark.since("1.36", "MutatingAdmissionPolicy")]

KUBE, OURS, GPU = "default-scheduler", "dra-scheduler", {"nvidia.com/gpu": 1}
HELM = f"helm upgrade --install dra manifests/chart -n {OPERATOR_NAMESPACE} --create-namespace"
UNINSTALL = f"helm uninstall dra -n {OPERATOR_NAMESPACE}"


@pytest.fixture
def admin():
    with ControlPlane() as plane:
        admin = Administrator(plane)
        admin.run("kubectl create namespace in && kubectl label namespace in dra-scheduler.dev/opt-in=true")
        yield admin


def scheduler_in(admin, namespace):
    given = {"spec": {"containers": [manifests.container("main", limits=GPU)]}}
    return trial_pod(admin.api, namespace, given)["spec"]["schedulerName"]


def await_policy(admin, pool):
    """Wait for the revision of the policy that has this node selector."""
    wait_until(lambda: trial_pod(admin.api, "in")["spec"].get("nodeSelector") == {"pool": pool}, "the policy")


def doctor(admin):
    found = json.loads(dra("doctor", f"--kubeconfig={admin.plane.kubeconfig}", "-o", "json").out)
    return "\n".join("{check} {status}: {message}".format_map(one) for one in found)


def test_guests_come_only_while_the_scheduler_is_served_in_each_installation(admin):
    admin.run("kubectl create namespace team && kubectl label namespace team dra-scheduler.dev/queue=team")
    failed = admin.attempt(f"{HELM} --set optIn.nodeSelector.pool=a --wait --timeout 2s")
    await_crds(admin.api)
    await_policy(admin, "a")

    assert failed.returncode != 0
    assert (scheduler_in(admin, "default"), scheduler_in(admin, "team")) == (KUBE, OURS)
    assert "opt-in warning: allDevices takes no guests" in doctor(admin)

    with admin.replicas("scheduler"):
        admin.serve_guests()
        wait_until(lambda: scheduler_in(admin, "default") == OURS, "the endpoint to count")
        admin.api.create(manifests.pod("guest", schedulerName=KUBE, limits=GPU))
        said = doctor(admin)
    assert "stranded" not in said
    assert "takes no guests" not in said

    admin.run(f"{HELM} --set optIn.nodeSelector.pool=b")
    await_policy(admin, "b")
    assert scheduler_in(admin, "default") == OURS

    admin.serve_guests(is_serving=False)
    wait_until(lambda: scheduler_in(admin, "default") == KUBE, "the outage to count")
    assert scheduler_in(admin, "team") == OURS

    admin.run(UNINSTALL)
    wait_until(lambda: scheduler_in(admin, "in") == KUBE, "the policy to end")
    assert "stranded error: no scheduler is running for 1 pending pod: default/guest" in doctor(admin)

    admin.run(f"{HELM} --set optIn.nodeSelector.pool=c")
    await_policy(admin, "c")
    assert scheduler_in(admin, "default") == KUBE
    admin.serve_guests()
    wait_until(lambda: scheduler_in(admin, "default") == OURS, "the endpoint to count again")
    admin.serve_guests(is_serving=None)
    wait_until(lambda: scheduler_in(admin, "default") == KUBE, "the empty slice to count")
