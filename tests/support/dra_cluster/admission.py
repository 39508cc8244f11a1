"""Admission policies that refuse the Binding or the Eviction of one pod."""

from collections.abc import Iterator
from contextlib import contextmanager

from dra_cluster.world import World
from dra_controlplane.client import ApiError, Json
from dra_controlplane.waiting import wait_until

ADMISSION = "admissionregistration.k8s.io/v1"
POLICIES = f"{ADMISSION}/validatingadmissionpolicies"
BINDINGS = f"{ADMISSION}/validatingadmissionpolicybindings"
REASON = "not this pod"
PROBES: Json = {
    "Binding": {"apiVersion": "v1", "target": {"kind": "Node", "name": "anywhere"}},
    "Eviction": {"apiVersion": "policy/v1"},
}


def policy(name: str, pod: str, kind: str, node: str = "") -> tuple[Json, Json]:
    """An admission policy that refuses that kind of request for a pod, or with a `node` every Binding to that."""
    allowed = f"object.target.name != '{node}'" if node else f"object.metadata.name != '{pod}'"
    operation = {
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["CREATE"],
        "resources": [f"pods/{kind.lower()}"],
    }
    spec = {
        "matchConstraints": {"resourceRules": [operation]},
        "validations": [{"expression": allowed, "message": REASON}],
    }
    binding = {"policyName": name, "validationActions": ["Deny"]}
    return (
        {"apiVersion": ADMISSION, "kind": "ValidatingAdmissionPolicy", "metadata": {"name": name}, "spec": spec},
        {
            "apiVersion": ADMISSION,
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": {"name": name},
            "spec": binding,
        },
    )


@contextmanager
def refused(world: World, pod: str, kind: str, node: str = "") -> Iterator[None]:
    """That kind of request is refused for a pod of that name, or for the node, while the block lasts."""
    name = world.named("policy")
    for body in policy(name, pod, kind, node):
        world.api.create(body)
    try:
        wait_until(lambda: is_refused(world, pod, kind, node), "the policy to be in force")
        yield
    finally:
        for resource in (BINDINGS, POLICIES):
            world.api.delete(resource, name)


def is_refused(world: World, pod: str, kind: str, node: str = "") -> bool:
    """Whether the server would refuse it."""
    body = {**PROBES[kind], "kind": kind, "metadata": {"name": pod}}
    body |= {"target": {"kind": "Node", "name": node}} if node else {}
    path = f"/api/v1/namespaces/{world.namespace}/pods/{pod}/{kind.lower()}?dryRun=All"
    try:
        world.api.request("POST", path, body)
    except ApiError as error:
        return REASON in error.message
    return False
