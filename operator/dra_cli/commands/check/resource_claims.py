"""ResourceClaims and ResourceClaimTemplates: what their requests find in the input."""

from collections.abc import Mapping
from typing import NamedTuple

from dra_cli.commands.check.findings import Remarks, error, warning
from dra_cli.commands.check.offered_devices import NamedSelection, OfferedDevices, match_remarks, selected
from dra_cli.manifests.api_validation.claim_fields import RequestOrAlternative, requests_with_paths
from dra_scheduling.basics.refusals import did_you_mean
from dra_scheduling.model.claims import ALL_DEVICES, MAX_DEVICES_PER_CLAIM, DeviceRequest, ResourceClaimSpec
from dra_scheduling.model.slices import DeviceClass


class ClaimContext(NamedTuple):
    """The classes and devices of the input, against which a claim is checked."""

    classes: Mapping[str, DeviceClass]
    offer: OfferedDevices


def claim_remarks(spec: ResourceClaimSpec, path: str, given: ClaimContext) -> Remarks:
    """Yield what is wrong or suspicious in the spec of a claim or template; `path` leads to the spec."""
    asked, here = spec.devices, f"{path}.devices"
    for request, place in requests_with_paths(asked, here):
        yield from _request_remarks(request, place, given)
    if not asked.requests:
        message = "expected at least one request: without any, the claim is allocated no device"
        yield warning(f"{here}.requests", message)
    wanted = sum(_at_least(request) for request in asked.requests)
    if wanted > MAX_DEVICES_PER_CLAIM:
        yield error(f"{here}.requests", f"expected at most {MAX_DEVICES_PER_CLAIM} devices in a claim, got {wanted}")


def _request_remarks(request: RequestOrAlternative, path: str, given: ClaimContext) -> Remarks:
    device_class = given.classes.get(request.device_class_name)
    if device_class is None:
        if request.device_class_name and not (given.classes or given.offer.everything.count):
            # An application's files alone say nothing about the classes of its cluster.
            return
        wanted = f"expected a DeviceClass of the input, got {request.device_class_name or 'none'}"
        wanted += did_you_mean(request.device_class_name, given.classes)
        # Where the input has some classes, a missing one is most likely a typo.
        yield (error if given.classes else warning)(f"{path}.deviceClassName", wanted)
        return
    of_class = selected(device_class.spec.selectors, given.offer, given.offer.everything)
    if of_class is None:
        return
    among = NamedSelection(of_class, "of its class")
    yield from match_remarks(request.selectors, f"{path}.selectors", given.offer, among)
    left = selected(request.selectors, given.offer, of_class)
    if left is not None and 0 < left.count < request.count <= MAX_DEVICES_PER_CLAIM:
        yield warning(f"{path}.count", f"wants {request.count} devices, and the input has {left.count} that match")


def _at_least(request: DeviceRequest) -> int:
    """Return how many devices the request takes at least; of alternatives, the smallest."""
    alternatives = (request.exactly,) if request.exactly is not None else request.first_available
    return min(1 if one.allocation_mode == ALL_DEVICES else max(one.count, 1) for one in alternatives)
