"""The cluster's default spread constraints, for pods without their own that belong to a Service or a controller."""

from collections.abc import Mapping
from functools import lru_cache

import msgspec

from dra_scheduling.basics.requirements import HOSTNAME_LABEL, ZONE_LABEL
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pod_topology import DO_NOT_SCHEDULE, SCHEDULE_ANYWAY, TopologyArgs, TopologySpreadConstraint
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import ReplicaSet, ReplicationController, SelectingObject, Service, StatefulSet
from dra_scheduling.topology import pod_selectors
from dra_scheduling.topology.pod_terms import KEPT_WORKLOADS, NO_TERMS, PodTerms, spread_terms
from dra_scheduling.topology.term_faults import selector_faults, spread_faults

SYSTEM_DEFAULTS = (
    TopologySpreadConstraint(HOSTNAME_LABEL, SCHEDULE_ANYWAY, max_skew=3),
    TopologySpreadConstraint(ZONE_LABEL, SCHEDULE_ANYWAY, max_skew=5),
)
NAMED_DEFAULTS = {"system": None, "none": ()}
# The selector is deduced for each pod.
DEFAULT_FIELDS = frozenset(TopologySpreadConstraint.__struct_encode_fields__) - {"labelSelector", "matchLabelKeys"}
CONTROLLERS: Mapping[tuple[str, str], type[SelectingObject]] = {
    (KIND_OF[kind].api_versions[0], kind.__name__): kind for kind in (ReplicationController, ReplicaSet, StatefulSet)
}


class DefaultSpread:
    """The selectors of Services and controllers. Source: kube-scheduler's `helper.DefaultSelector`."""

    def __init__(self, args: TopologyArgs) -> None:
        self._constraints = SYSTEM_DEFAULTS if args.default_constraints is None else args.default_constraints
        self.has_hard = any(one.when_unsatisfiable == DO_NOT_SCHEDULE for one in self._constraints)
        self._selectors: dict[tuple[type[SelectingObject], ObjectKey], pod_selectors.Conjunction] = {}
        self._services = pod_selectors.SelectorIndex[ObjectKey]()

    def put(self, kind: type[SelectingObject], key: ObjectKey, value: SelectingObject | None) -> bool:
        """Store the selector of an object, or remove it; return whether it changed."""
        before, now = self._selectors.pop((kind, key), ()), () if value is None else _selector_of(value)
        if before and kind is Service:
            self._services.remove(key)
        if now:
            self._selectors[kind, key] = now
            if kind is Service:
                self._services.add(key, pod_selectors.PodSelector(now, (key.namespace,)))
        return before != now

    def terms_for(self, pod: Pod) -> PodTerms:
        """Return the default constraints with the selector deduced for the pod; none if it belongs to nothing."""
        if not self._selectors or not self._constraints:
            return NO_TERMS
        meta, owner = pod.metadata, pod.metadata.controller
        services = (self._selectors[Service, key] for key in self._services.candidates(pod))
        found = [one for selector in services if pod_selectors.holds(selector, meta.labels) for one in selector]
        if owner is not None and (kind := CONTROLLERS.get((owner.api_version, owner.kind))):
            of_owner = self._selectors.get((kind, ObjectKey(meta.namespace, owner.name)), ())
            if kind is ReplicationController:
                # Its selector is a map like those of Services, and is merged over them.
                found = [one for one in found if all(one.key != other.key for other in of_owner)]
            found += of_owner
        return self.terms_among(meta.namespace, tuple(found)) if found else NO_TERMS

    def terms_among(self, namespace: str, selector: pod_selectors.Conjunction) -> PodTerms:
        """Return the default constraints for the selected pods."""
        return _terms(self._constraints, namespace, selector) if self._constraints else NO_TERMS


def default_constraints_of(text: str) -> tuple[TopologySpreadConstraint, ...] | None:
    """Return `TopologyArgs.default_constraints` for `system`, `none` or a JSON list. Raises `ValueError`."""
    if text in NAMED_DEFAULTS:
        return NAMED_DEFAULTS[text]
    try:
        written = msgspec.json.decode(text, type=list[dict[str, object]])
        allowed = [{name: value for name, value in one.items() if name in DEFAULT_FIELDS} for one in written]
        constraints = msgspec.convert(allowed, tuple[TopologySpreadConstraint, ...])
    except msgspec.DecodeError as error:
        raise ValueError(f"expected system, none or a JSON list of topology spread constraints: {error}") from error
    for number, one in enumerate(constraints):
        unknown = sorted(written[number].keys() - DEFAULT_FIELDS)
        if faults := [*(f"{name}: not allowed in a default constraint" for name in unknown), *spread_faults(one)]:
            raise ValueError(f"[{number}].{faults[0]}")
    return constraints


@lru_cache(KEPT_WORKLOADS)
def _terms(
    constraints: tuple[TopologySpreadConstraint, ...], namespace: str, requirements: pod_selectors.Conjunction
) -> PodTerms:
    selector = pod_selectors.PodSelector(pod_selectors.conjunction(requirements), (namespace,))
    return spread_terms((one, selector) for one in constraints)


def _selector_of(value: SelectingObject) -> pod_selectors.Conjunction:
    selector = value.spec.selector
    if isinstance(selector, dict):
        return pod_selectors.conjunction(pod_selectors.equalities(selector))
    return () if any(selector_faults("", selector)) else pod_selectors.requirements_of(selector)
