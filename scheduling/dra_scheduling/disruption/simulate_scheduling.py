"""Simulates removing nodes: the new hosts and devices of their pods, and the NodeClaims that this needs.

The answer is a plan like any other, with the pods' claims planned anew where nobody else uses them. It is made in a
statement that evicts the pods and closes the nodes, and is undone with it.

Every pod needs a place, whoever schedules it, and ours need room in their queues. Required affinity and spread of the
moved pods hold; preferences, and the affinity of pods that stay, keep no node. No replacement is planned in a NodePool
of Karpenter.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

import msgspec

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal, fold
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.restarts import REFUSED_BY_QUEUE
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.disruption.prices import price_of
from dra_scheduling.disruption.view import DisruptionView
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning import PlanOptions
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import PlanContext, PlannedNode
from dra_scheduling.provisioning.planner import Planner, planning_order
from dra_scheduling.provisioning.result import Nomination


class WhatIfOptions(msgspec.Struct, frozen=True, kw_only=True):
    """The options of a simulation. `now` (RFC 3339, UTC) is compared with retry times; `budget` is for each pod."""

    now: str = ""
    budget: SearchBudget = SearchBudget()


class Move(msgspec.Struct, frozen=True, kw_only=True):
    """Where a pod would go: to an initialized node, or to a NodeClaim (`node` is empty then).

    `devices` are those that it would get anew on a node that is there; which ones a NodeClaim will have is open.
    """

    pod: Pod
    node: str = ""
    node_claim: str = ""
    devices: tuple[DeviceID, ...] = ()


class Stuck(msgspec.Struct, frozen=True):
    """A pod that no place takes, and why. `by_queue` says that its queue would refuse it on any node."""

    pod: Pod
    message: str
    by_queue: bool = False


class WhatIf(msgspec.Struct, frozen=True, kw_only=True):
    """What would become of the pods on `nodes`. `created` are the NodeClaims that would have to be made.

    `price` is what those cost by the hour if each becomes its cheapest type.
    """

    nodes: tuple[str, ...]
    moves: tuple[Move, ...] = ()
    stuck: tuple[Stuck, ...] = ()
    created: tuple[NodeClaim, ...] = ()
    price: float = 0.0

    @property
    def is_possible(self) -> bool:
        """Whether every pod has a place that it can rely on: an initialized node or a new NodeClaim."""
        return not self.stuck and not self.unsettled

    @property
    def unsettled(self) -> tuple[Move, ...]:
        """The moves to nodes that are not initialized, or NodeClaims made for others: nobody knows if they come up."""
        made = {claim.name for claim in self.created}
        return tuple(move for move in self.moves if move.node_claim and move.node_claim not in made)


DEFAULT_OPTIONS = WhatIfOptions()


def simulate_without(cluster: Cluster, nodes: Iterable[str], options: WhatIfOptions = DEFAULT_OPTIONS) -> WhatIf:
    """Return what would become of the pods on these nodes if the nodes went away. Unknown names are passed over."""
    with simulation(DisruptionView(cluster, now=options.now), nodes, options) as scenario:
        return scenario.result()


def needed_nodes(view: DisruptionView, options: WhatIfOptions) -> frozenset[str]:
    """Return the initialized nodes that pods of nodes that go already will need."""
    if not view.situation.closed:
        return frozenset()
    with simulation(view, (), options) as scenario:
        return frozenset(scenario.relied_on)


@contextmanager
def simulation(
    view: DisruptionView, nodes: Iterable[str], options: WhatIfOptions = DEFAULT_OPTIONS
) -> Iterator[SchedulingSimulation]:
    """Yield what would become of the pods on these nodes; it is undone with the end of the block, plan and all."""
    with view.cluster.statement() as statement, view.cluster.clock.starting_at(is_move=True):
        yield SchedulingSimulation(view, statement, nodes, options)


class SchedulingSimulation:
    """A simulation that places the pods of some nodes anew, by priority and size, while a statement is open.

    `relied_on` are the initialized nodes that would take pods of these or of others that are going.
    """

    __slots__ = ("_planner", "_pods", "_stuck", "moves", "nodes", "relied_on")

    def __init__(
        self, view: DisruptionView, statement: Statement, nodes: Iterable[str], options: WhatIfOptions = DEFAULT_OPTIONS
    ) -> None:
        cluster = view.cluster
        self.nodes = tuple(sorted(name for name in set(nodes) if name in cluster.nodes))
        # Pods of nodes that go in any case want their places, too.
        others = view.moving_besides(self.nodes)
        own = [pod for name in self.nodes for pod in view.moving_from(name)]
        moved = [*others, *own]
        self._pods = {pod.metadata.uid: pod for pod in own}
        refused = view.refused_by_queues(self.nodes)
        situation = view.take_away(statement, frozenset(self.nodes), moved)
        existing = {pod.metadata.uid: "" for pod in moved}
        plan_options = PlanOptions(now=options.now, budget=options.budget, existing=existing)
        limits = view.limits.without(frozenset(self.nodes))
        self._stuck = [Stuck(pod, refused[pod.key].message, by_queue=True) for pod in own if pod.key in refused]
        self.moves: list[Move] = []
        self.relied_on: set[str] = set()
        self._planner = Planner(cluster, plan_options, situation, limits)
        nominated = self._nominated_elsewhere()
        asked = self._asked(pod for pod in others if pod.metadata.uid not in nominated)
        asked += self._asked(pod for pod in own if pod.key not in refused)
        for one, verdict in self._planner.place_all(asked).items():
            if isinstance(verdict, Nomination):
                self._note_move(one, verdict)
            else:
                self._note_stuck(self._pods.get(one.pod.metadata.uid, one.pod), verdict)

    @property
    def opened(self) -> tuple[PlannedNode, ...]:
        """The NodeClaims that the pods of the nodes would need."""
        needed = {move.node_claim for move in self.moves}
        return tuple(host for host in self._planner.opened if host.spec.name in needed)

    @property
    def stuck(self) -> tuple[Stuck, ...]:
        """The pods that no place takes."""
        return tuple(self._stuck)

    @property
    def context(self) -> PlanContext:
        """What the hosts of the plan have in common."""
        return self._planner.hosts.context

    @property
    def is_possible(self) -> bool:
        """Whether every pod has a place that it can rely on."""
        return not self.obstacle

    @property
    def obstacle(self) -> str:
        """What keeps a pod from having such a place, empty if nothing does."""
        for one in self._stuck:
            # The queue's figures would change with each search, and each new text is another Event.
            why = REFUSED_BY_QUEUE if one.by_queue else f"fits on no other node: {one.message}"
            return f"pod {one.pod.key} {why}"
        pools = {host.spec.name: host.spec.node_pool for host in self._planner.opened}
        for move in (one for one in self.moves if one.node_claim):
            if (pool := pools.get(move.node_claim)) is None:
                return f"pod {move.pod.key} would need NodeClaim {move.node_claim}, which is not initialized"
            # The job would reserve the new node while that is empty, so the launch would be in vain, again and again.
            if pool in (reserved := self._planner.new_hosts.reserved_limits).closed_to(move.pod):
                return f"pod {move.pod.key} would need a new node of NodePool {pool}: {reserved.message(pool)}"
        return ""

    def result(self) -> WhatIf:
        """Return what was found."""
        opened = self.opened
        return WhatIf(
            nodes=self.nodes,
            moves=tuple(self.moves),
            stuck=self.stuck,
            created=tuple(map(self._planner.write, opened)),
            price=sum(price_of(host) for host in opened),
        )

    def _nominated_elsewhere(self) -> frozenset[str]:
        """Return the pods that a NodeClaim in flight is made for, which has room for them already."""
        return frozenset(pod.metadata.uid for host in self._planner.hosts.all for pod in host.pods)

    def _asked(self, pods: Iterable[Pod]) -> list[PendingPod]:
        asked = []
        for pod in pods:
            found = self._planner.ask(pod)
            if isinstance(found, Refusal):
                self._note_stuck(pod, (found,))
            else:
                asked.append(found)
        return sorted(asked, key=planning_order)

    def _note_move(self, asked: PendingPod, found: Nomination) -> None:
        if found.node:
            self.relied_on.add(found.node)
        if (pod := self._pods.get(asked.pod.metadata.uid)) is not None:
            devices = tuple(self._devices_of(asked)) if found.node else ()
            self.moves.append(Move(pod=pod, node=found.node, node_claim=found.node_claim, devices=devices))

    def _note_stuck(self, pod: Pod, refusals: tuple[Refusal, ...]) -> None:
        if pod.metadata.uid in self._pods:
            said = "; ".join(one.message for one in fold(refusals))
            self._stuck.append(Stuck(pod, said))

    def _devices_of(self, asked: PendingPod) -> Iterator[DeviceID]:
        records = self._planner.hosts.context.allocator.records
        for key in asked.known_keys:
            record = records.get(key)
            for served in record.by_type.values() if record is not None else ():
                yield from (use.device for use in served.uses)
