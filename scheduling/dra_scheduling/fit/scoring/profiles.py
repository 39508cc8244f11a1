"""Which of the nodes that take a pod is the best: a profile puts terms in order, or adds them up by weights.

With tiers the first term decides, the next one where that is equal, and so on. With weights every term gives 0 to 100,
which is multiplied and summed, as kube-scheduler does; a term that is normalized is brought to that range over all
nodes that take the pod, so that the score of one node depends on the others. Nodes of the same score go by name.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple, Protocol

import msgspec
from msgspec.structs import replace

from dra_scheduling.basics.scoring import DEVICE_WASTE, StorageFit, scoring_named
from dra_scheduling.fit.scoring import terms
from dra_scheduling.fit.scoring.terms import MOST, FeasibleNode, Term

Score = tuple[int, ...]
"""What the terms of a profile say of a node, one number a term."""
DomainPoints = tuple[int, int]
"""The weighted scores of rules across nodes: from the terms of pods, and from the cluster's default constraints."""


class Normalization(NamedTuple):
    """How a count becomes 0 to 100: 100 for the most over all nodes, or where less is better for none."""

    is_reversed: bool = False

    def of(self, count: int, most: int) -> int:
        """Return the score of a count where `most` is the highest over all nodes."""
        share = count * MOST // most if most else 0
        return MOST - share if self.is_reversed else share


class RuleScore(msgspec.Struct, frozen=True, kw_only=True):
    """A score that a rule adds to every profile: a count of 0 or more, where more is better unless it is reversed.

    The count is kept until the node changes. Tiers ignore `weight`.
    """

    count: Term
    weight: int
    normalization: Normalization | None = Normalization()
    is_default: bool = False
    """Whether pods get it without stating a preference. In tiers, it then counts less than the packing of devices."""
    precedes_packing: bool = False
    """Whether, in tiers, it comes just before the packing of devices, as what the pod is charged does."""
    is_first: bool = False
    """Whether it comes before all other tiers."""
    precedes_spread: bool = False
    """Whether it follows the waste of devices, with the default spread right behind it. Weights leave it out."""

    def as_tier(self) -> Term:
        """Return the count as a term whose smallest value is the best."""
        count = self.count
        return count if self.normalization is not None and self.normalization.is_reversed else lambda node: -count(node)


class ScoreOrder(Protocol):
    """Puts the scores of the nodes that take pods of one class in order, as nodes come and go."""

    def key(self, score: Score) -> Score:
        """Return what orders a node of this score, the smallest first, as long as nothing is `unsettled`."""

    def relative(self, score: Score) -> Score:
        """Return the terms of the score whose worth depends on the other nodes."""

    def is_no_worse(self, score: Score, before: Score) -> bool:
        """Whether a node that changes to this score falls behind none, whatever other nodes there are."""

    def noted(self, score: Score) -> None:
        """Take note of a node of this score."""

    def dropped(self, score: Score) -> None:
        """Take note that there is one node less of this score."""

    def is_unsettled(self, scores: Iterable[Score]) -> bool:
        """Whether keys are other ones by now; `scores` are those of all nodes, read only where that may be."""


class Profile(Protocol):
    """What makes a node better than another one for a pod."""

    @property
    def name(self) -> str:
        """What people call it."""

    @property
    def storage_fit(self) -> StorageFit:
        """Which storage scores best."""

    @property
    def weights(self) -> Mapping[str, int]:
        """The weights that the user has set, by rule; 0 switches a score off. `with_scores` applies them."""

    def score(self, node: FeasibleNode) -> Score:
        """Return what is kept of a node, whatever other nodes there are."""

    def order(self) -> ScoreOrder:
        """Return a new order for the nodes of one class of pods."""

    def with_scores(self, scores: Mapping[str, RuleScore]) -> Profile:
        """Return the profile with the scores of rules added, given by rule name in the order of the rulebook."""

    def with_points(self, key: Score, points: DomainPoints) -> Score:
        """Return what orders a node, given its key in `order` and the points of its domains."""


