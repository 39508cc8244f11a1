"""Which running pods have faulty devices or nodes, and why. It follows the API alone: no statement changes it.

A GPU has left its slice only if the newest generation of its pool is complete and valid. A pool that is gone does not
count, nor does an empty first generation, since a driver that restarts looks like that.
"""

from collections.abc import Callable, Iterable, Iterator

from msgspec.structs import replace

from dra_scheduling.basics.features import DEVICE_TAINT_RULES, DEVICE_TAINTS
from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.basics.tolerations import effective_tolerations
from dra_scheduling.basics.unknown_fields import field_problem
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Holder, Ledger, holder_of, special_holder
from dra_scheduling.devices.taints import is_blocking
from dra_scheduling.extended_resources.resource_names import is_cpu_pod
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.model.claims import (
    DeviceRequestAllocationResult,
    DeviceSubRequest,
    ExactDeviceRequest,
    ResourceClaim,
)
from dra_scheduling.model.device_faults import CLAIM_PREFIX, DeviceFault, GuardState, health_fault, unhealthy_resources
from dra_scheduling.model.device_taint_rules import DeviceTaintRule, DeviceTaintSelector
from dra_scheduling.model.ids import DeviceID, ObjectKey, PoolKey
from dra_scheduling.model.node_faults import FaultMarks
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Node, Pod, claim_keys
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.state.claim_book import ClaimBook
from dra_scheduling.state.commitments import Commitments

ANY_POOL = "*"


