"""Fields that may decide placement, and that this release does not know."""

from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Role
from dra_scheduling.basics.unknown_fields import field_text, is_preference, unknown_fields_in
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.other_podgroups import CoschedulingPodGroup, VolcanoPodGroup
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.kinds import KIND_NAMES
from dra_scheduling.model.kubernetes_groups import CompositePodGroup, KubernetesPodGroup
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import key_of

_OF_DEVICES = (DeviceClass, ResourceSlice, DeviceTaintRule, ResourceClaimTemplate, ResourceClaim)
_GROUPS = (PodGroup, KubernetesPodGroup, CompositePodGroup, VolcanoPodGroup, CoschedulingPodGroup)


async def check_fields(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return each unknown field once, with the objects that have it."""
    features = installation.settings_of(Role.SCHEDULER).feature_gates
    holders: dict[str, list[str]] = {}
    for value in cluster.objects(*_OF_DEVICES, *_GROUPS, Pod):
        for field in unknown_fields_in(value, features):
            holders.setdefault(field, []).append(f"{KIND_NAMES[type(value)]} {key_of(value)}")
    return [_diagnosis(field, names) for field, names in sorted(holders.items())]


def _diagnosis(field: str, names: list[str]) -> Diagnosis:
    subject = f"{names[0]} (and {len(names) - 1} more)" if names[1:] else names[0]
    message, _, remedy = field_text(subject, field).partition("; ")
    return Diagnosis(Health.NOTE if is_preference(field) else Health.WARNING, message, remedy, tuple(names))
