"""Keeps a workload in the group that KAI's grouper has put it in. Its new pods do not name that group."""

from typing import NamedTuple

from dra_scheduling.basics.mappings import count_member, exchange, move_member
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.membership import GROUP_PREFIX, Membership
from dra_scheduling.model.ids import ObjectKey


class _Named(NamedTuple):
    """A pod that its owners would put in the subgroup `own`, and that names another group."""

    own: str
    group: JobKey
    subgroup: str
    part: str


class Siblings:
    """An index of the groups that pods name, by the group that their owners would put them in."""

    def __init__(self) -> None:
        self._named: dict[JobKey, dict[_Named, int]] = {}
        self._naming: dict[ObjectKey, tuple[JobKey, _Named]] = {}
        self._joined: dict[ObjectKey, JobKey] = {}
        self.joined: dict[JobKey, set[ObjectKey]] = {}
        """The pods that have followed their siblings."""

    def set_naming(self, key: ObjectKey, own: Membership | None, named: Membership | None) -> set[JobKey]:
        """Note the group that a living pod names, or with None forget it; return whose other pods this concerns."""
        entry = None
        if own is not None and named is not None and own.job != named.job:
            entry = own.job, _Named(own.subgroup, named.job, named.subgroup, own.place.part)
        before = exchange(self._naming, key, entry) if entry or self._naming else None
        changed = set()
        for one, step in ((before, -1), (entry, 1)) if before != entry else ():
            if one is not None and count_member(self._named, *one, step):
                changed.add(one[0])
        return changed

    def follow(self, key: ObjectKey, own: Membership | None) -> Membership | None:
        """Return the group of a pod's siblings, None if they name none. With None, forget the pod."""
        if not self._named and not self._joined:
            return None
        found = None if own is None else self._of_siblings(own)
        now = own.job if own and found else None
        move_member(self.joined, key, exchange(self._joined, key, now), now)
        return found

    def _of_siblings(self, own: Membership) -> Membership | None:
        named = self._named.get(own.job, ())
        same = sorted(one for one in named if one.own == own.subgroup)
        if same:
            subgroup = same[0].subgroup if len(same) == 1 else own.subgroup
            return Membership(same[0].group, subgroup=subgroup, replica=own.replica)
        # A user may name a group in one template only, but KAI names its own in all pods, or one for each part.
        of_kai = [one for one in named if one.group.name.startswith(GROUP_PREFIX)]
        groups = {one.group for one in of_kai if one.part == own.place.part} or {one.group for one in of_kai}
        return Membership(groups.pop(), subgroup=own.subgroup, replica=own.replica) if len(groups) == 1 else None
