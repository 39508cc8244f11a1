"""DeviceClasses: selectors, and the extended resource name."""

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.commands.check.offer import Among, OfferedDevices, match_remarks
from dra_cli.manifests.api_validation.request_fields import EXTENDED_NAME, extended_name_problem
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import (
    implicit_name,
)
from dra_scheduling.model.slices import DeviceClass

SELECTORS = "$.spec.selectors"


def class_remarks(device_class: DeviceClass, index: ClassIndex, offer: OfferedDevices) -> Remarks:
    """Yield what is suspicious in a class."""
    selectors = device_class.spec.selectors
    yield from match_remarks(selectors, SELECTORS, offer, Among(offer.everything, "of the input"))
    yield from _name_remarks(device_class, index)


def _name_remarks(device_class: DeviceClass, index: ClassIndex) -> Remarks:
    name, own = device_class.spec.extended_resource_name, device_class.metadata.name
    if not name or extended_name_problem(name):
        return
    first, *others = index.candidates(name)
    if first.metadata.name != own:
        rule = "it is newer or, at the same age, comes first by name"
        reach = f"pods reach the devices of this class as {implicit_name(own)} only"
        yield warning(EXTENDED_NAME, f"{name} is served by DeviceClass {first.metadata.name} ({rule}); {reach}")
    elif others:
        names = ", ".join(other.metadata.name for other in others)
        yield warning(EXTENDED_NAME, f"{name} is claimed by {names}, too; this class serves it")
