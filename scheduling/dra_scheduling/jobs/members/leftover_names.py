"""Keeps a workload going whose pods name a PodGroup of Volcano or coscheduling that it has never had.

Releases before 0.9 did not read these names, so a leftover in a template did no harm. Any other pod waits for the
group that it names, since it may only have been seen first.
"""

from collections.abc import Container
from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import COSCHEDULING_GROUP, VOLCANO_GROUP, JobKey
from dra_scheduling.jobs.members.membership import Grouping, GroupSource, Membership, gang_by_owners, membership_of
from dra_scheduling.jobs.owners.owner_index import Lineage, OwnerIndex
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

_KINDS = frozenset({COSCHEDULING_GROUP, VOLCANO_GROUP})
ARRIVAL_SECONDS = 300.0
"""A group that is applied together with its workload has been seen after this time."""


class _Naming(NamedTuple):
    """The group that pods of one owner name, and the gang that this owner would put them in."""

    group: JobKey
    owner: str
    gang: JobKey | None


class LeftoverNames:
    """An index of the pods that name such a group. `groups` are those that exist, and may change.

    A missing group is a leftover if the owner's gang has its PodGroup, which is not made for pods that name another.
    Where the owner makes no gang, it is one if a pod of that owner runs without it. The only pod of an owner
    leaves no such proof behind, so there it is enough that the pod is much younger than the owner.
    """

    def __init__(self, groups: Container[JobKey], owners: OwnerIndex, unread_kinds: Container[str] = ()) -> None:
        self._groups, self._owners, self._unread_kinds = groups, owners, unread_kinds
        self._namings: dict[ObjectKey, _Naming] = {}
        self._pods: dict[_Naming, set[ObjectKey]] = {}
        self._by_group: dict[JobKey, set[ObjectKey]] = {}
        self._is_leftover: dict[_Naming, bool] = {}
        """True once a pod has run without the group, but False once the group was seen; kept while there are pods."""

    def pods_of(self, group: JobKey) -> set[ObjectKey]:
        """Return the pods whose membership depends on whether this group exists."""
        return set(self._by_group.get(group, ()))

    def set_pod(self, pod: Pod, lineage: Lineage, named: Membership | None) -> set[ObjectKey]:
        """Take over a pod with what `membership_of` says; return the other pods whose membership that changes."""
        naming = _naming(pod, lineage, named)
        self._set_naming(pod.key, naming)
        if naming is None or naming.gang is not None or naming.group.kind in self._unread_kinds:
            return set()
        before = self._is_leftover.get(naming, False)
        if naming.group in self._groups:
            self._is_leftover[naming] = False
        elif pod.spec.node_name and not (pod.is_finished or pod.metadata.is_deleting):
            self._is_leftover.setdefault(naming, True)
        return self._pods[naming] - {pod.key} if not before and self._is_leftover.get(naming) else set()

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget a pod."""
        self._set_naming(key, None)

    def resolved(self, pod: Pod, lineage: Lineage, named: Membership | None, grouping: Grouping) -> Membership | None:
        """Return what `membership_of` has said, or if that is a leftover, the membership without it."""
        naming = _naming(pod, lineage, named)
        if naming is None or naming.group in self._groups:
            return named
        if naming.gang is None:
            is_late = naming.group.kind not in self._unread_kinds and _replaces_only_pod(pod, lineage, self._owners)
            if not self._is_leftover.get(naming, is_late):
                return named
        elif naming.gang not in self._groups:
            return named
        own = membership_of(pod, lineage, grouping, by_name=False)
        # With grouping off, the PodGroup of the gang would not be used, and the pod would be bound alone.
        return own if naming.gang is None or (own and own.source is GroupSource.OWNER) else named

    def _set_naming(self, key: ObjectKey, naming: _Naming | None) -> None:
        before = exchange(self._namings, key, naming) if naming or self._namings else None
        if before == naming:
            return
        move_member(self._pods, key, before, naming)
        move_member(self._by_group, key, before.group if before else None, naming.group if naming else None)
        move_member(self._by_group, key, before.gang if before else None, naming.gang if naming else None)
        if before is not None and before not in self._pods:
            self._is_leftover.pop(before, None)


def _replaces_only_pod(pod: Pod, lineage: Lineage, owners: OwnerIndex) -> bool:
    """With more pods the group may be meant as a gang, and must be awaited."""
    wanted = owners.wanted_pods(pod)
    age = seconds_of(pod.metadata.creation_timestamp) - seconds_of(lineage.created)
    return wanted is not None and wanted[1] == 1 and bool(lineage.created) and age >= ARRIVAL_SECONDS


def _naming(pod: Pod, lineage: Lineage, named: Membership | None) -> _Naming | None:
    if named is None or named.job.kind not in _KINDS or lineage.subject is None:
        return None
    gang = gang_by_owners(pod, lineage)
    return _Naming(named.job, lineage.subject.uid, gang.job if gang else None)
