"""DeviceClasses: selectors, the extended resource name, and devices that no queue is charged for."""

import re
from collections.abc import Container, Mapping

from dra_cli.commands.check.findings import Remarks, warning
from dra_cli.commands.check.offered_devices import NamedSelection, OfferedDevices, match_remarks
from dra_cli.manifests.api_validation.claim_fields import EXTENDED_NAME, extended_name_problem
from dra_scheduling.charges.device_measure import counts_for
from dra_scheduling.charges.model_match import expressions_of, selects
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.cel_views import device_view
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.extended_resources.resource_names import implicit_name
from dra_scheduling.model.slices import Device, DeviceClass
from dra_scheduling.queues.amounts import GPU
from dra_scheduling.queues.queue_warnings import listing_advice

SELECTORS = "$.spec.selectors"
ACCELERATOR_WORDS = frozenset({"gpu", "tpu", "neuron", "gaudi"})


def class_remarks(device_class: DeviceClass, index: ClassIndex, offer: OfferedDevices) -> Remarks:
    """Yield what is suspicious in a class."""
    selectors = device_class.spec.selectors
    yield from match_remarks(selectors, SELECTORS, offer, NamedSelection(offer.everything, "of the input"))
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


def uncharged_remarks(
    device_class: DeviceClass, cluster: Cluster, offered: frozenset[str], unlisted: Mapping[str, Container[str]]
) -> Remarks:
    """Yield a warning where a class or its extended resource gets around a quota. `offered` is by device plugins."""
    name = device_class.spec.extended_resource_name
    for one in (one for one in cluster.charges.measure().resources if cluster.queues and not one.is_model):
        has_class, has_name = one.lists_class(device_class.metadata.name), counts_for(one, name)
        listing = listing_advice(one.name)
        if has_name and not has_class:
            yield warning(EXTENDED_NAME, f"{name} counts as {one.name}, but claims for this class are free: {listing}")
        elif device_class.metadata.name in unlisted.get(one.name, ()):
            yield warning(SELECTORS, f"this class gets {one.name} devices for free: {listing}")
        elif has_class and not has_name and name in offered:
            advice = "add it to DRA_GPU (--gpu)" if one.name == GPU else "give the device resource that name"
            message = f"this class counts as {one.name}, but {name} from a device plugin is free: {advice}"
            yield warning(EXTENDED_NAME, message)


def uncounted_gpu_remarks(device_class: DeviceClass, cluster: Cluster) -> Remarks:
    """Yield a warning for a class of GPUs that no queue counts."""
    if drivers := uncounted_gpu_drivers(device_class, cluster):
        yield warning(SELECTORS, f"no queue counts these GPUs of driver {', '.join(drivers)}: {listing_advice(GPU)}")


def uncounted_gpu_drivers(device_class: DeviceClass, cluster: Cluster) -> list[str]:
    """Return the drivers whose GPUs a class hands out, if there are queues and none of their resources lists it."""
    name, measure = device_class.metadata.name, cluster.charges.measure()
    if not cluster.queues or measure.counting(name) or measure.models_listing(name):
        return []
    expressions, found = expressions_of(device_class.spec.selectors), set[str]()
    for spec in (one.spec for one in cluster.pools.slices()):
        gpus = (one for one in spec.devices if spec.driver not in found and is_gpu(spec.driver, one))
        if any(selects(expressions, device_view(spec.driver, one)) for one in gpus):
            found.add(spec.driver)
    return sorted(found)


def is_gpu(driver: str, device: Device) -> bool:
    """Whether its type, or without one its driver, has a word for an accelerator, as HAMi's have, or it runs CUDA."""
    kind = device.attributes.get("type")
    words = re.split(r"[-._]", ((kind and kind.string) or driver).lower())
    return not ACCELERATOR_WORDS.isdisjoint(words) or "cudaComputeCapability" in device.attributes
