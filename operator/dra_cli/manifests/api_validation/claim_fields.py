"""What the API server refuses of ResourceClaims and DeviceClasses (pkg/apis/resource/validation of Kubernetes).

Limits and names are checked in the JSON; references, modes and CEL in the decoded object.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache

import msgspec

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.validators import Faults, Json, all_of, at, at_most, one_of, required, unique
from dra_scheduling.extended_resources.resource_names import IMPLICIT_PREFIX, NATIVE_DOMAIN, is_explicit_name
from dra_scheduling.instancetypes.device_checks import is_qualified_name
from dra_scheduling.model.claims import (
    ALL_DEVICES,
    EXACT_COUNT,
    DeviceClaim,
    DeviceSubRequest,
    ExactDeviceRequest,
    ResourceClaimSpec,
)
from dra_scheduling.model.slices import DeviceClass, DeviceSelector
from dra_scheduling.wire import WireFault
from kube_cel import CompileError, admission_problem, compile_selector

RequestOrAlternative = ExactDeviceRequest | DeviceSubRequest
MOST_ALTERNATIVES = 8
MOST_TOLERATIONS = 16
MOST_OF_A_LIST = 32
MOST_PARAMETER_BYTES = 10 * 1024
EXTENDED_NAME = "$.spec.extendedResourceName"


def claim_faults(spec: ResourceClaimSpec, path: str) -> Faults:
    """Yield what is wrong in the spec of a claim or template; `path` leads to the spec."""
    asked, here = spec.devices, f"{path}.devices"
    yield from _name_faults(asked, here)
    for request, place in requests_with_paths(asked, here):
        yield from _request_faults(request, place)
    yield from _constraint_faults(asked, here)


def class_faults(device_class: DeviceClass) -> Faults:
    """Yield what is wrong in the selectors and the extended resource name of a class."""
    yield from selector_faults(device_class.spec.selectors, "$.spec.selectors")
    if problem := extended_name_problem(device_class.spec.extended_resource_name):
        yield WireFault(EXTENDED_NAME, problem)


def extended_name_problem(name: str | None) -> str:
    """Return why no class can have this extended resource name; nothing if one can."""
    if not name:
        return ""
    if name.startswith(IMPLICIT_PREFIX):
        return f"expected no name that begins with {IMPLICIT_PREFIX}: those belong to the classes they name"
    if NATIVE_DOMAIN in name:
        return f"expected a name of another domain, {NATIVE_DOMAIN.rstrip('/')} is reserved, got {name}"
    return "" if is_explicit_name(name) else f"expected a name with a domain, such as example.com/gpu, got {name}"


def selector_faults(selectors: Sequence[DeviceSelector], path: str) -> Faults:
    """Yield what the API server refuses of selectors; `path` leads to the list."""
    for number, selector in enumerate(selectors):
        if selector.cel is None:
            yield WireFault(f"{path}[{number}].cel", "expected a CEL selector")
        elif problem := _expression_problem(selector.cel.expression):
            yield WireFault(f"{path}[{number}].cel.expression", problem)


@lru_cache(maxsize=4096)
def _expression_problem(expression: str) -> str:
    try:
        compile_selector(expression)
    except CompileError as error:
        return f"does not compile: {' '.join(error.problem.split())} (line {error.line}, column {error.column})"
    refusal = admission_problem(expression)
    return "" if refusal is None else f"the API server refuses it: {refusal}"


def requests_with_paths(asked: DeviceClaim, path: str) -> Iterator[tuple[RequestOrAlternative, str]]:
    """Yield each request and alternative with its path."""
    for number, request in enumerate(asked.requests):
        here = f"{path}.requests[{number}]"
        if request.exactly is not None:
            yield request.exactly, f"{here}.exactly"
        for position, alternative in enumerate(request.first_available):
            yield alternative, f"{here}.firstAvailable[{position}]"


def _request_faults(request: RequestOrAlternative, path: str) -> Faults:
    if request.allocation_mode not in {"", EXACT_COUNT, ALL_DEVICES}:
        problem = f"expected {EXACT_COUNT} or {ALL_DEVICES}, got {request.allocation_mode}"
        yield WireFault(f"{path}.allocationMode", problem)
    if request.count < 0:
        yield WireFault(f"{path}.count", f"expected at least 1, got {request.count}")
    elif request.count and request.allocation_mode == ALL_DEVICES:
        yield WireFault(f"{path}.count", f"expected none with allocationMode {ALL_DEVICES}, got {request.count}")
    for name, amount in request.capacity.requests.items() if request.capacity is not None else ():
        if amount.nano < 0:
            yield WireFault(f'{path}.capacity.requests["{name}"]', f"expected no negative amount, got {amount}")
    yield from selector_faults(request.selectors, f"{path}.selectors")


def _name_faults(asked: DeviceClaim, path: str) -> Faults:
    yield from _repeated((request.name for request in asked.requests), f"{path}.requests", "requests")
    for number, request in enumerate(asked.requests):
        names = (alternative.name for alternative in request.first_available)
        yield from _repeated(names, f"{path}.requests[{number}].firstAvailable", "alternatives")


def _repeated(names: Iterable[str], path: str, what: str) -> Faults:
    seen = Counter(names)
    for name in sorted(name for name, times in seen.items() if times > 1):
        yield WireFault(path, f"expected {what} of different names, {name} is there {seen[name]} times")


def _constraint_faults(asked: DeviceClaim, path: str) -> Faults:
    names = {request.name for request in asked.requests}
    names |= {f"{request.name}/{sub.name}" for request in asked.requests for sub in request.first_available}
    for number, constraint in enumerate(asked.constraints):
        here = f"{path}.constraints[{number}]"
        yield from _reference_faults(constraint.requests, names, here)
        if (constraint.match_attribute is None) == (constraint.distinct_attribute is None):
            yield WireFault(here, "expected exactly one of matchAttribute, distinctAttribute")
        attributes = {"matchAttribute": constraint.match_attribute, "distinctAttribute": constraint.distinct_attribute}
        for field, attribute in attributes.items():
            if attribute is not None and "/" not in attribute:
                expected = f"expected a name with its domain, such as example.com/numa, got {attribute!r}"
                yield WireFault(f"{here}.{field}", expected)
    for number, entry in enumerate(asked.config):
        yield from _reference_faults(entry.requests, names, f"{path}.config[{number}]")


def _reference_faults(used: tuple[str, ...], names: set[str], path: str) -> Faults:
    for number, name in enumerate(used):
        if name not in names:
            yield WireFault(f"{path}.requests[{number}]", f"expected a request of the claim, got {name}")


def _has_parameters(opaque: Json, path: str) -> Faults:
    if not isinstance(opaque.get("parameters"), Mapping):
        yield WireFault(f"{path}.parameters", "expected an object")


def _encoded_size(value: Json) -> int:
    return len(msgspec.json.encode(value, enc_hook=str))


_PARAMETERS = at("parameters", at_most(MOST_PARAMETER_BYTES, "bytes", _encoded_size))
_OPAQUE = required("opaque", required("driver", valid.DRIVER), _has_parameters, _PARAMETERS)
_CONFIG = at("config", at_most(MOST_OF_A_LIST), at("*", _OPAQUE))
_SELECTORS = at("selectors", at_most(MOST_OF_A_LIST))
_ATTRIBUTE = valid.text(is_qualified_name, "a domain and a C identifier, such as example.com/numa")
_REQUEST = all_of(
    required("deviceClassName", valid.OBJECT_NAME),
    _SELECTORS,
    at("tolerations", at_most(MOST_TOLERATIONS)),
    at("tolerations.*", valid.TOLERATION, at("operator", one_of("Exists", "Equal")), at("effect", valid.DEVICE_EFFECT)),
)
CLASS_SPEC = all_of(_SELECTORS, _CONFIG)
CLAIM_SPEC = at(
    "devices",
    at("requests", at_most(MOST_OF_A_LIST)),
    at("requests.*", required("name", valid.DNS_LABEL), at("exactly", _REQUEST)),
    at("requests.*.firstAvailable", at_most(MOST_ALTERNATIVES), at("*", required("name", valid.DNS_LABEL), _REQUEST)),
    at("constraints", at_most(MOST_OF_A_LIST)),
    at("constraints.*", unique("requests.*"), at("matchAttribute", _ATTRIBUTE), at("distinctAttribute", _ATTRIBUTE)),
    at("config.*", unique("requests.*")),
    _CONFIG,
)
