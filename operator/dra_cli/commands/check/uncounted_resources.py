"""Finds the unknown accelerators of device plugins, which pass every quota and limit of the Queues."""

from collections.abc import Iterable

from dra_scheduling.basics.refusals import in_short
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.resource_names import DEVICE_RESOURCES, IMPLICIT_PREFIX
from dra_scheduling.jobs.opt_in_terms import OptInTerms
from dra_scheduling.queues.amounts import GPU, INFINITE

SHOWN = 5
ACCELERATORS = OptInTerms(resources=tuple(one for one in DEVICE_RESOURCES if one not in {"nvidia.com/*", "amd.com/*"}))
"""These two makers also name their network cards so."""
_OTHER_WAYS = frozenset({"aws.amazon.com/neuroncore", "aws.amazon.com/neurondevice"})
"""A pod asks for these in place of the counted name, not beside it."""


def bounded_queues(cluster: Cluster) -> list[str]:
    """Return the Queues that have a quota or a limit of GPUs, by name."""
    terms = {name: cluster.queues.terms(name).allowance(GPU) for name in sorted(cluster.queues.objects)}
    return [name for name, one in terms.items() if 0 < one.quota < INFINITE or 0 < one.limit < INFINITE]


def uncounted_text(cluster: Cluster, resource_sets: Iterable[frozenset[str]]) -> tuple[str, str] | None:
    """Return the fault and its remedy, if no queue counts some accelerators. Each set is of one node or pod.

    Beside a name that is counted, others are taken for its memory or its cores. A DeviceClass has its own finding.
    """
    resources = cluster.charges.measure().resources

    def is_counted(name: str) -> bool:
        return any(counts_for(resource, name) for resource in resources)

    names = {
        name
        for some in (resource_sets if bounded_queues(cluster) else ())
        for name in (some & _OTHER_WAYS if any(map(is_counted, some)) else some)
        if not is_counted(name)
        if ACCELERATORS.is_device(name) and not name.startswith(IMPLICIT_PREFIX) and not cluster.classes.serving(name)
    }
    if not names:
        return None
    listed = in_short(sorted(names), SHOWN)
    return f"no queue counts {listed}, so no quota or limit holds there", f"add {listed} to DRA_GPU (--gpu)"
