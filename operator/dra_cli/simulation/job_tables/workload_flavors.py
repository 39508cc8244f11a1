"""Where a job may run: the nodes that its pods select, and under Kueue the flavors of its admission."""

from collections.abc import Iterator, Sequence

from dra_cli.terminal.label_selectors import parse_selector
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.kueue import KueueWorkload, PodSet
from dra_scheduling.model.pod_topology import DO_NOT_SCHEDULE
from dra_scheduling.model.pods import Pod, PodSpec
from dra_scheduling.queues.amounts import DeviceResource

_FORMS = {
    "In": "{} in ({})",
    "NotIn": "{} notin ({})",
    "Exists": "{}",
    "DoesNotExist": "!{}",
    "Gt": "{}>{}",
    "Lt": "{}<{}",
}


def flavors_and_selector(workload: KueueWorkload, gpu: DeviceResource) -> tuple[tuple[str, ...], str]:
    """Return the flavors and the node selector of the first pod set with devices, or else of the first one."""
    main = max(workload.spec.pod_sets, key=lambda one: _has_devices(one.template.spec, gpu), default=PodSet())
    admission = workload.status.admission
    assigned = (one for one in (admission.pod_set_assignments if admission else ()) if one.name == main.name)
    flavors = sorted({name for one in assigned for name in one.flavors.values()})
    return tuple(flavors), selector_of([main.template.spec], gpu)


def selector_of(specs: Sequence[PodSpec], gpu: DeviceResource) -> str:
    """Return the node selector of the first pod with devices, or else of the first one."""
    main = max(specs, key=lambda one: _has_devices(one, gpu), default=PodSpec())
    return ",".join(filter(_is_valid, _requirements(main)))


def lost_rules(specs: Sequence[PodSpec]) -> tuple[str, ...]:
    """Return the required rules of a job's pods that its one selector cannot express."""
    found = dict.fromkeys(rule for one in specs for rule in _lost_rules(one))
    differ = len({tuple(_requirements(one)) for one in specs}) > 1
    return (*found, *(["different node selectors for their pods"] if differ else []))


def _lost_rules(spec: PodSpec) -> Iterator[str]:
    affinity = spec.affinity
    required = affinity.node_affinity.required_during_scheduling_ignored_during_execution
    terms = required.node_selector_terms if required else ()
    if terms[1:] or any(one.match_fields for one in terms):
        yield "a nodeAffinity of several terms or with matchFields"
    for name, rule in (("podAffinity", affinity.pod_affinity), ("podAntiAffinity", affinity.pod_anti_affinity)):
        if rule.required_during_scheduling_ignored_during_execution:
            yield f"a {name}"
    if any(one.when_unsatisfiable == DO_NOT_SCHEDULE for one in spec.topology_spread_constraints):
        yield "topologySpreadConstraints"


def _has_devices(spec: PodSpec, gpu: DeviceResource) -> bool:
    requests = pod_requests(Pod(ObjectMeta(), spec))
    return bool(spec.resource_claims) or any(counts_for(gpu, name) for name, _ in requests.items())


def flavors_in(text: str) -> tuple[str, ...]:
    """Return the flavors of a cell, which has them between bars."""
    return tuple(text.lower().replace("|", " ").split())


def _requirements(spec: PodSpec) -> Iterator[str]:
    """Yield what a node must meet, as in `kubectl get -l`. That cannot express an affinity with several terms."""
    yield from (f"{key}={value}" for key, value in sorted(spec.node_selector.items()))
    required = spec.affinity.node_affinity.required_during_scheduling_ignored_during_execution
    if required is not None and len(required.node_selector_terms) == 1:
        for one in required.node_selector_terms[0].match_expressions:
            yield _FORMS[one.operator].format(one.key, ",".join(one.values))


def _is_valid(requirement: str) -> bool:
    """Whether it can be read again. No server checks the pod template of a Workload."""
    try:
        parse_selector(requirement)
    except ValueError:
        return False
    return True
