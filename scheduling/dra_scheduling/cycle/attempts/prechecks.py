"""Finds out, for a fraction of the cost of an attempt, whether a refused job could start or evict by now.

It counts the pods that each node would take, without the rules across nodes, and then asks whether the job has a right
to evict anybody, or in a long backlog enough pods. `PrecheckResult.NONE` proves that an attempt would fail, unless the
job is put off. With any other result the job has its attempt.
"""

from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Sequence
from enum import Enum, IntEnum, auto
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.digests import digest_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.charges.queue_sums import QueueSums
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import bare_class
from dra_scheduling.cycle.attempts.idle_room import (
    IdleRoom,
    PodSizes,
    has_room,
    least_of,
    may_offer,
    sizes_of,
    with_parts,
)
from dra_scheduling.cycle.evictions.preempt import Preemption
from dra_scheduling.cycle.holds.overdue_jobs import reservation_class
from dra_scheduling.cycle.pending.queue_state import IdleNode, QueueEntry
from dra_scheduling.cycle.pending.waiting_sets import WaitingLine, WaitingSet, WaitingSets
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.cycle.search_policy import POD_STEPS, UNFINISHED_SECONDS
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.node_host import ClaimDevices
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.node_ranking import Refused as RefusedNode
from dra_scheduling.gangs.node_room import NodeRoom
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import NO_AMOUNTS, Amounts
from dra_scheduling.victims.actions import may_evict_anybody, may_join_moves
from dra_scheduling.victims.occupants import OccupantState, VictimAttributes
from dra_scheduling.victims.preemptor import Preemptor, waiting_preemptor, with_present_quota
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.search.move_targets import reach_of
from dra_scheduling.victims.search.part_room import PartCounts
from dra_scheduling.volumes.pod_volumes import volume_places

NO_MORE = QueueSums()
FEW_VICTIMS = 128
"""More possible victims are nearly always enough, and take longer to count than to search."""


class PrecheckResult(IntEnum):
    """What an attempt would bring."""

    NONE = 0
    UNSURE = 1
    ROOM = 2
    """Its pods have room, and nothing but room counts for them."""


class _Way(Enum):
    """What a job needs at least to get room."""

    NONE = auto()
    VICTIMS = auto()
    MOVES = auto()


class _Ask(NamedTuple):
    """What the pods of a job ask for. `kinds` has one pod of each class, with the number of such pods."""

    entries: list[QueueEntry]
    preemptor: Preemptor
    kinds: tuple[tuple[Pod, int], ...]
    is_plain: bool
    least: Amounts
    """What its queue is charged at least; nothing if it is open which of the pods would be placed."""
    sizes: tuple[PodSizes, ...]
    hardware: Hashable
    """Which nodes and devices it selects, how many of these it needs, and in which topology."""
    volumes: object
    """Where the members of a gang could have their volumes then. One that is set aside for a claim splits `kinds`."""


class SizeGroup(NamedTuple):
    """Sets of one line whose sizes differ only in cpu and memory. Where the `least` does not fit, none of them does."""

    least: tuple[PodSizes, ...]
    sets: list[WaitingSet]
    are_all_with_devices: bool
    """Whether each pod of these jobs is known to ask for devices. A gang's launcher may lack only cpu."""


