"""What the API server refuses of ResourceClaims and DeviceClasses (pkg/apis/resource/validation of Kubernetes)."""

from collections.abc import Mapping

import msgspec

from dra_cli.manifests.api_validation.validators import (
    DEVICE_EFFECT,
    DNS_LABEL,
    DRIVER,
    OBJECT_NAME,
    TOLERATION,
    Faults,
    Json,
    all_of,
    at,
    at_most,
    one_of,
    required,
    text,
    unique,
)
from dra_scheduling.instancetypes.device_checks import is_qualified_name
from dra_scheduling.wire import WireFault

MOST_ALTERNATIVES = 8
MOST_TOLERATIONS = 16
MOST_OF_A_LIST = 32
MOST_PARAMETER_BYTES = 10 * 1024


def _has_parameters(opaque: Json, path: str) -> Faults:
    if not isinstance(opaque.get("parameters"), Mapping):
        yield WireFault(f"{path}.parameters", "expected an object")


def _encoded_size(value: Json) -> int:
    return len(msgspec.json.encode(value, enc_hook=str))


_PARAMETERS = at("parameters", at_most(MOST_PARAMETER_BYTES, "bytes", _encoded_size))
_OPAQUE = required("opaque", required("driver", DRIVER), _has_parameters, _PARAMETERS)
_CONFIG = at("config", at_most(MOST_OF_A_LIST), at("*", _OPAQUE))
_SELECTORS = at("selectors", at_most(MOST_OF_A_LIST))
_ATTRIBUTE = text(is_qualified_name, "a domain and a C identifier, such as example.com/numa")
_REQUEST = all_of(
    required("deviceClassName", OBJECT_NAME),
    _SELECTORS,
    at("tolerations", at_most(MOST_TOLERATIONS)),
    at("tolerations.*", TOLERATION, at("operator", one_of("Exists", "Equal")), at("effect", DEVICE_EFFECT)),
)
CLASS_SPEC = all_of(_SELECTORS, _CONFIG)
CLAIM_SPEC = at(
    "devices",
    at("requests", at_most(MOST_OF_A_LIST)),
    at("requests.*", required("name", DNS_LABEL), at("exactly", _REQUEST)),
    at("requests.*.firstAvailable", at_most(MOST_ALTERNATIVES), at("*", required("name", DNS_LABEL), _REQUEST)),
    at("constraints", at_most(MOST_OF_A_LIST)),
    at("constraints.*", unique("requests.*"), at("matchAttribute", _ATTRIBUTE), at("distinctAttribute", _ATTRIBUTE)),
    at("config.*", unique("requests.*")),
    _CONFIG,
)
