"""Names the controller of a pod that is not created yet, so that it shares the failures of its predecessors.

An owner reference would not do: the controller may not exist either, and the pod's group would wait for it.
"""

from dra_scheduling.model.base import ObjectMeta

LATER_CONTROLLER = "later controller"
"""An annotation, as `Kind/name`. The API server refuses a key with a space, so no real pod has it."""


def controller_in(meta: ObjectMeta) -> str:
    """Return the `Kind/name` of the controller that a pod has or will have; empty if it has none."""
    owner = meta.controller
    return meta.annotations.get(LATER_CONTROLLER, "") if owner is None else f"{owner.kind}/{owner.name}"