class Prechecks:
    """The prechecks for the first jobs of sets. Sets that differ only in part share that part of the answer."""

    def __init__(self, cluster: Cluster, preemption: Preemption, idle: IdleRoom, reporter: CycleReporter) -> None:
        self._cluster, self._preemption, self._idle, self._reporter = cluster, preemption, idle, reporter
        self._freeable: dict[frozenset[VictimAttributes], dict[str, IdleNode]] = {}
        self._leaving: dict[Hashable, frozenset[VictimAttributes] | None] = {}
        """By line, the attributes of the terminating pods if its jobs can evict nobody, else None."""
        self._movers: dict[Hashable, bool] = {}
        self._searchers: dict[Hashable, WaitingSet] = {}
        """The set that searches for all of its line that ask for as many of the same devices."""
        self._smallest: dict[str, dict[Hashable, WaitingSet]] = {}
        self._lines: Mapping[str, WaitingLine] = {}
        self._asks: dict[Hashable, _Ask] = {}
        self._sizes: dict[str, tuple[PodSizes, ...]] = {}
        self._groups: dict[str, tuple[object, list[SizeGroup]]] = {}
        """By line, its revision and its sets by their `_sizes`."""
        self._room: dict[Hashable, PrecheckResult] = {}
        self._rights: dict[Hashable, bool] = {}
        self._budget = SearchBudget(steps=POD_STEPS)

    def begin(self, sets: Collection[WaitingSet] | WaitingSets, new_terms: ClusterEvent = ClusterEvent.NOTHING) -> None:
        """Start a call of `decide`. All its prechecks together may take the search steps of one pod."""
        self._budget = SearchBudget(steps=POD_STEPS)
        self._lines = sets.lines if isinstance(sets, WaitingSets) else {}
        self.outdate()
        if new_terms:
            self._asks = {}
        elif len(self._asks) > 2 * len(sets):
            self._asks = {one.key: self._asks[one.key] for one in sets if one.key in self._asks}
        if new_terms & ClusterEvent.CLASSES or len(self._sizes) > 2 * len(sets):
            self._sizes, self._groups = {}, {}
        elif len(self._groups) > 2 * len(self._lines):
            self._groups = {}

    def outdate(self) -> None:
        """Forget the answers, since the cluster has changed."""
        self._room.clear()
        self._rights.clear()
        self._freeable.clear()
        self._leaving.clear()
        self._movers.clear()
        self._searchers.clear()
        self._smallest.clear()

    def sizes(self, equal: WaitingSet) -> tuple[PodSizes, ...]:
        """Return what the set's jobs take at least of nodes with idle devices; nothing if that is not known."""
        if (found := self._sizes.get(equal.key.pods)) is None:
            try:
                ask = self._ask(equal)
            except Exception as error:  # noqa: BLE001  without sizes, no count rules the set out
                self.report_defect(equal, error)
                return ()
            if ask is None:
                return ()
            found = self._sizes[equal.key.pods] = ask.sizes
        return found

    def groups(self, line: WaitingLine) -> list[SizeGroup]:
        """Return the line's sets by the devices that they ask for. Hundreds of sets make only a few groups."""
        if (known := self._groups.get(line.terms)) is None or known[0] is not line.revision:
            by_devices = grouped_by(line.sets, self._devices_of).items()
            groups = [SizeGroup(least_of(map(self.sizes, some)), some, are_all) for (_, are_all), some in by_devices]
            known = self._groups[line.terms] = line.revision, groups
        return known[1]

    def _devices_of(self, equal: WaitingSet) -> tuple[Hashable, bool]:
        """Return the devices that the set's jobs ask for, and whether that covers all their pods."""
        sizes = self.sizes(equal)
        return tuple([(*one[:2], one.wanted) for one in sizes]), bool(sizes) and sizes[0].pods == len(equal.first)

    def may_start_any(self, group: SizeGroup) -> bool:
        """Whether a job of the group may get room, be it idle, coming free or that of victims. A no is a proof."""
        equal = group.sets[0]
        try:
            ask = self._ask(equal)
            if ask is None or not (group.least and self._idle.is_read):
                return True
            leaving = self._only_leaving(equal.key.terms, ask.preemptor)
            return leaving is None or self._is_enough(leaving, group.least)
        except Exception as error:  # noqa: BLE001  without a proof, each set of the group is asked
            self.report_defect(equal, error)
            return True

    def report_defect(self, equal: WaitingSet, error: Exception) -> None:
        """Report a defect in a set's precheck. The attempt need not meet it, so it could go unnoticed otherwise."""
        self._reporter.failed(Phase.ALLOCATE, error, (equal.first[0].pod,))

    def of(
        self, equal: WaitingSet, *, may_fit: bool = True, may_search: bool = True, is_put_off: bool = False
    ) -> PrecheckResult:
        """Return the result for the first job of a set. Only free room counts unless it `may_search`."""
        key = equal.key
        shape = self._for_nodes(equal), key.terms
        may_fit = may_fit and self._room.get(shape) is not PrecheckResult.NONE
        if not (may_fit or (may_search and self._rights.get(shape, True))):
            return PrecheckResult.NONE
        ask = self._ask(equal)
        if ask is None:
            return PrecheckResult.UNSURE
        # A job whose message names no reservation yet needs the full count, since it is owed an attempt for that.
        if may_fit and is_put_off and equal.terms.reserving and ask.sizes and not ask.kinds[1:]:
            may_fit = not self._idle.is_kept_out(ask.kinds[0][0], ask.sizes[0])
            if not (may_fit or may_search):
                return PrecheckResult.NONE
        is_within = self._is_within_limits(ask)
        if may_fit and is_within and (result := self._for_room(equal, ask, shape, is_put_off=is_put_off)):
            return result
        searches = may_search and self._is_worth_search(equal, ask, shape, is_within=is_within, is_put_off=is_put_off)
        return PrecheckResult.UNSURE if searches else PrecheckResult.NONE

    def _is_worth_search(
        self, equal: WaitingSet, ask: _Ask, shape: Hashable, *, is_within: bool, is_put_off: bool
    ) -> bool:
        if is_put_off and ask.sizes:
            return self._is_searcher(equal, ask, is_within=is_within) and not self._has_just_searched(equal)
        if shape not in self._rights:
            job = self._present(ask, is_within=is_within)
            self._rights[shape] = self._may_have_enough_victims(equal.key.terms, ask, job, shape)
        return self._rights[shape]

    def _may_have_enough_victims(self, terms: str, ask: _Ask, job: Preemptor, shape: Hashable) -> bool:
        """Whether the job has a right to evict. In a long backlog, few possible victims are also counted."""
        if not (ask.sizes and self._idle.is_read):
            return self._preemption.has_rights(job, ask.least)
        if (leaving := self._only_leaving(terms, job)) is not None:
            return self._is_enough(leaving, ask.sizes) and self._preemption.has_rights(job, ask.least)
        rights, counts = list[Rights](), self._preemption.occupants.attribute_counts
        for one in self._preemption.usable_rights(job, ask.least):
            if not one.has_moves and sum(counts[kind] for kind in one.victim_attributes) > FEW_VICTIMS:
                return True
            rights.append(one)
        return self._way_to_room(ask, job, rights, shape) is not _Way.NONE

    def _way_to_room(self, ask: _Ask, job: Preemptor, rights: Sequence[Rights], group: Hashable) -> _Way:
        """Return how these rights could make room, by counting. The jobs of a `group` share one look at moves."""
        if not rights:
            return _Way.NONE
        kinds = frozenset(kind for one in rights if not one.has_moves for kind in one.tiers)
        reaches = None if ask.kinds[1:] else reach_of(self._preemption.occupants, ask.kinds[0][0])[1]
        if all(self._has_room_without(kinds, one, reaches) for one in ask.sizes):
            return _Way.VICTIMS
        if not self._may_move(ask.sizes, self._freed_by(kinds).values()):
            return _Way.NONE
        has_moves = any(one.has_moves for one in rights) or self._may_join_moves((group, kinds), job)
        return _Way.MOVES if has_moves else _Way.NONE

    def _only_leaving(self, terms: str, job: Preemptor) -> frozenset[VictimAttributes] | None:
        """Return the attributes of the terminating pods if the job's line can evict nobody, else None.

        Once nodes are lost, a whole backlog may be within its quota while no queue borrows. Any terminating pod gives
        each of these jobs a right to search, although that pod's room is mostly promised.
        """
        if job.has_overruns:
            return None
        if (line := (terms, job.outranks_equals)) not in self._leaving:
            (occupants := self._preemption.occupants).refresh()
            leaving = (one for one in occupants.present.attributes if one.state is OccupantState.LEAVING)
            may_evict = may_evict_anybody(occupants, job, self._preemption.settings)
            self._leaving[line] = None if may_evict else frozenset(leaving)
        return self._leaving[line]

    def _is_enough(self, kinds: frozenset[VictimAttributes], sizes: Sequence[PodSizes]) -> bool:
        """Whether such a job may fit, be it after moves, once all pods with these attributes are gone."""
        if self._may_move(sizes, self._freed_by(kinds).values()):
            return True
        return all(self._has_room_without(kinds, one) for one in sizes)

    def _present(self, ask: _Ask, *, is_within: bool) -> Preemptor:
        return replace(with_present_quota(self._cluster, ask.preemptor), is_over_limit=not is_within)

    def _is_searcher(self, equal: WaitingSet, ask: _Ask, *, is_within: bool) -> bool:
        """Whether a set that was put off searches for victims now.

        A line has hundreds of sets that differ only in cpu, memory and run time. A search for each would mostly fail in
        the same way, so at most three of those that want the same devices search:

        - the first in line for which the possible victims are enough by counting;
        - the first in line for which they are enough only together with moves;
        - the smallest one. Counting overlooks that a PodDisruptionBudget may protect the victims of an older set, and
          the sets behind that one would then never search.
        """
        group = equal.key.terms, ask.hardware
        is_smallest = self._smallest_of(equal.key.terms).get(ask.hardware) is equal
        is_smallest = is_smallest and not self._is_unfinished(self._searchers.get((group, False)))
        if (group, False) in self._searchers and not is_smallest:
            return equal in {self._searchers[group, False], self._searchers.get((group, True))}
        preemptor = self._present(ask, is_within=is_within)
        rights = list(self._preemption.usable_rights(preemptor, ask.least))
        if (way := self._way_to_room(ask, preemptor, rights, group)) is _Way.NONE:
            return False
        needs_moves = way is _Way.MOVES
        return self._searchers.setdefault((group, needs_moves), equal) is equal or (is_smallest and not needs_moves)

    def _freed_by(self, kinds: frozenset[VictimAttributes]) -> dict[str, IdleNode]:
        """Return the nodes that would have idle devices once all pods with these attributes are gone."""
        if kinds not in self._freeable:
            self._freeable[kinds] = self._idle.without(self._preemption.occupants.having(kinds))
        return self._freeable[kinds]

    def _has_room_without(
        self, kinds: frozenset[VictimAttributes], sizes: PodSizes, reaches: Callable[[str], bool] | None = None
    ) -> bool:
        """Whether such pods may fit once all pods with these attributes are gone, on the nodes that they reach."""
        nodes = (named for named in self._freed_by(kinds).items() if reaches is None or reaches(named[0]))
        offering = (named for named in nodes if may_offer(self._cluster, *named, sizes.wanted))
        counts = PartCounts(self._preemption.occupants, kinds)
        return has_room(sizes, (idle for _, idle in with_parts(offering, counts, sizes.wanted)))

    def _may_join_moves(self, group: Hashable, preemptor: Preemptor) -> bool:
        if group not in self._movers:
            self._movers[group] = may_join_moves(self._preemption.occupants, preemptor, self._preemption.settings)
        return self._movers[group]

    def _is_unfinished(self, equal: WaitingSet | None) -> bool:
        return equal is not None and any(self._preemption.backoffs.is_unfinished(one.uid) for one in equal.first)

    def _has_just_searched(self, equal: WaitingSet) -> bool:
        """Whether the set's last search has run out of steps lately. It tried the best nodes, so the rest can wait."""
        return self._is_unfinished(equal) and self._cluster.clock.now < equal.first[0].settled + UNFINISHED_SECONDS

    def _smallest_of(self, terms: str) -> Mapping[Hashable, WaitingSet]:
        """Return the sets of a line that ask for the least cpu and memory, by their `hardware`."""
        if terms not in self._smallest:
            line = self._lines.get(terms)
            asks = [(ask, one) for one in (line.sets if line else ()) if (ask := self._ask(one))]
            asks.sort(key=lambda pair: ([size[:4] for size in pair[0].sizes], pair[1].order.peek()), reverse=True)
            self._smallest[terms] = {ask.hardware: one for ask, one in asks}
        return self._smallest[terms]

    def _may_move(self, sizes: Sequence[PodSizes], nodes: Iterable[IdleNode]) -> bool:
        """Whether moves might help: they free no devices, so these nodes together must have enough."""
        devices = sum(inf if one.devices is None else one.devices for one in nodes)
        return self._preemption.settings.consolidation and all(one.pods * one.devices <= devices for one in sizes)

    def _for_nodes(self, equal: WaitingSet) -> Hashable:
        """Return what nodes read of the set's pods, apart from reservations and limits."""
        key = equal.key
        return (key.pods, key.run_time) if self._cluster.depends_on_start else key.pods

    def _for_room(self, equal: WaitingSet, ask: _Ask, shape: Hashable, *, is_put_off: bool) -> PrecheckResult:
        reserved = self._cluster.reservations
        if shape not in self._room:
            with reserved.waived():
                self._room[shape] = self._room_for(equal, ask, ())
        without = self._room[shape]
        closed = tuple(tuple(reserved.closed_to(pod)) for pod, _ in ask.kinds) if without and reserved.terms else ()
        if not any(closed):
            return without
        # A job that only reservations keep out names them in its message, so a new one is worth an attempt. A job that
        # is put off gets only the first, since in a long backlog they change all the time.
        unreported = {terms.number for key, terms in reserved.terms.items() if key not in equal.terms.reserving}
        is_told = unreported.isdisjoint(closed[0]) or (is_put_off and equal.terms.reserving)
        return self._room_for(equal, ask, closed) or (PrecheckResult.NONE if is_told else PrecheckResult.UNSURE)

    def _ask(self, equal: WaitingSet) -> _Ask | None:
        entries, known = equal.first, self._asks.get(equal.key)
        stored = (entry.pod for entry in entries if entry.pod.has_storage)
        volumes = [volume_places(self._cluster.volumes, pod) for pod in stored] if len(entries) > 1 else ()
        if known is not None and known.entries is entries and known.volumes == volumes:
            return known
        pods = [one.pod for one in entries]
        preemptor = waiting_preemptor(self._cluster, pods)
        if preemptor is None:
            return None
        by_class = grouped_by(pods, lambda pod: bare_class(self._cluster, pod) if preemptor.classes[1:] else None)
        root = preemptor.job.root
        is_plain = len(by_class) == 1 and preemptor.is_monotone and not (root.children or root.constraint.is_set)
        kinds = tuple((some[0], len(some)) for some in by_class.values())
        least = self._cluster.charges.least_demand(pods) if len(pods) == preemptor.count else NO_AMOUNTS
        sizes = sizes_of(self._cluster, preemptor.demands)
        # A rule across nodes, such as an affinity, may keep one job out and not the next. If such a job searched for
        # others, they would share its failure.
        own = None if preemptor.is_monotone else equal.key.pods
        zones = volume_places(self._cluster.volumes, pods[-1]) if pods[-1].has_storage else ()
        claims = filter(None, map(self._cluster.claims.get, claim_keys(pods[-1]).values()))
        shares = digest_of([one.spec.devices for one in claims])
        selected = reservation_class(self._cluster, pods[-1]), shares, repr(root), repr(zones)
        hardware = selected, tuple(one[:2] for one in sizes), own
        found = self._asks[equal.key] = _Ask(entries, preemptor, kinds, is_plain, least, sizes, hardware, volumes)
        return found

    def _is_within_limits(self, ask: _Ask) -> bool:
        cluster, pods = self._cluster, ask.preemptor.pods
        if not cluster.queues or not cluster.limits.has_ceiling(pods[0]):
            return True
        if len(pods) > ask.preemptor.count:
            # The job has more pods than it needs, and any of them may be placed. A sum of all would refuse it wrongly.
            return any(not isinstance(cluster.limits.verdict(pod), Refusal) for pod, _ in ask.kinds)
        return cluster.limits.has_room(pods[0], ask.least, NO_MORE)

    def _room_for(self, equal: WaitingSet, ask: _Ask, closed: Hashable) -> PrecheckResult:
        # A quota or limit can rule out some devices, so the answer is the queue's own. Other queues share theirs.
        if self._cluster.queues and self._cluster.limits.has_ceiling(ask.kinds[0][0]):
            return self._counted(ask)
        key = self._for_nodes(equal), closed
        if key not in self._room:
            self._room[key] = self._counted(ask)
        return self._room[key]

    def _counted(self, ask: _Ask) -> PrecheckResult:
        """Count the pods that the nodes would take, each class by itself and without the rules across nodes."""
        cluster, room = self._cluster, 0
        devices = ClaimDevices(cluster.pools, cluster.ledger, cluster.classes)
        for pod, count in ask.kinds:
            found = bare_class(self._cluster, pod)
            if found is None or found.refusal is not None:
                return PrecheckResult.UNSURE
            local = found.local or found
            evaluator = Evaluator(local, cluster.nodes, devices, self._budget, cluster.changes)
            fits = self._fitting(local, evaluator, ask)
            self._budget = self._budget.after(evaluator.steps)
            if self._budget.is_spent:
                return PrecheckResult.UNSURE
            if 0 < len(fits) < count:
                bounds = NodeRoom(cluster, local, ask.preemptor.demands[0].shared)
                room += min(sum(bounds.on(cluster.nodes[node]).pods for node in fits), count)
            else:
                room += min(len(fits), count)
        if room < ask.preemptor.count:
            return PrecheckResult.NONE
        return PrecheckResult.ROOM if ask.is_plain else PrecheckResult.UNSURE

    def _fitting(self, local: PodClass, evaluator: Evaluator, ask: _Ask) -> Collection[str]:
        """Return the nodes that take a pod. If few have idle devices, only those are read: a ranking reads all."""
        cluster = self._cluster
        if (few := self._idle.few_nodes(ask.sizes[0]) if ask.sizes and not ask.kinds[1:] else None) is not None:
            return [node for node in few if not isinstance(evaluator.evaluate(node), RefusedNode)]
        ranking = local.ordered.ranking
        ranking.refresh(cluster.nodes, cluster.changes, evaluator.evaluate)
        return ranking.fits
