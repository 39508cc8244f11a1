"""Finds out why a job within its queue's quota does not start, by asking the scheduler's own placement and search.

One kind of obstacle after the other is taken away by trial, those that pass by themselves first. The cause is the one
after which there is room, free or by victims. So it is really in the way, although earlier ones may be too.

`jobs_within_quota.py` says which jobs count.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from copy import copy
from functools import cache, partial
from math import inf
from typing import NamedTuple

from msgspec.structs import asdict, replace

from dra_reports.status.fault_messages import faulty_nodes_text
from dra_reports.status.jobs_within_quota import JobWithinQuota, without_kept_answers
from dra_reports.status.usable_devices import names_its_nodes, usable_devices
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.basics.short_texts import shortened
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.charges.device_measure import ONE_DEVICE
from dra_scheduling.charges.protection import Protection
from dra_scheduling.charges.queue_limits import OVER_LIMIT
from dra_scheduling.charges.queue_sums import OTHER_SCHEDULERS
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.missing_nodes import MissingNodes
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.cycle.holds.lent_holds import passing_reservations, places_for
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets, budgets_left
from dra_scheduling.fit.plugins.other_schedulers import YIELDING
from dra_scheduling.gangs.job_placement import JobPlacement, place_job
from dra_scheduling.gangs.node_counts import DRA_GONE, PLUGIN_GONE
from dra_scheduling.jobs.job import GUEST_QUEUE, JobKey
from dra_scheduling.jobs.system_pods import is_agent
from dra_scheduling.model.crds.holds import QUOTA, RESERVATION, Hold
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.crds.queues import HOLD_AND_DRAIN
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import stored_reasons
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pods import CORDON_TAINT, Node, Pod
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.queues.amounts import GPU, INFINITE, NODE_RESOURCES, OWN_PODS, Amounts, figure
from dra_scheduling.queues.quota_waits import LONGEST_DETAIL, QuotaWait, QuotaWaitCase, QuotaWaitCause
from dra_scheduling.queues.remainder import is_unwritten
from dra_scheduling.queues.tree_repair import ROOT
from dra_scheduling.state.assignments import OutOfBudget, Refused
from dra_scheduling.state.refused_evictions import RefusedEvictions
from dra_scheduling.topology.pod_terms import terms_of
from dra_scheduling.victims.actions import SearchAttempt, find_victims, ineligible
from dra_scheduling.victims.eviction_backoff import EvictionBackoff, spared_message
from dra_scheduling.victims.occupants import Occupant, Occupants, OccupantState
from dra_scheduling.victims.preemptor import Preemptor, preemptor_of, waiting_preemptor
from dra_scheduling.victims.search.budget_rule import SUBMIT_AGAIN, borrowed_pods, is_too_old
from dra_scheduling.victims.search.trials import EVICTION_STEPS
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

SHOWN, SEARCH_ATTEMPTS, FIRST_EMPTIED = 2, 3, 8
ANY_LOSS = 1e9
"""A gain that is so many times as large covers the loss of any move."""
IN_THE_WAY = "wherever it could run, pods that are within their quotas are in the way"
UNAVAILABLE = (CORDON_TAINT, "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable")


class _Obstacle(NamedTuple):
    cause: QuotaWaitCause
    detail: str
    pods: Sequence[ObjectKey] = ()
    """Those in the way, of which the detail names the first."""
    case: QuotaWaitCase | None = None
    protected_until: str = ""


SEARCH_CUT = _Obstacle(QuotaWaitCause.UNKNOWN, "the search for room reached its limit", case=QuotaWaitCase.SEARCH_CUT)


class _Room(NamedTuple):
    """Where the job would go, and who would have to leave."""

    nodes: frozenset[str]
    victims: Sequence[Occupant] = ()
    borrowed: Callable[[], Collection[Occupant]] = tuple
    """Returns the victims that their budgets would not keep."""
    is_too_old: bool = False
    """Whether they keep those too, until the job is submitted again."""

    @property
    def running(self) -> list[Occupant]:
        """The victims that would have to be evicted, by name."""
        return sorted((one for one in self.victims if not one.is_leaving), key=lambda one: one.pod.key)


_Blame = Callable[[_Room], _Obstacle]


class _Permitted(Preemptor, frozen=True, kw_only=True):
    """A job that searches victims even if it may not evict them."""

    @property
    def prohibition(self) -> str:
        """Nothing."""
        return ""


class QuotaObstacles:
    """The causes in one state of a cluster, at one time. `steps` is what they have cost, in those of a search."""

    def __init__(self, occupants: Occupants, settings: EvictionSettings, now: float) -> None:
        self.occupants, self.settings, self.now, self.steps = occupants, settings, now, 0

    def of(self, waiting: JobWithinQuota) -> QuotaWait:
        """Return why the job waits. The cause is `UNKNOWN` also for a job that is about to start or to evict."""
        found = _decided(self.occupants.cluster, waiting) or self._tried(waiting)
        return QuotaWait(
            job=waiting.name,
            cause=found.cause,
            detail=shortened(self.occupants.cluster.jobs.named(found.detail), LONGEST_DETAIL),
            case=found.case,
            pods=tuple(_names(found.pods)[:SHOWN]),
            protected_until=found.protected_until,
        )

    def _tried(self, waiting: JobWithinQuota) -> _Obstacle:
        with ExitStack() as lifted:
            return _Trial(self, waiting, lifted).obstacle()


@contextmanager
def quota_obstacles(cluster: Cluster, settings: EvictionSettings, now: float) -> Iterator[QuotaObstacles]:
    """Yield the finder of causes. Afterwards the cluster is as before, with its caches. No statement may be open."""
    occupants = Occupants(cluster)
    try:
        with without_kept_answers(cluster):
            yield QuotaObstacles(occupants, settings, now)
    finally:
        occupants.detach()


def _decided(cluster: Cluster, waiting: JobWithinQuota) -> _Obstacle | None:
    """Return the obstacle of a job that is paused, or has its place already."""
    placements = cluster.placements
    if paused := cluster.pauses.refusal(waiting.pods[0]):
        return _Obstacle(QuotaWaitCause.QUEUE_PAUSED, paused.message)
    if claims := sorted({claim.name for pod in waiting.pods if (claim := nominated_nodeclaim(cluster, pod))}):
        return _Obstacle(QuotaWaitCause.NEW_NODE, f"NodeClaim {in_short(claims, SHOWN)} is on its way")
    if not (promises := [one for pod in waiting.pods if (one := placements.promise_of(pod.metadata.uid))]):
        return None
    victims = list(filter(None, map(placements.pod_with, {uid for one in promises for uid in one.victims})))
    running = [pod for pod in victims if not pod.metadata.is_deleting]
    terms = filter(None, (one.assignment.promise for one in promises))
    deleted = {victim.uid for one in terms for victim in one.victims if victim.may_be_deleted}
    asked = [pod for pod in running if pod.metadata.uid not in deleted]
    refusal = _refused_eviction(cluster.refused_evictions, running) or _budget(PodBudgets(cluster.budgets), asked)
    return refusal or _terminating(victims)


def _keys(pods: Iterable[Occupant]) -> list[ObjectKey]:
    return [one.pod.key for one in pods]


def _names(pods: Iterable[ObjectKey]) -> list[str]:
    return sorted(set(map(str, pods)))


def _named(pods: Iterable[ObjectKey]) -> str:
    names = _names(pods)
    return f"pod{'s' * (len(names) > 1)} {in_short(names, SHOWN)}"


def _terminating(pods: Sequence[Pod]) -> _Obstacle:
    if not pods:
        return _Obstacle(
            QuotaWaitCause.GRACE_PERIOD, "pods that have ended still have to release their claims or volumes"
        )
    end, keys = max(pod.metadata.deletion_timestamp for pod in pods), [pod.key for pod in pods]
    detail = f"{_named(keys)} must terminate first{end and f', which is due by {end}'}"
    return _Obstacle(QuotaWaitCause.GRACE_PERIOD, detail, keys)


def _refused_eviction(refusals: RefusedEvictions, pods: Iterable[Pod]) -> _Obstacle | None:
    for pod in sorted(pods, key=lambda one: one.key):
        if (last := refusals.of(pod.metadata.uid)).count:
            return _Obstacle(
                QuotaWaitCause.EVICTION_REFUSED, f"the eviction of pod {pod.key} was refused: {last.answer}", [pod.key]
            )
    return None


def _budget(budgets: PodBudgets, pods: Sequence[Pod]) -> _Obstacle | None:
    refusals = budgets.refusals(sorted(pods, key=lambda one: one.key))
    return next(
        (_Obstacle(QuotaWaitCause.DISRUPTION_BUDGET, f"pod {key} is {why}", [key]) for key, why in refusals.items()),
        None,
    )


@contextmanager
def _set_to(owner: object, name: str, value: object) -> Iterator[None]:
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, before)


class _Trial:
    """The trials for one job. What is taken away stays away until `lifted` is closed.

    Each `_without...` takes one kind away and returns how to name it, or returns None if there is nothing of the kind.
    """

    def __init__(self, finder: QuotaObstacles, waiting: JobWithinQuota, lifted: ExitStack) -> None:
        self._finder, self._occupants, self._now = finder, finder.occupants, finder.now
        self._cluster = cluster = finder.occupants.cluster
        self._job, self._pods, self._lifted = waiting.job, waiting.pods, lifted
        self._demand = {name: one for name, one in cluster.queues.models.judged(waiting.demand).items() if one}
        self._ceilings = cluster.limits.ceilings(waiting.pods[0], waiting.demand), waiting.demand
        self._settings = replace(finder.settings, mode=EvictionMode.ON, reclaim_delay_seconds=0.0)
        self._table, self._is_cut = cluster.shares.current(), False
        self._retry_at = inf
        """When time alone may change the result of the last search."""
        self._undrained: dict[Occupant, _Obstacle] = {}
        """The pods that a drain would evict, each with the budget that keeps it."""
        self._evicted: list[Occupant] = []
        self._as_written = waiting.pods
        """The pods without the tolerations that trials add."""
        self._with_devices: set[Occupant] = set()
        self._statement = lifted.enter_context(cluster.statement())
        own = list(places_for(cluster, waiting.pods).values())
        lifted.enter_context(passing_reservations(cluster, waiting.pods, own))
        cluster.holds.lift(own)

    def obstacle(self) -> _Obstacle:
        if found := self._first_of(lambda: self._as_it_is, *self._passing):
            return found
        if found := self._limit() or self._first_of(self._without_maintenance):
            return found
        unavailable = self._with_unavailable_nodes()
        return self._first_of(lambda: unavailable) or self._lasting(unavailable)

    def _lasting(self, unavailable: _Blame | None) -> _Obstacle:
        """Return the obstacle of a job that has no room even on the `unavailable` nodes."""
        excess = self._excess()
        held_by = (
            self._without_doubts,
            self._without_former_terms,
            self._without_recounted,
            self._without_protected,
            self._without_other_schedulers,
        )
        if not excess and (found := self._first_of(self._without_other_way, *held_by)):
            return found
        tainted = () if excess else self._free_behind_taints()
        too_dear = None if excess else self._too_dear_move()
        if not (excess or too_dear) and (excess := self._excess_of_usable()):
            excess = excess._replace(detail=excess.detail + _behind_taints(tainted))
        if (refusal := (emptied := self._when_empty()).refusal) is not None:
            if not isinstance(refusal, OutOfBudget):
                return _Obstacle(QuotaWaitCause.NO_SUITABLE_NODE, f"it would not fit on empty nodes: {refusal.message}")
            self._is_cut = True
        nodes = frozenset(one.node for one in emptied.assignments)
        if unavailable and self._needs_unavailable(nodes):
            return unavailable(_Room(nodes))
        if excess or self._is_cut:
            return excess or SEARCH_CUT
        found = too_dear or self._unmoved(nodes)
        return found._replace(detail=found.detail + _behind_taints(tainted))

    def _needs_unavailable(self, nodes: Collection[str]) -> bool:
        """Whether some of these nodes are unavailable, and the job would not fit on the others even when empty."""
        cluster = self._cluster
        if not any(name in cluster.faults.nodes or _is_closed(cluster.nodes[name].node) for name in nodes):
            return False
        with _set_to(self, "_pods", self._as_written):
            refusal = self._when_empty().refusal
        return refusal is not None and not isinstance(refusal, OutOfBudget)

    def _unmoved(self, nodes: Collection[str]) -> _Obstacle:
        near = [one for one in self._evicted if one.node in nodes and not self._leaves(one)]
        keys = _keys(self._with_devices.intersection(near) or near)
        detail = f"{IN_THE_WAY}, and cannot be moved" + (f", such as {_named(keys)}" if keys else "")
        case = QuotaWaitCase.NAMED_NODES if all(map(names_its_nodes, self._pods)) else None
        return _Obstacle(QuotaWaitCause.FRAGMENTATION, detail, keys, case)

    def _too_dear_move(self) -> _Obstacle | None:
        """Return the pods whose move would make room, if they stay only for the work that they would lose."""
        if self._is_cut or not self._settings.consolidation or self._prohibition():
            return None
        will_gain, room = self._retry_at < inf, self._room(gain_factor=ANY_LOSS)
        # The cause is known, whether or not this search reached its limit.
        self._is_cut = False
        if room is None or not (keys := _keys(room.running)):
            return None
        detail = f"{IN_THE_WAY}, and moving {_named(keys)} would lose more work than it gains{' so far' * will_gain}"
        case = QuotaWaitCase.NOT_YET_WORTH_A_MOVE if will_gain else QuotaWaitCase.NOT_WORTH_A_MOVE
        return _Obstacle(QuotaWaitCause.FRAGMENTATION, detail, keys, case)

    @property
    def _passing(self) -> tuple[Callable[[], _Blame | None], ...]:
        return (
            self._without_terminating,
            self._without_drained,
            self._without_reservations,
            self._without_holds,
            self._without_backoff,
            self._without_refusals,
            self._without_min_runtimes,
            self._without_budgets,
        )

    def _first_of(self, *kinds: Callable[[], _Blame | None]) -> _Obstacle | None:
        for take_away in kinds:
            if (blame := take_away()) is not None and (room := self._room()) is not None:
                return (self._prohibition() if room.running else None) or blame(room)
        return None

    def _placement(self) -> JobPlacement:
        with self._cluster.statement() as inner:
            found = place_job(self._cluster, inner, self._pods, SearchBudget(steps=self._settings.steps))
        self._finder.steps += found.steps + EVICTION_STEPS * len(self._pods)
        return found

    def _room(self, gain_factor: float = 1.0) -> _Room | None:
        if (placement := self._placement()).assignments:
            return _Room(frozenset(one.node for one in placement.assignments))
        refused = [one for one in placement.refusals if isinstance(one, Refused)]
        if not refused or (job := preemptor_of(self._cluster, refused)) is None:
            return None
        job = replace(job, job=replace(job.job, preemption_delay=0.0), gain_factor=gain_factor)
        job, attempt, gave_up = _Permitted(**asdict(job)), SearchAttempt(), False
        for _ in range(SEARCH_ATTEMPTS):
            result = find_victims(self._occupants, job, self._settings, self._now, attempt)
            self._finder.steps += result.steps + len(self._cluster.nodes)
            self._retry_at, gave_up = result.retry_at, gave_up or result.gave_up
            if found := result.victims:
                policy, placed = self._settings.budgets, found.assignments
                borrowed = partial(borrowed_pods, self._occupants, job, policy, found.lost, placed)
                return _Room(
                    frozenset(one.node for one in placed),
                    found.pods,
                    borrowed,
                    is_too_old(self._occupants, job, policy),
                )
            if not (attempt := SearchAttempt(searched=result.searched)).searched:
                break
        self._is_cut = bool(attempt.searched) or job.is_undecided or gave_up
        return None

    def _prohibition(self) -> _Obstacle | None:
        if (mode := self._finder.settings.mode) is not EvictionMode.ON:
            return _Obstacle(QuotaWaitCause.EVICTION_OFF, f"it needs an eviction, and DRA_EVICTION is {mode.value}")
        job = waiting_preemptor(self._cluster, self._pods)
        refusal = job and ineligible(job, self._now)
        return _Obstacle(QuotaWaitCause.MAY_NOT_EVICT, f"it needs an eviction; {refusal.message}") if refusal else None

    def _as_it_is(self, room: _Room) -> _Obstacle:
        if room.victims and not room.running:
            return _terminating([one.pod for one in room.victims])
        # Only the loop knows since when another scheduler's pods are on their way.
        if any(one.cause == YIELDING or one.lost_room for one in stored_reasons(self._pods)):
            return _Obstacle(QuotaWaitCause.OTHER_SCHEDULER, "another scheduler's pods come first on its nodes")
        return _Obstacle(QuotaWaitCause.UNKNOWN, "there is room for it, free or by evictions, but it has not taken it")

    def _remove(self, is_in_the_way: Callable[[Occupant], bool]) -> Callable[[_Room], list[Occupant]] | None:
        """Let such pods be gone; return a function for those of them that were in a room, or None without any."""
        self._occupants.refresh(self._now)
        gone = [one for one in self._occupants.by_uid.values() if self._may_remove(one) and is_in_the_way(one)]
        self._evict(gone)

        def in_room(room: _Room) -> list[Occupant]:
            here = [one for one in gone if one.node in room.nodes] or gone
            return [one for one in here if one in self._with_devices] or here

        return in_room if gone else None

    def _may_remove(self, one: Occupant) -> bool:
        """Whether it is neither an agent that every node has, nor a pod that the job needs."""
        if one.hold is not None or (one.job.key == self._job.key and self._job.is_gang and not one.is_leaving):
            return False
        namespaces, terms = self._cluster.topology.namespaces, terms_of(self._pods[0]).affinity
        is_wanted = any(term.selector.matches(one.pod, namespaces) for term in terms)
        return not is_wanted and not (is_agent(one.pod) and not one.size)

    def _evict(self, pods: Sequence[Occupant]) -> None:
        self._finder.steps += EVICTION_STEPS * len(pods)
        self._evicted += pods
        # A pod's size can be read only while it is on its node.
        self._with_devices.update(one for one in pods if one.size)
        for one in pods:
            self._statement.evict(one.pod, EvictedAs.GONE)

    def _without_terminating(self) -> _Blame | None:
        """Take away the terminating pods, for the sake of those that the search counts on no more."""
        gone = self._remove(lambda one: one.pod.metadata.is_deleting)
        return gone and (lambda room: _terminating([one.pod for one in gone(room)]))

    def _is_drained(self, one: Occupant) -> bool:
        terms = self._cluster.pauses.paused_by(one.pod) if self._finder.settings.mode is EvictionMode.ON else None
        return terms is not None and terms.stop_policy == HOLD_AND_DRAIN

    def _leaves(self, one: Occupant) -> bool:
        return one.is_leaving or (self._is_drained(one) and one not in self._undrained)

    def _without_drained(self) -> _Blame | None:
        """Take away the pods that the drain of their queue evicts, and note those that a budget keeps from that."""
        if not self._cluster.queues.paused:
            return None
        self._occupants.refresh(self._now)
        drained = [one for one in self._occupants.by_uid.values() if self._is_drained(one) and not one.is_leaving]
        drained.sort(key=lambda one: one.pod.key)
        refusals = budgets_left(self._cluster).refusals(one.pod for one in drained)
        for unit in grouped_by(drained, lambda one: one.uid if one.job.is_evicted_singly else one.job.key).values():
            if key := next((one.pod.key for one in unit if one.pod.key in refusals), None):
                detail = f"pod {key} of a drained queue is {refusals[key]}"
                self._undrained |= dict.fromkeys(unit, _Obstacle(QuotaWaitCause.DISRUPTION_BUDGET, detail, [key]))

        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            detail = f"{_named(_keys(pods))} of a drained queue must terminate first"
            return _Obstacle(QuotaWaitCause.GRACE_PERIOD, detail, _keys(pods))

        gone = self._remove(lambda one: self._leaves(one) and not one.is_leaving)
        return gone and (lambda room: blame(gone(room)))

    def _without_reservations(self) -> _Blame | None:
        holds = (one for kind in (RESERVATION, QUOTA) for one in self._cluster.holds.of_kind(kind))
        if not (others := [one for one in holds if JobKey(*one.beneficiary) != self._job.key]):
            return None
        self._lifted.enter_context(self._cluster.reservations.waived())
        return lambda room: _Obstacle(QuotaWaitCause.EARLIER_JOB, f"room is reserved {_nearest(others, room).reason}")

    def _without_holds(self) -> _Blame | None:
        every = self._cluster.holds
        if not (holds := [one for one in every if one.pod or one.allocations or one.is_whole_node]):
            return None
        every.lift(holds)

        def blame(room: _Room) -> _Obstacle:
            hold = _nearest(holds, room)
            return _Obstacle(QuotaWaitCause.HELD_ROOM, f"room on node {hold.node} is held {hold.reason}")

        return blame

    def _without_doubts(self) -> _Blame | None:
        tree = self._cluster.queues
        if not (doubted := tree.doubted):
            return None
        self._lifted.enter_context(_set_to(tree, "doubted", {}))

        def blame(room: _Room) -> _Obstacle:
            above = (name for one in room.victims for name in tree.path(one.job.queue) if name in doubted)
            queue = next(above, min(doubted))
            detail = f"queue {queue} has a quota of a name that no Queue defines, and keeps as many devices"
            return _Obstacle(QuotaWaitCause.PROTECTED_ABOVE_QUOTA, detail, case=QuotaWaitCase.UNDEFINED_QUOTA)

        return blame

    def _without_backoff(self) -> _Blame | None:
        backoff = EvictionBackoff(self._cluster, self._now, self._pods[0])
        if not (self._settings.brake and backoff.spares_anyone):
            return None
        self._settings = replace(self._settings, brake=False)

        def blame(room: _Room) -> _Obstacle:
            until, pod = max((backoff.spared_until((one.pod,)), one.pod.key) for one in room.victims)
            detail = f"pod {pod} was {spared_message(until)}"
            return _Obstacle(QuotaWaitCause.EVICTION_BACKOFF, detail, [pod], protected_until=time_of(until))

        return self._of_victims(blame)

    def _without_refusals(self) -> _Blame | None:
        refusals = copy(self._cluster.refused_evictions)
        if not refusals.state:
            return None
        self._lifted.enter_context(_set_to(self._cluster.refused_evictions, "state", {}))
        return lambda room: _refused_eviction(refusals, (one.pod for one in room.running)) or self._as_it_is(room)

    def _without_min_runtimes(self) -> _Blame | None:
        tree, jobs = self._cluster.queues, self._cluster.jobs
        queues = {one.queue for one in self._occupants.attribute_counts}
        seconds = {queue: tree.min_runtime(self._job.queue, queue) for queue in queues}
        if not any(seconds.values()):
            return None
        self._lifted.enter_context(_set_to(tree, "has_min_runtimes", value=False))

        def end_of(one: Occupant) -> float:
            started = jobs.started_at(one.job) or seconds_of(one.pod.bound_at) or one.started
            return started + seconds[one.job.queue] if seconds.get(one.job.queue) else 0.0

        def blame(room: _Room) -> _Obstacle:
            last = max(room.running, key=end_of)
            detail = f"pod {last.pod.key} is within the minimum runtime of queue {last.job.queue}"
            end = time_of(end_of(last))
            return _Obstacle(QuotaWaitCause.MIN_RUNTIME, f"{detail} until {end}", [last.pod.key], protected_until=end)

        return self._of_victims(blame)

    def _without_budgets(self) -> _Blame | None:
        if not self._cluster.budgets:
            return None
        budgets = budgets_left(self._cluster)
        self._lifted.enter_context(_set_to(self._cluster, "budgets", {}))
        gone = self._remove(self._undrained.__contains__) if self._undrained else None

        def blame(room: _Room) -> _Obstacle:
            borrowed = room.borrowed()
            found = _budget(budgets, [one.pod for one in room.running if one not in borrowed])
            if (
                not (found or gone)
                and (found := _budget(budgets, [one.pod for one in room.running]))
                and room.is_too_old
            ):
                found = found._replace(detail=f"{found.detail}; {SUBMIT_AGAIN}")
            return found or (self._undrained[gone(room)[0]] if gone else self._as_it_is(room))

        return blame

    def _of_victims(self, blame: _Blame) -> _Blame:
        return lambda room: blame(room) if room.running else self._as_it_is(room)

    def _limit(self) -> _Obstacle | None:
        ceilings, demand = self._ceilings
        limits = (self._cluster.limits.without(one, ()) for one in ceilings if one.reason == OVER_LIMIT)
        found = next((one for one in limits if one.is_exceeded_by(demand) and not one.is_quota), None)
        if found is None:
            return None
        limit = f"{figure(found.resource, found.bound)} {found.resource}"
        return _Obstacle(QuotaWaitCause.QUEUE_LIMIT, f"queue {found.queue} would exceed its limit of {limit}")

    def _without_maintenance(self) -> _Blame | None:
        planned = self._cluster.maintenance
        if not planned.windows:
            return None
        self._lifted.enter_context(_set_to(planned, "is_ignored", value=True))
        self._lifted.enter_context(self._cluster.shares.assuming(self._demand))

        def blame(room: _Room) -> _Obstacle:
            node = min(room.nodes.intersection(planned.by_node) or planned.by_node)
            case = QuotaWaitCase.IN_MAINTENANCE if planned.is_under_way(node) else None
            detail = f"node {node} {'is in its' if case else 'has a'} maintenance {planned.by_node[node]}"
            return _Obstacle(QuotaWaitCause.MAINTENANCE, detail, case=case)

        return blame

    def _with_unavailable_nodes(self) -> _Blame | None:
        nodes = {name for name, state in self._cluster.nodes.items() if _is_closed(state.node)}
        faults = self._cluster.faults
        if not (nodes or faults.nodes):
            return None
        remark = _why_no_claim(self._cluster) if self._cluster.jobs.serves(self._pods[0]) else ""
        self._lifted.enter_context(self._cluster.shares.assuming(self._demand))
        # With the cordon, a pod also tolerates the conditions that report a fault.
        self._pods = _tolerating(self._pods, (*UNAVAILABLE, *sorted(faults.marks.taints)))

        def blame(room: _Room) -> _Obstacle:
            every = nodes.union(faults.nodes)
            used = every & room.nodes or every
            faulty, closed = sorted(used.intersection(faults.nodes)), sorted(used.difference(faults.nodes))
            texts = [faulty_nodes_text(self._cluster, faulty)] if faulty else []
            texts += [f"node {in_short(closed, SHOWN)} is cordoned or not ready"] if closed else []
            return _Obstacle(QuotaWaitCause.NODES_UNAVAILABLE, ", and ".join(texts) + remark)

        return blame

    def _free_behind_taints(self) -> list[str]:
        """Return the tainted nodes on which the job could start. They may be meant for others, so they are no cause."""
        taints = {name: state.node.spec.taints for name, state in self._cluster.nodes.items()}
        if not (keys := {one.key for some in taints.values() for one in some}):
            return []
        with _set_to(self, "_pods", _tolerating(self._pods, sorted(keys))):
            return sorted({one.node for one in self._placement().assignments if taints[one.node]})

    def _capacity(self, resource: str) -> int:
        charges = self._cluster.charges
        return charges.total().get(resource, 0) + charges.charged(OTHER_SCHEDULERS).get(resource, 0)

    def _excess(self) -> _Obstacle | None:
        """Return the quotas that promise too much, if what queues hold within theirs leaves no room for the job."""
        tree, table = self._cluster.queues, self._table
        for name in sorted(self._demand, key=lambda one: (one in NODE_RESOURCES, one)):
            for parent in (ROOT, *reversed(tree.path(tree.leaf(self._job.queue))[1:])):
                below = [leaf for one in tree.attached if parent in (ROOT, *tree.path(leaf := tree.leaf(one)))]
                quotas = {one: table.deserved(one)[name] for one in below if not self._lacks_quota(one)}
                kept = sum(min(table.charges.staying(one).get(name, 0), quota) for one, quota in quotas.items())
                bound = self._capacity(name) if parent == ROOT else table.deserved(parent)[name]
                if kept + self._demand[name] > bound:
                    return _too_much(parent, name, sum(quotas.values()), bound)
        return None

    def _excess_of_usable(self) -> _Obstacle | None:
        """Return the quotas, if they count on devices that the job cannot use, and too few others are not kept."""
        # No quota can promise a certain node.
        if all(map(names_its_nodes, self._pods)):
            return None
        cluster, tree = self._cluster, self._cluster.queues
        self._occupants.refresh(self._now)
        leaves = {leaf for leaf in map(tree.leaf, tree.attached) if not self._lacks_quota(leaf)}
        for name in sorted(self._demand.keys() - NODE_RESOURCES):
            if name == GPU and self._are_all_by_model(leaves):
                continue
            self._finder.steps += len(cluster.nodes)
            usable = usable_devices(cluster, self._pods, name, self._occupants.by_uid.values())
            if usable is None or usable.amount >= (capacity := self._capacity(name)):
                continue
            held = ((tree.leaf(queue), amount) for queue, amount in usable.held.items())
            kept = sum(max(amount - self._borrowed(leaf, name), 0) for leaf, amount in held if leaf in leaves)
            if kept + self._demand[name] > usable.amount:
                quotas = _quotas_text(name, sum(self._table.deserved(one)[name] for one in leaves))
                part = f"{figure(name, usable.amount)} of the cluster's {figure(name, capacity)}"
                detail = f"the {name} quotas {quotas}, but the job can use only {part}"
                return _Obstacle(QuotaWaitCause.QUOTAS_EXCEED_CLUSTER, detail, case=QuotaWaitCase.UNUSABLE_DEVICES)
        return None

    def _are_all_by_model(self, leaves: Iterable[str]) -> bool:
        """Whether the GPU quota of each queue is only the sum of its quotas by model."""
        models, quotas = self._cluster.queues.models.instead_of_gpu, map(self._table.deserved, leaves)
        return bool(models) and all(one[GPU] == sum(one.get(name, 0) for name in models) for one in quotas)

    def _borrowed(self, leaf: str, resource: str) -> int:
        """Return what the queue holds above its quota of a resource, or above those of models if that is more."""
        held, quotas = self._table.charges.staying(leaf), self._table.deserved(leaf)
        above = {name: max(amount - quotas.get(name, 0), 0) for name, amount in held.items()}
        return max(above.get(resource, 0), sum(above.get(name, 0) for name in self._cluster.queues.models.with_quota))

    def _lacks_quota(self, queue: str) -> bool:
        """Whether it is that of guests, or the default queue while that is unlimited."""
        name = queue.removesuffix(OWN_PODS)
        return name == GUEST_QUEUE or (name == DEFAULT_QUEUE and is_unwritten(self._cluster.queues.stated_terms(name)))

    def _is_above(self, held: Amounts, queue: str) -> bool:
        return any(held.get(name, 0) > self._table.deserved(queue)[name] for name in self._demand)

    def _without_other_way(self) -> _Blame | None:
        """Take away the pods that close a node to the job's way, where their number is not what leaves it no room."""
        if not (twice := [state for state in self._cluster.nodes.values() if state.twice]):
            return None
        self._occupants.refresh(self._now)
        asked, closing = pod_requests(self._pods[0]), list[Occupant]()
        least = self._demand.get(GPU, 0) / ONE_DEVICE / len(self._pods)
        for state in twice:
            way = DRA_GONE if any(map(asked.get, state.twice)) else PLUGIN_GONE
            kept = [one for one in self._occupants.on.get(state.node.name, ()) if not self._is_borrower(one)]
            if 0 < least <= sum(state.allocatable[name] for name in state.twice) - sum(one.size for one in kept):
                closing += (one for one in kept if one.gain.get(way))

        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            nodes, named = in_short(sorted({one.node for one in pods}), SHOWN), _named(_keys(pods))
            detail = (
                f"node {nodes} has both a device plugin and DRA, and the one that the job does not use serves {named}"
            )
            return _Obstacle(QuotaWaitCause.ANNOUNCED_TWICE, detail, _keys(pods))

        gone = self._remove(set(closing).__contains__)
        return gone and (lambda room: blame(gone(room)))

    def _is_borrower(self, one: Occupant) -> bool:
        """Whether the pod may be reclaimed, as far as its terms and the sum of its queue say."""
        if _is_of_others(one) or one.attributes.protection or one.attributes.is_in_quota:
            return False
        return self._is_above(self._table.charges.staying(one.job.queue), one.job.queue)

    def _without_former_terms(self) -> _Blame | None:
        tree, terms, staying = self._cluster.queues, self._cluster.jobs.remainder, self._table.charges.staying
        queues = {one for one in (GUEST_QUEUE, DEFAULT_QUEUE) if self._lacks_quota(one)}
        if tree.has_remainder:
            borrowing = {one for one in queues if self._is_above(staying(one), one)}
            gone = self._remove(lambda one: one.job.queue in borrowing and terms.ran_before(one.pod))
        else:
            gone = self._remove(lambda one: one.job.queue in queues and not _is_of_others(one))
        why = "from pods older than DRA_QUOTA_REMAINDER" if tree.has_remainder else "with DRA_QUOTA_REMAINDER off"

        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            detail = f"its room is held without a quota by {_named(_keys(pods))}, and cannot be reclaimed {why}"
            return _Obstacle(QuotaWaitCause.FORMER_TERMS, detail, _keys(pods))

        return gone and (lambda room: blame(gone(room)))

    def _without_recounted(self) -> _Blame | None:
        recounts, staying = self._cluster.charges.protection.recounts, self._table.charges.staying

        def is_spared(one: Occupant) -> bool:
            is_kept = one.attributes.protection is Protection.FROM_RECLAIM and recounts.spare(one.pod)
            return is_kept and self._is_above(staying(one.job.queue), one.job.queue)

        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            held = f"its room is held by {_named(_keys(pods))}"
            return _Obstacle(
                QuotaWaitCause.FORMER_TERMS,
                f"{held}, and cannot be reclaimed from pods older than DRA_GPU",
                _keys(pods),
            )

        gone = self._remove(is_spared) if recounts else None
        return gone and (lambda room: blame(gone(room)))

    def _without_protected(self) -> _Blame | None:
        charges, tree, jobs = self._table.charges, self._cluster.queues, self._cluster.jobs

        @cache
        def is_above(queue: str) -> bool:
            held = charges.staying if queue == GUEST_QUEUE else charges.non_preemptible
            return any(self._is_above(held(one), one) for one in tree.path(tree.leaf(queue)))

        def is_in_the_way(one: Occupant) -> bool:
            if _is_of_others(one):
                return False
            if one.attributes.protection in {Protection.MANAGER, Protection.INFRASTRUCTURE}:
                return True
            stays = one.attributes.protection or (one.job.is_guest and jobs.is_needed_guest(one.pod))
            return bool(stays) and is_above(one.job.queue)

        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            detail = f"{_named(_keys(pods))} may not be evicted, although protected pods exceed the quota"
            return _Obstacle(QuotaWaitCause.PROTECTED_ABOVE_QUOTA, detail, _keys(pods))

        gone = self._remove(is_in_the_way)
        return gone and (lambda room: blame(gone(room)))

    def _without_other_schedulers(self) -> _Blame | None:
        def blame(pods: Sequence[Occupant]) -> _Obstacle:
            others = in_short(sorted({one.job.admitted_by or one.pod.spec.scheduler_name for one in pods}), SHOWN)
            return _Obstacle(
                QuotaWaitCause.OTHER_SCHEDULER, f"its room is held by {_named(_keys(pods))} of {others}", _keys(pods)
            )

        gone = self._remove(_is_of_others)
        return gone and (lambda room: blame(gone(room)))

    def _when_empty(self) -> JobPlacement:
        """Return the job's place once enough nodes are empty, or its refusal once all are."""
        self._lifted.enter_context(self._cluster.limits.waived())
        self._occupants.refresh(self._now)
        on = sorted(self._occupants.on.items(), key=lambda one: (not any(each.size for each in one[1]), one[0]))
        left, count = [pods for _, pods in on], FIRST_EMPTIED
        while (found := self._placement()).refusal is not None and left:
            reasons = [one for one in found.refusal.reasons if one.nodes]
            if reasons and not self._pods[1:] and all(one.is_lasting for one in reasons):
                break
            self._evict([one for pods in left[:count] for one in pods if self._may_remove(one)])
            left, count = left[count:], 4 * count
        return found


