"""The nodes that take pods of one class, best first, kept between pods and between cycles.

The first look at a pod class costs one evaluation per node. After that only nodes that changed are looked at again, so
a thousand equal pods cost a thousand evaluations more, not a thousand times the cluster.

What nodes said of a trial is taken back with it: a ranking notes what it forgets meanwhile in the journal.
"""

import heapq
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import final

import msgspec

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.basics.refusals import ClusterEvent, FoldedReason, Refusal, fold, wake_of
from dra_scheduling.fit.scoring.profiles import AS_THEY_ARE, Score, ScoreOrder
from dra_scheduling.state.change_log import ChangeLog, Everything, LogMark

SPARE_ENTRIES = 64
NO_JOURNAL = Journal()


@final
class Fit(msgspec.Struct, frozen=True, gc=False):
    """The node takes pods of the pod class."""

    score: Score


@final
class Refused(msgspec.Struct, frozen=True, gc=False):
    """The node cannot take pods of the pod class."""

    refusal: Refusal


class Unknown(msgspec.Struct, frozen=True, gc=False):
    """The search on this node ended before it knew; `is_postponed` if only because others had spent the budget."""

    refusal: Refusal
    is_postponed: bool = False


Verdict = Fit | Refused | Unknown
Evaluate = Callable[[str], Verdict | None]
"""Asks a node by name; None where there is no such node any more."""


def may_change(verdict: Verdict | None, change: ClusterEvent) -> bool:
    """Whether a node with this verdict could take the pod class after a change of these kinds."""
    return verdict is None or type(verdict) is Fit or bool(verdict.refusal.wake & change)


class Summary(msgspec.Struct, frozen=True):
    """Why no node takes the pod class: folded refusals, what could help, and whether a search ended without knowing."""

    folded: tuple[FoldedReason, ...]
    nodes: int
    wake: ClusterEvent
    is_unknown: bool


class OnlyNodes(msgspec.Struct, frozen=True):
    """The only nodes that are worth evaluating for a pod class, and the refusal of all others."""

    names: tuple[str, ...]
    refusal: Refusal


class _RefusalTally:
    """On how many nodes each refusal holds. Nodes that look the same share one object, so there are few."""

    __slots__ = ("_counts", "_distinct", "_left_out", "_verdicts", "unknown")

    def __init__(self, verdicts: Mapping[str, Refused | Unknown]) -> None:
        refusals = [verdict.refusal for verdict in verdicts.values()]
        self._verdicts = verdicts
        self._distinct = dict(zip(map(id, refusals), refusals, strict=True))
        self._counts: dict[int, int] = Counter(map(id, refusals))
        self._left_out: set[str] = set()
        self.unknown = list(map(type, verdicts.values())).count(Unknown)

    def take_out(self, node: str) -> bool:
        """Leave out a node whose verdict is about to change; return whether that is cheaper than counting anew."""
        if node not in self._left_out:
            self._left_out.add(node)
            self._add(node, -1)
        return len(self._left_out) <= len(self._verdicts)

    def counted(self) -> list[tuple[Refusal, int]]:
        """Return the refusals as they are now, each with its number of nodes."""
        while self._left_out:
            self._add(self._left_out.pop(), 1)
        return [(self._distinct[identity], nodes) for identity, nodes in self._counts.items()]

    def _add(self, node: str, step: int) -> None:
        if (verdict := self._verdicts.get(node)) is not None:
            identity = id(verdict.refusal)
            exchange(self._distinct, identity, verdict.refusal if add_count(self._counts, identity, step) else None)
            self.unknown += step * (type(verdict) is Unknown)


