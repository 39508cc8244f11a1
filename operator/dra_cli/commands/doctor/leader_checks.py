"""Whether each role has a replica that leads, by its Lease."""

import asyncio
from http import HTTPStatus

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_cli.sources.leases import live_holder
from dra_kube.errors import ApiError
from dra_operator.api.discovery import optional
from dra_operator.api.leader_election import has_work, leases_of_shards
from dra_operator.api.lease_terms import lease_name, leases_path
from dra_operator.settings import Role, Settings

WITHOUT = {
    Role.SCHEDULER: "no pod is scheduled",
    Role.BINDER: "no pod with devices is bound",
    Role.PODGROUPS: "the pods of JobSets and other gangs wait",
    Role.NODECLAIMS: "new nodes are not initialized or removed",
    Role.KWOK: "no kwok node is launched",
    Role.CLUSTER_API: "no Machine is made or removed",
}


async def check_leaders(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return who leads each role that has work; nothing before installing."""
    if not installation.is_expected:
        return []
    served = await optional(cluster)
    roles = (role for role in Role if role in Settings().roles or installation.of_role(role))
    working = [role for role in roles if has_work(role, installation.settings_of(role), served)]
    shards = {one.settings.shard for one in installation.of_role(Role.SCHEDULER)}
    shards |= await leading_shards(cluster, installation.settings_of(Role.SCHEDULER).namespace)
    leaders = [
        (role, shard) for role in working for shard in (sorted(shards) if role is Role.SCHEDULER and shards else [""])
    ]
    found = await asyncio.gather(*(_of_role(cluster, installation, *one) for one in leaders))
    return [*found, *await _in_other_namespaces(cluster)]


async def _in_other_namespaces(cluster: ExaminedCluster) -> list[Diagnosis]:
    """Return whether schedulers lead side by side, since each has its Lease in another namespace."""
    name = lease_name(Role.SCHEDULER)
    try:
        leases = await cluster.items("/apis/coordination.k8s.io/v1/leases", fields=f"metadata.name={name}")
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return []
    places = sorted(one["metadata"]["namespace"] for one in leases) if len(leases) > 1 else []
    live = [f"{holder} in {place}" for place in places if (holder := await live_holder(cluster, place, name))]
    message = f"{len(live)} schedulers act at once, with Leases in different namespaces: {', '.join(live)}"
    return [Diagnosis(Health.ERROR, message, "stop one, or give both the same DRA_NAMESPACE")] if len(live) > 1 else []


async def leading_shards(cluster: ExaminedCluster, namespace: str) -> set[str]:
    """Return the shards whose Lease is being renewed, with a Deployment or without."""
    try:
        leases = leases_of_shards(await cluster.items(leases_path(namespace)))
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return set()
    names = (one["metadata"]["name"] for one in leases.values())
    holders = await asyncio.gather(*(live_holder(cluster, namespace, name) for name in names))
    return {name for name, holder in zip(leases, holders, strict=True) if holder}


async def _of_role(cluster: ExaminedCluster, installation: Installation, role: Role, shard: str) -> Diagnosis:
    deployments = [one for one in installation.of_role(role) if one.settings.shard == shard]
    namespace, name = installation.settings_of(role).namespace, f"{role}-{shard}" if shard else role
    holder = await live_holder(cluster, namespace, lease_name(name))
    unelected = [one for one in deployments if not one.settings.leader_elect]
    active = [holder] * bool(holder) + [f"a pod of {one}" for one in unelected for _ in range(one.ready)]
    if len(active) > 1:
        message = f"{len(active)} replicas act as {name} at once, since {unelected[0]} holds no election"
        return Diagnosis(Health.ERROR, message, "set DRA_LEADER_ELECT=true")
    if active:
        return Diagnosis(Health.OK, f"{name} is led by {active[0]}")
    message = f"{name} has no live leader (Lease {namespace}/{lease_name(name)}), so {WITHOUT[role]}"
    message += f" in shard {shard}" if shard else ""
    if deployments:
        return Diagnosis(Health.ERROR, message, deployments[0].debug_hint)
    # A cluster without NodePools does without this role.
    status = Health.WARNING if role is Role.NODECLAIMS else Health.ERROR
    return Diagnosis(status, message, "install the role (`dra install`, or the chart), or run `dra-operator`")
