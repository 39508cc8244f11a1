"""The nodes and DeviceClasses that the manual's examples ask for, as their drivers would publish them."""

from collections.abc import Iterator

from dra_builders import manifests
from dra_controlplane.client import Json
from dra_demo import objects
from dra_demo.objects import DRIVER

EXAMPLE_DRIVER = "gpu.example.com"
H100, L4 = "NVIDIA H100 80GB HBM3", "NVIDIA L4"
PARTITIONS = {"gpu-4-mig-4g40gb-0": ("4g.40gb", "40Gi"), "gpu-4-mig-1g10gb-4": ("1g.10gb", "10Gi")}
DESCRIPTION = (
    ("example-1", EXAMPLE_DRIVER, "8 GPUs, for the tutorial"),
    ("h100-1", DRIVER, "4 H100, and a fifth in two MIG partitions"),
    ("l4-1", DRIVER, "4 L4"),
)


def cluster() -> list[Json]:
    """Return the DeviceClasses, nodes and ResourceSlices."""
    return [*map(objects.as_kubectl_applies, _classes()), *_nodes()]


def _classes() -> Iterator[Json]:
    # As the driver's chart makes it, with the value that the README gives.
    yield manifests.device_class(EXAMPLE_DRIVER, f"device.driver == '{EXAMPLE_DRIVER}'", extended="example.com/gpu")
    yield objects.gpu_class()
    is_partition = f"device.driver == '{DRIVER}' && device.attributes['{DRIVER}'].type == 'mig'"
    yield manifests.device_class("mig.nvidia.com", is_partition)


def _nodes() -> Iterator[Json]:
    partitions = [
        objects.with_memory(
            manifests.device(name, type="mig", productName=H100, profile=profile, parentUUID="GPU-4"), memory
        )
        for name, (profile, memory) in PARTITIONS.items()
    ]
    devices = (
        _gpus(8, "80Gi", model="LATEST-GPU-MODEL"),
        [*_gpus(4, "80Gi", type="gpu", productName=H100), *partitions],
        _gpus(4, "24Gi", type="gpu", productName=L4),
    )
    for (name, driver, _), published in zip(DESCRIPTION, devices, strict=True):
        yield manifests.node(name)
        yield manifests.resource_slice(name, driver=driver, pool=manifests.pool(name), devices=published, nodeName=name)


def _gpus(count: int, memory: str, **attributes: str) -> list[Json]:
    made = (manifests.device(f"gpu-{number}", **attributes) for number in range(count))
    return [objects.with_memory(one, memory) for one in made]
