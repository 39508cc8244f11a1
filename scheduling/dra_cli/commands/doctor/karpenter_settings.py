"""Finds a running Karpenter, and reads from its Deployment whether it plans for claims."""

from collections.abc import Mapping, Sequence

import msgspec

from dra_cli.commands.doctor.installation import is_ours, variables_of
from dra_cli.commands.doctor.leader_checks import live_holder
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_kube.api import Json

KARPENTER_LEASE = "karpenter-leader-election"
IGNORE_DRA = "IGNORE_DRA_REQUESTS"
FLAG = "ignore-dra-requests"
# Go's ParseBool. Karpenter takes the default for a value that it cannot read.
FALSE = frozenset({"0", "f", "F", "false", "False", "FALSE"})


class RunningKarpenter(msgspec.Struct, frozen=True):
    """`sign` shows that it runs, and `origin` says in words where `ignores_claims` comes from."""

    sign: str
    ignores_claims: bool = True
    origin: str = f"its settings cannot be seen, {IGNORE_DRA} is true by default"

    @classmethod
    def of(cls, sign: str, variables: Mapping[str, str], words: Sequence[str]) -> "RunningKarpenter":
        """Return the Karpenter with these variables and arguments; the last flag wins over the variable."""
        for word in reversed(words):
            name, _, value = word.lstrip("-").partition("=")
            if word.startswith("-") and name == FLAG:
                return cls(sign, value != "false", f"it has the flag {word}")
        if value := variables.get(IGNORE_DRA, ""):
            return cls(sign, value not in FALSE, f"it has {IGNORE_DRA}={value}")
        return cls(sign, ignores_claims=True, origin=f"{IGNORE_DRA} is true by default")


async def running_karpenter(cluster: ExaminedCluster) -> RunningKarpenter | None:
    """Return Karpenter by its chart's Deployment, or by its Lease where it runs elsewhere."""
    for one in await cluster.items("/apis/apps/v1/deployments"):
        meta = one["metadata"]
        names = {meta["name"], (meta.get("labels") or {}).get("app.kubernetes.io/name")}
        if "karpenter" in names and one["spec"].get("replicas", 1) and not is_ours(one):
            return await _of_deployment(cluster, one)
    path = "/apis/coordination.k8s.io/v1/leases"
    for one in await cluster.items(path, fieldSelector=f"metadata.name={KARPENTER_LEASE}"):
        if await live_holder(cluster, one["metadata"]["namespace"], KARPENTER_LEASE):
            return RunningKarpenter(f"Lease {one['metadata']['namespace']}/{KARPENTER_LEASE}")
    return None


async def _of_deployment(cluster: ExaminedCluster, deployment: Json) -> RunningKarpenter:
    meta, containers = deployment["metadata"], deployment["spec"]["template"]["spec"]["containers"]
    container = next((one for one in containers if one["name"] == "controller"), containers[0])
    return RunningKarpenter.of(
        f"Deployment {meta['namespace']}/{meta['name']}",
        await variables_of(cluster, meta["namespace"], container),
        (*container.get("command", ()), *container.get("args", ())),
    )
