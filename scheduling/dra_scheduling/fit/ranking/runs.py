"""Runs of equal pods: the next pod gets the node of the last one, without a ranking, if that would find it again.

A `Ranking` keeps each verdict until the change log names its node. So if only the best node has changed, and it scores
no worse than before, it is still the best. No rule or score is known by name here. Each pod is classified by all rules,
and whatever they read shows as another class, an entry in the log, a refusal or a worse score. Each ends the run.

Nodes of one signature give the same verdict and the same places of devices, and then have one signature again. So what
one node said to the pods of a run (its course) holds for the next such node, if all rules of the class hold for groups.
"""

from collections.abc import Hashable

import msgspec

from dra_scheduling.allocation.allocator import written
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.fit.evaluate import WHOLE_BUDGET, Evaluator, NodePlacement
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.fit.ranking.node_ranking import Fit, Ranking, Unknown, Verdict
from dra_scheduling.fit.ranking.node_signatures import SignatureIndex
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import NodeState

KEPT_COURSES = 64
FIRST_OF_A_RUN = 3
"""Among mixed pods two equal ones in a row are common, and would pay for a set-up that nobody uses."""


class RunAnswer(msgspec.Struct, frozen=True):
    """What the node of a run says to the next pod. Without a `placement` the run is over, and a ranking decides."""

    node: str
    verdict: Verdict | None
    steps: int
    placement: NodePlacement | None = None


Course = list[RunAnswer]
"""What a node said to one pod after the other."""


class _EqualPods:
    """The set-up for the runs of one class. It holds until all nodes have to be judged anew."""

    __slots__ = ("courses", "evaluator", "order", "upheavals")

    def __init__(self, pod_class: PodClass, index: SignatureIndex) -> None:
        self.evaluator = Evaluator(pod_class, index.nodes, index.devices)
        self.order, self.upheavals = pod_class.profile.order(), index.changes.upheavals
        self.courses: dict[Hashable, Course] = {}


class _Run:
    """The pods of one class on one node."""

    __slots__ = ("_course", "_equal", "_search_space", "charges", "cursor", "node", "offered", "placed")

    def __init__(
        self, equal: _EqualPods, state: NodeState, search_space: SearchSpace, course: Course, cursor: int
    ) -> None:
        self._equal, self._search_space, self._course = equal, search_space, course
        self.node, self.charges = state.place.name, state.charges
        self.placed = 0
        self.cursor = cursor
        """The end of the change log after the last of these pods."""
        self.offered: Assignment | None = None
        """The last answer, until it is assumed."""

    def answer(self, budget: SearchBudget) -> RunAnswer:
        """Return what the node says to the next pod."""
        if self.placed >= len(self._course):
            return self._evaluated(budget)
        known = self._course[self.placed]
        placement = known.placement
        if placement is not None and (like := placement.allocated) is not None and (query := placement.need.query):
            placement = NodePlacement(placement.need, written(query, like, like.picks, self._search_space, self.node))
        return RunAnswer(self.node, known.verdict, 0, placement)

    def _evaluated(self, budget: SearchBudget) -> RunAnswer:
        evaluator, order, node = self._equal.evaluator, self._equal.order, self.node
        evaluator.restart(budget)
        verdict, before = evaluator.evaluate(node), self._course[-1].verdict if self._course else None
        stays = type(verdict) is Fit and (type(before) is not Fit or order.is_no_worse(verdict.score, before.score))
        found = RunAnswer(node, verdict, evaluator.steps, evaluator.placement(node) if stays else None)
        if type(verdict) is not Unknown:
            self._course.append(found)
        return found


class Runs:
    """The run of the class that was ranked last. It goes on only from a placement that was `offer`ed and assumed."""

    def __init__(self, index: SignatureIndex) -> None:
        self._index, self._changes = index, index.changes
        self._pod_class: PodClass | None = None
        self._in_a_row = 0
        self._equal: _EqualPods | None = None
        self._run: _Run | None = None

    def begin(self, pod_class: PodClass, node: str) -> NodePlacement | None:
        """Return the placement on the node that the class's ranking has just chosen; None if no run begins there."""
        index, changes, ranking = self._index, self._changes, pod_class.ranking
        if not (type(ranking) is Ranking and ranking.is_complete and changes.is_exact):
            self.forget()
            return None
        self._run = None
        if pod_class is not self._pod_class:
            self._pod_class, self._equal, self._in_a_row = pod_class, None, 0
        self._in_a_row += 1
        if self._in_a_row < FIRST_OF_A_RUN:
            return None
        if self._equal is None or self._equal.upheavals != changes.upheavals:
            self._equal = _EqualPods(pod_class, index)
        state, courses = index.nodes[node], self._equal.courses
        if len(courses) >= KEPT_COURSES:
            courses.clear()
        course: Course = [] if (key := self._course_key(pod_class, state)) is None else courses.setdefault(key, [])
        search_space = SearchSpace(index.devices.pools.on_node(state.place), index.devices.ledger)
        run = _Run(self._equal, state, search_space, course, changes.end)
        placement = run.answer(WHOLE_BUDGET).placement
        self._run = None if placement is None else run
        return placement

    def follow(self, pod_class: PodClass, budget: SearchBudget) -> RunAnswer | None:
        """Return the answer of the run's node; None if the class has no run, or anything else has changed."""
        run, changes = self._run, self._changes
        if run is None or pod_class is not self._pod_class or run.offered is not None:
            return None
        if run.cursor != changes.end or not changes.is_exact:
            return None
        found = run.answer(budget)
        if found.placement is None:
            self._run = None
        return found

    def offer(self, assignment: Assignment) -> Assignment:
        """Take note of the assignment that was made of the placement just returned, and return it."""
        if self._run is not None:
            self._run.offered = assignment
        return assignment

    def awaits(self, assignment: Assignment) -> bool:
        """Whether assuming this adds the run's next pod to its node, after which `advance` is to be called."""
        run = self._run
        if run is None or run.offered is not assignment:
            return False
        return run.cursor == self._changes.end and assignment.pod.metadata.uid not in run.charges

    def advance(self) -> None:
        """Go on after the awaited pod, unless that has changed other nodes, too."""
        run, changes = self._run, self._changes
        if run is not None and changes.is_exact and changes.since(run.cursor) == frozenset({run.node}):
            run.placed, run.cursor, run.offered = run.placed + 1, changes.end, None

    def forget(self) -> None:
        """End the run, and let go of its class with the verdicts of all nodes."""
        self._pod_class = self._equal = self._run = None

    def _course_key(self, pod_class: PodClass, state: NodeState) -> Hashable:
        """Return a value that is equal for nodes with the same course, None if the node may be like no other."""
        index, scores = self._index, pod_class.by_signature
        pools, ledger = index.devices.pools, index.devices.ledger
        # Nodes of one group attach different numbers of volumes, so they may differ after a few pods.
        if scores is None or scores.is_by_node or pod_class.pod.has_storage or not index.get_ready():
            return None
        need = pod_class.needs.on(state.offered, index.devices.classes)
        if not isinstance(need, ExtendedNeed) or not index.serves(scores, need.query):
            return None
        # No verdict depends on these two, but the choice of devices does.
        if ledger.cooldown and any(pool.among(ledger.cooldown) for pool in pools.on_node(state.place)):
            return None
        signature = index.signature_of(state)
        return None if signature is None else (signature, pools.layout_on(state.place))
