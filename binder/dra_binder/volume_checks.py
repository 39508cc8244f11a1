"""Decides from values alone whether the volumes of a pod may be written, and whether they are bound.

The protocol and the first part of each message are those of kube-scheduler's VolumeBinding plugin.
"""

import msgspec

from dra_binder.outcomes import GiveUp
from dra_binder.plan import Plan, PlannedVolume
from dra_binder.ports import View
from dra_scheduling.model.persistent_volumes import BOUND, LOST, PersistentVolume, PersistentVolumeClaim


class ObservedVolume(msgspec.Struct, frozen=True):
    """A claim of the pod as read. `volume` is the one that it names, else the chosen one; None if there is none."""

    planned: PlannedVolume
    claim: PersistentVolumeClaim
    volume: PersistentVolume | None

    @property
    def is_bound(self) -> bool:
        """Whether the binding is complete.

        The phase is written last, and kubelet fails to mount until then. As for a pod without a BindRequest, it is not
        awaited for a claim that was bound before the decision.
        """
        has_phase = self.claim.status.phase == BOUND or self.planned.binding is None
        return self.claim.is_bound and has_phase and self.volume is not None

    @property
    def is_reserved(self) -> bool:
        """Whether the `claimRef` of the volume names the claim with its UID."""
        reference = self.volume.spec.claim_ref if self.volume is not None else None
        return reference is not None and reference.uid == self.claim.metadata.uid

    @property
    def awaited(self) -> str:
        """What an unbound claim is waiting for."""
        name = self.planned.volume_name
        step = f'bound to pv "{name}"' if name else f'provisioned by StorageClass "{self.claim.storage_class}"'
        return f'PVC "{self.claim.metadata.name}" to be {step}'


def check_writable(found: ObservedVolume, plan: Plan, view: View) -> GiveUp | None:
    """Return why the decision about a claim may not be written, or None."""
    claim, refused = found.claim, _unusable(found, plan, view)
    if refused is not None or claim.spec.volume_name:
        return refused
    # The selection of a node that no longer exists would keep the pod pending for ever.
    if claim.selected_node not in {"", plan.node} and view.node(claim.selected_node) is not None:
        return GiveUp(f'PVC "{claim.metadata.name}" is already being provisioned for node "{claim.selected_node}"')
    return _unavailable(found.volume, claim) if found.volume is not None else None


def check_progress(found: ObservedVolume, plan: Plan, view: View) -> GiveUp | None:
    """Return why a binding that was written can no longer succeed, or None."""
    claim, refused = found.claim, _unusable(found, plan, view)
    if refused is not None or claim.spec.volume_name:
        return refused
    if found.volume is not None:
        return None if found.is_reserved else GiveUp(f'ClaimRef got reset for pv "{found.volume.name}"')
    if claim.selected_node == plan.node:
        return None
    change = f'changed to "{claim.selected_node}"' if claim.selected_node else "was removed"
    return GiveUp(
        f'provisioning failed for PVC "{claim.metadata.name}": its selected node {change} (see the events of the PVC)'
    )


def _unusable(found: ObservedVolume, plan: Plan, view: View) -> GiveUp | None:
    return _unusable_claim(found, plan) or _unusable_volume(found, plan, view)


def _unusable_claim(found: ObservedVolume, plan: Plan) -> GiveUp | None:
    claim, binding = found.claim, found.planned.binding
    subject = f'persistentvolumeclaim "{claim.metadata.name}"'
    if claim.metadata.is_deleting:
        return GiveUp(f"{subject} is being deleted")
    if found.planned.is_ephemeral and not claim.is_owned_by(plan.pod):
        return GiveUp(f"PVC {claim.key} was not created for pod {plan.pod.key} (pod is not owner)")
    if binding is None and not claim.is_bound:
        return GiveUp(
            f"{subject} is unbound and missing from spec.volumeBindings of the BindRequest; "
            "if the cluster's BindRequest CRD lacks this field, apply the CRD of this release"
        )
    if binding is not None and binding.claim_uid not in {"", claim.metadata.uid}:
        return GiveUp(f"{subject} was recreated after the decision")
    return None


def _unusable_volume(found: ObservedVolume, plan: Plan, view: View) -> GiveUp | None:
    claim, volume, planned = found.claim, found.volume, found.planned
    if claim.status.phase == LOST or (volume is None and planned.binding is None):
        return GiveUp(
            f'persistentvolumeclaim "{claim.metadata.name}" bound to non-existent '
            f'persistentvolume "{claim.spec.volume_name}"'
        )
    if volume is None:
        name = claim.spec.volume_name or planned.volume_name
        return GiveUp(f'persistentvolume "{name}" not found') if planned.volume_name else None
    node = view.node(plan.node)
    if node is None or not view.can_access(volume, node):
        return GiveUp(f'pv "{volume.name}" node affinity doesn\'t match node "{plan.node}"')
    return None


def _unavailable(volume: PersistentVolume, claim: PersistentVolumeClaim) -> GiveUp | None:
    if volume.metadata.is_deleting:
        return GiveUp(f'pv "{volume.name}" is being deleted')
    if volume.is_reserved_for(claim):
        return None
    if volume.spec.claim_ref is not None:
        return GiveUp(f'pv "{volume.name}" is already reserved for PVC {volume.spec.claim_ref.key}')
    # The PV controller trusts a claimRef: it would bind a volume of any class.
    if volume.storage_class != claim.storage_class or volume.size < claim.size:
        return GiveUp(f'pv "{volume.name}" does not have the class or size that PVC "{claim.metadata.name}" requests')
    return None
