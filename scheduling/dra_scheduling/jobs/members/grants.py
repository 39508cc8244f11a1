"""Running pods keep the preemptibility that they were bound with, whatever their labels, owners and groups say later.

Pods that are evicted singly each keep their own. Any other job keeps that of its running members, for new ones too:
a single non-preemptible member would shield a whole gang.

A grant holds in the queue whose quota it took. A running pod can be edited into a derived group of another queue. It
borrows there, or its owner could use the same quota again and again.
"""

from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import count_member, exchange
from dra_scheduling.extended_resources.resource_names import DeviceRank, device_rank
from dra_scheduling.jobs.job import LONE_POD, Job, JobKey
from dra_scheduling.model.crds.podgroups import NON_PREEMPTIBLE, PREEMPTIBLE, SEMI_PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import Grant, grant_of
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod

_WEAKEST_FIRST = (PREEMPTIBLE, SEMI_PREEMPTIBLE, NON_PREEMPTIBLE)
_BORROWED = Grant(PREEMPTIBLE)


class _Member(NamedTuple):
    """What a running member adds to its group."""

    grant: Grant
    queue: str
    devices: DeviceRank


def preemptibility_of(job: Job, *, serves: bool) -> str:
    """Return the job's preemptibility with defaults filled in. A replica that names nothing is safe within quota."""
    if job.preemptibility:
        return job.preemptibility
    if not job.may_borrow_whole:
        return NON_PREEMPTIBLE
    return SEMI_PREEMPTIBLE if serves and not job.names_priority else PREEMPTIBLE


def as_bound(job: Job, pod: Pod, *, has_strayed: bool = False) -> Job:
    """Return the job with the pod's own preemptibility, unless all members have one together."""
    grant = _BORROWED if has_strayed else grant_of(pod)
    if grant is None or (kept := _with(job, grant)) is job:
        return job
    return job if _is_shared(job, grant) and job.key.kind != LONE_POD else kept


def _with(job: Job, grant: Grant) -> Job:
    if job.manager or grant.preemptibility == preemptibility_of(job, serves=grant.serves):
        return job
    # A default class gives no claim on more than the written quotas leave, even if they were written later.
    if job.borrows_by_default and grant.preemptibility == NON_PREEMPTIBLE:
        return job
    return replace(job, preemptibility=grant.preemptibility)


def _is_shared(job: Job, grant: Grant) -> bool:
    has_minimum = not grant.serves and SEMI_PREEMPTIBLE in {job.preemptibility, grant.preemptibility}
    return has_minimum or job.is_one_run


def _precedence(devices: DeviceRank, member: _Member) -> tuple[bool, int, bool]:
    """A member leads if it is a replica that has the job's devices and may borrow."""
    grant = member.grant
    leads = grant.serves and grant.preemptibility != NON_PREEMPTIBLE and DeviceRank.NONE < member.devices == devices
    return not leads, _WEAKEST_FIRST.index(grant.preemptibility), not grant.serves


class GroupGrants:
    """The grants of each group's running members."""

    def __init__(self, rank_of: Callable[[Pod], DeviceRank] = device_rank) -> None:
        self._rank_of = rank_of
        self._members: dict[ObjectKey, tuple[JobKey, _Member]] = {}
        self._counts: dict[JobKey, dict[_Member, int]] = {}

    def applied_to(self, job: Job, *, is_derived: bool = False) -> Job:
        """Return a group with the preemptibility that its members share: the weakest, of those that lead if any do.

        Those are protected only within the quota, so they shield nothing that borrows.
        """
        shared = [one for one in self._counts.get(job.key, ()) if _is_shared(job, one.grant)]
        if not shared:
            return job
        if is_derived and any(one.queue not in {"", job.queue} for one in shared):
            return _with(job, _BORROWED)
        devices = max(one.devices for one in self._counts[job.key])
        return _with(job, min(shared, key=partial(_precedence, devices)).grant)

    def set_pod(self, key: ObjectKey, pod: Pod | None, group: JobKey | None) -> list[JobKey]:
        """Take over a pod, or with None forget it; return the groups whose set of grants has changed."""
        now = None
        if pod and group and (grant := grant_of(pod)) and not (pod.is_finished or pod.metadata.is_deleting):
            now = group, _Member(Grant(grant.preemptibility, grant.serves), kept_queue(pod), self._rank_of(pod))
        elif key not in self._members:
            return []
        before = exchange(self._members, key, now)
        return [] if before == now else [*self._count(now, 1), *self._count(before, -1)]

    def rank_again(self, pod: Pod) -> list[JobKey]:
        """Like `set_pod`, for a pod of which only a claim has changed."""
        return self.set_pod(pod.key, pod, self._members[pod.key][0]) if pod.key in self._members else []

    def _count(self, member: tuple[JobKey, _Member] | None, step: int) -> Iterator[JobKey]:
        if member is not None and count_member(self._counts, *member, step):
            yield member[0]
