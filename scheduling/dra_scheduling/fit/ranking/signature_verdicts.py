"""The verdicts of groups of nodes on a class of pods, or on its claims. Each is valid until its group is restamped."""

from collections.abc import Hashable

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.outcomes import Chosen, Impossible
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.fit.scoring.device_waste import BySource
from dra_scheduling.fit.scoring.profiles import Score

GroupMask = int
"""A set of groups of nodes, a bit for each."""
RankedGroup = tuple[Score, str, int, int, Score]
"""What orders a group, its first node, its slot, its stamp, its score. The garbage collector skips plain tuples."""


class GroupVerdicts:
    """The groups that were `asked` one question up to `stamp`, and their refusals."""

    __slots__ = ("asked", "refusals", "refused", "stamp")

    def __init__(self) -> None:
        self.stamp = 0
        self.asked: GroupMask = 0
        self.refused: GroupMask = 0
        self.refusals: dict[Refusal, GroupMask] = {}

    def keep_only(self, valid: GroupMask, stamp: int) -> None:
        """Forget what all other groups have said."""
        self.asked, self.stamp = valid, stamp
        if self.refused & ~valid:
            self.refused &= valid
            self.refusals = {refusal: left for refusal, mask in self.refusals.items() if (left := mask & valid)}

    def refuse(self, refusal: Refusal, kinds: GroupMask) -> None:
        """Take note that these groups gave this refusal."""
        self.refused |= kinds
        self.refusals[refusal] = self.refusals.get(refusal, 0) | kinds


class GroupAnswers(GroupVerdicts):
    """Whether groups have devices for some claims. `by_sight` has the answers by what a search would see."""

    __slots__ = ("by_sight", "takings")

    def __init__(self) -> None:
        super().__init__()
        self.by_sight: dict[Hashable, Chosen | Impossible] = {}
        self.takings: dict[Hashable, tuple[Chosen, BySource]] = {}
        """By sight, the devices that were found, and what `DeviceWaste` makes of them."""


class GroupScores:
    """The verdicts of one class: of its filters, and of its scores. Its rules read the `labels` of nodes."""

    __slots__ = ("filtered", "heaps", "is_ahead", "is_by_node", "kept", "labels", "scored", "told_apart")

    def __init__(self, labels: frozenset[str], *, is_by_node: bool) -> None:
        self.labels = labels
        self.is_by_node = is_by_node
        """Whether nodes of one group may have different scores."""
        self.told_apart: tuple[ClaimQuery | None, ...] = ()
        """The claims with which groups differ in all that the class reads."""
        self.is_ahead = False
        """Whether groups have judged the class since its `Ranking` was last read as it stood."""
        self.filtered, self.scored = GroupVerdicts(), GroupVerdicts()
        self.heaps: dict[Score, list[RankedGroup]] = {}
        """By the terms that get normalized, as `OrderedNodes.groups`. Outdated entries go once they are on top."""
        self.kept = 0
        """How many entries were left when the heaps were last cleared of outdated ones."""

    def __len__(self) -> int:
        return sum(map(len, self.heaps.values()))
