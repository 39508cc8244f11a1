"""Finds the clusters in which Queues are charged the same for partitions of different sizes."""

from msgspec.structs import replace

from dra_scheduling.charges.capacity import criteria_of, devices_for
from dra_scheduling.charges.device_measure import ONE_DEVICE, counts_for, fraction_of
from dra_scheduling.charges.gpu_setting import gpu_text
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.metadata.fractions import WHOLE_GPU
from dra_scheduling.queues.amounts import GPU

COUNTER = "memory"
UNEQUAL_PARTITIONS = "a MIG device counts as 1 gpu whatever its size, so equal Queues get unequal parts of the cards"


def sharing_queues(cluster: Cluster) -> list[str]:
    """Return the leaves that may use GPUs, by name."""
    tree = cluster.queues
    return sorted(one for one in tree.objects if not tree.children(one) and tree.terms(one).allowance(GPU).limit)


def counter_advice(cluster: Cluster) -> str:
    """Return how to charge partitions by their size; empty if that is done, needless or impossible.

    Only a shared counter has the size of the card. A device plugin publishes none, nor does static MIG.
    """
    gpu = cluster.charges.gpu
    if any(one.counter for one in (gpu, *cluster.queues.device_resources.values())) or not sharing_queues(cluster)[1:]:
        return ""
    by_size, criteria = replace(gpu, counter=COUNTER), list(criteria_of(gpu, cluster.classes))
    views = {view for state in cluster.nodes.values() for view in cluster.pools.on_node(state.place)}
    sizes = {
        fraction_of(by_size, device, view.key[0], {}, view.pool.totals)
        for view in views
        for device in devices_for(criteria, view)
    }
    if counts_for(gpu, WHOLE_GPU) and any(WHOLE_GPU in names for names in cluster.offers):
        sizes.add(ONE_DEVICE)
    advice = f"add counter={COUNTER} to DRA_GPU (--gpu), and write quotas and limits in cards: {gpu_text(by_size)}"
    return advice if len(sizes) > 1 else ""
