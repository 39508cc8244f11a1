"""The garbage collector: what has lost all its owners is deleted."""

from collections import deque
from collections.abc import Iterator
from typing import TYPE_CHECKING

from dra_apiserver.object_store import Key, key_of, with_metadata
from dra_apiserver.served_kinds import ServedKind
from dra_kube.api import Json

if TYPE_CHECKING:
    from dra_apiserver.object_writes import ObjectWrites

FOREGROUND, ORPHAN = "foregroundDeletion", "orphan"


class Owners:
    """Who owns whom, and the objects that the collector has to look at."""

    def __init__(self) -> None:
        self.places: dict[str, tuple[ServedKind, Key]] = {}
        self.dependents: dict[str, dict[str, None]] = {}
        self.due: deque[str] = deque()

    def note(self, kind: ServedKind, before: Json | None, after: Json | None) -> None:
        """Take in a change."""
        uid = (after or before or {})["metadata"]["uid"]
        old, new = _references(before), _references(after)
        if after is None:
            self.places.pop(uid, None)
            self.due.extend(self.dependents.get(uid, ()))
        elif before is None:
            self.places[uid] = kind, key_of(after)
        if old != new:
            for owner in (one["uid"] for one in old):
                self.dependents.get(owner, {}).pop(uid, None)
                if not self.dependents.get(owner):
                    self.dependents.pop(owner, None)
                self.due.append(owner)
            for one in new:
                self.dependents.setdefault(one["uid"], {})[uid] = None
        if after is not None and (old != new or _waits_for(after)):
            self.due.append(uid)


class GarbageCollector:
    """As in kube-controller-manager. An owner of a kind that is not served cannot be looked up, so it counts."""

    def __init__(self, writes: ObjectWrites, served: dict[tuple[str, str], ServedKind]) -> None:
        self._writes = writes
        self._owners = writes.owners
        self._served = served

    def collect(self) -> None:
        """Do all that is due."""
        while self._owners.due:
            for kind, value in self._found(self._owners.due.popleft()):
                if finalizer := _waits_for(value):
                    self._finish(value["metadata"]["uid"], finalizer)
                elif "deletionTimestamp" not in value["metadata"]:
                    self._look_at(kind, value)

    def _found(self, *uids: str) -> Iterator[tuple[ServedKind, Json]]:
        for uid in uids:
            if place := self._owners.places.get(uid):
                yield place[0], self._writes.store.objects[place[0]][place[1]]

    def _look_at(self, kind: ServedKind, value: Json) -> None:
        references = _references(value)
        solid = [one for one in references if self._is_solid(one)]
        if solid and solid != references:
            self._writes.update(kind, value, with_metadata(value, ownerReferences=solid))
        elif references and not solid:
            is_awaited = any(self._found(*(one["uid"] for one in references)))
            has_own = is_awaited and value["metadata"]["uid"] in self._owners.dependents
            self._writes.delete(kind, value, {"propagationPolicy": "Foreground"} if has_own else {})

    def _is_solid(self, reference: Json) -> bool:
        if (reference.get("apiVersion"), reference.get("kind")) not in self._served:
            return True
        return any(_waits_for(owner) != FOREGROUND for _, owner in self._found(reference["uid"]))

    def _finish(self, uid: str, finalizer: str) -> None:
        for kind, value in self._found(*self._owners.dependents.get(uid, ())):
            if finalizer == ORPHAN:
                others = [one for one in _references(value) if one["uid"] != uid]
                self._writes.update(kind, value, with_metadata(value, ownerReferences=others))
            elif "deletionTimestamp" not in value["metadata"]:
                self._look_at(kind, value)
        left = (one for _, value in self._found(*self._owners.dependents.get(uid, ())) for one in _references(value))
        if not any(one["uid"] == uid and one.get("blockOwnerDeletion") for one in left):
            for kind, owner in self._found(uid):
                rest = [one for one in owner["metadata"]["finalizers"] if one != finalizer]
                self._writes.update(kind, owner, with_metadata(owner, finalizers=rest))


def _references(value: Json | None) -> list[Json]:
    return (value["metadata"].get("ownerReferences") or []) if value else []


def _waits_for(value: Json) -> str:
    """Return the collector's finalizer on an object that is being deleted."""
    metadata = value["metadata"]
    finalizers = metadata.get("finalizers", ()) if "deletionTimestamp" in metadata else ()
    return next((one for one in finalizers if one in {FOREGROUND, ORPHAN}), "")
