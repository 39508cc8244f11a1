"""Whether a job may take resources back from other queues, and from which of their jobs.

Two queues are compared by their `QueueTree.diverging_ancestors`. The rules are made so that no victim has the
right to take its place back, which is what keeps reclaim from looping. Only `staying` charges count: a queue that is
already losing pods does not pay for them twice.

A job above its quota reclaims only if the shares get more even (`share_balance`). While nodes are
missing, a service within its quota leaves other queues only their part of what is left (`shortage`).

Work without a written quota gives way only to a job within quota, and only as far as all of it exceeds the remainder.

Each right is judged by itself. Whether one eviction would lead to another is asked of `Aftermath`.

An excess counts only in a resource that the job asks for and the victim uses. For a job with devices, `cpu` and
`memory` count only while queues ask for more than there is, or to evict a pod without devices. A written quota of them
protects such a pod, even -1 outside of the default queue; an ancestor's does so against jobs outside of it. While a
ResourceSlice is missing, a share or partition may be charged as a whole GPU, and nothing is evicted for that excess.
Below an ancestor whose limit of GPUs keeps out a job within its quota, an excess of any model counts.

A quota of -1 is as large as the limit, unless that is 0. Quota that a lower limit keeps idle does not count against the
parent's. Under a lowered limit, a parent's own pods have what its children's quotas leave of it. A preemptible job that
preempts to stay within its share takes only pods that are in its way.
"""

from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from itertools import pairwise

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.mappings import plus
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.eviction_causes import EvictionDetail
from dra_scheduling.queues.amounts import (
    GPU,
    INFINITE,
    NO_AMOUNTS,
    NODE_RESOURCES,
    OWN_PODS,
    Amounts,
    figure,
    has_devices,
)
from dra_scheduling.queues.fair_shares import ShareTable
from dra_scheduling.queues.share_balance import (
    LowerJobs,
    OtherJobs,
    ShareBalance,
    no_lower_jobs,
    no_other_jobs,
    passed_on,
)
from dra_scheduling.queues.shortage import NodeLoss, parts_of

SHARES_CHANGE = ClusterEvent.QUEUES | ClusterEvent.SHARES | ClusterEvent.ROOM | ClusterEvent.DEVICES
_IF_ALL = "if all its pods in the way were evicted"
_WHILE_MISSING = "while nodes are missing"
_OF_NODES = frozenset(NODE_RESOURCES)


class Reclaimer(msgspec.Struct, frozen=True, kw_only=True):
    """A pending job: `demand` is what its queue would be charged for the pods that are to be placed now.

    `released` is what it takes from jobs of its own queue at the same time. `returning` is, by queue,
    what pods that are being moved will be charged again.
    """

    queue: str
    demand: Amounts
    is_preemptible: bool = True
    released: Amounts = {}
    returning: Mapping[str, Amounts] = {}
    optional: Amounts = {}
    """The models with quotas that it may get, while its place is unknown. It has a right if it does for any one."""
    counts_siblings: bool = False
    """Whether what its siblings borrow counts against it even within its own quota."""
    full_ancestors: frozenset[str] = frozenset()
    """Those whose limit of GPUs it would exceed although it is within its quota. Only for a tree with models."""
    others: OtherJobs = no_other_jobs
    lower: LowerJobs = no_lower_jobs
    shortage: NodeLoss | None = None
    """Is given for a service, while nodes are missing."""


class VictimCharge(msgspec.Struct, frozen=True, kw_only=True):
    """What a queue is charged for pods that are evicted together. `surplus` is the part above their job's minimum."""

    queue: str
    amounts: Amounts
    surplus: Amounts = {}
    guessed: Amounts = {}
    """The part that may be too high. A `VictimTally` has written it off already."""
    is_cpu_job: bool = False
    """Whether no pod of their job has devices."""
    priority: int = 0
    keeps_quota: str = ""
    """As what they keep their queue's whole quota while nodes are missing, if they do."""


class _Position(msgspec.Struct, frozen=True):
    """What a queue uses, and may use, when the search begins."""

    name: str
    held: Amounts
    deserved: Amounts
    entitled: Amounts

    def covers(self, amounts: Amounts) -> bool:
        return all(amount <= self.deserved[name] for name, amount in amounts.items())


