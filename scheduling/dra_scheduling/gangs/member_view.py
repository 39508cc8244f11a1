"""The nodes for one member in one state of a search: the best one, and the room for pods like it."""

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.requirements import pinned_node
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.evaluate import Evaluator
from dra_scheduling.fit.plugins.inter_pod_affinity import AntiAffinityDomains
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.node_ranking import Fit, Summary, Unknown, Verdict
from dra_scheduling.gangs.domain_room import ClassRoom, RoomTree, room_of
from dra_scheduling.gangs.node_room import PodRoom
from dra_scheduling.gangs.shortfall import NextStep, terms_of_class
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.node_sets import NodeMask


class SearchEffort:
    """The steps that a search has taken. `is_undecided` once the allocator has given up on some node."""

    def __init__(self, budget: SearchBudget) -> None:
        self.budget = budget
        self.steps = 0
        self.is_undecided = False


class MemberView:
    """The nodes for one member. It is valid until the statement changes, and again after a rollback and `expire`."""

    def __init__(
        self,
        cluster: Cluster,
        effort: SearchEffort,
        pod: Pod,
        resolved: ResolvedClaims,
        pod_class: PodClass,
        step: NextStep,
    ) -> None:
        self._cluster, self._effort, self._sets = cluster, effort, cluster.topology.nodes
        self.pod, self.resolved, self.pod_class = pod, resolved, pod_class
        self._shared = frozenset(
            index for index, item in enumerate(resolved.unallocated) if item.claim.key in step.shared_claims
        )
        self.only = pinned_node(item.allocation.node_selector for item in resolved.claims if item.allocation)
        """The one node that may take the pod, if that is known. Then no other is evaluated."""
        self._closing = [one for key, one in terms_of_class(pod_class).items() if key not in step.opening]
        self._evaluator: Evaluator | None = None
        self._is_ranked = False

    @property
    def rooms(self) -> ClassRoom:
        """The kept room of the class."""
        return room_of(self._cluster, self.pod_class, self._shared)

    def expire(self) -> None:
        """Take note that the kept answers of the class may be those of another state."""
        self._evaluator, self._is_ranked = None, False

    def fitting(self, among: NodeMask) -> NodeMask:
        """Return the nodes that take the pod now, or could after other members are placed."""
        if self.only is None:
            self._rank()
            among &= self.pod_class.ordered.nodes
        else:
            among &= self._sets.bits[self.only] if type(self._evaluate(self.only)) is Fit else 0
        for domains in self._closing:
            among = domains.open_among(among)
        return among

    def best(self, among: NodeMask) -> str | None:
        """Return the node to try first."""
        if self.only is not None:
            return self.only if self.fitting(among) else None
        self._rank()
        return self.pod_class.ranking_within(among).best(self._cluster.changes, self._evaluate)

    def summary(self) -> Summary | None:
        """Return why no node of the cluster takes the pod, None if one does."""
        self.expire()
        self._rank()
        ranking = self.pod_class.ranking
        return None if ranking.best(self._cluster.changes, self._evaluate) else ranking.summary()

    def tree(self, labels: tuple[str, ...]) -> RoomTree:
        """Return the room by domain."""
        self._rank()
        return self.rooms.tree(labels)

    def room(self, among: NodeMask, enough: int) -> PodRoom:
        """Return a bound on how many such pods the nodes hold. Counting stops at `enough`."""
        nodes = self.fitting(among)
        pods, limit, rooms = 0, "", self.rooms
        for node in self._sets.names_in(nodes):
            more, short = rooms.on(node) if self.only is None else rooms.bounds.on(self._cluster.nodes[node])
            pods, limit = pods + more, max(limit, short)
            if pods >= enough:
                break
        for domains in self._closing:
            if (
                isinstance(domains, AntiAffinityDomains)
                and domains.selects(self.pod)
                and domains.labelled_among(nodes) == nodes
            ):
                values = self._count_values(domains.key, nodes, min(pods, enough))
                pods, limit = min((pods, limit), (values, f"anti-affinity by {domains.key}"))
        return PodRoom(pods, limit)

    def _count_values(self, label: str, nodes: NodeMask, enough: int) -> int:
        values: set[str] = set()
        for node in self._sets.names_in(nodes):
            values.add(self._cluster.nodes[node].node.metadata.labels[label])
            if len(values) > enough:
                break
        return len(values)

    def _rank(self) -> None:
        if not self._is_ranked:
            self._is_ranked = True
            self.pod_class.ranking.refresh(self._cluster.nodes, self._cluster.changes, self._evaluate)
            self.pod_class.ordered.update()

    def _evaluate(self, node: str) -> Verdict | None:
        cluster, effort = self._cluster, self._effort
        if self._evaluator is None:
            devices = cluster.node_signatures.devices
            budget = effort.budget.after(effort.steps)
            self._evaluator = Evaluator(self.pod_class, cluster.nodes, devices, budget, cluster.changes)
        before = self._evaluator.steps
        verdict = self._evaluator.evaluate(node)
        effort.steps += self._evaluator.steps - before
        effort.is_undecided |= type(verdict) is Unknown
        return verdict
