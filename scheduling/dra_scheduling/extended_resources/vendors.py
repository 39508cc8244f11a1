"""Tells whether a device plugin and a DRA driver that both count as `gpu` are for different hardware."""

from dra_scheduling.queues.amounts import DeviceResource

_OF_CLASS = {"gaudi.intel.com": "habana.ai", "neuron.aws.com": "aws.amazon.com"}
"""The domains of those plugins whose DRA driver has another."""


def are_of_two_vendors(gpu: DeviceResource, resource: str, class_name: str) -> bool:
    """Whether a DeviceClass, or the driver of that name, surely has other devices than a plugin's resource.

    A class that an administrator has listed may have any name, so it is another vendor's only if it names one.
    """
    own, domain = _vendor(resource), f".{_OF_CLASS.get(class_name, class_name)}"
    if domain.endswith(f".{own}"):
        return False
    if class_name not in gpu.device_classes and gpu.lists_class(class_name):
        return True
    return any(domain.endswith(f".{_vendor(name)}") for name in gpu.resource_names)


def _vendor(resource: str) -> str:
    return resource.partition("/")[0]
