"""What etcd does for the server: objects, versions and the log of changes. A stored object is never changed."""

from bisect import bisect_right
from collections import defaultdict, deque
from collections.abc import Callable
from operator import attrgetter
from typing import NamedTuple

import msgspec
import orjson

from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import expired
from dra_kube.api import Json

Key = tuple[str, str]
"""Namespace and name."""
_VERSION = attrgetter("version")


class StoredChange(NamedTuple):
    """One entry of the log; `before` is None for a creation and `after` for a removal."""

    version: int
    kind: ServedKind
    before: Json | None
    after: Json | None

    @property
    def object(self) -> Json:
        """The object as it is now, or was last."""
        return self.after or self.before or {}


def copied(value: Json) -> Json:
    """Return the value as it comes out of JSON. As on the real server, a number beyond 64 bits becomes a float."""
    copy: Json = orjson.loads(msgspec.json.encode(value))
    return copy


def key_of(value: Json) -> Key:
    """Return namespace and name."""
    metadata = value["metadata"]
    return metadata.get("namespace", ""), metadata["name"]


def with_metadata(value: Json, **fields: object) -> Json:
    """Return the object with these fields of its metadata."""
    return {**value, "metadata": {**value["metadata"], **fields}}


class ObjectStore:
    """`listeners` hear of every change in order, once the request that made it is through. They may write."""

    def __init__(self) -> None:
        self.version = 1
        self.compacted = 0
        self.objects: defaultdict[ServedKind, dict[Key, Json]] = defaultdict(dict)
        self.listeners: list[Callable[[StoredChange], None]] = []
        self._log: list[StoredChange] = []
        self._logs: defaultdict[ServedKind, list[StoredChange]] = defaultdict(list)
        self._untold: deque[StoredChange] = deque()
        self._is_telling = False

    def write(self, kind: ServedKind, value: Json) -> Json:
        """Store the object under the next version."""
        key, objects = key_of(value), self.objects[kind]
        self.version += 1
        before = objects.get(key)
        objects[key] = after = with_metadata(value, resourceVersion=str(self.version))
        self._note(StoredChange(self.version, kind, before, after))
        return after

    def remove(self, kind: ServedKind, key: Key) -> Json:
        """Let the object vanish."""
        self.version += 1
        before = self.objects[kind].pop(key)
        self._note(StoredChange(self.version, kind, before, None))
        return with_metadata(before, resourceVersion=str(self.version))

    def since(self, version: int, kind: ServedKind | None = None) -> list[StoredChange]:
        """Return the changes after a version, of one kind or of all. Raises a 410 if they are forgotten."""
        if version < self.compacted:
            raise expired(version)
        log = self._log if kind is None else self._logs[kind]
        return log[bisect_right(log, version, key=_VERSION) :] if log and log[-1].version > version else []

    def at(self, version: int, kind: ServedKind) -> dict[Key, Json]:
        """Return the objects of a kind as they were. Raises a 410 if that is forgotten."""
        objects = dict(self.objects[kind])
        for change in reversed(self.since(version, kind)):
            if change.before is None:
                del objects[key_of(change.object)]
            else:
                objects[key_of(change.before)] = change.before
        return objects

    def compact(self, version: int | None = None) -> None:
        """Forget the changes up to a version, or all."""
        self.compacted = max(self.compacted, self.version if version is None else min(version, self.version))
        for log in (self._log, *self._logs.values()):
            del log[: bisect_right(log, self.compacted, key=_VERSION)]

    def tell(self) -> None:
        """Let the listeners hear what they have not heard yet."""
        if self._is_telling:
            return
        self._is_telling = True
        try:
            while self._untold:
                change = self._untold.popleft()
                for listener in tuple(self.listeners):
                    listener(change)
        finally:
            self._is_telling = False

    def _note(self, change: StoredChange) -> None:
        self._log.append(change)
        self._logs[change.kind].append(change)
        self._untold.append(change)
