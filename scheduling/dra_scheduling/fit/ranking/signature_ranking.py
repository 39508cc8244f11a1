"""The best node for a pod among many classes of pods, or why there is none, without a look at most nodes.

A `Ranking` asks every changed node again for every class. Here the groups of nodes (`node_signatures`) that lack room
or devices are set aside as masks, and only the others are scored, once each. The answers are those of the `Ranking`,
which takes over wherever groups cannot tell.
"""

import heapq
from collections.abc import Iterator
from typing import cast

from dra_scheduling.allocation.allocator import survey
from dra_scheduling.allocation.claims.query import MAX_KEPT_ANSWERS, ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen, Exhausted, Impossible
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import ClusterEvent, Refusal, fold, wake_of
from dra_scheduling.devices.bits import members
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.ranking.node_ranking import SPARE_ENTRIES, Fit, Refused, Summary
from dra_scheduling.fit.ranking.node_signatures import SignatureGroup, SignatureIndex
from dra_scheduling.fit.ranking.signature_verdicts import GroupAnswers, GroupMask, GroupScores, RankedGroup
from dra_scheduling.fit.scoring.device_waste import BySource
from dra_scheduling.fit.scoring.profiles import Score

EASY_STEPS = 2_000
"""For one node. What harder searches find depends on the order in which nodes are asked, so a `Ranking` does those."""


class _UndecidedError(Exception):
    """Groups cannot tell for this class."""


def judge_by_signature(
    kinds: SignatureIndex, pod_class: PodClass, budget: SearchBudget
) -> tuple[str | Summary, int] | None:
    """Return the best node or why there is none, and the search steps; None if the class's `Ranking` has to say it."""
    local = pod_class.local or pod_class
    scores = local.by_signature
    if scores is None or pod_class.ranking is not local.ranking:
        return None
    kinds = kinds.apart if scores.is_by_node else kinds
    if not kinds.get_ready():
        return None
    try:
        ranking = SignatureRanking(kinds, local, scores, budget)
        return ranking.best() or ranking.summary(), ranking.steps
    except _UndecidedError:
        local.by_signature = None
        return None


