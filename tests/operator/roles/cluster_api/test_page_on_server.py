"""The page's example in a cluster that manages itself: the chart's rights, `dra doctor`, and a machine's life.

The kinds of Cluster API have no schemas here and no controllers; `tests/machines` has the real ones.
"""

import json
import re
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import pytest
import yaml

from dra_cases.command import dra
from dra_cluster.operators import PRELOADED, RunningOperator
from dra_controlplane.client import path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE, ROOT, apply_crds, await_crds
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until
from dra_manifests.chart import WITHOUT_CRDS, render
from dra_operating.processes import started
from dra_operator.api.permissions import needed_in_management_cluster
from dra_operator.settings import Settings

pytestmark = pytest.mark.long

PAGE = (ROOT / "docs/nodes/cluster-api.md").read_text()
BLOCKS = [one for block in re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL) for one in yaml.safe_load_all(block)]
(VALUES,) = (one for one in BLOCKS if "kind" not in one)
SELF_MANAGED = {**WITHOUT_CRDS, **VALUES, "clusterApi": {**VALUES["clusterApi"], "kubeconfigSecret": ""}}
CORE, AWS, KUBEADM = (f"{prefix}cluster.x-k8s.io/v1beta2" for prefix in ("", "infrastructure.", "bootstrap."))
KINDS = {
    **dict.fromkeys(("Cluster", "MachineDeployment", "Machine"), CORE),
    **dict.fromkeys(("AWSMachine", "AWSMachineTemplate"), AWS),
    **dict.fromkeys(("KubeadmConfig", "KubeadmConfigTemplate", "TalosConfigTemplate"), KUBEADM),
}
NODE_CLAIMS = "karpenter.sh/v1/nodeclaims"
ZONES = {"status": {"failureDomains": [{"name": "us-east-1a"}, {"name": "us-east-1b"}]}}


def resource(kind):
    return f"{KINDS[kind]}/{kind.lower()}s"


def definition(kind):
    group, plural = KINDS[kind].partition("/")[0], f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1beta2", "served": True, "storage": True, "schema": schema}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}", "labels": {CORE: "v1beta2"}},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [version],
        },
    }


def in_fleet(kind, name, spec):
    return {"apiVersion": KINDS[kind], "kind": kind, "metadata": {"name": name, "namespace": "fleet"}, "spec": spec}


def of_the_role(values):
    return [one.body for one in render(values) if one.body["metadata"]["name"].startswith("dra-cluster-api")]


@cache
def self_managed():
    return of_the_role(SELF_MANAGED)


def pod_of(objects):
    return next(one for one in objects if one["kind"] == "Deployment")["spec"]["template"]["spec"]


def variables_of(objects):
    return {one["name"]: one["value"] for one in pod_of(objects)["containers"][0]["env"]}


@pytest.mark.tools
def test_the_chart_grants_exactly_what_the_role_needs_in_the_management_cluster():
    kinds = ["AWSMachine", "TalosConfig", "Server.example.com"]
    objects = of_the_role({**SELF_MANAGED, "clusterApi": {**SELF_MANAGED["clusterApi"], "kinds": kinds}})
    roles = (one for one in objects if one["kind"].endswith("Role") and one["metadata"]["name"] != "dra-cluster-api")

    granted = {
        (verb, *rule["apiGroups"], *rule["resources"], role["metadata"].get("namespace", ""), name)
        for role in roles
        for rule in role["rules"]
        for verb in rule["verbs"]
        for name in rule.get("resourceNames", [""])
    }
    needed = needed_in_management_cluster(Settings.from_environment(variables_of(objects)))
    assert granted == {(one.verb, one.group, one.resource, one.namespace, one.name) for one in needed}


@pytest.mark.tools
def test_a_separate_management_cluster_is_reached_by_the_secret_and_needs_no_rights_here():
    objects = of_the_role(WITHOUT_CRDS | VALUES)
    (volume,), (mount,) = pod_of(objects)["volumes"], pod_of(objects)["containers"][0]["volumeMounts"]

    assert volume == {"name": mount["name"], "secret": {"secretName": "management-cluster"}}
    assert Settings.from_environment(variables_of(objects)).cluster_api_kubeconfig == Path(
        mount["mountPath"], "kubeconfig"
    )
    assert {one["metadata"]["name"] for one in objects} == {"dra-cluster-api"}


@pytest.fixture(scope="module")
def plane():
    with ControlPlane() as plane:
        api = plane.client()
        for kind in KINDS:
            api.create(definition(kind))
        apply_crds(api)
        await_crds(api)
        for name in ("fleet", OPERATOR_NAMESPACE):
            api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        for one in (
            in_fleet("Cluster", "gpu", {"controlPlaneRef": {"name": "gpu"}}) | ZONES,
            in_fleet("AWSMachineTemplate", "gpu-p4d", {"template": {"spec": {"instanceType": "p4d.24xlarge"}}}),
            in_fleet("KubeadmConfigTemplate", "gpu-workers", {}),
            in_fleet("TalosConfigTemplate", "gpu-workers", {}),
            *self_managed(),
            *(one for one in BLOCKS if "kind" in one),
        ):
            api.create(one)
        yield plane


def findings(plane):
    found = json.loads(dra("doctor", f"--kubeconfig={plane.kubeconfig}", "-o", "json").out)
    return [f"{one['status']}: {one['message']}" for one in found if one["check"] == "cluster-api"]


@contextmanager
def patched(plane, path, change, back):
    plane.client().patch(path, change)
    try:
        yield
    finally:
        plane.client().patch(path, back)


