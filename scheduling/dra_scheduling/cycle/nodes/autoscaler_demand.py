"""Decides which refused pods ask cluster-autoscaler and Karpenter for a node.

Both buy nodes for every pod whose condition says `Unschedulable`, and neither knows of queues.

Pods that get no node take turns. Those with other requests, node selectors or priorities get the next turn before more
of the same kind do. A gang's turn lasts up to 20 minutes longer while it has triggered a scale-up, or its first nodes
are held. The missing members of a running gang ask in the place of others. After a restart the same pods go on asking,
and their turn begins anew.

Pods count with their expected charge. That is a guess for `firstAvailable`, and for partitions while no node has GPUs,
so the last job to ask may then exceed the limit.
"""

from collections import Counter, OrderedDict
from collections.abc import Container, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto
from math import inf

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.blocked.reasons import REASONS, BlockedNodes
from dra_scheduling.charges.demand import ChargeRange
from dra_scheduling.charges.queue_limits import OF_LIMITS
from dra_scheduling.charges.queue_sums import ChargeEntry, Payer, QueueSums, Stage
from dra_scheduling.cluster import Cluster
from dra_scheduling.inventory.foreign_launches import NOT_TRIGGERED, TRIGGERED
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.crds.holds import whole_amounts
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import UNSCHEDULABLE, Pod, claim_keys
from dra_scheduling.provisioning.gangs.autoscaled import LAUNCH_SECONDS
from dra_scheduling.provisioning.who_provisions import NOT_SCHEDULED
from dra_scheduling.state.assignments import Nominated, Refused, Waiting

OF_QUEUES = OF_LIMITS | {reason for reason, row in REASONS.items() if row.nodes is BlockedNodes.FORBIDDEN}
COUNTED_SECONDS = 900.0
"""The length of a turn. A pod that got no node in this time may never get one, and must let the others ask."""
_OVERTIME_SECONDS = 60.0
_PAUSE_PER_LINE = 0.002
"""Seconds between reviews, which keeps them to a small part of the time."""


def queue_reason(outcome: Refused) -> str:
    """Return the reason for which the pod's queue refuses it on any node, also on a new one; empty if it does not."""
    lasting = (one.reason for one in outcome.reasons if not (one.nodes or one.facts.lacks_remainder))
    return next(filter(OF_QUEUES.__contains__, lasting), "")


class _Rank(IntEnum):
    """Who gets room in a queue first."""

    NOMINATED = auto()
    """Its node is coming, so it counts whether there is room or not."""
    REPAIR = auto()
    """The rest of its gang runs, and is evicted unless a node is launched."""
    NEW = auto()
    SURPLUS = auto()
    """Beyond the minimum of a gang that has not started."""


@dataclass(eq=False)
class _Line:
    """Equivalent requests. If one has no room, none has, so the length of a backlog costs nothing."""

    key: Hashable
    rank: _Rank
    entry: ChargeEntry
    """A request needs room for the least, and then counts as expected."""
    since: float
    """When it began to wait, or its last turn began or ended."""
    asking: dict[_Request, None] = field(default_factory=dict)
    waiting: OrderedDict[_Request, None] = field(default_factory=OrderedDict)


@dataclass(eq=False)
class _Request:
    """Pods that ask together: what a gang lacks of its minimum, or one pod."""

    job: Job
    pods: Sequence[Pod]
    line: _Line
    overtime: float = 0.0