class Ranking:
    """The verdicts of all nodes on one pod class, with a heap of those that fit."""

    __slots__ = (
        "_changed",
        "_cursor",
        "_fits",
        "_heap",
        "_journal",
        "_node_count",
        "_only",
        "_order",
        "_postponed",
        "_refusals",
        "_summary",
        "_takes",
        "_tally",
        "_tried",
    )

    def __init__(self, order: ScoreOrder = AS_THEY_ARE, only: OnlyNodes | None = None) -> None:
        self._order = order
        self._only = only
        self._node_count = 0
        self._changed: set[str] | None = None
        self._cursor = -1
        self._takes = -1
        # What orders a node, its name, and the score that this was made from.
        self._heap: list[tuple[Score, str, Score]] = []
        self._fits: dict[str, Score] = {}
        self._refusals: dict[str, Refused | Unknown] = {}
        self._postponed: set[str] = set()
        self._summary: Summary | None = None
        self._tally: _RefusalTally | None = None
        self._journal = NO_JOURNAL
        self._tried: frozenset[str] | Everything = frozenset()

    def __len__(self) -> int:
        """The number of nodes whose verdicts are kept."""
        return len(self._fits) + len(self._refusals)

    @property
    def fits(self) -> Mapping[str, Score]:
        """The scores of the nodes that fit."""
        return self._fits

    @property
    def is_complete(self) -> bool:
        """Whether the next refresh will look only at nodes that have changed."""
        return not self._postponed

    def take_changed(self) -> set[str] | Everything:
        """Return the nodes whose verdicts may have changed since the last call. There is one caller: its index."""
        changed, self._changed = self._changed, set()
        return Everything.EVERYTHING if changed is None else changed

    def undecided(self) -> Iterator[str]:
        """Yield the nodes whose search ended without a result."""
        return (node for node, verdict in self._refusals.items() if type(verdict) is Unknown)

    def reasons_on(self, nodes: Iterable[str]) -> set[str]:
        """Return the reasons for which these nodes refuse the pod class."""
        return {self._refusals[node].refusal.reason for node in nodes if node in self._refusals}

    def refresh(self, nodes: Collection[str], changes: ChangeLog, evaluate: Evaluate) -> None:
        """Look again at nodes that changed since the last refresh or were deferred then; `nodes` are all there are."""
        if earlier := changes.before_trial(self._cursor):
            self._postponed.update(earlier)
            self._cursor += len(earlier)
        changed = changes.since(self._cursor)
        if self._only is not None:
            self._node_count, nodes = len(nodes), self._only.names
        self._heed_trial(changes)
        if changed is Everything.EVERYTHING:
            self._evaluate_all(nodes, changes, evaluate)
            return
        if self._journal.is_kept:
            self._journal.note(self._place_setter())
        self._cursor = changes.end
        for node in sorted(changed | self._postponed):
            self._reevaluate(node, evaluate)

    def best(self, changes: ChangeLog, evaluate: Evaluate) -> str | None:
        """Return the best node that still takes the pod class.

        A device that many nodes reach may have gone to another pod since they were judged: that can only turn a fit
        into a refusal, so it is enough to look again at the node on top.
        """
        if self._takes != changes.shared_takes:
            self._verify_top(changes, evaluate)
        self._settle_order()
        while self._heap:
            _, node, score = self._heap[0]
            if self._fits.get(node) == score:
                return node
            heapq.heappop(self._heap)
        return None

    def in_order(self, changes: ChangeLog, evaluate: Evaluate) -> Iterator[str]:
        """Yield the nodes that take the class, the best first; refreshed before, and nothing may change meanwhile."""
        self._settle_order()
        heap, verified, passed = self._heap.copy(), set[str](), set[str]()
        is_stale = self._takes != changes.shared_takes
        while heap:
            _, node, score = heapq.heappop(heap)
            if node in passed or self._fits.get(node) != score:
                continue
            if is_stale and node not in verified:
                verified.add(node)
                self.takes(node, changes, evaluate)
                found = self._fits.get(node)
                if found != score:
                    if found is not None:
                        heapq.heappush(heap, (self._order.key(found), node, found))
                    continue
            passed.add(node)
            yield node

    def takes(self, node: str, changes: ChangeLog, evaluate: Evaluate) -> bool:
        """Whether this node takes the pod class, be it the best or not; refreshed before, as for `best`."""
        if node in self._fits and self._takes != changes.shared_takes:
            self._heed_trial(changes)
            self._reevaluate(node, evaluate)
        return node in self._fits

    def may_be_changed(self, node: str, change: ClusterEvent) -> bool:
        """Whether a change of these kinds could make the node take the pod class; so it may where nothing is known."""
        if self._only is not None and node not in self._only.names:
            return False
        return may_change(self._refusals.get(node), change)

    def summary(self) -> Summary:
        """Return why no node takes the pod class; asked for only when `best` has none."""
        if self._summary is None:
            tally = self._tally = self._tally or _RefusalTally(self._refusals)
            counted, skipped = tally.counted(), self._node_count - len(self)
            if self._only is not None and skipped:
                counted.append((self._only.refusal, skipped))
            wake = ClusterEvent.NODE | wake_of(refusal for refusal, _ in counted)
            self._summary = Summary(fold((), counted), sum([nodes for _, nodes in counted]), wake, tally.unknown > 0)
        return self._summary

    def _evaluate_all(self, nodes: Iterable[str], changes: ChangeLog, evaluate: Evaluate) -> None:
        former, start = self._state_setter(), changes.start
        for score in self._fits.values():
            self._order.dropped(score)
        self._fits, self._refusals, self._postponed, self._heap = {}, {}, set(), []
        self._summary = self._tally = None
        self._cursor, self._takes = changes.end, changes.shared_takes
        self._changed = None
        if start is not None and self._journal.is_kept:
            tried = self._tried
            # What was not tried answers alike afterwards, so that a first look in a trial is not wasted.
            self._journal.note(former if tried is Everything.EVERYTHING else lambda: self._defer(tried, start))
        self._record(sorted(nodes), evaluate)
        self._build_heap()

    def _heed_trial(self, changes: ChangeLog) -> None:
        self._journal = changes.journal
        if self._journal.is_kept:
            self._tried = changes.tried

    def _state_setter(self) -> Callable[[], None]:
        fits, refusals, postponed, heap = self._fits, self._refusals, self._postponed, self._heap
        set_place = self._place_setter()

        def put_back() -> None:
            for score in self._fits.values():
                self._order.dropped(score)
            self._fits, self._refusals, self._postponed, self._heap = fits, refusals, postponed, heap
            for score in fits.values():
                self._order.noted(score)
            self._summary = self._tally = None
            self._changed = None
            set_place()

        return put_back

    def _place_setter(self) -> Callable[[], None]:
        cursor, takes = self._cursor, self._takes

        def put_back() -> None:
            self._cursor, self._takes = cursor, takes

        return put_back

    def _defer(self, tried: Iterable[str], start: LogMark) -> None:
        """Look at these again at the next refresh, and at what has changed since."""
        for node in tried:
            self._drop(node)
            self._postponed.add(node)
        self._summary = None
        self._cursor, self._takes = start.end, start.shared_takes

    def _verdict_setter(self, node: str) -> Callable[[], None]:
        score, refusal, is_postponed = self._fits.get(node), self._refusals.get(node), node in self._postponed

        def put_back() -> None:
            self._drop(node)
            self._summary = None
            if score is not None:
                self._fits[node] = score
                self._order.noted(score)
                self._push(score, node)
            if refusal is not None:
                self._refusals[node] = refusal
            if is_postponed:
                self._postponed.add(node)

        return put_back

    def _verify_top(self, changes: ChangeLog, evaluate: Evaluate) -> None:
        self._heed_trial(changes)
        if self._journal.is_kept:
            self._journal.note(self._place_setter())
        self._settle_order()
        while self._heap:
            _, node, score = self._heap[0]
            if self._fits.get(node) == score:
                self._reevaluate(node, evaluate)
                if self._fits.get(node) == score:
                    return
            else:
                heapq.heappop(self._heap)
        # Nothing on top is stale any more only once the heap is empty: then every refusal is up to date, too.
        self._takes = changes.shared_takes

    def _drop(self, node: str) -> None:
        if self._journal.is_kept and (self._tried is Everything.EVERYTHING or node in self._tried):
            self._journal.note(self._verdict_setter(node))
        if self._changed is not None:
            self._changed.add(node)
        score = self._fits.pop(node, None)
        if score is not None:
            self._order.dropped(score)
        if self._tally is not None and not self._tally.take_out(node):
            self._tally = None
        self._refusals.pop(node, None)
        self._postponed.discard(node)

    def _reevaluate(self, node: str, evaluate: Evaluate) -> None:
        self._drop(node)
        self._record((node,), evaluate)
        if node in self._fits:
            self._push(self._fits[node], node)

    def _record(self, nodes: Iterable[str], evaluate: Evaluate) -> None:
        """Evaluate nodes that have no verdict. `type` is used because a failing `isinstance` is slow on structs."""
        self._summary = None
        for node in nodes:
            verdict = evaluate(node)
            if type(verdict) is Fit:
                self._fits[node] = verdict.score
                if self._order is not AS_THEY_ARE:
                    self._order.noted(verdict.score)
            elif verdict is not None:
                self._refusals[node] = verdict
                if type(verdict) is Unknown and verdict.is_postponed:
                    self._postponed.add(node)

    def _push(self, score: Score, node: str) -> None:
        heap, entry = self._heap, (self._order.key(score), node, score)
        if heap and heap[0][1] == node and entry <= heap[0]:
            # Where pods are packed, the best node only gets better with each of them.
            heap[0] = entry
            return
        heapq.heappush(heap, entry)
        if len(heap) > 2 * len(self._fits) + SPARE_ENTRIES:
            self._build_heap()

    def _settle_order(self) -> None:
        """Order all nodes anew where the score of some depends on others, and these are others by now."""
        if self._order.is_unsettled(self._fits.values()):
            self._build_heap()

    def _build_heap(self) -> None:
        # Tiers need no key, and a call for each node is a measurable part of ranking a new class.
        key = None if self._order is AS_THEY_ARE else self._order.key
        self._heap = [(score if key is None else key(score), node, score) for node, score in self._fits.items()]
        heapq.heapify(self._heap)
