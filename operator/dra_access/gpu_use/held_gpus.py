"""The GPUs that running pods hold, through a device plugin or through claims."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import NamedTuple

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.devices.mig_profiles import MIG_RESOURCE
from dra_scheduling.devices.pool_shares import PARENT, UUID
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.amounts import DeviceResource

ClaimLookup = Callable[[ObjectKey], ResourceClaim | None]


class GpuHolder(NamedTuple):
    """A running pod with GPUs, partitions or shares."""

    pod: Pod
    of_plugin: int
    """How many it has of a device plugin, which does not say which."""
    devices: Mapping[DeviceID, str]
    """Those of its claims, each with its UUID if it is a whole card or a share of one."""
    has_only_partitions: bool = False
    unknown_claims: tuple[str, ...] = ()

    @property
    def total(self) -> int:
        """How many must report."""
        return self.of_plugin + len(self.devices)


def gpu_holders(
    pods: Iterable[Pod], claim_of: ClaimLookup, slices: Iterable[ResourceSlice], gpu: DeviceResource = DEFAULT_GPU
) -> list[GpuHolder]:
    """Return the running pods that hold GPUs, or may do so by a claim that is not known."""
    uuids, partitions = _published(slices)
    holders = []
    for pod in pods:
        if pod.status.phase != "Running":
            continue
        keys, served = set(claim_keys(pod).values()), set[str]()
        if (special := pod.status.extended_resource_claim_status) and special.resource_claim_name:
            keys.add(ObjectKey(pod.metadata.namespace, special.resource_claim_name))
            served = {one.resource_name for one in special.request_mappings}
        claims = {key.name: claim_of(key) for key in sorted(keys)}
        unknown = tuple(name for name, one in claims.items() if one is None or one.status.allocation is None)
        devices = {one: uuids.get(one, "") for claim in claims.values() if claim for one in _gpus_of(claim, gpu)}
        asked = {name: count for name, count in pod_requests(pod).items() if name not in served and gpu.lists(name)}
        if asked or devices or unknown:
            is_mig = all(name.startswith(MIG_RESOURCE) for name in asked) and partitions.issuperset(devices)
            holders.append(GpuHolder(pod, sum(asked.values()), devices, is_mig, unknown))
    return holders


def _published(slices: Iterable[ResourceSlice]) -> tuple[dict[DeviceID, str], set[DeviceID]]:
    """Return the UUIDs of whole cards, and the partitions."""
    uuids, partitions = {}, set()
    for spec in sorted((one.spec for one in slices), key=lambda one: one.pool.generation):
        for device in spec.devices:
            key = DeviceID(spec.driver, spec.pool.name, device.name)
            named = {name.rpartition("/")[2]: one.string for name, one in device.attributes.items()}
            if PARENT in named:
                partitions.add(key)
            elif (uuid := named.get(UUID)) and uuid.startswith("GPU-"):
                uuids[key] = uuid
    return uuids, partitions


def _gpus_of(claim: ResourceClaim, gpu: DeviceResource) -> Iterator[DeviceID]:
    classes = {}
    for request in claim.spec.devices.requests:
        classes[request.name] = request.exactly.device_class_name if request.exactly else ""
        classes.update({f"{request.name}/{one.name}": one.device_class_name for one in request.first_available})
    for one in claim.status.allocation.devices.results if claim.status.allocation else ():
        # A driver is named as its main class, so this finds its GPUs under an administrator's own classes too.
        if not one.admin_access and (gpu.lists_class(one.driver) or gpu.lists_class(classes.get(one.request, ""))):
            yield one.device_id
