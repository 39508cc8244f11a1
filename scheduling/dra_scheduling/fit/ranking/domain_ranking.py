"""The ranking of a pod class to which rules across nodes apply.

Node-local verdicts stay in the `Ranking`, which all classes share that differ only in these rules. For each pod, the
verdicts and scores of domains are applied to it as bit masks. A zone that opens or closes costs no evaluation.

To find the best node of a mask in a few steps, the nodes that fit are kept sorted, in blocks that each have the mask of
their nodes. A search skips the blocks that have no node of the set.
"""

import heapq
from bisect import bisect_left, insort
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from typing import NamedTuple, Protocol

from dra_scheduling.basics.refusals import ClusterEvent, Refusal, fold
from dra_scheduling.fit.ranking.node_ranking import Evaluate, Ranking, Summary
from dra_scheduling.fit.scoring.profiles import DomainPoints, Profile, Score, ScoreOrder
from dra_scheduling.state.change_log import ChangeLog, Everything
from dra_scheduling.topology.domain_counts import toggle
from dra_scheduling.topology.domains import MAY_OPEN, Domains, DomainScore
from dra_scheduling.topology.node_sets import NodeMask, NodeSets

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
        """`order` learns of no node, so that its keys never change."""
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


class DomainRanking:
    """A view of a `Ranking` under rules across nodes. It has the same methods, and no state of its own."""

    __slots__ = ("_domains", "_local", "_nodes", "_ordered", "_profile", "_scores", "_within")

    def __init__(
        self,
        ordered: OrderedNodes,
        nodes: NodeSets,
        profile: Profile,
        domains: Sequence[Domains],
        scores: Collection[DomainScore],
        within: NodeMask | None = None,
    ) -> None:
        self._local, self._ordered, self._nodes = ordered.ranking, ordered, nodes
        self._profile, self._domains, self._scores = profile, domains, scores
        self._within = within

    def __len__(self) -> int:
        return len(self._local)

    def refresh(self, nodes: Collection[str], changes: ChangeLog, evaluate: Evaluate) -> None:
        """Evaluate the nodes that changed."""
        self._local.refresh(nodes, changes, evaluate)

    def best(self, changes: ChangeLog, evaluate: Evaluate) -> str | None:
        """Return the best feasible node."""
        return next(self.in_order(changes, evaluate), None)

    def in_order(self, changes: ChangeLog, evaluate: Evaluate) -> Iterator[str]:
        """Yield the feasible nodes, the best first; refreshed before, and nothing may change meanwhile."""
        passed: NodeMask = 0
        ranked = self._ranked(passed)
        while (node := next(ranked, None)) is not None:
            # The verdict may be stale if a device that many nodes reach was taken.
            if self._local.takes(node.name, changes, evaluate) and self._local.fits[node.name] == node.score:
                yield node.name
                passed |= node.bit
            else:
                ranked = self._ranked(passed)

    def takes(self, node: str, changes: ChangeLog, evaluate: Evaluate) -> bool:
        """Whether this node is feasible."""
        return self._local.takes(node, changes, evaluate) and bool(self._open_among(self._nodes.bits[node]))

    def may_be_changed(self, node: str, change: ClusterEvent) -> bool:
        """Whether a change of these kinds could make the node feasible."""
        return self._local.may_be_changed(node, change)

    def summary(self) -> Summary:
        """Return why no node is feasible. Domains are blamed only for nodes that would otherwise fit."""
        self._ordered.update()
        local, closed = self._local.summary(), self._ordered.nodes.bit_count()
        folded = (*local.folded, *fold((), self._refusals()))
        return Summary(
            tuple(sorted(folded, key=lambda one: -one.nodes)),
            local.nodes + closed,
            # Also if all nodes are full: an open domain may let a new node be planned.
            local.wake | MAY_OPEN if self._domains else local.wake,
            local.is_unknown and bool(self._open_among(self._nodes.mask_of(self._local.undecided()))),
        )

    def _refusals(self) -> Iterator[tuple[Refusal, int]]:
        """Yield for each term how many nodes it is the first to refuse, with the refusal of the best of them."""
        left = self._ordered.nodes
        for domains in self._domains:
            closed = left ^ domains.open_among(left)
            left ^= closed
            labelled = domains.labelled_among(closed)
            for nodes in filter(None, (labelled, closed ^ labelled)):
                example = self._nodes.by_name.get(self._ordered.first(nodes).name)
                if refusal := domains.refusal(example.metadata.labels if example else {}):
                    yield refusal, nodes.bit_count()

    def _open_among(self, nodes: NodeMask) -> NodeMask:
        if self._within is not None:
            nodes &= self._within
        for domains in self._domains:
            nodes = domains.open_among(nodes)
        return nodes

    def _by_points(self, feasible: NodeMask) -> dict[DomainPoints, NodeMask]:
        found = {(0, 0): feasible}
        for score in self._scores:
            before, found = found, {}
            for value, group in score.groups(feasible).items():
                more = value * score.weight
                for (own, default), nodes in before.items():
                    if common := nodes & group:
                        toggle(found, (own, default + more) if score.is_default else (own + more, default), common)
        return found

    def _ranked(self, passed: NodeMask) -> Iterator[RankedNode]:
        """Yield the feasible nodes that are not `passed`, by merging the sets of nodes with equal points.

        A set waits in the heap under a node that is at least as good as its best. So most sets are never searched.
        """
        ordered, order, with_points = self._ordered, self._profile.order(), self._profile.with_points
        ordered.update()
        feasible = self._open_among(ordered.nodes)
        if not feasible:
            return
        tops = [(ordered.first(nodes), nodes) for group in ordered.groups.values() if (nodes := group & feasible)]
        for top, _ in tops:
            order.noted(top.score)
        bounds = [(order.key(top.score), top, group & ~passed) for top, group in tops]
        heap = [
            (with_points(key, points), top.name, nodes, points, top)
            for points, equals in self._by_points(feasible).items()
            for key, top, group in bounds
            if (nodes := equals & group)
        ]
        heapq.heapify(heap)
        while heap:
            _, _, nodes, points, top = heapq.heappop(heap)
            if top.bit & nodes:
                yield top
                nodes ^= top.bit
            if nodes:
                top = ordered.first(nodes)
                heapq.heappush(heap, (with_points(order.key(top.score), points), top.name, nodes, points, top))
