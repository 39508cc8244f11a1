"""Identities. They are types, so that a pool's name is never taken for a device's."""

from functools import lru_cache
from typing import NamedTuple

from dra_scheduling.model.expiry import expiring

RECENT_KEYS = 8_192


class ObjectKey(NamedTuple):
    """A namespaced object; cluster-scoped objects have an empty namespace."""

    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}" if self.namespace else self.name


@expiring
@lru_cache(RECENT_KEYS)
def shared_key(namespace: str, name: str) -> ObjectKey:
    """Return the key, as one object for the twenty indexes that take in the same pod or claim."""
    return tuple.__new__(ObjectKey, (namespace, name))


class PoolKey(NamedTuple):
    """A pool belongs to its driver: two drivers may use the same pool name."""

    driver: str
    pool: str

    def __str__(self) -> str:
        return f"{self.driver}/{self.pool}"


class DeviceID(NamedTuple):
    """One device of a cluster. Device names are unique in their pool only."""

    driver: str
    pool: str
    device: str

    @property
    def pool_key(self) -> PoolKey:
        """The pool that publishes this device."""
        # Without the constructor of a named tuple, which takes twice as long.
        return tuple.__new__(PoolKey, self[:2])

    def __str__(self) -> str:
        return f"{self.driver}/{self.pool}/{self.device}"


class Account(NamedTuple):
    """An amount that several claims draw from: a capacity of a device, or (without a device) a counter of a pool."""

    pool: PoolKey
    name: str
    device: str = ""

    def __str__(self) -> str:
        if self.device:
            return f"capacity {self.name} of device {self.pool}/{self.device}"
        return f"counter {self.name} of pool {self.pool}"


class Draw(NamedTuple):
    """What an allocation draws from an account, in nano units. Draws of one part count once, whoever names it."""

    account: Account
    part: str
    amount: int
