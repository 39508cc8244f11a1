"""The server in memory as `dra` sees it, with the rights of an administrator or of a user of one namespace."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from http import HTTPStatus
from typing import Any
from unittest.mock import patch
from urllib.parse import urlencode

from dra_apiserver.object_store import copied
from dra_apiserver.server import MemoryServer
from dra_cli.sources.live_cluster import LiveCluster
from dra_cluster.virtual.rights import Rights
from dra_controlplane.installation import BASE, resources
from dra_kube.api import Json

READ = ["get", "list", "watch"]
KUBERNETES_EDIT = {
    "": "pods services replicationcontrollers persistentvolumeclaims events resourcequotas limitranges",
    "apps": "replicasets statefulsets deployments daemonsets",
    "batch": "jobs cronjobs",
    "policy": "poddisruptionbudgets",
    "resource.k8s.io": "resourceclaims resourceclaimtemplates",
    "scheduling.k8s.io": "workloads podgroups compositepodgroups",
}
"""What Kubernetes' own part of the role may read of the kinds that `dra` knows, by group."""
AGGREGATED = frozenset(f"rbac.authorization.k8s.io/aggregate-to-{role}" for role in ("view", "edit"))


def editor_of(namespace: str) -> Rights:
    """Return what a RoleBinding to the role `edit` lets a user read."""
    own = {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"], "resourceNames": [namespace]}
    return Rights([("", own), *((namespace, rule) for rule in _edit_rules())])


@cache
def _edit_rules() -> list[Json]:
    shipped = (one for one in resources(BASE) if AGGREGATED.intersection(one["metadata"].get("labels", ())))
    return [
        *(
            {"apiGroups": [group], "resources": kinds.split(), "verbs": READ}
            for group, kinds in KUBERNETES_EDIT.items()
        ),
        *(rule for role in shipped for rule in role["rules"]),
    ]


class UsersCluster(LiveCluster):
    """Without `rights` everything may be read. It has no connection, so it lists and does not watch."""

    def __init__(self, server: MemoryServer, namespace: str, rights: Rights | None) -> None:
        self._memory, self._rights = server, rights
        self.server, self.namespace = "memory", namespace
        self.skipped, self.unseen, self.narrowed = [], {}, {}

    def request(self, method: str, path: str, body: object = None, **parameters: object) -> tuple[int, Any]:
        if self._rights and path != "/version" and not self._rights.allow(method, path):
            return HTTPStatus.FORBIDDEN, {"message": f"{path} is forbidden"}
        status, answer = self._memory.handle(method, f"{path}?{urlencode(parameters)}".rstrip("?"))
        return status, copied(answer)


@contextmanager
def logged_in(server: MemoryServer, namespace: str, rights: Rights | None) -> Iterator[None]:
    """Let commands find this server, and a scheduler that runs: the operator that was played holds no Lease."""
    with (
        patch("dra_cli.sources.live_cluster.LiveCluster", lambda *_: UsersCluster(server, namespace, rights)),
        patch("dra_cli.sources.leases.finds_scheduler", return_value=True),
    ):
        yield
