"""Which pods are preemptible, where their job alone does not decide that.

A replica that `may_borrow` needs no quota to start, and is protected while it has some. Any other semi-preemptible job
needs quota for its minimum, and its surplus is preemptible: see `granted_minimums`. Both follow from the cluster, and
no trial changes them.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import contextmanager
from functools import partial
from itertools import filterfalse, islice
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.protection import Protection, class_protects, is_infrastructure
from dra_scheduling.charges.queue_sums import ChargeEntry, Figure, Stage
from dra_scheduling.charges.replicas.equal_replicas import EqualReplicas
from dra_scheduling.charges.replicas.replica_quota import Needs, PlacedReplica, ReplicaQuota, ReplicaRank
from dra_scheduling.jobs.job import DisruptionMode, Job, JobKey
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.members.device_members import with_devices
from dra_scheduling.jobs.members.granted_minimums import exchangeable, granted_and_moved_up, lowered
from dra_scheduling.jobs.members.grants import preemptibility_of
from dra_scheduling.jobs.members.minimum_and_surplus import Parts, minimum_and_surplus, open_end, seniority
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.jobs.members.serving_gang import ServingGang, ServingMember
from dra_scheduling.jobs.members.tenures import NOT_YET, bound_time
from dra_scheduling.jobs.services import WHOLE, ServiceKey
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, NON_PREEMPTIBLE, PREEMPTIBLE, SEMI_PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import Grant, grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, Amounts, has_devices
from dra_scheduling.queues.queue_spec import QueueTerms

Subject = JobKey | ObjectKey
"""What is read at once: a job, or a replica that is a pod by itself."""
FOLLOWED_MEMBERS = 8
"""A smaller serving gang is read as a whole after each change."""
_Turn = tuple[bool, bool, float, ReplicaRank]


class _End(NamedTuple):
    """Where a gang that does not serve can grow without being read again."""

    job: Job
    last: Pod
    waiting: dict[ObjectKey, Pod]


class _Reading(NamedTuple):
    """The collections of a serving gang are changed in place. `replicas` are by their first pod, the minimum first."""

    pods: set[ObjectKey]
    surplus: set[ObjectKey]
    replicas: dict[ObjectKey, PlacedReplica]
    service: ServiceKey | None = None
    founded: tuple[str, ...] = ()
    head_created: float = 0.0
    """When its head was created, if all its pods are ready. The newest such job gets all requests of the service."""
    has_head: bool = False
    is_first_only: bool = False
    """Whether no written quota covers its replicas, so that only the first of the service is protected."""

    @property
    def first(self) -> PlacedReplica:
        """The first of its `replicas`."""
        return next(iter(self.replicas.values()))

    @property
    def turn(self) -> _Turn:
        """The lowest has the first replica of its service."""
        rank = self.first.rank
        is_surge = rank.role is RolloutRole.SURGE
        return self.is_first_only, is_surge, -self.head_created, rank._replace(role=RolloutRole.NONE)


class _Minimum(NamedTuple):
    """The protected members of a semi-preemptible job that also has others."""

    by_leaf: Counter[str]
    exchangeable: dict[ObjectKey, Needs]


class WholeGpus(NamedTuple):
    """Where the remainder has partitions: whether a pod takes those, and how many whole GPUs can still be protected."""

    is_partition: Callable[[ObjectKey], bool]
    left: Callable[[], int]


_NOTHING = _Reading(set(), set(), {})
_Changes = dict[Subject, set[ObjectKey] | None]
"""By subject, the first pods of the replicas that may have changed; None for all."""
_WHOLE_GPUS = DEFAULT_QUEUE, "whole gpu"
"""Stands for `WholeGpus.left` among the quotas that a replica needs."""


class ProtectedPods:
    """The answers as of the last `settle`. `ClusterCharges` settles them before it reads one."""

    def __init__(self, sources: ChargeSources) -> None:
        self._sources, self._jobs, self._tree = sources, sources.jobs, sources.tree
        self.watchers: list[Callable[[Iterable[ObjectKey]], object]] = []
        """Each is called with the pods and held places whose answer may have changed although they have not."""
        self.whole_gpus: WholeGpus | None = None
        """Call `touch_all` when it comes or goes."""
        self.readings: dict[Subject, _Reading] = {}
        self.in_quota: set[ObjectKey] = set()
        """The pods and held places of the protected replicas."""
        self.ceded: set[ObjectKey] = set()
        """The pods of non-preemptible services that borrow, because another service's first replica has their quota."""
        self._surplus: set[ObjectKey] = set()
        """The members of semi-preemptible jobs that borrow, unless they are `in_quota`."""
        self.exchangeable: dict[ObjectKey, Needs] = {}
        """The protected members that may go as surplus, since another one then takes their place in the minimum."""
        self._minimums: dict[JobKey, _Minimum] = {}
        self._stale_minimums: set[Subject] = set()
        self._overdrawn: set[Subject] = set()
        """The jobs whose quota is too low for all that is protected. That can end without a change of their own."""
        self._subjects: dict[ObjectKey, Subject] = {}
        self._ranks, self._first = dict[ServiceKey, dict[Subject, _Turn]](), dict[ServiceKey, Subject]()
        self._entered: dict[Subject, dict[ObjectKey, PlacedReplica]] = {}
        self._gangs, self._touched_gangs = dict[Subject, ServingGang](), set[Subject]()
        self._ends: dict[Subject, _End] = {}
        self._quotas: dict[str, ReplicaQuota] = {}
        self.equal_replicas = EqualReplicas(self._quotas)
        self._touched, self._stale = set[ObjectKey](), set[Subject]()
        self._flipped: set[ObjectKey] = set()
        """The pods whose answer differs from what the watchers know."""
        self._paid: dict[ObjectKey, bool] = {}
        self._sizes: set[tuple[str, int]] = set()
        """The amounts that were compared with the quota of the default queue."""
        self._mark = 0
        """How far the book's touched queues were read; -1 if all count as touched."""
        self.on_rollout_charges: Callable[[Iterable[ObjectKey]], object] = lambda _keys: None
        """While any service is rolled out, it is called with the pods whose charges may have changed, in trials too."""
        self._roles, self._rolled = dict[ServiceKey, dict[ObjectKey, RolloutRole]](), set[ServiceKey]()
        self._lent: Mapping[str, ChargeEntry] = {}
        """The charges of the non-preemptible places that are lent for an attempt, by the UID of their pod."""
        self._jobs.rollouts.watchers.append(self._touch_rollout)
        self._jobs.ordinals.turn_watchers.append(self.touch)

    def __bool__(self) -> bool:
        return bool(self.readings or self._stale or (self._jobs.services and self._tree))

    def is_preemptible(self, key: ObjectKey, job: Job) -> bool:
        """Whether the job's pod or held place may run above the quota, and be evicted."""
        if key in self.in_quota:
            return False
        if job.may_borrow_whole or key in self._surplus or key in self.ceded:
            return True
        return (pod := self._sources.placements.pods.get(key)) is not None and self.may_borrow(pod, job)

    def reason(self, pod: Pod, job: Job) -> Protection:
        """Return why the job's pod or held place is no victim."""
        if job.immunity:
            return Protection.MANAGER
        if not self.is_preemptible(pod.key, job) and class_protects(job, has_queues=bool(self._tree)):
            is_replica = pod.key in self.in_quota and pod.key not in self._surplus
            return Protection.QUOTA if is_replica else Protection.CLASS
        if is_infrastructure(pod):
            return Protection.INFRASTRUCTURE
        terms = self._jobs.remainder
        is_kept = terms.is_never_reclaimed(pod, job) and terms.is_on and self._tree
        return Protection.FROM_RECLAIM if is_kept else Protection.NONE

    def is_exchangeable(self, key: ObjectKey) -> bool:
        """Whether a protected pod may go if another member or replica stays, which is then protected in its place."""
        return key in self.exchangeable or key in self.equal_replicas.exchangeable

    def as_granted(self, job: Job) -> Job:
        """Return a running job as victims and staleness see it: its minimum is no more than its protected members."""
        known = self._minimums.get(job.key) if self._minimums else None
        root = lowered(job.root, known.by_leaf) if known else job.root
        return job if root is job.root else replace(job, root=root)

    def grant(self, pod: Pod, job: Job) -> Grant:
        """Return the terms that a pod keeps once it is bound. It has its place already."""
        services = self._jobs.services
        replica = services.replica_of(pod)
        kind = preemptibility_of(job, serves=replica is not None)
        if replica is not None:
            since = services.tenures.since(pod, replica.service)
            return Grant(kind, serves=True, above=int(pod.key in self.ceded), since="" if since == NOT_YET else since)
        is_surplus = kind == SEMI_PREEMPTIBLE and self.is_preemptible(pod.key, job)
        return Grant(kind, above=max(self._jobs.whole(job).root.lacking({}), 1) if is_surplus else 0)

    def may_borrow(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is of a replica that is protected within the quota, and borrows beyond it."""
        if not (self._jobs.serves(pod) and self._tree) or job.manager:
            return False
        if job.may_borrow_whole:
            return not (job.preemptibility or job.names_priority)
        return job.preemptibility == SEMI_PREEMPTIBLE or self.is_surge(pod)

    def is_surge(self, pod: Pod) -> bool:
        """Whether the pod may borrow only because its service is being rolled out."""
        if not (self._tree and self._jobs.rollouts.role_of(pod)):
            return False
        job = self._jobs.job_of(pod)
        return not (job.may_borrow_whole or job.manager or job.preemptibility == SEMI_PREEMPTIBLE)

    def is_surging(self, service: ServiceKey) -> bool:
        """Whether the service has a placed pod that `is_surge`, and is above the quota."""
        pods = self._jobs.rollouts.pods(self._roles.get(service, {}).keys() - self.in_quota)
        return any(self._stays(pod) and self.is_surge(pod) for pod in pods)

    def has_room(self, book: ChargeBook, job: Job, amounts: Amounts, pods: Sequence[ObjectKey] = ()) -> bool:
        """Whether a new replica with this charge would be protected, at no other replica's cost."""
        if (known := self.readings.get(job.key)) and known.service and not known.is_first_only:
            if known.first.pods[0] not in self.in_quota:
                return False
        elif not self.has_quota(job, amounts):
            return False
        return all(amount <= self._left(book, *key) for key, amount in self._needs_of(pods, job, amounts).items())

    def would_be_first(self, book: ChargeBook, pod: Pod, job: Job, amounts: Amounts) -> bool:
        """Whether a new replica would be protected as its service's only one. That alone gives no right to evict."""
        replica = self._jobs.services.replica_of(pod)
        if replica is None or replica.service in self._first or not self.may_borrow(pod, job):
            return False
        is_left = all(one <= self._left(book, *key) for key, one in self._needs_of([pod.key], job, amounts).items())
        return is_left and self.fits_quota(job, amounts)

    def used(self, queue: str, resource: str) -> int:
        """Return how much of a quota the protected replicas hold."""
        quota = self._quotas.get(self._tree.path(queue)[-1])
        return 0 if quota is None else quota.used[queue, resource] - quota.of_minimums[queue, resource]

    def has_borrowing_replicas(self, queue: str) -> bool:
        """Whether a replica below the same top queue lacks the quota that would protect it."""
        quota = self._quotas.get(self._tree.path(queue)[-1])
        return quota is not None and not quota.covers_all

    def passes_replicas(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is of a non-preemptible service, which replicas that could borrow never keep from starting.

        Otherwise it would lose its quota to a borrower whenever one of its pods is replaced.
        """
        is_serving = self._tree and not (job.may_borrow_whole or job.manager) and self._jobs.serves(pod)
        return bool(is_serving and self._jobs.service_created(pod))

    def correction(self, pod: Pod, queue: str, resource: str) -> int:
        """Return how much more of a quota is used, for this non-preemptible pod, than the book shows."""
        quota, key = self._quotas.get(self._tree.path(queue)[-1]), (queue, resource)
        if quota is None or pod.key in self.in_quota:
            return self._passed_on(key)
        # A spare replica gets the quota of an equal one. Otherwise a notebook could evict a safe replica for its quota.
        equal, touched = self.equal_replicas, self._touched & self.in_quota
        lost = equal.replicas_of(filterfalse(self._has_place, touched))
        exchanged = [one for one in lost if any(all(map(self._has_place, spare.pods)) for spare in equal.spares(one))]
        touched.difference_update(*(one.pods for one in exchanged))
        # What a trial has evicted is out of the book already.
        gone = (one.key for one in self._jobs.rollouts.pods(touched) if not self._stays(one))
        freed = sum(one.own.get(key, 0) for one in map(quota.protected.get, gone) if one and not one.rank.role)
        more = quota.ceded[key] - quota.lent[key] + freed
        passed = self._passed_on(key) + sum(one.own.get(key, 0) for one in exchanged)
        return passed + (more if self.passes_replicas(pod, self._jobs.job_of(pod)) else max(more, 0))

    def _has_place(self, key: ObjectKey) -> bool:
        """Whether the pod stays. One that a trial has evicted may be known no more."""
        return (pod := self._sources.placements.pods.get(key)) is not None and self._stays(pod)

    def _passed_on(self, quota: tuple[str, str]) -> int:
        """Return the quota of members that a trial has evicted, and whose places in the minimum others will take."""
        pods, stays = self._sources.placements.pods, self._has_place
        # A nominee whose promise is lifted for its own attempt gives up nothing.
        bound = (key for key in self.exchangeable.keys() & self._touched if key not in pods or pods[key].spec.node_name)
        gone = (key for key in bound if not stays(key))
        passed = (key for key in gone if any(map(stays, self.readings[self._subjects[key]].pods)))
        return sum(self.exchangeable[key].get(quota, 0) for key in passed)

    def touch(self, keys: Iterable[ObjectKey]) -> None:
        """Note that these pods or held places, or their charges, may have changed."""
        if self:
            self._touched.update(keys := list(keys))
            if self._roles:
                self.on_rollout_charges(keys)

    def touch_group(self, key: JobKey) -> None:
        """Note that a group has changed, or what is held for it."""
        if key in self._gangs:
            self._touched_gangs.add(key)
        elif key in self.readings or ((job := self._jobs.get(key)) and job.preemptibility == SEMI_PREEMPTIBLE):
            self._stale.add(key)

    def touch_all(self) -> None:
        """Note that the queues have changed."""
        services, self._mark = self._jobs.services, -1
        self._sizes.clear()
        self._stale.update(self.readings)
        self._rolled.update(self._roles, self._jobs.rollouts.mixed)
        self.touch(key for one in services for key in services.pods(one))

    def depends_on_change(self, before: QueueTerms) -> bool:
        """Whether a replica may fit only one of these terms of the default queue and its present ones."""
        now = self._tree.terms(DEFAULT_QUEUE)
        sizes = (*self._sizes, *((name, INFINITE) for name in now.allowances))
        return any(
            (size <= before.allowance(name).quota) != (size <= now.allowance(name).quota) for name, size in sizes
        )

    def reconsider(self, keys: Iterable[ObjectKey]) -> None:
        """Have the answers for these pods read again, by all who keep them."""
        keys = list(keys)
        for watcher in self.watchers if keys else ():
            watcher(keys)

    @contextmanager
    def keeping(self, book: ChargeBook | None, places: Mapping[str, Hold]) -> Iterator[None]:
        """Give no replica the quota of these places, by pod UID, which are lent and so not charged within the block."""
        entries = book.pods if book else {}
        keys = {uid: one.key for uid, one in places.items() if one.key not in self.in_quota}
        own = {uid: entries[key].own for uid, key in keys.items() if key in entries}
        before = self._lent
        self._lent = {**before, **{uid: one for uid, one in own.items() if not one.payer.is_preemptible}}
        try:
            yield
        finally:
            self._lent = before

    def settle(self, book: ChargeBook | None) -> None:
        """Bring the answers up to date, and the book with them. No statement may be open."""
        self._jobs.ordinals.settle()
        if self._rolled and book is not None:
            self._follow_rollouts()
            book.refresh()
        if self._touched_gangs:
            self._stale.update(one for one in self._touched_gangs if not self._is_as_read(book, one))
            self._touched_gangs.clear()
        if not (self._touched or self._stale or (book and self._quotas and book.touched_queues.mark != self._mark)):
            return
        tops = self._enter(self._read_touched(book))
        released = set(self._flipped)
        if book is not None:
            book.touched_pods |= released
            book.refresh()
            queues = self._tree.attached if self._mark < 0 else book.touched_queues.since(self._mark)[1]
            above = {one for queue in queues for one in self._tree.path(queue)}
            for top in self._quotas.keys() & (tops | above):
                self._quotas[top].settle(above, partial(self._left_to_replicas, book))
            book.touched_pods |= released
            if self._has_old(self._flipped - released):
                # They have taken of the remainder without asking for it.
                self._publish(book)
                if quota := self._quotas.get((path := self._tree.path(DEFAULT_QUEUE))[-1]):
                    quota.settle(set(path), partial(self._left_to_replicas, book))
        self._stale_minimums |= self._overdrawn
        self._overdrawn = set()
        if self._stale_minimums and self._flipped:
            self._publish(book)
        while self._stale_minimums:
            self._follow_minimum(book, self._stale_minimums.pop())
        self.reconsider(self.equal_replicas.settle())
        self._publish(book)
        self._touched, self._mark = set(), book.touched_queues.mark if book else 0

    def _read_touched(self, book: ChargeBook | None) -> _Changes:
        changed: _Changes = {}
        # A new surplus changes who pays for shared claims, so their users are read once more.
        while self._touched or self._stale:
            if not self._grow(book):
                self._read_changes(book, changed)
            self._publish(book)
        return changed

    def _has_old(self, keys: Iterable[ObjectKey]) -> bool:
        """Whether one of the pods has the quota that the default queue states, in place of the remainder."""
        jobs, terms = self._jobs, self._jobs.remainder
        if not (terms.since and terms.bounds_default and self._tree.stated_guarantee(DEFAULT_QUEUE)):
            return False
        pods = filter(None, map(self._sources.placements.pods.get, keys))
        return any(terms.ran_before(pod) and jobs.job_of(pod).queue == DEFAULT_QUEUE for pod in pods)

    def _publish(self, book: ChargeBook | None) -> None:
        flipped, self._flipped = self._flipped, set()
        self.reconsider(flipped)
        if book is not None:
            book.refresh()

    def _touch_rollout(self, service: ServiceKey) -> None:
        if self._tree:
            self._rolled.add(service)

    def _follow_rollouts(self) -> None:
        while self._rolled:
            found = self._jobs.rollouts.get(service := self._rolled.pop())
            now = {key: role for one, role in found.roles.items() for key in found.replicas[one]} if found else {}
            before = exchange(self._roles, service, now or None) or {}
            self.reconsider({key for key, _ in before.items() ^ now.items()})

    def _grow(self, book: ChargeBook | None) -> bool:
        """Whether all that has changed is a place for the next surplus pod of a training. These start one by one."""
        if self._stale or len(self._touched) != 1:
            return False
        jobs, (key,) = self._jobs, self._touched
        if (end := self._ends.get(subject := self._subjects.get(key, key))) is None or key not in end.waiting:
            return False
        job, pod = end.job, end.waiting[key]

        def kind(one: Pod) -> tuple[object, ...]:
            charges = book and _charges(book, job, [one.key])
            return (
                self._stays(one),
                self._subject_of(one.key),
                jobs.leaf_of(jobs.whole(job), one),
                jobs.serves(one),
                charges,
            )

        is_same = pod is self._sources.placements.pods.get(key) and job == jobs.get(job.key)
        if not (is_same and kind(pod) == kind(end.last) and seniority(jobs, pod) > seniority(jobs, end.last)):
            return False
        del end.waiting[key]
        self._ends[subject], self._touched, self._paid = end._replace(last=pod), set(), {}
        return True

    def _is_as_read(self, book: ChargeBook | None, subject: Subject) -> bool:
        """Whether only members of a serving gang can have changed since it was read as a whole."""
        jobs, gang = self._jobs, self._gangs.get(subject)
        if book is None or gang is None or (job := jobs.get(gang.job.key)) != gang.job:
            return False
        return jobs.whole(job) == gang.whole and self._is_followed(book, job, gang.lead)

    def _is_followed(self, book: ChargeBook, job: Job, lead: Pod) -> bool:
        """Whether each member counts by itself. A held place or a rollout changes the ranks of all."""
        replica = self._jobs.services.replica_of(lead)
        return not (replica is None or replica.service in self._jobs.rollouts.mixed or self._held(book, job))

    def _member(self, book: ChargeBook, job: Job, pod: Pod) -> ServingMember | None:
        """Return the pod as a member of a serving gang; None if its quota depends on other pods."""
        if not self._stays(pod):
            return ServingMember(pod)
        charges, grant, whole = _charges(book, job, [pod.key]), grant_of(pod), self.whole_gpus
        terms = (
            charges,
            bool(grant and grant.above),
            self._has_old([pod.key]),
            bool(whole and whole.is_partition(pod.key)),
            self._jobs.ordinals.turns.get(pod.key),
            pod.metadata.creation_timestamp,
        )
        return ServingMember(pod, terms, has_devices(charges[None])) if len(charges) == 1 else None

    def _follow_member(self, book: ChargeBook, subject: Subject, key: ObjectKey) -> bool:
        """Bring the reading of a serving gang up to date with one pod; return False if all have to be read."""
        jobs, gang, reading = self._jobs, self._gangs[subject], self.readings[subject]
        pod = self._sources.placements.pods.get(key)
        pod = pod if pod and self._group_of(key) == subject and self._is_read_with(pod, gang.job) else None
        member = self._member(book, gang.job, pod) if pod else None
        if (pod and not member) or not gang.follow(key, member):
            return False
        if pod is not None:
            reading.pods.add(key)
            self._subjects[key] = subject
        else:
            reading.pods.discard(key)
            if self._subjects.get(key) == subject:
                del self._subjects[key]
        is_other = pod is not None and not jobs.serves(pod) and self.may_borrow(gang.lead, gang.job)
        if is_other != (key in reading.surplus):
            reading.surplus.symmetric_difference_update((key,))
            self._flip(self._surplus, (key,))
        if reading.replicas and not gang.is_first(key):
            parts = [[member.pod]] if member and member.terms else []
            exchange(reading.replicas, key, next(self._replicas(book, subject, gang.job, parts, reading.first), None))
        return True

    def _follow_gang(self, book: ChargeBook | None, subject: Subject, keys: Iterable[ObjectKey]) -> bool:
        """Do `_follow_member` for these pods, and follow what depends on all members."""
        if book is None or not self._is_as_read(book, subject):
            return False
        if not all(self._follow_member(book, subject, key) for key in keys):
            return False
        gang, reading = self._gangs[subject], self.readings[subject]
        if reading.service:
            if (first := reading.first).started:
                reading.replicas[first.pods[0]] = first._replace(started=gang.started)
            created = seconds_of(gang.lead.metadata.creation_timestamp) if reading.has_head and gang.is_up else 0.0
            reading = reading._replace(founded=(gang.since, reading.founded[1]), head_created=created)
            self.readings[subject] = reading
        return True

    def _touched_subjects(self) -> dict[Subject, set[ObjectKey]]:
        found: dict[Subject, set[ObjectKey]] = {}
        for key in self._touched:
            group = self._group_of(key) if self._gangs else None
            for subject in (self._subjects.get(key), self._subject_of(key), group if group in self._gangs else None):
                if subject is not None:
                    found.setdefault(subject, set()).add(key)
        return found

    def _read_changes(self, book: ChargeBook | None, changed: _Changes) -> None:
        """Read what was touched, and add the subjects whose replicas or ranks have changed."""
        stale, touched = self._stale, self._touched_subjects()
        self._stale, self._touched, self._paid = set(), set(), {}
        ranked: dict[ServiceKey, set[Subject]] = {}
        for subject in (touched.keys() & self._gangs.keys()) - stale:
            if (keys := changed.setdefault(subject, set())) is not None:
                keys |= touched[subject]
            if self._follow_gang(book, subject, touched[subject]):
                del touched[subject]
            now = self.readings[subject]
            if now.service and exchange(self._ranks[now.service], subject, now.turn) != now.turn:
                ranked.setdefault(now.service, set()).add(subject)
        self._read_anew(book, stale.union(touched), ranked, changed)
        changed |= dict.fromkeys(one for each in ranked.items() for one in self._choose_first(*each))

    def _read_anew(
        self, book: ChargeBook | None, stale: set[Subject], ranked: dict[ServiceKey, set[Subject]], changed: _Changes
    ) -> None:
        """Read the subjects as a whole. Those that differ are added to `changed`, and by service to `ranked`."""
        self._stale_minimums |= stale
        found = {one: now for one in stale if (now := self._read(book, one)) != self.readings.get(one, _NOTHING)}
        for subject in found:
            before = self.readings.pop(subject, _NOTHING)
            self._flip(self._surplus, before.surplus)
            for key in before.pods:
                if self._subjects.get(key) == subject:
                    del self._subjects[key]
            if before.service:
                ranked.setdefault(before.service, set()).add(subject)
                del self._ranks[before.service][subject]
        for subject, now in found.items():
            exchange(self.readings, subject, now if now.pods else None)
            self._flip(self._surplus, now.surplus)
            self._subjects.update(dict.fromkeys(now.pods, subject))
            if now.service:
                ranked.setdefault(now.service, set()).add(subject)
                self._ranks.setdefault(now.service, {})[subject] = now.turn
        changed |= dict.fromkeys(found)

    def _choose_first(self, service: ServiceKey, changed: set[Subject]) -> Iterable[Subject]:
        """Return the subjects that have gained or lost the first replica of the service."""
        ranks, before = self._ranks[service], self._first.get(service)
        rivals = ranks if before is None or before in changed else {before, *(ranks.keys() & changed)}
        exchange(self._first, service, now := min(rivals, key=ranks.__getitem__, default=None))
        if not ranks:
            del self._ranks[service]
        return () if before == now else filter(None, (before, now))

    def _enter(self, changed: _Changes) -> set[str]:
        """Hand the subjects' replicas to their top queues, and return these."""
        old, new = list[PlacedReplica](), list[PlacedReplica]()
        for subject, keys in changed.items():
            reading, entered = self.readings.get(subject, _NOTHING), self._entered.get(subject, {})
            for key in {**entered, **reading.replicas} if keys is None else {*keys, *islice(reading.replicas, 1)}:
                now = self._as_entered(subject, reading, key) if key in reading.replicas else None
                if (before := exchange(entered, key, now)) != now:
                    old += filter(None, (before,))
                    new += filter(None, (now,))
            exchange(self._entered, subject, entered or None)
        for one in old:
            self._quotas[one.top_queue].remove(one)
            if not self._quotas[one.top_queue]:
                del self._quotas[one.top_queue]
        for one in new:
            if one.top_queue not in self._quotas:
                self._quotas[one.top_queue] = ReplicaQuota(self._flip_replica)
            self._quotas[one.top_queue].add(one)
        for one in (*old, *new):
            self.equal_replicas.touch(one)
        return {one.top_queue for one in (*old, *new)}

    def _as_entered(self, subject: Subject, reading: _Reading, key: ObjectKey) -> PlacedReplica | None:
        """Return a replica with its rank among all of its service; None if it gets no quota."""
        one = reading.replicas[key]
        if reading.service and self._first[reading.service] == subject:
            if one is reading.first:
                return one._replace(rank=one.rank._replace(is_further=False, is_unready=False, founded=reading.founded))
        elif reading.has_head:
            # Another head gets all requests, so these replicas serve no more than unready ones.
            one = one._replace(rank=one.rank._replace(is_unready=True))
        return None if reading.is_first_only else one

    def _flip_replica(self, replica: PlacedReplica) -> None:
        self._flip(self.ceded if replica.is_firm else self.in_quota, replica.pods)
        self.equal_replicas.touch(replica)
        if not replica.serves:
            self._stale_minimums.add(JobKey(*replica.rank.job))

    def _flip(self, marked: set[ObjectKey], keys: Iterable[ObjectKey]) -> None:
        marked.symmetric_difference_update(keys)
        self._flipped.symmetric_difference_update(keys)

    def may_cede(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is non-preemptible only by default, and so leaves each running service one replica."""
        return not (job.preemptibility or job.names_priority) and self.passes_replicas(pod, job)

    def _is_ranked(self, pod: Pod, job: Job) -> bool:
        return self.may_borrow(pod, job) or self.may_cede(pod, job)

    def _subject_of(self, key: ObjectKey) -> Subject | None:
        pod = self._sources.placements.pods.get(key)
        if pod is None or not (self._jobs.serves(pod) or self._jobs.membership(pod)):
            return None
        job = self._jobs.job_of(pod)
        if self._is_ranked(pod, job):
            return key if job.is_evicted_singly and not job.is_gang else job.key
        return job.key if job.preemptibility == SEMI_PREEMPTIBLE else None

    def _group_of(self, key: ObjectKey) -> JobKey | None:
        pod = self._sources.placements.pods.get(key)
        return member.job if pod and (member := self._jobs.membership(pod)) else None

    def _is_read_with(self, pod: Pod, job: Job | None) -> bool:
        """Whether a member counts with its group. A replica that was bound before an edit has its own terms."""
        jobs = self._jobs
        return self._subject_of(pod.key) != pod.key and (not jobs.serves(pod) or _is_alike(jobs.job_of(pod), job))

    def _read(self, book: ChargeBook | None, subject: Subject) -> _Reading:
        jobs, at = self._jobs, self._sources.placements
        if isinstance(subject, JobKey):
            job = jobs.get(subject)
            pods = [pod for pod in (jobs.members(job) if job else ()) if self._is_read_with(pod, job)]
        else:
            pods = [at.pods[subject]] if self._subject_of(subject) == subject else []
            job = jobs.job_of(pods[0]) if pods else None
        self._ends.pop(subject, None)
        self._gangs.pop(subject, None)
        if job is None or not pods:
            return _NOTHING
        keys, placed = {pod.key for pod in pods}, list(filter(self._stays, pods))
        parts = minimum_and_surplus(jobs, job, placed) if isinstance(subject, JobKey) else [placed]
        ranked = next((pod for pod in pods if self._is_ranked(pod, job)), None)
        if ranked and (replica := jobs.services.replica_of(ranked)) and book is not None and _serves(jobs, pods):
            joined = _joining_minimum(book, job, parts)
            if len(pods) >= FOLLOWED_MEMBERS and ranked is pods[0] and self._is_followed(book, job, ranked):
                self._note_gang(book, job, pods, parts, joined)
            minimum, parts = parts[0], [parts[0] + joined, *(part for part in parts[1:] if part is not joined)]
            replicas = _by_first_pod(self._replicas(book, subject, job, parts))
            others = {pod.key for pod in pods if not jobs.serves(pod) and self.may_borrow(ranked, job)}
            has_head = replica.name == WHOLE
            is_complete = has_head and pods[1:] and all(pod.spec.node_name and is_up(pod) for pod in pods)
            since = seconds_of(pods[0].metadata.creation_timestamp) if is_complete else 0.0
            if not replicas:
                return _Reading(keys, others, replicas, has_head=has_head)
            first = next(iter(replicas.values()))
            running = min(jobs.services.tenures.since(pod, replica.service) for pod in placed)
            founded = running, min(map(jobs.service_created, minimum or placed)) or first.rank.created
            is_first_only = not self._is_written(job, sum_of(_charges(book, job, first.pods).values()))
            return _Reading(keys, others, replicas, replica.service, founded, since, has_head, is_first_only)
        if job.preemptibility != SEMI_PREEMPTIBLE:
            return _NOTHING
        # Until the minimum is placed, any waiting member may become part of it.
        has_minimum = job.disruption is not DisruptionMode.ALL and jobs.whole(job).root.is_satisfied(jobs.counts(job))
        if has_minimum:
            self._note_end(job, pods, parts)
        among = keys if has_minimum else {pod.key for pod in placed}
        if book is None or job.manager or job.queue not in self._tree.attached:
            return _Reading(keys, among.difference(pod.key for pod in parts[0]), {})
        granted, moved_up = granted_and_moved_up(jobs, job, sorted(parts[0], key=partial(seniority, jobs)))
        surplus = among.difference(pod.key for pod in granted)
        return _Reading(keys, surplus, _by_first_pod(self._moved_up(book, job, moved_up, surplus)))

    def _note_gang(self, book: ChargeBook, job: Job, pods: Sequence[Pod], parts: Parts, joined: list[Pod]) -> None:
        members = [one for pod in pods if (one := self._member(book, job, pod))]
        if len(members) == len(pods) and (gang := ServingGang(self._jobs, job, members, parts, joined)).is_uniform:
            self._gangs[job.key] = gang

    def _moved_up(
        self, book: ChargeBook, job: Job, parts: Parts, surplus: AbstractSet[ObjectKey]
    ) -> Iterator[PlacedReplica]:
        """Yield members that get quota before any replica, in the order in which they were bound."""
        bound, after, top = "", None, self._tree.path(job.queue)[-1]
        for number, pods in enumerate(parts):
            bound, keys = max(bound, *map(bound_time, pods)), tuple(pod.key for pod in pods)
            rank = ReplicaRank(RolloutRole.SUCCESSOR, False, False, (), bound, job.key, (number,))  # noqa: FBT003 - a sort key
            charges = _charges(book, job, keys)
            unpaid = (key for key in charges if key and not self._is_paid(book, key, surplus))
            needs = partial(self._needs_of, keys, job, is_old=self._has_old(keys))
            shared = {key: needs(charges[key]) for key in unpaid}
            yield PlacedReplica(rank, top, keys, needs(charges[None]), shared, after, serves=False)
            after = keys[0]

    def _follow_minimum(self, book: ChargeBook | None, subject: Subject) -> None:
        if not isinstance(subject, JobKey):
            return
        reading, job = self.readings.get(subject, _NOTHING), self._jobs.get(subject)
        is_training = job and job.preemptibility == SEMI_PREEMPTIBLE and reading.surplus and not reading.service
        now = self._minimum(book, self._jobs.whole(job), reading) if job and is_training else None
        if (before := exchange(self._minimums, subject, now)) != now:
            for key in before.exchangeable if before else ():
                self.exchangeable.pop(key, None)
            self.exchangeable.update(now.exchangeable if now else {})
            self.reconsider(reading.pods)

    def _minimum(self, book: ChargeBook | None, job: Job, reading: _Reading) -> _Minimum | None:
        jobs, at = self._jobs, self._sources.placements
        placed = [pod for pod in jobs.rollouts.pods(reading.pods) if at.commitment_of(pod.key)]
        borrowing = reading.surplus - self.in_quota
        kept = [pod for pod in placed if pod.key not in borrowing and self._stays(pod)]
        leaf_of, holds = partial(jobs.leaf_of, job), self._sources.holds
        # A protected member that is being replaced keeps its place in the minimum.
        places = (one for one in holds.held_for(job.key) if one.kind == REPLACEMENT) if holds else ()
        awaited = [one.subgroup for one in places if one.charge and one.charge.preemptibility != PREEMPTIBLE]
        # Victims count: until they are gone, the gang seems to have met a raised minimum.
        if not (kept or awaited) or len(kept) == len(placed):
            return None

        def size(pod: Pod) -> Amounts:
            return sum_of(_charges(book, job, [pod.key]).values()) if book else {}

        spare = [pod for pod in placed if pod.key in borrowing and self._stays(pod)]
        # A held place must not be all that stays, and a member that moves up needs quota.
        is_safe = not (holds and holds.has_for(job.key)) and (
            book is None or self._may_move_up(book, job, sum_of(map(size, kept)))
        )
        found = exchangeable(job, kept, spare, leaf_of, size) if is_safe else ()
        return _Minimum(
            Counter([*map(leaf_of, kept), *awaited]), {pod.key: self._needs(job, size(pod)) for pod in found}
        )

    def _may_move_up(self, book: ChargeBook, job: Job, kept: Amounts) -> bool:
        """Whether the quota that a protected member gives up would be free for another."""
        needs = self._needs(job, kept)
        if any(self._left(book, *one) < 0 for one in needs):
            self._overdrawn.add(job.key)
            return False
        return self._fits(job, needs)

    def _note_end(self, job: Job, pods: Sequence[Pod], parts: Parts) -> None:
        if parts[0] and (last := open_end(self._jobs, job, parts)):
            self._ends[job.key] = _End(job, last, {pod.key: pod for pod in pods if not self._stays(pod)})

    def _stays(self, pod: Pod) -> bool:
        at, meta = self._sources.placements, pod.metadata
        return at.commitment_of(pod.key) is not None and not (meta.is_deleting or at.is_victim(meta.uid))

    def _replicas(
        self, book: ChargeBook, subject: Subject, job: Job, parts: Parts, first: PlacedReplica | None = None
    ) -> Iterator[PlacedReplica]:
        """Yield the job's minimum with its held places, and then its surplus; or only what follows `first`."""
        held = self._held(book, job) if first is None and isinstance(subject, JobKey) else []
        is_surge = not job.may_borrow_whole and job.preemptibility != SEMI_PREEMPTIBLE
        for pods in filter(None, parts):
            is_firm = first.is_firm if first else is_surge and not any(map(self.is_surge, pods))
            keys = (*sorted(pod.key for pod in pods), *(() if first or is_firm else held))
            charges = _charges(book, job, keys)
            needs = partial(self._needs_of, keys, job, is_old=self._has_old(keys))
            has_borrowed = is_firm and any((grant := grant_of(pod)) and grant.above for pod in pods)
            if first is None and not (has_borrowed or self._fits(job, needs(sum_of(charges.values())))):
                return
            is_unready, created, name = self._age(subject, pods, has_holds=len(keys) > len(pods))
            # Without a role, this is what puts a canary behind the revision that has the requests.
            is_unready |= not is_surge and self._jobs.rollouts.is_canary(pods[0])
            if first is not None:
                is_unready, created = is_unready or first.rank.is_unready, max(created, first.rank.created)
            role = max(map(self._jobs.rollouts.role_of, pods)) if is_surge else RolloutRole.NONE
            rank = ReplicaRank(
                max(role, first.rank.role) if first else role,
                is_further=True,
                is_unready=is_unready,
                founded=(),
                created=created,
                job=first.rank.job if first else name,
                part=max(seniority(self._jobs, pod) for pod in pods) if first else (),
            )
            shared = {key: needs(one) for key, one in charges.items() if key and not self._is_paid(book, key)}
            own, after = needs(charges[None]), first.pods[0] if first else None
            # A shared claim would stay non-preemptible through its other users.
            may_cede = len(charges) == 1 and self.may_cede(pods[0], job)
            started = min(pod.status.start_time or NOT_YET for pod in pods) if may_cede else ""
            top = self._tree.path(job.queue)[-1]
            service = None if is_firm else self._service_of(pods)
            replica = PlacedReplica(
                rank, top, keys, own, shared, after, is_firm, started, has_borrowed, service=service
            )
            yield replica
            first = first or replica

    def _service_of(self, pods: Sequence[Pod]) -> ServiceKey | None:
        """Return the service of a replica, unless its controller would stall while that replica waits for room."""
        replica = next(filter(None, map(self._jobs.services.replica_of, pods)), None)
        return replica.service if replica and not self._jobs.ordinals.holds_up_others(pods[0].key) else None

    def _held(self, book: ChargeBook, job: Job) -> list[ObjectKey]:
        """Return the held places that share the quota of the job's minimum.

        Any lost member leaves one. If the gang has its minimum without them, they end before the next decision.
        """
        jobs, at = self._jobs, self._sources.placements
        holds = self._sources.holds.held_for(job.key) if self._sources.holds else []
        if holds and all(one.kind == REPLACEMENT for one in holds):
            # The hold comes before the end of its member.
            ending = Counter(one.subgroup for one in holds if at.takes_room(one.id) and not at.is_terminating(one.id))
            if (jobs.wanted_minimum(job) or jobs.whole(job).root).is_satisfied(jobs.tally(job).counts - ending):
                return []
        return [one.key for one in holds if one.key in book.pods and not _is_kept_safe(one)]

    def _age(self, subject: Subject, pods: Sequence[Pod], *, has_holds: bool) -> tuple[bool, str, tuple[str, ...]]:
        """Return whether the pods count as not ready, when as created, and what breaks ties. See `Ordinals`."""
        jobs, lead = self._jobs, pods[0]
        is_unready = has_holds or not self._are_ready(pods)
        turns = [turn for pod in pods if (turn := jobs.ordinals.turns.get(pod.key))]
        if not turns:
            return is_unready, min(pod.metadata.creation_timestamp for pod in pods), subject
        is_unready &= not jobs.ordinals.holds_up_others(lead.key)
        is_unready |= any(one.is_unready for one in turns)
        return is_unready, min(one.created for one in turns), (lead.metadata.namespace, min(turns).name)

    def _are_ready(self, pods: Sequence[Pod]) -> bool:
        """Whether the pods are up, and are not the rest of a replica that has lost others."""
        services = self._jobs.services
        replicas = set(filter(None, map(services.replica_of, pods)))
        return all(pod.spec.node_name and is_up(pod) for pod in pods) and all(map(services.is_ready, replicas))

    def _is_paid(self, book: ChargeBook, claim: ObjectKey, surplus: AbstractSet[ObjectKey] = frozenset()) -> bool:
        """Whether a pod uses the claim that is non-preemptible in any case."""
        if claim not in self._paid:
            keys = book.pods_of[claim] - self._surplus - surplus
            pods = (self._sources.placements.pods[key] for key in keys)
            users = ((pod, self._jobs.job_of(pod)) for pod in pods if self._stays(pod))
            self._paid[claim] = not all(job.may_borrow_whole or self.may_borrow(pod, job) for pod, job in users)
        return self._paid[claim]

    def has_quota(self, job: Job, amounts: Amounts) -> bool:
        """Whether the quota could cover any replica of this size. An omitted cpu or memory covers only a first one."""
        return self.fits_quota(job, amounts) and self._is_written(job, amounts)

    def fits_quota(self, job: Job, amounts: Amounts) -> bool:
        """Whether the quota could cover the amounts, if only because it is unlimited."""
        return self._fits(job, self._needs(job, amounts))

    def _fits(self, job: Job, needs: Needs) -> bool:
        tree, needs = self._tree, {key: one for key, one in needs.items() if key != _WHOLE_GPUS}
        self._sizes.update((name, one) for (queue, name), one in needs.items() if queue == DEFAULT_QUEUE)
        # The remainder of a model that the queue does not name is only for what could not run without a quota.
        is_firm = not job.may_borrow_whole and job.preemptibility != SEMI_PREEMPTIBLE
        return job.queue in tree.attached and all(
            one <= (tree.quota_to_keep(queue, name) if is_firm else tree.terms(queue).allowance(name).quota)
            for (queue, name), one in needs.items()
        )

    def _is_written(self, job: Job, amounts: Amounts) -> bool:
        written = self._tree.terms(job.queue).paths
        return has_devices(amounts) or not job.may_borrow_whole or any(name in written for name in amounts)

    def _needs(self, job: Job, amounts: Amounts, *, is_old: bool = False) -> Needs:
        terms, unnamed = self._tree.stated_terms if is_old else self._tree.terms, self._tree.remainder.unnamed
        return {
            (queue, name): amount
            for queue in self._tree.path(job.queue)
            for name, amount in amounts.items()
            if amount
            and (queue == job.queue if (queue, name) in unnamed else terms(queue).allowance(name).quota < INFINITE)
        }

    def _needs_of(self, pods: Sequence[ObjectKey], job: Job, amounts: Amounts, *, is_old: bool = False) -> Needs:
        needs, whole = self._needs(job, amounts, is_old=is_old), self.whole_gpus
        if whole and pods and job.queue == DEFAULT_QUEUE and not is_old and not any(map(whole.is_partition, pods)):
            needs |= {_WHOLE_GPUS: needs[DEFAULT_QUEUE, GPU]} if (DEFAULT_QUEUE, GPU) in needs else {}
        return needs

    def _left_to_replicas(self, book: ChargeBook, queue: str, name: str) -> int:
        at, path = self._sources.placements, self._tree.path
        unused = (one for uid, one in self._lent.items() if not at.plan_of(uid) and queue in path(one.payer.queue))
        return self._left(book, queue, name) - sum(one.demand.expected.get(name, 0) for one in unused)

    def _left(self, book: ChargeBook, queue: str, name: str) -> int:
        if (queue, name) == _WHOLE_GPUS:
            return self.whole_gpus.left() if self.whole_gpus else 0
        if pool := self._tree.remainder.unnamed.get((queue, name)):
            return self._tree.remainder.free(pool, book.sums.kept)
        return self._tree.terms(queue).allowance(name).quota - book.sums.get(queue, Figure.NON_PREEMPTIBLE).get(name, 0)


def _is_kept_safe(hold: Hold) -> bool:
    """Whether the place has quota by itself, because it is of a safe replica that had no pod left."""
    return hold.kind == REPLACEMENT and hold.charge is not None and hold.charge.preemptibility == NON_PREEMPTIBLE


def _serves(jobs: JobIndex, pods: Sequence[Pod]) -> bool:
    """Whether the job's devices serve. Otherwise a replica without any, added to a training, would shield it."""
    return all(map(jobs.serves, pods)) or any(map(jobs.serves, with_devices(pods, jobs.device_terms) or pods))


def _joining_minimum(book: ChargeBook, job: Job, parts: Parts) -> list[Pod]:
    """Return the part that is protected together with the minimum. A head without devices serves nobody by itself."""
    charged = (_charges(book, job, [pod.key for pod in pods]).values() for pods in parts)
    at = next((at for at, some in enumerate(charged) if any(map(has_devices, some))), 1) if parts[1:] else 0
    return parts[at] if at else []


def _by_first_pod(replicas: Iterable[PlacedReplica]) -> dict[ObjectKey, PlacedReplica]:
    return {one.pods[0]: one for one in replicas}


def _is_alike(own: Job, group: Job | None) -> bool:
    return (
        group is not None
        and own.preemptibility == group.preemptibility
        and own.may_borrow_whole == group.may_borrow_whole
    )


def _charges(book: ChargeBook, job: Job, keys: Sequence[ObjectKey]) -> dict[ObjectKey | None, Amounts]:
    """Return what the job's queue pays for each claim that the pods share, and under None for all the rest."""
    pods = [one for key in keys if (one := book.pods.get(key))]
    claims = {key: book.claims[key].own for one in pods for key in one.claims if key in book.claims}
    paid = {
        key: one.demand.expected
        for key, one in claims.items()
        if one.demand.expected and one.payer.queue == job.queue and one.payer.stage <= Stage.PROMISED
    }
    own = [paid.pop(key) for key in list(paid) if len(book.pods_of[key]) == 1]
    return dict([(None, sum_of([*own, *(one.own.demand.expected for one in pods)])), *paid.items()])
