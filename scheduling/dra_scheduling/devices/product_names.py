"""What a device is: the name of its product, from its attributes or from the labels of its node."""

from collections.abc import Mapping
from functools import lru_cache

import msgspec

from dra_scheduling.model.slices import Device, DeviceAttribute

MODEL_ATTRIBUTES = ("productName", "modelName", "model", "product")
MODEL_LABELS = (
    "{}.product",
    "{}.product-name",
    "cloud.google.com/gke-accelerator",
    "k8s.amazonaws.com/accelerator",
    "karpenter.k8s.aws/instance-gpu-name",
)
"""Labels of a node that name the model behind an extended resource, which takes the place of the braces."""


def attribute_text(attribute: DeviceAttribute) -> str:
    """Return the value of any type as text."""
    value = next(one for one in msgspec.structs.astuple(attribute) if one is not None)
    return value if isinstance(value, str) else msgspec.json.encode(value).decode()


def device_model(attributes: Mapping[str, DeviceAttribute]) -> tuple[str, str]:
    """Return the product with the profile of a partition, and that profile."""
    product, profile = [
        attribute_text(attributes[name]) if name else "" for name in model_attributes(tuple(attributes))
    ]
    return f"{product} {profile}".strip(), profile.strip()


def is_admin_device(device: Device) -> bool:
    """Whether it is no hardware, but a monitor's way to all GPUs of its pool, as `gpu-admin` of NVIDIA's driver is."""
    return (kind := device.attributes.get("type")) is not None and kind.string == "admin"


@lru_cache(maxsize=1024)
def model_attributes(names: tuple[str, ...]) -> tuple[str, str]:
    """Return the attributes that name product and profile. They may be qualified by a domain."""
    bare = {name.rpartition("/")[2]: name for name in sorted(names)}
    return next((bare[name] for name in MODEL_ATTRIBUTES if name in bare), ""), bare.get("profile", "")


def model_label(labels: Mapping[str, str], resource: str) -> str:
    """Return which label of a node names the model behind an extended resource; empty if none does."""
    # Time-sliced GPUs have the labels of whole ones.
    keys = (label.format(resource.removesuffix(".shared")) for label in MODEL_LABELS)
    return next((key for key in keys if key in labels), "")
