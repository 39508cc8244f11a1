"""A user who has the role `view` in one namespace, on the real API server."""

import json
from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_cases.command import Ended, dra
from dra_controlplane.client import ApiClient, Json
from dra_controlplane.server import ControlPlane
from dra_controlplane.waiting import wait_until

RBAC = "rbac.authorization.k8s.io"
GROUP, QUEUE = "scheduling.run.ai/v2alpha2", "scheduling.run.ai/v2"

WHY = {"status": "False", "reason": "OverLimit", "message": "the queue has 8 of 8 GPUs"}


class Tenant:
    def __init__(self, plane: ControlPlane, namespace: str) -> None:
        self.namespace = namespace
        self._api = plane.client()
        self._kubeconfig = plane.kubeconfig_for_user(namespace)
        self._kubeconfig.write_text(
            self._kubeconfig.read_text().replace("    user: local", f"    user: local\n    namespace: {namespace}")
        )

    def dra(self, *words: str) -> Ended:
        return dra(*words, "--kubeconfig", str(self._kubeconfig))

    def create(self, body: Json, status: Json | None = None, **metadata: object) -> None:
        namespace = None if body["kind"] in {"Queue", "ClusterRoleBinding"} else self.namespace
        made = self._api.create({**body, "metadata": {**body["metadata"], **metadata}}, namespace=namespace)
        if status:
            self._api.put({**made, "status": status}, subresource="status")

    def grant(self, kind: str, role: str, group: str, resource: str) -> None:
        self.create(
            {
                "apiVersion": f"{RBAC}/v1",
                "kind": kind,
                "metadata": {"name": self.namespace},
                "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
                "subjects": [{"apiGroup": RBAC, "kind": "User", "name": self.namespace}],
            }
        )
        asked = {"verb": "list", "group": group, "resource": resource, "namespace": self.namespace}
        spec = {"user": self.namespace, "resourceAttributes": asked}
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": spec}
        path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        wait_until(lambda: self._api.request("POST", path, review)["status"]["allowed"], f"the right to {resource}")


@pytest.fixture
def tenant(control_plane: ControlPlane, api: ApiClient, namespace: str, nobody_else: None) -> Iterator[Tenant]:
    tenant = Tenant(control_plane, namespace)
    # The controller that fills the role `view` does not run here.
    parts = api.items(f"{RBAC}/v1/clusterroles", selectors={"labelSelector": f"{RBAC}/aggregate-to-view=true"})
    rules = [rule for part in parts for rule in part["rules"]]
    api.apply({"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "filled-view"}, "rules": rules})
    tenant.grant("RoleBinding", "filled-view", "scheduling.run.ai", "podgroups")
    tenant.create(manifests.claim("mine", manifests.request("gpu", "gpus")))
    topology = {"topology": "hidden", "requiredTopologyLevel": "rack"}
    spec = {"minMember": 1, "queue": namespace, "priorityClassName": "hidden", "topologyConstraint": topology}
    tenant.create({"apiVersion": GROUP, "kind": "PodGroup", "metadata": {"name": "train"}, "spec": spec})
    pod = manifests.pod("worker")
    tenant.create(pod, {"conditions": [{"type": "PodScheduled", **WHY}]}, annotations={"pod-group-name": "train"})
    yield tenant
    for resource in (f"{RBAC}/v1/clusterrolebindings", f"{QUEUE}/queues"):
        if api.find(resource, namespace):
            api.delete(resource, namespace)


def test_claims_are_those_of_the_namespace(tenant: Tenant) -> None:
    named, implied = tenant.dra("claims", "-n", tenant.namespace), tenant.dra("claims")

    assert [one["claim"] for one in json.loads(named.out)] == [f"{tenant.namespace}/mine"]
    assert (named.err, implied.out) == ("", named.out)
    assert implied.err.startswith(f"You see namespace {tenant.namespace} only")


def test_what_is_asked_for_and_forbidden_is_an_error(tenant: Tenant) -> None:
    for words in ("claims -A", "claims -n default", "gangs -n default", "explain pod default/p", "devices", "dump"):
        ended = tenant.dra(*words.split())
        assert (words, ended.code, ended.out, "is forbidden" in ended.err) == (words, 2, "", True)


def test_gangs_and_pods_say_what_the_scheduler_wrote(tenant: Tenant) -> None:
    listed = tenant.dra("gangs")
    (gang,) = json.loads(listed.out)
    assert (gang["status"], gang["message"], gang["pending"]) == (WHY["reason"], WHY["message"], 1)
    assert (gang["position"], gang["priority"]) == (None, None)
    (line,) = listed.problems
    assert line.startswith(f"You see namespace {tenant.namespace} only")

    for subject in ("pod/worker", "podgroup/train"):
        told = json.loads(tenant.dra("explain", subject).out)
        assert (told["outcome"], told["partial"], told["nodes"]) == ("pending", True, [])
        assert told["condition"] == {"reason": WHY["reason"], "message": WHY["message"]}
    for words in ("explain pod worker", "gangs"):
        assert WHY["message"] in tenant.dra(*words.split(), "-o", "table").out


def test_the_place_in_line_is_that_in_the_status_of_the_group(tenant: Tenant) -> None:
    line = {"position": 7, "expectedStart": "2099-01-01T00:00:00Z", "reservedNodes": ["n1"]}
    tenant.create({"apiVersion": GROUP, "kind": "PodGroup", "metadata": {"name": "told"}, "spec": {}}, {"line": line})
    tenant.create(manifests.pod("member"), {}, annotations={"pod-group-name": "told"})

    (gang,) = json.loads(tenant.dra("gangs", "told").out)

    assert line.items() <= gang.items()
    assert line.items() <= json.loads(tenant.dra("explain", "pod/member").out)["line"].items()


def test_queues_have_the_amounts_of_their_status(tenant: Tenant) -> None:
    name = tenant.namespace
    waiting = [{"job": f"PodGroup {name}/train", "pods": 1}]
    assert [(one["name"], one["waiting"]) for one in json.loads(tenant.dra("queues").out)] == [(name, waiting)]
    assert "dra-queue-reader" in tenant.dra("queues", "-o", "table").out

    status = {"allocated": {"gpu": "8"}, "requested": {"gpu": "9"}, "fairShare": {"gpu": "6"}}
    spec = {"resources": {"gpu": {"quota": 4, "limit": 8}}}
    tenant.create({"apiVersion": QUEUE, "kind": "Queue", "metadata": {"name": name}, "spec": spec}, status)
    tenant.grant("ClusterRoleBinding", "dra-queue-reader", "scheduling.run.ai", "queues")
    (queue,) = json.loads(tenant.dra("queues", name).out)

    assert (queue["deserved"]["gpu"], queue["limit"]["gpu"], queue["waiting"]) == ("4", "8", waiting)
    assert {key: {"gpu": queue[key]["gpu"]} for key in status} == status
    assert [one["position"] for one in queue["line"]] == [None]


def test_a_refusal_names_the_role_that_is_needed(control_plane: ControlPlane, namespace: str) -> None:
    tenant = Tenant(control_plane, namespace)
    assert "that needs the role view there" in tenant.dra("claims").err
    tenant.grant("RoleBinding", "system:aggregate-to-view", "", "pods")

    assert tenant.dra("claims").code == 0
    for command, kind in (("usage", "queueviews"), ("gangs", "podgroups")):
        refused = f"cluster: listing the {kind} of namespace {namespace} is forbidden to you"
        assert tenant.dra(command).problems == [f"{refused}; that needs the role dra-viewer there"]
