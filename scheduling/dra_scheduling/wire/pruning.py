"""Takes the fields that a `StrictValue` does not have out of JSON, and notes those that may decide placement.

Only an object that the decoder has refused comes here, so all others cost nothing.
"""

from collections.abc import Mapping
from contextlib import suppress
from functools import cache
from typing import Any, TypeVar, get_args, get_origin

import msgspec

from dra_scheduling.model.base import UNKNOWN_FIELDS, StrictValue
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.wire.faults import Convert, is_struct, present_type

T = TypeVar("T")
_RETIRED = frozenset(f"PodGroup.spec.{name}" for name in ("parallelism", "completions", "backoffLimit"))
"""Older releases of KAI have these. They are about the life of a Job."""


def pruned(kind: type[Any], raw: object, convert: Convert) -> object:
    """Return JSON without its unknown fields. If its spec has `unknown_fields`, they are listed there."""
    metadata = raw.get("metadata") if isinstance(raw, dict) else None
    pruner = _Pruner(convert, is_stored=isinstance(metadata, dict) and bool(metadata.get("uid")))
    return pruner.with_notes(kind, raw) if kind in KIND_OF else pruner.part(kind, raw, "")


def decoded(kind: type[T], text: str) -> T:
    """Return the JSON of a setting or annotation, without the unknown fields of its `StrictValue`s."""
    try:
        return msgspec.json.decode(text, type=kind)
    except msgspec.ValidationError:
        with suppress(RecursionError):
            return _convert(kind, pruned(kind, msgspec.json.decode(text), _convert))
        raise


def _convert(kind: type[T], raw: object) -> T:
    return msgspec.convert(raw, kind)


class _Pruner:
    def __init__(self, convert: Convert, *, is_stored: bool) -> None:
        self._convert, self._is_stored = convert, is_stored
        self._found: list[str] = []

    def with_notes(self, kind: type[Any], raw: object) -> object:
        """Return an object without its unknown fields, and with those of its spec noted there."""
        if not isinstance(raw, dict) or not isinstance(spec := raw.get("spec"), dict):
            return self.part(kind, raw, "")
        if kind is ResourceClaimTemplate:
            return {**raw, "spec": self.with_notes(ResourceClaim, spec)}
        struct: type[msgspec.Struct] = kind
        model, noted = _fields(struct).get("spec"), spec.get(UNKNOWN_FIELDS, [])
        if not is_struct(model) or UNKNOWN_FIELDS not in _fields(model) or not isinstance(noted, list):
            return self.part(kind, raw, "")
        spec = self._struct(model, spec, f"{KIND_OF[kind].name}.spec")
        rest = self._struct(kind, {**raw, "spec": {}}, "")
        return {**rest, "spec": {**spec, UNKNOWN_FIELDS: noted + sorted(set(self._found) - _RETIRED)}}

    def part(self, kind: object, raw: object, path: str) -> object:
        """Return a value without its unknown fields. Without a path they are not noted."""
        if isinstance(raw, dict) and is_struct(kind):
            return self._struct(kind, raw, path)
        if isinstance(raw, dict) and get_origin(kind) is dict:
            return self._entries(get_args(kind)[1], raw, path, may_drop=True)
        if isinstance(raw, list) and get_origin(kind) is tuple and get_args(kind)[-1] is ...:
            # In a manifest, such an item is more likely misspelt, or of an older API version.
            return [*self._entries(get_args(kind)[0], dict(enumerate(raw)), path, may_drop=self._is_stored).values()]
        return raw

    def _struct(self, kind: type[msgspec.Struct], raw: dict[str, object], path: str) -> dict[str, object]:
        known = _fields(kind)
        if path and issubclass(kind, StrictValue):
            self._found += (f"{path}.{name}" for name, value in raw.items() if name not in known and value != [])
        return {
            name: self.part(known[name], value, path and f"{path}.{name}") if name in known else value
            for name, value in raw.items()
            if name in known or not issubclass(kind, StrictValue)
        }

    def _entries(self, kind: object, raw: dict[Any, object], path: str, *, may_drop: bool) -> dict[Any, object]:
        """Leave out what makes no sense without its unknown field, such as a counter with `valueFrom` for `value`."""
        kept = {}
        for key, value in raw.items():
            before = len(self._found)
            kept[key] = self.part(kind, value, path)
            if may_drop and len(self._found) > before:
                try:
                    self._convert(kind, kept[key])
                except msgspec.ValidationError:
                    del kept[key]
        return kept


@cache
def _fields(kind: type[msgspec.Struct]) -> Mapping[str, object]:
    return {one.encode_name: present_type(one.type) for one in msgspec.structs.fields(kind)}
