"""Which pods are preemptible, where their job alone does not decide that.

A replica that `may_borrow` needs no quota to start, and is protected while it has some. Any other semi-preemptible job
needs quota for its minimum, and its surplus is preemptible: see `granted_minimums`. Both follow from the cluster, and
no trial changes them.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import takewhile
from operator import eq
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.protection import Protection, class_protects, is_infrastructure
from dra_scheduling.charges.queue_sums import ChargeEntry, Figure, Stage
from dra_scheduling.charges.replica_quota import Needs, PlacedReplica, ReplicaQuota, ReplicaRank
from dra_scheduling.jobs.job import DisruptionMode, Job, JobKey
from dra_scheduling.jobs.members.granted_minimums import exchangeable, granted_and_moved_up, lowered
from dra_scheduling.jobs.members.grants import preemptibility_of
from dra_scheduling.jobs.members.minimum_and_surplus import Parts, minimum_and_surplus, open_end, seniority
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.rollouts import RolloutRole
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
_Turn = tuple[bool, bool, float, ReplicaRank]


class _End(NamedTuple):
    """Where a gang can grow without being read again."""

    job: Job
    last: Pod
    waiting: dict[ObjectKey, Pod]


class _Reading(NamedTuple):
    pods: frozenset[ObjectKey] = frozenset()
    surplus: frozenset[ObjectKey] = frozenset()
    service: ServiceKey | None = None
    replicas: tuple[PlacedReplica, ...] = ()
    founded: tuple[str, ...] = ()
    head_created: float = 0.0
    """When its head was created, if all its pods are ready. The newest such job gets all requests of the service."""
    has_head: bool = False
    is_first_only: bool = False
    """Whether no written quota covers its replicas, so that only the first of the service is protected."""

    @property
    def turn(self) -> _Turn:
        """The lowest has the first replica of its service."""
        rank = self.replicas[0].rank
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


_NOTHING = _Reading()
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
        self._ranks: dict[ServiceKey, dict[Subject, _Turn]] = {}
        self._first: dict[ServiceKey, Subject] = {}
        self._entered: dict[Subject, tuple[PlacedReplica, ...]] = {}
        self._ends: dict[Subject, _End] = {}
        self._quotas: dict[str, ReplicaQuota] = {}
        self._touched: set[ObjectKey] = set()
        self._stale: set[Subject] = set()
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
            if known.replicas[0].pods[0] not in self.in_quota:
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
        # What a trial has evicted is out of the book already.
        gone = (one.key for one in self._jobs.rollouts.pods(self._touched & self.in_quota) if not self._stays(one))
        freed = sum(one.own.get(key, 0) for one in map(quota.protected.get, gone) if one and not one.rank.role)
        more = quota.ceded[key] - quota.lent[key] + freed
        return self._passed_on(key) + (more if self.passes_replicas(pod, self._jobs.job_of(pod)) else max(more, 0))

    def _passed_on(self, quota: tuple[str, str]) -> int:
        """Return the quota of members that a trial has evicted, and whose places in the minimum others will take."""
        pods = self._sources.placements.pods

        def stays(key: ObjectKey) -> bool:
            return key in pods and self._stays(pods[key])

        gone = (key for key in self.exchangeable.keys() & self._touched if not stays(key))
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
        if key in self.readings or ((job := self._jobs.get(key)) and job.preemptibility == SEMI_PREEMPTIBLE):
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
        if not (self._touched or self._stale or (book and self._quotas and book.touched_queues.mark != self._mark)):
            return
        changed = set[Subject]()
        # A new surplus changes who pays for shared claims, so their users are read once more.
        while self._touched or self._stale:
            changed |= self._grow(book) or self._read_changes(book)
            self._publish(book)
        tops = self._enter(changed)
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
        self._publish(book)
        self._touched, self._mark = set(), book.touched_queues.mark if book else 0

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

    def _grow(self, book: ChargeBook | None) -> set[Subject]:
        """Return the gang, if all that has changed is a place for its next surplus pod. These start one by one."""
        if self._stale or len(self._touched) != 1:
            return set()
        jobs, (key,) = self._jobs, self._touched
        if (end := self._ends.get(subject := self._subjects.get(key, key))) is None or key not in end.waiting:
            return set()
        job, pod, known = end.job, end.waiting[key], self.readings[subject]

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
            return set()
        del end.waiting[key]
        self._ends[subject], self._touched, self._paid = end._replace(last=pod), set(), {}
        if known.service and book is not None:
            more = self._replicas(book, subject, job, [[pod]], known.replicas)
            self.readings[subject] = known._replace(replicas=(*known.replicas, *more))
        return {subject}

    def _read_changes(self, book: ChargeBook | None) -> set[Subject]:
        """Read what was touched; return the subjects whose replicas or ranks have changed."""
        stale, self._stale = self._stale, set()
        stale.update(one for key in self._touched for one in (self._subjects.get(key), self._subject_of(key)) if one)
        self._touched, self._paid = set(), {}
        self._stale_minimums |= stale
        found = {one: now for one in stale if (now := self._read(book, one)) != self.readings.get(one, _NOTHING)}
        services = set[ServiceKey]()
        for subject in found:
            before = self.readings.pop(subject, _NOTHING)
            self._flip(self._surplus, before.surplus)
            for key in before.pods:
                self._subjects.pop(key, None)
            if before.service:
                services.add(before.service)
                del self._ranks[before.service][subject]
        for subject, now in found.items():
            exchange(self.readings, subject, now if now.pods else None)
            self._flip(self._surplus, now.surplus)
            self._subjects.update(dict.fromkeys(now.pods, subject))
            if now.service:
                services.add(now.service)
                self._ranks.setdefault(now.service, {})[subject] = now.turn
        return {*found, *(one for service in services for one in self._choose_first(service, found))}

    def _choose_first(self, service: ServiceKey, changed: dict[Subject, _Reading]) -> Iterable[Subject]:
        ranks, before = self._ranks[service], self._first.get(service)
        rivals = ranks if before is None or before in changed else {before, *(ranks.keys() & changed.keys())}
        exchange(self._first, service, now := min(rivals, key=ranks.__getitem__, default=None))
        if not ranks:
            del self._ranks[service]
        return filter(None, (before, now))

    def _enter(self, subjects: Iterable[Subject]) -> set[str]:
        """Hand the subjects' replicas to their top queues, and return these."""
        old, new = list[PlacedReplica](), list[PlacedReplica]()
        for subject in subjects:
            _, _, service, now, founded, _, has_head, is_first_only = self.readings.get(subject, _NOTHING)
            if service and self._first[service] == subject:
                rank = now[0].rank._replace(is_further=False, is_unready=False, founded=founded)
                now = (now[0]._replace(rank=rank), *(() if is_first_only else now[1:]))
            elif is_first_only:
                now = ()
            elif has_head:
                # Another head gets all requests, so these replicas serve no more than unready ones.
                now = tuple(one._replace(rank=one.rank._replace(is_unready=True)) for one in now)
            before = exchange(self._entered, subject, now or None) or ()
            # Each depends only on those before it.
            same = sum(takewhile(bool, map(eq, before, now)))
            old += before[same:]
            new += now[same:]
        for one in old:
            self._quotas[one.top_queue].remove(one)
            if not self._quotas[one.top_queue]:
                del self._quotas[one.top_queue]
        for one in new:
            if one.top_queue not in self._quotas:
                self._quotas[one.top_queue] = ReplicaQuota(self._flip_replica)
            self._quotas[one.top_queue].add(one)
        return {one.top_queue for one in (*old, *new)}

    def _flip_replica(self, replica: PlacedReplica) -> None:
        self._flip(self.ceded if replica.is_firm else self.in_quota, replica.pods)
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

    def _read(self, book: ChargeBook | None, subject: Subject) -> _Reading:
        jobs, at = self._jobs, self._sources.placements
        if isinstance(subject, JobKey):
            job = jobs.get(subject)
            pods = [pod for pod in (jobs.members(job) if job else ()) if self._subject_of(pod.key) != pod.key]
            # A replica that was bound before an edit has its own terms.
            pods = [pod for pod in pods if not jobs.serves(pod) or _is_alike(jobs.job_of(pod), job)]
        else:
            pods = [at.pods[subject]] if self._subject_of(subject) == subject else []
            job = jobs.job_of(pods[0]) if pods else None
        self._ends.pop(subject, None)
        if job is None or not pods:
            return _NOTHING
        keys, placed = frozenset(pod.key for pod in pods), list(filter(self._stays, pods))
        parts = minimum_and_surplus(jobs, job, placed) if isinstance(subject, JobKey) else [placed]
        ranked = next((pod for pod in pods if self._is_ranked(pod, job)), None)
        if ranked and (replica := jobs.services.replica_of(ranked)) and book is not None:
            replicas = tuple(self._replicas(book, subject, job, parts)) if placed else ()
            others = frozenset(pod.key for pod in pods if not jobs.serves(pod) and self.may_borrow(ranked, job))
            has_head = replica.name == WHOLE
            is_complete = has_head and pods[1:] and all(pod.spec.node_name and is_up(pod) for pod in pods)
            since = seconds_of(pods[0].metadata.creation_timestamp) if is_complete else 0.0
            self._note_end(job, pods, parts)
            if not replicas:
                return _Reading(keys, others, has_head=has_head)
            running = min(jobs.services.tenures.since(pod, replica.service) for pod in placed)
            founded = running, min(map(jobs.service_created, parts[0] or placed)) or replicas[0].rank.created
            is_first_only = not self._is_written(job, sum_of(_charges(book, job, replicas[0].pods).values()))
            return _Reading(keys, others, replica.service, replicas, founded, since, has_head, is_first_only)
        if job.preemptibility != SEMI_PREEMPTIBLE:
            return _NOTHING
        # Until the minimum is placed, any waiting member may become part of it.
        has_minimum = job.disruption is not DisruptionMode.ALL and jobs.whole(job).root.is_satisfied(jobs.counts(job))
        if has_minimum:
            self._note_end(job, pods, parts)
        among = keys if has_minimum else frozenset(pod.key for pod in placed)
        if book is None or job.manager or job.queue not in self._tree.attached:
            return _Reading(keys, among.difference(pod.key for pod in parts[0]))
        granted, moved_up = granted_and_moved_up(jobs, job, sorted(parts[0], key=partial(seniority, jobs)))
        surplus = among.difference(pod.key for pod in granted)
        return _Reading(keys, surplus, replicas=tuple(self._moved_up(book, job, moved_up, surplus)))

    def _moved_up(
        self, book: ChargeBook, job: Job, parts: Parts, surplus: frozenset[ObjectKey]
    ) -> Iterator[PlacedReplica]:
        """Yield members that get quota before any replica, in the order in which they were bound."""
        bound, after, top = "", None, self._tree.path(job.queue)[-1]
        for number, pods in enumerate(parts):
            bound, keys = max(bound, *map(bound_time, pods)), tuple(pod.key for pod in pods)
            rank = ReplicaRank(RolloutRole.SUCCESSOR, False, False, (), bound, job.key, number)  # noqa: FBT003 - a sort key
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
        self, book: ChargeBook, subject: Subject, job: Job, parts: Parts, known: Sequence[PlacedReplica] = ()
    ) -> Iterator[PlacedReplica]:
        """Yield the job's minimum with its held places, and then its surplus; or only what follows `known`."""
        holds = self._sources.holds.held_for(subject) if self._sources.holds and isinstance(subject, JobKey) else ()
        held = [one.key for one in holds if one.key in book.pods and not _is_kept_safe(one)]
        # A head without devices serves nobody by itself.
        charged = (_charges(book, job, [pod.key for pod in pods]).values() for pods in parts)
        if parts[1:] and (at := next((at for at, some in enumerate(charged) if any(map(has_devices, some))), 1)):
            parts = [parts[0] + parts[at], *parts[1:at], *parts[at + 1 :]]
        is_surge = not job.may_borrow_whole and job.preemptibility != SEMI_PREEMPTIBLE
        first = known[0] if known else None
        for number, pods in enumerate(filter(None, parts), len(known)):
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
                part=number,
            )
            shared = {key: needs(one) for key, one in charges.items() if key and not self._is_paid(book, key)}
            own, after = needs(charges[None]), first.pods[0] if first else None
            # A shared claim would stay non-preemptible through its other users.
            may_cede = len(charges) == 1 and self.may_cede(pods[0], job)
            started = min(pod.status.start_time or NOT_YET for pod in pods) if may_cede else ""
            top = self._tree.path(job.queue)[-1]
            yield (replica := PlacedReplica(rank, top, keys, own, shared, after, is_firm, started, has_borrowed))
            first = first or replica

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

    def _is_paid(self, book: ChargeBook, claim: ObjectKey, surplus: frozenset[ObjectKey] = frozenset()) -> bool:
        """Whether a pod uses the claim that is non-preemptible in any case."""
        if claim not in self._paid:
            pods = (self._sources.placements.pods[key] for key in book.pods_of[claim] - self._surplus - surplus)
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
