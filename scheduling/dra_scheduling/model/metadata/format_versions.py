"""The format version of dumps and of the JSON that the scheduler writes into annotations.

What has none is of version 1. A JSON object says it in a key, and a list in an annotation beside it, since earlier
releases ignore both. A field that older readers may overlook needs no new version.
"""

from collections.abc import Iterator, Mapping

import msgspec

FORMAT_VERSION = 1
VERSION_KEY = "formatVersion"
NOMINATED_PODS_VERSION = "dra-scheduler.dev/nominated-pods-version"
DUMP_VERSION = "dra-scheduler.dev/dump-version"
JSON_OBJECTS = tuple(
    f"dra-scheduler.dev/{name}"
    for name in ("guarded-fields", "carried-fields", "workload", "disruption", "replaces", "closed", "unfit")
)
"""The annotations that have the key."""
_START = f'{{"{VERSION_KEY}":{FORMAT_VERSION},'


class _Versioned(msgspec.Struct):
    version: object = msgspec.field(name=VERSION_KEY, default=FORMAT_VERSION)


def versioned(text: str) -> str:
    """Return a JSON object with the format version as its first key."""
    return f"{_START[:-1]}}}" if text == "{}" else _START + text[1:]


def version_problem(version: object) -> str:
    """Return why this release cannot read a format version, empty if it can."""
    if version is None or str(version) == str(FORMAT_VERSION):
        return ""
    return f"expected format version {FORMAT_VERSION}, got {str(version)[:20]}: it needs a newer dra-scheduler"


def json_problem(text: str | bytes) -> str:
    """Return `version_problem` of a JSON object. What else is wrong with it is for its reader to say."""
    if isinstance(text, str) and text.startswith(_START):
        return ""
    try:
        return version_problem(msgspec.json.decode(text, type=_Versioned).version)
    except msgspec.DecodeError, UnicodeError, RecursionError:
        return ""


def format_problems(annotations: Mapping[str, object]) -> Iterator[tuple[str, str]]:
    """Yield path and problem of each annotation whose format is too new."""
    for name, value in annotations.items():
        if name in {NOMINATED_PODS_VERSION, DUMP_VERSION}:
            problem = version_problem(value)
        else:
            problem = json_problem(value) if name in JSON_OBJECTS and isinstance(value, str) else ""
        if problem:
            yield f'$.metadata.annotations["{name}"]', problem
