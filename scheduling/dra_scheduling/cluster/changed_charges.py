"""Tells whose quotas and limits mean something else once a scheduler of 0.31 or earlier is upgraded."""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.charges.capacity import criteria_of, devices_for
from dra_scheduling.charges.device_measure import counts_for, fraction_of, unit_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU, FORMER_GPU, gpu_named
from dra_scheduling.charges.recounts import Recount
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.queues.amounts import GPU, INFINITE, DeviceResource


class ChangedCharges(NamedTuple):
    """The Queues whose figures were `in_slices` of MIG, and those that are `newly_charged` for the `accelerators`."""

    in_slices: list[str]
    newly_charged: list[str]
    accelerators: list[str]


def changed_charges(cluster: Cluster, setting: str = "") -> ChangedCharges:
    """Return what changes, where the earlier scheduler has this `DRA_GPU`; an empty one stands for its default."""
    before = replace(gpu_named(setting), sizes_partitions=False) if setting else FORMER_GPU
    after = DEFAULT_GPU if before == FORMER_GPU else replace(before, sizes_partitions=True)
    offered = {name for names in cluster.offers for name in names}
    accelerators = {name for name in offered if counts_for(after, name) and not counts_for(before, name)}
    accelerators.update(name for name in cluster.classes.classes if after.lists_class(name) > before.lists_class(name))
    is_resized = any(counts_for(before, name) and unit_of(before, name) != unit_of(after, name) for name in offered)
    bounded = set(_bounded_queues(cluster))
    users = set(_charged_more(cluster, before, after)) if accelerators else set()
    return ChangedCharges(
        sorted(bounded) if is_resized or _has_resized_devices(cluster, before, after) else [],
        sorted(bounded | users) if accelerators else [],
        sorted(accelerators),
    )


def _bounded_queues(cluster: Cluster) -> Iterator[str]:
    tree = cluster.queues
    for name in tree.objects:
        allowances = (tree.stated_terms(name).allowance(one) for one in (GPU, *tree.models.of_gpu))
        if any(0 < one.quota < INFINITE or 0 < one.limit < INFINITE for one in allowances):
            yield name


def _charged_more(cluster: Cluster, before: DeviceResource, after: DeviceResource) -> Iterator[str]:
    """Yield the Queue of each running pod that has accelerators for free."""
    recount = Recount(cluster.charges.sources, before, after)
    for pod in cluster.placements.pods.values():
        if recount.change_of(pod) > 0 and (queue := cluster.jobs.job_of(pod).charged_queue) in cluster.queues.objects:
            yield queue


def _has_resized_devices(cluster: Cluster, before: DeviceResource, after: DeviceResource) -> bool:
    criteria = list(criteria_of(before, cluster.classes))
    views = {view for state in cluster.nodes.values() for view in cluster.pools.on_node(state.place)}
    return any(
        len({fraction_of(gpu, device, view.key.driver, {}, view.pool.totals) for gpu in (before, after)}) > 1
        for view in views
        for device in devices_for(criteria, view)
    )
