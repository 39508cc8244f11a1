"""The GPUs of which the members of a gang have shares. NCCL refuses two ranks on one GPU.

Members share a GPU only if the gang fits in no other way: nobody is evicted and no node is created to part them. MIG
partitions are not parted.
"""

from collections.abc import Iterable, Iterator, Sequence

from dra_scheduling.charges.device_measure import alternatives_of, counts_for
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.resource_names import implicit_name
from dra_scheduling.jobs.job import Job
from dra_scheduling.model.claims import AllocationResult, DeviceRequest
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.state.assignments import Assignment

Share = tuple[DeviceID, str]
"""A GPU and the ID of a share of it. Members that use one claim have the same share."""


def gpu_shares(cluster: Cluster, placed: Assignment) -> set[Share]:
    """Return the shares of GPUs that the assignment gives to its pod."""
    found = set[Share]()
    for entry, key in zip(placed.claims, placed.claim_keys, strict=True):
        if (claim := cluster.claims.get(key)) is not None:
            found.update(_shares(cluster, claim.spec.devices.requests, entry.allocation))
    if placed.extended is not None:
        found.update(_shares(cluster, placed.extended.device_requests, placed.extended.allocation))
    return found


def shares_of_other_members(cluster: Cluster, job: Job, placed: Iterable[Assignment]) -> set[Share]:
    """Return the shares of GPUs that the job's other members have, or are about to get."""
    found, new, book = set[Share](), {one.pod.key for one in placed}, cluster.claims
    for pod in cluster.jobs.members(job):
        if pod.key in new or pod.is_finished or pod.metadata.is_deleting:
            continue
        for claim in book.of_pod(pod):
            if allocation := claim.status.allocation or book.intended_allocation(claim.key):
                found.update(_shares(cluster, claim.spec.devices.requests, allocation))
    return found


def meet_on_a_gpu(members: Iterable[set[Share]], others: set[Share]) -> bool:
    """Whether one of the members gets a new share of a GPU that an earlier one, or one of the others, uses."""
    seen, gpus = set(others), {gpu for gpu, _ in others}
    for own in members:
        new = {gpu for gpu, _ in own - seen}
        if new & gpus:
            return True
        seen |= own
        gpus |= new
    return False


def _shares(cluster: Cluster, requests: Sequence[DeviceRequest], allocation: AllocationResult) -> Iterator[Share]:
    for result in allocation.devices.results:
        if result.share_id and not result.admin_access:
            asked = dict(one for request in requests for one in alternatives_of(request)).get(result.request)
            if asked is not None and counts_for(cluster.charges.gpu, implicit_name(asked.device_class_name)):
                yield result.device_id, result.share_id
