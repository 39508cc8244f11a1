"""Functions that only old programs call. Only the table of moved names leads here."""

from collections.abc import Iterable

from dra_scheduling.cluster.gpu_fractions import SharedGpus
from dra_scheduling.model.claims import (
    ResourceClaimTemplate,
)
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import DeviceResource


def fraction_template(
    key: ObjectKey,
    classes: Iterable[DeviceClass],
    slices: Iterable[ResourceSlice],
    instance_types: Iterable[InstanceType],
    gpu: DeviceResource,
) -> ResourceClaimTemplate | str:
    """Return the template of that name, or why there can be none. Only for old programs: use `SharedGpus`."""
    found = SharedGpus.of(classes, slices, instance_types, gpu)
    return found if isinstance(found, str) else found.template(key)
