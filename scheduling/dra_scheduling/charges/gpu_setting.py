"""The setting that defines the device resource `gpu`."""

from dra_scheduling.basics.label_syntax import DNS_SUBDOMAIN
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.queues.amounts import ANY_CAPACITY, GPU, DeviceResource

DEFAULT_GPU_TEXT = (
    "gpu.amd.com,gpu.nvidia.com,mig.nvidia.com,vfio.gpu.nvidia.com,"
    "amd.com/gpu,nvidia.com/gpu,nvidia.com/gpu.shared,nvidia.com/mig-*"
)


def gpu_named(text: str) -> DeviceResource:
    """Return the resource for a comma list of classes, extended resources, `counter=NAME` and `capacity=NAME`.

    Without `capacity=` a share counts by the capacity of which it takes most, with `capacity=none` as a whole device.
    An extended resource may end in `*`. Raises `ValueError` for any other entry, and for a list that counts nothing.
    """
    classes, names, measures = set(), set(), {"capacity": "", "counter": ""}
    for entry in filter(None, map(str.strip, text.split(","))):
        key, _, value = entry.partition("=")
        if value and measures.get(key) == "":
            measures[key] = value
        elif is_explicit_name(entry) or (entry.endswith("*") and is_explicit_name(f"{entry[:-1]}x")):
            names.add(entry)
        elif DNS_SUBDOMAIN.fullmatch(entry):
            classes.add(entry)
        else:
            raise ValueError(f"{entry!r} is not a DeviceClass, an extended resource, or one counter= or capacity=")
    if not classes and not names:
        raise ValueError("expected at least one DeviceClass or extended resource")
    capacity = {"": ANY_CAPACITY, "none": ""}.get(measures["capacity"], measures["capacity"])
    return DeviceResource(GPU, tuple(sorted(classes)), capacity, measures["counter"], tuple(sorted(names)))


def gpu_text(gpu: DeviceResource) -> str:
    """Return the list for which `gpu_named` returns the resource."""
    capacity = "" if gpu.capacity == ANY_CAPACITY else f"capacity={gpu.capacity or 'none'}"
    counter = gpu.counter and f"counter={gpu.counter}"
    return ",".join(filter(None, (*gpu.device_classes, *gpu.resource_names, capacity, counter)))


DEFAULT_GPU = gpu_named(DEFAULT_GPU_TEXT)
