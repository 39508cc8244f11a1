"""What the API server refuses of pod affinity and topology spread constraints (pkg/apis/core/validation)."""

from collections.abc import Container, Iterator

from dra_cli.manifests.api_validation.validators import (
    DNS_LABEL,
    LABEL_KEY,
    LABEL_SELECTOR,
    POSITIVE,
    WEIGHT,
    Faults,
    Json,
    Validator,
    all_of,
    at,
    one_of,
    required,
)
from dra_scheduling.wire import WireFault

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
AFFINITIES = ("affinity.podAffinity", "affinity.podAntiAffinity")
TERMS = tuple(f"{one}.{terms}" for one in AFFINITIES for terms in (f"{REQUIRED}.*", f"{PREFERRED}.*.podAffinityTerm"))
CONSTRAINTS = "topologySpreadConstraints.*"


def label_keys_not_in_selectors(labels: Container[str]) -> Validator:
    """Return a validator of the spec of a pod with these labels: the server adds `matchLabelKeys` to the selector."""

    def validate(term: Json, path: str) -> Faults:
        selected = (term.get("labelSelector") or {}).get("matchLabels") or {}
        for here, key in _match_label_keys(term, path):
            if key in labels and key in selected:
                yield WireFault(here, f"expected a key that is not in labelSelector, got {key}")

    return all_of(*(at(steps, validate) for steps in (*TERMS, CONSTRAINTS)))


def _match_label_keys(term: Json, path: str) -> Iterator[tuple[str, str]]:
    return ((f"{path}.matchLabelKeys[{number}]", key) for number, key in enumerate(term.get("matchLabelKeys") or ()))


def _label_keys(term: Json, path: str) -> Faults:
    for field in ("matchLabelKeys", "mismatchLabelKeys"):
        yield from at(f"{field}.*", LABEL_KEY)(term, path)
        if term.get(field) and term.get("labelSelector") is None:
            yield WireFault(f"{path}.{field}", "expected none without a labelSelector")


def _not_in_both_lists(term: Json, path: str) -> Faults:
    for here, key in _match_label_keys(term, path):
        if key in (term.get("mismatchLabelKeys") or ()):
            yield WireFault(here, f"expected a key that is not in mismatchLabelKeys, got {key}")


def _min_domains_only_if_hard(constraint: Json, path: str) -> Faults:
    if constraint.get("minDomains") is not None and constraint.get("whenUnsatisfiable") != "DoNotSchedule":
        yield WireFault(f"{path}.minDomains", "expected none unless whenUnsatisfiable is DoNotSchedule")


def _one_for_each_key(constraints: Json, path: str) -> Faults:
    pairs = [(one.get("topologyKey"), one.get("whenUnsatisfiable")) for one in constraints if one]
    for number, (key, when) in enumerate(pairs):
        if (key, when) in pairs[:number]:
            yield WireFault(f"{path}[{number}]", f"expected one constraint for {key} with {when}, got a second one")


_SELECTION = all_of(at("labelSelector", LABEL_SELECTOR), _label_keys)
_TERM = all_of(
    _SELECTION,
    _not_in_both_lists,
    required("topologyKey", LABEL_KEY),
    at("namespaceSelector", LABEL_SELECTOR),
    at("namespaces.*", DNS_LABEL),
)
_CONSTRAINT = all_of(
    _SELECTION,
    required("topologyKey"),
    required("maxSkew", POSITIVE),
    required("whenUnsatisfiable", one_of("DoNotSchedule", "ScheduleAnyway")),
    at("minDomains", POSITIVE),
    _min_domains_only_if_hard,
    *(at(policy, one_of("Honor", "Ignore")) for policy in ("nodeAffinityPolicy", "nodeTaintsPolicy")),
)
POD_TOPOLOGY = all_of(
    *(at(steps, _TERM) for steps in TERMS),
    *(at(f"{one}.{PREFERRED}.*", WEIGHT, required("podAffinityTerm")) for one in AFFINITIES),
    at("topologySpreadConstraints", _one_for_each_key, at("*", _CONSTRAINT)),
)
