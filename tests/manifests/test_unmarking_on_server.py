"""Uninstalling leaves no mark of ours on a node, and all marks of others."""

from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from dra_builders import manifests
from dra_controlplane.client import STRATEGIC_PATCH, path_of
from dra_controlplane.installation import await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.administrator import Administrator, documented

pytestmark = [pytest.mark.long, pytest.mark.controlplane]

NODES = yaml.safe_load("""
held:
  annotations:
    &karpenter karpenter.sh/do-not-disrupt: "true"
    &autoscaler cluster-autoscaler.kubernetes.io/scale-down-disabled: "true"
    dra-scheduler.dev/held: cluster-autoscaler.kubernetes.io/scale-down-disabled,karpenter.sh/do-not-disrupt
    dra-scheduler.dev/protected: "true"
  left: []
kept-by-a-user:
  annotations: {*karpenter : "true", *autoscaler : "true", dra-scheduler.dev/held: *karpenter}
  spec: {unschedulable: true}
  left: [*autoscaler, unschedulable]
kept-by-its-claim:
  annotations: {*karpenter : "true", dra-scheduler.dev/protected: "true"}
  claim: {*karpenter : "true"}
  left: [*karpenter]
ours:
  annotations: {dra-scheduler.dev/over-limits: cordoned}
  spec:
    unschedulable: true
    taints: &taints
      - {key: karpenter.sh/disrupted, effect: NoSchedule}
      - {key: dra-scheduler.dev/drivers-not-ready, effect: NoSchedule}
      - {key: nvidia.com/gpu, effect: NoSchedule}
  left: [nvidia.com/gpu]
given-up:
  annotations: {dra-scheduler.dev/given-up: cordoned, dra-scheduler.dev/lacked-devices: "true"}
  spec: {unschedulable: true}
  left: []
karpenters:
  finalizers: [karpenter.sh/termination]
  spec: {taints: *taints}
  left: [karpenter.sh/disrupted, nvidia.com/gpu]
""")
LEFT = {name: one["left"] for name, one in NODES.items()}


@pytest.fixture
def admin():
    with ControlPlane() as plane:
        yield Administrator(plane)


def add_nodes(api):
    await_crds(api)
    for name, one in NODES.items():
        node = manifests.node(name) | {"spec": one.get("spec", {})}
        node["metadata"] |= {key: one[key] for key in ("annotations", "finalizers") if key in one}
        if "claim" in one:
            kind = {"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim"}
            spec = {"nodeClassRef": {"group": "example.com", "kind": "Class", "name": "any"}, "requirements": []}
            claim = api.create(kind | {"metadata": {"name": name, "annotations": one["claim"]}, "spec": spec})
            node["metadata"]["ownerReferences"] = [kind | {"name": name, "uid": claim["metadata"]["uid"]}]
        api.create(node)


def marks(api):
    return {
        node["metadata"]["name"]: [
            *node["metadata"].get("annotations", ()),
            *(one["key"] for one in node["spec"].get("taints", ())),
            *node["spec"].keys() & {"unschedulable"},
        ]
        for node in api.items("v1/nodes")
    }


def test_dra_uninstall_warns_until_the_marks_are_removed(admin):
    admin.run("dra install --crds | kubectl apply -f -\nkubectl create serviceaccount nobody")
    add_nodes(admin.api)
    nobody = admin.plane.kubeconfig_for_service_account("default", "nobody")
    refused = admin.attempt(f"dra-operator --unmark-nodes --kubeconfig {nobody}")
    assert (refused.returncode, "could not list the nodes" in refused.stdout + refused.stderr) == (1, True)
    assert "dra-operator --unmark-nodes" in admin.attempt("dra uninstall --without karpenter").stderr

    admin.run(documented("--unmark-nodes"))

    assert marks(admin.api) == LEFT
    assert admin.attempt("dra uninstall --without karpenter").stderr == ""
    again = admin.attempt("dra-operator --unmark-nodes")
    assert (again.returncode, "no node has the scheduler's marks" in again.stdout + again.stderr) == (0, True)


def test_helm_removes_the_marks_once_the_operator_is_gone_with_rights_that_end_too(admin):
    api = admin.api
    install = "helm install dra manifests/chart -n dra --create-namespace"
    assert "no uninstall hook" in admin.run(f"{install} --dry-run=server")
    heartbeat = {"name": "held", "namespace": "kube-node-lease"}
    api.create({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": heartbeat})
    assert "dra-uninstall" not in admin.run(f"{install} --dry-run=server --set uninstallHook.enabled=false")
    assert "no uninstall hook" not in admin.run(install)
    add_nodes(api)

    def pods_of_job():
        return [one for one in api.items("v1/pods", namespace="dra") if "job-name" in one["metadata"]["labels"]]

    with ThreadPoolExecutor() as threads:
        helm = threads.submit(admin.run, "helm uninstall dra -n dra")
        (pod,) = wait_until(pods_of_job, "the pod of the hook")
        assert not api.items("apps/v1/deployments")
        # In kubelet's place.
        login = admin.plane.kubeconfig_for_service_account("dra", pod["spec"]["serviceAccountName"])
        admin.run(f"KUBECONFIG={login} dra-operator {' '.join(pod['spec']['containers'][0]['args'])}")
        status = path_of("v1/pods", pod["metadata"]["name"], namespace="dra", subresource="status")
        api.patch(status, {"status": {"phase": "Succeeded"}}, content_type=STRATEGIC_PATCH)
        helm.result()

    assert marks(api) == LEFT
    assert "dra-" not in admin.run("kubectl get jobs,serviceaccounts,clusterroles,clusterrolebindings -n dra -o name")