@pytest.mark.controlplane
def test_the_doctor_names_what_is_wrong_with_a_pattern(plane):
    pattern = path_of(resource("MachineDeployment"), "gpu-p4d", namespace="fleet")
    cluster = path_of(resource("Cluster"), "gpu", namespace="fleet")
    (as_printed,) = (one["spec"]["template"]["spec"] for one in BLOCKS if one.get("kind") == "MachineDeployment")
    back = {"spec": {"replicas": 0, "template": {"spec": {**as_printed, "failureDomain": None}}}}
    doubtful = {"spec": {"replicas": 2, "template": {"spec": {"version": "v1.99.0", "failureDomain": "1b"}}}}
    broken = {"spec": {"template": {"spec": {"infrastructureRef": {"name": "typo"}}}}}
    domains = {"status": {"failureDomains": [{"name": "us-east-1a"}]}}

    assert findings(plane) == ["ok: MachineDeployment gpu-p4d is the pattern for p4d.24xlarge"]
    with patched(plane, pattern, doubtful, back), patched(plane, cluster, domains, ZONES):
        lines = findings(plane)
    parts = (
        "replicas: 2",
        "version v1.99.0",
        "us-east-1a into the failure domain 1b",
        "1b, which the Cluster does not",
    )
    assert [line.startswith("warning") and part in line for line, part in zip(lines, parts, strict=True)] == [True] * 4
    for change, part in ((domains, "for us-east-1b anywhere"), ({"status": None}, "cannot choose among us-east-1a")):
        with patched(plane, cluster, change, ZONES):
            (line,) = findings(plane)
        assert line.startswith("warning")
        assert part in line
    with patched(plane, pattern, broken, back):
        assert findings(plane) == [
            "error: MachineDeployment gpu-p4d refers to AWSMachineTemplate typo, which does not exist"
        ]


def with_settings(plane, **settings):
    """The role's Deployment has other variables DRA_CLUSTER_API_…, or with `ROLES` other roles."""
    objects = self_managed()
    before = variables_of(objects)
    after = before | {f"DRA_{'' if key == 'ROLES' else 'CLUSTER_API_'}{key}": text for key, text in settings.items()}
    (container,) = pod_of(objects)["containers"]
    pods = (
        {"containers": [{**container, "env": [{"name": k, "value": v} for k, v in one.items()]}]}
        for one in (after, before)
    )
    path = path_of("apps/v1/deployments", "dra-cluster-api", namespace=OPERATOR_NAMESPACE)
    return patched(plane, path, *({"spec": {"template": {"spec": pod}}} for pod in pods))


@pytest.mark.controlplane
def test_the_doctor_names_what_is_wrong_with_the_installation(plane):
    pattern = path_of(resource("MachineDeployment"), "gpu-p4d", namespace="fleet")
    kinds = ("TalosConfigTemplate", "KubeadmConfigTemplate")
    talos, back = ({"spec": {"template": {"spec": {"bootstrap": {"configRef": {"kind": one}}}}}} for one in kinds)

    with with_settings(plane, KINDS="AWSMachine,TalosConfig,AzureMachine"), patched(plane, pattern, talos, back):
        missing, untainted = findings(plane)
    assert missing.startswith("error: AzureMachine cannot be cloned")
    assert "take pods before they have the taints" in untainted
    for settings, part in (
        ({"CLUSTER": "typo"}, "has no Cluster fleet/typo"),
        ({"KUBECONFIG": "/elsewhere"}, "unknown: not checked"),
        ({"ROLES": "kwok"}, "the role cluster-api is not installed"),
    ):
        with with_settings(plane, **settings):
            (line,) = findings(plane)
        assert part in line


@pytest.mark.controlplane
def test_a_machine_lives_with_the_rights_of_the_chart(plane):
    api, machine = plane.client(), path_of(resource("Machine"), "n", namespace="fleet")
    settings = variables_of(self_managed()) | {"DRA_LEADER_ELECT": "false"}
    del settings["DRA_HTTP_ADDRESS"]
    kubeconfig = plane.kubeconfig_for_service_account(OPERATOR_NAMESPACE, "dra-cluster-api")
    role = RunningOperator(
        "cluster-api", kubeconfig=kubeconfig, folder=plane.folder, settings=settings, command=PRELOADED
    )
    spec = {
        "nodeClassRef": {"group": "dra-scheduler.dev", "kind": "InstanceType", "name": "default"},
        "requirements": [],
    }

    def made():
        return [one for kind in ("Machine", "AWSMachine", "KubeadmConfig") for one in api.items(resource(kind))]

    with started(role):
        role.wait_ready()
        api.create({"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": "n"}, "spec": spec})
        wait_until(lambda: len(made()) == 3, "the Machine and its clones")
        api.patch(
            machine, {"metadata": {"finalizers": ["example.com/controller"]}, "spec": {"providerID": "aws:///i-1"}}
        )
        wait_until(lambda: api.get(NODE_CLAIMS, "n").get("status", {}).get("providerID") == "aws:///i-1", "the launch")

        api.delete(resource("Machine"), "n", namespace="fleet")
        wait_until(
            lambda: any(one["reason"] == "MachineDeleted" for one in api.get(NODE_CLAIMS, "n")["status"]["conditions"]),
            "the launch to count as failed, since there is no node",
        )
        assert "pre-drain" in str(made()[0]["metadata"]["annotations"])
        # As the role nodeclaims does after the back-off.
        api.delete(NODE_CLAIMS, "n")
        wait_until(lambda: "pre-drain" not in str(made()[0]["metadata"]["annotations"]), "the hook to be released")
        assert "deletionTimestamp" in api.get(NODE_CLAIMS, "n")["metadata"]
        api.patch(machine, {"metadata": {"finalizers": None}})
        wait_until(lambda: api.find(NODE_CLAIMS, "n") is None, "the NodeClaim to go")
        assert made() == []
