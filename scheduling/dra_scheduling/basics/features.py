"""Which features are offered, as one value: named by the feature gates of Kubernetes.

What is stable or beta and on in Kubernetes 1.37 is on, and on a newer server its defaults too. Other features are
switched on by name. What needs a feature that is off is refused by that name instead of being misread.
"""

import re
from collections.abc import Mapping

import msgspec

from dra_scheduling.basics.server_versions import ServerVersion

ADMIN_ACCESS = "DRAAdminAccess"
PRIORITIZED_LIST = "DRAPrioritizedList"
PARTITIONABLE_DEVICES = "DRAPartitionableDevices"
CONSUMABLE_CAPACITY = "DRAConsumableCapacity"
DEVICE_TAINTS = "DRADeviceTaints"
DEVICE_TAINT_RULES = "DRADeviceTaintRules"
BINDING_CONDITIONS = "DRADeviceBindingConditions"
LIST_ATTRIBUTES = "DRAListTypeAttributes"
FRACTIONAL_RANGE = "DRAFractionalCapacityRange"
COMPATIBILITY_GROUPS = "DRADeviceCompatibilityGroups"
DERIVED_ATTRIBUTES = "DRADerivedAttributes"
NODE_ALLOCATABLE = "DRANodeAllocatableResources"
OPTIONAL_NODE_OPERATIONS = "DRAOptionalNodeOperations"
PARTITION_TYPES = "DRAPartitionableDevicesType"
WORKLOAD_CLAIMS = "DRAWorkloadResourceClaims"
"""Accepted, so that the gates of a cluster can be copied, but never read: the claims that a PodGroup lists apply."""
EXTENDED_RESOURCE, EXTENDED_RESOURCE_SINCE = "DRAExtendedResource", (1, 36)
"""Only the API server has this gate."""
COMPARISON_OPERATORS = "TaintTolerationComparisonOperators"

ON_BY_DEFAULT = frozenset(
    {
        ADMIN_ACCESS,
        PRIORITIZED_LIST,
        PARTITIONABLE_DEVICES,
        CONSUMABLE_CAPACITY,
        DEVICE_TAINTS,
        DEVICE_TAINT_RULES,
        BINDING_CONDITIONS,
        FRACTIONAL_RANGE,
    }
)
ALPHA = frozenset(
    {
        LIST_ATTRIBUTES,
        COMPATIBILITY_GROUPS,
        DERIVED_ATTRIBUTES,
        NODE_ALLOCATABLE,
        OPTIONAL_NODE_OPERATIONS,
        PARTITION_TYPES,
        COMPARISON_OPERATORS,
    }
)
ON_SINCE: Mapping[str, ServerVersion] = {LIST_ATTRIBUTES: (1, 38), OPTIONAL_NODE_OPERATIONS: (1, 38)}
"""Later defaults. They must not join `ON_BY_DEFAULT`, which recordings leave out."""
EMPTY_SPREAD_COUNTS_SINCE = (1, 38)
SWITCHABLE = (ON_BY_DEFAULT | ALPHA | {WORKLOAD_CLAIMS}) - {FRACTIONAL_RANGE}
"""Amounts are exact whatever Kubernetes does, so there is nothing to switch about fractional ranges."""
KNOWN = SWITCHABLE | {FRACTIONAL_RANGE}
IGNORE = "ignore:"
"""Begins a gate that accepts an unknown field, as in `ignore:DeviceClass.spec.color`."""
_FIELD_GATE = re.compile(rf"{IGNORE}[A-Z]\w+\.spec\.[^\s\[]+")


class Features(msgspec.Struct, frozen=True, omit_defaults=True):
    """The names of the gates that are on."""

    gates: frozenset[str] = ON_BY_DEFAULT
    kept_off: tuple[str, ...] = ()
    """The later defaults that were switched off by name."""
    may_lack_extended_resources: bool = False
    """Whether the server has `EXTENDED_RESOURCE` off by default. Only advice depends on it."""
    empty_spread_counts: bool = False
    """Whether a spread with the selector `{}` counts all pods of the namespace, and not none. It has no gate."""

    @classmethod
    def of(cls, switches: Mapping[str, bool]) -> Features:
        """Return the defaults with these gates switched.

        Raises ValueError for a name that is not known and for a switch that cannot be thrown.
        """
        gates = set(ON_BY_DEFAULT)
        for name, wanted in switches.items():
            if name.startswith(IGNORE):
                if not _FIELD_GATE.fullmatch(name):
                    raise ValueError(f"expected {IGNORE}KIND.spec.FIELD without indexes, got {name}")
                gates |= {name} if wanted else set()
                continue
            if name not in KNOWN:
                raise ValueError(f"unknown feature gate {name}, expected one of {', '.join(sorted(KNOWN))}")
            if wanted == (name in gates):
                continue
            if name not in SWITCHABLE:
                raise ValueError(f"feature gate {name} is always {'off' if wanted else 'on'} here")
            gates ^= {name}
        return cls(frozenset(gates), tuple(name for name in ON_SINCE if name in switches and name not in gates))

    def on_server(self, version: ServerVersion | None) -> Features:
        """Return these features with the defaults of that version, except those that were switched off."""
        later = {name for name, since in ON_SINCE.items() if version is not None and version >= since}
        added = later.difference(self.gates, self.kept_off)
        is_old = version is not None and version < EXTENDED_RESOURCE_SINCE
        counts = version is not None and version >= EMPTY_SPREAD_COUNTS_SINCE
        return Features(self.gates | added, self.kept_off, is_old, counts) if added or is_old or counts else self

    def has(self, gate: str) -> bool:
        """Whether the gate is on."""
        return gate in self.gates

    def without(self, *gates: str) -> Features:
        """Return the same features with these gates off."""
        return Features(self.gates - set(gates), tuple(name for name in ON_SINCE if name in (*self.kept_off, *gates)))


DEFAULT_FEATURES = Features()


def features_named(text: str) -> Features:
    """Return what a cluster is offered with these switches, such as `DRAListTypeAttributes=true,DRAAdminAccess=false`.

    Raises ValueError as `Features.of` does, and for what is no such list.
    """
    switches: dict[str, bool] = {}
    for entry in filter(None, map(str.strip, text.split(","))):
        name, _, value = entry.partition("=")
        if value.lower() not in {"true", "false"}:
            raise ValueError(f"expected a comma list of GATE=true or GATE=false, got {entry}")
        switches[name] = value.lower() == "true"
    return Features.of(switches)
