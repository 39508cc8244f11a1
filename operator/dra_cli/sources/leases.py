"""Who renews the operator's Leases in a live cluster."""

import asyncio
import time

from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.live_cluster import LiveCluster
from dra_kube.api import Json
from dra_operator.api.lease_terms import RETRY_PART, lease_name, leases_path
from dra_operator.settings import Role
from dra_scheduling.basics.times import seconds_of

LONGEST_WAIT_SECONDS = 5.0


def finds_scheduler(live: LiveCluster, shard: str) -> bool:
    """Return the answer of `has_scheduler` to a caller without an event loop."""
    return asyncio.run(has_scheduler(live, shard))


async def has_scheduler(live: LiveCluster, shard: str) -> bool:
    """Whether a scheduler of the whole cluster or of this shard may be at work, in any namespace. Raises `ApiError`."""
    cluster = ExaminedCluster(live)
    for name in map(lease_name, (Role.SCHEDULER, f"{Role.SCHEDULER}-{shard}")):
        for lease in await cluster.items("/apis/coordination.k8s.io/v1/leases", fields=f"metadata.name={name}"):
            if await live_holder(cluster, lease["metadata"]["namespace"], name):
                return True
    from dra_cli.sources.installation import installation_in  # noqa: PLC0415  a held Lease needs no more of the operator

    found = await installation_in(cluster, None, is_expected=True)
    is_unelected = any(one.ready and not one.settings.leader_elect for one in found.of_role(Role.SCHEDULER))
    return is_unelected or found.unreadable is not None or not found.local.leader_elect


async def live_holder(cluster: ExaminedCluster, namespace: str, name: str) -> str:
    """Return who holds a Lease and renews it; empty if nobody does."""
    path = f"{leases_path(namespace)}/{name}"
    spec: Json = (await cluster.find(path) or {}).get("spec") or {}
    holder, seconds = str(spec.get("holderIdentity") or ""), spec.get("leaseDurationSeconds") or 0
    if not holder or abs(time.time() - seconds_of(spec.get("renewTime") or "")) <= seconds:
        return holder
    # The holder's clock may differ from ours, so it gets the time to renew once more.
    await asyncio.sleep(min(2 * seconds * RETRY_PART, LONGEST_WAIT_SECONDS))
    later: Json = (await cluster.find(path) or {}).get("spec") or {}
    return str(later.get("holderIdentity") or "") if later != spec else ""
