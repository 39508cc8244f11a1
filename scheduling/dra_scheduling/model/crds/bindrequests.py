"""BindRequest (scheduling.run.ai/v1alpha2): a complete decision, written down for the binder to carry out.

Group, fields and meaning are KAI's. `podUID`, `claimUID`, `decision`, `volumeBindings`, what claims take of the node,
`promise`, `gang`, `groupClaims` and the status fields after `failedAttempts` are additions, all optional.
"""

import re

from msgspec import field

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.claims import AllocationResult, DeviceRequest
from dra_scheduling.model.eviction_causes import DETAILS, MEANINGS, EvictionCause, missing_nodes_meaning
from dra_scheduling.model.ids import ObjectKey, shared_key
from dra_scheduling.model.pods import ContainerExtendedResourceRequest, NodeAllocatableResourceClaimStatus

PENDING = "Pending"
PREPARED = "Prepared"
SUCCEEDED = "Succeeded"
FAILED = "Failed"

TERMS = "dra-scheduler.dev/terms"
"""`VERSION,VERSION,…/SCHEDULER`, on a BindRequest that is for no pod: it only announces that scheduler's terms."""

PREEMPT = EvictionCause.PREEMPT.value
RECLAIM = EvictionCause.RECLAIM.value
CONSOLIDATE = EvictionCause.CONSOLIDATE.value
OVERRUN = EvictionCause.OVERRUN.value
IDLE = EvictionCause.IDLE.value
OVERRUNS = (OVERRUN, IDLE)
"""The reasons for which a job goes whatever its priority and quota."""

EVICTION_REFUSED = "the API server refused the eviction of"
"""The binder names such a victim in `status.reason`, because KAI's CRD would prune a field of its own."""


class ReceivedGPU(Value, frozen=True):
    """How many whole GPUs the pod got; `portion` is a decimal with two digits, for example `1.00`."""

    count: int = 0
    portion: str = ""


class ResourceClaimAllocation(Value, frozen=True):
    """The allocation of one claim, keyed by its name in `pod.spec.resourceClaims`.

    `claim_uid` says which claim was decided about: another one of that name may ask for something else.
    """

    name: str
    allocation: AllocationResult = AllocationResult()
    claim_uid: str = field(default="", name="claimUID")


class ExtendedResourceClaimAllocation(Value, frozen=True):
    """The special claim of a pod with DRA-backed extended resources: what to create, and who may use which request."""

    allocation: AllocationResult = AllocationResult()
    device_requests: tuple[DeviceRequest, ...] = ()
    container_mappings: tuple[ContainerExtendedResourceRequest, ...] = ()


class VolumeBinding(Value, frozen=True):
    """How an unbound PersistentVolumeClaim gets its volume: `volume_name`, or if that is empty, by provisioning."""

    claim_name: str
    claim_uid: str = field(default="", name="claimUID")
    volume_name: str = ""


class Victim(Value, frozen=True):
    """A pod that has to go."""

    namespace: str
    name: str
    uid: str
    violates_budget: bool = False
    reason: str = ""
    """Why it goes, if not for the reason of the promise: `CONSOLIDATE` or one of `OVERRUNS` beside others."""
    borrowed: bool = False
    """Like `violates_budget`, for borrowed GPUs. Binders of 0.31.0 ignore it, as they must: they would delete the pod
    without the condition that keeps its Job from failing."""
    detail: str = ""
    """An `EvictionDetail`. It is no further value of `reason`, for which an older CRD would refuse the request."""

    @property
    def may_be_deleted(self) -> bool:
        """Whether it goes even if a PodDisruptionBudget forbids its eviction."""
        return self.violates_budget or self.borrowed

    @property
    def key(self) -> ObjectKey:
        """Namespace and name."""
        return ObjectKey(self.namespace, self.name)

    @property
    def refusal_prefix(self) -> str:
        """How the reason of a BindRequest begins that has failed on this victim."""
        return f"{EVICTION_REFUSED} {self.key}: "


