"""One row of an explanation for each node: the refusals of all rules, where scheduling stops at the first."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from enum import StrEnum

import msgspec

from dra_reports.explain.request_counts import RequestCount, counts_on, missing_of, progress_of
from dra_reports.explain.shared_cache import ExplainCache
from dra_reports.waits.causes import NOT_WANTED
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.refusals import FoldedReason, Refusal, fold
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.equivalent_nodes import DeviceState
from dra_scheduling.fit.node_host import ClaimDevices, NodeHost
from dra_scheduling.fit.plugins.dynamic_resources import DynamicResources
from dra_scheduling.fit.plugins.node_allocatable_resources import NodeAllocatableResources
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.ranking.signature_verdicts import BY_SIGNATURE
from dra_scheduling.fit.rules import refusals, resource_refusals
from dra_scheduling.state.node_state import NodeState


class ResourceServer(StrEnum):
    """Who serves an extended resource on a node."""

    NODE = "node"
    DRA = "DRA"
    NOBODY = "nobody"


class Served(msgspec.Struct, frozen=True, kw_only=True):
    """An extended resource of the pod, and who serves it on a node: the node itself by device plugin, or a class.

    `free` is what the node has left, 0 where DRA serves: the request shows that.
    """

    resource: str
    wanted: int
    server: ResourceServer
    device_class: str = ""
    free: int = 0


class NodeView(msgspec.Struct, frozen=True, kw_only=True):
    """The refusals of one node: of the node itself (`obstacles`) and of its devices (`shortage`).

    `steps` is what it took to find out.
    """

    node: str
    obstacles: tuple[Refusal, ...]
    shortage: Refusal | None = None
    served: tuple[Served, ...] = ()
    requests: tuple[RequestCount, ...] = ()
    steps: int = 0

    @property
    def refusals(self) -> tuple[Refusal, ...]:
        """All of it."""
        return self.obstacles if self.shortage is None else (*self.obstacles, self.shortage)

    @property
    def signature(self) -> Hashable:
        """What makes two nodes look the same: figures about room, which differ everywhere, are left out."""
        return (
            tuple((refusal.reason, refusal.message) for refusal in self.refusals),
            self.requests,
            tuple((each.resource, each.server, each.device_class) for each in self.served),
        )

    @property
    def distance(self) -> tuple[int, int, int, int, int]:
        """How far the node is from taking the pod: its reasons, the lasting ones among them, missing devices, the rest.

        A device or room may become free any time; a label or a taint is there on purpose. Of two nodes without a device
        for it, that one is nearer whose devices pass more of the selectors.
        """
        lasting = sum(refusal.is_lasting for refusal in self.refusals)
        found = sum(refusal.found or 0 for refusal in self.refusals)
        return len(self.refusals), lasting, missing_of(self.requests), -progress_of(self.requests), -found


class NodeGroup(msgspec.Struct, frozen=True, kw_only=True):
    """Nodes that look the same to the pod, by name, and what the nearest of them says."""

    names: tuple[str, ...]
    view: NodeView

    @property
    def fits(self) -> bool:
        """Whether they take the pod."""
        return not self.view.refusals

    @property
    def reasons(self) -> tuple[FoldedReason, ...]:
        """What they have against it, with the figures of the nearest."""
        return tuple(msgspec.structs.replace(reason, nodes=len(self.names)) for reason in fold(self.view.refusals))


def wanted_groups(groups: Sequence[NodeGroup]) -> Sequence[NodeGroup]:
    """Return the groups that the pod's selector and affinity allow; all if there is none."""
    return [one for one in groups if all(each.reason not in NOT_WANTED for each in one.view.obstacles)] or groups


