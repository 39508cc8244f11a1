"""The charges of a cluster's queues, as others read them. Without Queues all figures but `in_use` are empty."""

from collections.abc import Collection, Iterable, Sequence

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_amounts, plus
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.blocked.blocked_pods import BlockedPods
from dra_scheduling.blocked.reasons import QUEUE_PAUSED
from dra_scheduling.charges.capacity import Capacity, ResourceView
from dra_scheduling.charges.card_index import CardIndex
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.demand import Estimator, sum_of
from dra_scheduling.charges.device_measure import DeviceMeasure
from dra_scheduling.charges.entries import ChargeSources, ClaimEntry, EntryReader, LastCharge, PodEntry
from dra_scheduling.charges.models_in_use import ModelsInUse
from dra_scheduling.charges.paused_queues import PausedQueues
from dra_scheduling.charges.protected_pods import ProtectedPods
from dra_scheduling.charges.protection import Protection
from dra_scheduling.charges.queue_sums import OTHER_SCHEDULERS, ChargeEntry, Figure, Stage
from dra_scheduling.charges.replicas.protection_rules import WholeGpus
from dra_scheduling.charges.restricted_nodes import DOWN, NodeBarrier, barrier_of, is_down
from dra_scheduling.charges.usable_requests import UsableRequests
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.jobs.job import GUEST_QUEUE, Job, JobKey
from dra_scheduling.model.claims import ResourceClaimTemplate
from dra_scheduling.model.crds.holds import RESERVATION, Hold
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, SEMI_PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.model.metadata.grant import Grant
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import GPU, NO_AMOUNTS, NODE_RESOURCES, OWN_PODS, Amounts, DeviceResource
from dra_scheduling.queues.bottlenecks import Bottleneck
from dra_scheduling.queues.daily_hours import ModelSample
from dra_scheduling.queues.device_hours import DevicesInUse
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.queues.remainder import Partitions, Pool
from dra_scheduling.queues.share_balance import WaitingJobs
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.maintenance_window import window_of

_WITHOUT_QUOTA = GUEST_QUEUE, DEFAULT_QUEUE


