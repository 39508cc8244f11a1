"""Keeps the answers of `protection_rules` up to date, at a cost that follows the change and not the cluster.

Changes only `touch` pods. `settle` reads their jobs again, and hands the replicas that differ to `replica_quota`. Two
common changes would cost a whole gang for each pod, and so have short cuts with the same result: the start of the next
surplus pod of a training, and any change of one member of a large serving gang.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import contextmanager
from functools import partial
from itertools import islice
from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.queue_sums import ChargeEntry
from dra_scheduling.charges.replicas.equal_replicas import EqualReplicas
from dra_scheduling.charges.replicas.protection_rules import (
    Members,
    ProtectionRules,
    Reading,
    Subject,
    Turn,
    charges_of,
    joining_minimum,
)
from dra_scheduling.charges.replicas.replica_quota import Needs, PlacedReplica, ReplicaQuota
from dra_scheduling.jobs.job import DisruptionMode, Job, JobKey
from dra_scheduling.jobs.members.granted_minimums import exchangeable
from dra_scheduling.jobs.members.minimum_and_surplus import Parts, minimum_and_surplus, open_end, seniority
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.jobs.members.serving_gang import ServingGang, ServingMember
from dra_scheduling.jobs.services import ServiceKey
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, PREEMPTIBLE, SEMI_PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts, has_devices

FOLLOWED_MEMBERS = 8
"""A smaller serving gang is read as a whole after each change."""
_NOTHING = Reading(set(), set(), {})
_Changes = dict[Subject, set[ObjectKey] | None]
"""By subject, the first pods of the replicas that may have changed; None for all."""


class _End(NamedTuple):
    """Where a gang that does not serve can grow without being read again."""

    job: Job
    last: Pod
    waiting: dict[ObjectKey, Pod]


class _Minimum(NamedTuple):
    """The protected members of a semi-preemptible job that also has others."""

    by_leaf: Counter[str]
    exchangeable: dict[ObjectKey, Needs]


class ProtectionCache(ProtectionRules):
    """Which pods are protected, as of the last `settle`."""

    def __init__(self, sources: ChargeSources) -> None:
        super().__init__(sources, self._has_paying_user)
        self.watchers: list[Callable[[Iterable[ObjectKey]], object]] = []
        """Each is called with the pods and held places whose answer may have changed although they have not."""
        self.readings: dict[Subject, Reading] = {}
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
        self._ranks, self._first = dict[ServiceKey, dict[Subject, Turn]](), dict[ServiceKey, Subject]()
        self._entered: dict[Subject, dict[ObjectKey, PlacedReplica]] = {}
        self._gangs, self._touched_gangs = dict[Subject, ServingGang](), set[Subject]()
        self._ends: dict[Subject, _End] = {}
        self._quotas: dict[str, ReplicaQuota] = {}
        self.equal_replicas = EqualReplicas(self._quotas)
        self._touched, self._stale = set[ObjectKey](), set[Subject]()
        self._flipped: set[ObjectKey] = set()
        """The pods whose answer differs from what the watchers know."""
        self._paid: dict[ObjectKey, bool] = {}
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

    # Changes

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

    def _touch_rollout(self, service: ServiceKey) -> None:
        if self._tree:
            self._rolled.add(service)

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

    # Reading what has changed, and giving out the quota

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

    def _follow_rollouts(self) -> None:
        while self._rolled:
            found = self._jobs.rollouts.get(service := self._rolled.pop())
            now = {key: role for one, role in found.roles.items() for key in found.replicas[one]} if found else {}
            before = exchange(self._roles, service, now or None) or {}
            self.reconsider({key for key, _ in before.items() ^ now.items()})

    def _read_touched(self, book: ChargeBook | None) -> _Changes:
        changed: _Changes = {}
        # A new surplus changes who pays for shared claims, so their users are read once more.
        while self._touched or self._stale:
            if not self._grow(book):
                self._read_changes(book, changed)
            self._publish(book)
        return changed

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

    def _read(self, book: ChargeBook | None, subject: Subject) -> Reading:
        """Return what the rules say of a subject now, and note how its next change can be followed more cheaply."""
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
        placed = list(filter(self._stays, pods))
        parts = minimum_and_surplus(jobs, job, placed) if isinstance(subject, JobKey) else [placed]
        ranked = next((pod for pod in pods if self._is_ranked(pod, job)), None)
        if ranked and jobs.services.replica_of(ranked) and book is not None and self._devices_serve(pods):
            joined = joining_minimum(book, job, parts)
            if len(pods) >= FOLLOWED_MEMBERS and ranked is pods[0] and self._is_followed(book, job, ranked):
                self._note_gang(book, job, pods, parts, joined)
            return self._read_service(book, subject, Members(job, pods, placed, parts), ranked, joined)
        if job.preemptibility != SEMI_PREEMPTIBLE:
            return _NOTHING
        has_minimum = job.disruption is not DisruptionMode.ALL and jobs.whole(job).root.is_satisfied(jobs.counts(job))
        if has_minimum:
            self._note_end(job, pods, parts)
        return self._read_training(book, Members(job, pods, placed, parts), has_minimum=has_minimum)

    def _has_paying_user(self, book: ChargeBook, claim: ObjectKey, surplus: AbstractSet[ObjectKey]) -> bool:
        """Whether a pod uses the claim that is non-preemptible in any case."""
        if claim not in self._paid:
            keys = book.pods_of[claim] - self._surplus - surplus
            pods = (self._sources.placements.pods[key] for key in keys)
            users = ((pod, self._jobs.job_of(pod)) for pod in pods if self._stays(pod))
            self._paid[claim] = not all(job.may_borrow_whole or self.may_borrow(pod, job) for pod, job in users)
        return self._paid[claim]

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

    def _as_entered(self, subject: Subject, reading: Reading, key: ObjectKey) -> PlacedReplica | None:
        """Return a replica with its rank among all of its service; None if it gets no quota."""
        one = reading.replicas[key]
        if reading.service and self._first[reading.service] == subject:
            if one is reading.first:
                return one._replace(rank=one.rank._replace(is_further=False, is_unready=False, founded=reading.founded))
        elif reading.has_head:
            # Another head gets all requests, so these replicas serve no more than unready ones.
            one = one._replace(rank=one.rank._replace(is_unready=True))
        return None if reading.is_first_only else one

    def _left_to_replicas(self, book: ChargeBook, queue: str, name: str) -> int:
        at, path = self._sources.placements, self._tree.path
        unused = (one for uid, one in self._lent.items() if not at.plan_of(uid) and queue in path(one.payer.queue))
        return self._left(book, queue, name) - sum(one.demand.expected.get(name, 0) for one in unused)

    def _flip_replica(self, replica: PlacedReplica) -> None:
        self._flip(self.ceded if replica.is_firm else self.in_quota, replica.pods)
        self.equal_replicas.touch(replica)
        if not replica.serves:
            self._stale_minimums.add(JobKey(*replica.rank.job))

    def _flip(self, marked: set[ObjectKey], keys: Iterable[ObjectKey]) -> None:
        marked.symmetric_difference_update(keys)
        self._flipped.symmetric_difference_update(keys)

    def _publish(self, book: ChargeBook | None) -> None:
        flipped, self._flipped = self._flipped, set()
        self.reconsider(flipped)
        if book is not None:
            book.refresh()

    # The minimums of semi-preemptible jobs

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

    def _minimum(self, book: ChargeBook | None, job: Job, reading: Reading) -> _Minimum | None:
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
            return sum_of(charges_of(book, job, [pod.key]).values()) if book else {}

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

    # The two short cuts

    def _note_end(self, job: Job, pods: Sequence[Pod], parts: Parts) -> None:
        if parts[0] and (last := open_end(self._jobs, job, parts)):
            self._ends[job.key] = _End(job, last, {pod.key: pod for pod in pods if not self._stays(pod)})

    def _grow(self, book: ChargeBook | None) -> bool:
        """Whether all that has changed is a place for the next surplus pod of a training. These start one by one."""
        if self._stale or len(self._touched) != 1:
            return False
        jobs, (key,) = self._jobs, self._touched
        if (end := self._ends.get(subject := self._subjects.get(key, key))) is None or key not in end.waiting:
            return False
        job, pod = end.job, end.waiting[key]

        def kind(one: Pod) -> tuple[object, ...]:
            charges = book and charges_of(book, job, [one.key])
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

    def _note_gang(self, book: ChargeBook, job: Job, pods: Sequence[Pod], parts: Parts, joined: list[Pod]) -> None:
        members = [one for pod in pods if (one := self._member(book, job, pod))]
        if len(members) == len(pods) and (gang := ServingGang(self._jobs, job, members, parts, joined)).is_uniform:
            self._gangs[job.key] = gang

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
        charges, grant, whole = charges_of(book, job, [pod.key]), grant_of(pod), self.whole_gpus
        terms = (
            charges,
            bool(grant and grant.above),
            self._has_old([pod.key]),
            bool(whole and whole.is_partition(pod.key)),
            self._jobs.ordinals.turns.get(pod.key),
            pod.metadata.creation_timestamp,
        )
        return ServingMember(pod, terms, has_devices(charges[None])) if len(charges) == 1 else None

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
