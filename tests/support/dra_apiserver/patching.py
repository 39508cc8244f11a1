"""Merge patches, strategic ones, and apply. The result shares what the patch leaves alone."""

from typing import Any

from dra_apiserver.statuses import bad_request, conflict
from dra_kube.api import Json

_MERGE_KEYS = {
    "conditions": "type",
    "ownerReferences": "uid",
    "containers": "name",
    "initContainers": "name",
    "resourceClaims": "name",
    "resourceClaimStatuses": "name",
    "schedulingGates": "name",
    "volumes": "name",
    "reservedFor": "uid",
    "addresses": "type",
    "podIPs": "ip",
    "hostIPs": "ip",
}
"""By what the entries of a list are matched. Other lists are replaced, except finalizers, which are a set."""
_DELETE_FROM = "$deleteFromPrimitiveList/"


def merged(before: Any, patch: Any) -> Any:
    """Return the result of a JSON merge patch (RFC 7386)."""
    if not isinstance(patch, dict):
        return patch
    after = dict(before) if isinstance(before, dict) else {}
    for key, value in patch.items():
        if value is None:
            after.pop(key, None)
        else:
            after[key] = merged(after.get(key), value)
    return after


def strategically_merged(before: Any, patch: Json) -> Json:
    """Return the result of a strategic merge patch."""
    after = dict(before) if isinstance(before, dict) and patch.get("$patch") != "replace" else {}
    for key, value in patch.items():
        if key.startswith(_DELETE_FROM):
            name = key.removeprefix(_DELETE_FROM)
            after[name] = [one for one in after.get(name, ()) if one not in value]
        elif key.startswith("$"):
            continue
        elif value is None:
            after.pop(key, None)
        elif isinstance(value, dict):
            after[key] = strategically_merged(after.get(key), value)
        elif key == "finalizers":
            after[key] = list(dict.fromkeys((*value, *after.get(key, ()))))
        elif key in _MERGE_KEYS:
            after[key] = _merged_list(after.get(key) or [], value, _MERGE_KEYS[key])
        else:
            after[key] = value
    return after


def applied(before: Json, wanted: Json, last: Json, *, is_forced: bool) -> Json:
    """Return the result of a server-side apply. Raises a 409 if it would change a field of somebody else.

    A field is the manager's own while it has the value that the manager applied last. A list is one field.
    """
    after = dict(before)
    for key in (*wanted, *(one for one in last if one not in wanted)):
        old, new = before.get(key), wanted.get(key)
        if isinstance(old, dict) and isinstance(new, dict | None):
            after[key] = applied(old, new or {}, last.get(key) or {}, is_forced=is_forced)
            if new is None and not after[key]:
                del after[key]
        elif new is not None:
            if old not in (None, new, last.get(key)) and not is_forced:
                raise conflict(f"the field {key} has another manager")
            after[key] = new
        elif old == last.get(key):
            after.pop(key, None)
    return after


def _merged_list(before: list[Json], patch: list[Json], key: str) -> list[Json]:
    if any(key not in one for one in patch):
        raise bad_request(f"an entry of a list does not contain its merge key {key}")
    entries = {one[key]: one for one in before}
    places = {name: place for place, name in enumerate(entries)}
    named = {one[key] for one in patch}
    others, merged = [name for name in entries if name not in named], {}
    # As on the real server, the patch keeps its order, and yields only to entries that were ahead of the same entry.
    for one in patch:
        if one.get("$patch") != "delete":
            while others and places[others[0]] < places.get(one[key], -1):
                ahead = others.pop(0)
                merged[ahead] = entries[ahead]
            merged[one[key]] = strategically_merged(merged.get(one[key], entries.get(one[key])), one)
    return [*merged.values(), *(entries[name] for name in others)]
