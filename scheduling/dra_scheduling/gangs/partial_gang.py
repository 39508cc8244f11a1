"""The state of a gang search: the members that are assumed so far, and the furthest dead end."""

from collections.abc import Hashable, Iterable, Iterator
from functools import cached_property

from msgspec.structs import replace

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedClaim
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.model_match import has_labels
from dra_scheduling.charges.queue_limits import FREES_QUOTA, OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_placement import nodes_meant_for
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cluster.statement import Statement
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.fit.model_choice import devices_of
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.gangs.member_view import MemberView, SearchEffort
from dra_scheduling.gangs.shortfall import MemberKind, NextStep, Shortfall
from dra_scheduling.gangs.topology_domains import path_of
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.gang_refusals import Obstacle, TriedDomain
from dra_scheduling.state.node_state import NodeState
from dra_scheduling.topology.node_sets import NodeMask


class PartialGang:
    """A gang during a search. Members are assumed in a statement and taken back, last in, first out."""

    def __init__(
        self, cluster: Cluster, trial: Statement, step: NextStep, root: Shortfall, budget: SearchBudget
    ) -> None:
        self.cluster, self.step, self.root = cluster, step, root
        self._trial = trial
        self.effort = SearchEffort(budget)
        self.placed: dict[ObjectKey, Assignment] = {}
        self.misses = 0
        """The number of dead ends that other nodes might have avoided."""
        self.crowded_out: MemberKind | None = None
        """The first kind that found no room after others were placed."""
        self.obstacle = Obstacle()
        self.obstacle_domain: TriedDomain | None = None
        self.obstacle_depth = -1
        """How many members were placed when the search met the `obstacle`; negative if it has met none."""
        self.refused: tuple[Pod, Refusal] | None = None
        """The first member that was refused whatever the node, for example by the limit of its queue."""
        self.limited_nodes = 0
        """The number of nodes that gave that refusal, if nodes of another model might not."""
        # Reading a charge derives those of all pods that the trial has touched, such as thousands of victims.
        limited = filter(cluster.limits.has_ceiling, (kind.pods[0] for kind in step.kinds))
        self.has_varying_charges = not all(map(cluster.charges.is_exact, limited))
        """Whether what a member is charged against a limit or quota depends on where it goes."""
        self.has_better_devices = False
        """Whether a member was given the first devices although it prefers others."""
        self.avoided: frozenset[DeviceID] | None = None
        """If members must not meet on a GPU, the GPUs of those that were placed before this search."""
        self._views: dict[MemberKind, MemberView] = {}
        self._fitted: dict[MemberKind, NodeMask] = {}
        self._classes = [kind.pod_class for kind in step.kinds if isinstance(kind.pod_class, PodClass)]

    def view(self, kind: MemberKind, pod: Pod | None = None) -> MemberView | None:
        """Return the view of this pod, or of any unplaced one of its kind; None if it is refused whatever the node."""
        view = self._views.get(kind)
        if view is not None and (pod is None or view.pod is pod):
            return view
        pod = pod or next(one for one in kind.pods if one.key not in self.placed)
        resolved: ResolvedClaims | Refusal = self.step.resolved[pod.key]
        # Members change one another's class only through claims in common, volumes, and the limits of their queue.
        may_differ = self.placed and (self.step.shared_claims or pod.has_storage or self.cluster.queues)
        if may_differ:
            resolved = usable_claims(self.cluster, pod)
        if isinstance(resolved, Refusal):
            self.refused = self.refused or (pod, resolved)
            return None
        found = class_of(self.cluster, pod, resolved) if may_differ else kind.pod_class
        if isinstance(found, Refusal):
            self.refused = self.refused or (pod, found)
            return None
        view = self._views[kind] = MemberView(self.cluster, self.effort, pod, resolved, found, self.step)
        if kind.only is not None:
            view.only = kind.only
        return view

    def assuming(self, assignment: Assignment) -> Iterator[None]:
        """Yield once with the member assumed. It is taken back only if the search comes back for more."""
        point, views = self._trial.checkpoint(), self._views
        if not self._fitted:
            self._fitted = {kind: view.fitting(self.cluster.topology.nodes.everything) for kind, view in views.items()}
        self._trial.assume(assignment)
        self.placed[assignment.pod.key], self._views = assignment, {}
        yield
        self._trial.rollback(point)
        self.placed.popitem()
        self._views = views
        for view in views.values():
            view.expire()

    def miss(self, obstacle: Obstacle, kind: MemberKind, domain: TriedDomain | None = None) -> None:
        """Take note of a dead end for members of this kind."""
        if self.placed:
            self.crowded_out = self.crowded_out or kind
        self.misses += 1
        if len(self.placed) > self.obstacle_depth:
            self.obstacle = self._with_limit(obstacle, kind)
            self.obstacle_domain, self.obstacle_depth = domain, len(self.placed)

    def _with_limit(self, obstacle: Obstacle, kind: MemberKind) -> Obstacle:
        """Name the reasons of the nodes that took the kind at first, if the placed members have left it none."""
        view, fitted = self._views.get(kind), self._fitted.get(kind, 0)
        # Rules across nodes keep no reason for each node.
        if not self.placed or obstacle.detail or view is None or view.pod_class.local is not None:
            return obstacle
        if view.pod.metadata.name != obstacle.member or view.summary() is None:
            return obstacle
        reasons = view.pod_class.ordered.ranking.reasons_on(self.cluster.topology.nodes.names_in(fitted))
        return replace(obstacle, detail=", ".join(sorted(reasons)))

    def note_limit(self, view: MemberView) -> None:
        """Remember it if every node with room would take the pod's queue over a limit."""
        summary = view.summary() if self.has_varying_charges and self.refused is None else None
        for one in summary.folded if summary else ():
            if one.reason in {OVER_LIMIT, OVER_QUOTA}:
                refusal = Refusal(reason=one.reason, message=one.message, wake=FREES_QUOTA, queue=one.queue)
                self.refused = view.pod, refusal
                self.limited_nodes = one.nodes if self.cluster.queues.models else 0

    def planned_nodes(self, pod: Pod) -> list[str]:
        """Return the nodes that were promised to the pod or are meant for it."""
        hints = self.step.hints[pod.key]
        meant = nodes_meant_for(self.cluster, pod)
        return [node for node in (*hints.nominated, *meant) if node not in hints.failed]

    @cached_property
    def all_claims(self) -> ClaimQuery:
        """The claims of all kinds of members, on any node: whatever tells devices apart for this gang."""
        claims: list[ParsedClaim] = []
        for pod_class in self._classes:
            offers = self.cluster.offers if len(pod_class.extended) > 1 else ()
            for offered in sorted({frozenset(), pod_class.extended, *offers}, key=sorted):
                need = pod_class.needs.on(offered, self.cluster.classes)
                if not isinstance(need, Refusal) and need.query is not None:
                    claims += need.query.claims
        return ClaimQuery(claims)

    def fitting_by_kind(self) -> list[NodeMask]:
        """Return the fitting nodes of each kind that has unplaced pods."""
        left = (kind for kind in self.step.kinds if any(pod.key not in self.placed for pod in reversed(kind.pods)))
        return [view.fitting(self.cluster.topology.nodes.everything) for view in map(self.view, left) if view]

    def node_signature(self, node: str, fitting: list[NodeMask]) -> Hashable:
        """Return a value that is equal for nodes that can swap roles in the rest of the search."""
        cluster, query = self.cluster, self.all_claims
        state, bit = cluster.nodes[node], cluster.topology.nodes.bits[node]
        reached = cluster.pools.on_node(state.place)
        pools = tuple(
            pool for pool in reached if any(pool.verdict(criteria).matching for criteria in query.all_criteria)
        )
        devices = query.node_devices(pools, cluster.ledger)
        if devices is None or any(pool.takes_of_node for pool in pools):
            return node
        return (
            state.signature,
            devices.content,
            tuple(_of_model(one, state, pools) for one in cluster.queues.models.by_name.values()),
            tuple(pool if cluster.pools.is_shared(pool.key) else None for pool in pools),
            tuple(bool(nodes & bit) for nodes in fitting),
            tuple((one.domain_of(state.node), state.place.labels.get(one.key)) for one in self.step.domains),
            tuple(path_of(cluster, labels, node)[:depth] for labels, depth in self._levels),
        )

    @cached_property
    def tells_devices_apart(self) -> bool:
        """Whether it can matter to a member which devices of a class another has. The search then prefers none."""
        if len(self.step.pods) == 1 or not any(one.needs.requested.query for one in self._classes):
            return False
        needs = [one.needs.on(frozenset(), self.cluster.classes) for one in self._classes]
        if any(isinstance(one, Refusal) for one in needs):
            return True
        queries = [one.query for one in needs if not isinstance(one, Refusal) and one.query is not None]
        all_criteria = {
            (ask.alternative.class_name, ask.alternative.criteria) for one in queries for ask, *_ in one.asks
        }
        return len(all_criteria) > len(dict(all_criteria)) or not all(one.is_plain for one in queries)

    @cached_property
    def tells_nodes_apart(self) -> bool:
        """Whether members read more of a node than `node_signature` holds."""
        return any(one.pod.has_storage for one in self._classes)

    @cached_property
    def _levels(self) -> set[tuple[tuple[str, ...], int]]:
        return {(one.levels.labels, one.levels.required) for one in self.root.walk() if one.levels}


def _of_model(model: DeviceResource, state: NodeState, pools: Iterable[PoolOnNode]) -> Hashable:
    return has_labels(model, state.node.metadata.labels) and tuple(devices_of(model, pool) for pool in pools)
