"""What programs other than Python's rely on, as sets of words: the same reading for a release and for today."""

import gzip
import json
import re
from pathlib import Path

import yaml

FOLDER = Path(__file__).parents[2] / "releases"
DATA_KEYS = frozenset({"labels", "annotations"})
"""The keys below these are data."""


def having(name):
    """The releases that have this file, and the folders of their further scenarios that do."""
    return sorted(path.parent.relative_to(FOLDER).as_posix() for path in FOLDER.rglob(f"{name}.gz"))


RELEASES = having("offers.json")


def flags_in(help_text):
    """The flags that a help text lists."""
    heads = re.findall(r"^  (-\S.*?)(?:  |$)", help_text, re.MULTILINE)
    return sorted({flag for head in heads for flag in re.findall(r"(?<!\S)--?[A-Za-z][\w-]*", head)})


def json_keys(value, path=""):
    if isinstance(value, list):
        return {key for one in value for key in json_keys(one, f"{path}[]")}
    found = set()
    for key, one in value.items() if isinstance(value, dict) else ():
        found |= {f"{path}.{key}", *(() if key in DATA_KEYS else json_keys(one, f"{path}.{key}"))}
    return found


def metric_types(exposition):
    """Each metric of a page of /metrics with its type."""
    pairs = re.findall(r"^# TYPE (dra_\w+) (\w+)", exposition, re.MULTILINE)
    return {name: kind for name, kind in pairs if not name.endswith("_created")}


def crd_fields(checkout):
    """For each served version of a CRD: the paths of its fields, with type, `!` if required, and allowed values."""
    found = {}
    for path in sorted((checkout / "crds").glob("*_*.yaml")):
        crd = yaml.load(path.read_text(), yaml.CSafeLoader)
        for version in crd["spec"]["versions"]:
            if version["served"]:
                schema = version["schema"]["openAPIV3Schema"]
                found[f"{crd['metadata']['name']}/{version['name']}"] = dict(_fields(schema, "", is_required=False))
    return found


def _fields(schema, path, *, is_required):
    yield path, [schema.get("type", "any") + "!" * is_required, *schema.get("enum", ())]
    for name, one in schema.get("properties", {}).items():
        yield from _fields(one, f"{path}.{name}", is_required=name in schema.get("required", ()))
    for key, mark in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(schema.get(key), dict):
            yield from _fields(schema[key], path + mark, is_required=False)


def crd_breaks(old, new):
    """Why an object that was valid by the fields `old` may be refused or pruned by `new`."""
    for path, (kind, *values) in old.items():
        if path not in new:
            yield f"{path} is gone"
        elif new[path][0] not in {kind, kind.rstrip("!")}:
            yield f"{path} was {kind}, and is {new[path][0]}"
        elif new[path][1:] and not (values and set(values) <= set(new[path][1:])):
            yield f"{path} allows fewer values"
    for path, (kind, *_) in new.items():
        if kind.endswith("!") and path not in old and path.rpartition(".")[0] in old:
            yield f"{path} is new and required"


def save(path, content):
    """Write bytes, or a value as JSON, compressed and without a time."""
    data = content if isinstance(content, bytes) else json.dumps(content, indent=0, sort_keys=True).encode()
    path.write_bytes(gzip.compress(data, mtime=0))


def opened(release, name):
    data = gzip.decompress((FOLDER / release / f"{name}.gz").read_bytes())
    return json.loads(data) if name.endswith(".json") else data
