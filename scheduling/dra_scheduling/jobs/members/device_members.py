"""Which members of a job have its devices. Only they keep a job from eviction, by being young, busy or protected.

Beside devices that admission knows, other extended resources are none. A tenant may add any pod that has only those,
and a launcher often has a network device.
"""

from collections.abc import Iterable
from enum import IntEnum

from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.jobs.opt_in import asks_for_devices
from dra_scheduling.jobs.opt_in_terms import BY_LABEL_ONLY, OptInTerms
from dra_scheduling.model.pods import Pod


class DeviceRank(IntEnum):
    """What a pod asks for. The members of the highest rank above `NONE` have their job's devices."""

    NONE = 0
    OTHER_RESOURCE = 1
    KNOWN_DEVICE = 2


def device_rank(pod: Pod, terms: OptInTerms) -> DeviceRank:
    """Return the rank of one pod."""
    if is_cpu_pod(pod):
        return DeviceRank.NONE
    return DeviceRank.KNOWN_DEVICE if asks_for_devices(pod, terms) else DeviceRank.OTHER_RESOURCE


def with_devices(members: Iterable[Pod], terms: OptInTerms = BY_LABEL_ONLY) -> list[Pod]:
    """Return the members that have their job's devices."""
    ranked = [(pod, rank) for pod in members if (rank := device_rank(pod, terms))]
    highest = max((rank for _, rank in ranked), default=DeviceRank.NONE)
    return [pod for pod, rank in ranked if rank is highest]