class SignatureRanking:
    """The ranking of the groups for one pod. The rules word every refusal and give every score."""

    __slots__ = ("_budget", "_class", "_evaluator", "_index", "_needs", "_scores", "_special", "_steps")

    def __init__(self, kinds: SignatureIndex, pod_class: PodClass, scores: GroupScores, budget: SearchBudget) -> None:
        self._index, self._class, self._scores, self._steps = kinds, pod_class, scores, 0
        self._budget = SearchBudget(steps=budget.steps, each=min(budget.each, EASY_STEPS), is_late=budget.is_late)
        self._evaluator = Evaluator(pod_class, kinds.nodes, kinds.devices, self._budget)
        scores.has_judged = True
        needs = self._needs_by_offer()
        for need, _ in needs:
            if isinstance(need, ExtendedNeed) and not kinds.serves(scores, need.query):
                raise _UndecidedError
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
        index, scored = self._index, self._scores.scored
        index.refresh(scored)
        if self._special & ~scored.asked:
            self._evaluate(self._special & ~scored.asked)
        for need, among in self._needs:
            left = among & ~scored.asked
            scored.asked |= left
            for name, wanted in need.node.items():
                left = left and index.free(name).at_least(wanted, left)
            if left := left and self._passing(left):
                self._score(need, left)
        return self._top()

    def summary(self) -> Summary:
        """Return why no node takes the pod, after `best` has found none. Each group gives its first refusal."""
        index, scores = self._index, self._scores
        said = [*scores.scored.refusals.items()]
        for need, among in self._needs:
            passing = self._passing(among)
            left = passing | among & scores.late
            said += scores.filtered.refusals_among(among ^ left)
            for name, wanted in need.node.items():
                if short := left ^ index.free(name).at_least(wanted, left):
                    said += self._shortages(name, wanted, short)
                    left ^= short
            said += scores.filtered.refusals_among(left)
            if (left := left & passing) and need.query is not None:
                said += self._answers(need.query, left).refusals_among(left)
        wake = ClusterEvent.NODE | wake_of(refusal for refusal, _ in said)
        counted = [(refusal, index.sizes.total(mask)) for refusal, mask in said]
        return Summary(fold((), counted), len(index.nodes), wake, is_unknown=False)

    def _needs_by_offer(self) -> list[tuple[ExtendedNeed | Refusal, GroupMask]]:
        """Return what the pod needs of which groups: some may serve its extended resources themselves."""
        index, needs = self._index, self._class.needs
        index.update()
        if not needs.extended:
            return [(needs.requested, index.present)]
        return [(needs.on(offered, index.devices.classes), among) for offered, among in index.by_offered.items()]

    def _evaluate(self, among: GroupMask) -> None:
        """Put all rules to these groups."""
        scored = self._scores.scored
        scored.asked |= among
        ranked = []
        for slot in members(among):
            group = self._index.by_slot[slot]
            verdict = self._evaluator.evaluate(group.names[0])
            if type(verdict) is Fit:
                ranked.append((group, verdict.score))
            elif type(verdict) is Refused:
                scored.refuse(verdict.refusal, 1 << slot)
            else:
                raise _UndecidedError
        self._push(ranked)

    def _passing(self, among: GroupMask) -> GroupMask:
        """Return the groups that no filter refuses."""
        index, pod_class, filtered = self._index, self._class, self._scores.filtered
        checked = among if pod_class.plain_checks else among & index.guarded
        if not checked and not filtered.refused:
            return among
        index.refresh(filtered)
        self._scores.late &= filtered.refused
        left = checked & ~filtered.asked
        while left:
            group = index.by_slot[left.bit_length() - 1]
            state, alike = group.first(index.nodes), index.by_outside[group.outside] & left
            left ^= alike
            for rule, prepared in pod_class.checks if state.is_guarded else pod_class.plain_checks:
                if (refusal := rule.filter(prepared, state)) is not None:
                    filtered.refuse(refusal, alike)
                    self._scores.late |= alike if rule.follows_room else 0
                    break
        filtered.asked |= checked
        return among & ~filtered.refused

    def _answers(self, query: ClaimQuery, among: GroupMask) -> GroupAnswers:
        """Return what groups say to the claims, these included."""
        index = self._index
        answers = index.answers_to(query)
        refusing: dict[int, tuple[Refusal, GroupMask]] = {}
        for slot in members(among & ~answers.asked):
            group = index.by_slot[slot]
            answer = answers.by_sight.get(group.seen_by(query)) or self._search(query, answers, group)
            if type(answer) is Impossible:
                # By identity first, since hashing a refusal takes longer than all the rest.
                refusing[id(answer)] = answer.refusal, refusing.get(id(answer), (None, 0))[1] | 1 << slot
        for refusal, mask in refusing.values():
            answers.refuse(refusal, mask)
        answers.asked |= among
        return answers

    def _search(self, query: ClaimQuery, answers: GroupAnswers, group: SignatureGroup) -> Chosen | Impossible:
        index, budget = self._index, self._budget.after(self.steps)
        place, devices = group.first(index.nodes).place, index.devices
        found = survey(query, place, devices.pools, devices.ledger, budget.share, budget.is_late)
        self._steps += found.steps
        if isinstance(found, Exhausted):
            raise _UndecidedError
        if len(answers.by_sight) >= MAX_KEPT_ANSWERS:
            answers.by_sight, answers.takings = {}, {}
        answers.by_sight[group.seen_by(query)] = found
        return found

    def _score(self, need: ExtendedNeed, among: GroupMask) -> None:
        """Score those of the groups that have the devices; all of them have room and pass the filters."""
        index, waste, query, ranked = self._index, self._index.waste, need.query, []
        answers = None if query is None else self._answers(query, among)
        for slot in members(among if answers is None else among & ~answers.refused):
            group = index.by_slot[slot]
            state = group.first(index.nodes)
            if query is None or answers is None:
                chosen, takings = None, waste.takings(state, None, None)
            else:
                chosen, takings = answers.takings.get(group.seen_by(query)) or self._takings(query, answers, group)
            group.supply = group.supply or waste.supply(state)
            wasted = waste.given(state, need.node, group.supply, takings)
            joined = self._evaluator.joined(state, query, chosen)
            ranked.append((group, self._evaluator.score(state, need.node, chosen, wasted, joined)))
        self._push(ranked)

    def _takings(self, query: ClaimQuery, answers: GroupAnswers, group: SignatureGroup) -> tuple[Chosen, BySource]:
        index, seen = self._index, group.seen_by(query)
        chosen = cast("Chosen", answers.by_sight.get(seen) or self._search(query, answers, group))
        found = answers.takings[seen] = chosen, index.waste.takings(group.first(index.nodes), query, chosen)
        return found

    def _push(self, ranked: list[tuple[SignatureGroup, Score]]) -> None:
        if not ranked:
            return
        order, heaps = self._class.profile.order(), self._scores.heaps
        for group, score in ranked:
            entry = order.key(score), group.names[0], group.slot, group.stamp, score
            heapq.heappush(heaps.setdefault(order.relative(score), []), entry)
        if len(self._scores) > self._index.present.bit_count() + SPARE_ENTRIES + self._scores.kept:
            for heap in heaps.values():
                heap[:] = [entry for entry in heap if self._index.by_slot[entry[2]].stamp == entry[3]]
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
            group = self._index.by_slot[slot]
            if group.stamp != stamp:
                heapq.heappop(heap)
            elif group.names[0] != name:
                heapq.heapreplace(heap, (key, group.names[0], slot, stamp, score))
            else:
                return heap[0]
        return None

    def _shortages(self, name: str, wanted: int, short: GroupMask) -> Iterator[tuple[Refusal, GroupMask]]:
        """Yield the refusal of the nearest miss for all these groups, and of one that is large enough if empty."""
        index = self._index
        nearest = index.by_slot[index.free(name).largest(short)].first(index.nodes)
        yield self._refusal_of(nearest.place.name), short
        if nearest.allocatable.get(name, 0) < wanted:
            states = (index.by_slot[slot].first(index.nodes) for slot in members(short))
            large = next((state for state in states if state.allocatable.get(name, 0) >= wanted), None)
            if large is not None:
                yield self._refusal_of(large.place.name), 0

    def _refusal_of(self, node: str) -> Refusal:
        verdict = self._evaluator.evaluate(node)
        if type(verdict) is not Refused:
            raise _UndecidedError
        return verdict.refusal
