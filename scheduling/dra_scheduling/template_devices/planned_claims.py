"""The claims of one pod: which are settled already, and what the others ask for."""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from types import MappingProxyType

import msgspec

from dra_scheduling.allocation.claims import validation
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedClaim, parse_claim
from dra_scheduling.allocation.claims.validation import Called, NotCompiled
from dra_scheduling.allocation.outcomes import Answer
from dra_scheduling.basics.features import DEFAULT_FEATURES, PRIORITIZED_LIST, Features
from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.refusals import Refusal, framed
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.devices import INCOMPLETE, INVALID, PoolOnNode
from dra_scheduling.model.claims import DeviceSubRequest, ExactDeviceRequest, ResourceClaim, ResourceClaimSpec
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.slices import DeviceClass, DeviceSelector

MAX_KEPT_ANSWERS = 16_384
NO_NAMES: Mapping[ObjectKey, Called] = MappingProxyType({})
_encoder = msgspec.json.Encoder(enc_hook=str)
ONLY_EXACTLY = "only Exactly requests are supported"
NOT_FOUND = "not found"
SELECTOR_TYPE = "unsupported selector type"
NOT_COMPILED = "failed to compile"
CONSTRAINT_TYPE = "unsupported constraint type"
TOO_MANY = "exceeding maximum"
ALL_PRUNED = "all instance types pruned"
ALWAYS = {validation.CLASS_MISSING: NOT_FOUND, validation.TOO_MANY_DEVICES: TOO_MANY}
OF_POOLS = {INVALID: "invalid", INCOMPLETE: "incomplete"}


class Question:
    """The claims to search for, with the answers by the signature of a search space."""

    __slots__ = ("_answers", "query")

    def __init__(self, claims: Iterable[ParsedClaim]) -> None:
        self.query = ClaimQuery(tuple(claims))
        self._answers: dict[Hashable, Answer] = {}

    def known(self, looks: Hashable) -> Answer | None:
        """Return what a search space with this signature answered."""
        return self._answers.get(looks)

    def keep(self, looks: Hashable, answer: Answer) -> None:
        """Keep the answer for all search spaces with this signature."""
        keep_bounded(self._answers, looks, answer, MAX_KEPT_ANSWERS)


class PodClaims:
    """The claims of a pod, each once, whatever number of times the pod names it; made once and asked of all candidates.

    A claim is read only if something has to be found for it, so that an allocated one needs no class. `names` are what
    people call the claims, where that is not their own name.
    """

    __slots__ = ("_allowed", "_classes", "_features", "_names", "claims")

    def __init__(
        self,
        claims: Iterable[ResourceClaim],
        classes: Mapping[str, DeviceClass],
        features: Features = DEFAULT_FEATURES,
        names: Mapping[ObjectKey, Called] = NO_NAMES,
    ) -> None:
        self.claims = tuple({claim.key: claim for claim in claims}.values())
        self._classes = classes
        self._features = features
        self._names = names
        self._allowed: dict[ObjectKey, frozenset[str]] = {}

    def restrict(self, claim: ResourceClaim, allowed: frozenset[str]) -> None:
        """Allow only these alternatives of a claim."""
        self._allowed[claim.key] = allowed

    def content(self, searched: Iterable[ResourceClaim]) -> Hashable:
        """Return what pods with equal questions have in common, given the same classes and features."""
        return tuple([(_encoder.encode((self._name(one), one.spec)), self._allowed.get(one.key)) for one in searched])

    def question(self, searched: Iterable[ResourceClaim]) -> Question | Refusal:
        """Return what is to be searched for, or what is wrong with the first claim that cannot be served anywhere."""
        parsed = []
        for claim in searched:
            one = validated(self._name(claim), claim.spec, self._classes, self._features)
            if isinstance(one, Refusal):
                return one
            allowed = self._allowed.get(claim.key)
            parsed.append(one if allowed is None else one.restricted_to(allowed))
        return Question(parsed)

    def _name(self, claim: ResourceClaim) -> Called:
        return self._names.get(claim.key, claim.metadata.name)


def validated(
    name: Called, spec: ResourceClaimSpec, classes: Mapping[str, DeviceClass], features: Features
) -> ParsedClaim | Refusal:
    """Return the claim ready for a search, or the refusal that holds for every candidate."""
    parsed = parse_claim(name, spec, classes, features)
    if not isinstance(parsed, Refusal):
        return parsed
    phrase = _phrase(parsed, spec, classes, features)
    return with_known_phrase(parsed, phrase) if phrase else parsed


def with_known_phrase(refusal: Refusal, phrase: str) -> Refusal:
    """Return the refusal with the phrase that people look for."""
    return framed(refusal, f"{phrase}: ")


def pool_problem_text(pools: Iterable[PoolOnNode]) -> str:
    """Return what is wrong with pools that must not be handed out."""
    reasons = {pool.pool.problem.reason for pool in pools if pool.pool.problem is not None}
    return " and ".join(word for reason, word in OF_POOLS.items() if reason in reasons)


def _phrase(refusal: Refusal, spec: ResourceClaimSpec, classes: Mapping[str, DeviceClass], features: Features) -> str:
    if refusal.reason in ALWAYS:
        return ALWAYS[refusal.reason]
    if refusal.reason == validation.UNSUPPORTED:
        has_lists = any(request.first_available for request in spec.devices.requests)
        return ONLY_EXACTLY if has_lists and not features.has(PRIORITIZED_LIST) else ""
    if refusal.reason == validation.INVALID_CLASS:
        used = (classes[asked.device_class_name] for asked in _asked(spec) if asked.device_class_name in classes)
        return _of_selectors(selector for one in used for selector in one.spec.selectors)
    if isinstance(refusal, NotCompiled):
        return _of_selectors(selector for asked in _asked(spec) for selector in asked.selectors)
    is_unknown = ((one.match_attribute is None) == (one.distinct_attribute is None) for one in spec.devices.constraints)
    return CONSTRAINT_TYPE if any(is_unknown) else ""


def _asked(spec: ResourceClaimSpec) -> Iterator[ExactDeviceRequest | DeviceSubRequest]:
    return (one for request in spec.devices.requests for _, one in alternatives_of(request))


def _of_selectors(selectors: Iterable[DeviceSelector]) -> str:
    return SELECTOR_TYPE if any(selector.cel is None for selector in selectors) else NOT_COMPILED
