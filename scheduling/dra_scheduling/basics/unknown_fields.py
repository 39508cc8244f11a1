"""What follows from a field that may decide placement, and that this release does not know.

`wire` notes such fields in the `unknown_fields` of a spec, as `Kind.spec.path` without indexes and keys.
"""

from collections.abc import Iterable

from dra_scheduling.basics.features import IGNORE, Features
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.slices import DeviceClass

UNKNOWN_FIELD = "UnknownField"
_OF_SPECIAL_CLAIMS = "DeviceClass.spec.extendedResource"
"""Fields that begin like this do not concern a claim that names the class."""
_PREFERENCE = ".preferred"
"""Begins the name of a soft rule in all APIs that are read. Ignoring one misplaces nobody."""


def unknown_fields_in(value: object, features: Features) -> list[str]:
    """Return the unknown fields of an object of any kind, without those that the administrator has accepted."""
    spec = getattr(value, "spec", None)
    fields = getattr(getattr(spec, "spec", spec), "unknown_fields", ())
    return [one for one in fields if not features.has(IGNORE + one)]


def class_fields(device_class: DeviceClass, *, is_special: bool) -> list[str]:
    """Return the unknown fields that concern a claim for the class, or the special one for its extended resource."""
    return [one for one in device_class.spec.unknown_fields if is_special or not one.startswith(_OF_SPECIAL_CLAIMS)]


def is_preference(field: str) -> bool:
    """Whether the field is a soft rule or a part of one, for which no pod waits."""
    return _PREFERENCE in field


def path_of(field: str) -> str:
    """Return the field without its kind."""
    return field.partition(".")[2]


def field_finding(subject: str, field: str) -> str:
    """Return that an object has the field."""
    found = f"{subject} has the unknown field {path_of(field)}"
    return f"{found}, which is ignored as a preference" if is_preference(field) else found


def field_remedy(field: str) -> str:
    """Return what to do about the field; nothing for a preference."""
    remedy = f"remove it, upgrade dra-scheduler, or set the feature gate {IGNORE}{field}=true"
    return "" if is_preference(field) else remedy


def field_text(subject: str, field: str) -> str:
    """Return that an object has the field, and what to do."""
    return "; ".join(filter(None, (field_finding(subject, field), field_remedy(field))))


def blocking_field(fields: Iterable[str], features: Features) -> str:
    """Return the first of these unknown fields that makes pods wait, if any."""
    for field in fields:
        if not (is_preference(field) or features.has(IGNORE + field)):
            return field
    return ""


def field_problem(subject: str, fields: Iterable[str], features: Features) -> str:
    """Return why new pods cannot rely on an object with these unknown fields; empty if they can."""
    return field_text(subject, field) if fields and (field := blocking_field(fields, features)) else ""


def field_refusal(subject: str, fields: Iterable[str], features: Features, wake: ClusterEvent) -> Refusal | None:
    """Return the `field_problem` as a refusal, None if there is none."""
    problem = field_problem(subject, fields, features)
    return Refusal(reason=UNKNOWN_FIELD, message=problem, wake=wake) if problem else None
