"""Whether the quotas fit the cluster, which is the premise of their guarantee.

Both figures are the scheduler's: what the written quotas take, as for the remainder, and the capacity by which it finds
the cause `QuotasExceedCluster` for a job that waits. An unlimited quota is no amount, and shows only in that cause.
"""

from collections.abc import Iterator

from dra_cli.commands.doctor.device_checks import state_of
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.shard_checks import shards_of
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_reports.text.blocks import some_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import figure
from dra_scheduling.queues.quota_waits import QuotaWaitCause

CAUSE = QuotaWaitCause.QUOTAS_EXCEED_CLUSTER
KINDS: tuple[type, ...] = (DeviceClass, DeviceTaintRule, ResourceSlice, Node, NodePool, Queue)
AUTOSCALER = "cluster-autoscaler"
AUTOSCALER_STATUS = f"/api/v1/namespaces/kube-system/configmaps/{AUTOSCALER}-status"
"""It shows an autoscaler that a cloud runs out of sight."""
IF_IT_GROWS = f"see that so much can be launched, or else {CAUSE.remedy}"


async def check_capacity(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the quotas that exceed the cluster or their shard, as notes where it can grow; none before installing."""
    if not installation.is_expected or not cluster.objects(Queue):
        return []
    found: list[Diagnosis] = []
    autoscaler: str | None = None
    for shard in await shards_of(cluster, installation) or (None,):
        state = cluster.derived(state_of, (installation, shard, tuple(filter(cluster.objects, KINDS))))
        for excess in _excesses(state, f"shard {shard.name}" if shard else "the cluster"):
            pools = sorted(one.name for one in state.inventory.templates())
            if not pools and autoscaler is None:
                autoscaler = await _autoscaler(cluster)
            if source := f"NodePool {some_of(pools)}" if pools else autoscaler:
                found.append(Diagnosis(Health.NOTE, f"{excess}; {source} may add nodes", IF_IT_GROWS))
            else:
                message = f"{excess}, so not all of them are guaranteed ({CAUSE.value})"
                found.append(Diagnosis(Health.WARNING, message, CAUSE.remedy))
    return found


def _excesses(state: Cluster, whole: str) -> Iterator[str]:
    for name, written, present in state.queues.remainder.overbooked(state.charges.total()):
        yield f"the {name} quotas add up to {figure(name, written)}, but {whole} has {figure(name, present)}"


async def _autoscaler(cluster: ExaminedCluster) -> str:
    """Return the name of the autoscaler; empty if none is seen to run."""
    running = (one for one in await cluster.items("/apis/apps/v1/deployments") if one["spec"].get("replicas", 1))
    is_deployed = any(AUTOSCALER in one["metadata"]["name"] for one in running)
    return AUTOSCALER if is_deployed or await cluster.find(AUTOSCALER_STATUS) is not None else ""
