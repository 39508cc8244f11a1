"""`dra doctor --pre` on release 0.31.0 foretells just the workloads that the real server refuses after the upgrade."""

import json

import pytest

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.upgrades import namespace
from dra_controlplane.installation import await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator, documented
from dra_releases.checkouts import tree_of

pytestmark = [pytest.mark.long, pytest.mark.controlplane]

QUEUE, KUBE = "kai.scheduler/queue", "default-scheduler"
BY_KUBECTL = documented("dra install --image").strip()


def pod(name, labels=None, gpus=1, notes=None, **spec):
    made = manifests.pod(name, limits={"nvidia.com/gpu": gpus}, **spec)
    return merged(made, {"metadata": {"namespace": "asr", "labels": labels or {}, "annotations": notes or {}}})


PODS = (
    pod("plain"),
    pod("own", {QUEUE: "speech"}),
    pod("foreign", {QUEUE: "vision"}),
    pod("default", {QUEUE: "default-queue"}),
    pod("web", {"project": "website"}, gpus=0, schedulerName=KUBE),
    pod("unnamed", schedulerName=KUBE),
    pod("volcano", schedulerName="volcano"),
    pod("slow", terminationGracePeriodSeconds=4000),
    pod("fraction", gpus=0, notes={"gpu-fraction": "0.5"}, schedulerName=KUBE),
    merged(pod("stray", gpus=0, notes={"gpu-fraction": "0.5"}, schedulerName=KUBE), {"metadata": {"namespace": "lab"}}),
)


def is_admitted(admin, value, *flags):
    command = f"echo '{json.dumps(value)}' | kubectl create --as researcher {' '.join(flags)} -f -"
    ended = admin.attempt(command)
    assert ended.returncode == 0 or "ValidatingAdmissionPolicy" in ended.stderr, ended.stderr
    return ended.returncode == 0


def would_be_admitted(admin, value):
    return is_admitted(admin, merged(value, {"metadata": {"name": "next"}}), "--dry-run=server")


@pytest.mark.parametrize("flags", ["", "--tenants"])
def test_it_names_the_pods_whose_successors_are_refused(flags):
    older = tree_of("4e3c2ad0")
    with ControlPlane() as plane:
        admin = Administrator(plane)
        install = BY_KUBECTL.replace(" | ", f" {flags} | ")
        admin.run(f"export PYTHONPATH={older}/scheduling:{older}/binder:{older}/operator; {install}")
        await_crds(admin.api)
        for one in (namespace("asr", "speech"), namespace("lab")):
            admin.api.create(one)
        admin.run("kubectl create clusterrole pods --verb=create --resource=pods")
        admin.run("kubectl create clusterrolebinding pods --clusterrole=pods --user=researcher")
        wait_until(lambda: admin.api.find("v1/serviceaccounts", "default", namespace="lab"), "the accounts")
        wait_until(lambda: would_be_admitted(admin, PODS[2]) != bool(flags), "the old policies")
        present = [one for one in PODS if is_admitted(admin, one)]

        said = json.loads(admin.run("dra doctor --pre"))
        named = {name for one in said if "admission refuses" in one["message"] for name in one["details"]}

        admin.run(BY_KUBECTL)
        wait_until(lambda: not would_be_admitted(admin, PODS[3]), "the new policies")
        refused = (one["metadata"] for one in present if not would_be_admitted(admin, one))
        assert named == {f"Pod {one['namespace']}/{one['name']}" for one in refused}
        assert "Pod asr/default" in named
        assert [one for one in json.loads(admin.run("dra doctor --pre")) if one["check"] == "upgrade"] == []