class ReclaimRights:
    """The rights of one job. Make it before anything is evicted or assumed by trial; it does not follow the trial."""

    def __init__(self, table: ShareTable, reclaimer: Reclaimer, victim_queues: frozenset[str]) -> None:
        """`victim_queues` are all queues whose jobs will be asked about."""
        self._table = table
        self._released, self._returning = reclaimer.released, reclaimer.returning
        ways = [(one, self._own_refusal(reclaimer, one)) for one in _demands(table, reclaimer)]
        self._ways = [one for one, refusal in ways if refusal is None]
        self.refusal = None if self._ways else ways[0][1]
        """Why the job may not reclaim at all, or None."""
        self._demand = {name: amount for one in self._ways for name, amount in one.items()}
        self._asks_for_gpus, self._reclaimer = GPU in reclaimer.demand, reclaimer
        # A job that has quota of one model may have been placed on another, which it only borrows.
        is_owed = reclaimer.full_ancestors and any(map(self._fits_own_quota, self._ways))
        self._full = reclaimer.full_ancestors if is_owed else frozenset[str]()
        self._balance = ShareBalance(table, reclaimer.queue, reclaimer.demand, self._demand, reclaimer.others)
        self._passed: dict[tuple[str, int, str, int], Amounts] = {}
        self.compare_with(victim_queues)

    def _fits_own_quota(self, demand: Amounts) -> bool:
        """Whether it fits the quota of its model, and that of all models together.

        A queue that borrows in sum fills the limit itself, and two such would take it from each other in turn.
        """
        table, leaf = self._table, self._table.tree.leaf(self._reclaimer.queue)
        held, quotas, models = self._held_again(leaf), table.deserved(leaf), table.tree.models.instead_of_gpu
        borrowed = sum(held.get(name, 0) + demand.get(name, 0) - quotas.get(name, 0) for name in models)
        return borrowed <= 0 and not table.above_share(leaf, demand, quotas, plus(held, self._released, -1))

    def compare_with(self, victim_queues: frozenset[str]) -> None:
        """Take other `victim_queues`. The cluster must still be as it was when these rights were made."""
        table, reclaimer = self._table, self._reclaimer
        pairs = {queue: table.tree.diverging_ancestors(reclaimer.queue, queue) for queue in victim_queues}
        positions = {name: _position(table, name) for name in {name for pair in pairs.values() for name in pair}}
        if self._returning:
            positions |= {own: replace(positions[own], held=self._held_again(own)) for own, _ in pairs.values()}
        positions |= {own: _with_pools(table, reclaimer, positions[own]) for own, _ in pairs.values()}
        self._pairs = {queue: (positions[own], positions[other]) for queue, (own, other) in pairs.items()}
        below = {
            one for queue, (_, payer) in pairs.items() if payer in self._path(queue)[1:] for one in self._path(queue)
        }
        self._below = {name: _position(table, name) for name in below}
        self._unwritten = {queue: names for queue, names in table.tree.remainder.takers.items() if queue in pairs}
        self._guaranteed: dict[str, frozenset[str]] = {}
        self._leaf: _Position | None = None
        """The job's own queue, if an ancestor is compared in its place."""
        if not reclaimer.counts_siblings and any(own != reclaimer.queue for own, _ in pairs.values()):
            leaf = table.tree.leaf(reclaimer.queue)
            own = _Position(leaf, self._held_again(leaf), table.deserved(leaf), table.entitled(leaf))
            self._leaf = _with_pools(table, reclaimer, own)
        self._parts = self._parts_of_rest(reclaimer.shortage) if reclaimer.shortage and pairs and self._ways else {}

    def _parts_of_rest(self, shortage: NodeLoss) -> dict[str, Mapping[str, int]]:
        """Return all queues' parts, by each missing resource in which the service is within its own queue's quota."""
        table, leaf = self._table, self._table.tree.leaf(self._reclaimer.queue)
        wanted, quotas = plus(plus(self._held_again(leaf), self._released, -1), self._demand), table.deserved(leaf)
        names = (name for name in self._demand if name in shortage.missing and wanted.get(name, 0) <= quotas[name])
        return {name: parts for name in names if leaf in (parts := parts_of(table, shortage, name))}

    def _kept(self, victim: VictimCharge, queue: str, deserved: Amounts) -> Amounts:
        """Return what a queue keeps from the job: what it has `deserved`, or only its part of what is left."""
        if queue in (doubted := self._table.tree.doubted):
            deserved = {name: amount + doubted[queue].get(name, 0) for name, amount in deserved.items()}
        if not self._parts or victim.keeps_quota:
            return deserved
        parts = {name: some[queue] for name, some in self._parts.items() if queue in some}
        return {**deserved, **parts} if self._is_within_quota(self._pairs[victim.queue][0], parts) else deserved

    def _nothing_left(self, queue: str, victim: VictimCharge, kept: Amounts, taken: Amounts) -> Refusal:
        """Return that the queue keeps the victim.

        The queue may well be above its quota now, if earlier victims are `taken` or the victim's surplus goes first.
        """
        if victim.keeps_quota and any(some.get(queue, INFINITE) < kept[name] for name, some in self._parts.items()):
            return _refusal("WithinQuota", f"queue {queue} keeps its quota for {victim.keeps_quota} {_WHILE_MISSING}")
        is_cut = any(
            kept[name] == some.get(queue) != self._table.deserved(queue)[name] for name, some in self._parts.items()
        )
        what = f"would fall below its {'part of the remaining nodes' if is_cut else 'quota'}"
        if any(taken.values()) or last_part(victim) != victim.amounts:
            return _refusal("WithinQuota", f"queue {queue} {what} {_IF_ALL}")
        return _refusal("WithinQuota", f"queue {queue} {what if is_cut else 'has not borrowed what the job needs'}")

    def claimed_from(self, queue: str) -> Collection[str]:
        """Return what the job asks for, and all models of GPUs if the queue fills a limit that is in its way."""
        if not self._full or self._full.isdisjoint(self._path(queue)):
            return self._demand
        return list(dict.fromkeys((*self._demand, *self._table.tree.models.instead_of_gpu)))

    def tally(self) -> VictimTally:
        """Return an empty set of victims."""
        return VictimTally(self)

    def payer(self, victim: VictimCharge) -> str:
        """Return the victim's queue, or the ancestor of it that is compared with the reclaimer's side."""
        return self._pairs[victim.queue][1].name

    def taken_from(self, payer: str, taken: Mapping[str, Amounts]) -> Amounts:
        """Return what victims have cost the payer, and the queue that shares the remainder with it."""
        remainder, own = self._table.tree.remainder, taken.get(payer, NO_AMOUNTS)
        if not (self._unwritten and taken and (other := taken.get(remainder.partner(payer)))):
            return own
        return plus(own, {name: amount for name, amount in other.items() if name in remainder.shared})

    def protection(
        self, victim: VictimCharge, taken: Amounts = NO_AMOUNTS, smallest: Amounts = NO_AMOUNTS
    ) -> Refusal | None:
        """Return why the victim may not be evicted, or None. Taking more from its payer never lifts a protection.

        `taken` is what earlier victims cost the same payer, `smallest` the least that a whole job among them held.
        """
        if self.refusal is not None:
            return self.refusal
        own, other = self._pairs[victim.queue]
        rests, over = self._above_quota(victim, taken)
        if not over:
            return self._nothing_left(other.name, victim, self._kept(victim, other.name, other.deserved), taken)
        is_unwritten = self._is_unwritten(victim, over)
        # A queue that has to keep to its quota of cpu can ask the same of the job.
        if self._is_within_quota(own, set(over) - _OF_NODES if is_unwritten else over):
            return None
        if is_unwritten:
            return _refusal("OverQuota", f"only a job within its quota reclaims from queue {victim.queue}")
        after = {name: rests.get(name, 0) for name, held in over.items() if held > other.entitled[name]}
        return self._fair_share_refusal(own, self._wanted(own, over), other, after, smallest)

    def _above_quota(self, victim: VictimCharge, taken: Amounts) -> tuple[Amounts, Amounts]:
        """Return what the payer uses without the victim, and what it uses above its quota until the last part."""
        other, last = self._pairs[victim.queue][1], last_part(victim)
        rests = plus(plus(other.held, taken, -1) if taken else other.held, victim.amounts, -1)
        left = ((name, rests.get(name, 0) + last.get(name, 0)) for name in self._at_stake(victim))
        kept = self._kept(victim, other.name, other.deserved)
        return rests, {name: amount for name, amount in left if amount > kept[name]}

    def is_owed(self, victim: VictimCharge, taken: Amounts) -> bool:
        """Whether the payer has borrowed the victim's devices, and both the job's queue and its side have quota left.

        The other victims go for a fair share, for cpu or memory, or because they strand devices. `taken` is as for
        `protection`.
        """
        over = self._above_quota(victim, taken)[1] if self.refusal is None else NO_AMOUNTS
        if _OF_NODES.issuperset(over):
            return False
        own = self._pairs[victim.queue][0]
        return all(self._is_within_quota(one, over.keys() - _OF_NODES) for one in (own, self._leaf or own))

    def _is_unwritten(self, victim: VictimCharge, names: Iterable[str]) -> bool:
        return victim.queue in self._unwritten and self._unwritten[victim.queue].issuperset(names)

    def weigh(self, victim: VictimCharge, taken: Mapping[str, Amounts], fallen: Amounts) -> Amounts | Refusal:
        """Return how far queues are below their fair shares with a victim that has no `protection`, or a refusal.

        `fallen` is that figure for the earlier victims. It grows only for a job above its quota, and must stay below
        what waiting jobs gain. They count as far as this victim alone has room for them, so that taking more never
        lifts the refusal. The one of the `losers` counts that falls furthest: a team below its share would take the
        place back, however much its siblings borrow. `taken` is as for `hardship`.
        """
        (own, other), balance = self._pairs[victim.queue], self._balance
        over = self._above_quota(victim, self.taken_from(other.name, taken))[1]
        if self._is_unwritten(victim, over) or self._is_within_quota(own, over):
            return fallen
        lost = self._table.tree.models.judged(victim.amounts)
        weighed = balance.weighed(lost, over, other.held, other.entitled)
        units = set(map(balance.unit, weighed))
        if units and (instead := self._passed_on(victim, GPU if GPU in units else min(units))):
            lost = self._table.tree.models.judged(instead)
            weighed = balance.weighed(lost, over, other.held, other.entitled)
        fall, loser = dict[str, int](), other.name
        for queue in self._with_own_share(victim, weighed):
            before = other if queue == other.name else self._below[queue]
            left = plus(plus(before.held, self.taken_from(queue, taken), -1), lost, -1)
            for unit, amount in balance.fall({name: lost[name] for name in weighed}, left, before.entitled).items():
                if amount > fall.get(unit, 0):
                    fall[unit], loser = amount, queue
        for unit, amount in fall.items():
            if (loss := amount + fallen.get(unit, 0)) < balance.own_gain(unit):
                continue
            gain = max(balance.gain(name, other.name, lost[name]) for name in weighed if balance.unit(name) == unit)
            if loss >= gain:
                who = f"queue {loser} and others" if loss > amount else f"queue {loser}"
                figures = f"{figure(unit, loss)} {unit}, while waiting jobs gain {figure(unit, gain)}"
                return _refusal("WithinFairShare", f"{who} would lose too much of the fair share ({figures})")
        return plus(fallen, fall) if fall else fallen

    def _with_own_share(self, victim: VictimCharge, names: Collection[str]) -> Iterator[str]:
        """Yield the `losers` from the payer down, as far as each parent's quota covers those of its children."""
        yield self.payer(victim)
        for parent, queue in pairwise(reversed(self.losers(victim))):
            if not self._guaranteed_by(parent).issuperset(names):
                return
            yield queue

    def _passed_on(self, victim: VictimCharge, name: str) -> Amounts:
        if (key := (victim.queue, victim.priority, name, victim.amounts[name])) not in self._passed:
            self._passed[key] = passed_on(*key[2:], self._reclaimer.lower(victim.queue, victim.priority))
        return self._passed[key]

    def _fair_share_refusal(
        self, own: _Position, wanted: Amounts, other: _Position, after: Amounts, smallest: Amounts
    ) -> Refusal | None:
        """Return why a job above its quota may not leave the payer with `after`, in what that has above its share."""
        if not after:
            what = f"would fall below its fair share {_IF_ALL}" if smallest else "is not above its fair share"
            return _refusal("WithinFairShare", f"queue {other.name} {what}")
        # An earlier victim that fits into the quota again could evict the reclaimer, which is above its own.
        if all(name in smallest and rest + smallest[name] <= other.deserved[name] for name, rest in after.items()):
            return _refusal("WithinQuota", f"queue {other.name} would lose a job that fits into its quota")
        return self._saturation_refusal(own, wanted, other, after)

    def outranks_cpu_jobs(self, queue: str) -> bool:
        """Whether the job asks for devices within all its quotas, so that no job of that queue could evict it."""
        if self.refusal is not None or not has_devices(self._demand):
            return False
        return self._is_within_quota(self._pairs[queue][0], _OF_NODES)

    def gives_way(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> bool:
        """Whether the victim goes despite any `protection`: it has no devices, and no written quota covers it."""
        if not (victim.is_cpu_job and self.outranks_cpu_jobs(victim.queue)):
            return False
        names = [name for name, amount in victim.amounts.items() if amount]
        earlier = plus(victim.amounts, last_part(victim), -1)
        for queue in self.losers(victim):
            held = self._below.get(queue, self._pairs[victim.queue][1]).held
            if self._table.guarantees(queue, names, plus(held, plus(earlier, taken.get(queue, NO_AMOUNTS)), -1)):
                return False
        return bool(names)

    def own_quota(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> Refusal | None:
        """Return a refusal if a queue below the payer is within its quota: the excess is that of its siblings.

        Where the quotas of siblings add up to more than their parent's, all of them may be within theirs.
        """
        if not self._below or self._table.tree.leaf(victim.queue) not in self._below:
            return None
        at_stake, last = self._at_stake(victim), last_part(victim)
        for parent, queue in pairwise(reversed(self.losers(victim))):
            if not self._guaranteed_by(parent).issuperset(at_stake):
                return None
            rests = plus(plus(self._below[queue].held, taken.get(queue, NO_AMOUNTS), -1), victim.amounts, -1)
            deserved = self._kept(victim, queue, self._table.deserved(queue))
            if all(rests.get(name, 0) + last.get(name, 0) <= deserved[name] for name in at_stake):
                return self._nothing_left(queue, victim, deserved, taken.get(queue, NO_AMOUNTS))
        return None

    def hardship(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> Refusal | None:
        """Return why other victims would be better: a queue is at its share already, or would fall below its quota.

        That queue would reclaim in turn, and one more job would be evicted. `taken` is by queue, ancestors included.
        """
        at_stake, last = self._at_stake(victim), last_part(victim)
        # Work beyond the remainder goes after all other borrowers, even those within their fair share.
        by_quota = any(
            self.protection(VictimCharge(queue=one, amounts=victim.amounts)) is None for one in self._unwritten
        )
        for loser in self._after_loss(victim, taken):
            entitled = loser.deserved if by_quota else loser.entitled
            over = (name for name in at_stake if loser.held.get(name, 0) + last.get(name, 0) > entitled[name])
            if not any(loser.held.get(name, 0) >= loser.deserved[name] for name in over):
                return _refusal("WithinFairShare", f"queue {loser.name} would fall below its fair share")
        return None

    def shortfall(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> Refusal | None:
        """Return a refusal if the victim would leave a queue less than its quota. `taken` is as for `hardship`."""
        at_stake = self._at_stake(victim)
        for loser in self._after_loss(victim, taken):
            if all(loser.held.get(name, 0) < loser.deserved[name] for name in at_stake):
                return _refusal("WithinQuota", f"queue {loser.name} would fall below its quota")
        return None

    def detail(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> str:
        """Return whether the victim's own queue has borrowed it, or only an ancestor; empty if it has no quota."""
        at_stake, last = self._at_stake(victim), last_part(victim)
        for level, loser in enumerate(() if self._is_unwritten(victim, at_stake) else self._after_loss(victim, taken)):
            if any(loser.held.get(name, 0) + last.get(name, 0) > loser.deserved[name] for name in at_stake):
                return EvictionDetail.PARENT_BORROWED if level else EvictionDetail.BORROWED
        return ""

    def _after_loss(self, victim: VictimCharge, taken: Mapping[str, Amounts]) -> Iterator[_Position]:
        """Yield the `losers` without the victim and the earlier ones; none if it goes whatever they use."""
        if victim.is_cpu_job and self.protection(victim) and self.gives_way(victim, taken):
            return
        for queue in self.losers(victim):
            before = _position(self._table, queue)
            held = plus(before.held, self.taken_from(queue, taken), -1) if taken else before.held
            yield replace(before, held=plus(held, victim.amounts, -1))

    def losers(self, victim: VictimCharge) -> tuple[str, ...]:
        """Return the victim's queue and its ancestors, up to the payer."""
        path = self.charged_for(victim)
        return path[: path.index(self.payer(victim)) + 1]

    def paid_from(self, victim: VictimCharge) -> list[tuple[str, str]]:
        """Return the `losers`, each with the first resource that may justify the eviction; devices come first."""
        names = sorted(self._at_stake(victim), key=_OF_NODES.__contains__)[:1]
        return [(queue, name) for name in names for queue in self.losers(victim)]

    def charged_for(self, victim: VictimCharge) -> tuple[str, ...]:
        """Return the victim's queue and all its ancestors."""
        return self._path(victim.queue)

    def _path(self, queue: str) -> tuple[str, ...]:
        return self._table.tree.path(self._table.tree.leaf(queue))

    def _wanted(self, own: _Position, at_stake: Iterable[str] = ()) -> Amounts:
        """Return what the reclaimer's side would use with the job."""
        held, released = own.held, self._released
        ways = [
            {name: held.get(name, 0) - released.get(name, 0) + one for name, one in way.items()} for way in self._ways
        ]
        if not ways[1:]:
            return ways[0]
        devices = set(at_stake) - _OF_NODES
        return min(ways, key=lambda way: (devices.isdisjoint(way), self._table.dominant_share(way, own.deserved)))

    def _counted(self, amounts: Amounts, at_stake: Collection[str] = ()) -> Amounts:
        """Return the part by which the job is judged. What is at stake counts even if the cluster has enough."""
        ample = self._table.uncounted(amounts)
        return {name: one for name, one in amounts.items() if name in at_stake or name not in ample}

    def _is_within_quota(self, own: _Position, at_stake: Collection[str]) -> bool:
        return own.covers(self._counted(self._wanted(own, at_stake), at_stake)) or self._is_guaranteed(own, at_stake)

    def _is_guaranteed(self, own: _Position, at_stake: Collection[str]) -> bool:
        """Whether the job stays within a quota that each ancestor up to `own` covers: any excess is its siblings'.

        `own_quota` then keeps the victims from taking the place back.
        """
        leaf = self._leaf
        if leaf is None or not leaf.covers(wanted := self._counted(self._wanted(leaf, at_stake), at_stake)):
            return False
        total, path = self._wanted(own, at_stake), self._table.tree.path(leaf.name)
        ample = {name for name in _OF_NODES.intersection(total) if total[name] <= own.deserved[name]}
        scarce = wanted.keys() - (ample - self._table.contended)
        return all(scarce <= self._guaranteed_by(parent) for parent in path[1 : path.index(own.name) + 1])

    def _guaranteed_by(self, parent: str) -> frozenset[str]:
        """Return the resources in which the parent's quota covers what all its children can use of theirs."""
        if parent not in self._guaranteed:
            covered = (name for name in self.claimed_from(parent) if self._table.covers_children(parent, name))
            self._guaranteed[parent] = frozenset(covered)
        return self._guaranteed[parent]

    def _held_again(self, queue: str) -> Amounts:
        """Return what the reclaimer's side uses once its moved pods are back. They would take it over its share."""
        held = self._table.charges.staying(queue)
        for other, amounts in self._returning.items():
            if queue in self._path(other):
                held = plus(held, amounts)
        return held

    def _saturation_refusal(self, own: _Position, wanted: Amounts, other: _Position, after: Amounts) -> Refusal | None:
        """Return a refusal if the reclaimer's department would end up above its share, and no less than the other."""
        saturation = self._table.dominant_share(wanted, own.entitled)
        is_entitled = any(other.entitled[name] for name in after) or not all(own.entitled[name] for name in wanted)
        if saturation > 1 and is_entitled and saturation >= self._table.dominant_share(after, other.entitled):
            return _refusal("OverFairShare", f"queue {own.name} would be as far above its fair share as {other.name}")
        return None

    def _at_stake(self, victim: VictimCharge) -> list[str]:
        """Return the resources that may justify the eviction: the job asks for them and the victim uses them.

        Where devices change hands, that is only what `ShareTable.counts`.
        """
        held = self._table.tree.models.judged(victim.amounts)
        common = [name for name in self.claimed_from(victim.queue) if held.get(name)]
        if _OF_NODES.issuperset(common) and not (self._asks_for_gpus and GPU in victim.amounts):
            return common
        ample = self._table.uncounted(victim.amounts)
        return [name for name in common if name not in ample]

    def _own_refusal(self, job: Reclaimer, demand: Amounts) -> Refusal | None:
        table = self._table
        if (refusal := table.tree.refusal(job.queue)) is not None:
            return refusal
        remainder, kept = table.tree.remainder, table.charges.non_preemptible
        for queue in () if job.is_preemptible else table.tree.path(job.queue):
            held, quotas = kept(queue), _lifted(table, job, queue, table.deserved(queue))
            for name in demand if queue == job.queue else ():
                if pool := remainder.unnamed.get((queue, name)):
                    held, quotas = {**held, name: remainder.kept_of(pool, kept)}, {**quotas, name: remainder.size(pool)}
            if excess := self._excess(held, quotas, demand, "quota"):
                return _refusal("NonPreemptibleOverQuota", f"the non-preemptible pods of queue {queue} {excess}")
        leaf = table.tree.leaf(job.queue)
        # The fair share is cut to the requests, which lack a pod while it moves.
        share = table.entitled(leaf) if job.queue in self._returning else table.fair_share(leaf)
        held, share = plus(self._held_again(leaf), job.released, -1), _lifted(table, job, leaf, share)
        if excess := self._excess(held, share, self._counted(demand), "fair share"):
            return _refusal("OverFairShare", f"queue {leaf} {excess}")
        return None

    def _excess(self, held: Amounts, share: Amounts, demand: Amounts, noun: str) -> str:
        if not (name := next((one for one in sorted(demand) if held.get(one, 0) + demand[one] > share[one]), "")):
            return ""
        wanted = held.get(name, 0) + demand[name]
        return f"would hold {figure(name, wanted)} {name}, above its {noun} of {figure(name, share[name])}"


class VictimTally:
    """A growing set of victims, each justified by what its queue still held when it was taken."""

    def __init__(self, rights: ReclaimRights) -> None:
        self._rights = rights
        self._taken: dict[str, Amounts] = {}
        self._smallest: dict[str, dict[str, int]] = {}
        self._fallen = NO_AMOUNTS
        """How far all victims together take their queues below the fair shares."""

    def take(self, victim: VictimCharge) -> Refusal | None:
        """Add the victim and return None, or return why it may not be added."""
        payer = self._rights.payer(victim)
        taken, smallest = self._rights.taken_from(payer, self._taken), self._smallest.setdefault(payer, {})
        refusal = self._rights.protection(victim, taken, smallest) or self._rights.own_quota(victim, self._taken)
        if refusal is not None and self._rights.gives_way(victim, self._taken):
            refusal = None
        elif refusal is None:
            if isinstance(fallen := self._rights.weigh(victim, self._taken, self._fallen), Refusal):
                return fallen
            self._fallen = fallen
        if refusal is None:
            certain = plus(victim.amounts, victim.guessed, -1) if victim.guessed else victim.amounts
            for queue in self._rights.losers(victim):
                self._taken[queue] = plus(self._taken.get(queue, NO_AMOUNTS), certain)
            for name, amount in (
                plus(victim.amounts, victim.surplus, -1) if victim.surplus else victim.amounts
            ).items():
                if amount > 0:
                    smallest[name] = min(max(amount - victim.guessed.get(name, 0), 0), smallest.get(name, amount))
        return refusal

    def write_off(self, charges: Iterable[VictimCharge], sign: int = 1) -> None:
        """Count charges as gone without any right to them, so that they justify no victim. The sign -1 undoes it."""
        for charge in charges:
            for queue in self._rights.charged_for(charge):
                self._taken[queue] = plus(self._taken.get(queue, NO_AMOUNTS), charge.amounts, sign)

    def take_owed(self, victim: VictimCharge) -> bool:
        """Count the victim as gone, and return whether it `is_owed` to the job."""
        rights = self._rights
        is_owed = rights.is_owed(victim, rights.taken_from(rights.payer(victim), self._taken))
        if is_owed and self.take(victim) is None:
            return True
        self.write_off((victim,))
        return False

    def take_explained(self, victim: VictimCharge) -> str:
        """Count the victim as gone, and return its `detail`."""
        detail = self._rights.detail(victim, self._taken)
        self.write_off((victim,))
        self.write_off((replace(victim, amounts=victim.guessed),) if victim.guessed else (), -1)
        return detail

    def take_above_quota(self, victim: VictimCharge) -> Refusal | None:
        """Like `take`, but refuse a victim that causes a `shortfall`."""
        return self._rights.shortfall(victim, self._taken) or self.take(victim)

    def take_sparingly(self, victim: VictimCharge) -> Refusal | None:
        """Like `take`, but refuse a victim that causes `hardship`."""
        return self._rights.hardship(victim, self._taken) or self.take(victim)


class Aftermath:
    """Whether a job would be evicted again, or come back, once queues have lost what is `gone` and got what is `added`.

    This is a forecast from the shares alone: the job that would reclaim mostly does not exist yet, so it has no
    `ReclaimRights`. The questions differ in three ways, and each states its choice:

    - The *bound*: a queue's quota (`deserved`), its fair share, which is cut to its requests, or the larger of the two
      (`entitled`).
    - The *measure*: those named `by_all` weigh all that a queue uses, even cpu and memory of which there is enough.
      The others weigh only what is asked for.
    - The *level*: the job's own queue, its side (the diverging ancestor), or those between them too.

    Within one queue only priorities count: see `could_preempt`.
    """

    __slots__ = ("_changed", "_table")

    def __init__(
        self, table: ShareTable, gone: Mapping[str, Amounts] | None = None, added: Collection[tuple[str, Amounts]] = ()
    ) -> None:
        self._table = table
        self._changed: dict[str, Amounts] = {}
        if gone:
            self._add(gone.items(), -1)
        if added:
            self._add(added, 1)

    def is_owed_by_all(self, queue: str) -> bool:
        """Whether the queue is within what it is entitled to, so that it could reclaim, and need not give way."""
        return self._is_within(self._table.tree.leaf(queue))

    def could_reclaim_by_all(self, victim_queue: str, queue: str, back: Aftermath) -> bool:
        """Whether a victim could reclaim from the queue's side. Once it is `back`, its own queue and side must fit."""
        own, payer = self._table.tree.diverging_ancestors(victim_queue, queue)
        is_owed = back._is_within(own) and back.is_owed_by_all(victim_queue)
        return is_owed and not self._is_within(payer)

    def is_too_large_for(self, victim_queue: str, size: int, queue: str, gpus: int, back: Aftermath) -> bool:
        """Whether a victim of this size that borrows once it is `back` could not take a job with these GPUs.

        The queue's side would lose no less of its share than all others gain (`share_balance`). A no is no proof.
        """
        table, tree = self._table, self._table.tree
        own, payer = tree.diverging_ancestors(victim_queue, queue)
        if not (size and gpus) or tree.models.with_quota:
            return False
        if any(back._room(one, GPU, table.deserved) >= 0 for one in (own, tree.leaf(victim_queue))):
            return False
        others = ((one, share) for one, share in table.shares[GPU].items() if payer not in tree.path(one))
        gain = size + sum(max(share - back._used(one).get(GPU, 0), 0) for one, share in others)
        return gpus + self._room(payer, GPU, table.entitled) >= gain

    def could_reclaim_gpus(self, victim_queue: str, size: int, queue: str, place: Amounts) -> bool:
        """Whether a victim with GPUs of this size could reclaim a `place` of the queue, by the model of that place.

        Either bound will do, if it is the same for both. The victim is judged by its own queue, the payer by its side.
        """
        table, tree = self._table, self._table.tree
        own, payer = tree.leaf(victim_queue), tree.diverging_ancestors(victim_queue, queue)[1]
        judged = tree.models.judged(place)
        return any(
            self._room(own, name, bound) >= size and self._room(payer, name, bound) < 0
            for name in (GPU, *tree.models.of_gpu)
            if judged.get(name)
            for bound in (table.deserved, table.entitled)
        )

    def could_take_back(self, victim_queue: str, demand: Amounts, queue: str, *, is_above_share: bool) -> bool:
        """Whether a victim fits again on any level below the ancestors that it has in common with a job of the queue.

        The bound is its quota, or what it is entitled to if that job `is_above_share`.
        """
        table, tree = self._table, self._table.tree
        bound = table.entitled if is_above_share else table.deserved
        levels = set(tree.path(tree.leaf(victim_queue))).difference(tree.path(queue))
        return not all(self._excess(level, demand, bound) for level in levels)

    def could_reclaim_borrowed(self, victim_queues: Iterable[str], queue: str, borrowed: Iterable[str]) -> bool:
        """Whether a victim's queue has less than it is entitled to of something that the queue has `borrowed`."""
        table, leaf = self._table, self._table.tree.leaf
        entitled = {other: table.entitled(other) for other in set(map(leaf, victim_queues)) - {leaf(queue)}}
        shares = ((name, {other: bounds[name] for other, bounds in entitled.items()}) for name in borrowed)
        return any(self._is_any_short(name, by_queue) for name, by_queue in shares)

    def could_reclaim_as_waiting(self, queue: str, demand: Amounts) -> bool:
        """Whether a waiting job's demand alone fits the fair share. Its own victims may make room for it there.

        Unlike in the other questions, a parent's own pods count on the share of the whole parent.
        """
        return not self._table.above_share(queue, demand, self._table.fair_share(queue), NO_AMOUNTS)

    def borrowed(self, queue: str, demand: Amounts) -> list[str]:
        """Return the resources in which the demand takes the queue above its quota, each judged by itself."""
        table, leaf = self._table, self._table.tree.leaf(queue)
        asked = table.tree.models.judged(demand)
        return [name for name, amount in asked.items() if self._excess(leaf, {name: amount}, table.deserved)]

    def begins_to_borrow(self, queue: str, demand: Amounts) -> bool:
        """Whether the queue is within its quota of the first resource in which the demand takes it above that."""
        leaf, bound = self._table.tree.leaf(queue), self._table.deserved
        return bool(name := self._excess(leaf, demand, bound)) and self._room(leaf, name, bound) >= 0

    def exceeds_share(self, queue: str, demand: Amounts, optional: Amounts = NO_AMOUNTS) -> bool:
        """Whether the demand takes the queue above what it is entitled to, so that another one could reclaim.

        With `optional` models, each with the least that it would add, a yes holds for every mix of these.
        """
        leaf, bound = self._table.tree.leaf(queue), self._table.entitled
        for model, least in optional.items():
            # No mix is better than one that uses up the room of each model.
            if (room := self._room(leaf, model, bound)) >= max(least, demand.get(model, 0), 1):
                demand = {**demand, model: room}
        return bool(self._excess(leaf, demand, bound))

    def soon_reclaimed(self, leaf: str, demand: Amounts) -> str:
        """Return a scarce resource in which the demand `exceeds_share`, while another queue lacks its fair share."""
        table = self._table
        names = [name for name in demand if name not in _OF_NODES] or demand
        for name in sorted(table.contended.intersection(names)):
            is_above = self._excess(leaf, {name: demand[name]}, table.entitled)
            if is_above and self._is_any_short(name, table.shares[name], table.tree.path(leaf)):
                return name
        return ""

    def _is_within(self, queue: str) -> bool:
        return self._table.dominant_share(self._used(queue), self._table.entitled(queue)) <= 1

    def _excess(self, queue: str, demand: Amounts, bound: Callable[[str], Amounts]) -> str:
        return self._table.above_share(queue, demand, bound(queue), self._changed.get(queue))

    def _room(self, queue: str, name: str, bound: Callable[[str], Amounts]) -> int:
        return bound(queue)[name] - self._used(queue).get(name, 0)

    def _is_any_short(self, name: str, shares: Mapping[str, int], besides: Container[str] = ()) -> bool:
        used = self._used if self._changed else self._table.charges.staying
        return any(used(queue).get(name, 0) < share for queue, share in shares.items() if queue not in besides)

    def _used(self, queue: str) -> Amounts:
        return self._changed[queue] if queue in self._changed else self._table.charges.staying(queue)

    def _add(self, changes: Iterable[tuple[str, Amounts]], sign: int) -> None:
        tree = self._table.tree
        for queue, amounts in changes:
            for level in tree.path(tree.leaf(queue)):
                self._changed[level] = plus(self._used(level), amounts, sign)


def could_preempt(victims: Iterable[tuple[str, int]], spared: Collection[tuple[str, int]]) -> bool:
    """Whether the replacement of a victim could preempt a spared pod. Both are given by queue and priority."""
    return any(queue == other and priority > less for queue, priority in victims for other, less in spared)


def growth(demand: Amounts, freed: Amounts) -> Amounts:
    """Return what a queue uses more once its job has the demand, and its own victims have `freed` so much."""
    return {name: amount for name, amount in plus(demand, freed, -1).items() if amount > 0}


def has_borrower(table: ShareTable, queue: str, others: Iterable[str]) -> bool:
    """Whether one of the others is above any of its quotas, on the level on which it is compared with the queue."""
    payers = (_position(table, name) for name in {table.tree.diverging_ancestors(queue, one)[1] for one in others})
    return any(one.held.get(name, 0) > quota for one in payers for name, quota in one.deserved.items())


def _position(table: ShareTable, queue: str) -> _Position:
    """Return the queue's position. Its part of the remainder is negative while the other part is above all of it."""
    deserved = table.deserved(queue)
    for name, left in table.tree.remainder.beside_partner(queue, table.charges).items():
        deserved = {**deserved, name: min(deserved[name], left)}
    return _Position(queue, table.charges.staying(queue), deserved, table.entitled(queue))


def _lifted(table: ShareTable, job: Reclaimer, queue: str, bounds: Amounts) -> Amounts:
    """Return a queue's bounds without those on models that it does not name, if the job is not preemptible.

    Such a job has to fit their remainder instead, and no victim can take its place back.
    """
    if job.is_preemptible or not (unnamed := table.tree.remainder.unnamed):
        return bounds
    return {name: INFINITE if (queue.removesuffix(OWN_PODS), name) in unnamed else one for name, one in bounds.items()}


def _with_pools(table: ShareTable, job: Reclaimer, own: _Position) -> _Position:
    deserved = _lifted(table, job, own.name, own.deserved)
    if deserved is own.deserved:
        return own
    return replace(own, deserved=deserved, entitled=_lifted(table, job, own.name, own.entitled))


def _demands(table: ShareTable, job: Reclaimer) -> list[Amounts]:
    """Return what the job is judged by with each of its optional models, and last with none."""
    asked = table.tree.models.judged(job.demand)
    asked = {name: amount for name, amount in asked.items() if amount and name in table.shares}
    others = {name: amount for name, amount in asked.items() if name != GPU} if job.optional else {}
    return [*({name: amount, **others} for name, amount in job.optional.items()), asked]


def last_part(victim: VictimCharge) -> Amounts:
    """Return the part that needs the strongest justification: a job's minimum goes after its surplus."""
    is_mixed = victim.surplus and victim.surplus != victim.amounts
    return plus(victim.amounts, victim.surplus, -1) if is_mixed else victim.amounts


def _refusal(reason: str, message: str) -> Refusal:
    return Refusal(reason=reason, message=message, wake=SHARES_CHANGE)
