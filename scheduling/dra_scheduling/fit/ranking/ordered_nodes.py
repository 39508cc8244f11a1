"""The nodes that fit a pod class, sorted so that the best one of any set of nodes is found in a few steps.

The sorted list is cut into blocks, each with the bit mask of its nodes. A search skips the blocks that have no node of
the set.
"""

from bisect import bisect_left, insort
from collections.abc import Collection, Hashable, Mapping
from typing import NamedTuple, Protocol

from dra_scheduling.fit.ranking.node_ranking import Ranking
from dra_scheduling.fit.scoring.profiles import Score, ScoreOrder
from dra_scheduling.state.change_log import Everything
from dra_scheduling.topology.domain_counts import toggle
from dra_scheduling.topology.node_sets import NodeMask

BLOCK = 48


class RankedNode(NamedTuple):
    """A node that fits; `key` and `name` order it."""

    key: Score
    name: str
    score: Score
    bit: NodeMask


class RankingFollower(Protocol):
    """Keeps figures by node that are valid as long as the node's verdict is."""

    def __len__(self) -> int:
        """The number of kept figures."""

    def forget(self, nodes: Collection[str]) -> None:
        """Forget the figures of nodes that have changed."""


class OrderedNodes:
    """An index of one `Ranking`. It costs nothing before the first `update`."""

    __slots__ = ("_bits", "_blocks", "_by_name", "_masks", "_order", "followers", "groups", "nodes", "ranking")

    def __init__(self, ranking: Ranking, order: ScoreOrder, bits: Mapping[str, NodeMask]) -> None:
        """`order` is told of no node, so that its keys never change."""
        self.ranking, self._order, self._bits = ranking, order, bits
        self.nodes: NodeMask = 0
        self.groups: dict[Score, NodeMask] = {}
        """Nodes by their terms that get normalized. Within a group, the order holds whichever nodes are feasible."""
        self.followers: dict[Hashable, RankingFollower] = {}
        self._by_name: dict[str, RankedNode] = {}
        self._blocks: list[list[RankedNode]] = []
        self._masks: list[NodeMask] = []

    def __len__(self) -> int:
        return len(self._by_name) + sum(map(len, self.followers.values()))

    def update(self) -> None:
        """Take over what has changed in the ranking."""
        changed, fits = self.ranking.take_changed(), self.ranking.fits
        if changed is Everything.EVERYTHING:
            self._rebuild()
            return
        for follower in self.followers.values():
            follower.forget(changed)
        # Removals come first: a new node may have the bit of a removed one.
        for name in changed:
            if name in self._by_name:
                self._remove(self._by_name.pop(name))
        for name in changed:
            if name in fits:
                self._insert(self._register(name, fits[name]))

    def first(self, among: NodeMask) -> RankedNode:
        """Return the best node of a set. `KeyError` if none of them fits."""
        for mask, block in zip(self._masks, self._blocks, strict=True):
            if mask & among:
                for node in block:
                    if node.bit & among:
                        return node
        raise KeyError("none of these nodes fits")

    def _rebuild(self) -> None:
        self.nodes, self.groups, self._by_name, self.followers = 0, {}, {}, {}
        ranked = sorted(self._register(name, score) for name, score in self.ranking.fits.items())
        self._blocks = [ranked[start : start + BLOCK] for start in range(0, len(ranked), BLOCK)]
        self._masks = list(map(_mask_of, self._blocks))

    def _register(self, name: str, score: Score) -> RankedNode:
        node = self._by_name[name] = RankedNode(self._order.key(score), name, score, self._bits[name])
        self._toggle(node)
        return node

    def _toggle(self, node: RankedNode) -> None:
        self.nodes ^= node.bit
        toggle(self.groups, self._order.relative(node.score), node.bit)

    def _block_of(self, node: RankedNode) -> int:
        return bisect_left(self._blocks, node, hi=len(self._blocks) - 1, key=lambda block: block[-1])

    def _insert(self, node: RankedNode) -> None:
        if not self._blocks:
            self._blocks, self._masks = [[]], [0]
        number = self._block_of(node)
        block = self._blocks[number]
        insort(block, node)
        self._masks[number] ^= node.bit
        if len(block) >= 2 * BLOCK:
            halves = block[:BLOCK], block[BLOCK:]
            self._blocks[number : number + 1] = halves
            self._masks[number : number + 1] = map(_mask_of, halves)

    def _remove(self, node: RankedNode) -> None:
        self._toggle(node)
        number = self._block_of(node)
        block = self._blocks[number]
        del block[bisect_left(block, node)]
        self._masks[number] ^= node.bit
        if number and len(block) + len(self._blocks[number - 1]) <= BLOCK:
            self._blocks[number - 1] += self._blocks.pop(number)
            self._masks[number - 1] |= self._masks.pop(number)
        elif not block:
            del self._blocks[number], self._masks[number]


def _mask_of(block: list[RankedNode]) -> NodeMask:
    return sum(node.bit for node in block)
