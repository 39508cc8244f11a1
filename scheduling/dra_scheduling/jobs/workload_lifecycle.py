"""Follows the workload of each group through its life: its description, its roster, and the Jobs below it."""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.jobs.families.built_in import JOB, progress_of
from dra_scheduling.jobs.families.family import MemberPlace, UngroupableError
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.member_counts import Roster, Seat, SeatedJob, state_of
from dra_scheduling.jobs.members.membership import NOT_CREATED, GroupSource, Membership, group_key
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.owners.owner_kinds import GroupedBy, family_of, owner_kind
from dra_scheduling.jobs.sources.kai_podgroups import description_of, invalid_group
from dra_scheduling.jobs.stages import JobStage, Stages
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.workload_descriptions import CONFIRMED_ANNOTATION
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import BatchJob

NO_ROSTER = Roster()


class _Written(NamedTuple):
    """What the role `podgroups` says in a group."""

    stages: Stages | None
    confirmed_for: str


class _Link(NamedTuple):
    """Members that a Job controls. `uid` is the Job's as they name it."""

    job: ObjectKey
    group: JobKey
    subgroup: str
    uid: str


class WorkloadLives:
    """The methods that take in a change return the groups that it concerns, each with whether to settle it anew."""

    def __init__(self, *, awaits_confirmation: bool) -> None:
        self._awaits_confirmation = awaits_confirmation
        self.batch_jobs: dict[ObjectKey, BatchJob] = {}
        self.stages: dict[JobKey, JobStage] = {}
        self._written: dict[JobKey, _Written] = {}
        self._rosters: dict[JobKey, Roster] = {}
        self._seated: dict[ObjectKey, tuple[JobKey, _Link | None]] = {}
        self._links: dict[ObjectKey, Counter[_Link]] = {}
        self._groups_of_job: dict[ObjectKey, list[JobKey]] = {}

    def roster(self, key: JobKey) -> Roster:
        """Return the roster of a group."""
        return self._rosters.get(key, NO_ROSTER)

    def described(self, key: JobKey) -> Stages | None:
        """Return what the group says of its workload, if anything."""
        return self._written[key].stages if key in self._written else None

    def set_group(self, key: JobKey, group: PodGroup | None, job: Job | None) -> bool:
        """Take over a PodGroup and the job of its spec, or with None forget it; return if its description is new."""
        before = self.described(key)
        self._written.pop(key, None)
        self.stages.pop(key, None)
        if group is not None and job is not None and job.fault is None and group.is_managed:
            description, owner = description_of(group), next(iter(group.metadata.owner_references), OwnerReference())
            stages = None if description is None else Stages(job, description, family_of(owner))
            confirmed = group.metadata.annotations.get(CONFIRMED_ANNOTATION, "") if self._awaits_confirmation else ""
            self._written[key] = _Written(stages, confirmed)
        after = self.described(key)
        return (before and before.description) != (after and after.description)

    def now(self, job: Job) -> Job:
        """Return a described job as it is now, and keep its stage."""
        written, roster = self._written.get(job.key), self.roster(job.key)
        if written is None:
            return job
        if self._is_unconfirmed(written, roster):
            message = f"{job.key} is older than its pods; if this lasts, check that the role podgroups runs"
            job = replace(job, fault=Refusal(reason=NOT_CREATED, message=message, wake=ClusterEvent.POD))
        if written.stages is None:
            # The scheduler sees an edit of the annotation as soon as the role does.
            asked = 0 if job.root.children else _asked(roster)
            return replace(job, root=replace(job.root, minimum=asked)) if asked > job.root.minimum else job
        try:
            stage = written.stages.of(job, roster)
        except UngroupableError as error:
            self.stages.pop(job.key, None)
            return replace(job, fault=invalid_group(job.key, str(error)))
        if stage != self.stages.get(job.key):
            self.stages[job.key] = stage
        return self.stages[job.key].now

    def set_pod(self, key: ObjectKey, pod: Pod | None, membership: Membership | None) -> Mapping[JobKey, bool]:
        """Take over a pod with its group, or with None forget it."""
        seat, link = (None, None) if pod is None or membership is None else _seat_of(pod, membership)
        before = self._seated.get(key)
        if before is None and seat is None:
            return {}
        after = (membership.job, link) if membership and seat else None
        changed: dict[JobKey, bool] = {}
        if before is not None and (after is None or after[0] != before[0]):
            changed[before[0]] = self._set_seat(before[0], key, None)
        if after is not None and self.roster(after[0]).seats.get(key) != seat:
            changed[after[0]] = self._set_seat(after[0], key, seat)
        exchange(self._seated, key, after)
        for one, step in ((before, -1), (after, 1)) if before != after else ():
            for group, is_new in self._relink(one[1], step).items() if one and one[1] else ():
                changed[group] = changed.get(group, False) or is_new
        return changed

    def set_batch_job(self, key: ObjectKey, job: BatchJob | None) -> Mapping[JobKey, bool]:
        """Take over a Job, or with None forget it."""
        before = exchange(self.batch_jobs, key, job)
        changed = self._seat_job(key)
        if before is not None and (job is None or progress_of(before).is_active != progress_of(job).is_active):
            # Whether its pods are replaced has changed, even if none is left.
            changed.setdefault(group_key(key.namespace, OwnerReference(name=key.name, uid=before.metadata.uid)), False)
        return changed

    def _is_unconfirmed(self, written: _Written, roster: Roster) -> bool:
        """Whether the gang is about to start, and none of its pods existed when the role last read its workload."""
        is_starting = bool(roster.uids) and not roster.bound
        return is_starting and bool(written.confirmed_for) and written.confirmed_for not in roster.uids

    def _outlook(self, key: JobKey, roster: Roster, places: list[MemberPlace]) -> Hashable:
        written = self._written.get(key)
        if written is None:
            return roster.current
        parts = [written.stages.outlook(roster, one) for one in places] if written.stages else [_asked(roster)]
        return roster.current, roster.bound > 0, self._is_unconfirmed(written, roster), *parts

    def _set_seat(self, group: JobKey, key: ObjectKey, seat: Seat | None) -> bool:
        roster = self._rosters[group] if group in self._rosters else self._rosters.setdefault(group, Roster())
        places = [one.place for one in (roster.seats.get(key), seat) if one is not None]
        before = self._outlook(group, roster, places)
        roster.set_seat(key, seat)
        if not roster:
            del self._rosters[group]
        return before != self._outlook(group, roster, places)

    def _seat_job(self, key: ObjectKey) -> dict[JobKey, bool]:
        job = self.batch_jobs.get(key)
        wanted = {} if job is None else dict(self._seats_of(key, job))
        changed: dict[JobKey, bool] = {}
        for group in {*(exchange(self._groups_of_job, key, list(wanted) or None) or ()), *wanted}:
            roster = self._rosters[group] if group in self._rosters else self._rosters.setdefault(group, Roster())
            known, seated = roster.jobs.get(key.name), wanted.get(group)
            if known != seated:
                places = [one.place for one in (known, seated) if one is not None]
                before = self._outlook(group, roster, places)
                roster.set_job(key.name, seated)
                changed[group] = before != self._outlook(group, roster, places)
            if not roster:
                del self._rosters[group]
        return changed

    def _seats_of(self, key: ObjectKey, job: BatchJob) -> Iterator[tuple[JobKey, SeatedJob]]:
        """Yield the groups that the Job's pods are in, and last the one that its owner puts them in."""
        meta, progress = job.metadata, progress_of(job)
        for link in sorted(self._links.get(key, ())):
            if link.uid == meta.uid or not (link.uid and meta.uid):
                yield link.group, SeatedJob(MemberPlace(link.subgroup), progress)
        owner = meta.controller
        is_part = owner is not None and owner_kind(owner).grouped_by is GroupedBy.SPEC
        if owner is not None and is_part and (place := family_of(owner).place_of_job(meta)) is not None:
            yield group_key(key.namespace, owner), SeatedJob(place, progress)

    def _relink(self, link: _Link, step: int) -> dict[JobKey, bool]:
        job = link.job
        links = self._links.setdefault(job, Counter())
        count = add_count(links, link, step)
        if not links:
            del self._links[job]
        return self._seat_job(job) if count == max(step, 0) else {}


def _seat_of(pod: Pod, membership: Membership) -> tuple[Seat | None, _Link | None]:
    meta = pod.metadata
    is_owned, owner = membership.source is GroupSource.OWNER, meta.controller
    job = owner if owner is not None and owner_kind(owner) is JOB else None
    if not is_owned and (job is None or membership.source is not GroupSource.USER):
        return None, None
    if (state := state_of(pod)) is None or is_stand_in(pod):
        return None, None
    place = membership.place if is_owned else MemberPlace(membership.subgroup)
    seat = Seat(place, state, job.name if job else "", meta.uid if is_owned else "")
    return seat, _Link(ObjectKey(meta.namespace, job.name), membership.job, place.subgroup, job.uid) if job else None


def _asked(roster: Roster) -> int:
    """Return the least minimum that the annotations of pods and owners ask for, before the gang starts."""
    return 0 if roster.bound else min((run.size for run in roster.runs), default=0)
