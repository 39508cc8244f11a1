"""Creation, update and deletion, as they are for objects of every kind."""

import time
import zlib
from collections.abc import Callable
from functools import lru_cache

from dra_apiserver.crd_schemas import conformed
from dra_apiserver.garbage import FOREGROUND, ORPHAN, Owners
from dra_apiserver.kind_rules import GRACE_SECONDS, check, first_status, with_defaults
from dra_apiserver.object_store import Key, ObjectStore, key_of, with_metadata
from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import StatusError, conflict, invalid, not_found
from dra_kube.api import Json

LONGEST_PREFIX = 58
_LETTERS = "bcdfghjklmnpqrstvwxz2456789"
_SERVERS_OWN = ("resourceVersion", "creationTimestamp", "generation", "deletionTimestamp", "deletionGracePeriodSeconds")
_POLICIES = {"Foreground": FOREGROUND, "Orphan": ORPHAN}


@lru_cache(maxsize=256)
def _timestamp(seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class ObjectWrites:
    """All methods raise `StatusError`. With `is_dry` they answer as ever and store nothing."""

    def __init__(self, store: ObjectStore, now: Callable[[], float], new_id: Callable[[], str]) -> None:
        self.store = store
        self.owners = Owners()
        self._now = now
        self._new_id = new_id

    def timestamp(self, later: float = 0) -> str:
        """Return the time as objects write it."""
        return _timestamp(int(self._now() + later))

    def found(self, kind: ServedKind, key: Key, preconditions: Json | None = None) -> Json:
        """Return the object if it is there, with the UID and the resourceVersion that are asked for."""
        value = self.store.objects[kind].get(key)
        if value is None:
            raise not_found(kind.plural, key[1])
        for name in ("uid", "resourceVersion") if preconditions else ():
            if preconditions and preconditions.get(name) and preconditions[name] != value["metadata"][name]:
                raise conflict(f"{kind.plural} {key[1]}: the precondition {name} failed")
        return value

    def put(self, kind: ServedKind, value: Json) -> Json:
        """Store the object unchecked, with what it lacks of UID, time of creation and generation."""
        before = self.store.objects[kind].get(key_of(value))
        if before is None or value["metadata"].get("uid") not in {None, "", before["metadata"]["uid"]}:
            if before is not None:
                self.remove(kind, before)
            before, own = None, self._first_metadata(kind)
        else:
            own = {name: one for name, one in before["metadata"].items() if name in {"uid", *_SERVERS_OWN[:3]}}
        return self._write(kind, before, {**value, "metadata": own | _without_empty(value["metadata"])})

    def create(self, kind: ServedKind, value: Json, *, is_dry: bool = False) -> Json:
        """Return the new object."""
        metadata = {name: one for name, one in _without_empty(value["metadata"]).items() if name not in _SERVERS_OWN}
        metadata |= self._first_metadata(kind)
        if "name" not in metadata:
            if "generateName" not in metadata:
                raise invalid("metadata.name", "name or generateName is required")
            metadata["name"] = self._generated_name(kind, metadata)
        value = {**value, "metadata": metadata}
        if kind.has_status:
            value = _with_status(value, first_status(kind, value))
        value = _checked(kind, None, value)
        if key_of(value) in self.store.objects[kind]:
            raise StatusError(409, "AlreadyExists", f'{kind.plural} "{metadata["name"]}" already exists')
        if is_dry:
            return value
        return self._write(kind, None, value)

    def update(
        self, kind: ServedKind, before: Json, value: Json, *, of_status: bool = False, is_dry: bool = False
    ) -> Json:
        """Return the object after a change of its status, or of all else. What changes nothing is not written."""
        old, given = before["metadata"], value["metadata"]
        if (given.get("resourceVersion") or old["resourceVersion"]) != old["resourceVersion"]:
            raise conflict(f"{kind.plural} {old['name']}: the object has been modified")
        metadata = {name: one for name, one in _without_empty(given).items() if name not in _SERVERS_OWN}
        metadata = {"uid": old["uid"], **metadata, **{name: old[name] for name in _SERVERS_OWN if name in old}}
        if of_status:
            after = _with_status({**before, "metadata": _status_metadata(kind, old, metadata)}, value.get("status"))
        else:
            after = {**value, "metadata": metadata}
            after = _with_status(after, before.get("status")) if kind.has_status else after
        after = _checked(kind, before, after)
        if after == before:
            return before
        if kind.has_generation and not of_status and {**after, "metadata": old} != before:
            after = with_metadata(after, generation=old.get("generation", 0) + 1)
        if is_dry:
            return after
        if "deletionTimestamp" in old and not _is_kept(after):
            self.remove(kind, before)
            return after
        return self._write(kind, before, after)

    def force(self, kind: ServedKind, before: Json, after: Json) -> Json:
        """Store a change that the server makes itself."""
        return self._write(kind, before, after)

    def delete(self, kind: ServedKind, before: Json, options: Json, *, is_dry: bool = False) -> tuple[Json, bool]:
        """Return the object, and whether it is gone: finalizers keep it, and a pod on a node has its grace period."""
        old = before["metadata"]
        grace = _grace_seconds(before, options) if kind.name == "pods" else 0
        marks: Json = {}
        if "deletionTimestamp" not in old or grace < old.get("deletionGracePeriodSeconds", 0):
            marks = {"deletionTimestamp": self.timestamp(grace), "deletionGracePeriodSeconds": grace}
            if "generation" in old and "deletionTimestamp" not in old:
                marks["generation"] = old["generation"] + 1
        finalizer = _POLICIES.get(options.get("propagationPolicy", ""))
        if finalizer and finalizer not in old.get("finalizers", ()):
            marks["finalizers"] = [*old.get("finalizers", ()), finalizer]
        after = with_metadata(before, **marks)
        is_kept = _is_kept(after)
        # A pod is marked even if it goes at once.
        if marks and not is_dry and (is_kept or kind.name == "pods"):
            before = after = self._write(kind, before, after)
        return (after if is_kept or is_dry else self.remove(kind, before)), not is_kept

    def _write(self, kind: ServedKind, before: Json | None, value: Json) -> Json:
        after = self.store.write(kind, value)
        self.owners.note(kind, before, after)
        return after

    def remove(self, kind: ServedKind, before: Json) -> Json:
        """Let the object vanish."""
        self.owners.note(kind, before, None)
        return self.store.remove(kind, key_of(before))

    def _first_metadata(self, kind: ServedKind) -> Json:
        own = {"uid": self._new_id(), "creationTimestamp": self.timestamp()}
        return {**own, "generation": 1} if kind.has_generation else own

    def _generated_name(self, kind: ServedKind, metadata: Json) -> str:
        number = zlib.crc32(metadata["uid"].encode())
        while True:
            letters = (_LETTERS[number // len(_LETTERS) ** place % len(_LETTERS)] for place in range(5))
            name: str = metadata["generateName"][:LONGEST_PREFIX] + "".join(letters)
            if (metadata.get("namespace", ""), name) not in self.store.objects[kind]:
                return name
            number += 1


def _checked(kind: ServedKind, before: Json | None, after: Json) -> Json:
    if kind.schema is not None:
        after = conformed(after, kind.schema, before)
    elif before is None or after.get("spec") is not before.get("spec"):
        after = with_defaults(kind, after)
    check(kind, before and (before if before.get("spec") == after.get("spec") else with_defaults(kind, before)), after)
    return after


def _status_metadata(kind: ServedKind, old: Json, new: Json) -> Json:
    """Return the metadata after a write to the status. That of a custom resource ignores all of it, even the UID."""
    if kind.schema is not None:
        return old
    return new if kind.name in {"pods", "nodes"} else {**old, "uid": new["uid"]}


def _with_status(value: Json, status: Json | None) -> Json:
    rest = {name: one for name, one in value.items() if name != "status"}
    return rest if status is None else {**rest, "status": status}


def _without_empty(metadata: Json) -> Json:
    return {name: one for name, one in metadata.items() if one or one == 0}


def _is_kept(value: Json) -> bool:
    return bool(value["metadata"].get("finalizers") or value["metadata"].get("deletionGracePeriodSeconds"))


def _grace_seconds(pod: Json, options: Json) -> int:
    spec = pod.get("spec") or {}
    if not spec.get("nodeName") or (pod.get("status") or {}).get("phase") in {"Succeeded", "Failed"}:
        return 0
    asked = options.get("gracePeriodSeconds")
    if asked is None:
        asked = pod["metadata"].get(
            "deletionGracePeriodSeconds", spec.get("terminationGracePeriodSeconds", GRACE_SECONDS)
        )
    return int(asked)
