"""A ResourceClaim as a value: what it asks for, what it has and who uses it."""

from typing import NamedTuple

from dra_reports.listings.device_census import results_of
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.model.claims import ALL_DEVICES, ResourceClaim
from dra_scheduling.model.ids import DeviceID, ObjectKey


class RequestReport(NamedTuple):
    """One request or alternative of a claim, with the devices that it got."""

    name: str
    device_class: str
    wanted: int | str
    selectors: tuple[str, ...]
    devices: tuple[DeviceID, ...]


class ClaimReport(NamedTuple):
    """What a claim asks for, what it has and who uses it. `consumers` are pairs of resource and name."""

    key: ObjectKey
    state: str
    created: str
    devices: tuple[DeviceID, ...]
    consumers: tuple[tuple[str, str], ...]
    nodes: tuple[str, ...]
    requests: tuple[RequestReport, ...]


def claim_report(claim: ResourceClaim) -> ClaimReport:
    """Return the report of one claim."""
    selector = claim.status.allocation.node_selector if claim.status.allocation else None
    terms, results = selector.node_selector_terms if selector else (), results_of(claim)
    requests = (
        RequestReport(
            name,
            wanted.device_class_name,
            ALL_DEVICES if wanted.mode == ALL_DEVICES else wanted.wanted,
            tuple(one.cel.expression for one in wanted.selectors if one.cel is not None),
            tuple(result.device_id for result in results if result.request == name),
        )
        for request in claim.spec.devices.requests
        for name, wanted in alternatives_of(request)
    )
    return ClaimReport(
        key=claim.key,
        state=_state(claim),
        created=claim.metadata.creation_timestamp,
        devices=tuple(result.device_id for result in results),
        consumers=tuple((user.resource, user.name) for user in claim.status.reserved_for),
        nodes=tuple(name for term in terms for field in term.match_fields for name in field.values),
        requests=tuple(requests),
    )


def _state(claim: ResourceClaim) -> str:
    if claim.metadata.is_deleting:
        return "deleting"
    if claim.status.allocation is None:
        return "pending"
    return "reserved" if claim.status.reserved_for else "allocated"
