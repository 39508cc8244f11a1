"""Turns the UIDs in what the scheduler has stored back into names, as far as the user may read those objects."""

from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.jobs.job_names import revealed
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import KubernetesObject, key_of


class KnownUids:
    """The names of the objects of a snapshot and of their owners, which it follows: `snapshot.kept(KnownUids)`."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._keys: dict[str, ObjectKey] = {}
        self._owned: dict[str, set[str]] = {}
        """By UID of an owner, whose kind may not be read, the UIDs of the objects that name it."""
        self._owners: dict[str, ObjectKey] = {}
        for value in snapshot.objects:
            self._changed(type(value), key_of(value), None, value)
        snapshot.watchers.append(self._changed)

    def get(self, uid: str) -> ObjectKey | None:
        """Return namespace and name of the object."""
        return self._keys.get(uid) or self._owners.get(uid)

    def _changed(
        self, kind: type, key: ObjectKey, before: KubernetesObject | None, now: KubernetesObject | None
    ) -> None:
        if kind is KubernetesEvent or not key.namespace:
            return
        if before is not None:
            self._keys.pop(before.metadata.uid, None)
            for owner in before.metadata.owner_references:
                self._owned.get(owner.uid, set()).discard(before.metadata.uid)
                if not self._owned.get(owner.uid):
                    self._owned.pop(owner.uid, None)
                    self._owners.pop(owner.uid, None)
        if now is not None:
            self._keys[now.metadata.uid] = key
            for owner in now.metadata.owner_references:
                self._owned.setdefault(owner.uid, set()).add(now.metadata.uid)
                self._owners[owner.uid] = ObjectKey(key.namespace, owner.name)


def with_known_names(snapshot: Snapshot, text: str) -> str:
    """Return a stored text with the names of the objects that the snapshot has in place of their UIDs."""
    return revealed(text, lambda uid: snapshot.kept(KnownUids).get(uid))


def stored_pod(snapshot: Snapshot, text: str) -> ObjectKey | None:
    """Return the pod that is stored as `NAMESPACE/NAME`, or by its UID if the snapshot has it."""
    namespace, slash, name = text.partition("/")
    if slash:
        return ObjectKey(namespace, name)
    return snapshot.kept(KnownUids).get(text) if text else None
