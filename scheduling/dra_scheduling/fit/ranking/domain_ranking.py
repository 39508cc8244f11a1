"""The ranking of a pod class to which rules across nodes apply.

Node-local verdicts stay in the `Ranking`, which all classes share that differ only in these rules. For each pod, the
verdicts and scores of domains are applied to it as bit masks. A zone that opens or closes costs no evaluation.
"""

import heapq
from collections.abc import Collection, Iterator, Sequence

from dra_scheduling.basics.reasons import ClusterEvent, Refusal, fold
from dra_scheduling.fit.ranking.node_ranking import Evaluate, Summary
from dra_scheduling.fit.ranking.ordered_nodes import OrderedNodes, RankedNode
from dra_scheduling.fit.scoring.profiles import DomainPoints, Profile
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.topology.domain_counts import toggle
from dra_scheduling.topology.domains import MAY_OPEN, Domains, DomainScore
from dra_scheduling.topology.node_sets import NodeMask, NodeSets


class DomainRanking:
    """Has the methods of `Ranking`, and no state of its own."""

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
