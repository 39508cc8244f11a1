"""A pod that is to be planned for: its pod class, its variants, and its claims as the allocator wants them."""

from collections.abc import Hashable
from copy import copy

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.claims.pod_claims import PodClaim, ResolvedClaims, resolve
from dra_scheduling.allocation.claims.validation import Called
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import Requirement, on_new_nodes
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.job_terms import waiting_terms
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cluster.statement import as_unplaced
from dra_scheduling.devices.ledger import special_holder
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.special_claim import SpecialClaim
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed, display_name
from dra_scheduling.fit.rules import demands
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.claims import (
    AllocationResult,
    DeviceClaim,
    ResourceClaim,
    ResourceClaimSpec,
    ResourceClaimStatus,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.node_selectors import NodeSelectorTerm
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.pod_requirements import Variant, away_from, preferred_models, preferred_terms, variants
from dra_scheduling.state.node_failures import BINDS_KEEP_FAILING, MAY_BE_REJECTED, REJECTS_PODS
from dra_scheduling.state.node_sources import MachineSource
from dra_scheduling.template_devices import PodClaims, Replanning

_encoder = msgspec.json.Encoder(enc_hook=str)
NOBODY_GOES = Replanning()
Content = tuple[bytes, ...]


class PastFailures(msgspec.Struct, frozen=True):
    """The `sources` of the nodes that have failed a pod, oldest first, and why it gets no more from there now."""

    sources: tuple[MachineSource, ...] = ()
    doubt: str = ""

    @property
    def refusal(self) -> Refusal:
        """The `doubt` as a refusal."""
        reason = REJECTS_PODS if self.doubt == MAY_BE_REJECTED else BINDS_KEEP_FAILING
        return Refusal(reason=reason, message=self.doubt, wake=ClusterEvent.NODE)

    def closes(self, pool: str) -> bool:
        """Whether the pod gets no new node of that NodePool now."""
        return bool(self.doubt) and any(source.pool == pool for source in self.sources)


NO_FAILURES = PastFailures()


class PendingPod:
    """One pod, with what was found out about it; pods of one class and without claims of their own share `group`."""

    __slots__ = (
        "_claims",
        "_classes",
        "_content",
        "_features",
        "_group",
        "away",
        "checks",
        "confinement",
        "domains",
        "failures",
        "has_storage",
        "plain_checks",
        "pod",
        "pod_class",
        "preferred",
        "resolved",
        "variants",
    )

    def __init__(
        self,
        pod: Pod,
        pod_class: PodClass,
        resolved: ResolvedClaims,
        classes: ClassIndex,
        features: Features,
        payer: Hashable = None,
    ) -> None:
        self.pod = pod
        self.pod_class = pod_class
        self.resolved = resolved
        preferences = tuple(preferred_terms(pod_class)) if pod_class.local is not None else ()
        models = preferred_models(pod, pod_class)
        self.variants: tuple[Variant, ...] = variants(pod, demands(pod_class.checks), (*preferences, *models))
        self.failures = NO_FAILURES
        self.away: tuple[Requirement, ...] = ()
        """What keeps a new node from failing like an earlier one, the best first."""
        self.domains = tuple([one for check in pod_class.checks for one in check.domains])
        """The required terms of affinity and spread, which decide where a host may be."""
        self.preferred = tuple([one.preference for one in preferences])
        self.checks = tuple(
            one for one in pod_class.checks if not (one.rule.is_of_instance_type or one.terms() or one.domains)
        )
        """The rules to ask whatever the labels and the machine are; `plain_checks` are those to ask of plain hosts."""
        self.plain_checks = tuple(one for one in self.checks if one.rule.minds_plain_hosts)
        # Claims that somebody made by hand may be shared, and where the devices of one are binds its other pods.
        own = tuple(item.claim.key for item in resolved.claims if _is_shared(item.claim))
        self._group: Hashable = (pod_class, own, payer)
        self.confinement: NodeSelectorTerm | None = None
        self.has_storage = pod.has_storage
        self._content: Content | None = None
        self._classes = classes
        self._features = features
        self._claims: dict[Hashable, PodClaims] = {}

    @property
    def group(self) -> Hashable:
        """What it has in common with the pods that get the same answers. A shared volume ties it to the other users."""
        own = self._group if self.confinement is None else (self._group, self.confinement)
        return (own, self.pod_class.view.volumes.shared_claims(self.pod)) if self.has_storage else own

    @property
    def content(self) -> Content:
        """What the claims ask for, whatever they are called; empty where more than that matters."""
        if self._content is None:
            self._content = self._read_content()
        return self._content

    def _read_content(self) -> Content:
        items, need = self.resolved.claims, self.pod_class.needs.on(frozenset(), self._classes)
        if isinstance(need, Refusal) or any(item.allocation is not None for item in items):
            return ()
        own = tuple(_encoder.encode(item.claim.spec) for item in items)
        if need.special is None:
            return own
        # What is left of the special claim on a machine that offers some resources itself follows from these two.
        resources = sorted((mapping.request_name, mapping.resource_name) for mapping in need.special.mappings)
        return *own, _encoder.encode((need.special.requests, resources))

    @property
    def shared_claims(self) -> tuple[ObjectKey, ...]:
        """The claims without devices that other pods may name, too."""
        return shared_claims_of(self.resolved)

    @property
    def known_keys(self) -> tuple[ObjectKey, ...]:
        """The claims of the pod, those included that it would get for extended resources where it was asked so far."""
        return tuple({claim.key: None for one in self._claims.values() for claim in one.claims})

    def avoid(self, failures: PastFailures) -> None:
        """Put the NodePools and types of these failures last. That outranks all that the pod only prefers."""
        self.failures, self.away, self._group = failures, away_from(failures.sources), (self._group, failures)
        self.variants = (*(one.within((step,)) for step in self.away for one in self.variants), *self.variants)

    def confined(self, term: NodeSelectorTerm) -> PendingPod:
        """Return the pod with one more term that its node must meet."""
        if not term.match_expressions:
            return self
        found, more = copy(self), on_new_nodes(term) or ()
        found.variants = tuple(replace(one.within(more), terms=(*one.terms, term)) for one in self.variants)
        found.confinement = term
        return found

    def claims(self, need: ExtendedNeed) -> PodClaims | None:
        """Return the pod's claims where its extended resources are served like this, None if there are none."""
        known = self._claims.get((need.special, need.allowed))
        if known is not None:
            return known
        claims = [_with_allocation(item) for item in self.resolved.claims]
        names: dict[ObjectKey, Called] = {item.claim.key: display_name(item) for item in self.resolved.claims}
        if need.special is not None and need.special.requests:
            special = _special_of(self.pod, need.special)
            claims.append(special)
            if need.query is not None:
                names[special.key] = need.query.claims[-1].title
        if not claims:
            return None
        found = PodClaims(claims, self._classes.classes, self._features, names)
        for item, allowed in zip(self.resolved.unallocated, need.allowed, strict=False):
            found.restrict(item.claim, allowed)
        self._claims[need.special, need.allowed] = found
        return found

    def claim_keys(self, need: ExtendedNeed) -> tuple[ObjectKey, ...]:
        """Return the claims that get devices where the extended resources are served like this."""
        claims = self.claims(need)
        return () if claims is None else tuple(claim.key for claim in claims.claims)


def shared_claims_of(resolved: ResolvedClaims) -> tuple[ObjectKey, ...]:
    """Return those of a pod's claims without devices that other pods may name, too."""
    return tuple(item.claim.key for item in resolved.unallocated if _is_shared(item.claim))


def _is_shared(claim: ResourceClaim) -> bool:
    owner = claim.metadata.controller
    return owner is None or owner.kind != "Pod"


def _special_of(pod: Pod, special: SpecialClaim) -> ResourceClaim:
    """Return the special claim as it would be made; its name says to people what it is and is no object's."""
    meta = ObjectMeta(
        name=f"extended resources of {pod.metadata.name}",
        namespace=pod.metadata.namespace,
        uid=special_holder(pod.metadata.uid),
    )
    return ResourceClaim(metadata=meta, spec=ResourceClaimSpec(devices=DeviceClaim(requests=special.requests)))


def _with_allocation(item: PodClaim) -> ResourceClaim:
    """Return the claim with the allocation that is on its way to it, if one is."""
    if item.allocation is None or item.claim.status.allocation is not None:
        return item.claim
    return replace(item.claim, status=replace(item.claim.status, allocation=item.allocation))


def ask(cluster: Cluster, pod: Pod, replanning: Replanning = NOBODY_GOES) -> PendingPod | Refusal:
    """Return what the pod asks for, or what it waits for whatever nodes there are.

    A pod that has a node, or leaves one, is asked as it will be without. Claims that are planned anew have no devices.
    """
    known = cluster.failures
    if pod.spec.node_name or pod.metadata.uid in replanning.deleting:
        failures = PastFailures(known.failed_sources(pod)) if known.has_any else NO_FAILURES
        return _asked(cluster, as_unplaced(pod), _anew(cluster, pod, replanning), failures)
    failures = PastFailures(known.failed_sources(pod), known.against_new_node(pod)) if known.has_any else NO_FAILURES
    if failures.doubt:
        has_untried = any(not failures.closes(template.name) for template in cluster.inventory.templates())
        if not (has_untried and known.may_change_pool(pod)):
            return failures.refusal
    resolved = usable_claims(cluster, pod)
    if not isinstance(resolved, Refusal) and any(replanning.concerns(item.claim) for item in resolved.claims):
        resolved = _anew(cluster, pod, replanning)
    return _asked(cluster, pod, resolved, failures)


def _asked(
    cluster: Cluster, pod: Pod, resolved: ResolvedClaims | Refusal, failures: PastFailures
) -> PendingPod | Refusal:
    if isinstance(resolved, Refusal):
        return resolved
    pod_class = class_of(cluster, pod, resolved)
    if isinstance(pod_class, Refusal):
        return pod_class
    job = cluster.jobs.job_of(pod) if cluster.queues else None
    payer = job and waiting_terms(cluster, job, pod).quota
    asked = PendingPod(pod, pod_class, resolved, cluster.classes, cluster.features, payer)
    if failures.sources:
        asked.avoid(failures)
    return asked


def _anew(cluster: Cluster, pod: Pod, replanning: Replanning) -> ResolvedClaims | Refusal:
    claims = cluster.claims

    def is_replanned(key: ObjectKey) -> bool:
        claim = claims.get(key)
        return claim is not None and replanning.concerns(claim)

    def claim_of(key: ObjectKey) -> ResourceClaim | None:
        claim = claims.get(key)
        return replace(claim, status=ResourceClaimStatus()) if claim is not None and is_replanned(key) else claim

    def allocation_of(key: ObjectKey) -> AllocationResult | None:
        return None if is_replanned(key) else claims.intended_allocation(key)

    return resolve(pod, claim_of, allocation_of, claims.intended_consumers, cluster.jobs.group_of(pod))
