"""The failures of a bind that may be its node's, and how their reasons begin.

The binder says it in `status.reason` alone, because KAI's CRD would prune a field of its own. Any other failure says
nothing of the node: a conflict, a deleted claim, another member of the gang, or a server that is out of reach.
"""

import re
from enum import StrEnum

NOT_MADE_READY = "could not be made ready"
DEVICE_TIMEOUT = "device binding timeout"
VOLUME_TIMEOUT = "binding volumes: timed out"
PROVISIONING_FAILED = "provisioning failed for PVC"
NOBODY_EVICTED = "nobody is evicted, since the pod could not be bound afterwards"
KEEP_FAILING = "its binds keep failing"
"""What the message of a pod says while its failed nodes are closed to it."""


class BindFault(StrEnum):
    """What has failed, in the words of a refusal."""

    BINDING = "the Binding is refused"
    DEVICES = "devices do not get ready"
    VOLUMES = "volumes are not bound"


# Admission denies with 400, 403 or 422, and a webhook that fails gives 500. The other 5xx are those of an outage.
_REFUSED_BINDING = r"could not create pods/binding \S+ \((400|403|422|500)\b"
_BEGINNINGS = {
    BindFault.BINDING: re.compile(f"({NOBODY_EVICTED}: )?{_REFUSED_BINDING}"),
    BindFault.DEVICES: re.compile(rf"{DEVICE_TIMEOUT}|device \S+ of claim \S+ {NOT_MADE_READY}"),
    BindFault.VOLUMES: re.compile(f"{VOLUME_TIMEOUT}|{PROVISIONING_FAILED}"),
}


def bind_fault(reason: str) -> BindFault | None:
    """Return what the node may be to blame for, None if the reason says nothing of the node."""
    return next((fault for fault, beginning in _BEGINNINGS.items() if beginning.match(reason)), None)
