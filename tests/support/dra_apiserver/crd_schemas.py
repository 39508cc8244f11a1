"""What the schema of a CRD does to an object: unknown fields are dropped, defaults filled in and values checked.

Rules in CEL and formats are not checked.
"""

import re
from typing import Any

from dra_apiserver.statuses import invalid
from dra_kube.api import Json

_TYPES: dict[str, tuple[type, ...]] = {
    "object": (dict,),
    "array": (list,),
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
}
_OWN = ("apiVersion", "kind", "metadata")
_LEAST = {"minimum", "minLength", "minItems", "minProperties"}
_MOST = {"maximum", "maxLength", "maxItems", "maxProperties"}


def conformed(value: Json, schema: Json, before: Json | None) -> Json:
    """Return the object as it is stored; what it shares with `before` is not looked at again. Raises a 422."""
    own = {name: value[name] for name in _OWN}
    return {**_object({**value, "metadata": {}}, schema, before, ""), **own}


def _value(value: Any, schema: Json, before: Any, path: str) -> Any:
    if value is before or (value is None and schema.get("nullable")):
        return value
    if type(value) is float and value.is_integer():
        value = int(value)
    if "type" in schema and type(value) not in _TYPES[schema["type"]]:
        raise invalid(path, f"must be of type {schema['type']}")
    _check(value, schema, path)
    if isinstance(value, dict):
        return _object(value, schema, before, f"{path}.")
    if isinstance(value, list) and "items" in schema:
        return [_value(one, schema["items"], _OWN, f"{path}[{index}]") for index, one in enumerate(value)]
    return value


def _object(value: Json, schema: Json, before: Any, prefix: str) -> Json:
    known, others = schema.get("properties") or {}, schema.get("additionalProperties")
    old = before if isinstance(before, dict) else {}
    after = {}
    for name, one in value.items():
        inner = known.get(name, others)
        if not isinstance(inner, dict):
            if others or schema.get("x-kubernetes-preserve-unknown-fields"):
                after[name] = one
        elif one is not None or inner.get("nullable"):
            after[name] = _value(one, inner, old.get(name), prefix + name)
    for name, inner in known.items():
        if "default" in inner and name not in after:
            after[name] = _value(inner["default"], inner, None, prefix + name)
    for name in schema.get("required", ()):
        if name not in after:
            raise invalid(prefix + name, "Required value")
    return after


def _check(value: Any, schema: Json, path: str) -> None:
    if "enum" in schema and value not in schema["enum"]:
        raise invalid(path, f"Unsupported value: {value}")
    if "pattern" in schema and isinstance(value, str) and not re.search(schema["pattern"], value):
        raise invalid(path, f"should match {schema['pattern']}")
    size = len(value) if isinstance(value, str | list | dict) else value
    for name in schema:
        if (name in _LEAST and size < schema[name]) or (name in _MOST and size > schema[name]):
            raise invalid(path, f"{name} is {schema[name]}")
