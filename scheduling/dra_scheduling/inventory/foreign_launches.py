"""The signs of nodes that other programs launch: Karpenter's own NodeClaims, and Cluster Autoscaler's Events."""

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.inventory.delegation import is_delegated
from dra_scheduling.inventory.nominations import nominees_of
from dra_scheduling.model.crds.nodeclaims import OWN_GROUP, NodeClaim
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

AUTOSCALER_EVENTS = "source=cluster-autoscaler,involvedObject.kind=Pod"
"""A field selector."""
TRIGGERED, NOT_TRIGGERED = "TriggeredScaleUp", "NotTriggerScaleUp"


class ForeignLaunches:
    """An index of these signs. None of them says what a node will have, so no plan counts on its room."""

    def __init__(self) -> None:
        self.claims: dict[str, NodeClaim] = {}
        """The NodeClaims that were not planned here."""
        self.events: dict[ObjectKey, KubernetesEvent] = {}
        self._by_pod: dict[str, set[ObjectKey]] = {}

    def set_claim(self, name: str, claim: NodeClaim | None) -> None:
        """Take in a NodeClaim, or with None its removal."""
        is_ours = claim and (claim.spec.node_class_ref.group == OWN_GROUP or is_delegated(claim) or nominees_of(claim))
        exchange(self.claims, name, None if is_ours else claim)

    def set_event(self, key: ObjectKey, event: KubernetesEvent | None) -> ClusterEvent:
        """Take in an Event, or with None its removal. No pod fits any better for it."""
        kept = event if event is not None and event.reason in {TRIGGERED, NOT_TRIGGERED} else None
        uids = (None if one is None else one.involved_object.uid for one in (exchange(self.events, key, kept), kept))
        move_member(self._by_pod, key, *uids)
        return ClusterEvent.NOTHING

    def last_time(self, pod: Pod, reason: str) -> float:
        """Return when the pod last got an Event with this reason, 0 for never."""
        # Tenants can write Events, but only in their own namespaces.
        keys = (key for key in self._by_pod.get(pod.metadata.uid, ()) if key.namespace == pod.metadata.namespace)
        events = (self.events[key] for key in keys if self.events[key].reason == reason)
        return max((seconds_of(one.last_timestamp or one.metadata.creation_timestamp) for one in events), default=0.0)
