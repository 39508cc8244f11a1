"""Which resource names are extended resources or devices, and which pods ask for them."""

from collections.abc import Iterable, Iterator
from enum import IntEnum
from fnmatch import fnmatchcase
from functools import lru_cache

from dra_scheduling.basics.label_syntax import DNS_SUBDOMAIN, NAME_PART
from dra_scheduling.model.pods import Pod

IMPLICIT_PREFIX = "deviceclass.resource.kubernetes.io/"
NATIVE_DOMAIN = "kubernetes.io/"
QUOTA_PREFIX = "requests."
MAX_DOMAIN = 253 - len(QUOTA_PREFIX)
"""The quota name `requests.<name>` has to be a qualified name, too."""
DEVICE_RESOURCES = (
    "*/*gpu*",
    "nvidia.com/*",
    "amd.com/*",
    "gpu.intel.com/*",
    "habana.ai/*",
    "aws.amazon.com/neuron*",
    "google.com/tpu",
    "huawei.com/Ascend*",
)
"""Not all extended resources: ordinary pods ask for some, such as the network interfaces of EKS."""
NETWORK_PREFIXES = ("rdma/", "vpc.amazonaws.com/", "networking.gke.io", "mellanox.com/")
"""How the names of extended resources begin that are known to be network devices."""


def implicit_name(class_name: str) -> str:
    """Return the extended resource name that a class has without being given one."""
    return IMPLICIT_PREFIX + class_name


@lru_cache(maxsize=4096)
def is_extended_name(name: str) -> bool:
    """Whether DRA may serve this resource: an extended resource name, or the implicit name of a class.

    Native names (`cpu`, `hugepages-2Mi`, anything of `kubernetes.io/`) and quota names are none.
    """
    if name.startswith(IMPLICIT_PREFIX):
        return NAME_PART.fullmatch(name, len(IMPLICIT_PREFIX)) is not None
    return is_explicit_name(name)


@lru_cache(maxsize=4096)
def is_explicit_name(name: str) -> bool:
    """Whether a DeviceClass may have this name in `spec.extendedResourceName`."""
    domain, slash, rest = name.partition("/")
    if not slash or NATIVE_DOMAIN in name or name.startswith(QUOTA_PREFIX):
        return False
    return len(domain) <= MAX_DOMAIN and bool(DNS_SUBDOMAIN.fullmatch(domain)) and bool(NAME_PART.fullmatch(rest))


def is_cpu_pod(pod: Pod, ignored: tuple[str, ...] = ()) -> bool:
    """Whether the pod has neither claims nor extended resources, be they charged to a queue or not.

    Names that begin with one of the `ignored` prefixes do not count.
    """
    if pod.spec.resource_claims:
        return False
    for one in (*pod.spec.containers, *pod.spec.init_containers):
        for name, amount in one.resources.requested.items():
            if "/" in name and amount.nano and is_extended_name(name) and not (ignored and name.startswith(ignored)):
                return False
    return True


def may_have_accelerators(pod: Pod) -> bool:
    """Whether the pod has a claim, or an extended resource that is not known to be a network device.

    Such a member has to be measured idle before its gang is. `with_devices` would be too bold for that: a member that
    computes on an unknown accelerator would go with its idle neighbours.
    """
    return not is_cpu_pod(pod, NETWORK_PREFIXES)


@lru_cache(maxsize=4096)
def is_device_name(name: str, known: tuple[str, ...]) -> bool:
    """Whether the resource is a device, by these patterns or as the implicit name of a class."""
    return name.startswith(IMPLICIT_PREFIX) or any(fnmatchcase(name, one) for one in known)


class DeviceRank(IntEnum):
    """What a pod asks for. The members of the highest rank above `NONE` have their job's devices."""

    NONE = 0
    OTHER_RESOURCE = 1
    KNOWN_DEVICE = 2
    GPU = 3
    """Only `MemberRanks` tells it from a known device, since that takes the pod's claims."""


def requested_names(pod: Pod) -> Iterator[str]:
    """Yield the names of the resources that the pod's containers get.

    A limit counts only where no request is written, because a pod gets what it requests. The API server takes the
    implicit name of a class for a native resource, so it accepts a request of 0 beside any limit.
    """
    for container in (*pod.spec.containers, *pod.spec.init_containers):
        for name, amount in container.resources.requested.items():
            if amount.nano:
                yield name


def device_rank(pod: Pod, known: tuple[str, ...] = DEVICE_RESOURCES, names: Iterable[str] | None = None) -> DeviceRank:
    """Return the rank of a pod by its spec alone, or by its `requested_names`. A claim counts as a known device."""
    if pod.spec.resource_claims:
        return DeviceRank.KNOWN_DEVICE
    rank = DeviceRank.NONE
    for name in requested_names(pod) if names is None else names:
        if is_device_name(name, known):
            return DeviceRank.KNOWN_DEVICE
        if is_extended_name(name):
            rank = DeviceRank.OTHER_RESOURCE
    return rank
