"""The objects and the clock of a simulation, and what binder, kubelets and controllers write there."""

from typing import Protocol, cast

from msgspec.structs import replace

from dra_binder.claim_queries import consumer_keys, released, reserved
from dra_binder.plan import Plan, make_plan, special_claim, special_names
from dra_cli.manifests.names_and_uids import owned_by, uid_of, with_uid
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.allocate import bind_request
from dra_scheduling.cycle.events import ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.disruption.pod_disruption_budgets import READY
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import SUCCEEDED, BindRequest, BindRequestStatus
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.claim_releases import ClaimRelease
from dra_scheduling.model.metadata.grant import with_grant
from dra_scheduling.model.metadata.kept_queue import with_kept_queue
from dra_scheduling.model.metadata.run_limit import with_run_limit
from dra_scheduling.model.persistent_volumes import PersistentVolumeClaim
from dra_scheduling.model.pods import Pod, PodCondition, PodStatus, claim_keys
from dra_scheduling.model.storage import VolumeAttachment
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.wire import KubernetesObject, key_of


class ObjectWatcher(Protocol):
    """An observer of the objects of a simulation."""

    def __call__(self, value: KubernetesObject, *, exists: bool) -> None:
        """Take note of an object that was stored or deleted. The scheduler has seen that already."""


