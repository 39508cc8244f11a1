"""Fields that the kinds of Kubernetes do not have, and values of the wrong type, by the API servers' schemas."""

from collections.abc import Collection, Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import NamedTuple

import msgspec

from dra_cli.manifests.pod_templates import WorkloadPodTemplate
from dra_scheduling.basics.refusals import did_you_mean
from dra_scheduling.model.base import UNKNOWN_FIELDS
from dra_scheduling.wire import WireFault

FIELDS = Path(__file__).with_name("schema_fields.json")
POD_SPEC = "io.k8s.api.core.v1.PodSpec"
OBJECT_META = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
SIMILARITY = 0.75
"""Just takes in one wrong letter of four."""
UNKNOWN = "expected a field that Kubernetes knows: it drops or refuses this one"
_PLAIN: Mapping[str, type] = {"string": str, "boolean": bool, "int32": int, "int64": int}
_BOUNDS = {"int32": 2**31, "int64": 2**63}
_IN_WORDS: Mapping[type, str] = {
    str: "a string",
    bool: "a boolean",
    int: "a whole number",
    float: "a decimal number",
    list: "a list",
    dict: "an object",
}


class SchemaFaults(NamedTuple):
    """What the schema says of an object: fields that it does not have, and values of another type than it asks for."""

    unknown: list[WireFault]
    mistyped: list[WireFault]


class _Schema(msgspec.Struct, frozen=True):
    """The type of each kind, and of each type its fields: `[]` before a type for each list, `{}` for each map."""

    kinds: Mapping[str, str]
    types: Mapping[str, Mapping[str, str]]


def schema_faults(raw: Mapping[str, object], templates: Iterable[WorkloadPodTemplate] = ()) -> SchemaFaults:
    """Return what no supported Kubernetes takes; of custom kinds, in their pod templates.

    Of metadata only the names of the fields count, since it has rules of its own. A status is a server's.
    """
    found = SchemaFaults([], [])
    name = _schema().kinds.get(f"{raw.get('apiVersion')} {raw.get('kind')}")
    if name is not None:
        _walk({field: value for field, value in raw.items() if field not in {"metadata", "status"}}, name, "$", found)
    for one in templates if name is None else ():
        _walk(one.raw.get("spec"), POD_SPEC, one.path, found)
        found.unknown.extend(_in_metadata(one.raw, one.path.removesuffix(".spec")))
    found.unknown.extend(_in_metadata(raw, "$"))
    return found


def _in_metadata(raw: Mapping[str, object], path: str) -> list[WireFault]:
    metadata, known = raw.get("metadata"), _schema().types[OBJECT_META]
    fields = metadata if isinstance(metadata, Mapping) else ()
    return [_unknown(f"{path}.metadata", field, known) for field in fields if field not in known]


def _unknown(path: str, field: object, known: Iterable[str]) -> WireFault:
    return WireFault(f"{path}.{field}", UNKNOWN + did_you_mean(str(field), known, SIMILARITY))


def built_in_kinds() -> Collection[str]:
    """Return `apiVersion Kind` of all kinds in the groups of Kubernetes that the schema has."""
    return _schema().kinds.keys()


def type_fault(value: object, type_name: str, path: str) -> WireFault | None:
    """Return the fault if the value is not of the type; what it holds is not looked at."""
    wanted = _PLAIN.get(type_name) or (list if type_name.startswith("[]") else dict)
    got = dict if isinstance(value, Mapping) else list if isinstance(value, tuple) else type(value)
    if got is not wanted:
        hint = f" ({str(value).lower()}): put it in quotes" if wanted is str and got in {bool, int, float} else ""
        return WireFault(path, f"expected {_IN_WORDS[wanted]}, got {_IN_WORDS.get(got, got.__name__)}{hint}")
    if isinstance(value, int) and type_name in _BOUNDS and not -_BOUNDS[type_name] <= value < _BOUNDS[type_name]:
        return WireFault(path, f"expected a number that fits in an {type_name}, got {value}")
    return None


def pod_spec_of(raw: Mapping[str, object]) -> dict[str, object]:
    """Return the fields that belong to a pod's spec, of a spec that has others among them."""
    return {field: value for field, value in raw.items() if field in _schema().types[POD_SPEC]}


def _walk(value: object, type_name: str, path: str, found: SchemaFaults) -> None:
    if value is None or not type_name:
        return
    if (fault := type_fault(value, type_name, path)) is not None:
        found.mistyped.append(fault)
    elif isinstance(value, list):
        for number, item in enumerate(value):
            _walk(item, type_name[2:], f"{path}[{number}]", found)
    elif isinstance(value, dict) and type_name.startswith("{}"):
        for key, item in value.items():
            _walk(item, type_name[2:], f'{path}["{key}"]', found)
    elif isinstance(value, dict):
        _walk_fields(value, _schema().types[type_name], path, found)


def _walk_fields(value: Mapping[str, object], known: Mapping[str, str], path: str, found: SchemaFaults) -> None:
    for field, item in value.items():
        if field not in known:
            if field != UNKNOWN_FIELDS:
                found.unknown.append(_unknown(path, field, known))
        elif type(item) is not str or known[field] != "string":
            _walk(item, known[field], f"{path}.{field}", found)


@cache
def _schema() -> _Schema:
    return msgspec.json.decode(FIELDS.read_bytes(), type=_Schema)
