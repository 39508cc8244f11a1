"""Which shard the owners of a pod name. As in KAI, a label on the workload is enough.

The scheduler watches no custom kind. The role `podgroups` repeats the label of such a workload on its PodGroups.
"""

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.jobs.members.membership import is_relay
from dra_scheduling.jobs.owners.owner_index import LONGEST_LINEAGE
from dra_scheduling.jobs.owners.owner_kinds import GroupedBy, owner_kind, parent_of
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.shards import Shard
from dra_scheduling.model.workloads import OwnerObject

REMEMBERED = 4096
"""So many deleted owners still count. Their pods outlive them, and no other shard is to start or charge those."""


def owner_id(namespace: str, kind: str, name: str) -> str:
    """Return one text for an owner, which is no `group_id`."""
    return f"{namespace}/{kind}/{name}"


class OwnerShards:
    """The labels of owners, and their own owners. Objects may arrive in any order."""

    def __init__(self, shard: Shard) -> None:
        self._shard = shard
        self._said: dict[str, dict[str, tuple[str, str]]] = {}
        """By owner and by the name of each object that speaks for it: when that was created, and its shard."""
        self._parents: dict[str, str] = {}
        self._children: dict[str, set[str]] = {}
        self._deleted: dict[str, None] = {}

    def shard_of(self, owner: str) -> str:
        """Return the shard of the topmost owner with the label, from this one upwards; empty if there is none."""
        found = ""
        for _ in range(LONGEST_LINEAGE):
            if owner not in self._said:
                break
            # The newest, since the group of a deleted workload may outlive the arrival of its namesake's.
            found = max(self._said[owner].values())[1] or found
            owner = self._parents.get(owner, "")
        return found

    def follow(self, value: OwnerObject | PodGroup, *, is_gone: bool) -> set[str]:
        """Take note of an object; return the owners whose shard that changes."""
        meta, owner = value.metadata, _spoken_for(value)
        if not owner:
            return set()
        before = self.shard_of(owner)
        if is_gone:
            self._remove(owner, meta.name, is_remembered=not is_relay(meta))
        else:
            if owner in self._deleted:
                self._forget(owner)
            named = self._shard.named_in(meta.labels) if self._shard.label in meta.labels else ""
            self._said.setdefault(owner, {})[meta.name] = meta.creation_timestamp, named
            parent = None if isinstance(value, PodGroup) else parent_of(meta)
            self._set_parent(owner, None if parent is None else owner_id(meta.namespace, parent.kind, parent.name))
        return set() if self.shard_of(owner) == before else self._downwards(owner)

    def _remove(self, owner: str, speaker: str, *, is_remembered: bool) -> None:
        said = self._said.get(owner, {})
        if said.keys() != {speaker}:
            said.pop(speaker, None)
        elif not is_remembered:
            # A namesake without labels gets no relay, so nothing would correct this one.
            self._forget(owner)
        else:
            self._deleted[owner] = None
            if len(self._deleted) > REMEMBERED:
                self._forget(next(iter(self._deleted)))

    def _forget(self, owner: str) -> None:
        del self._said[owner]
        self._deleted.pop(owner, None)
        self._set_parent(owner, None)

    def _set_parent(self, owner: str, parent: str | None) -> None:
        move_member(self._children, owner, exchange(self._parents, owner, parent), parent)

    def _downwards(self, owner: str) -> set[str]:
        found, level = set[str](), {owner}
        while level:
            found |= level
            level = {child for one in level for child in self._children.get(one, ())} - found
        return found


def _spoken_for(value: OwnerObject | PodGroup) -> str:
    meta = value.metadata
    if not isinstance(value, PodGroup):
        return owner_id(meta.namespace, KIND_OF[type(value)].name, meta.name)
    for owner in meta.owner_references[:1] if value.is_managed else ():
        if is_relay(meta) or owner_kind(owner).grouped_by is GroupedBy.SPEC:
            return owner_id(meta.namespace, owner.kind, owner.name)
    return ""
