"""What the API server would refuse of pods, claims, classes and slices: such an object can never be in a cluster."""

from collections.abc import Mapping

from dra_scheduling.wire import WireFault
from dra_simulator.api_validation.claim_fields import CLAIM_SPEC, CLASS_SPEC
from dra_simulator.api_validation.pod_fields import POD_SPEC
from dra_simulator.api_validation.validators import DNS_LABEL, at

VALIDATORS = {
    "Pod": at("spec", POD_SPEC),
    "ResourceClaim": at("spec", CLAIM_SPEC),
    "ResourceClaimTemplate": at("spec.spec", CLAIM_SPEC),
    "DeviceClass": at("spec", CLASS_SPEC),
    "ResourceSlice": at("spec.devices.*.name", DNS_LABEL),
}


def refused(raw: Mapping[str, object]) -> tuple[WireFault, ...]:
    """Return what the API server would refuse of an object that could be read; nothing of kinds not known here."""
    validator = VALIDATORS.get(str(raw.get("kind")))
    return () if validator is None else tuple(validator(raw, "$"))
