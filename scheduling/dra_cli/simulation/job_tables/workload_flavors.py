"""Where a Workload of Kueue may run: the flavors of its admission, and the nodes that its pods select."""

from collections.abc import Iterator

from dra_cli.terminal.label_selectors import parse_selector
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.kueue import KueueWorkload, PodSet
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

    def has_devices(pod_set: PodSet) -> bool:
        requests = pod_requests(Pod(ObjectMeta(), pod_set.template.spec))
        return bool(pod_set.template.spec.resource_claims) or any(counts_for(gpu, name) for name, _ in requests.items())

    main, admission = max(workload.spec.pod_sets, key=has_devices, default=PodSet()), workload.status.admission
    assigned = (one for one in (admission.pod_set_assignments if admission else ()) if one.name == main.name)
    flavors = sorted({name for one in assigned for name in one.flavors.values()})
    return tuple(flavors), ",".join(filter(_is_valid, _requirements(main.template.spec)))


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
