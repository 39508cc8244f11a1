"""Installations whose pods never start, since the control plane has no kubelet, and other people's GPU pods."""

import json

import pytest

from dra_builders import manifests
from dra_cases.command import dra
from dra_controlplane.installation import OPERATOR_NAMESPACE, await_crds, trial_pod
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator
from dra_manifests.chart import WITHOUT_CRDS, render
from dra_scheduling.model.metadata.ready_mark import BINDING, is_marked

pytestmark = [pytest.mark.controlplane, pytest.mark.since("1.36", "MutatingAdmissionPolicy")]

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


def test_all_devices_waits_for_a_scheduler_in_each_installation(admin):
    admin.run(HELM)
    failed = admin.attempt(f"{HELM} --set optIn.allDevices=true,optIn.nodeSelector.pool=a --wait --timeout 2s")
    await_crds(admin.api)
    await_policy(admin, "a")

    assert failed.returncode != 0
    assert scheduler_in(admin, "default") == KUBE
    assert "opt-in warning: allDevices is not in effect" in doctor(admin)

    with admin.replicas("scheduler"):
        wait_until(lambda: scheduler_in(admin, "default") == OURS, "the scheduler's mark")
        admin.api.create(manifests.pod("guest", schedulerName=KUBE, limits=GPU))
        said = doctor(admin)
    assert "stranded" not in said
    assert "not in effect" not in said

    admin.run(f"{HELM} --set optIn.allDevices=true,optIn.nodeSelector.pool=b")
    await_policy(admin, "b")
    assert scheduler_in(admin, "default") == OURS

    admin.run(UNINSTALL)
    wait_until(lambda: scheduler_in(admin, "in") == KUBE, "the policy to end")
    assert scheduler_in(admin, "default") == KUBE
    assert "stranded error: no scheduler is running for 1 pending pod: default/guest" in doctor(admin)

    admin.run(f"{HELM} --set optIn.allDevices=true,optIn.nodeSelector.pool=c")
    await_policy(admin, "c")
    assert scheduler_in(admin, "default") == KUBE


def test_an_upgrade_from_a_release_without_the_mark_leaves_no_gap(admin):
    def parts(pool):
        rendered = render(WITHOUT_CRDS | {"optIn": {"allDevices": True, "nodeSelector": {"pool": pool}}})
        return [json.loads(json.dumps(one.body)) for one in rendered if one.template == "opt-in"]

    old_policy, old_binding = parts("old")
    del old_policy["spec"]["paramKind"], old_binding["spec"]["paramRef"]
    next(one for one in old_policy["spec"]["variables"] if one["name"] == "ready")["expression"] = "true"
    admin.api.apply(old_policy)
    admin.api.apply(old_binding)
    await_policy(admin, "old")

    admin.api.apply(parts("between")[0])
    await_policy(admin, "between")
    assert scheduler_in(admin, "default") == OURS

    for one in reversed(parts("new")):
        admin.api.apply(one)
    await_policy(admin, "new")
    assert scheduler_in(admin, "default") == OURS
    assert is_marked(admin.api.request("GET", BINDING))