def node_groups(kept: ExplainCache, pod_class: PodClass) -> tuple[NodeGroup, ...]:
    """Return what `folded` makes of the views of all nodes. Of nodes in the same state only the first is searched."""
    cluster = kept.cluster
    queries = queries_of(cluster, pod_class)
    states = kept.device_states(queries)
    # A constraint compares attributes that the states do not tell apart.
    has_constraints = any(claim.rules for query in queries for claim in query.claims)
    is_by_state = not has_constraints and all(type(rule) in BY_SIGNATURE for rule, _ in pod_class.resource_checks)
    asker, held = _NodeAsker(cluster, pod_class, SearchBudget()), cluster.holds.nodes
    found: dict[Hashable, tuple[NodeView, list[str]]] = {}
    for name in sorted(cluster.nodes):
        state = cluster.nodes[name]
        obstacles = tuple(refusals(pod_class.checks, state))
        devices = None if states is None or state.migrating or state.twice or name in held else states.of(state.place)
        key = (obstacles, state.signature, devices) if is_by_state and devices else name
        if key not in found:
            found[key] = asker.view(state, obstacles, devices), []
        found[key][1].append(name)
    return _grouped(found.values())


def queries_of(cluster: Cluster, pod_class: PodClass) -> list[ClaimQuery]:
    """Return what the pods ask of devices; it depends on the extended resources that a node serves itself."""
    needs = (pod_class.needs.on(one, cluster.classes) for one in cluster.offers)
    return [need.query for need in needs if not isinstance(need, Refusal) and need.query is not None]


class _NodeAsker:
    """Asks one node after another, with as many search steps for all as scheduling the pod has."""

    def __init__(self, cluster: Cluster, pod_class: PodClass, budget: SearchBudget) -> None:
        self._cluster, self._class = cluster, pod_class
        self._host = NodeHost(pod_class, ClaimDevices(cluster.pools, cluster.ledger, cluster.classes), budget)
        self._counts: dict[Hashable, tuple[RequestCount, ...]] = {}

    def view(self, state: NodeState, obstacles: tuple[Refusal, ...], devices: DeviceState | None = None) -> NodeView:
        cluster, host, shortage = self._cluster, self._host.visit(state), None
        steps = host.steps
        for rule, refusal in resource_refusals(self._class.resource_checks, host):
            if isinstance(rule, DynamicResources | NodeAllocatableResources):
                shortage = shortage or refusal
            else:
                obstacles += (refusal,)
        key = (devices or state.node.name, state.offered)
        if key not in self._counts:
            self._counts[key] = counts_on(self._class, host, cluster.pools.on_node(state.place), cluster.ledger)
        return NodeView(
            node=state.node.name,
            obstacles=obstacles,
            shortage=shortage,
            served=tuple(_served(cluster, self._class, state)),
            requests=self._counts[key],
            steps=host.steps - steps,
        )


def group_title(node: str, count: int) -> str:
    """Return how a table names `count` equivalent nodes, of which this is one."""
    return f"{node} (+{count - 1:,} equivalent)" if count > 1 else node


def _grouped(views: Iterable[tuple[NodeView, list[str]]]) -> tuple[NodeGroup, ...]:
    equivalent = grouped_by(views, lambda one: one[0].signature)
    groups = [
        NodeGroup(
            names=tuple(sorted(name for _, names in same for name in names)),
            view=min((view for view, _ in same), key=lambda view: (view.distance, view.node)),
        )
        for same in equivalent.values()
    ]
    return tuple(sorted(groups, key=lambda group: (group.view.distance, group.view.node)))


def _served(cluster: Cluster, pod_class: PodClass, state: NodeState) -> Iterator[Served]:
    for name in sorted(pod_class.extended):
        wanted, item = pod_class.requests.get(name), cluster.classes.serving(name)
        if name in state.offered:
            yield Served(resource=name, wanted=wanted, server=ResourceServer.NODE, free=state.free[name])
        elif item is not None:
            yield Served(resource=name, wanted=wanted, server=ResourceServer.DRA, device_class=item.metadata.name)
        else:
            yield Served(resource=name, wanted=wanted, server=ResourceServer.NOBODY)