class SimulatedApi:
    """An API server in memory, which shows every change to the scheduler at once. `time` is in seconds since 1970."""

    def __init__(self, scheduler: Scheduler, time: float) -> None:
        self._scheduler = scheduler
        self.cluster = scheduler.cluster
        self.time = time
        self.objects: dict[tuple[type, ObjectKey], KubernetesObject] = {}
        self._held: dict[str, set[ObjectKey]] = {}
        self._unread_claims: list[ResourceClaim] = []
        self.forbidden_merges: dict[str, str] = {}
        """By NodePool, the first Event about a merge that would have paid, and that its budgets did not allow."""
        self.watchers: list[ObjectWatcher] = []

    def get[T: KubernetesObject](self, kind: type[T], key: ObjectKey) -> T | None:
        """Return the object of that name."""
        return cast("T | None", self.objects.get((kind, key)))

    def of[T: KubernetesObject](self, kind: type[T]) -> list[T]:
        """Return the objects of a kind, by name."""
        return sorted((one for one in self.objects.values() if isinstance(one, kind)), key=key_of)

    def put(self, value: KubernetesObject) -> None:
        """Create or replace an object."""
        self._keep(value)
        self._scheduler.observe(ObjectChanged(value), self.time)
        for watcher in self.watchers:
            watcher(value, exists=True)

    def store(self, value: KubernetesObject) -> None:
        """Create an object that the scheduler has already."""
        self._keep(value)
        for watcher in self.watchers:
            watcher(value, exists=True)

    def _keep(self, value: KubernetesObject) -> None:
        self.objects[type(value), key_of(value)] = value
        if isinstance(value, ResourceClaim):
            self._unread_claims.append(value)

    def _claims_by_pod(self) -> dict[str, set[ObjectKey]]:
        """Return by pod UID the claims that have named it as their consumer or owner. Only the end of a pod asks."""
        for claim in self._unread_claims:
            for _, uid in consumer_keys(claim):
                self._held.setdefault(uid, set()).add(claim.key)
        self._unread_claims.clear()
        return self._held

    def remove(self, value: KubernetesObject) -> None:
        """Delete an object."""
        self.objects.pop((type(value), key_of(value)), None)
        if isinstance(value, Pod):
            self._claims_by_pod().pop(value.metadata.uid, None)
        self._scheduler.observe(ObjectRemoved(value), self.time)
        for watcher in self.watchers:
            watcher(value, exists=False)

    def write_request(self, assignment: Assignment) -> BindRequest:
        """Return the stored BindRequest of a decision, which replaces the pod's last one."""
        request = bind_request(assignment, gpu=self.cluster.charges.gpu)
        before = self.get(BindRequest, request.key)
        generation = 1 if before is None else before.metadata.generation + 1
        request = with_uid(replace(request, metadata=replace(request.metadata, generation=generation)))
        self.put(request)
        return request

    def set_phase(self, request: BindRequest, phase: str) -> None:
        """Write how far the binder got."""
        status = BindRequestStatus(phase=phase, observed_generation=request.metadata.generation)
        self.put(replace(request, status=status))

    def bind(self, assignment: Assignment) -> None:
        """Allocate and reserve the pod's claims, bind it and start it. Its BindRequest keeps its volumes."""
        request = self.write_request(assignment)
        if self.start(request, assignment):
            self.set_phase(request, SUCCEEDED)

    def start(self, request: BindRequest, assignment: Assignment) -> bool:
        """Store the pod as bound and ready, with its claims; return False if the request does not fit it."""
        if (pod := self.allocate(request, assignment.pod)) is None:
            return False
        ready = replace(pod.status, conditions=(PodCondition(READY, "True"),))
        pod = with_grant(with_run_limit(pod, assignment.run_limit), assignment.grant)
        self.put(with_kept_queue(replace(pod, status=ready), assignment.queue))
        return True

    def allocate(self, request: BindRequest, pod: Pod) -> Pod | None:
        """Return the pod as it runs once it is bound, and write its claims; None if the request does not fit it."""
        plan = make_plan(request, pod)
        if not isinstance(plan, Plan):
            return None
        for one in plan.regular:
            if (claim := self.get(ResourceClaim, one.key)) is not None:
                self._reserve(claim, plan, one.allocation)
        status = replace(pod.status, phase="Running", start_time=time_of(self.time), nominated_node_name="")
        special = None
        if plan.extended is not None:
            special = with_uid(special_claim(plan, special_names(pod.metadata.name, pod.metadata.uid, "")[0]))
            self._reserve(special, plan, plan.extended.allocation)
            status = replace(status, extended_resource_claim_status=plan.pod_status(special))
        status = replace(status, node_allocatable_resource_claim_statuses=plan.taken_of_node(special))
        return Pod(pod.metadata, replace(pod.spec, node_name=plan.node), status)

    def release(self, asked: ClaimRelease) -> None:
        """Take a PodGroup out of its claim."""
        claim = self.get(ResourceClaim, asked.claim)
        if claim is not None:
            self.put(replace(claim, status=released(claim, asked.group_uid, None)))

    def finish(self, pod: Pod, phase: str) -> Pod:
        """Return the pod after its containers have ended. Its claims are deleted or released, its volumes detached."""
        claims, uid = self.claims_of(pod), pod.metadata.uid
        finished = replace(pod, status=replace(pod.status, phase=phase))
        stale = self.cluster.volumes.attachments.unused_on(pod.spec.node_name)
        self.put(finished)
        for name in self.cluster.volumes.attachments.unused_on(pod.spec.node_name):
            if name not in stale and (attachment := self.get(VolumeAttachment, ObjectKey("", name))):
                self.remove(attachment)
        for claim in claims:
            if claim.metadata.is_controlled_by(uid):
                self.remove(claim)
            elif any(user.uid == uid for user in claim.status.reserved_for):
                self.put(replace(claim, status=released(claim, uid, None)))
        if (request := self.get(BindRequest, pod.key)) is not None:
            self.remove(request)
        return finished

    def delete(self, pod: Pod) -> None:
        """Remove a pod once its containers have ended; before that it would count as force-deleted."""
        self.remove(self.finish(pod, "Failed"))

    def recreate(self, pod: Pod) -> None:
        """Replace a pod by a pending one of the same name, with new claims from its templates."""
        successors = self.copy_of(pod, pod.metadata.name)
        self.delete(pod)
        for one in successors:
            self.put(one)

    def copy_of(self, pod: Pod, name: str) -> list[KubernetesObject]:
        """Return new claims from the pod's templates, and a pending pod of this name that uses them."""
        meta = pod.metadata
        keys = [ObjectKey(meta.namespace, f"{meta.name}-{one.name}") for one in pod.spec.volumes if one.ephemeral]
        claims = [self.get(ResourceClaim, key) for key in claim_keys(pod).values()]
        fresh: list[ResourceClaim | PersistentVolumeClaim] = [
            *(ResourceClaim(metadata=one.metadata, spec=one.spec) for one in claims if one),
            *(_unbound(one) for key in keys if (one := self.get(PersistentVolumeClaim, key))),
        ]
        fresh = [one for one in fresh if one.metadata.is_controlled_by(meta.uid)]
        names = {one.key.name: name + one.key.name.removeprefix(meta.name) for one in fresh if name != meta.name}
        entries = tuple(
            replace(one, resource_claim_name=names.get(one.resource_claim_name or "", one.resource_claim_name))
            for one in pod.status.resource_claim_statuses
        )
        pending = self.cluster.opt_in.recreated(Pod(meta, pod.spec, PodStatus(resource_claim_statuses=entries)))
        successor = self._renewed(pending, name)
        owned = (replace(one, metadata=replace(one.metadata, owner_references=(owned_by(successor),))) for one in fresh)
        return [*(self._renewed(one, names.get(one.key.name, one.key.name)) for one in owned), successor]

    def claims_of(self, pod: Pod) -> list[ResourceClaim]:
        """Return the claims that the pod names, and those that name the pod."""
        keys = (*claim_keys(pod).values(), *sorted(self._claims_by_pod().get(pod.metadata.uid, ())))
        return [claim for key in dict.fromkeys(keys) if (claim := self.get(ResourceClaim, key))]

    def _renewed[T: KubernetesObject](self, value: T, name: str) -> T:
        meta, now = value.metadata, time_of(self.time)
        uid = uid_of("successor" if name == meta.name else name, meta.uid)
        return replace(value, metadata=replace(meta, name=name, uid=uid, creation_timestamp=now, deletion_timestamp=""))

    def _reserve(self, claim: ResourceClaim, plan: Plan, allocation: AllocationResult | None) -> None:
        self.put(replace(claim, status=reserved(claim, plan.consumer_of(claim), allocation, "")))


def _unbound(claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
    return PersistentVolumeClaim(replace(claim.metadata, annotations={}), replace(claim.spec, volume_name=""))
