"""Limits and names of a ResourceSlice (pkg/apis/resource/validation of Kubernetes).

They are errors of `dra check` only: a slice that is written by hand to stand for a driver's is simulated as it is.
"""

from dra_scheduling.instancetypes.device_checks import MOST_NAMED_VALUES, MOST_TEXT
from dra_scheduling.instancetypes.slice_templates import MOST_COUNTER_SETS
from dra_scheduling.wire import WireFault
from dra_simulator.api_validation.validators import (
    DEVICE_EFFECT,
    DNS_LABEL,
    DRIVER,
    LABEL_KEY,
    LABEL_VALUE,
    NODE_SELECTOR_TERM,
    OBJECT_NAME,
    Faults,
    Json,
    all_of,
    at,
    at_most,
    keys,
    required,
    text,
    unique,
)

MOST_ATTRIBUTE_VALUES = 48
MOST_COUNTERS = 32
MOST_CONSUMPTIONS = 2
MOST_COMPATIBILITY_GROUPS = 2
MOST_TAINTS = 16
MOST_VALID_VALUES = 10
NODE_FIELDS = ("nodeName", "nodeSelector", "allNodes")


def _named_values(device: Json) -> int:
    return len(device.get("attributes", ())) + len(device.get("capacity", ()))


def _attribute_values(attributes: Json) -> int:
    values = (value for attribute in attributes.values() for value in attribute.values())
    return sum(len(value) if isinstance(value, list | tuple) else 1 for value in values)


def _no_empty_list(attribute: Json, path: str) -> Faults:
    if any(value in ([], ()) for value in attribute.values()):
        yield WireFault(path, "expected at least one value in a list")


def _pool_name(name: Json, path: str) -> Faults:
    for part in name.split("/"):
        yield from OBJECT_NAME(part, path)


def _node_selection(spec: Json, path: str) -> Faults:
    count, words = (1, "exactly one of {} with") if spec.get("perDeviceNodeSelection") else (0, "none of {} without")
    for number, device in enumerate(spec.get("devices", ())):
        if sum(field in device for field in NODE_FIELDS) != count:
            problem = f"expected {words.format(', '.join(NODE_FIELDS))} perDeviceNodeSelection"
            yield WireFault(f"{path}.devices[{number}]", problem)


_SHORT = at_most(MOST_TEXT, "bytes", lambda value: len(value.encode()))
_COUNTERS = required("counters", at_most(MOST_COUNTERS), keys(DNS_LABEL))
_NODES = all_of(at("nodeName", OBJECT_NAME), at("nodeSelector.nodeSelectorTerms.*", NODE_SELECTOR_TERM))
_DEVICE = all_of(
    at_most(MOST_NAMED_VALUES, "attributes and capacities", _named_values),
    at("attributes", at_most(MOST_ATTRIBUTE_VALUES, "values", _attribute_values)),
    at("attributes.*", _no_empty_list, *(at(one, _SHORT) for one in ("string", "version", "strings.*", "versions.*"))),
    at("capacity.*.requestPolicy.validValues", at_most(MOST_VALID_VALUES)),
    at("taints", at_most(MOST_TAINTS)),
    at("taints.*", required("key", LABEL_KEY), at("value", LABEL_VALUE), required("effect", DEVICE_EFFECT)),
    at("consumesCounters", at_most(MOST_CONSUMPTIONS), unique("*.counterSet")),
    at("consumesCounters.*", required("counterSet", DNS_LABEL), _COUNTERS),
    at("consumesCounters.*.compatibilityGroups", at_most(MOST_COMPATIBILITY_GROUPS)),
    _NODES,
)
SLICE_SPEC = all_of(
    at("driver", DRIVER),
    at("pool", at("name", _pool_name), at("generation", text(str.isdigit, "0 or more"))),
    _NODES,
    _node_selection,
    at("sharedCounters", at_most(MOST_COUNTER_SETS), at("*", required("name", DNS_LABEL), _COUNTERS)),
    at("devices.*", _DEVICE),
)