class BindPromise(Value, frozen=True, kw_only=True):
    """Node and devices are only promised: the binder evicts the victims, and binds nothing.

    When they are gone, the scheduler replaces the decision by one without a promise. At `expires` (RFC 3339) it gives
    up. `reason` is `PREEMPT` or one of those beside it; `victim_claims` are the victims' claims as `namespace/name`.
    `awaited` are the UIDs of pods that leave anyway, `destinations` the nodes that have room for moved victims.
    """

    reason: str
    victims: tuple[Victim, ...] = ()
    victim_claims: tuple[str, ...] = ()
    awaited: tuple[str, ...] = ()
    destinations: tuple[str, ...] = ()
    expires: str = ""
    spare_for: str = ""
    """Only read: releases before 0.36.0 evicted for the coming replacement of this member. Such a request is void."""
    firm: bool | None = None
    """Whether the pod keeps the room even if it has evicted nobody. None before release 0.30.0."""
    missing_nodes: tuple[str, ...] = ()
    """Is given if a victim goes because they are missing."""

    @property
    def cause(self) -> str:
        """The `EvictionCause` that stands for all its victims."""
        return EvictionCause.MISSING_NODES.value if self.missing_nodes else self.reason

    def reason_for(self, victim: Victim) -> str:
        """Return on which terms one of the victims goes. People are told its `cause_of`."""
        return victim.reason or self.reason

    def cause_of(self, victim: Victim) -> str:
        """Return the `EvictionCause` of one of the victims."""
        return DETAILS[victim.detail][0].value if victim.detail in DETAILS else self.reason_for(victim)

    def meaning_of(self, victim: Victim) -> str:
        """Return the cause in a sentence, as exactly as it is known."""
        if self.missing_nodes and self.cause_of(victim) == EvictionCause.MISSING_NODES:
            return missing_nodes_meaning(self.missing_nodes)
        return DETAILS[victim.detail][1] if victim.detail in DETAILS else MEANINGS.get(self.reason_for(victim), "")


class BindGang(Value, frozen=True):
    """The `size` BindRequests of a namespace that have this `id` are carried out together, or not at all.

    Each decision has a new `id`. Pods above the minimum of their group name in `after` a pod that is bound first.
    """

    id: str
    size: int
    after: str = ""


class GroupClaims(Value, frozen=True):
    """The names of the pod's ResourceClaims that are reserved for its PodGroup (scheduling.k8s.io), not for the pod."""

    name: str
    uid: str
    claims: tuple[str, ...] = ()


class BindRequestSpec(Value, frozen=True):
    """The decision. `decision` counts those about the pod from 0 on, so that a repeated one is a new generation."""

    pod_name: str
    selected_node: str
    pod_uid: str = field(default="", name="podUID")
    received_resource_type: str = ""
    received_gpu: ReceivedGPU | None = field(default=None, name="receivedGPU")
    resource_claim_allocations: tuple[ResourceClaimAllocation, ...] = ()
    extended_resource_claim_allocation: ExtendedResourceClaimAllocation | None = None
    node_allocatable_resource_claim_statuses: tuple[NodeAllocatableResourceClaimStatus, ...] = ()
    volume_bindings: tuple[VolumeBinding, ...] = ()
    backoff_limit: int | None = None
    decision: int = 0
    promise: BindPromise | None = None
    gang: BindGang | None = None
    group_claims: GroupClaims | None = None


class BindRequestStatus(Value, frozen=True):
    """How far the binder got. A phase counts only for the generation that it was observed at.

    `Pending` waits for devices, volumes or evicted victims: `reason` says for which, `last_attempt_time` since when.
    `Prepared` is a member of a gang that lacks only its Binding, and has waited for some seconds.
    """

    phase: str = ""
    reason: str = ""
    failed_attempts: int = 0
    observed_generation: int = 0
    last_attempt_time: str = ""


class BindRequest(Value, frozen=True):
    """A pod that is to be bound to a node with the given devices."""

    metadata: ObjectMeta
    spec: BindRequestSpec
    status: BindRequestStatus = BindRequestStatus()

    @property
    def key(self) -> ObjectKey:
        """Namespace and name."""
        return shared_key(self.metadata.namespace, self.metadata.name)

    @property
    def pod_key(self) -> ObjectKey:
        """Namespace and name of the pod."""
        return shared_key(self.metadata.namespace, self.spec.pod_name)

    @property
    def pod_uid(self) -> str:
        """The UID of the pod that was decided about: from the spec, else of the owner (KAI's way), else empty."""
        owners = (owner.uid for owner in self.metadata.owner_references if owner.kind == "Pod")
        return self.spec.pod_uid or next(owners, "")

    @property
    def phase(self) -> str:
        """The phase of the present generation: a status about an older decision says nothing about this one."""
        observed = self.status.observed_generation
        return self.status.phase if observed in {0, self.metadata.generation} else ""

    @property
    def refused_victim(self) -> tuple[ObjectKey, str] | None:
        """The victim that the promise or its gang has failed on, with the server's answer; None for a budget."""
        if self.spec.promise is None or self.phase != FAILED:
            return None
        found = re.search(f"{EVICTION_REFUSED} (.+?)/(.+?): (.*)", self.status.reason)
        return (ObjectKey(found[1], found[2]), found[3]) if found else None

    @property
    def has_ended(self) -> bool:
        """Whether the decision was carried out or given up, or there is none."""
        return self.phase in {SUCCEEDED, FAILED} or TERMS in self.metadata.annotations
