"""What a pod of another scheduler still has to get, and whether a node has that.

Only the node's own rules, amounts and devices are judged. Volumes, ports and rules between pods are taken to pass: a
wrong "fits" costs time, and a wrong "does not fit" gives room twice.
"""

from collections.abc import Mapping
from hashlib import blake2b

import msgspec

from dra_scheduling.allocation.allocator import survey
from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.allocation.claims.requests import ParsedClaim, parse_claim
from dra_scheduling.allocation.outcomes import Impossible
from dra_scheduling.basics.features import COMPARISON_OPERATORS, Features
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.requirements import pinned_node
from dra_scheduling.devices import PoolIndex, PoolOnNode
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.contested_room import selected_by
from dra_scheduling.fit.plugins.node_unschedulable import NodeInitialized
from dra_scheduling.fit.pod_needs import ExtendedNeed, PodNeeds, Queries
from dra_scheduling.fit.rules import NODE_RULES, BarePod, first_refusal, prepare
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimSpec, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_names
from dra_scheduling.state.node_state import NodeState

SEARCH_STEPS = 500
"""A search that needs more counts as a fit."""
# kube-scheduler does not wait for Karpenter to initialize a node.
_RULES = tuple(rule for rule in NODE_RULES if not isinstance(rule, NodeInitialized))
_FEATURES = Features.of({COMPARISON_OPERATORS: True})
_encoder = msgspec.json.Encoder(enc_hook=str, order="deterministic")


class InboundDemand(Value, frozen=True, kw_only=True):
    """What equal pods ask for. `pod` is one of them, and `claims` are not allocated yet; None is one that is not seen.

    `node` is the only one that they can go to, if there is such. With `is_chosen`, their scheduler has named it.
    """

    pod: Pod
    claims: tuple[ResourceClaimSpec | None, ...] = ()
    has_special_claim: bool = False
    node: str = ""
    is_chosen: bool = False

    @property
    def key(self) -> str:
        """A name that equal demands share."""
        spec = self.pod.spec
        terms = spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
        where = self.node, self.is_chosen, spec.node_name, spec.node_selector, terms, spec.tolerations
        what = pod_requests(self.pod).amounts, self.claims, self.has_special_claim
        return blake2b(_encoder.encode((spec.scheduler_name, where, what)), digest_size=12).hexdigest()

    @property
    def is_met(self) -> bool:
        """Whether the pod is bound, and its devices are seen too: the watch of claims may be behind."""
        lacks_special = self.pod.status.extended_resource_claim_status is not None and not self.has_special_claim
        return bool(self.pod.spec.node_name) and not self.claims and not lacks_special


def demand_of(
    pod: Pod,
    claims: Mapping[ObjectKey, ResourceClaim],
    templates: Mapping[ObjectKey, ResourceClaimTemplate],
    special: ResourceClaim | None,
) -> InboundDemand:
    """Return what the pod asks for beyond its allocated claims."""
    names, namespace = claim_names(pod), pod.metadata.namespace
    wanted: list[ResourceClaimSpec | None] = []
    selectors = [pod.spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution]
    for entry in pod.spec.resource_claims:
        claim = claims.get(ObjectKey(namespace, names.get(entry.name, "")))
        if claim is not None and claim.status.allocation is not None:
            selectors.append(claim.status.allocation.node_selector)
        elif claim is not None:
            wanted.append(claim.spec)
        elif names.get(entry.name, True):
            template = templates.get(ObjectKey(namespace, entry.resource_claim_template_name))
            wanted.append(None if template is None else template.spec.spec)
    if (extended := None if special is None else special.status.allocation) is not None:
        selectors.append(extended.node_selector)
    return InboundDemand(
        pod=pod,
        claims=tuple(wanted),
        has_special_claim=extended is not None,
        node=pod.spec.node_name or pinned_node(selectors) or "",
        is_chosen=bool(pod.spec.node_name),
    )


class DemandFit:
    """A demand, prepared to be asked of nodes. It holds until a DeviceClass changes."""

    def __init__(self, demand: InboundDemand, pools: PoolIndex, classes: ClassIndex) -> None:
        self._demand, self._pools, self._classes = demand, pools, classes
        self._checks = prepare(_RULES, BarePod(demand.pod, features=_FEATURES)).checks
        parsed = [one and parse_claim("claim", one, classes.classes, pools.features) for one in demand.claims]
        known = tuple(one for one in parsed if isinstance(one, ParsedClaim))
        self._may_want_any = len(known) < len(parsed)
        self._needs = PodNeeds(demand.pod, ResolvedClaims(), known, Queries(), pools.features)
        self.has_devices = bool(parsed or self._needs.extended)

    def need_on(self, state: NodeState) -> ExtendedNeed | None:
        """Return what such a pod would take on the node, None if nothing there serves one of its resources."""
        need = self._needs.on(state.offered, self._classes)
        if not isinstance(need, ExtendedNeed):
            return None
        return (
            ExtendedNeed(node=need.node, query=self._needs.requested.query) if self._demand.has_special_claim else need
        )

    def has_room(self, need: ExtendedNeed, state: NodeState) -> bool:
        """Whether the node takes such a pod, but for its devices."""
        return need.node.has_room_in(state.free) and first_refusal(self._checks, state) is None

    def finds_devices(self, need: ExtendedNeed, state: NodeState, ledger: Ledger) -> bool:
        """Whether the node may have the devices."""
        found = need.query and survey(need.query, state.place, self._pools, ledger, SEARCH_STEPS)
        return not isinstance(found, Impossible)

    def selects(self, need: ExtendedNeed | None, pool: PoolOnNode) -> int:
        """Return the devices of the pool that such a pod could be given."""
        return pool.everything if self._may_want_any else selected_by((need or self._needs.requested).query, pool)