class FaultyPods:
    """The faults of bound pods, terminating ones included. Without any fault, a change costs next to nothing."""

    def __init__(
        self,
        pools: PoolIndex,
        ledger: Ledger,
        claims: ClaimBook,
        placements: Commitments,
        jobs: JobIndex,
        gpu_classes: Callable[[], Iterable[DeviceClass]],
    ) -> None:
        self._gpu_classes, self._lacking = gpu_classes, pools.lacking
        self._pools, self._ledger, self._claims, self._placements, self._jobs = pools, ledger, claims, placements, jobs
        self.pods: dict[ObjectKey, tuple[DeviceFault, ...]] = {}
        self.marks = FaultMarks()
        """To be set before any node is seen."""
        self.limit_percent = 10.0
        """The `fault_limit_percent` of the settings."""
        self.nodes: dict[str, tuple[Taint, ...]] = {}
        """The nodes that report a fault."""
        self.evicting: set[ObjectKey] = set()
        """The pods that the loop is about to evict for their faults, or has evicted."""
        self.spared: dict[ObjectKey, str] = {}
        """Why the loop does not evict a pod although the key of its taint is listed."""
        self.guarded: dict[ObjectKey, GuardState] = {}
        """Those of them that the guard against mass faults spares."""
        self.watchers: list[Callable[[ObjectKey], None]] = []
        """Are called with each pod whose entry in one of these changes."""
        self.revision = 0
        """Grows whenever a taint may have changed, be its device in use or not."""
        self._uids: dict[ObjectKey, str] = {}
        self._users: dict[Holder, set[ObjectKey]] = {}
        self._holders: dict[ObjectKey, set[Holder]] = {}
        self._rules: dict[str, DeviceTaintRule] = {}
        self._rules_by_pool: dict[str, set[str]] = {}
        self._slices: dict[str, PoolKey] = {}
        """The slices with taints, of any generation."""
        self._slices_by_pool: dict[PoolKey, set[str]] = {}

    def of(self, pod: Pod) -> tuple[DeviceFault, ...]:
        """Return the faults of the pod's devices."""
        return self.pods[pod.key] if self._uids and self._uids.get(pod.key) == pod.metadata.uid else ()

    def of_holder(self, holder: Holder) -> list[DeviceFault]:
        """Return the faults of the pods that use a claim."""
        return [one for key in self._users.get(holder, ()) for one in self.pods[key]]

    def nodes_missing(self, device: DeviceID) -> set[str]:
        """Return the nodes of the pods under which the device has left its slice."""
        holders = self._ledger.holders(device) | self._ledger.sharers(device)
        users = {key for holder in holders for key in self._users.get(holder, ())}
        fault = DeviceFault(device=device, is_unpublished=True)
        return {self._placements.pods[key].spec.node_name for key in users if fault in self.pods[key]}

    def taints(self, device: DeviceID) -> list[DeviceFault]:
        """Return the taints of a device, of any effect. A rule also holds for a device that is published no more."""
        published = self._pools.device(device) if device.pool_key in self._slices_by_pool else None
        found = [DeviceFault(device=device, taint=taint) for taint in (published.taints if published else ())]
        for name in sorted((*self._rules_by_pool.get(device.pool, ()), *self._rules_by_pool.get(ANY_POOL, ()))):
            spec = self._rules[name].spec
            if spec.device_selector is not None and spec.device_selector.selects(device):
                found.append(DeviceFault(device=device, taint=spec.taint, rule=name))
        return found

    def may_be_tainted(self, pool: PoolKey) -> bool:
        """Whether it is worth asking for the taints of the pool's devices."""
        return pool in self._slices_by_pool or pool.pool in self._rules_by_pool or ANY_POOL in self._rules_by_pool

    def judge(
        self, key: ObjectKey, *, is_evicting: bool = False, spared: str = "", guard: GuardState | None = None
    ) -> None:
        """Take note of what the loop does about a faulty pod."""
        if key in self.pods and (key in self.evicting, self.spared.get(key, "")) != (is_evicting, spared):
            (self.evicting.add if is_evicting else self.evicting.discard)(key)
            exchange(self.spared, key, spared or None)
            exchange(self.guarded, key, guard)
            self._notify(key)

    def pod_changed(self, key: ObjectKey, pod: Pod | None) -> None:
        """Follow a pod that the cluster has taken in, None for one that is gone."""
        if pod is None or not pod.spec.node_name or pod.is_finished:
            if key in self.pods:
                self._set(key, "", (), set())
            return
        has_statuses = pod.status.container_statuses or pod.status.init_container_statuses
        is_suspect = self._rules or self._slices or key in self.pods or pod.spec.node_name in self.nodes
        if is_suspect or self._lacking or (has_statuses and any(unhealthy_resources(pod))):
            claims = self._claims_of(pod)
            of_devices = (*self._taint_faults(claims.values()), *_health_faults(pod, claims))
            lost = self._lost_gpus(pod, claims.values()) if self._lacking else ()
            faults = dict.fromkeys((*of_devices, *lost, *self._node_faults(pod, claims.values())))
            # Also the claims that are still to come: they say which device is unhealthy.
            holders = {*map(str, claim_keys(pod).values()), special_holder(pod.metadata.uid)} if faults else set()
            self._set(key, pod.metadata.uid, tuple(faults), holders)

    def node_changed(self, name: str, node: Node | None) -> None:
        """Follow a node that has come, gone, or changed in more than a heartbeat."""
        taints = self.marks.on(node) if node is not None and node.spec.taints and any(self.marks) else ()
        if exchange(self.nodes, name, taints or None) or taints:
            self.revision += 1
            self._reread(pod.key for pod in self._placements.pods_on(name))

    def claim_changed(self, before: ResourceClaim | None, claim: ResourceClaim | None) -> None:
        """Follow a claim that the cluster has taken in or forgotten."""
        if self._rules or self._slices or self._lacking or self.pods:
            pods = {key for one in (before, claim) if one for key in self._users.get(holder_of(one), ())}
            if before is not None and self._lacking:
                for pool in self._lacking.intersection(one.device_id.pool_key for one in working_devices(before)):
                    self._pools.review(pool, self._ledger)
            if claim is not None and any(self._is_suspect(one.device_id) for one in working_devices(claim)):
                pods.update(self._consumers(claim))
            self._reread(pods)

    def classes_changed(self) -> None:
        """Follow the DeviceClasses, which say whether a device that is gone was a GPU."""
        for pool in sorted(self._lacking):
            self._retaint(DeviceTaintSelector(*pool))

    def slice_changed(self, name: str, before: PoolKey | None, value: ResourceSlice | None) -> None:
        """Follow a slice, which was in the pool `before`. Even one without taints may end a generation with some."""
        pool = None if value is None else PoolKey(value.spec.driver, value.spec.pool.name)
        is_tainted = value is not None and any(one.taints for one in value.spec.devices)
        now = pool if is_tainted and self._pools.features.has(DEVICE_TAINTS) else None
        touched = {
            one
            for one in {before, pool}
            if one and (self._pools.review(one, self._ledger) or one == now or self.may_be_tainted(one))
        }
        move_member(self._slices_by_pool, name, self._slices.get(name), now)
        exchange(self._slices, name, now)
        for key in sorted(touched):
            self._retaint(DeviceTaintSelector(*key))

    def rule_changed(self, name: str, rule: DeviceTaintRule | None) -> None:
        """Follow a DeviceTaintRule, None for one that is gone."""
        features, before = self._pools.features, self._rules.get(name)
        if not (features.has(DEVICE_TAINTS) and features.has(DEVICE_TAINT_RULES)):
            return
        if rule is not None and field_problem(name, rule.spec.unknown_fields, features):
            # It may select fewer devices than it seems to, so nobody is evicted for it.
            rule = None
        if before is not None and rule is not None and before.spec == rule.spec:
            return
        selectors = [None if one is None else one.spec.device_selector for one in (before, rule)]
        exchange(self._rules, name, rule)
        move_member(self._rules_by_pool, name, *(None if one is None else one.pool or ANY_POOL for one in selectors))
        for selector in filter(None, selectors):
            self._retaint(selector)

    def _is_suspect(self, device: DeviceID) -> bool:
        return device.pool_key in self._lacking or bool(self.taints(device))

    def _retaint(self, selector: DeviceTaintSelector) -> None:
        """Read the pods again that have one of these devices."""
        self.revision += 1
        ledger = self._ledger
        if selector.driver is None or selector.pool is None:
            holders = {one.holder for one in ledger.held.values() if any(map(selector.selects, one.everything))}
        else:
            pool = PoolKey(selector.driver, selector.pool)
            devices = filter(selector.selects, (DeviceID(*pool, name) for name in ledger.taken_in(pool)))
            holders = {holder for one in devices for holder in ledger.holders(one) | ledger.sharers(one)}
        self._reread({key for holder in holders for key in (*self._users.get(holder, ()), *self._pods_of(holder))})

    def _pods_of(self, holder: Holder) -> Iterable[ObjectKey]:
        if pod := self._placements.pod_with(holder.removeprefix(special_holder(""))):
            return (pod.key,)
        namespace, _, name = holder.rpartition("/")
        claim = self._claims.get(ObjectKey(namespace, name))
        return () if claim is None else self._consumers(claim)

    def _consumers(self, claim: ResourceClaim) -> Iterator[ObjectKey]:
        """Yield at least the pods that run with the claim."""
        namespace, owner = claim.metadata.namespace, claim.metadata.controller
        for user in claim.status.reserved_for:
            key = ObjectKey(namespace, user.name)
            yield from self._jobs.kubernetes.members_of(key) if user.is_group else (key,)
        if owner is not None:
            yield ObjectKey(namespace, owner.name)
        if not claim.status.reserved_for:
            # Manifests that were written by hand may leave that out.
            nodes = {
                node for one in working_devices(claim) for node in self._pools.reach_of_device(one.device_id).nodes
            }
            yield from (pod.key for node in nodes for pod in self._placements.pods_on(node))

    def _reread(self, keys: Iterable[ObjectKey]) -> None:
        for key in sorted(keys):
            self.pod_changed(key, self._placements.pods.get(key))

    def _claims_of(self, pod: Pod) -> dict[str, ResourceClaim]:
        """Return the claims by entry; the special claim has none."""
        named = {entry: claim for entry, key in claim_keys(pod).items() if (claim := self._claims.get(key))}
        return named | {f"/{claim.key.name}": claim for claim in self._claims.special_claims_of(pod)}

    def _taint_faults(self, claims: Iterable[ResourceClaim]) -> Iterator[DeviceFault]:
        for claim in claims:
            for result in working_devices(claim):
                for one in self.taints(result.device_id) if self.may_be_tainted(result.device_id.pool_key) else ():
                    # Other effects only inform: NVIDIA's driver sets them on healthy GPUs, and never removes them.
                    if is_blocking(one):
                        is_tolerated = _is_tolerated(one, claim, result)
                        yield replace(one, is_tolerated=is_tolerated, is_claim_shared=claim.is_shared)

    def _lost_gpus(self, pod: Pod, claims: Iterable[ResourceClaim]) -> Iterator[DeviceFault]:
        """Yield the GPUs that have left their slices.

        That is no fault of other devices: a driver may stop publishing a network device that it has moved into a pod,
        or one that it has attached from a fabric.
        """
        for claim in claims:
            for result in working_devices(claim):
                if result.binding_conditions or not self._pools.has_lost(result.device_id, pod.spec.node_name):
                    continue
                asked = {one.device_class_name for one in _requests_for(claim, result)}
                if any(one.metadata.name in asked for one in self._gpu_classes()):
                    yield DeviceFault(device=result.device_id, is_unpublished=True)

    def _node_faults(self, pod: Pod, claims: Iterable[ResourceClaim]) -> Iterator[DeviceFault]:
        node = pod.spec.node_name
        if node not in self.nodes or is_cpu_pod(pod):
            return
        tolerations, is_shared = effective_tolerations(pod, self._pools.features), any(one.is_shared for one in claims)
        for taint in self.nodes[node]:
            is_tolerated = any(one.tolerates(taint) for one in tolerations)
            yield DeviceFault(device=None, node=node, taint=taint, is_tolerated=is_tolerated, is_claim_shared=is_shared)

    def _set(self, key: ObjectKey, uid: str, faults: tuple[DeviceFault, ...], holders: set[Holder]) -> None:
        before = self._holders.get(key, set())
        for holder in before ^ holders:
            move_member(self._users, key, *((holder, None) if holder in before else (None, holder)))
        exchange(self._holders, key, holders or None)
        is_same_pod = self._uids.get(key, uid) == uid
        if is_same_pod and self.pods.get(key, ()) == faults:
            return
        if not faults or not is_same_pod:
            self.evicting.discard(key)
            self.spared.pop(key, None)
            self.guarded.pop(key, None)
        exchange(self.pods, key, faults or None)
        exchange(self._uids, key, uid if faults else None)
        self._notify(key)

    def _notify(self, key: ObjectKey) -> None:
        for watcher in self.watchers:
            watcher(key)


