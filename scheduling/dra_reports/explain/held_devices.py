"""The devices that a pod has through its claims."""

from collections.abc import Iterator

import msgspec

from dra_reports.listings.device_census import results_of
from dra_reports.text.blocks import Table
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys


class HeldDevice(msgspec.Struct, frozen=True, kw_only=True):
    """One device of a pod: `wanted` is its entry in the pod's claims, or the extended resource with its containers.

    A claim that has nothing, or is not there, has neither request nor device.
    """

    wanted: str
    claim: str
    request: str = ""
    device: str = ""


def held_by(cluster: Cluster, pod: Pod) -> tuple[HeldDevice, ...]:
    """Return what the pod has: claim after claim in the order of its spec, the one for extended resources last."""
    return (*_of_entries(cluster, pod), *_of_resources(cluster, pod))


def held_table(held: tuple[HeldDevice, ...]) -> Table:
    """Return the devices as people read them."""
    rows = tuple((one.wanted, one.claim, one.request or "-", one.device or "none") for one in held)
    return Table(headers=("WANTED AS", "CLAIM", "REQUEST", "DEVICE"), rows=rows)


def _of_entries(cluster: Cluster, pod: Pod) -> Iterator[HeldDevice]:
    for entry, key in claim_keys(pod).items():
        for request, device in _devices(cluster.claims.get(key)) or [("", "")]:
            yield HeldDevice(wanted=entry, claim=key.name, request=request, device=device)


def _of_resources(cluster: Cluster, pod: Pod) -> Iterator[HeldDevice]:
    status, meta = pod.status.extended_resource_claim_status, pod.metadata
    if status is None:
        return
    claim = cluster.claims.get(ObjectKey(meta.namespace, status.resource_claim_name))
    # The server never clears the name, so it may be that of a claim that is gone.
    if claim is None or not claim.is_special_claim_of(meta.name, meta.uid):
        return
    for request, device in _devices(claim):
        served = [one for one in status.request_mappings if one.request_name == request]
        resources = ", ".join(sorted({one.resource_name for one in served}))
        containers = ", ".join(dict.fromkeys(one.container_name for one in served))
        wanted = f"{resources} of {containers}" if served else "-"
        yield HeldDevice(wanted=wanted, claim=claim.metadata.name, request=request, device=device)


def _devices(claim: ResourceClaim | None) -> list[tuple[str, str]]:
    return [] if claim is None else [(result.request, str(result.device_id)) for result in results_of(claim)]