class _AsTheyAre:
    """The order of scores that are compared number by number."""

    __slots__ = ()

    def key(self, score: Score) -> Score:
        return score

    def relative(self, score: Score) -> Score:  # noqa: ARG002  nothing depends on other nodes
        return ()

    def is_no_worse(self, score: Score, before: Score) -> bool:
        return score <= before

    def noted(self, score: Score) -> None:
        pass

    def dropped(self, score: Score) -> None:
        pass

    def is_unsettled(self, scores: Iterable[Score]) -> bool:  # noqa: ARG002  nothing depends on other nodes
        return False


AS_THEY_ARE: ScoreOrder = _AsTheyAre()


class Tiers(msgspec.Struct, frozen=True):
    """Terms of which an earlier one always outweighs the later ones; the smallest is the best."""

    name: str
    terms: Mapping[str, Term]
    before_rules: int = 0
    """How many of the terms outweigh the scores of rules."""
    after_defaults: int = 0
    """How many of the terms count less than the cluster's default spread."""
    weights: Mapping[str, int] = {}
    storage_fit: StorageFit = StorageFit.EMPTIEST

    def with_scores(self, scores: Mapping[str, RuleScore]) -> Tiers:
        """Return the profile with one more tier for each score."""
        spread = [(name, score.as_tier()) for name, score in scores.items() if score.precedes_spread]
        scores = {name: score for name, score in scores.items() if not score.precedes_spread}
        own = [
            (name, score.as_tier())
            for name, score in scores.items()
            if not (score.is_default or score.precedes_packing)
        ]
        defaults = [(name, score.as_tier()) for name, score in scores.items() if score.is_default]
        charges = [(name, score.as_tier()) for name, score in scores.items() if score.precedes_packing]
        fixed = [[*charges, term, *spread] if term[0] == DEVICE_WASTE else [term] for term in self.terms.items()]
        first = [one for one in own if scores[one[0]].is_first]
        groups = (first, *self.with_tiers(fixed, [one for one in own if one not in first], defaults))
        tiers = {name: term if self.weights.get(name, 1) else _switched_off for group in groups for name, term in group}
        before, after = self.before_rules + len(own), self.after_defaults + len(defaults)
        after = next(([*reversed(tiers)].index(name) for name, _ in spread if name in tiers), after)
        return replace(self, terms=tiers, before_rules=before, after_defaults=after)

    def with_points(self, key: Score, points: DomainPoints) -> Score:
        """Return the key with two more tiers: one behind the scores of rules, and one for the default spread."""
        own, default = points
        return self.with_tiers(key, -own, -default)

    def with_tiers[Tier](self, tiers: Sequence[Tier], own: Tier, default: Tier) -> tuple[Tier, ...]:
        """Return the values or the names of the tiers, with those for `DomainPoints` in their places."""
        first, second = self.before_rules, len(tiers) - self.after_defaults
        return (*tiers[:first], own, *tiers[first:second], default, *tiers[second:])

    def score(self, node: FeasibleNode) -> Score:
        """Return what the terms say, in their order."""
        return tuple([term(node) for term in self.terms.values()])

    def order(self) -> ScoreOrder:
        """Return the order by the numbers themselves."""
        return AS_THEY_ARE


class WeightedTerm(msgspec.Struct, frozen=True, kw_only=True):
    """A term by the name of kube-scheduler's plugin, and how much it counts."""

    plugin: str
    weight: int
    term: Term
    normalization: Normalization | None = None


class Weights(msgspec.Struct, frozen=True):
    """Terms that are added up by their weights; the largest sum is the best."""

    name: str
    terms: tuple[WeightedTerm, ...]
    weights: Mapping[str, int] = {}
    storage_fit: StorageFit = StorageFit.EMPTIEST

    def with_scores(self, scores: Mapping[str, RuleScore]) -> Weights:
        """Return the profile with one more normalized term for each score."""
        added = (
            WeightedTerm(plugin=name, weight=score.weight, term=score.count, normalization=score.normalization)
            for name, score in scores.items()
            if not score.precedes_spread
        )
        weighted = (replace(one, weight=self.weights.get(one.plugin, one.weight)) for one in (*added, *self.terms))
        return replace(self, terms=tuple(weighted))

    def with_points(self, key: Score, points: DomainPoints) -> Score:
        """Return minus the sum, the points included."""
        return (key[0] - sum(points),)

    def score(self, node: FeasibleNode) -> Score:
        """Return what the terms say, before they are normalized."""
        return tuple([one.term(node) for one in self.terms])

    def order(self) -> ScoreOrder:
        """Return a new order by the sum."""
        return WeightedOrder(self.terms)


