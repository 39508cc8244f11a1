"""What the pods of a class need: resources of the node itself, and devices from DRA.

The split between the two depends on the host, because a device plugin or DRA may serve an extended resource (KEP-5004).
"""

from weakref import WeakValueDictionary

import msgspec

from dra_scheduling.allocation.claims.pod_claims import PodClaim, ResolvedClaims
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedClaim, parse_claim
from dra_scheduling.allocation.claims.validation import Title
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.identity_cache import IdentityCache
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.pod_resize import incoming_surplus
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.resources import Resources
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.device_plugin_or_dra import Split, extended_names, split
from dra_scheduling.extended_resources.special_claim import SpecialClaim, limit_refusal, special_claim
from dra_scheduling.model.claims import DeviceClaim, ResourceClaimSpec
from dra_scheduling.model.expiry import on_expiry
from dra_scheduling.model.pods import Pod

_encoder = msgspec.json.Encoder(enc_hook=str)
_signed_claims = IdentityCache[tuple[str, bytes]]()
on_expiry(_signed_claims.clear)

Asked = tuple[bytes, ...]
"""What claims ask for, as text: one claim after the other, under the names that messages use."""


class ExtendedNeed(msgspec.Struct, frozen=True, kw_only=True):
    """What a pod needs on nodes that offer the same of its extended resources: from the node itself, and from DRA."""

    node: Resources
    special: SpecialClaim | None = None
    query: ClaimQuery | None = None
    """The claims of the pod, the special claim last; None where there is nothing to allocate."""
    allowed: tuple[frozenset[str], ...] = ()
    """By unallocated claim, the only alternatives that may be chosen; empty for any."""

    def restricted_to(self, allowed: tuple[frozenset[str], ...]) -> ExtendedNeed:
        """Return the need with only these alternatives."""
        claims = self.query.claims if self.query else ()
        query = ClaimQuery((*map(ParsedClaim.restricted_to, claims, allowed, strict=False), *claims[len(allowed) :]))
        return msgspec.structs.replace(self, query=query, allowed=allowed)


class Queries:
    """Queries by what claims ask for: pods that differ in anything else only have the answers of nodes in common.

    One lives as long as a pod class has it.
    """

    __slots__ = ("_known",)

    def __init__(self) -> None:
        self._known = WeakValueDictionary[Asked, ClaimQuery]()

    def of(self, asked: Asked, claims: tuple[ParsedClaim, ...]) -> ClaimQuery:
        """Return the query of these claims, which ask for this."""
        found = self._known.get(asked)
        if found is None:
            found = self._known[asked] = ClaimQuery(claims)
        return found


class PodNeeds:
    """The requests and claims of one class of pods. `claims` are the unallocated ones, parsed."""

    __slots__ = ("_asked", "_by_offer", "_claims", "_features", "_pod", "_queries", "extended", "requested", "surplus")

    def __init__(
        self,
        pod: Pod,
        resolved: ResolvedClaims,
        claims: tuple[ParsedClaim, ...],
        queries: Queries,
        features: Features = DEFAULT_FEATURES,
    ) -> None:
        self._features = features
        self._pod = pod
        self._claims = claims
        self._queries = queries
        self._asked = tuple(map(claim_signature, resolved.unallocated))
        self._by_offer: dict[frozenset[str], ExtendedNeed | Refusal] = {}
        self.requested = ExtendedNeed(node=pod_requests(pod), query=self._query(self._asked, claims))
        """The need as the pod states it, before any extended resource is turned into a claim."""
        self.extended = extended_names(self.requested.node)
        self.surplus = incoming_surplus(pod, self.requested.node)

    def on(self, offered: frozenset[str], classes: ClassIndex) -> ExtendedNeed | Refusal:
        """Return the need on a host that offers these resources itself, or why one of them cannot be served."""
        kind = self.extended & offered
        need = self._by_offer.get(kind)
        if need is None:
            need = self._by_offer[kind] = self._need(split(self.requested.node, kind, classes), classes)
        return need

    def _need(self, choice: Split | Refusal, classes: ClassIndex) -> ExtendedNeed | Refusal:
        if isinstance(choice, Refusal):
            return choice
        special = special_claim(self._pod, choice.dra) if choice.dra else None
        if special is None or not special.requests:
            return ExtendedNeed(node=choice.node, query=self._query(self._asked, self._claims))
        if (refusal := limit_refusal(special)) is not None:
            return refusal
        spec = ResourceClaimSpec(devices=DeviceClaim(requests=special.requests))
        title = _special_name(choice)
        resources = {mapping.request_name: mapping.resource_name for mapping in special.mappings}
        parsed = parse_claim(Title(title, dict(special.words), resources), spec, classes.classes, self._features)
        if isinstance(parsed, Refusal):
            return parsed
        asked = (*self._asked, _encoder.encode((title, special.words, special.requests)))
        return ExtendedNeed(node=choice.node, special=special, query=self._query(asked, (*self._claims, parsed)))

    def _query(self, asked: Asked, claims: tuple[ParsedClaim, ...]) -> ClaimQuery | None:
        return self._queries.of(asked, claims) if claims else None


def display_name(item: PodClaim) -> str:
    """Return what a person calls the claim: its own name, or the pod's name for it where a controller made it up."""
    return item.name if item.claim.metadata.controller is not None else item.claim.metadata.name


def claim_signature(item: PodClaim) -> bytes:
    """Return the part of a claim that decides where its pod fits."""
    if item.allocation is not None:
        return _encoder.encode((str(item.claim.key), item.allocation.node_selector, item.allocation.devices.results))
    name, spec = display_name(item), item.claim.spec
    known = _signed_claims.get(spec)
    if known is None or known[0] != name:
        known = _signed_claims.keep(spec, (name, _encoder.encode((name, spec))))
    return known[1]


def _special_name(choice: Split) -> str:
    """Return what a person calls the special claim, which nobody has seen: by the resource names in the pod."""
    return f"extended resource{'s' if len(choice.dra) > 1 else ''} {', '.join(choice.dra)}"
