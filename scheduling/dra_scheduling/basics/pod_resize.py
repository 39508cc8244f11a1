"""What a pod on a node holds while it is resized in place, and what it counts as in the score of that node.

Source: `PodRequests` of k8s.io/component-helpers/resource with `UseStatusResources`; KEP-1287 and KEP-5419.
"""

from collections.abc import Mapping, Sequence
from operator import attrgetter
from typing import NamedTuple

import msgspec

from dra_scheduling.basics.mappings import keep_bounded
from dra_scheduling.basics.pod_requests import (
    container_requests,
    is_pod_level,
    pod_level_requests,
    raise_to,
    taken_by_containers,
    with_claims,
    with_overhead,
)
from dra_scheduling.basics.resources import CPU, Resources
from dra_scheduling.model.expiry import on_expiry
from dra_scheduling.model.pods import Container, NodeAllocatableResourceClaimStatus, Pod
from kube_cel.quantity import Quantity

Amounts = Mapping[str, Quantity]
Claims = Sequence[NodeAllocatableResourceClaimStatus]
NO_AMOUNTS: Amounts = {}
SCORING_DEFAULTS: Amounts = {CPU: Quantity.of("100m"), "memory": Quantity.of("200Mi")}
"""What LeastAllocated counts for a container without a request, so that such pods do not all go to one node."""
KEPT_RESULTS = 4096


class HeldResources(NamedTuple):
    """What a placed pod holds, and how much more cpu and memory it counts as in LeastAllocated; in base units."""

    requests: Resources
    surplus: tuple[int, int]


_known: dict[bytes, HeldResources] = {}
on_expiry(_known.clear)
_encode = msgspec.json.Encoder(enc_hook=attrgetter("nano")).encode
_type_and_reason = attrgetter("type", "reason")


def held_resources(pod: Pod, of_claims: Claims = ()) -> HeldResources:
    """Return what the pod holds of its node. Replicas share one result: this is asked at every update of a pod."""
    spec, status = pod.spec, pod.status
    read = (
        (spec.containers, spec.init_containers, spec.resources, spec.overhead, of_claims, bool(spec.node_name)),
        (status.container_statuses, status.init_container_statuses, status.resources, status.allocated_resources),
        _is_infeasible(pod),
    )
    key = _encode(read)
    found = _known.get(key)
    if found is None:
        total = _held(pod, of_claims, NO_AMOUNTS)
        scored = with_overhead(_held(pod, of_claims, _defaults_when_placed(pod, total)), pod)
        requests = with_overhead(total, pod)
        found = keep_bounded(_known, key, HeldResources(requests, _surplus(scored, requests)), KEPT_RESULTS)
    return found


def incoming_surplus(pod: Pod, requests: Resources) -> tuple[int, int]:
    """Return the `surplus` of the pod that is being scheduled, in which every container gets the defaults.

    It may be negative: kube-scheduler 1.37 leaves the pod-level requests of this pod out of LeastAllocated.
    """
    total = taken_by_containers(pod, lambda one: {**SCORING_DEFAULTS, **container_requests(one)})
    return _surplus(with_overhead(total, pod), requests)


def _held(pod: Pod, of_claims: Claims, defaults: Amounts) -> dict[str, int]:
    """Return the largest of the requested, allocated and actual totals, for each resource, in nano units.

    A resize that kubelet calls infeasible will never happen, so its requests do not count; a deferred one holds room.
    `defaults` stand in for requests that a container lacks.
    """
    total = with_claims(taken_by_containers(pod, lambda one: {**defaults, **container_requests(one)}), of_claims)
    pod_level = pod_level_requests(pod)
    if pod.spec.node_name:
        is_infeasible = _is_infeasible(pod)
        total = _largest({} if is_infeasible else total, *_reported(pod, of_claims, defaults))
        if pod_level and pod.status.resources is not None:
            largest = _largest({} if is_infeasible else pod_level, *_reported_for_pod(pod))
            pod_level = {name: nano for name, nano in largest.items() if is_pod_level(name)}
    return total | pod_level


def _defaults_when_placed(pod: Pod, held: Mapping[str, int]) -> Amounts:
    if not pod_level_requests(pod):
        return SCORING_DEFAULTS
    # With pod-level requests, kube-scheduler fills in only what the pod does not hold, not even with zero.
    named = {*held, *pod.spec.overhead}
    return {name: amount for name, amount in SCORING_DEFAULTS.items() if name not in named}


def _surplus(scored: Resources, requests: Resources) -> tuple[int, int]:
    return scored.get(CPU) - requests.get(CPU), scored.get("memory") - requests.get("memory")


def is_resize_deferred(pod: Pod) -> bool:
    """Whether kubelet lets a resize wait until the node has room."""
    return ("PodResizePending", "Deferred") in map(_type_and_reason, pod.status.conditions)


def _is_infeasible(pod: Pod) -> bool:
    return ("PodResizePending", "Infeasible") in map(_type_and_reason, pod.status.conditions)


def _reported(pod: Pod, of_claims: Claims, defaults: Amounts) -> Sequence[dict[str, int]]:
    """Return the allocated and the actual total in nano units: kubelet's own totals, or else those of containers."""
    totals = _reported_for_pod(pod)
    if all(totals):
        return totals
    statuses = {one.name: one for one in pod.status.init_container_statuses + pod.status.container_statuses}

    def allocated(container: Container) -> Amounts:
        status = statuses.get(container.name)
        if status is not None and status.allocated_resources:
            return {**defaults, **status.allocated_resources}
        return defaults if _is_infeasible(pod) else {**defaults, **container_requests(container)}

    def actual(container: Container) -> Amounts:
        status = statuses.get(container.name)
        if status is not None and status.resources is not None and status.resources.requests:
            return {**defaults, **status.resources.requests}
        return allocated(container)

    return with_claims(taken_by_containers(pod, allocated), of_claims), taken_by_containers(pod, actual)


def _reported_for_pod(pod: Pod) -> list[dict[str, int]]:
    status = pod.status
    both = (status.allocated_resources or NO_AMOUNTS, status.resources.requests if status.resources else NO_AMOUNTS)
    return [{name: quantity.nano for name, quantity in amounts.items()} for amounts in both]


def _largest(*totals: Mapping[str, int]) -> dict[str, int]:
    found: dict[str, int] = {}
    for total in totals:
        raise_to(found, total)
    return found
