"""A depth-first search over domains, subgroups, members, nodes and devices.

The state is a list of goals. Expanding the first goal yields the lists that may replace it. The generators are kept on
a stack of their own, so that a gang of thousands needs no recursion.

It does not reconsider which PersistentVolume a claim gets on a node, nor how the requests of one pod divide a given set
of devices among themselves.

Members pass the same rules as any pod. Devices are searched too, since a first member may take the only device that a
later one accepts.
"""

from collections.abc import Hashable, Iterator
from enum import Enum, auto
from itertools import chain
from typing import NamedTuple

from dra_scheduling.cluster.pod_placement import assignment_of
from dra_scheduling.gangs.device_choices import placements_on
from dra_scheduling.gangs.domain_choice import NodeScope, nearest_nodes, scopes_of
from dra_scheduling.gangs.gang_proofs import room_shortage, spread_shortage, sum_shortage, too_little_room
from dra_scheduling.gangs.member_view import MemberView
from dra_scheduling.gangs.model_limits import exceeds_model_limits
from dra_scheduling.gangs.partial_gang import PartialGang
from dra_scheduling.gangs.shortfall import Shortfall, TaskFloor
from dra_scheduling.state.gang_refusals import Obstacle, ObstacleKind
from dra_scheduling.topology.node_sets import NodeMask

PLACEMENT_STEPS = 100
"""What it costs to try one member on one node, in steps of the allocator."""
GOAL_STEPS = 10
QUICK_RETRIES = 16


class SearchPass(Enum):
    """How hard a search tries."""

    QUICK = auto()
    """Honours preferred levels, and leaves a domain after `QUICK_RETRIES`: the next one may be easy."""
    COMPLETE = auto()
    """Tries everything, in the required domains only."""


class _Satisfy(NamedTuple):
    """Choose a domain for a group."""

    group: Shortfall
    scope: NodeScope


class _Select(NamedTuple):
    """Choose `needed` of the children or pods of a group, from the child or kind at `start` on."""

    group: Shortfall
    scope: NodeScope
    start: int
    needed: int
    owed: int = 0
    """What the task of the kind at `start` lacks after its earlier kinds."""


class _Place(NamedTuple):
    """Place these `pods` of one kind of a leaf. It was last deferred when `deferred_at` members were placed."""

    group: Shortfall
    scope: NodeScope
    kind: int
    pods: range
    deferred_at: int = -1


Goals = tuple[_Satisfy | _Select | _Place, ...]


