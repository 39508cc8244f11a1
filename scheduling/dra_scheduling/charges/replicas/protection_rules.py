"""The rules by which a quota protects replicas and the members of semi-preemptible jobs.

They read only the cluster and the book of charges. A job is divided into parts that are protected or borrow together,
each with a rank and the quota that it needs. `replica_quota` then gives out the quota in the order of these ranks.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from collections.abc import Set as AbstractSet
from functools import partial
from typing import NamedTuple, cast

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import sum_of
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.queue_sums import Figure, Stage
from dra_scheduling.charges.replicas.replica_quota import Needs, PlacedReplica, ReplicaRank
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.members.granted_minimums import granted_and_moved_up
from dra_scheduling.jobs.members.minimum_and_surplus import Parts, seniority
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.rollouts import RolloutRole
from dra_scheduling.jobs.members.tenures import NOT_YET, bound_time
from dra_scheduling.jobs.services import WHOLE, Replica, ServiceKey
from dra_scheduling.model.crds.holds import REPLACEMENT, Hold
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, NON_PREEMPTIBLE, SEMI_PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import GPU, INFINITE, Amounts, has_devices
from dra_scheduling.queues.queue_spec import QueueTerms

Subject = JobKey | ObjectKey
"""What is read at once: a job, or a replica that is a pod by itself."""
IsPaid = Callable[[ChargeBook, ObjectKey, AbstractSet[ObjectKey]], bool]
"""Whether a pod uses this claim that is non-preemptible in any case, if these further pods are surplus."""
Turn = tuple[bool, bool, float, ReplicaRank]
_NOBODY = frozenset[ObjectKey]()
_WHOLE_GPUS = DEFAULT_QUEUE, "whole gpu"
"""Stands for `WholeGpus.left` among the quotas that a replica needs."""


class Reading(NamedTuple):
    """What the rules say of a subject. `replicas` are by their first pod, the minimum first.

    The cache changes the collections of a serving gang in place.
    """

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
    def turn(self) -> Turn:
        """The lowest has the first replica of its service."""
        rank = self.first.rank
        is_surge = rank.role is RolloutRole.SURGE
        return self.is_first_only, is_surge, -self.head_created, rank._replace(role=RolloutRole.NONE)


class Members(NamedTuple):
    """The pods of a subject, those of them that have a place, and these divided into the minimum and the surplus."""

    job: Job
    pods: Sequence[Pod]
    placed: Sequence[Pod]
    parts: Parts


class WholeGpus(NamedTuple):
    """Where the remainder has partitions: whether a pod takes those, and how many whole GPUs can still be protected."""

    is_partition: Callable[[ObjectKey], bool]
    left: Callable[[], int]


class ProtectionRules:
    """The questions that need no earlier answer: who may borrow, how a job is divided, and what each part needs."""

    def __init__(self, sources: ChargeSources, is_paid: IsPaid) -> None:
        self._sources, self._jobs, self._tree, self._is_paid = sources, sources.jobs, sources.tree, is_paid
        self.whole_gpus: WholeGpus | None = None
        """Call `touch_all` when it comes or goes."""
        self._sizes: set[tuple[str, int]] = set()
        """The amounts that were compared with the quota of the default queue."""

    # Who may borrow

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

    def passes_replicas(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is of a non-preemptible service, which replicas that could borrow never keep from starting.

        Otherwise it would lose its quota to a borrower whenever one of its pods is replaced.
        """
        is_serving = self._tree and not (job.may_borrow_whole or job.manager) and self._jobs.serves(pod)
        return bool(is_serving and self._jobs.service_created(pod))

    def may_cede(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is non-preemptible only by default, and so leaves each running service one replica."""
        return not (job.preemptibility or job.names_priority) and self.passes_replicas(pod, job)

    def _is_ranked(self, pod: Pod, job: Job) -> bool:
        return self.may_borrow(pod, job) or self.may_cede(pod, job)

    def _stays(self, pod: Pod) -> bool:
        at, meta = self._sources.placements, pod.metadata
        return at.commitment_of(pod.key) is not None and not (meta.is_deleting or at.is_victim(meta.uid))

    def _has_place(self, key: ObjectKey) -> bool:
        """Whether the pod stays. One that a trial has evicted may be known no more."""
        return (pod := self._sources.placements.pods.get(key)) is not None and self._stays(pod)

    # What is read together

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

    # How a job is divided and ranked

    def _devices_serve(self, pods: Sequence[Pod]) -> bool:
        """Whether the job's devices serve. Otherwise a replica without any, added to a training, would shield it."""
        jobs = self._jobs
        return all(map(jobs.serves, pods)) or any(map(jobs.serves, jobs.with_devices(pods) or pods))

    def _read_service(
        self, book: ChargeBook, subject: Subject, members: Members, ranked: Pod, joined: list[Pod]
    ) -> Reading:
        """Return the replicas of a job that serves. `ranked` is the first of its pods that may borrow or cede."""
        jobs, (job, pods, placed, parts) = self._jobs, members
        replica, keys = cast("Replica", jobs.services.replica_of(ranked)), {pod.key for pod in pods}
        minimum, parts = parts[0], [parts[0] + joined, *(part for part in parts[1:] if part is not joined)]
        replicas = _by_first_pod(self._replicas(book, subject, job, parts))
        others = {pod.key for pod in pods if not jobs.serves(pod) and self.may_borrow(ranked, job)}
        has_head = replica.name == WHOLE
        is_complete = has_head and pods[1:] and all(pod.spec.node_name and is_up(pod) for pod in pods)
        since = seconds_of(pods[0].metadata.creation_timestamp) if is_complete else 0.0
        if not replicas:
            return Reading(keys, others, replicas, has_head=has_head)
        first = next(iter(replicas.values()))
        running = min(jobs.services.tenures.since(pod, replica.service) for pod in placed)
        founded = running, min(map(jobs.service_created, minimum or placed)) or first.rank.created
        is_first_only = not self._is_written(job, sum_of(charges_of(book, job, first.pods).values()))
        return Reading(keys, others, replicas, replica.service, founded, since, has_head, is_first_only)

    def _read_training(self, book: ChargeBook | None, members: Members, *, has_minimum: bool) -> Reading:
        """Return the surplus of a semi-preemptible job, and the members that need quota to move up into its minimum."""
        jobs, (job, pods, placed, parts) = self._jobs, members
        keys = {pod.key for pod in pods}
        # Until the minimum is placed, any waiting member may become part of it, so none of them is surplus.
        among = keys if has_minimum else {pod.key for pod in placed}
        if book is None or job.manager or job.queue not in self._tree.attached:
            return Reading(keys, among.difference(pod.key for pod in parts[0]), {})
        granted, moved_up = granted_and_moved_up(jobs, job, sorted(parts[0], key=partial(seniority, jobs)))
        surplus = among.difference(pod.key for pod in granted)
        return Reading(keys, surplus, _by_first_pod(self._moved_up(book, job, moved_up, surplus)))

    def _moved_up(
        self, book: ChargeBook, job: Job, parts: Parts, surplus: AbstractSet[ObjectKey]
    ) -> Iterator[PlacedReplica]:
        """Yield members that get quota before any replica, in the order in which they were bound."""
        bound, after, top = "", None, self._tree.path(job.queue)[-1]
        for number, pods in enumerate(parts):
            bound, keys = max(bound, *map(bound_time, pods)), tuple(pod.key for pod in pods)
            rank = ReplicaRank(RolloutRole.SUCCESSOR, False, False, (), bound, job.key, (number,))  # noqa: FBT003 - a sort key
            charges = charges_of(book, job, keys)
            unpaid = (key for key in charges if key and not self._is_paid(book, key, surplus))
            needs = partial(self._needs_of, keys, job, is_old=self._has_old(keys))
            shared = {key: needs(charges[key]) for key in unpaid}
            yield PlacedReplica(rank, top, keys, needs(charges[None]), shared, after, serves=False)
            after = keys[0]

    def _replicas(
        self, book: ChargeBook, subject: Subject, job: Job, parts: Parts, first: PlacedReplica | None = None
    ) -> Iterator[PlacedReplica]:
        """Yield the job's minimum with its held places, and then its surplus; or only what follows `first`."""
        held = self._held(book, job) if first is None and isinstance(subject, JobKey) else []
        is_surge = not job.may_borrow_whole and job.preemptibility != SEMI_PREEMPTIBLE
        for pods in filter(None, parts):
            is_firm = first.is_firm if first else is_surge and not any(map(self.is_surge, pods))
            keys = (*sorted(pod.key for pod in pods), *(() if first or is_firm else held))
            charges = charges_of(book, job, keys)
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
            shared = {key: needs(one) for key, one in charges.items() if key and not self._is_paid(book, key, _NOBODY)}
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

    # What a part needs of the quotas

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
            or (bool(tree.doubted) and one <= tree.terms(queue).allowance(name).quota + tree.doubt(queue, name))
            for (queue, name), one in needs.items()
        )

    def depends_on_change(self, before: QueueTerms) -> bool:
        """Whether a replica may fit only one of these terms of the default queue and its present ones."""
        now = self._tree.terms(DEFAULT_QUEUE)
        sizes = (*self._sizes, *((name, INFINITE) for name in now.allowances))
        return any(
            (size <= before.allowance(name).quota) != (size <= now.allowance(name).quota) for name, size in sizes
        )

    def _is_written(self, job: Job, amounts: Amounts) -> bool:
        written = self._tree.terms(job.queue).paths
        return has_devices(amounts) or not job.may_borrow_whole or any(name in written for name in amounts)

    def _has_old(self, keys: Iterable[ObjectKey]) -> bool:
        """Whether one of the pods has the quota that the default queue states, in place of the remainder."""
        jobs, terms = self._jobs, self._jobs.remainder
        if not (terms.since and terms.bounds_default and self._tree.stated_guarantee(DEFAULT_QUEUE)):
            return False
        pods = filter(None, map(self._sources.placements.pods.get, keys))
        return any(terms.ran_before(pod) and jobs.job_of(pod).queue == DEFAULT_QUEUE for pod in pods)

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

    def _left(self, book: ChargeBook, queue: str, name: str) -> int:
        if (queue, name) == _WHOLE_GPUS:
            return self.whole_gpus.left() if self.whole_gpus else 0
        tree = self._tree
        doubt = tree.doubt(queue, name) if tree.doubted else 0
        if not doubt and (pool := tree.remainder.unnamed.get((queue, name))):
            return tree.remainder.free(pool, book.sums.kept)
        quota = tree.terms(queue).allowance(name).quota + doubt
        return quota - book.sums.get(queue, Figure.NON_PREEMPTIBLE).get(name, 0)


def _is_kept_safe(hold: Hold) -> bool:
    """Whether the place has quota by itself, because it is of a safe replica that had no pod left."""
    return hold.kind == REPLACEMENT and hold.charge is not None and hold.charge.preemptibility == NON_PREEMPTIBLE


def joining_minimum(book: ChargeBook, job: Job, parts: Parts) -> list[Pod]:
    """Return the part that is protected together with the minimum. A head without devices serves nobody by itself."""
    charged = (charges_of(book, job, [pod.key for pod in pods]).values() for pods in parts)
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


def charges_of(book: ChargeBook, job: Job, keys: Sequence[ObjectKey]) -> dict[ObjectKey | None, Amounts]:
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
