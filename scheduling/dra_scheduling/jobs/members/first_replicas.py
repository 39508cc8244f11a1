"""The replicas of services that have several roles, beside the gang of the first ones.

Where replicas have numbers, a role's first is number 0. Otherwise it is chosen here: the oldest that runs, or else the
oldest without a scheduling gate, since a controller may keep one gated for good. That follows from the pods alone, so a
restart chooses the same.
"""

from collections.abc import Collection
from typing import NamedTuple

from dra_scheduling.basics.mappings import count_member, exchange, remove_member
from dra_scheduling.jobs.families.family import RolePlace
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.members.membership import GroupSource, Membership, group_key
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

FIRST_REPLICAS_PENDING = "FirstReplicasPending"


class ServiceRole(NamedTuple):
    """A role, by the gang that has its first replica."""

    first_gang: JobKey
    name: str


class _Candidate(NamedTuple):
    """A pod, with the gang of its own replica. The least one decides on a role's first replica."""

    is_ending: bool
    is_unbound: bool
    is_gated: bool
    created: str
    gang: JobKey


class FirstReplicas:
    """An index of the pods whose labels do not put them among the first replicas."""

    def __init__(self) -> None:
        self.pods: dict[ObjectKey, tuple[ServiceRole, _Candidate]] = {}
        self.role_of: dict[JobKey, dict[ServiceRole, int]] = {}
        """By the gang of a replica, with the number of pods that say so."""
        self.followers: dict[JobKey, dict[JobKey, int]] = {}
        """By the gang of first replicas, those of the others."""
        self._running: dict[JobKey, dict[str, int]] = {}
        self._candidates: dict[ServiceRole, dict[ObjectKey, _Candidate]] = {}
        self._chosen: dict[ServiceRole, _Candidate] = {}

    def runs(self, first_gang: JobKey, role: str) -> bool:
        """Whether one of these pods of the role is bound."""
        return role in self._running.get(first_gang, ())

    def set_pod(self, pod: Pod, own: Membership | None, place: RolePlace | None) -> Collection[ObjectKey]:
        """Take over a pod with the gang of its replica; return the other pods whose replica is or was the first."""
        key, meta = pod.key, pod.metadata
        if own is None or own.source is not GroupSource.OWNER or place is None or place.is_first:
            return self.remove_pod(key)
        role = ServiceRole(group_key(meta.namespace, place.owner, place.place.gang), place.role)
        is_ending, is_gated = meta.is_deleting or pod.is_finished, bool(pod.spec.scheduling_gates)
        now = _Candidate(is_ending, not pod.spec.node_name, is_gated, meta.creation_timestamp, own.job)
        before = exchange(self.pods, key, (role, now))
        if before == (role, now):
            return ()
        self._count(role, now, 1)
        if before:
            self._count(*before, -1)
        changed = self._choose(before[0], key, None) if before and before[0] != role else []
        return changed + self._choose(role, key, now if place.is_first is None else None)

    def remove_pod(self, key: ObjectKey) -> Collection[ObjectKey]:
        """Forget a pod, and return the same."""
        if (before := self.pods.pop(key, None)) is None:
            return ()
        self._count(*before, -1)
        return self._choose(before[0], key, None)

    def resolved(self, key: ObjectKey, own: Membership | None, place: RolePlace | None) -> Membership | None:
        """Return the pod's place among the first replicas if its replica is chosen, and else the `own` one."""
        role, pod = self.pods.get(key) or (None, None)
        if not (role and pod and place and role in self._chosen and self._chosen[role].gang == pod.gang):
            return own
        at = place.place
        return Membership(role.first_gang, GroupSource.OWNER, place.owner, at.subgroup, at.ordinal, at)

    def _count(self, role: ServiceRole, pod: _Candidate, step: int) -> None:
        count_member(self.role_of, pod.gang, role, step)
        count_member(self.followers, role.first_gang, pod.gang, step)
        if not (pod.is_ending or pod.is_unbound):
            count_member(self._running, role.first_gang, role.name, step)

    def _choose(self, role: ServiceRole, key: ObjectKey, now: _Candidate | None) -> list[ObjectKey]:
        before, chosen = self._candidates.get(role, {}).get(key), self._chosen.get(role)
        if now is not None:
            self._candidates.setdefault(role, {})[key] = now
        elif before is not None:
            remove_member(self._candidates, role, key)
        pods = self._candidates.get(role, {})
        least = min(pods.values() if before == chosen else filter(None, (now, chosen)), default=None)
        exchange(self._chosen, role, least)
        gangs = {one.gang for one in (chosen, least) if one}
        is_same = (chosen and chosen.gang) == (least and least.gang)
        return [] if is_same else [other for other, one in pods.items() if one.gang in gangs and other != key]