class GangSearch:
    """One pass of the search. Unless it `is_cut` short, a failure is a proof."""

    def __init__(self, gang: PartialGang, mode: SearchPass) -> None:
        self._gang, self._mode = gang, mode
        self._sets = gang.cluster.topology.nodes
        self._depends_on_order = bool(gang.step.opening)
        self._retries = 0
        self._visited: set[Hashable] = set()
        self.is_cut = False

    def run(self, nodes: NodeMask) -> bool:
        """Return whether the gang fits on these nodes. If not, the caller rolls the statement back."""
        gang, effort = self._gang, self._gang.effort
        stack = [self._satisfy(_Satisfy(gang.root, NodeScope(nodes)), ())]
        while stack:
            goals = next(stack[-1], None)
            if goals is None:
                stack.pop()
                continue
            if not goals:
                return True
            effort.steps += GOAL_STEPS
            if (gang.misses or gang.refused) and effort.budget.after(effort.steps).is_spent:
                self.is_cut = True
                break
            stack.append(self._expand(goals))
        return False

    def _expand(self, goals: Goals) -> Iterator[Goals]:
        goal, rest = goals[0], goals[1:]
        if isinstance(goal, _Satisfy):
            return self._satisfy(goal, rest)
        if isinstance(goal, _Select):
            return self._select_child(goal, rest) if goal.group.children else self._select_pods(goal, rest)
        return self._place_in_any_order(goal, rest) if self._depends_on_order else self._place(goal, rest)

    def _satisfy(self, goal: _Satisfy, rest: Goals) -> Iterator[Goals]:
        gang, group, levels = self._gang, goal.group, goal.group.levels
        is_complete = self._mode is SearchPass.COMPLETE
        if any(count and gang.view(kind) is None for kind, count in group.demand.items()):
            return
        if levels and is_complete:
            levels = levels._replace(preferred=0)
        for scope in scopes_of(gang, group, levels, goal.scope) if levels else (goal.scope,):
            gang.effort.steps += GOAL_STEPS
            proof = room_shortage(gang, group, scope.nodes)
            if not proof and (is_complete or gang.misses) and (levels or group is gang.root):
                proof = sum_shortage(gang, group, scope.nodes) or spread_shortage(gang, group, scope.nodes)
            if proof:
                gang.miss(proof, group.main_kind, scope.domain)
                continue
            if group is gang.root:
                if exceeds_model_limits(gang, group, scope.nodes):
                    continue
                self._retries = 0
            misses = gang.misses
            yield (_Select(group, scope, 0, group.needed), *rest)
            if self._is_refused_anywhere(misses) or (group is not gang.root and not self._may_retry()):
                return
        # A domain that was left out for its room might have done with other choices before.
        gang.misses += 1

    def _select_child(self, goal: _Select, rest: Goals) -> Iterator[Goals]:
        children = goal.group.children
        for index in range(goal.start, len(children) - goal.needed + 1):
            others = (goal._replace(start=index + 1, needed=goal.needed - 1),) if goal.needed > 1 else ()
            yield (_Satisfy(children[index], goal.scope), *others, *rest)

    def _select_pods(self, goal: _Select, rest: Goals) -> Iterator[Goals]:
        gang, (kind, pods) = self._gang, goal.group.members[goal.start]
        floor, *later_floors = goal.group.floors[goal.start :] or (TaskFloor(),)
        owed, later_pods = goal.owed + floor.lacking, sum(len(one.pods) for one in goal.group.members[goal.start + 1 :])
        least = max(goal.needed - later_pods, owed - floor.later_pods, 0)
        view = gang.view(kind, pods[0])
        most = 0 if view is None else min(len(pods), goal.needed - sum(one.lacking for one in later_floors))
        if view is not None and (room := view.room(goal.scope.nodes, most)).pods < most:
            gang.miss(too_little_room(view, room, most), kind, goal.scope.domain)
            most = room.pods
        for count in range(most, least - 1, -1):
            these = (_Place(goal.group, goal.scope, goal.start, range(count)),) if count else ()
            left = goal.needed - count
            others = (goal._replace(start=goal.start + 1, needed=left, owed=max(owed - count, 0)),) if left else ()
            yield (*these, *others, *rest)

    def _place_in_any_order(self, goal: _Place, rest: Goals) -> Iterator[Goals]:
        """With affinity or spread between members, a pod may fit only after others. States are searched once."""
        gang = self._gang
        placed = (
            (number, one.node, repr(([claim.allocation for claim in one.claims], one.extended, one.volumes)))
            for number, kind in enumerate(gang.step.kinds)
            for pod in kind.pods
            if (one := gang.placed.get(pod.key))
        )
        if gang.misses:
            state = (goal, rest, *sorted(placed))
            if state in self._visited:
                gang.misses += 1
                return
            self._visited.add(state)
        yield from self._place(goal, rest)
        if rest and goal.deferred_at != len(gang.placed):
            yield (*rest, goal._replace(deferred_at=len(gang.placed)))

    def _place(self, goal: _Place, rest: Goals) -> Iterator[Goals]:
        gang, (kind, pods), scope = self._gang, goal.group.members[goal.kind], goal.scope
        pod, untried = pods[goal.pods[0]], scope.nodes
        view = gang.view(kind, pod)
        if view is None:
            return
        # The first pod may have tied the others to its node or domain.
        is_tied = goal.pods[0] == 1 and (gang.step.domains or gang.step.shared_claims)
        if is_tied and (room := view.room(untried, len(goal.pods))).pods < len(goal.pods):
            gang.miss(too_little_room(view, room, len(goal.pods)), kind, scope.domain)
            return
        twins: dict[str, Hashable] = {}
        while node := self._next_node(view, scope, untried, len(goal.pods)):
            # Equal members can swap places: where this one has failed, the later ones need not be tried.
            later = scope if self._depends_on_order else scope._replace(nodes=untried)
            goals = (goal._replace(scope=later, pods=goal.pods[1:]), *rest) if goal.pods[1:] else rest
            misses = gang.misses
            for placement in placements_on(gang, view.pod_class, node):
                gang.effort.steps += PLACEMENT_STEPS
                for _ in gang.assuming(assignment_of(gang.cluster, pod, node, view.resolved, placement)):
                    yield goals
                view.expire()
                if self._is_refused_anywhere(misses) or not self._may_retry():
                    return
            untried &= ~self._equivalents(node, view.fitting(untried), twins)
            if not self._depends_on_order and view.room(untried, len(goal.pods)).pods < len(goal.pods):
                break
        gang.note_limit(view)
        gang.miss(Obstacle(ObstacleKind.ROOM, member=pod.metadata.name), kind, scope.domain)

    def _next_node(self, view: MemberView, scope: NodeScope, untried: NodeMask, pods: int) -> str | None:
        gang, bits = self._gang, self._sets.bits
        planned = (bits.get(node, 0) for node in gang.planned_nodes(view.pod))
        failed = [bits.get(node, 0) for node in gang.step.hints[view.pod.key].failed]
        fresh = untried & ~sum(failed)
        near = (nodes & fresh for nodes in nearest_nodes(gang, view, scope, pods))
        choices = filter(None, (nodes & untried for nodes in chain(planned, near, (fresh,), failed)))
        return next(filter(None, map(view.best, choices)), None)

    def _equivalents(self, node: str, among: NodeMask, signatures: dict[str, Hashable]) -> NodeMask:
        """Return the node and those that would fail in the same way. `signatures` is filled at the first call."""
        gang, bit = self._gang, self._sets.bits[node]
        if self._mode is SearchPass.QUICK or gang.tells_nodes_apart:
            return bit
        if not signatures:
            fitting = gang.fitting_by_kind()
            signatures.update((name, gang.node_signature(name, fitting)) for name in self._sets.names_in(among | bit))
            gang.effort.steps += len(signatures) * GOAL_STEPS // 2
        return self._sets.mask_of(name for name, one in signatures.items() if one == signatures[node])

    def _may_retry(self) -> bool:
        self._retries += 1
        if self._mode is SearchPass.COMPLETE or self._retries <= QUICK_RETRIES:
            return True
        self.is_cut = True
        return False

    def _is_refused_anywhere(self, misses: int) -> bool:
        """Whether all dead ends since were refusals that no other node or device would lift."""
        return self._gang.misses == misses and not self._gang.has_varying_charges
