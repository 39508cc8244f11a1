"""Proves by counting that no choice of models keeps a gang within the limits of its queues.

Without it, the search would try every way to spread the members over the nodes of a limited model.
"""

from collections.abc import Sequence
from functools import reduce
from operator import or_

from dra_scheduling.charges.queue_limits import Ceiling
from dra_scheduling.gangs.member_view import MemberView
from dra_scheduling.gangs.partial_gang import PartialGang
from dra_scheduling.gangs.shortfall import Shortfall
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.topology.node_sets import NodeMask

_Members = tuple[MemberView, int, int]
"""A kind of members, their number, and the least that each is charged."""


def exceeds_model_limits(gang: PartialGang, group: Shortfall, nodes: NodeMask) -> bool:
    """Whether too few members fit on these nodes. If so, the gang takes note of the limit as its refusal."""
    cluster = gang.cluster
    if not (gang.has_varying_charges and cluster.queues.models) or gang.step.shared_claims or cluster.limits.is_waived:
        return False
    kinds: list[_Members] = []
    for kind, count in group.demand.items():
        if count and (view := gang.view(kind)):
            has_choice = any(one.alternatives[1:] for claim in view.pod_class.claims for one in claim.requests)
            least_of = cluster.charges.least_demand if has_choice else cluster.charges.demand
            if each := least_of((view.pod,)).get(GPU, 0):
                kinds.append((view, count, each))
    return any(_is_short(gang, some, nodes) for some in [*zip(kinds), *([kinds] if kinds[1:] else ())])


def _are_alike(views: Sequence[MemberView]) -> bool:
    """Whether all ask for the same, as a leader and its workers often do, so that one's room is that of all."""

    def asked_by(view: MemberView) -> object:
        pod_class, specs = view.pod_class, [item.claim.spec for item in view.resolved.claims]
        return view if pod_class.ports or view.pod.has_storage else (pod_class.requests, specs)

    return all(asked_by(one) == asked_by(views[0]) for one in views[1:])


def _room(kinds: Sequence[_Members], among: NodeMask) -> int:
    """Return a bound on how many of the members the nodes hold."""
    views = [view for view, _, _ in kinds]
    apart = sum(min(view.room(among, count).pods, count) for view, count, _ in kinds)
    if not views[1:] or not _are_alike(views) or any(one.only for one in views):
        return apart
    together = 0
    for node in views[0].pod_class.view.topology.nodes.names_in(reduce(or_, (one.fitting(among) for one in views))):
        if (together := together + max(one.rooms.on(node)[0] for one in views)) >= apart:
            break
    return min(together, apart)


def _is_short(gang: PartialGang, kinds: Sequence[_Members], nodes: NodeMask) -> bool:
    cluster, sets, pods = gang.cluster, gang.cluster.topology.nodes, [view.pod for view, _, _ in kinds]
    wanted, each = sum(count for _, count, _ in kinds), min(each for _, _, each in kinds)
    on_one = dict.fromkeys(cluster.queues.models.of_gpu, wanted * each)
    ceilings = [one for one in cluster.limits.ceilings(pods[0], on_one) if one.is_exceeded_by(on_one)]
    fitting, met = 0, list[tuple[Ceiling, int, NodeMask]]()
    for one in sorted(ceilings, key=lambda one: one.bound - one.used):
        own = sets.mask_of(cluster.charges.nodes_with_only(one.resource, pods, sets.names_in(nodes)))
        allowed, free, nodes = max(one.bound - one.used, 0) // each, _room(kinds, own), nodes & ~own
        fitting += min(allowed, free)
        met += [(one, allowed, own)] if allowed < free else ()
    if not met or (lacking := wanted - fitting - _room(kinds, nodes)) <= 0:
        return False
    ceiling, allowed, own = met[0]
    gang.refused = pods[0], ceiling.refusal({ceiling.resource: (allowed + lacking) * each})
    gang.limited_nodes = own.bit_count() if ceiling.resource not in cluster.charges.least_demand(pods) else 0
    return True