class ClusterCharges:
    """The `QueueCharges` of a cluster. Each figure includes the queue's descendants, and follows an open statement."""

    def __init__(self, sources: ChargeSources, journal: Journal, gpu: DeviceResource) -> None:
        self.sources, self.gpu = sources, gpu
        self._journal = journal
        self._book: ChargeBook | None = None
        self._followed: ChargeBook | None = None
        """The book that follows changes. Without Queues it is one that only `in_use` reads, if that is called."""
        self._models: ModelsInUse | None = None
        self._capacity: Capacity | None = None
        self._requests: UsableRequests | None = None
        self._blocked: BlockedPods | None = None
        self._reserving: set[JobKey] = set()
        """The jobs that have reserved nodes, whatever a trial lifts."""
        self._tree_revision = self._class_revision = self._revision = 0
        self._usable: tuple[int, Amounts] = (-1, NO_AMOUNTS)
        self._measured_at, self._measured = -1, tuple[object, ...]()
        self.set_apart: dict[str, dict[NodeBarrier, int]] = {}
        """By resource, the idle devices behind taints that the remainder leaves out."""
        self.partitions: Partitions | None = None
        """The remainder of GPUs in its kinds, while it is less for whole ones."""
        self._kept_at, self._kept_by_unnamed, self._free = tuple[object, ...](), dict[Pool, int](), dict[Pool, int]()
        self._is_demand_stale = False
        self._restored: tuple[LastCharge, ...] = ()
        self.pauses = PausedQueues(sources, journal, self._devices_asked)
        self.protection = ProtectedPods(sources, journal, gpu)
        self.protection.watchers.append(self._touch_keys)
        sources.jobs.watchers.append(self._touch_pods)
        sources.jobs.group_watchers.append(self._touch_group)
        sources.placements.pod_watchers.append(self.touch_pod)
        if sources.holds is not None:
            sources.holds.watchers.append(self._touch_hold)

    def use_blocked(self, blocked: BlockedPods) -> None:
        """Leave out of shares what this index says, before any Queue is known. It needs the `pauses`."""
        self._blocked = blocked
        blocked.watchers.append(self._follow_blocked)
        self.pauses.watchers.append(lambda pods, _workloads: blocked.outdate(pods))

    @property
    def revision(self) -> int:
        """A number that changes whenever a figure may have changed."""
        book = self.book()
        return self._revision + (book.changes if book else 0)

    def touched_since(self, mark: int) -> tuple[int, Collection[str]]:
        """Return the next mark, and the queues whose own pods or claims may have changed under the present tree."""
        if (book := self.book()) is None or self._requests is None:
            return 0, ()
        self._requests.waiting()
        return book.touched_queues.since(mark)

    def total(self) -> Amounts:
        """Return the cluster's capacity, less what pods of other schedulers take. It is never negative."""
        foreign = self.charged(OTHER_SCHEDULERS)
        whole = self._capacity.total if self._capacity else NO_AMOUNTS
        if not foreign:
            return dict(whole)
        return {name: left for name, amount in whole.items() if (left := amount - foreign.get(name, 0)) > 0}

    def usable(self) -> Amounts:
        """Return what queues divide: the `total` without room that none of their pending pods could use or reclaim."""
        if (book := self.book()) is None or self._capacity is None:
            return NO_AMOUNTS
        if self._usable[0] != (revision := self._revision + book.changes):
            usable = book.barriers.usable(self.total(), self._capacity.behind)
            # An omitted quota of cpu is all that is divided, and a job needs that of the guests which it reclaims.
            guests = book.sums.get(GUEST_QUEUE, Figure.STAYING)
            guests = guests and {name: one for name, one in guests.items() if name not in NODE_RESOURCES}
            for kept in filter(None, (book.sums.kept_outside, guests)):
                usable = plus(usable, kept, -1)
            self._usable = revision, usable
        return self._usable[1]

    def closed_nodes(self) -> Collection[str]:
        """Return the nodes that are down, cordoned or have a maintenance ahead; none without Queues."""
        return self._capacity.closed if self.book() and self._capacity else ()

    def devices_on(self, node: str) -> Amounts:
        """Return the devices that only this node has, even if it is down."""
        return self._capacity.devices_on(node) if self.book() and self._capacity else NO_AMOUNTS

    def smallest_parts(self) -> Amounts:
        """Return the smallest part of a device that a pod has or is expected to get, where there is one."""
        book = self.book()
        return dict(sorted(book.parts, reverse=True)) if book and book.parts else NO_AMOUNTS

    def has_devices(self, resource: str) -> bool:
        """Whether a node has devices of the resource, even if it is down."""
        return bool(self.book() and self._capacity and self._capacity.has_devices(resource))

    def would_have_devices(self, model: DeviceResource) -> bool:
        """Whether a node has devices of a model by this definition. This reads all nodes."""
        sources = self.sources
        capacity = Capacity(DeviceMeasure((self.gpu, model)), sources.nodes, sources.pools, sources.classes)
        capacity.refresh()
        return capacity.has_devices(model.name)

    def model_gaps(self) -> dict[str, ModelGap]:
        """Return the models that may miss devices which they are meant for, in a cluster that has GPUs."""
        found: dict[str, ModelGap] = {}
        for name, model in self.sources.tree.models.by_name.items():
            if not self.has_devices(name) and self.has_devices(GPU):
                found[name] = ModelGap.ABSENT
            elif (
                model.selectors
                and not model.device_classes
                and self._requests
                and self._requests.index.of_plugins(model)
            ):
                found[name] = ModelGap.PLUGIN
        return found

    def device_views(self) -> list[ResourceView]:
        """Return the pools that the capacity comes from, each with its device resource."""
        return self._capacity.all_views() if self.book() and self._capacity else []

    def charged(self, queue: str) -> Amounts:
        """Return what the queue holds or is promised. What its own leaving pods hand over counts once."""
        return self._figure(queue, Figure.CHARGED)

    def staying(self, queue: str) -> Amounts:
        """Return what the queue holds once terminating pods and victims are gone and promises are kept."""
        return self._figure(queue, Figure.STAYING)

    def guessed(self, pods: Iterable[Pod] | None = None) -> dict[str, Amounts]:
        """Return, by queue, the part of `staying`, or of `freed_by(pods)`, that missing slices may make too high."""
        if (book := self.book()) is None or not book.guesses:
            return {}
        keys = book.guesses if pods is None else _claims_of(book, _pod_entries(book, pods), are_last_users=True)
        return _staying_by_queue(book.guesses[key] for key in keys if key in book.guesses)

    def leaving(self, queue: str) -> Amounts:
        """Return what terminating pods and victims hold, and claims whose pods are gone."""
        return self._figure(queue, Figure.LEAVING)

    def non_preemptible(self, queue: str) -> Amounts:
        """Return the part of `staying` that may not be evicted."""
        return self._figure(queue, Figure.NON_PREEMPTIBLE)

    def why_protected(self, pod: Pod, job: Job | None = None, placed: Sequence[Assignment] = ()) -> Protection:
        """Return why the pod is no victim. A waiting one is judged as if it ran, with `placed` at just these places."""
        job = job or self.sources.jobs.job_of(pod)
        self.settle_protection()
        if found := self.protection.reason(pod, job):
            return found
        is_waiting = self.protection and (placed or self.sources.placements.commitment_of(pod.key) is None)
        if not (is_waiting and self.protection.may_borrow(pod, job)) or (book := self.book()) is None:
            return Protection.NONE
        pods = [one.pod for one in placed] or [pod]
        amounts = _taken_at(book, placed) if placed else self.demand(pods)
        has_quota = self.would_protect(pods, placed) or self.protection.would_be_first(book, pod, job, amounts)
        return Protection.QUOTA if has_quota else Protection.NONE

    def grant_for(self, pod: Pod) -> str:
        """Return the annotation with the terms that a pod, which has its place, keeps once it is bound."""
        job = self.sources.jobs.job_of(pod)
        if job.is_guest and self.sources.tree.has_remainder:
            return str(Grant(self.sources.jobs.remainder.of_guest(pod)))
        is_member = job.preemptibility == SEMI_PREEMPTIBLE and not self.sources.jobs.serves(pod)
        if is_member or self.protection.may_cede(pod, job):
            self.settle_protection()
        return "" if job.manager else str(self.protection.grant(pod, job))

    def is_preemptible(self, pod: Pod, job: Job | None = None) -> bool:
        """Whether the pod needs and uses no quota. To learn whether it can be a victim, ask `why_protected`."""
        job = job or self.sources.jobs.job_of(pod)
        if self.protection and not self._journal.is_open:
            # Only what is placed can be protected, so a waiting pod need not have the book settled.
            is_waiting = self.sources.placements.commitment_of(pod.key) is None
            if is_waiting and (job.may_borrow_whole or self.protection.may_borrow(pod, job)):
                return True
            self.book()
        return self.protection.is_preemptible(pod.key, job)

    def would_protect(self, pods: Sequence[Pod], placed: Sequence[Assignment] = ()) -> bool:
        """Whether these waiting pods are a replica that may borrow, but fits the quota; with `placed`, just there."""
        if not (self.protection and pods) or (book := self.book()) is None:
            return False
        job = self.sources.jobs.job_of(pods[0])
        if not any(self.protection.may_borrow(pod, job) for pod in pods):
            return False
        if pods[0].key in self.protection.in_quota and not self.demand(pods):
            return True
        amounts = _taken_at(book, placed) if placed else self.demand(pods)
        return self.protection.has_room(book, job, amounts, [pod.key for pod in pods])

    def may_become_protected(self, pod: Pod, job: Job) -> bool:
        """Whether a preemptible pod could be protected once other pods have ended."""
        if not self.protection.may_borrow(pod, job):
            return job.preemptibility == SEMI_PREEMPTIBLE
        return job.is_gang or self.protection.fits_quota(job, self.demand((pod,)) or self.held_by((pod,)))

    def settle_protection(self) -> None:
        """Bring the `protection` up to date, so that its watchers hear of all changes."""
        if self.protection.recounts.old:
            self.protection.recounts.settle()
        if not self._journal.is_open and self.protection:
            self.book()

    def requested(self, queue: str) -> Amounts:
        """Return `staying` plus what pending pods are expected to be charged, of each model that they may get."""
        found = self._figure(queue, Figure.REQUESTED)
        if self._requests is None or not self.sources.tree.models:
            return found
        return plus(found, self._requests.waiting().optional.get(queue, Figure.REQUESTED))

    def claimed(self, queue: str) -> Amounts:
        """Return what is `requested`, without the pods that can never start."""
        found = self.requested(queue)
        if self._requests is None or not (waiting := self._requests.waiting()).restricted:
            return found
        return plus(found, waiting.ruled_out.get(queue, Figure.REQUESTED), -1)

    def waiting_beside(self, pods: Sequence[Pod], resource: str) -> Iterable[WaitingJobs]:
        """Return the other pending jobs that could use the devices which are freed for these pods."""
        if self.book() is None or self._requests is None:
            return ()
        return self._requests.waiting().beside([pod.key for pod in pods], resource)

    def bottlenecks(self) -> Sequence[Bottleneck]:
        """Return the sets of devices that cannot hold the pods which can use no others."""
        return self._requests.bottlenecks() if self.book() and self._requests else ()

    def in_use(self) -> DevicesInUse:
        """Return the devices that pods hold, by their own queue and namespace. No statement may be open."""
        return dict(self._book_of_use().in_use)

    def models_in_use(self) -> ModelSample:
        """Return the GPUs of `in_use` by model. No statement may be open."""
        book = self._book_of_use()
        if self._models is None or self._models.book is not book:
            self._models = ModelsInUse(book)
        return self._models.sample()

    def _book_of_use(self) -> ChargeBook:
        book = self.book()
        if book is None:
            book = self._followed or self._book_without_queues()
            book.touched_pods = {key for key in book.touched_pods if key in book.pods or self._may_use_devices(key)}
            book.refresh()
        return book

    def measure(self) -> DeviceMeasure:
        """Return the measure of the device resources, also without Queues."""
        book = self.book()
        return book.reader.measure if book else DeviceMeasure((self.gpu,))

    def demand(self, pods: Iterable[Pod]) -> Amounts:
        """Return what placing these pending pods is expected to add; a claim that they share counts once."""
        pods = list(pods)
        found = sum_of([one.demand.expected for one in self._entries_of(pods) if one.payer.stage is Stage.PENDING])
        if self._requests is not None and self.sources.tree.models:
            add_amounts(found, ((name, one) for name, one, is_only in self._requests.models_of(pods) if is_only))
        return found

    def preferred_demand(self, pods: Sequence[Pod]) -> Amounts:
        """Return the `demand` of one job if each pod gets a model within quota, else other GPUs, else borrows."""
        demand, tree = self.demand(pods), self.sources.tree
        if not (tree.models.with_quota and pods) or self._requests is None:
            return demand
        queue = tree.leaf(self.sources.jobs.job_of(pods[0]).queue)
        terms, held = tree.terms(queue), self.staying(queue)
        for pod in pods:
            ways = {name: one for name, one in self.optional_models((pod,)).items() if name in tree.models.of_gpu}
            left = {name: terms.allowance(name).quota - held.get(name, 0) - demand.get(name, 0) for name in ways}
            best = max(sorted(ways), key=left.__getitem__, default="")
            if best and (ways[best] <= left[best] or self._requests.needs_one_of(pod, ways)):
                demand = plus(demand, {best: ways[best]})
        return demand

    def optional_models(self, pods: Iterable[Pod]) -> Amounts:
        """Return the models with quotas that these pending pods may get or not, each with the least that one takes."""
        models, found = self.sources.tree.models.with_quota, dict[str, int]()
        if not (models and self.book()) or self._requests is None:
            return found
        for name, amount, is_only in self._requests.models_of(pods):
            if name in models and not is_only:
                found[name] = min(amount, found.get(name, amount))
        return found

    def demand_anywhere(self, pod: Pod) -> Amounts:
        """Return the `demand` of a pending pod with each model that it may get, even far from its volumes."""
        demand = self.demand((pod,))
        return {**self._requests.models_anywhere(pod), **demand} if self._requests else demand

    def takes_partitions(self, pod: Pod) -> bool:
        """Whether the pod asks for partitions, and for no other GPUs."""
        return self.book() is not None and self._is_partition(pod.key)

    def cards(self) -> CardIndex | None:
        """Return the cards of the ready nodes; None without Queues."""
        return None if self.book() is None or self._requests is None else self._requests.index

    def nodes_with(self, resources: Collection[str], nodes: Iterable[str]) -> list[str]:
        """Return those of the nodes that have devices of one of these resources, or none that queues count."""
        if self.book() is None or self._requests is None:
            return list(nodes)
        index = self._requests.index
        wanted = [index.of(name) for name in resources]
        return [node for node in nodes if not (own := index.on(node)) or any(own & cards for cards in wanted)]

    def nodes_with_only(self, model: str, pods: Iterable[Pod], nodes: Iterable[str]) -> list[str]:
        """Return those of the nodes on which these pending pods could get GPUs of the model, and no others."""
        if self.book() is None or self._requests is None:
            return []
        index, users, usable = self._requests.index, self._requests.waiting().users, 0
        for pod in pods:
            usable |= index.usable(users[pod.key].card_filter, GPU, 1)
        others = ~index.of(model)
        return [node for node in nodes if (own := index.on(node) & usable) and not own & others]

    def demand_at(self, placed: Sequence[Assignment]) -> Amounts:
        """Return the `demand` of pending pods, with the models of these places."""
        demand, book = self.demand(one.pod for one in placed), self.book()
        if book is None or not (models := book.reader.measure.models):
            return demand
        taken = _taken_at(book, placed)
        return {name: one for name, one in demand.items() if name not in models} | {
            name: one for name, one in taken.items() if name in models
        }

    def charge_at(self, place: Assignment) -> Amounts:
        """Return what a pod is charged at this place, with all its claims. The pod need not exist yet."""
        book = self.book()
        return {} if book is None else sum_of(book.reader.of_place(place, {*place.claim_keys}))

    def least_demand(self, pods: Iterable[Pod]) -> Amounts:
        """Return what placing these pending pods adds on any host."""
        return sum_of(one.demand.least for one in self._entries_of(pods) if one.payer.stage is Stage.PENDING)

    def paused_demand(self, pods: Iterable[Pod]) -> Amounts:
        """Return what those of the pods ask for that a pause keeps out of all other figures."""
        if (book := self.book()) is None or not self.pauses.policies or self._blocked is None:
            return {}
        paused = (pod.key for pod in pods if QUEUE_PAUSED in self._blocked.reasons.get(pod.key, ()))
        entries = [one for key in paused if key not in book.pods and (one := book.reader.of_pod(key))]
        users = {key: user for one in entries for key, user in one.claims.items() if key not in book.claims}
        claims = [it.own for key, user in users.items() if (it := book.reader.of_claim(key, (user,), None))]
        return sum_of(one.demand.expected for one in [one.own for one in entries] + claims)

    def is_exact(self, pod: Pod) -> bool:
        """Whether the pod's charge is the same on every host."""
        return all(entry.demand.least == entry.demand.most for entry in self._entries_of((pod,)))

    def held_by(self, pods: Iterable[Pod]) -> Amounts:
        """Return what these placed pods and all their claims are charged."""
        return sum_of(one.demand.expected for one in self._entries_of(pods) if one.payer.stage is not Stage.PENDING)

    def freed_by(self, pods: Iterable[Pod]) -> dict[str, Amounts]:
        """Return, by queue, what evicting these pods takes off `staying`: a claim only with its last staying user."""
        return _staying_by_queue(self._entries_of(pods, are_last_users=True))

    @property
    def state(self) -> tuple[LastCharge, ...]:
        """What the objects may no longer show."""
        book = self.book()
        return tuple(one for _, one in sorted(book.last.items())) if book else ()

    def restore(self, state: tuple[LastCharge, ...]) -> None:
        """Take over the `state` of earlier charges, before anything is read."""
        self._restored = state
        self.book()

    def touch_pod(self, key: ObjectKey) -> None:
        """Note that a pod, its commitment or its job has changed."""
        if self.pauses.policies:
            self.pauses.touch(key)
        if self._followed is not None:
            self._followed.touch_pod(key)
        if self._book is None and self.protection.readings:
            self.protection.touch((key,))

    def touch_nodes(self, reach: Reach) -> None:
        """Note that the devices of these nodes have changed."""
        if self._capacity is not None:
            self._capacity.touch(reach)
        if self.protection.recounts.old:
            self.protection.recounts.touch_nodes(reach)

    def touch_node(self, name: str, now: Node | None) -> None:
        """Note that a node is about to be like this, or with None to be removed."""
        if self._book is not None:
            self.touch_nodes(Reach(frozenset((name,))))
            state = self.sources.nodes.get(name)
            measure = self._book.reader.measure
            is_outdated = self.sources.maintenance and name in self.sources.maintenance.outdated
            if is_outdated or (state and _read_of(state.node, measure)) != (now and _read_of(now, measure)):
                self._touch_pods(self.sources.placements.pods_on(name))

    def touch_pending(self) -> None:
        """Note that pending pods may pass other barriers than before."""
        self._touch_pods(self.sources.placements.unbound.values())

    def touch_claims(self) -> None:
        """Note that the labels of claims may name other queues than before."""
        if self._followed is not None:
            self._followed.touched_claims.update(self._followed.claims)

    def observed(self, kind: type, value: object = None) -> ClusterEvent:
        """Follow an object that was applied, or without a value removed; return whom that could help."""
        if isinstance(value, ResourceSlice) and self._followed is not None:
            self._followed.touch_input(PoolKey(value.spec.driver, value.spec.pool.name))
        book = self._book
        if book is None:
            return ClusterEvent.NOTHING
        self._is_demand_stale |= kind is ResourceClaimTemplate
        if self.pauses.policies and kind in {ResourceClaimTemplate, DeviceClass, ResourceSlice}:
            self.pauses.touch_demands()
        if kind is InstanceType and self._capacity is not None:
            book.reader.estimator.shares.follow_instance_types()
            self._capacity.is_touched = True
        # Not `book()`: the tree and the capacity wait for a reader, or a burst of their objects would be quadratic.
        before = book.releases
        book.refresh()
        if value is None and len(book.changed_pods) > 2 * len(book.pods) and self.book() and self._requests:
            # Shares are not read while no pod waits, and pods that are gone would pile up.
            self._requests.waiting()
        return ClusterEvent.NOTHING if book.releases == before else ClusterEvent.CHARGES

    def book(self) -> ChargeBook | None:
        """Return the entries as the cluster is now, None if it has no Queues."""
        if self._tree_revision != self.sources.tree.revision:
            self._follow_tree()
        if (planned := self.sources.maintenance) and planned.touched_gangs and not self._journal.is_open:
            self._touch_pods(planned.take_changed_members())
        if self.pauses.policies or self.sources.tree.paused:
            self.pauses.settle()
        if (blocked := self._blocked) is not None and (
            blocked.touched or blocked.touched_gangs or blocked.touched_nodes
        ):
            blocked.settle()
        book = self._book
        if book is None or self._capacity is None:
            if not self._journal.is_open:
                self.protection.settle(None)
            return None
        if self._capacity.is_touched or self._class_revision != self.sources.classes.revision:
            self._follow_estimates(book)
        if self._is_demand_stale:
            self._is_demand_stale = False
            book.touch_pending()
        book.refresh()
        return book if self._journal.is_open else self._settled(book, self._capacity)

    def _settled(self, book: ChargeBook, capacity: Capacity) -> ChargeBook | None:
        if self._measured_at != self._revision + book.changes:
            before, is_outdated = self.partitions, self._measure_remainder(book, capacity)
            if before or self.partitions:
                self._follow_partitions(book, before)
            if is_outdated:
                return self.book()
        self.protection.settle(book)
        return book

    def _measure_remainder(self, book: ChargeBook, capacity: Capacity) -> bool:
        """Bring the remainder up to date; return whether all that was derived from the tree's terms is outdated."""
        tree, sums, barriers = self.sources.tree, book.sums, book.barriers
        self._measured_at, self.partitions = self._revision + book.changes, None
        if not (names := tree.remainder.written):
            return False
        total, foreign = capacity.total, sums.get(OTHER_SCHEDULERS, Figure.CHARGED)
        found = {
            name: max(total.get(name, 0) - foreign.get(name, 0), barriers.held_in_all.get(name, 0)) for name in names
        }
        # Idle room on a node that is being emptied is nobody's.
        closed = capacity.behind and {one: some for one, some in capacity.behind.items() if one.is_closed}
        if closed or DOWN in barriers.held:
            usable = barriers.usable(plus(total, foreign, -1), closed)
            found = {name: usable.get(name, 0) for name in names}
        devices = (name for name in names if name not in NODE_RESOURCES) if capacity.behind else ()
        self.set_apart = {name: barriers.set_apart(name, total.get(name, 0), capacity.behind) for name in devices}
        for name, idle in self.set_apart.items():
            found[name] = max(found[name] - sum(idle.values()), barriers.held_in_all.get(name, 0))
        kept = sums.get(GUEST_QUEUE, Figure.NON_PREEMPTIBLE)
        if parts := self._measure_partitions(found.get(GPU, 0)):
            self.partitions = parts
            found[GPU] -= parts.all - parts.counted
        kept_at, self._kept_at = self._kept_at, (tree.remainder, sums, sums.kept_changes)
        if kept_at != self._kept_at:
            self._kept_by_unnamed = tree.remainder.kept_by_unnamed(sums.kept)
        before, self._measured = self._measured, (tree.remainder, found, kept, self._kept_by_unnamed)
        terms = tree.terms(DEFAULT_QUEUE)
        changed = () if before == self._measured else tree.set_capacity(found, kept, self._kept_by_unnamed)
        if self._kept_by_unnamed and (before != self._measured or kept_at != self._kept_at):
            self._follow_pools(book)
        if not changed:
            return False
        self._revision += 1
        book.touched_queues.add(DEFAULT_QUEUE)
        # The cpu that other schedulers leave changes all the time.
        if set(changed).issubset(NODE_RESOURCES) or not sums.get(DEFAULT_QUEUE, Figure.REQUESTED):
            return False
        tree.revision += 1
        if self.protection.depends_on_change(terms):
            return True
        self._tree_revision = tree.revision
        return False

    def _measure_partitions(self, capacity: int) -> Partitions | None:
        """Return the remainder of so many GPUs in its kinds; None if there is only one."""
        remainder = self.sources.tree.remainder
        if self._requests is None or (left := capacity - remainder.written.get(GPU, capacity)) <= 0:
            return None
        if not (size := self._requests.index.partitions(self.set_apart.get(GPU, ()))):
            return None
        held = self._requests.held_partitions()
        size -= sum(held.get((OTHER_SCHEDULERS, may_go), 0) for may_go in (False, True))
        takers = _WITHOUT_QUOTA if GPU in remainder.shared else (GUEST_QUEUE,)
        kept, lent = (sum(held.get((queue, may_go), 0) for queue in takers) for may_go in (False, True))
        return Partitions(left, max(left - size, 0), size, kept, lent) if 0 < size < capacity else None

    def _follow_partitions(self, book: ChargeBook, before: Partitions | None) -> None:
        """Let the replicas of the default queue have only the whole GPUs of the remainder, unless they take others."""
        is_bounded = self.partitions is not None and GPU in self.sources.tree.remainder.shared
        if is_bounded != bool(self.protection.whole_gpus):
            self.protection.whole_gpus = WholeGpus(self._is_partition, self._whole_gpus_left) if is_bounded else None
            self.protection.touch_all()
        elif before != self.partitions:
            book.touched_queues.add(DEFAULT_QUEUE)

    def _is_partition(self, key: ObjectKey) -> bool:
        return self._requests is not None and self._requests.takes_partitions(key)

    def _whole_gpus_left(self) -> int:
        if self._book is None or self._requests is None or self.partitions is None:
            return 0
        held, sums = self._requests.held_partitions(), self._book.sums
        kept = sum(sums.kept(one + OWN_PODS).get(GPU, 0) - held.get((one, False), 0) for one in _WITHOUT_QUOTA)
        return self.partitions.whole - kept

    def _follow_pools(self, book: ChargeBook) -> None:
        """Touch the queues that share a pool of a model, if more or less of it is free."""
        remainder = self.sources.tree.remainder
        before, self._free = self._free, {pool: remainder.free(pool, book.sums.kept) for pool in self._kept_by_unnamed}
        if before == self._free or self._requests is None:
            return
        self._revision += 1
        self._requests.is_outdated = True
        for (queue, _), pool in remainder.unnamed.items():
            if before.get(pool) != self._free[pool] and GPU in book.sums.get(queue, Figure.REQUESTED):
                book.touched_queues.add(queue)

    def _figure(self, queue: str, figure: Figure) -> Amounts:
        book = self.book()
        return NO_AMOUNTS if book is None else book.sums.get(queue, figure)

    def _entries_of(self, pods: Iterable[Pod], *, are_last_users: bool = False) -> list[ChargeEntry]:
        """Return the entries of the pods and their claims, or only of the claims that no other staying pod uses."""
        if (book := self.book()) is None:
            return []
        entries = _pod_entries(book, pods)
        keys = _claims_of(book, entries, are_last_users=are_last_users)
        return [one.own for one in entries] + [claim.own for key in keys if (claim := book.claims.get(key))]

    def _touch_pods(self, pods: Iterable[Pod]) -> None:
        for pod in pods:
            self.touch_pod(pod.key)

    def _touch_keys(self, keys: Iterable[ObjectKey]) -> None:
        for key in keys:
            self.touch_pod(key)

    def _follow_blocked(self, keys: set[ObjectKey]) -> None:
        if self._book is not None:
            self._revision += 1
            self._book.touched_pods |= keys

    def _touch_hold(self, before: Hold | None, now: Hold | None) -> None:
        if (hold := now or before) is not None and hold.pod is not None:
            self.touch_pod(hold.key)
            self.protection.touch_group(JobKey(*hold.beneficiary))
        if hold and hold.kind == RESERVATION and (holds := self.sources.holds) is not None and not holds.is_in_trial:
            key = JobKey(*hold.beneficiary)
            if holds.has_kind_for(hold.beneficiary, RESERVATION) != (key in self._reserving):
                self._reserving ^= {key}
                self._touch_gang(key)

    def _touch_gang(self, key: JobKey) -> None:
        """Have a gang's claim summed up again, if NodePools may add to the nodes that it reserves."""
        job = self.sources.jobs.get(key) if self.sources.instance_types else None
        if job is not None and job.is_gang and self._book is not None:
            self._revision += 1
            self._book.changed_pods.update(pod.key for pod in self.sources.jobs.members(job))

    def _touch_group(self, key: JobKey) -> None:
        self.protection.touch_group(key)
        if self._followed is not None:
            self._followed.touch_input(key)

    def _touch_claim(self, key: ObjectKey) -> None:
        if self._followed is not None:
            self._followed.touch_claim(key)

    def _devices_asked(self, pod: Pod, counted: set[ObjectKey]) -> Amounts:
        """Measure a pod for the `pauses`. The book waits for their verdicts, so only its reader is renewed."""
        if self._tree_revision != self.sources.tree.revision:
            self._follow_tree()
        if (book := self._book) is None:
            return NO_AMOUNTS
        self._follow_estimates(book)
        return book.reader.devices_asked(pod, counted)

    def _follow_estimates(self, book: ChargeBook) -> None:
        if self._class_revision != self.sources.classes.revision:
            book.reader, self._is_demand_stale = self._new_reader(book.reader.measure), True
            self._follow_requests(book)
        if self._capacity is not None and self._capacity.refresh():
            self._revision += 1
            book.touch_estimates()
        self._is_demand_stale |= book.reader.estimator.shares.revise()

    def _follow_tree(self) -> None:
        tree, book = self.sources.tree, self._book
        self._tree_revision = tree.revision
        self._revision += 1 + (book.changes if book else 0)
        self.sources.claims.on_change = self._touch_claim if tree else None
        self.protection.touch_all()
        if not tree:
            self._book = self._followed = self._capacity = self._requests = None
            self._kept_at = ()
            return
        resources = (self.gpu, *tree.device_resources.values())
        if book is None or book.reader.measure.written != resources:
            last, self._restored = book.last.values() if book else self._restored, ()
            reader = self._new_reader(DeviceMeasure(resources, self.sources.classes))
            book = self._book = ChargeBook(reader, self._journal, last)
            book.is_preemptible, book.watcher = self.protection.is_preemptible, self.protection.touch
            book.reserving = self._reserving
            if self._blocked is not None:
                book.without_request = self._blocked.without_request
            self._follow_requests(book)
        self._followed = book
        book.follow_tree()

    def _follow_requests(self, book: ChargeBook) -> None:
        """Begin anew with all that depends on what DeviceClasses select."""
        index = CardIndex(self.sources, book.reader.measure)
        self._requests = UsableRequests(book, index, self._blocked.lacks_share if self._blocked else lambda _pod: False)
        if self._capacity is not None:
            self._capacity.watcher = index.follow
        if book.reader.measure.models:
            book.touched_claims.update(book.claims)

    def _may_use_devices(self, key: ObjectKey) -> bool:
        """Whether the pod is placed and has claims or extended resources. This is much cheaper than its entry."""
        pod, commitment = self.sources.placements.pods.get(key), self.sources.placements.commitment_of(key)
        if pod is None or commitment is None:
            return False
        return bool(pod.spec.resource_claims) or any("/" in name for name, _ in pod_requests(pod).items())

    def _book_without_queues(self) -> ChargeBook:
        sources, measure = self.sources, DeviceMeasure((self.gpu,))
        # The capacity stays empty: only estimates for pending pods read it.
        capacity = Capacity(measure, sources.nodes, sources.pools, sources.classes)
        reader = EntryReader(sources, measure, Estimator(measure, sources.classes, capacity))
        self._followed = ChargeBook(reader, self._journal)
        sources.claims.on_change = self._touch_claim
        return self._followed

    def _new_reader(self, measure: DeviceMeasure) -> EntryReader:
        sources = self.sources
        self._class_revision = sources.classes.revision
        self._capacity = Capacity(measure, sources.nodes, sources.pools, sources.classes, sources.maintenance)
        estimator = Estimator(measure, sources.classes, self._capacity, sources.instance_types)
        return EntryReader(sources, measure, estimator)