class WeightedOrder:
    """The order by a sum of which some terms depend on the highest count over all nodes."""

    __slots__ = ("_has_changed", "_highest", "_is_stale", "_normalized", "_terms")

    def __init__(self, terms: Sequence[WeightedTerm]) -> None:
        self._terms = terms
        self._normalized = [number for number, one in enumerate(terms) if one.normalization is not None]
        self._highest = dict.fromkeys(self._normalized, 0)
        self._is_stale = False
        self._has_changed = False

    def key(self, score: Score) -> Score:
        """Return minus the weighted sum."""
        total = 0
        for number, (said, one) in enumerate(zip(score, self._terms, strict=True)):
            value = said if one.normalization is None else one.normalization.of(said, self._highest[number])
            total += value * one.weight
        return (-total,)

    def relative(self, score: Score) -> Score:
        """Return the counts that get normalized."""
        return tuple([score[number] for number in self._normalized])

    def is_no_worse(self, score: Score, before: Score) -> bool:
        """Whether the sum is no smaller. A count that gets normalized must stay, as it weighs on the other nodes."""
        return self.relative(score) == self.relative(before) and self.key(score) <= self.key(before)

    def noted(self, score: Score) -> None:
        """Take note of a node of this score, which may have more of something than all others."""
        for number in self._normalized:
            if score[number] > self._highest[number]:
                self._highest[number] = score[number]
                self._has_changed = True

    def dropped(self, score: Score) -> None:
        """Take note that a node is gone, which may have had most of something."""
        self._is_stale |= any(score[number] == self._highest[number] > 0 for number in self._normalized)

    def is_unsettled(self, scores: Iterable[Score]) -> bool:
        """Whether the highest counts are others than when this was asked before."""
        if self._is_stale:
            self._is_stale = False
            highest = dict.fromkeys(self._normalized, 0)
            for score in scores:
                for number in self._normalized:
                    highest[number] = max(highest[number], score[number])
            self._has_changed |= highest != self._highest
            self._highest = highest
        has_changed, self._has_changed = self._has_changed, False
        return has_changed


PACK = Tiers(
    "pack",
    {
        "DeviceNodes": terms.device_nodes_left_alone,
        "DynamicResources": terms.later_alternatives,
        DEVICE_WASTE: terms.devices_wasted,
        "SharedDevices": terms.shared_devices_joined,
        "FreeDevices": terms.devices_left_free,
        "NodeResourcesFit": terms.room_left_free,
    },
    before_rules=1,
    after_defaults=1,
)
"""Free devices stay usable, and large free pieces whole: pods go where they waste least, then where least is left."""
KUBE_SCHEDULER = Weights(
    "kube",
    (
        WeightedTerm(plugin="DynamicResources", weight=2, term=terms.alternatives_worth, normalization=Normalization()),
        WeightedTerm(plugin="NodeResourcesFit", weight=1, term=terms.least_allocated),
        WeightedTerm(plugin="NodeResourcesBalancedAllocation", weight=1, term=terms.balanced_allocation),
    ),
)
"""Pods are spread as kube-scheduler's default profile spreads them."""
PROFILES: Mapping[str, Tiers | Weights] = {PACK.name: PACK, KUBE_SCHEDULER.name: KUBE_SCHEDULER}


def profile_named(text: str) -> Profile:
    """Return the profile for a setting such as `kube,ImageLocality=0`. Raises ValueError as `scoring_named` does."""
    name, weights, storage_fit = scoring_named(text)
    return replace(PROFILES[name], weights=weights, storage_fit=storage_fit)


def _switched_off(_: FeasibleNode) -> int:
    return 0
