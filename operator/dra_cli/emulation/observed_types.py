"""Plays the role `nodeclaims`, which notes on an InstanceType how its nodes differ from what it promises."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_scheduling.basics.features import Features
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, Expanded, expand
from dra_scheduling.inventory.daemonset_overhead import DaemonSets
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.nodeclaims.observed_room import doubted, observed_with
from dra_scheduling.wire import KubernetesObject


def with_observed_types(
    objects: Sequence[KubernetesObject], features: Features, now: str
) -> Sequence[KubernetesObject]:
    """Return the objects with what each InstanceType has learnt from the nodes of its NodeClaims by that time."""
    if not any(isinstance(one, InstanceType) for one in objects):
        return objects
    claims = {one.name: one for one in objects if isinstance(one, NodeClaim)}
    nodes = {one.name: one for one in objects if isinstance(one, Node)}
    daemons = DaemonSets()
    for daemon in (one for one in objects if isinstance(one, DaemonSet)):
        daemons.apply(daemon)
    selected = daemons.selected_labels
    by_type = grouped_by(claims.values(), lambda one: one.metadata.labels.get(INSTANCE_TYPE_LABEL, ""))

    def observed(value: InstanceType) -> InstanceType:
        own = [one for one in by_type.get(value.instance_type, ()) if value.belongs_to(one.spec.node_class_ref.name)]
        if not (own or value.observed.nodes) or not isinstance(expanded := expand(value, features), Expanded):
            return value
        # A node as promised counts only after one that differs, which may come later in the input.
        for claim in (*own, *own):
            node = nodes.get(claim.status.node_name)
            if node is not None and (room := observed_with(value, expanded, claim, node, selected=selected, now=now)):
                value = replace(value, status=replace(value.status, observed=room))
        room = doubted(value, expanded, claims.get, now)
        return replace(value, status=replace(value.status, observed=room)) if room else value

    return [observed(one) if isinstance(one, InstanceType) else one for one in objects]
