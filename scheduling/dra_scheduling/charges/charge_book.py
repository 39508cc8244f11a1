"""The charge entries of all pods and claims, and their sums.

Nothing is ever booked here. Commitments and claims report what they touch, and those entries are derived again before
the next read. A rollback touches the same ones, so it needs no inverse, and a trial that reads no charge derives none.
"""

from collections.abc import Callable, Collection, Container, Hashable, Iterable

from msgspec.structs import replace

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count, exchange, move_member
from dra_scheduling.charges.device_measure import ONE_DEVICE
from dra_scheduling.charges.entries import (
    ClaimEntry,
    ClaimUser,
    EntryReader,
    GuessedEntry,
    IsPreemptible,
    LastCharge,
    PodEntry,
    as_its_job,
)
from dra_scheduling.charges.queue_sums import (
    OTHER_SCHEDULERS,
    ChargeEntry,
    Figure,
    Payer,
    QueueSums,
    Stage,
    TouchedQueues,
)
from dra_scheduling.charges.restricted_nodes import BarrierSums, add_under
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.queues.amounts import GPU, NODE_RESOURCES
from dra_scheduling.queues.device_hours import Account
from dra_scheduling.queues.users import UserSums, user_in

_STAYING, _USING = (Stage.PLACED, Stage.PROMISED), (Stage.PLACED, Stage.LEAVING, Stage.STUCK)


