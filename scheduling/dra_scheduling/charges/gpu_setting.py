"""The setting that defines the device resource `gpu`."""

from dra_scheduling.basics.label_syntax import DNS_SUBDOMAIN
from dra_scheduling.extended_resources.resource_names import is_explicit_name
from dra_scheduling.queues.amounts import ANY_CAPACITY, GPU, DeviceResource

BY_SIZE, AS_WHOLE = "partitions=size", "partitions=whole"
DEFAULT_GPU_TEXT = (
    "gpu.*,gaudi.intel.com,mig.nvidia.com,neuron.aws.com,tpu.google.com,vfio.gpu.nvidia.com,"
    "*/gpu,aws.amazon.com/neuron,google.com/tpu,gpu.intel.com/i915,gpu.intel.com/xe,habana.ai/gaudi,"
    "huawei.com/Ascend310,huawei.com/Ascend310P,huawei.com/Ascend910,nvidia.com/gpu.shared,nvidia.com/mig-*,"
    f"{BY_SIZE}"
)
"""Only whole accelerators. Many plugins also offer their memory or their cores, under names with `gpu` in them."""
FORMER_GPU_TEXT = (
    "gpu.amd.com,gpu.nvidia.com,mig.nvidia.com,vfio.gpu.nvidia.com,"
    f"amd.com/gpu,nvidia.com/gpu,nvidia.com/gpu.shared,nvidia.com/mig-*,{AS_WHOLE}"
)
"""The default until 0.31, which recordings of that time leave out."""


def gpu_named(text: str) -> DeviceResource:
    """Return the resource for a comma list of classes, extended resources, `counter=`, `capacity=` and `partitions=`.

    Without `capacity=` a share counts by the capacity of which it takes most, with `capacity=none` as a whole device.
    A class may end in `.*`, and an extended resource may begin with `*/` or end in `*`. Raises `ValueError` for any
    other entry, and for a list that counts nothing.
    """
    classes, names, measures = set(), set(), {"capacity": "", "counter": "", "partitions": ""}
    for entry in _entries(text):
        key, _, value = entry.partition("=")
        if value and measures.get(key) == "" and (key != "partitions" or entry in {BY_SIZE, AS_WHOLE}):
            measures[key] = value
        elif is_explicit_name(_matched_by(entry)):
            names.add(entry)
        elif DNS_SUBDOMAIN.fullmatch(entry.removesuffix(".*")):
            classes.add(entry)
        else:
            terms = f"counter=, capacity=, {BY_SIZE} or {AS_WHOLE}"
            raise ValueError(f"{entry!r} is not a DeviceClass, an extended resource, or one {terms}")
    if not classes and not names:
        raise ValueError("expected at least one DeviceClass or extended resource")
    capacity = {"": ANY_CAPACITY, "none": ""}.get(measures["capacity"], measures["capacity"])
    listed, is_sized = (tuple(sorted(classes)), tuple(sorted(names))), measures["partitions"] != "whole"
    return DeviceResource(GPU, listed[0], capacity, measures["counter"], listed[1], sizes_partitions=is_sized)


def with_partitions(text: str, entry: str) -> str:
    """Return the list with `BY_SIZE` or `AS_WHOLE`, unless it has one of them."""
    return text if {BY_SIZE, AS_WHOLE}.intersection(_entries(text)) else f"{text},{entry}"


def _entries(text: str) -> list[str]:
    return [entry for entry in map(str.strip, text.split(",")) if entry]


def _matched_by(entry: str) -> str:
    """Return a name that the entry stands for, if it is a pattern of extended resources."""
    if entry.startswith("*/"):
        return f"x{entry[1:]}"
    return f"{entry[:-1]}x" if entry.endswith("*") else entry


DEFAULT_GPU, FORMER_GPU = gpu_named(DEFAULT_GPU_TEXT), gpu_named(FORMER_GPU_TEXT)
