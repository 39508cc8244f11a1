"""A device plugin and a DRA driver for the same hardware do not know which devices the other one has given out.

Neither does the API: it has only a number for a device plugin. When a node changes from one to the other, the new one
must therefore not be used until all pods that were served by the old one have ended. While it has both, it
serves one way at a time: that of the pods which are there, or else of the first that comes. A pod that asks for the
plugin's resource gets it from the plugin, as kube-scheduler would decide.

`extendedResourceClaimStatus` cannot be cleared. A pod that went to a plugin after a failed attempt with DRA is
therefore recognized only by its BindRequest. Without that, it keeps new pods from the node's plugin until it ends.

A job that needs the node to change over must be allowed to evict every pod that prevents it. Otherwise it evicts none.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.validation import class_selector_texts
from dra_scheduling.basics.refusals import ClusterEvent, ReasonFacts, Refusal
from dra_scheduling.devices.device_criteria import selection
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.fit.host import PlannedUse, ResourceHost
from dra_scheduling.fit.rule import OnlyRequests, ResourceRule, RuleView, Wanted
from dra_scheduling.fit.two_ways import TwoWays
from dra_scheduling.state.node_state import NodeState
from kube_cel import CompileError

WAKE = ClusterEvent.ROOM | ClusterEvent.NODE | ClusterEvent.CLASSES | ClusterEvent.SLICES
ANNOUNCED_TWICE = "AnnouncedTwice"
PLUGIN, DRA = "the device plugin", "DRA"


class DevicePluginMigration(OnlyRequests, ResourceRule[RuleView]):
    """Keeps pods from devices that may be in use through the other mechanism. kube-scheduler has no such plugin."""

    name = "DevicePluginMigration"
    holds_for_group = True  # It refuses only nodes that are a group of their own.
    # It reads more only of a node that migrates or announces twice, which shares its signature with no other.
    reads_only_room = True

    def prepare(self, wanted: Wanted, view: RuleView) -> RuleView | None:
        """Return the view if the pods may need devices, else None."""
        return view if wanted.has_devices else None

    def fit(self, prepared: RuleView, host: ResourceHost) -> Sequence[Refusal]:
        """Refuse if the pod could get a device that a pod of the host may have through the other mechanism."""
        ways = prepared.two_ways
        state = None if ways is None else ways.nodes.get(host.node_name)
        if state is not None and state.has_separate_devices:
            return ()
        refusal = _of_migration(host, ways, state) if host.migrating else None
        if refusal is None and ways is not None:
            if state is not None and state.twice:
                refusal = _of_node(host, ways, state)
            elif (state is None or state.node.is_being_set_up) and (plan := host.planned_use()) is not None:
                refusal = _of_new_node(host, ways, plan)
        return () if refusal is None else (refusal,)


def _of_migration(host: ResourceHost, ways: TwoWays | None, state: NodeState | None) -> Refusal | None:
    for name in host.migrating:
        if host.need.node.get(name):
            return _refusal(name, DRA, PLUGIN)
        if not host.offers(name) and (
            _may_allocate(name, host)
            or (ways and state and ways.may_take(host.need.query, ways.pools_for(name, state.place), state.place))
        ):
            return _refusal(name, PLUGIN, DRA)
    return None


def _one_way(
    name: str, is_used: Callable[[str, str], object], *, of_plugin: bool, of_dra: bool, node: str = ""
) -> Refusal | None:
    """Refuse a pod that asks for the resource's devices both ways, or one way while the other `is_used` for it."""
    if of_plugin and of_dra:
        return _asks_both_ways(name, node)
    other = DRA if of_plugin else PLUGIN
    return _closed_by(other, name, node) if (of_plugin or of_dra) and is_used(name, other) else None


def _of_node(host: ResourceHost, ways: TwoWays, state: NodeState) -> Refusal | None:
    need, plan, node = host.need, host.planned_use(), state.place

    def is_used(name: str, way: str) -> object:
        if way == PLUGIN:
            return plan.amounts.get(name) if plan else state.from_plugin(name)
        is_planned = plan is not None and any(ways.may_take(query, state.twice[name], node) for query in plan.queries)
        return is_planned or ways.taken(state.twice[name], plan.leaving if plan else frozenset())

    for name, pools in state.twice.items():
        of_dra = ways.may_take(need.query, pools, node)
        if refusal := _one_way(name, is_used, of_plugin=bool(need.node.get(name)), of_dra=of_dra, node=node.name):
            return refusal
    return None


def _of_new_node(host: ResourceHost, ways: TwoWays, plan: PlannedUse) -> Refusal | None:
    """Refuse for the planned pods, or if DaemonSets, which come before any pod, use the other way on every machine."""
    if plan.has_separate_devices:
        return None
    need, found = host.need, list[Refusal]()

    def fits_beside(amounts: Mapping[str, int], queries: Iterable[ClaimQuery | None], names: Iterable[str]) -> bool:
        def is_used(name: str, way: str) -> object:
            return amounts.get(name) if way == PLUGIN else any(ways.may_take_later(one, name) for one in queries)

        for name in filter(ways.classes_for, filter(is_extended_name, names)):
            of_dra = ways.may_take_later(need.query, name)
            if refusal := _one_way(name, is_used, of_plugin=bool(need.node.get(name)), of_dra=of_dra):
                found.append(refusal)
                return False
        return True

    def is_in_the_way(plugin: str, query: ClaimQuery | None) -> bool:
        return not (fits_beside({plugin: 1}, (), (plugin,)) if plugin else fits_beside({}, (query,), need.node.amounts))

    fits = fits_beside(plan.amounts, plan.queries, (*need.node.amounts, *plan.amounts))
    return None if fits and host.avoid_daemons(is_in_the_way) else found[0]


def _closed_by(way: str, name: str, node: str = "") -> Refusal:
    message = f"a device plugin and DRA both announce {name}, and pods use {way}"
    return _announced_twice(message, node, WAKE | ClusterEvent.DEVICES | ClusterEvent.CLAIMS)


def _asks_both_ways(name: str, node: str = "") -> Refusal:
    message = f"a device plugin and DRA both announce {name}, and the pod needs devices from both"
    return _announced_twice(message, node, WAKE & ~ClusterEvent.ROOM | ClusterEvent.SUPPLY)


def _announced_twice(message: str, node: str, wake: ClusterEvent) -> Refusal:
    remedy = f"stop one of the two on node {node}, and let its pods end" if node else "run only one of the two"
    return Refusal(
        reason=ANNOUNCED_TWICE, message=message, wake=wake, details=(remedy,), facts=ReasonFacts(cause=remedy)
    )


def _may_allocate(name: str, host: ResourceHost) -> bool:
    """Whether the pod's claims may get devices of a driver that serves the resource on the host.

    Drivers are compared and not devices, because a partition is another device on the same hardware.
    """
    query, serving = host.need.query, host.classes.serving(name)
    if query is None or serving is None:
        return False
    try:
        served = selection(class_selector_texts(serving))
    except CompileError:
        # A broken class rules out no driver.
        served = selection(())
    wanted = [ask.alternative.criteria.selection for asks in query.asks for ask in asks if not ask.alternative.is_admin]
    return any(one.may_select(driver) for driver in filter(served.may_select, host.drivers()) for one in wanted)


def _refusal(name: str, old: str, new: str) -> Refusal:
    message = f"pods that got {name} from {old} must end first, or {new} could give out their devices again"
    return Refusal(reason="DevicePluginMigration", message=message, wake=WAKE)
