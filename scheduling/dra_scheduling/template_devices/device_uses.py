"""The devices that an instance type would give to the claims of a pod."""

from collections.abc import Iterable, Mapping

import msgspec

from dra_scheduling.basics.requirements import Requirement, Requirements, merged
from dra_scheduling.devices.compatibility_groups import Memberships
from dra_scheduling.devices.consumable_capacity import Amounts
from dra_scheduling.devices.ledger import Charge
from dra_scheduling.model.ids import DeviceID, ObjectKey


class DeviceUse(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """A device, or with `consumed` a share of it, for one request.

    `request` is the name as results write it: `request` or `request/alternative`. Two instance types may promise
    different template devices under one id. `charge` is what the device draws from the counters of its pool, and
    `memberships` say with whom it does. It is held only if the candidate comes to be in the `place`.
    """

    request: str
    device: DeviceID
    is_template: bool
    consumed: Amounts | None = None
    is_admin: bool = False
    charge: Charge = ()
    memberships: Memberships = ()
    place: tuple[Requirement, ...] = ()

    def is_within(self, requirements: Requirements) -> bool:
        """Whether the device is held if the candidate comes to be under these requirements."""
        return not self.place or requirements.conflict(self.place) is None


class ClaimServed(msgspec.Struct, frozen=True, kw_only=True):
    """What one instance type gives to one claim.

    `requirements` say which nodes reach the devices; with `is_bound` they are of the candidate itself, and no other
    node ever reaches them.
    """

    uses: tuple[DeviceUse, ...] = ()
    requirements: tuple[Requirement, ...] = ()
    is_bound: bool = False


class TypeServed(msgspec.Struct, frozen=True, kw_only=True):
    """What one instance type gives: one entry a searched claim, and the alternative chosen for every request."""

    name: str
    claims: tuple[ClaimServed, ...] = ()
    choice: tuple[int, ...] = ()


class ClaimRecord(msgspec.Struct, frozen=True, kw_only=True):
    """What each type of the candidate gives to the claim; types that are not in it cannot serve the claim any more."""

    candidate: str
    by_type: Mapping[str, ClaimServed]

    @property
    def is_bound(self) -> bool:
        """Whether only the candidate itself reaches the devices of one of its types."""
        return any(served.is_bound for served in self.by_type.values())

    @property
    def requirements(self) -> tuple[Requirement, ...]:
        """What nodes must be like to reach the devices, whichever type comes true."""
        return merged(wanted for served in self.by_type.values() for wanted in served.requirements)

    def without(self, types: Iterable[str]) -> "ClaimRecord | None":
        """Return the record without these types, None where none is left."""
        going = frozenset(types)
        left = {name: served for name, served in self.by_type.items() if name not in going}
        return msgspec.structs.replace(self, by_type=left) if left else None


Records = dict[ObjectKey, ClaimRecord]