def working_devices(claim: ResourceClaim) -> list[DeviceRequestAllocationResult]:
    """Return the devices that the claim works with. A monitor with admin access is there for the faulty ones."""
    allocation = claim.status.allocation
    return [one for one in allocation.devices.results if not one.admin_access] if allocation else []


def _requests_for(
    claim: ResourceClaim, result: DeviceRequestAllocationResult
) -> list[ExactDeviceRequest | DeviceSubRequest]:
    """Return the request or alternative that the device serves, if the claim has it."""
    return [
        one
        for request in claim.spec.devices.requests
        for name, one in alternatives_of(request)
        if name == result.request
    ]


def _is_tolerated(fault: DeviceFault, claim: ResourceClaim, result: DeviceRequestAllocationResult) -> bool:
    asked = (one.tolerations for one in _requests_for(claim, result))
    tolerations = (one for some in (result.tolerations, *asked) for one in some)
    return (taint := fault.taint) is not None and any(one.tolerates(taint) for one in tolerations)


def _health_faults(pod: Pod, claims: dict[str, ResourceClaim]) -> Iterator[DeviceFault]:
    for name, health in unhealthy_resources(pod):
        entry, _, request = name.removeprefix(CLAIM_PREFIX).partition("/")
        claim = claims.get(entry) if name.startswith(CLAIM_PREFIX) else None
        results = [] if claim is None else working_devices(claim)
        devices = (one.device_id for one in results if request in {"", one.request, one.request.partition("/")[0]})
        yield health_fault(health, list(dict.fromkeys(devices)))
