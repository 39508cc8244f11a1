"""The best node for a pod among many classes of pods, or why there is none, without a look at most nodes.

A `Ranking` asks every changed node again for every class. Here the kinds of nodes (`node_signatures`) that lack room or
devices are set aside as masks, and only the others are scored, once each. The answers are those of the `Ranking`,
which takes over wherever kinds cannot tell.
"""

import heapq
from collections.abc import Iterator
from typing import cast

from dra_scheduling.allocation.allocator import survey
from dra_scheduling.allocation.claims.query import MAX_KEPT_ANSWERS, ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen, Exhausted, Impossible
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.reasons import ClusterEvent, Refusal, fold
from dra_scheduling.devices.bits import members
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.ranking.node_ranking import SPARE_ENTRIES, Fit, Refused, Summary
from dra_scheduling.fit.ranking.node_signatures import SignatureGroup, SignatureIndex
from dra_scheduling.fit.ranking.signature_verdicts import GroupAnswers, GroupMask, GroupScores, RankedGroup
from dra_scheduling.fit.rules import first_refusal
from dra_scheduling.fit.scoring.device_waste import BySource
from dra_scheduling.fit.scoring.profiles import Score

EASY_STEPS = 2_000
"""For one node. What harder searches find depends on the order in which nodes are asked, so a `Ranking` does those."""


class _UndecidedError(Exception):
    """Kinds cannot tell for this class."""


def judge_by_signature(
    kinds: SignatureIndex, pod_class: PodClass, budget: SearchBudget
) -> tuple[str | Summary, int] | None:
    """Return the best node or why there is none, and the search steps; None if the class's `Ranking` has to say it."""
    local = pod_class.local or pod_class
    scores = local.by_kinds
    if scores is None or pod_class.ranking is not local.ranking:
        return None
    kinds = kinds.apart if scores.is_by_node else kinds
    if not kinds.get_ready():
        return None
    try:
        ranking = SignatureRanking(kinds, local, scores, budget)
        return ranking.best() or ranking.summary(), ranking.steps
    except _UndecidedError:
        local.by_kinds = None
        return None


