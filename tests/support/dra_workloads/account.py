"""The login of the workloads' controllers. The policy for tenants would exempt an administrator."""

from pathlib import Path

from dra_controlplane.server import ControlPlane

RBAC = "rbac.authorization.k8s.io"
GROUPS = (
    *("", "admissionregistration.k8s.io", "apiextensions.k8s.io", "apps", "autoscaling", "autoscaling.x-k8s.io"),
    *("batch", "coordination.k8s.io", "discovery.k8s.io", "events.k8s.io", "flowcontrol.apiserver.k8s.io"),
    *("networking.k8s.io", "node.k8s.io", "policy", RBAC, "resource.k8s.io", "scheduling.k8s.io"),
    *("jobset.x-k8s.io", "kubeflow.org", "kueue.x-k8s.io", "leaderworkerset.x-k8s.io", "ray.io"),
    "disaggregatedset.x-k8s.io",
)


def controller_login(plane: ControlPlane, user: str) -> Path:
    """A kubeconfig of a user who may write what such controllers do, and no Queue."""
    api, head = plane.client(), {"apiVersion": f"{RBAC}/v1", "metadata": {"name": user}}
    api.apply(head | {"kind": "ClusterRole", "rules": [{"apiGroups": GROUPS, "resources": ["*"], "verbs": ["*"]}]})
    role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": user}
    api.apply(head | {"kind": "ClusterRoleBinding", "roleRef": role, "subjects": [{"kind": "User", "name": user}]})
    return plane.kubeconfig_for_user(user)
