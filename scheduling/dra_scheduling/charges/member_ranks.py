"""Ranks the members of a job by the devices that they were given.

A pod does not tell what its claims hold. If any claim counted as much as a GPU, a tenant could add a member with a
network device to a gang, and the gang would have that member's run limit, grant or immunity.
"""

from dra_scheduling.charges.device_measure import DeviceMeasure, alternatives_of
from dra_scheduling.extended_resources.resource_names import DeviceRank, device_rank, requested_names
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.claim_book import ClaimBook


class MemberRanks:
    """What counts as `gpu` outranks every other device."""

    def __init__(self, claims: ClaimBook, gpu: DeviceResource, known: tuple[str, ...]) -> None:
        self._claims, self._measure, self._known = claims, DeviceMeasure((gpu,)), known

    def of(self, pod: Pod) -> DeviceRank:
        """Return the pod's rank."""
        names = list(requested_names(pod))
        if any("/" in name and self._measure.counting(resource_name=name) for name in names):
            return DeviceRank.GPU
        if pod.spec.resource_claims and any(self._has_gpu(key, pod) for key in claim_keys(pod).values()):
            return DeviceRank.GPU
        return device_rank(pod, self._known, names)

    def _has_gpu(self, key: ObjectKey, pod: Pod) -> bool:
        """Whether the claim holds a GPU, or could get one. Nobody allocates it for a pod that is on a node already."""
        if (claim := self._claims.get(key)) is None:
            return False
        ways = dict(way for one in claim.spec.devices.requests for way in alternatives_of(one))
        if (allocation := self._claims.held_allocation(key)) is not None:
            taken = {one.request for one in allocation.devices.results if not one.admin_access}
            ways = {name: way for name, way in ways.items() if name in taken}
        elif pod.spec.node_name:
            return False
        return any(self._measure.counting(way.device_class_name) for way in ways.values())
