"""The mark on the binding of the policy for opting in, without which `allDevices` takes no pod.

A pod's scheduler cannot be changed, so an installation that never starts must not be given other people's pods.
"""

from collections.abc import Mapping
from typing import Any

BINDING = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicybindings/dra-scheduler-opt-in"
READY_ANNOTATION = "dra-scheduler.dev/scheduler-ready"
IS_MARKED = (
    f"params == null || params.metadata.generation > 1 || params.metadata.?annotations['{READY_ANNOTATION}'].hasValue()"
)
"""`is_marked` in CEL, as the chart has it."""


def is_marked(binding: Mapping[str, Any]) -> bool:
    """Whether `allDevices` is in effect. A binding that a release before 0.21.0 has created needs no mark."""
    metadata = binding["metadata"]
    is_older = "paramRef" not in binding["spec"] or metadata.get("generation", 1) > 1
    return is_older or READY_ANNOTATION in (metadata.get("annotations") or {})
