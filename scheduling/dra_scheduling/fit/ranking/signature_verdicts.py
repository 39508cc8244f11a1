"""The verdicts of groups of nodes on a class of pods, or on its claims. Each is valid until its group is restamped."""

from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from typing import Any

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen, Impossible
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.fit.plugins.image_locality import ImageLocality
from dra_scheduling.fit.rule import Rule, Wanted
from dra_scheduling.fit.rules import RULES, Rulebook
from dra_scheduling.fit.scoring.device_waste import BySource
from dra_scheduling.fit.scoring.profiles import Score

BY_SIGNATURE = frozenset(type(rule) for rule in RULES if rule.holds_for_group)
GroupMask = int
"""A set of groups of nodes, a bit for each."""
RankedGroup = tuple[Score, str, int, int, Score]
"""What orders a group, its first node, its slot, its stamp, its score. The garbage collector skips plain tuples."""


@dataclass(slots=True, eq=False)
class GroupVerdicts:
    """The groups that were `asked` one question up to `stamp`, and their refusals."""

    stamp: int = 0
    asked: GroupMask = 0
    refused: GroupMask = 0
    refusals: dict[Refusal, GroupMask] = field(default_factory=dict)

    def keep_only(self, valid: GroupMask, stamp: int) -> None:
        """Forget what all other groups have said."""
        self.asked, self.stamp = valid, stamp
        if self.refused & ~valid:
            self.refused &= valid
            self.refusals = {refusal: left for refusal, mask in self.refusals.items() if (left := mask & valid)}

    def refusals_among(self, among: GroupMask) -> list[tuple[Refusal, GroupMask]]:
        """Return the refusals of these groups, each with those that gave it."""
        return [(refusal, mask & among) for refusal, mask in self.refusals.items() if mask & among]

    def refuse(self, refusal: Refusal, kinds: GroupMask) -> None:
        """Take note that these groups gave this refusal."""
        self.refused |= kinds
        self.refusals[refusal] = self.refusals.get(refusal, 0) | kinds


@dataclass(slots=True, eq=False)
class GroupAnswers(GroupVerdicts):
    """Whether groups have devices for some claims. `by_sight` has the answers by what a search would see."""

    by_sight: dict[Hashable, Chosen | Impossible] = field(default_factory=dict)
    takings: dict[Hashable, tuple[Chosen, BySource]] = field(default_factory=dict)
    """By sight, the devices that were found, and what `DeviceWaste` makes of them."""


class GroupScores:
    """The verdicts of one class: of its filters, and of its scores. Its rules read the `labels` of nodes."""

    __slots__ = ("filtered", "has_judged", "heaps", "is_by_node", "kept", "labels", "late", "scored", "told_apart")

    def __init__(self, labels: frozenset[str], *, is_by_node: bool) -> None:
        self.labels = labels
        self.is_by_node = is_by_node
        """Whether nodes of one group may have different scores."""
        self.told_apart: tuple[ClaimQuery | None, ...] = ()
        """The claims with which groups differ in all that the class reads."""
        self.has_judged = False
        """Whether groups have judged the class at all, so that its `Ranking` may be behind."""
        self.filtered, self.scored = GroupVerdicts(), GroupVerdicts()
        self.late: GroupMask = 0
        """Those of the refused groups whose filter `follows_room`."""
        self.heaps: dict[Score, list[RankedGroup]] = {}
        """By the terms that get normalized, as `OrderedNodes.groups`. Outdated entries go once they are on top."""
        self.kept = 0
        """How many entries were left when the heaps were last cleared of outdated ones."""

    def __len__(self) -> int:
        return sum(map(len, self.heaps.values()))


def group_scores(wanted: Wanted, rulebook: Rulebook, applying: Iterable[Rule[Any]]) -> GroupScores | None:
    """Return empty verdicts for a class to which these rules apply; None if groups cannot judge it."""
    if rulebook.rules != RULES:
        return None
    pod, rules, labels = wanted.pod, {type(rule): rule for rule in applying}, set[str]()
    for rule in rules.values():
        if (read := rule.group_labels(wanted, rulebook.view)) is None:
            return None
        labels.update(read)
    affinity = pod.spec.affinity.node_affinity
    required = affinity.required_during_scheduling_ignored_during_execution
    terms = [one.preference for one in affinity.preferred_during_scheduling_ignored_during_execution]
    terms += required.node_selector_terms if required is not None else ()
    labels.update(pod.spec.node_selector, (one.key for term in terms for one in term.match_expressions))
    if HOSTNAME_LABEL in labels or any(term.match_fields for term in terms):
        return None
    return GroupScores(frozenset(labels), is_by_node=ImageLocality in rules)