class ChargeBook:
    """The entries under one definition of the device resources."""

    touched_gpus: set[ObjectKey] | None = None
    """The pods and claims with GPUs whose entries were derived again. `ModelsInUse` sets it, and takes them."""
    without_request: Container[ObjectKey] = ()
    reserving: Container[JobKey] = ()
    """The pending pods that have no entry, as the index of blocked pods says."""

    def __init__(self, reader: EntryReader, journal: Journal, last: Iterable[LastCharge] = ()) -> None:
        self.reader = reader
        self.is_preemptible: IsPreemptible = as_its_job
        self.watcher: Callable[[Iterable[ObjectKey]], object] = lambda _pods: None
        """Is called with the pods whose entries, or whose claims with a charge, were derived again."""
        self.sums = QueueSums()
        self.by_user = UserSums({})
        self.barriers = BarrierSums()
        self.in_use: dict[Account, int] = {}
        """The devices of placed and terminating pods. Promises and holds are charged, but use nothing yet."""
        self.pods: dict[ObjectKey, PodEntry] = {}
        self.claims: dict[ObjectKey, ClaimEntry] = {}
        self.users: dict[ObjectKey, dict[ClaimUser, int]] = {}
        """By claim. Equal users are a number, so that a claim of thousands of pods is as cheap as any."""
        self.first_users: dict[ObjectKey, ObjectKey] = {}
        """By shared claim, one of the pods that are at its stage."""
        self.changed_pods: set[ObjectKey] = set()
        """The pods whose entries or claims were derived again, until `UsableRequests` takes them."""
        self._has_queues = bool(reader.sources.tree)
        self.pods_of: dict[ObjectKey, set[ObjectKey]] = {}
        self.last = {one.claim: one for one in last}
        self.guesses: dict[ObjectKey, ChargeEntry] = {}
        """The entries of claims that may be too high."""
        self.touched_pods = {*reader.sources.placements.pods, *(one.key for one in reader.sources.holds or ())}
        self.touched_claims = {*self.last, *(one.key for one in reader.sources.claims.values())}
        self.touched_queues = TouchedQueues()
        self.parts: dict[tuple[str, int], int] = {}
        """By device resource and part of a device, how many entries have that part."""
        self.changes = 0
        """How often a sum has changed."""
        self.releases = 0
        """How often a queue's charge has fallen, or has become preemptible."""
        self._journal = journal
        self._tried_pods: dict[ObjectKey, bool] = {}
        self._tried_claims: dict[ObjectKey, bool] = {}
        """What trials have touched, and whether the last touch was a rollback."""
        self._has_read_trial = len(journal) > 0
        self._by_input: dict[PoolKey | JobKey, set[ObjectKey]] = {}
        self._estimated_pods: set[ObjectKey] = set()
        self._estimated_claims: set[ObjectKey] = set()

    def touch_pod(self, key: ObjectKey) -> None:
        """Note that a pod, its commitment or its job has changed."""
        if self._journal.is_open:
            self._tried_pods[key] = self._journal.is_undoing
        else:
            self.touched_pods.add(key)

    def touch_claim(self, key: ObjectKey) -> None:
        """Note that a claim, or what is on its way to it, has changed."""
        if self._journal.is_open:
            self._tried_claims[key] = self._journal.is_undoing
        else:
            self.touched_claims.add(key)

    def touch_input(self, key: PoolKey | JobKey) -> None:
        """Note that a group or the slices of a pool have changed."""
        self.touched_claims.update(self._by_input.get(key, ()))

    def follow_tree(self) -> None:
        """Sum up along the tree as it is now. Under a new tree, every reader of the touched queues starts over."""
        self.sums.set_paths(self.reader.sources.tree.attached)
        self.touched_queues.clear()
        if (sharing := self.reader.sources.tree.sharing) != self.by_user.sharing:
            self.by_user = UserSums(sharing)
            self.touched_pods.update(self.pods)

    def touch_estimates(self) -> None:
        """Note that published devices have changed, from which some demands are estimated."""
        self.reader.estimator.forget()
        self.touched_pods |= self._estimated_pods
        self.touched_claims |= self._estimated_claims

    def touch_pending(self) -> None:
        """Note that a class or template has changed, which any demand may depend on."""
        self.reader.estimator.forget()
        for key, pod in self.pods.items():
            if pod.own.payer.stage is Stage.PENDING:
                self.touched_pods.add(key)
                self.touched_claims.update(pod.claims)

    def staying_users(self, claim: ObjectKey) -> int:
        """Return how many placed or promised pods use the claim."""
        return sum([count for user, count in self.users[claim].items() if user.payer.stage in _STAYING])

    def refresh(self) -> None:
        """Derive the touched entries again."""
        if self._tried_pods or self._tried_claims:
            self._follow_trials()
        if self.touched_pods:
            pods, self.touched_pods = self.touched_pods, set()
            for key in pods:
                self._refresh_pod(key)
            self.watcher(pods)
            self.sums.count_repeats()
        if self.touched_claims:
            claims, self.touched_claims = self.touched_claims, set()
            for key in claims:
                self._refresh_claim(key)
            self.sums.count_repeats()

    def _follow_trials(self) -> None:
        """Count as touched what trials have changed, unless all of it was rolled back before anybody looked."""
        is_over = not self._journal
        is_unseen, self._has_read_trial = is_over and not self._has_read_trial, not is_over
        for tried, touched in ((self._tried_pods, self.touched_pods), (self._tried_claims, self.touched_claims)):
            touched.update([key for key, is_undone in tried.items() if not (is_unseen and is_undone)])
            tried.clear()

    def _refresh_pod(self, key: ObjectKey) -> None:
        now = self.reader.of_pod(key, self.is_preemptible)
        if now is not None and now.own.payer.stage is Stage.PENDING and key in self.without_request:
            now = None
        before = exchange(self.pods, key, now)
        if self._has_queues:
            self.changed_pods.add(key)
            old, new = (before.claims if before else {}), (now.claims if now else {})
            for claim in old.keys() ^ new.keys() if old != new else ():
                move_member(self.pods_of, key, *((claim, None) if claim in old else (None, claim)))
        if now and before and now.claims == before.claims:
            self.touched_claims.update(now.claims)
        else:
            self._count_users(before, now)
        self._replace(key, before.own if before else None, now.own if now else None, self._estimated_pods)
        if self.by_user.sharing:
            self._count_for_user(key, now, key)

    def _count_users(self, before: PodEntry | None, now: PodEntry | None) -> None:
        for entry, step in ((now, 1), (before, -1)):
            for claim, user in entry.claims.items() if entry else ():
                users = self.users.setdefault(claim, {})
                if not add_count(users, user, step) and not users:
                    del self.users[claim]
                self.touched_claims.add(claim)

    def _count_for_user(self, key: Hashable, entry: PodEntry | ClaimEntry | None, owner: ObjectKey | None) -> None:
        pod = self.reader.sources.placements.pods.get(owner) if owner else None
        if entry is None or pod is None or entry.own.payer.stage not in _STAYING:
            self.by_user.count(key, None, {})
        else:
            user = user_in(self.by_user.sharing, entry.own.payer.queue, pod)
            self.by_user.count(key, user, entry.own.demand.expected)

    def _choose_first_user(self, claim: ObjectKey, pods: Collection[ObjectKey]) -> None:
        stage = min([one.payer.stage for one in self.users.get(claim, ())], default=None)
        now = before = self.first_users.get(claim)
        if before is None or before not in pods or self.pods[before].own.payer.stage is not stage:
            now = min([key for key in pods if self.pods[key].own.payer.stage is stage], default=None)
        exchange(self.first_users, claim, now)
        self.changed_pods.update(pods if before is None else filter(None, (before, now)))

    def _refresh_claim(self, key: ObjectKey) -> None:
        if len(pods := self.pods_of.get(key, ())) > 1 or key in self.first_users:
            self._choose_first_user(key, pods)
        else:
            self.changed_pods.update(pods)
        now = self.reader.of_claim(key, self.users.get(key, ()), self.last.get(key))
        if not self._journal.is_open and ((now and now.last) or key in self.last):
            exchange(self.last, key, now.last if now else None)
        if type(now) is GuessedEntry or self.guesses:
            exchange(self.guesses, key, now.own if type(now) is GuessedEntry else None)
        before = exchange(self.claims, key, now)
        if (now and now.own.demand.expected) or (before and before.own.demand.expected):
            self.watcher(pods)
        for one in before.inputs if before else ():
            move_member(self._by_input, key, one, None)
        for one in now.inputs if now else ():
            move_member(self._by_input, key, None, one)
        self._replace(key, before.own if before else None, now.own if now else None, self._estimated_claims)
        if self.by_user.sharing:
            self._count_for_user(("claim", key), now, self.first_users.get(key) or next(iter(pods), None))

    def _count(self, namespace: str, entry: ChargeEntry, sign: int) -> None:
        """Count an entry behind its barrier, among the devices in use, and among the parts of devices."""
        payer, amounts = entry.payer, entry.demand.expected
        is_foreign = payer.queue == OTHER_SCHEDULERS
        if payer.tolerations:
            add_under(self.barriers.asked, payer.tolerations, amounts, sign)
        elif payer.stage in _STAYING or (is_foreign and not (payer.manager and payer.stage is Stage.STUCK)):
            self.barriers.hold(payer.barrier, amounts, sign, is_foreign=is_foreign)
        for name, amount in amounts.items():
            if name in NODE_RESOURCES:
                continue
            if is_in_use(payer):
                add_count(self.in_use, (payer.shown, namespace, name), sign * amount)
            if part := amount % ONE_DEVICE:
                add_count(self.parts, (name, part), sign)

    def _is_unused(self, queue: str) -> bool:
        """Whether it is only a name from a label, with nothing requested. Users can make up any number of these."""
        tree = self.reader.sources.tree
        return not (queue in tree.objects or self.sums.get(queue, Figure.REQUESTED) or tree.takes_remainder(queue))

    def _replace(
        self, key: ObjectKey, before: ChargeEntry | None, now: ChargeEntry | None, estimated: set[ObjectKey]
    ) -> None:
        if before is not None:
            self.touched_queues.add(before.payer.queue)
        if now is not None and (before is None or before.payer.queue != now.payer.queue):
            self.touched_queues.add(now.payer.queue)
        if self.touched_gpus is not None and any(one and GPU in one.demand.expected for one in (before, now)):
            self.touched_gpus.add(key)
        if before == now:
            return
        self.changes += 1
        estimated.discard(key)
        self.sums.replace(before, now)
        if before is not None:
            if before.demand.expected:
                self._count(key.namespace, before, -1)
            self.releases += _is_release(before, now)
            if self._is_unused(before.payer.queue):
                self.touched_queues.discard(before.payer.queue)
        if now is not None and now.demand.expected:
            self._count(key.namespace, now, 1)
        if now is not None and now.demand.least != now.demand.most:
            estimated.add(key)


def is_in_use(payer: Payer) -> bool:
    """Whether the devices of an entry count for device hours."""
    return payer.stage in _USING and payer.shown != OTHER_SCHEDULERS


def _is_release(before: ChargeEntry, now: ChargeEntry | None) -> bool:
    """Whether the change may leave more to other pods of the queue."""
    old = before.payer
    if old.stage is Stage.PENDING or not before.demand.expected:
        return False
    # A preemptible pod that begins to terminate is still charged in full.
    return now is None or not old.is_preemptible or now != replace(before, payer=replace(old, stage=Stage.LEAVING))