class SignatureRanking:
    """Judges the kinds for one pod. The rules word every refusal and give every score."""

    __slots__ = ("_budget", "_class", "_evaluator", "_kinds", "_needs", "_scores", "_special", "_steps")

    def __init__(self, kinds: SignatureIndex, pod_class: PodClass, scores: GroupScores, budget: SearchBudget) -> None:
        self._kinds, self._class, self._scores, self._steps = kinds, pod_class, scores, 0
        self._budget = SearchBudget(steps=budget.steps, each=min(budget.each, EASY_STEPS), is_late=budget.is_late)
        self._evaluator = Evaluator(pod_class, kinds.nodes, kinds.devices, self._budget)
        scores.is_ahead = True
        needs = self._needs_by_offer()
        for need, _ in needs:
            if isinstance(need, ExtendedNeed) and (query := need.query) not in scores.told_apart:
                if (query and not query.is_plain) or not kinds.tell_apart(
                    scores.labels, query.all_criteria if query else ()
                ):
                    raise _UndecidedError
                scores.told_apart += (query,)
        if kinds.is_behind:
            needs = self._needs_by_offer()
        self._needs = [(need, among & ~kinds.special) for need, among in needs if isinstance(need, ExtendedNeed)]
        self._special = kinds.present ^ sum(among for _, among in self._needs)

    @property
    def steps(self) -> int:
        """The search steps so far."""
        return self._steps + self._evaluator.steps

    def best(self) -> str | None:
        """Return the best node that takes the pod."""
        kinds, scored = self._kinds, self._scores.scored
        kinds.refresh(scored)
        if self._special & ~scored.asked:
            self._evaluate(self._special & ~scored.asked)
        for need, among in self._needs:
            left = among & ~scored.asked
            scored.asked |= left
            for name, wanted in need.node.items():
                left = left and kinds.free(name).at_least(wanted, left)
            if left := left and self._passing(left):
                self._score(need, left)
        return self._top()

    def summary(self) -> Summary:
        """Return why no node takes the pod, after `best` has found none. Each kind gives its first refusal."""
        kinds, scores = self._kinds, self._scores
        said = [*scores.scored.refusals.items()]
        for need, among in self._needs:
            left = self._passing(among)
            said += [(refusal, mask & among) for refusal, mask in scores.filtered.refusals.items() if mask & among]
            for name, wanted in need.node.items():
                if short := left ^ kinds.free(name).at_least(wanted, left):
                    said += self._shortages(name, wanted, short)
                    left ^= short
            if left and need.query is not None:
                refusals = self._answers(need.query, left).refusals
                said += [(refusal, mask & left) for refusal, mask in refusals.items() if mask & left]
        wake = ClusterEvent.NODE
        for each in {refusal.wake for refusal, _ in said}:
            wake |= each
        counted = [(refusal, kinds.sizes.total(mask)) for refusal, mask in said]
        return Summary(fold((), counted), len(kinds.nodes), wake, is_unknown=False)

    def _needs_by_offer(self) -> list[tuple[ExtendedNeed | Refusal, GroupMask]]:
        """Return what the pod needs of which kinds: some may serve its extended resources themselves."""
        kinds, needs = self._kinds, self._class.needs
        kinds.update()
        if not needs.extended:
            return [(needs.requested, kinds.present)]
        return [(needs.on(offered, kinds.devices.classes), among) for offered, among in kinds.by_offered.items()]

    def _evaluate(self, among: GroupMask) -> None:
        """Put all rules to these kinds."""
        scored = self._scores.scored
        scored.asked |= among
        ranked = []
        for slot in members(among):
            kind = self._kinds.by_slot[slot]
            verdict = self._evaluator.evaluate(kind.names[0])
            if type(verdict) is Fit:
                ranked.append((kind, verdict.score))
            elif type(verdict) is Refused:
                scored.refuse(verdict.refusal, 1 << slot)
            else:
                raise _UndecidedError
        self._push(ranked)

    def _passing(self, among: GroupMask) -> GroupMask:
        """Return the kinds that no filter refuses."""
        kinds, pod_class, filtered = self._kinds, self._class, self._scores.filtered
        doubtful = among if pod_class.plain_checks else among & kinds.guarded
        if not doubtful and not filtered.refused:
            return among
        kinds.refresh(filtered)
        for slot in members(doubtful & ~filtered.asked):
            state = kinds.by_slot[slot].first(kinds.nodes)
            refusal = first_refusal(pod_class.checks if state.is_guarded else pod_class.plain_checks, state)
            if refusal is not None:
                filtered.refuse(refusal, 1 << slot)
        filtered.asked |= doubtful
        return among & ~filtered.refused

    def _answers(self, query: ClaimQuery, among: GroupMask) -> GroupAnswers:
        """Return what kinds say to the claims, these included."""
        kinds = self._kinds
        answers = kinds.answers_to(query)
        refusing: dict[int, tuple[Refusal, GroupMask]] = {}
        for slot in members(among & ~answers.asked):
            kind = kinds.by_slot[slot]
            answer = answers.by_sight.get(kind.seen_by(query)) or self._search(query, answers, kind)
            if type(answer) is Impossible:
                # By identity first, since hashing a refusal takes longer than all the rest.
                refusing[id(answer)] = answer.refusal, refusing.get(id(answer), (None, 0))[1] | 1 << slot
        for refusal, mask in refusing.values():
            answers.refuse(refusal, mask)
        answers.asked |= among
        return answers

    def _search(self, query: ClaimQuery, answers: GroupAnswers, kind: SignatureGroup) -> Chosen | Impossible:
        place, devices, budget = (
            kind.first(self._kinds.nodes).place,
            self._kinds.devices,
            self._budget.after(self.steps),
        )
        found = survey(query, place, devices.pools, devices.ledger, budget.share, budget.is_late)
        self._steps += found.steps
        if isinstance(found, Exhausted):
            raise _UndecidedError
        if len(answers.by_sight) >= MAX_KEPT_ANSWERS:
            answers.by_sight, answers.takings = {}, {}
        answers.by_sight[kind.seen_by(query)] = found
        return found

    def _score(self, need: ExtendedNeed, among: GroupMask) -> None:
        """Score those of the kinds that have the devices; all of them have room and pass the filters."""
        kinds, waste, query, ranked = self._kinds, self._kinds.waste, need.query, []
        answers = None if query is None else self._answers(query, among)
        for slot in members(among if answers is None else among & ~answers.refused):
            kind = kinds.by_slot[slot]
            state = kind.first(kinds.nodes)
            if query is None or answers is None:
                chosen, takings = None, waste.takings(state, None, None)
            else:
                chosen, takings = answers.takings.get(kind.seen_by(query)) or self._takings(query, answers, kind)
            kind.supply = kind.supply or waste.supply(state)
            wasted = waste.given(state, need.node, kind.supply, takings)
            joined = self._evaluator.joined(state, query, chosen)
            ranked.append((kind, self._evaluator.score(state, need.node, chosen, wasted, joined)))
        self._push(ranked)

    def _takings(self, query: ClaimQuery, answers: GroupAnswers, kind: SignatureGroup) -> tuple[Chosen, BySource]:
        sight = kind.seen_by(query)
        chosen = cast("Chosen", answers.by_sight.get(sight) or self._search(query, answers, kind))
        found = answers.takings[sight] = chosen, self._kinds.waste.takings(kind.first(self._kinds.nodes), query, chosen)
        return found

    def _push(self, ranked: list[tuple[SignatureGroup, Score]]) -> None:
        if not ranked:
            return
        order, heaps = self._class.profile.order(), self._scores.heaps
        for kind, score in ranked:
            entry = order.key(score), kind.names[0], kind.slot, kind.stamp, score
            heapq.heappush(heaps.setdefault(order.relative(score), []), entry)
        if len(self._scores) > self._kinds.present.bit_count() + SPARE_ENTRIES + self._scores.kept:
            for heap in heaps.values():
                heap[:] = [entry for entry in heap if self._kinds.by_slot[entry[2]].stamp == entry[3]]
                heapq.heapify(heap)
            self._scores.kept = len(self._scores)

    def _top(self) -> str | None:
        tops = list(filter(None, map(self._valid_top, self._scores.heaps.values())))
        if len(tops) <= 1:
            return tops[0][1] if tops else None
        order = self._class.profile.order()
        for top in tops:
            order.noted(top[-1])
        return min((order.key(top[-1]), top[1]) for top in tops)[1]

    def _valid_top(self, heap: list[RankedGroup]) -> RankedGroup | None:
        while heap:
            key, name, slot, stamp, score = heap[0]
            kind = self._kinds.by_slot[slot]
            if kind.stamp != stamp:
                heapq.heappop(heap)
            elif kind.names[0] != name:
                heapq.heapreplace(heap, (key, kind.names[0], slot, stamp, score))
            else:
                return heap[0]
        return None

    def _shortages(self, name: str, wanted: int, short: GroupMask) -> Iterator[tuple[Refusal, GroupMask]]:
        """Yield the refusal of the nearest miss for all these kinds, and of one that would be large enough if empty."""
        kinds = self._kinds
        nearest = kinds.by_slot[kinds.free(name).largest(short)].first(kinds.nodes)
        yield self._refusal_of(nearest.place.name), short
        if nearest.allocatable.get(name, 0) < wanted:
            states = (kinds.by_slot[slot].first(kinds.nodes) for slot in members(short))
            large = next((state for state in states if state.allocatable.get(name, 0) >= wanted), None)
            if large is not None:
                yield self._refusal_of(large.place.name), 0

    def _refusal_of(self, node: str) -> Refusal:
        verdict = self._evaluator.evaluate(node)
        if type(verdict) is not Refused:
            raise _UndecidedError
        return verdict.refusal
