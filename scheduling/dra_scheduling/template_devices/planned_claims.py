"""The claims of one pod: which are settled already, and what the others ask for."""

from collections.abc import Hashable, Iterable, Mapping
from types import MappingProxyType

import msgspec

from dra_scheduling.allocation.allocation_outcomes import Answer
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.claims.requests import ParsedClaim
from dra_scheduling.allocation.claims.validation import Called
from dra_scheduling.basics.features import DEFAULT_FEATURES, Features
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.template_devices.template_claim_validation import validated

MAX_KEPT_ANSWERS = 16_384
NO_NAMES: Mapping[ObjectKey, Called] = MappingProxyType({})
_encoder = msgspec.json.Encoder(enc_hook=str)


class Question:
    """What is to be searched for, and the answers of boards by their looks."""

    __slots__ = ("_answers", "query")

    def __init__(self, claims: Iterable[ParsedClaim]) -> None:
        self.query = ClaimQuery(tuple(claims))
        self._answers: dict[Hashable, Answer] = {}

    def known(self, looks: Hashable) -> Answer | None:
        """Return what a board that looks like this answered."""
        return self._answers.get(looks)

    def keep(self, looks: Hashable, answer: Answer) -> None:
        """Keep the answer for all boards that look the same."""
        if len(self._answers) >= MAX_KEPT_ANSWERS:
            self._answers.clear()
        self._answers[looks] = answer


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
