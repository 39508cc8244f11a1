"""Lists in pages, and watches."""

from collections.abc import Mapping

from dra_apiserver.object_store import ObjectStore, with_metadata
from dra_apiserver.selections import Test
from dra_apiserver.served_kinds import ServedKind
from dra_apiserver.statuses import StatusError, bad_request
from dra_kube.api import Json

METADATA_ONLY = "PartialObjectMetadata"


def shown(value: Json, accept: str) -> Json:
    """Return the object, or only its metadata if the client asks for that."""
    if METADATA_ONLY not in accept:
        return value
    return {"apiVersion": "meta.k8s.io/v1", "kind": METADATA_ONLY, "metadata": value["metadata"]}


def listed(store: ObjectStore, kind: ServedKind, test: Test | None, query: Mapping[str, str], accept: str) -> Json:
    """Return a page of a list. All pages show the moment of the first. Raises `StatusError`."""
    at, _, last = query.get("continue", "").partition(":")
    if at and not at.isdecimal():
        raise bad_request("continue key is not valid")
    version = int(at or store.version)
    objects = store.at(version, kind) if at else store.objects[kind]
    places = (("/".join(key), one) for key, one in objects.items() if test is None or test(one))
    found = sorted(one for one in places if one[0] > last)
    metadata, limit = {"resourceVersion": str(version)}, int(query.get("limit") or 0)
    if 0 < limit < len(found):
        del found[limit:]
        metadata["continue"] = f"{version}:{found[-1][0]}"
    if METADATA_ONLY in accept:
        items = [shown(one, accept) for _, one in found]
        return {"apiVersion": "meta.k8s.io/v1", "kind": f"{METADATA_ONLY}List", "metadata": metadata, "items": items}
    # Lists of Kubernetes' own kinds name kind and version once for all items.
    items = [one if kind.schema else _bare(one) for _, one in found]
    return {"apiVersion": kind.api_version, "kind": f"{kind.kind}List", "metadata": metadata, "items": items}


def _bare(value: Json) -> Json:
    return {name: one for name, one in value.items() if name not in {"apiVersion", "kind"}}


class MemoryWatch:
    """A place in the log of a kind. Without a version to start after, it begins with the objects that are there."""

    def __init__(self, store: ObjectStore, kind: ServedKind, test: Test | None, version: str, accept: str) -> None:
        self.kind = kind
        self.version = int(version or 0)
        self._store = store
        self._test = test or bool
        self._accept = accept

    def poll(self) -> list[Json]:
        """Return the events since the last call. An object that enters or leaves the selection is added or deleted."""
        if not self.version:
            self.version = self._store.version
            return [self._event("ADDED", one) for one in self._store.objects[self.kind].values() if self._test(one)]
        try:
            changes = self._store.since(self.version, self.kind)
        except StatusError as error:
            return [{"type": "ERROR", "object": error.status}]
        self.version = max(self.version, self._store.version)
        events = []
        for version, _, before, after in changes:
            was_in = before is not None and self._test(before)
            if after is not None and self._test(after):
                events.append(self._event("MODIFIED" if was_in else "ADDED", after))
            elif before is not None and was_in:
                events.append(self._event("DELETED", with_metadata(before, resourceVersion=str(version))))
        return events

    def bookmark(self) -> Json:
        """Return the event that says how far the last call has come."""
        metadata = {"resourceVersion": str(self.version)}
        return self._event(
            "BOOKMARK", {"apiVersion": self.kind.api_version, "kind": self.kind.kind, "metadata": metadata}
        )

    def _event(self, kind: str, value: Json) -> Json:
        return {"type": kind, "object": shown(value, self._accept)}