class AutoscalerDemand:
    """The pods that ask for nodes. With what their queues run they stay within the limits, and the rest take turns."""

    def __init__(self, cluster: Cluster, turn_seconds: float = COUNTED_SECONDS) -> None:
        self._cluster, self._turn_seconds = cluster, turn_seconds
        self._touched: set[ObjectKey] = set()
        self._changes: dict[str, bool] = {}
        self._now = self._next_review = -inf
        self._clear()
        cluster.placements.pod_watchers.append(self._touch)

    def _clear(self) -> None:
        self._requests: dict[ObjectKey, _Request] = {}
        self._minimums: dict[JobKey, _Request] = {}
        self._lines: dict[Hashable, _Line] = {}
        self._turns: dict[_Request, float] = {}
        """When the turn of each request ends that asks."""
        self._first_end = inf
        self._kept: dict[str, ChargeEntry] = {}
        """By queue, the room that is kept for a large request, which the turns of small ones would never leave."""
        self._sums, self._tree_revision = QueueSums(), -1

    def take_over(self, now: float) -> None:
        """Go on with the turns that the pods' conditions show, as a new leader must."""
        self._clear()
        self._refresh(now)

    def _add_shown(self) -> None:
        """Count the pods whose conditions ask, or wait for a turn, and which are not known as such."""
        unknown = [pod for pod in self._cluster.pending() if pod.key not in self._requests]
        unknown = [pod for pod in unknown if self._cluster.jobs.job_of(pod).marks_unschedulable]
        for reason in (UNSCHEDULABLE, NOT_SCHEDULED):
            self._add_refused(pod for pod in unknown if pod.scheduled_reason == reason)

    def beyond_limits(self, outcomes: Iterable[object], now: float, ignored: Container[str] = ()) -> frozenset[str]:
        """Return the UIDs of the refused pods for which their queue has no room beside those that ask already.

        The refused pods with the `ignored` UIDs would not ask anyway.
        """
        if not self._cluster.queues:
            return frozenset()
        self._refresh(now)
        refused, nominated, others = list[Pod](), list[Pod](), list[Pod]()
        for one in outcomes:
            if isinstance(one, Refused | Nominated | Waiting):
                may_ask = isinstance(one, Refused) and not (queue_reason(one) or one.pod.metadata.uid in ignored)
                (refused if may_ask else nominated if isinstance(one, Nominated) else others).append(one.pod)
        self._remove({pod.key for pod in (*others, *nominated)})
        for pod in filter(self._counts, nominated):
            self._add(self._cluster.jobs.job_of(pod), (pod,), _Rank.NOMINATED)
        self._add_refused(refused)
        self.review(now)
        known = (pod for pod in refused if pod.key in self._requests)
        return frozenset(pod.metadata.uid for pod in known if self._requests[pod.key] not in self._turns)

    def review(self, now: float) -> float:
        """End and begin turns, by the time and the queues' room. Return when to call again if nothing changes."""
        if not self._lines and self._tree_revision == self._cluster.queues.revision:
            return inf
        if now < self._next_review:
            return self._next_review
        self._refresh(now)
        while self._kept:
            self._sums.replace(self._kept.popitem()[1], None)
        if self._first_end <= now:
            for request in [one for one, end in self._turns.items() if end <= now]:
                self._end_turn(request)
            self._first_end = min(self._turns.values(), default=inf)
        lines = sorted(self._lines.values(), key=lambda line: (line.rank, line.since))
        # Again for the surplus of a gang whose minimum has just lost its turn.
        for line in (*reversed(lines), *(one for one in lines if one.rank is _Rank.SURPLUS)):
            self._trim(line)
        for line in lines:
            self._fill(line)
        self._next_review = now + _PAUSE_PER_LINE * len(lines)
        return self._first_end

    def take_changes(self) -> dict[str, bool]:
        """Return by UID whether a pod asks now, for those where that may have changed since the last call."""
        changes, self._changes = self._changes, {}
        return changes

    def _end_turn(self, request: _Request) -> None:
        if request.job.is_gang and request.overtime < LAUNCH_SECONDS and self._has_nodes_coming(request):
            request.overtime += _OVERTIME_SECONDS
            self._turns[request] = self._now + _OVERTIME_SECONDS
        else:
            self._stop(request)
            request.line.since, request.overtime = self._now, 0.0

    def _has_nodes_coming(self, request: _Request) -> bool:
        """Whether it would lose nodes with its turn. The next gang would fit them, and so get no Event and no hold."""
        last_time = self._cluster.inventory.foreign.last_time
        is_triggered = any(last_time(pod, TRIGGERED) > last_time(pod, NOT_TRIGGERED) for pod in request.pods)
        return is_triggered or any(one.is_whole_node for one in self._cluster.holds.held_for(request.job.key))

    def _trim(self, line: _Line) -> None:
        """Stop the newest requests for which there is no room any more."""
        while line.asking:
            request = next(reversed(line.asking))
            # Mostly there is room even if it counts twice, and changing the sums costs more than asking.
            if self._may_ask(request, self._sums):
                return
            self._sums.replace(line.entry, None)
            may_stay = self._may_ask(request, self._sums)
            self._sums.replace(None, line.entry)
            if may_stay:
                return
            self._stop(request)
            line.waiting.move_to_end(request, last=False)

    def _fill(self, line: _Line) -> None:
        while line.waiting and self._may_ask(first := next(iter(line.waiting)), self._sums):
            self._start(first)
        queue, is_overdue = line.entry.payer.queue, line.since + self._turn_seconds <= self._now
        if line.waiting and is_overdue and queue not in self._kept and self._may_ask(first, QueueSums()):
            self._kept[queue] = line.entry
            self._sums.replace(None, line.entry)

    def _may_ask(self, request: _Request, besides: QueueSums) -> bool:
        line, minimum = request.line, self._minimums.get(request.job.key)
        if line.rank is _Rank.SURPLUS and minimum is not None and minimum not in self._turns:
            return False
        has_room = self._cluster.limits.has_room
        return line.rank is _Rank.NOMINATED or has_room(
            request.pods[0], line.entry.demand.least, besides, on_new_nodes=True
        )

    def _start(self, request: _Request, end: float | None = None) -> None:
        line = request.line
        line.asking[request], line.since = line.waiting.pop(request), self._now
        self._turns[request] = end = end or self._now + self._turn_seconds
        self._first_end = min(self._first_end, end)
        self._sums.replace(None, line.entry)
        self._note(request)

    def _stop(self, request: _Request) -> None:
        request.line.waiting[request] = request.line.asking.pop(request)
        del self._turns[request]
        self._sums.replace(request.line.entry, None)
        self._note(request)

    def _note(self, request: _Request) -> None:
        self._changes |= dict.fromkeys((pod.metadata.uid for pod in request.pods), request in self._turns)

    def _add_refused(self, refused: Iterable[Pod]) -> None:
        job_of = self._cluster.jobs.job_of
        counted = (pod for pod in refused if pod.key in self._requests or self._counts(pod))
        for pods in grouped_by(counted, lambda pod: job_of(pod).key).values():
            job = job_of(pods[0])
            counts = self._cluster.jobs.counts(job) if job.is_gang else Counter[str]()
            lacking = job.root.lacking(counts) if job.is_gang else 0
            if lacking:
                rank = _Rank.REPAIR if counts.total() else _Rank.NEW
                self._minimums[job.key] = self._add(job, pods[:lacking], rank)
            for pod in pods[lacking:]:
                self._add(job, (pod,), _Rank.SURPLUS if lacking else _Rank.NEW)

    def _add(self, job: Job, pods: Sequence[Pod], rank: _Rank, end: float | None = None) -> _Request:
        """Return the request of these pods. If one of them asks already, its turn goes on."""
        line, keys = self._line_for(job, pods, rank), {pod.key for pod in pods}
        known = self._requests.get(pods[0].key)
        if known is not None and known.line.key == line.key and keys == {pod.key for pod in known.pods}:
            return known
        end = self._remove(keys) or end
        line = self._lines.setdefault(line.key, line)
        request, is_first = _Request(job, pods, line), not line.waiting
        self._requests |= dict.fromkeys(keys, request)
        line.waiting[request] = None
        if is_first:
            line.since = self._now
        self._note(request)
        if is_first and self._may_ask(request, self._sums) and rank > _Rank.NOMINATED:
            self._start(request, end)
        elif end or rank < _Rank.NEW:
            # The review finds out who has to give way.
            self._start(request, end)
            self._next_review = -inf
        return request

    def _line_for(self, job: Job, pods: Sequence[Pod], rank: _Rank) -> _Line:
        charges, paid = self._cluster.charges, Counter[str]()
        expected, least = Counter(charges.demand(pods)), Counter(charges.least_demand(pods))
        if least != expected and not self._may_cost_less(pods, expected - least):
            least = expected
        for hold in self._cluster.holds.held_for(job.key) if rank is _Rank.REPAIR else ():
            # The queue pays for the places of lost members already.
            paid += Counter(whole_amounts(hold.charge.amounts) if hold.charge else {})
        demand = ChargeRange(dict(least - paid), dict(expected - paid))
        payer = Payer(job.queue, Stage.PLACED, charges.is_preemptible(pods[0], job))
        selector = pods[0].spec.node_selector
        gang = job.key if rank is _Rank.SURPLUS else None
        # Other machines may be on sale, so a pod that selects them does not wait for a whole backlog.
        key = (
            rank,
            payer,
            job.priority,
            gang,
            *(frozenset(one.items()) for one in (demand.least, demand.expected, selector)),
        )
        return _Line(key, rank, ChargeEntry(payer, demand), self._now)

    def _may_cost_less(self, pods: Sequence[Pod], resources: Iterable[str]) -> bool:
        """Whether the expected charge is a guess: a claim has alternatives, or no device shows what one counts."""
        claims = filter(None, (self._cluster.claims.get(key) for pod in pods for key in claim_keys(pod).values()))
        has_alternatives = any(one.first_available for claim in claims for one in claim.spec.devices.requests)
        return has_alternatives or not all(map(self._cluster.charges.has_devices, resources))

    def _remove(self, keys: set[ObjectKey]) -> float | None:
        """Take pods out of their requests, and return when the first of their turns would have ended."""
        ends = []
        for request in dict.fromkeys(filter(None, map(self._requests.get, sorted(keys)))):
            job, line, end = request.job, request.line, self._turns.get(request)
            if end is not None:
                ends.append(end)
                self._stop(request)
            del line.waiting[request]
            if not (line.waiting or line.asking):
                del self._lines[line.key]
            for pod in request.pods:
                del self._requests[pod.key]
                self._changes.pop(pod.metadata.uid, None)
            if self._minimums.get(job.key) is request:
                del self._minimums[job.key]
            if rest := [pod for pod in request.pods if pod.key not in keys]:
                self._minimums[job.key] = self._add(job, rest, line.rank, end)
        return min(ends, default=None)

    def _counts(self, pod: Pod) -> bool:
        return self._cluster.limits.has_ceiling(pod) and self._waits(pod)

    def _waits(self, pod: Pod) -> bool:
        cluster, now = self._cluster, self._cluster.pod(pod.key)
        if now is None or now.metadata.uid != pod.metadata.uid:
            return False
        return cluster.is_pending(now) and cluster.placements.commitment_of(pod.key) is None

    def _touch(self, key: ObjectKey) -> None:
        if key in self._requests:
            self._touched.add(key)

    def _refresh(self, now: float) -> None:
        queues, self._now = self._cluster.queues, now
        touched, self._touched = self._touched, set()
        pods = (pod for one in set(filter(None, map(self._requests.get, touched))) for pod in one.pods)
        self._remove({pod.key for pod in pods if pod.key in touched and not self._waits(pod)})
        if self._tree_revision != queues.revision:
            self._tree_revision = queues.revision
            self._sums.set_paths(queues.attached)
            if queues:
                # A queue may have got its first limit.
                self._add_shown()
