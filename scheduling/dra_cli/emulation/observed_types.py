"""Plays the role `nodeclaims`, which notes on an InstanceType that its nodes have less than it promises."""

from collections.abc import Sequence

from msgspec.structs import replace

from dra_scheduling.basics.features import Features
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.instancetypes import INSTANCE_TYPE_LABEL, Expanded, expand
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node
from dra_scheduling.nodeclaims.observed_room import observed_with
from dra_scheduling.wire import KubernetesObject


def with_observed_types(objects: Sequence[KubernetesObject], features: Features) -> Sequence[KubernetesObject]:
    """Return the objects with what each InstanceType has learnt from the nodes of its NodeClaims."""
    claims = [one for one in objects if isinstance(one, NodeClaim)]
    if not claims:
        return objects
    nodes = {one.name: one for one in objects if isinstance(one, Node)}
    by_type = grouped_by(claims, lambda one: one.metadata.labels.get(INSTANCE_TYPE_LABEL, ""))

    def observed(value: InstanceType) -> InstanceType:
        own = [one for one in by_type.get(value.instance_type, ()) if value.belongs_to(one.spec.node_class_ref.name)]
        if own and isinstance(expanded := expand(value, features), Expanded):
            # A node with enough counts only after one with too little, which may come later in the input.
            for claim in (*own, *own):
                node = nodes.get(claim.status.node_name)
                if node is not None and (room := observed_with(value, expanded, claim, node)):
                    value = replace(value, status=replace(value.status, observed=room))
        return value

    return [observed(one) if isinstance(one, InstanceType) else one for one in objects]
