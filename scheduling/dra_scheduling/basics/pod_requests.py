"""What a pod takes of a node, summed as Kubernetes sums it.

Source: `PodRequests` of k8s.io/component-helpers/resource, KEP-753 (sidecars), KEP-2837 (pod-level resources),
KEP-5517 (what devices take of the node).
"""

from collections.abc import Callable, Iterable, Mapping

from dra_scheduling.basics.mappings import add_amounts
from dra_scheduling.basics.resources import CPU, HUGEPAGES_PREFIX, PODS, Resources, base_units
from dra_scheduling.model.pods import Container, NodeAllocatableResourceClaimStatus, Pod
from kube_cel.quantity import NANO_PER_UNIT, Quantity

SIDECAR_POLICY = "Always"
POD_LEVEL_RESOURCES = frozenset({CPU, "memory"})


def pod_requests(pod: Pod, of_claims: Iterable[NodeAllocatableResourceClaimStatus] = ()) -> Resources:
    """Return all that the pod takes, itself counted as one of `pods`, in base units without zeros.

    `of_claims` is what its devices take of the node. Pod-level requests replace what containers and claims take;
    overhead is added.
    """
    total = with_claims(taken_by_containers(pod, container_requests), of_claims)
    return with_overhead(total | pod_level_requests(pod), pod)


def with_claims(total: dict[str, int], of_claims: Iterable[NodeAllocatableResourceClaimStatus]) -> dict[str, int]:
    """Add what devices take of the node to a total in nano units, and return it."""
    return add_amounts(total, taken_by_claims(of_claims).items())


def with_overhead(total: dict[str, int], pod: Pod) -> Resources:
    """Add the overhead and the pod itself to a total in nano units, and return it in base units."""
    _add(total, pod.spec.overhead)
    total.pop("swap", None)  # Its limit is no request.
    total[PODS] = NANO_PER_UNIT
    return base_units(total)


def taken_by_containers(pod: Pod, wanted_by: Callable[[Container], Mapping[str, Quantity]]) -> dict[str, int]:
    """Return what the containers take at most, in nano units.

    It is the larger of what runs for good (containers and sidecars) and of the worst moment while init containers run
    one after another beside the sidecars started before them.
    """
    total: dict[str, int] = {}
    for container in pod.spec.containers:
        _add(total, wanted_by(container))
    sidecars: dict[str, int] = {}
    worst: dict[str, int] = {}
    for container in pod.spec.init_containers:
        wanted = wanted_by(container)
        if is_sidecar(container):
            _add(total, wanted)
            _add(sidecars, wanted)
            raise_to(worst, sidecars)
        else:
            moment = dict(sidecars)
            _add(moment, wanted)
            raise_to(worst, moment)
    raise_to(total, worst)
    return total


def taken_by_claims(claims: Iterable[NodeAllocatableResourceClaimStatus]) -> dict[str, int]:
    """Return what devices take of the node, in nano units: what they are of it, and what their use costs."""
    total: dict[str, int] = {}
    for claim in claims:
        _add(total, {each.name: each.quantity for each in claim.mapping})
        for each in claim.overhead:
            _add(total, {each.name: each.per_pod} if each.per_pod is not None else {})
            _add(total, {each.name: each.per_container * len(claim.containers)} if each.per_container else {})
    return total


def container_requests(container: Container) -> dict[str, Quantity]:
    """Return the effective requests of one container."""
    return container.resources.requested


def is_sidecar(init_container: Container) -> bool:
    """Whether an init container keeps running beside the containers (KEP-753)."""
    return init_container.restart_policy == SIDECAR_POLICY


def _add(total: dict[str, int], more: Mapping[str, Quantity]) -> None:
    for name, quantity in more.items():
        total[name] = total.get(name, 0) + quantity.nano


def raise_to(total: dict[str, int], least: Mapping[str, int]) -> None:
    """Raise each amount of the total to at least the one given."""
    for name, nano in least.items():
        if nano >= total.get(name, 0):
            total[name] = nano


def pod_level_requests(pod: Pod) -> dict[str, int]:
    """Return the pod-level requests, which replace the containers' sum, in nano units.

    A limit alone counts for hugepages and for what no container asks for: that is how the server defaults it.
    """
    resources = pod.spec.resources
    if not (resources.requests or resources.limits):
        return {}
    summed = POD_LEVEL_RESOURCES.intersection(taken_by_containers(pod, container_requests))
    limits = {name: quantity for name, quantity in resources.limits.items() if name not in summed}
    return {name: quantity.nano for name, quantity in (limits | resources.requests).items() if is_pod_level(name)}


def is_pod_level(name: str) -> bool:
    """Whether a pod as a whole can ask for the resource."""
    return name in POD_LEVEL_RESOURCES or name.startswith(HUGEPAGES_PREFIX)
