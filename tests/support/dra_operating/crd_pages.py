"""The field reference of the CRDs, as pages of the manual."""

import json
import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).parents[3]
PAGES = {
    "queue-fields.md": ("Fields of queues and gangs", ("Queue", "PodGroup", "Topology", "QueueUsage")),
    "node-fields.md": ("Fields of node kinds", ("NodePool", "InstanceType", "NodeClaim")),
    "record-fields.md": (
        "Fields of BindRequests and records",
        ("BindRequest", "EvictionRecord", "HoldSet", "DeviceUsage", "DailyUsage", "QueueView"),
    ),
}
"""The title and the kinds of each page."""
OF_EVERY_OBJECT = ("apiVersion", "kind", "metadata")
Schema = Mapping[str, Any]


@cache
def definitions() -> Mapping[str, Schema]:
    """Return the spec of each CRD by its kind."""
    specs = (yaml.load(path.read_text(), yaml.CSafeLoader)["spec"] for path in sorted((ROOT / "crds").glob("*.yaml")))
    return {spec["names"]["kind"]: spec for spec in specs}


def crd_pages() -> Mapping[Path, str]:
    """Return what each page should hold."""
    return {ROOT / "docs/reference" / name: _page(name) for name in PAGES}


def _page(name: str) -> str:
    title, kinds = PAGES[name]
    lines = [f"# {title}", "", "<!-- generated from crds/: python -m dra_operating.pages -->", ""]
    for page, (_, some) in PAGES.items():
        lines.append("- " + ", ".join(f"[{kind}]({page * (page != name)}#{kind.lower()})" for kind in some))
    lines += [
        "",
        "`kubectl explain` shows the same text. `[]` stands for each item of a list, `*` for each key of a map.",
    ]
    for kind in kinds:
        spec = definitions()[kind]
        (version,) = spec["versions"]
        schema = version["schema"]["openAPIV3Schema"]
        scope = "namespaced" if spec["scope"] == "Namespaced" else "cluster-scoped"
        lines += ["", f"## {kind}", "", f"`{spec['group']}/{version['name']}`, {scope}. {_text(schema['description'])}"]
        lines += ["", "| field | type | meaning |", "|---|---|---|", *rows(schema)]
    return "\n".join((*lines, ""))


def rows(schema: Schema) -> Iterator[str]:
    """Yield a row for each field. Fields that an earlier object has too are not repeated.

    Raises:
        ValueError: a field has no description.
    """
    own = {name: one for name, one in schema["properties"].items() if name not in OF_EVERY_OBJECT}
    return _rows({**schema, "properties": own}, "", {})


def _rows(schema: Schema, prefix: str, seen: dict[str, str]) -> Iterator[str]:
    for name, field in schema.get("properties", {}).items():
        path = prefix + name
        if not field.get("description"):
            raise ValueError(f"the field {path} has no description")
        inner, steps = _innermost(field)
        notes = [_text(field["description"])]
        if inner is not field and "description" in inner:
            notes.append(_text(inner["description"]))
        if "enum" in inner:
            notes.append(f"Values: {', '.join(map(_value, inner['enum']))}.")
        if field.get("default", {}) != {}:
            notes.append(f"Default: {_value(field['default'])}.")
        first = (
            seen.setdefault(json.dumps([inner["properties"], inner.get("required")]), path)
            if "properties" in inner
            else path
        )
        if first != path:
            notes.append(f"It has the fields of `{first}`.")
        required = ", required" * (name in schema.get("required", ()))
        yield f"| `{path}` | {_type(field)}{required} | {' '.join(notes)} |"
        if first == path:
            yield from _rows(inner, f"{path}{steps}.", seen)


def _innermost(schema: Schema) -> tuple[Schema, str]:
    """Return the schema of the values within lists and maps, and the path to them."""
    for key, step in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(schema.get(key), dict):
            inner, steps = _innermost(schema[key])
            return inner, step + steps
    return schema, ""


def _type(schema: Schema) -> str:
    for key, word in (("items", "list"), ("additionalProperties", "map")):
        if isinstance(schema.get(key), dict):
            return f"{word} of {_type(schema[key])}"
    if schema.get("x-kubernetes-int-or-string"):
        return "integer or string"
    return "time" if schema.get("format") == "date-time" else str(schema.get("type", "any"))


def _value(value: object) -> str:
    return f"`{value if isinstance(value, str) and value else json.dumps(value)}`"


def _text(description: str) -> str:
    return re.sub(r"[|*]", r"\\\g<0>", " ".join(description.split())).replace("<", "&lt;")