def _why_no_claim(cluster: Cluster) -> str:
    """Return what limits a service's claim on the remaining nodes, as the end of a sentence."""
    missing = MissingNodes(cluster)
    if missing.guarded:
        return ", and too many nodes are missing at once to reclaim from other queues"
    limits = ", and other queues keep their part, their gangs and services, and pods that might not come back"
    return limits if missing.shortage() else ""


def _is_closed(node: Node) -> bool:
    return node.spec.unschedulable or any(one.key in UNAVAILABLE for one in node.spec.taints)


def _tolerating(pods: Sequence[Pod], keys: Iterable[str]) -> Sequence[Pod]:
    more = tuple(Toleration(key=key, operator="Exists") for key in keys)
    return [replace(pod, spec=replace(pod.spec, tolerations=pod.spec.tolerations + more)) for pod in pods]


def _is_of_others(one: Occupant) -> bool:
    return one.attributes.state is OccupantState.FOREIGN or bool(one.job.admitted_by)


def _nearest(holds: Sequence[Hold], room: _Room) -> Hold:
    return min(holds, key=lambda one: (one.node not in room.nodes, one.key))


def _behind_taints(nodes: Sequence[str]) -> str:
    return f"; node {in_short(nodes, SHOWN)} has room, but a taint that it does not tolerate" if nodes else ""


def _quotas_text(resource: str, quotas: int) -> str:
    unlimited = "an omitted or unlimited" if resource in NODE_RESOURCES else "an unlimited"
    return f"add up to {figure(resource, quotas)}" if quotas < INFINITE else f"include {unlimited} one"


def _too_much(parent: str, resource: str, quotas: int, bound: int) -> _Obstacle:
    total, has = _quotas_text(resource, quotas), figure(resource, bound)
    if parent == ROOT:
        return _Obstacle(
            QuotaWaitCause.QUOTAS_EXCEED_CLUSTER, f"the {resource} quotas {total}, but the cluster has {has}"
        )
    return _Obstacle(
        QuotaWaitCause.QUOTAS_EXCEED_PARENT, f"the {resource} quotas below {parent} {total}, but it has {has}"
    )
