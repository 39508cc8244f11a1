"""Amounts of the resources that queues share, and the interface to what is charged.

They are integers: rounding decides who is evicted, so it must not depend on the order of a sum.
"""

from collections.abc import Collection, Mapping
from fnmatch import fnmatchcase
from functools import lru_cache
from types import MappingProxyType
from typing import Protocol

from dra_scheduling.basics.resources import CPU, amount_text
from dra_scheduling.model.base import Value
from kube_cel.quantity import NANO_PER_MILLI, NANO_PER_UNIT

MEMORY, GPU = "memory", "gpu"
ANY_CAPACITY = "*"
NODE_RESOURCES = (CPU, MEMORY)
BUILT_IN_RESOURCES = (GPU, CPU, MEMORY)
OWN_PODS = " (own pods)"
"""After a parent's name, it stands for that queue without its descendants."""

Amounts = Mapping[str, int]
"""By resource (`cpu`, `memory`, `gpu` or another device resource), in billionths of a core, a byte or a device."""
NO_AMOUNTS: Amounts = MappingProxyType({})
INFINITE = 1 << 160
"""A quota or limit of -1. It is above any sum of quantities, so comparisons need no special case."""


class DeviceResource(Value, frozen=True):
    """A name for the devices of some DeviceClasses.

    A device counts 1. With `capacity` a share counts the part of that capacity which it consumes, and with `counter`
    a partition counts its part of that shared counter. `ANY_CAPACITY` stands for the one of which it consumes most.
    A class or an extended resource may be a pattern with `*`.
    """

    name: str
    device_classes: tuple[str, ...]
    capacity: str = ""
    counter: str = ""
    resource_names: tuple[str, ...] = ()
    """The extended resources that count for it, whether a device plugin or DRA serves them."""
    node_selector: tuple[tuple[str, str], ...] = ()
    selectors: tuple[str, ...] = ()
    sizes_partitions: bool = False
    """Whether a partition counts its part of the card even without `counter`: by its MIG profile, else by memory."""

    @property
    def is_model(self) -> bool:
        """Whether it counts only some nodes or devices. One without classes narrows `gpu`."""
        return bool(self.node_selector or self.selectors)

    def lists(self, name: str) -> bool:
        """Whether one of `resource_names` is this name, or a pattern for it."""
        return _is_among(name, self.resource_names)

    def lists_class(self, name: str) -> bool:
        """Whether one of `device_classes` is this name, or a pattern for it."""
        return _is_among(name, self.device_classes)

    @property
    def size_counter(self) -> str:
        """The shared counter that stands for the card of a partition; empty if there is none."""
        return self.counter or (MEMORY if self.sizes_partitions else "")

    @property
    def has_fractions(self) -> bool:
        """Whether it names a capacity or counter. With `ANY_CAPACITY` alone, only the devices tell what counts 1."""
        return bool(self.counter) or self.capacity not in {"", ANY_CAPACITY}


@lru_cache(maxsize=4096)
def _is_among(name: str, listed: tuple[str, ...]) -> bool:
    return any(fnmatchcase(name, one) if "*" in one else name == one for one in listed)


class QueueCharges(Protocol):
    """What queues use and ask for. The figures of a queue include its descendants, and are never changed in place."""

    @property
    def revision(self) -> int:
        """A number that changes whenever a request or the total may have changed."""

    def touched_since(self, mark: int, /) -> tuple[int, Collection[str]]:
        """Return the next mark, and the queues whose own pods or claims may have changed under the present tree."""

    def total(self) -> Amounts:
        """Return the cluster's capacity, less what pods of other schedulers take."""

    def charged(self, queue: str, /) -> Amounts:
        """Return what the queue uses now, terminating pods included."""

    def staying(self, queue: str, /) -> Amounts:
        """Return what the queue uses once terminating pods and chosen victims are gone and promises are kept."""

    def non_preemptible(self, queue: str, /) -> Amounts:
        """Return the part of the charge that may not be evicted."""

    def requested(self, queue: str, /) -> Amounts:
        """Return what is staying plus what pending pods ask for."""


def has_devices(amounts: Amounts) -> bool:
    """Whether there is more in the amounts than cpu and memory."""
    return any(amount and name not in NODE_RESOURCES for name, amount in amounts.items())


def granule(resource: str) -> int:
    """Return the amount that shares are rounded to: a millicore, a byte or a device."""
    return NANO_PER_MILLI if resource == CPU else NANO_PER_UNIT


def figure(resource: str, amount: int) -> str:
    """Return an amount as a person writes it: `3500m` of cpu, `16Gi` of memory, `0.5` of a device."""
    if amount >= INFINITE:
        return "unlimited"
    if resource in NODE_RESOURCES:
        return amount_text(resource, amount // granule(resource))
    return f"{amount / NANO_PER_UNIT:.3f}".rstrip("0").rstrip(".")
