"""A tenant finds out why a job was evicted, after its pods, its Events and the scheduler's process have gone."""

import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
import yaml

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cluster.cluster import Cluster
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.world import World
from dra_controlplane.client import path_of
from dra_controlplane.waiting import wait_until
from dra_tools.programs import program

pytestmark = pytest.mark.controlplane

RECORDS = "dra-scheduler.dev/v1alpha1/evictionrecords"
RBAC = "rbac.authorization.k8s.io"
VIEWING = Path(__file__).parents[3] / "manifests/base/access/viewing.yaml"
GPU = {"resourceClaims": [manifests.from_template("gpu", "gpus")], "terminationGracePeriodSeconds": 0}
Tenant = Callable[..., str]


@pytest.fixture
def operator(apart: Cluster) -> RunningOperator:
    running = apart.operators.of_file("history", roles="scheduler,binder,podgroups", account="dra-scheduler")
    running.run()
    return running


@pytest.fixture
def tenant(apart: Cluster, site: World, tmp_path: Path) -> Tenant:
    """Runs `kubectl` or `dra` with what `dra-viewer` adds to the reading of workloads, in one namespace."""
    viewer = next(one for one in yaml.safe_load_all(VIEWING.read_text()) if one["metadata"]["name"] == "dra-viewer")
    workloads = {"apiGroups": ["", "apps", "batch"], "verbs": ["get", "list", "watch"]}
    workloads["resources"] = ["pods", "jobs", "cronjobs", "deployments", "replicasets", "statefulsets"]
    head = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": "tenant"}}
    site.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "tenant"}})
    site.create(head | {"kind": "Role", "rules": [*viewer["rules"], workloads]})
    subjects = [{"kind": "ServiceAccount", "name": "tenant", "namespace": site.namespace}]
    site.create(head | {"kind": "RoleBinding", "roleRef": {"kind": "Role", "name": "tenant"}, "subjects": subjects})
    path = apart.operators.login_of(site.namespace, "tenant")

    def run(command: str, *words: str) -> str:
        words = (*words, "-n", site.namespace, "--kubeconfig", str(path), "-o", "wide")
        if command == "dra":
            return dra(*words).out
        line = [program("kubectl"), *words, "--cache-dir", str(tmp_path)]
        return " ".join(subprocess.run(line, capture_output=True, text=True, check=True).stdout.split())

    return run


def gang(name: str, **spec: object) -> dict:
    annotations = {"kai.scheduler/batch-min-member": "2"}
    return merged(manifests.workload("Job", name, 2, **GPU, **spec), {"metadata": {"annotations": annotations}})


def wait_bound(site: World, initials: str) -> None:
    site.mirror.until(lambda: "".join(name[0] for name in site.bound_pods()) == initials, f"the pods {initials}")


def histories(site: World) -> dict[str, list[dict]]:
    records = site.api.items(RECORDS, namespace=site.namespace)
    return {one["spec"]["job"]["name"]: one["status"]["history"] for one in records if one.get("status")}


def test_every_kind_of_workload_keeps_why_and_for_whom_it_was_evicted(site, operator, tenant):
    site.gpu_node("n1", 5)
    site.gpu_template(site.gpu_class())
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 500}
    operator.wait_seen(site.create(high))
    site.create(gang("gang"))
    site.create(manifests.workload("Job", "job", 1, **GPU))
    site.create(manifests.workload("Deployment", "deploy", 1, **GPU))
    site.create(manifests.pod("bare", **GPU))
    wait_bound(site, "bdggj")

    site.create(manifests.workload("Job", "urgent", 5, **GPU, priorityClassName="high"))
    wait_bound(site, "uuuuu")
    wait_until(lambda: sum(len(one[0]["pods"]) for one in histories(site).values()) == 5, "the histories")
    records = partial(site.api.items, RECORDS, namespace=site.namespace)
    wait_until(lambda: sum("evictedFor" in one["spec"] for one in records()) == 3, "the back-offs")
    before = histories(site)
    operator.kill()
    for event in site.api.items("v1/events", namespace=site.namespace):
        site.remove("v1/events", event["metadata"]["name"])
    operator.run()

    listed, whom = tenant("kubectl", "get", "evictionrecords"), f"Job {site.namespace}/urgent"
    assert listed.count(f"Preempt {whom}") == len(records()) == 4
    for kind, name in (("Job", "gang"), ("Job", "job"), ("Deployment", "deploy"), ("Pod", "bare")):
        assert f" {kind} {name} " in listed
        assert f"for {whom} (Preempt): A job of higher priority" in tenant("dra", "explain", kind, name)
    assert histories(site) == before


def test_a_drain_is_named_and_an_eviction_before_the_last_start_is_not_blamed(site, operator, tenant):
    node = site.gpu_node("n1", 2)
    site.gpu_template(site.gpu_class())
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 500}
    operator.wait_seen(site.create(high))
    site.create(gang("gang"))
    wait_bound(site, "gg")
    site.create(manifests.pod("urgent", **GPU, priorityClassName="high"))
    wait_bound(site, "u")
    site.remove(PODS, "urgent")
    wait_until(lambda: histories(site).get("gang", [{}])[0].get("resumedAt"), "the next start", seconds=120)
    wait_bound(site, "gg")

    operator.wait_seen(site.api.patch(path_of("v1/nodes", node), {"spec": {"unschedulable": True}}))
    for name in site.bound_pods():
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        site.api.request("POST", f"{path_of(PODS, name, namespace=site.namespace)}/eviction", eviction)
    wait_until(lambda: [len(one["pods"]) for one in histories(site)["gang"]] == [2, 2], "the drain")

    assert f"Node {node} was cordoned and drained." in tenant("kubectl", "get", "evictionrecords")
    wait_until(lambda: "no pods" in tenant("dra", "explain", "job/gang"), "the pods to go")
    cause, drain, earlier = " ".join(tenant("dra", "explain", "job/gang").split()).split("Evicted ")
    assert f"because it was evicted by the drain of node {node}; its pods return" in cause
    assert ("(NodeDrained)" in drain, "ran again" in drain) == (True, False)
    assert ("/urgent (Preempt)" in earlier, "ran again" in earlier) == (True, True)
    assert "by the drain" in tenant("dra", "jobs", "--state", "waiting")
