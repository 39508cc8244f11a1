"""Building blocks for the API server's validation: each takes a JSON value and its path.

Objects have been decoded before, so their fields have the right types.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from dra_scheduling.instancetypes.device_checks import DOMAIN
from dra_scheduling.wire import WireFault
from kube_cel.functions.kubernetes import has_shape, is_label_key
from kube_cel.quantity import Quantity

Json = Any
Faults = Iterator[WireFault]
Validator = Callable[[Json, str], Faults]


def at(steps: str, *validators: Validator) -> Validator:
    """Return a validator of what is set at a path such as `devices.*.name`; `*` is each entry of a list or map."""
    step, _, rest = steps.partition(".")
    inner = at(rest, *validators) if rest else all_of(*validators)

    def validate(value: Json, path: str) -> Faults:
        for here, child in _children(value, step, path):
            if child is not None:
                yield from inner(child, here)

    return validate


def _children(value: Json, step: str, path: str) -> Iterator[tuple[str, Json]]:
    if isinstance(value, Mapping) and step != "*":
        yield f"{path}.{step}", value.get(step)
    elif isinstance(value, Mapping):
        yield from ((f'{path}["{key}"]', child) for key, child in value.items())
    elif isinstance(value, list | tuple) and step == "*":
        yield from ((f"{path}[{number}]", child) for number, child in enumerate(value))


def all_of(*validators: Validator) -> Validator:
    """Return a validator that asks each of these."""
    return lambda value, path: (fault for one in validators for fault in one(value, path))


def keys(validator: Validator) -> Validator:
    """Return a validator of the keys of a map."""
    return lambda value, path: (fault for key in value for fault in validator(key, f'{path}["{key}"]'))


def text(holds: Callable[[str], object], expected: str) -> Validator:
    """Return a validator of a string."""

    def validate(value: Json, path: str) -> Faults:
        if not holds(str(value)):
            yield WireFault(path, f"expected {expected}, got {str(value) or 'nothing'}")

    return validate


def one_of(*names: str) -> Validator:
    """Return a validator of an enum, which may be left empty."""
    return text(lambda value: not value or value in names, f"{', '.join(names[:-1])} or {names[-1]}")


def at_most(most: int, unit: str = "entries", measure: Callable[[Json], int] = len) -> Validator:
    """Return a validator of a size."""

    def validate(value: Json, path: str) -> Faults:
        if measure(value) > most:
            yield WireFault(path, f"expected at most {most} {unit}, got {measure(value)}")

    return validate


def required(field: str, *validators: Validator) -> Validator:
    """Return a validator of a field that has to be there and not be empty."""
    inner = at(field, *validators)

    def validate(value: Json, path: str) -> Faults:
        if isinstance(value, Mapping) and value.get(field) not in (None, "", [], (), {}):
            yield from inner(value, path)
        else:
            yield WireFault(f"{path}.{field}", "expected a value, got nothing")

    return validate


def unique(steps: str, *others: str) -> Validator:
    """Return a validator that finds the same name twice at these paths."""

    def validate(value: Json, path: str) -> Faults:
        seen: set[str] = set()

        def once(name: Json, here: str) -> Faults:
            if name in seen:
                yield WireFault(here, f"expected entries of different names, {name} is there before")
            seen.add(name)

        for one in (steps, *others):
            yield from at(one, once)(value, path)

    return validate


def nano_of(amount: object) -> int:
    """Return a quantity in billionths, 0 for what is none."""
    try:
        return Quantity.of(amount).nano if isinstance(amount, str | int | float) else 0
    except ValueError:
        return 0


POSITIVE = text(lambda amount: nano_of(amount) > 0, "more than 0")
NOT_NEGATIVE = text(lambda amount: nano_of(amount) >= 0, "0 or more")
WEIGHT = required("weight", text(lambda weight: 0 < nano_of(weight) <= nano_of(100), "1 to 100"))
DNS_LABEL = text(lambda name: has_shape("dns1123Label", name), "a DNS label, such as gpu-1")
OBJECT_NAME = text(lambda name: has_shape("dns1123Subdomain", name), "a DNS subdomain, such as gpu.example.com")
DRIVER = text(DOMAIN.fullmatch, "the name of a driver")
LABEL_KEY = text(lambda key: not key or is_label_key(key), "a label key, such as example.com/rack")
LABEL_VALUE = text(lambda value: has_shape("labelValue", value), "a label value, such as rack-1")
DEVICE_EFFECT = one_of("NoSchedule", "NoExecute", "None")


def _no_value_if_exists(toleration: Json, path: str) -> Faults:
    if toleration.get("operator") == "Exists" and toleration.get("value"):
        yield WireFault(f"{path}.value", "expected none with operator Exists")


def _values_for_operator(requirement: Json, path: str) -> Faults:
    operator, count = requirement.get("operator"), len(requirement.get("values") or ())
    if operator in {"In", "NotIn"} and not count:
        yield WireFault(f"{path}.values", f"expected at least one with operator {operator}")
    elif operator in {"Exists", "DoesNotExist"} and count:
        yield WireFault(f"{path}.values", f"expected none with operator {operator}")
    elif operator in {"Gt", "Lt"} and count != 1:
        yield WireFault(f"{path}.values", f"expected exactly one with operator {operator}, got {count}")


def _expressions(*operators: str) -> Validator:
    known = one_of("In", "NotIn", "Exists", "DoesNotExist", *operators)
    return at("matchExpressions.*", required("key", LABEL_KEY), required("operator", known), _values_for_operator)


TOLERATION = all_of(at("key", LABEL_KEY), at("value", LABEL_VALUE), _no_value_if_exists)
NODE_SELECTOR_TERM = _expressions("Gt", "Lt")
LABELS = all_of(keys(LABEL_KEY), at("*", LABEL_VALUE))
LABEL_SELECTOR = all_of(at("matchLabels", LABELS), _expressions(), at("matchExpressions.*.values.*", LABEL_VALUE))
