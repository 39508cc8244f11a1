"""Which attributes the next machine will have with other values, and which of its devices will still agree on them."""

import re
from collections.abc import Sequence

from dra_reports.listings.running_machines import DriverItem, RunningMachine
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.devices.attributes import AttributeKey, values_of
from dra_scheduling.devices.consumable_capacity import full_name

IDENTITY = re.compile(r"(?i:uuid|guid|serial|macaddr)|^(?i:mac|ip|ipv4|ipv6|ipaddress|hostname|nodename)$")
"""Names of attributes that tell one piece of hardware from all others."""
PLACE = re.compile(r"(rack|block|island|fabric|clique|placementgroup)(id|uuid)?$", re.IGNORECASE)
"""Names of attributes that say where a machine stands. Neighbours agree on them, so comparing proves nothing."""
IDENTIFIER = re.compile(
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|^([0-9a-f]{2}:){5,}[0-9a-f]{2}$|^[0-9]{15,}$", re.IGNORECASE
)
"""Values that are a UUID, a hardware address or a long serial number."""


def varying_attributes(machines: Sequence[RunningMachine]) -> dict[str, list[list[DriverItem]]]:
    """Return, by the full name of each such attribute, the sets of two or more devices that agree on every machine.

    An attribute varies where any device has it differently on two machines. Of one machine, names and values decide.
    """
    holders: dict[str, dict[DriverItem, None]] = {}
    for machine in machines:
        for key, device in machine.devices.items():
            for name in device.attributes:
                holders.setdefault(full_name(name, key.driver), {})[key] = None
    found = {}
    for name, keys in sorted(holders.items()):
        rows = {key: tuple(_values(one, key, name) for one in machines) for key in keys}
        differs = any(len(set(row)) > 1 for row in rows.values())
        if differs or PLACE.search(name) or (len(machines) == 1 and _is_identity(name, machines[0], list(keys))):
            agreeing = grouped_by((key for key in rows if all(rows[key])), rows.__getitem__)
            found[name] = [some for some in agreeing.values() if some[1:]]
    return found


def _values(machine: RunningMachine, key: DriverItem, name: str) -> frozenset[AttributeKey]:
    return frozenset(values_of(machine.devices[key], key.driver, name))


def _is_identity(name: str, machine: RunningMachine, keys: Sequence[DriverItem]) -> bool:
    texts = (str(value) for key in keys for kind, value in _values(machine, key, name) if kind == "string")
    is_named_so = IDENTITY.search(name.rpartition("/")[2]) is not None
    return is_named_so or any(text == machine.name or IDENTIFIER.search(text) for text in texts)