def _read_of(node: Node, measure: DeviceMeasure) -> object:
    """Return what the entries of a node's pods depend on."""
    return barrier_of(node), window_of(node), is_down(node), measure.models_on(node.metadata.labels)


def _taken_at(book: ChargeBook, placed: Sequence[Assignment]) -> Amounts:
    pending = {key for one in placed for key in one.claim_keys if _is_pending(book.claims.get(key))}
    return sum_of(part for one in placed for part in book.reader.of_place(one, pending))


def _is_pending(claim: ClaimEntry | None) -> bool:
    return claim is not None and claim.own.payer.stage is Stage.PENDING


def _pod_entries(book: ChargeBook, pods: Iterable[Pod]) -> list[PodEntry]:
    return [entry for pod in pods if (entry := book.pods.get(pod.key)) is not None]


def _claims_of(book: ChargeBook, pods: Iterable[PodEntry], *, are_last_users: bool) -> Iterable[ObjectKey]:
    staying: dict[ObjectKey, int] = {}
    for entry in pods:
        for key in entry.claims:
            staying[key] = staying.get(key, 0) + (entry.own.payer.stage <= Stage.PROMISED)
    return [key for key, own in staying.items() if own >= book.staying_users(key)] if are_last_users else staying


def _staying_by_queue(entries: Iterable[ChargeEntry]) -> dict[str, Amounts]:
    found: dict[str, Amounts] = {}
    for one in entries:
        if one.payer.stage <= Stage.PROMISED:
            found[one.payer.queue] = plus(found.get(one.payer.queue, {}), one.demand.expected)
    return found
