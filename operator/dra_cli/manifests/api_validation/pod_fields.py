"""What the API server refuses of the fields of a pod that scheduling reads (pkg/apis/core/validation of Kubernetes)."""

from collections.abc import Collection, Container, Iterator, Mapping

from dra_cli.manifests.api_validation import validators as valid
from dra_cli.manifests.api_validation.validators import Faults, Json, Validator, all_of, at, one_of, required, text
from dra_cli.manifests.api_validation.volume_fields import POD_VOLUMES
from dra_scheduling.basics.resources import HUGEPAGES_PREFIX
from dra_scheduling.extended_resources.resource_names import is_explicit_name, is_extended_name
from dra_scheduling.wire import WireFault
from kube_cel.functions.kubernetes import has_shape
from kube_cel.quantity import NANO_PER_UNIT

CLAIM_SOURCES = ("resourceClaimName", "resourceClaimTemplateName")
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
        yield from at(f"{field}.*", valid.LABEL_KEY)(term, path)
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


_SELECTION = all_of(at("labelSelector", valid.LABEL_SELECTOR), _label_keys)
_TERM = all_of(
    _SELECTION,
    _not_in_both_lists,
    required("topologyKey", valid.LABEL_KEY),
    at("namespaceSelector", valid.LABEL_SELECTOR),
    at("namespaces.*", valid.DNS_LABEL),
)
_CONSTRAINT = all_of(
    _SELECTION,
    required("topologyKey"),
    required("maxSkew", valid.POSITIVE),
    required("whenUnsatisfiable", one_of("DoNotSchedule", "ScheduleAnyway")),
    at("minDomains", valid.POSITIVE),
    _min_domains_only_if_hard,
    *(at(policy, one_of("Honor", "Ignore")) for policy in ("nodeAffinityPolicy", "nodeTaintsPolicy")),
)
POD_TOPOLOGY = all_of(
    *(at(steps, _TERM) for steps in TERMS),
    *(at(f"{one}.{PREFERRED}.*", valid.WEIGHT, required("podAffinityTerm")) for one in AFFINITIES),
    at("topologySpreadConstraints", _one_for_each_key, at("*", _CONSTRAINT)),
)


def _one_source(entry: Json, path: str) -> Faults:
    sources = [key for key in CLAIM_SOURCES if entry.get(key) is not None]
    if len(sources) != 1:
        yield WireFault(path, f"expected one of {', '.join(CLAIM_SOURCES)}, got {'both' if sources else 'neither'}")


def _containers(spec: Json, path: str) -> Faults:
    names = {entry.get("name") for entry in spec.get("resourceClaims") or () if entry}
    listed = at("*.name", text(names.__contains__, "an entry of spec.resourceClaims"))
    for field in ("initContainers", "containers"):
        yield from at(f"{field}.*.resources", at("claims", listed, _used_once), _CONTAINER_RESOURCES)(spec, path)


def _used_once(claims: Json, path: str) -> Faults:
    for number, entry in enumerate(claims if isinstance(claims, list) else ()):
        if isinstance(entry, Mapping) and entry in claims[:number]:
            problem = f"expected each claim and request once, {entry.get('name')} is there before"
            yield WireFault(f"{path}[{number}]", problem)


def _amounts(amounts: Json, path: str) -> Faults:
    for name, amount in amounts.items():
        if valid.nano_of(amount) < 0:
            yield WireFault(f'{path}["{name}"]', f"expected no negative amount, got {amount}")
        elif is_extended_name(name) and valid.nano_of(amount) % NANO_PER_UNIT:
            yield WireFault(f'{path}["{name}"]', f"expected a whole number, got {amount}")


def _within_limits(resources: Json, path: str) -> Faults:
    limits = resources.get("limits") or {}
    for name, amount in (resources.get("requests") or {}).items():
        here, limit = f'{path}.requests["{name}"]', limits.get(name)
        is_exact = is_explicit_name(name) or name.startswith(HUGEPAGES_PREFIX)
        if limit is None:
            if is_exact:
                yield WireFault(here, "expected a limit of the same amount: this resource cannot be overcommitted")
        elif is_exact and valid.nano_of(amount) != valid.nano_of(limit):
            yield WireFault(here, f"expected as much as the limit of {limit}, got {amount}")
        elif valid.nano_of(amount) > valid.nano_of(limit):
            yield WireFault(here, f"expected at most the limit of {limit}, got {amount}")


def _key_unless_exists(toleration: Json, path: str) -> Faults:
    if not toleration.get("key") and toleration.get("operator") != "Exists":
        yield WireFault(f"{path}.operator", "expected Exists where no key is named")


def _is_for_pods(name: str) -> bool:
    return name in {"cpu", "memory"} or name.startswith(HUGEPAGES_PREFIX)


def _is_for_containers(name: str) -> bool:
    return _is_for_pods(name) or name == "ephemeral-storage" or "/" in name


_OF_CONTAINER = all_of(valid.keys(text(_is_for_containers, "a standard resource or a name with a domain")), _amounts)
_OF_POD = all_of(valid.keys(text(_is_for_pods, "cpu, memory or hugepages for a whole pod")), _amounts)
_CONTAINER_RESOURCES = all_of(at("requests", _OF_CONTAINER), at("limits", _OF_CONTAINER), _within_limits)
_PORT = text(lambda port: 0 <= valid.nano_of(port) <= valid.nano_of(65535), "a port up to 65535")
_CONTAINER = all_of(
    at("name", valid.DNS_LABEL),
    at("imagePullPolicy", one_of("Always", "IfNotPresent", "Never")),
    at("ports.*", at("containerPort", _PORT), at("hostPort", _PORT), at("protocol", one_of("TCP", "UDP", "SCTP"))),
)
_NAME_IF_ANY = text(lambda name: not name or has_shape("dns1123Subdomain", name), "a DNS subdomain, such as gpu-1")
_CLAIM_NAMES = all_of(*(at(one, valid.OBJECT_NAME) for one in CLAIM_SOURCES))
_POD_SPEC = all_of(
    at("containers.*", _CONTAINER),
    at("initContainers.*", _CONTAINER),
    at("restartPolicy", one_of("Always", "OnFailure", "Never")),
    *(at(field, _NAME_IF_ANY) for field in ("nodeName", "priorityClassName", "runtimeClassName", "serviceAccountName")),
    valid.unique("resourceClaims.*.name"),
    at("resourceClaims.*", required("name", valid.DNS_LABEL), _one_source, _CLAIM_NAMES),
    valid.unique("containers.*.name", "initContainers.*.name"),
    _containers,
    at("resources", at("requests", _OF_POD), at("limits", _OF_POD)),
    at("tolerations.*", valid.TOLERATION, _key_unless_exists),
    # Gt and Lt are behind a feature gate, which a cluster may have on.
    at("tolerations.*.operator", one_of("Exists", "Equal", "Gt", "Lt")),
    at("tolerations.*.effect", one_of("NoSchedule", "PreferNoSchedule", "NoExecute")),
    at("nodeSelector", valid.LABELS),
    at(f"affinity.nodeAffinity.{REQUIRED}.nodeSelectorTerms.*", valid.NODE_SELECTOR_TERM),
    at(f"affinity.nodeAffinity.{PREFERRED}.*", valid.WEIGHT, at("preference", valid.NODE_SELECTOR_TERM)),
    POD_TOPOLOGY,
    POD_VOLUMES,
)


def pod_spec(labels: Collection[str]) -> Validator:
    """Return the validator of the spec of a pod with these label keys."""
    return all_of(_POD_SPEC, label_keys_not_in_selectors(labels)) if labels else _POD_SPEC
