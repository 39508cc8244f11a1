"""What outlives the operator: time, stored objects, and when pods start and end. It writes the history down."""

import heapq
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from math import inf

from msgspec.structs import replace

from dra_cli.emulation.claims_from_templates import ClaimMaker
from dra_cli.simulation.node_life_cycle import DRAIN
from dra_histories.checker import events as ev
from dra_histories.chores.fleet import Fleet
from dra_histories.failed_starts import FailedStarts
from dra_histories.manifests import DRIVER, NAMESPACE, RACK, START, classes, node_objects, reference
from dra_histories.namespace_plans import KEPT, STRANGER, in_wrong_queue, namespace_object
from dra_histories.stage import RESERVATIONS, Stage
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.inventory.nominations import nominees_of
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.bindrequests import FAILED, BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import ContainerState, ContainerStateRunning, ContainerStatus, Node, Pod, PodCondition
from dra_scheduling.wire import key_of, read, write

CUSTOM_KINDS = {
    "JobSet",
    "LeaderWorkerSet",
    "DisaggregatedSet",
    "RayCluster",
    "RayJob",
    "RayService",
    "MPIJob",
    "Service",
}
OWNER_KINDS = ("Job", "StatefulSet", "Deployment", *sorted(CUSTOM_KINDS))


@dataclass(eq=False)
class LivePod:
    """A pod as its controller sees it. `phase` is empty until it has finished, or is gone."""

    made: ev.Created
    owner: object
    key: ObjectKey
    index: int = 0
    node: str = ""
    nominated: str = ""
    is_ready: bool = False
    is_disrupted: bool = False
    left_at: float = inf
    phase: str = ""

    @property
    def is_active(self) -> bool:
        return self.left_at == inf


class World:
    def __init__(self, settings: dict, optional_classes: tuple[str, ...]) -> None:
        self._settings, self.optional_classes = settings, optional_classes
        self.machine: ev.NodeSet | None = None
        """What the nodes of the NodePool are like."""
        self.fleet: Fleet | None = None
        """Follows them, if they also go."""
        self.ordered: set[str] | None = None
        """The NodeClaims, if the history tells their number."""
        self._dead: set[str] = set()
        self._planned: set[str] = set()
        """The UIDs of the pods that a NodeClaim has named."""
        self._explained: dict[str, tuple[tuple[str, ...], str]] = {}
        """By the UID of a victim, the missing nodes and the detail that its last promise gives for its record."""
        self._held = ev.Held()
        self.history: ev.History = []
        self.work: list[tuple[float, str]] = []
        """The operator's attempts, searches and writes."""
        self.expired_at = 0.0
        """When the last EvictionRecord was removed. That is a change, but no event."""
        self.pods: dict[str, LivePod] = {}
        """Those that have not finished."""
        self.racks: dict[str, str] = {}
        self.down_until, self._braked = 0.0, set[ev.Braked]()
        self._stored: dict[tuple[str, str], dict] = {}
        self._timers: list[tuple[float, int, Callable]] = []
        self._serial = count(1)
        self._told = 0
        self.failed_starts = FailedStarts(self)
        self.listeners: list[Callable] = []
        """Each is called with an object that is about to be stored or removed."""
        self.stage = Stage(map(read, classes(optional_classes)), (), START, self, self._settings)

    @property
    def now(self) -> float:
        return self.stage.api.time - START

    def note(self, event: ev.Event) -> None:
        self.history.append((self.now, event))

    def after(self, seconds: float, action: Callable) -> None:
        heapq.heappush(self._timers, (self.stage.api.time + seconds, next(self._serial), action))

    def advance(self, end: float) -> bool:
        """Do the next thing that is due by then; return whether there was one."""
        api = self.stage.api
        timer = self._timers[0][0] if self._timers else inf
        if timer > api.time and not self.down_until:
            # Not after each change, so that a scheduler that stops in the same instant has stored nothing of it.
            self.stage.end_turn()
        when = min(timer, inf if self.down_until else self.stage.next_time())
        if when > START + end:
            return False
        api.time = max(api.time, when)
        if timer <= api.time:
            heapq.heappop(self._timers)[2]()
        else:
            self.stage.work()
            self.work += ((self.now, one) for one in self.stage.work_done)
            self._note_evictions()
            self._note_holds()
        return True

    def stop_operator(self, seconds: float) -> None:
        if not self.down_until:
            self.down_until = self.now + seconds + 1e-9
            self.note(ev.Down(self.now + seconds))
            self.after(seconds, self._start_operator)

    def save(self, raw: dict) -> dict:
        """Create or update an object, and return it with the metadata that the server gives."""
        meta, before = raw["metadata"], self._stored.get((raw["kind"], raw["metadata"]["name"]))
        if before is None:
            # Once a workload is gone, the product tells its name from its PodGroup's by the form of a real UID.
            meta |= self._identity("00000000-0000-4000-8000-{:012}") | {"generation": 1}
        else:
            old = before["metadata"]
            meta |= {"uid": old["uid"], "creationTimestamp": old["creationTimestamp"]}
            meta["generation"] = old["generation"] + (before.get("spec") != raw.get("spec"))
        # The Eviction API writes the status of a budget, too.
        if raw != before or raw["kind"] == "PodDisruptionBudget":
            self._stored[raw["kind"], meta["name"]] = raw
            self.stage.grouping.set_workload(raw) if raw["kind"] in CUSTOM_KINDS else self._put(read(raw))
        return raw

    def drop(self, raw: dict) -> None:
        """Delete an object, and the PodGroups that it owns."""
        api, meta = self.stage.api, raw["metadata"]
        del self._stored[raw["kind"], meta["name"]]
        self.stage.grouping.drop_workload(raw) if raw["kind"] in CUSTOM_KINDS else api.remove(read(raw))
        for group in api.of(PodGroup):
            if any(one.uid == meta["uid"] for one in group.metadata.owner_references):
                api.remove(group)

    def delete_owner(self, name: str) -> None:
        """Delete the object that a workload's user has written, and all below it but the pods."""
        owners = [raw for kind in OWNER_KINDS if (raw := self._stored.get((kind, name)))]
        while owners:
            self.drop(raw := owners.pop(0))
            below = (one for (kind, _), one in self._stored.items() if kind != "Pod" and one not in owners)
            owners += [one for one in below if reference(raw) in one["metadata"].get("ownerReferences", ())]

    def label_namespace(self, queue: str) -> None:
        self.save(namespace_object(NAMESPACE, queue))

    def label_pod(self, pod: LivePod, labels: dict[str, str]) -> None:
        stored = self._object(pod)
        self.stage.api.put(replace(stored, metadata=replace(stored.metadata, labels=stored.metadata.labels | labels)))

    def set_node(self, node: ev.NodeSet) -> None:
        self.note(node)
        self.racks[node.name] = f"r{node.rack}"
        for raw in node_objects(node):
            self.save(raw)
        if not node.has_dra and (published := self._stored.get(("ResourceSlice", node.name))):
            self.drop(published)
        was_dead = node.name in self._dead
        (self._dead.add if node.is_dead else self._dead.discard)(node.name)
        for pod in [one for one in self.pods.values() if one.node == node.name]:
            if node.is_dead and pod.is_active:
                # The pods have no toleration, so the taint manager deletes them at once.
                pod.is_disrupted = True
                self.delete(pod)
            elif was_dead and not node.is_dead:
                self.end(pod, "Failed")

    def lose_node(self, node: ev.NodeSet) -> None:
        self.note(node._replace(gpus=0))
        self._dead.discard(node.name)
        for raw in node_objects(node):
            self.drop(raw)
        for pod in [one for one in self.pods.values() if one.node == node.name]:
            pod.is_disrupted = True
            self.end(pod, "Failed")

    def switch_off(self, node: str) -> None:
        """End the pods that are left on a node when its machine goes."""
        for pod in [one for one in self.pods.values() if one.node == node]:
            if pod.is_active:
                self.note(ev.Evicted(pod.made.pod, ev.NODE_DRAINED))
            pod.is_disrupted = True
            self.end(pod, "Failed")

    def create(self, pod: LivePod, raw: dict, place: tuple[str, int] | None = None) -> dict:
        meta = raw["metadata"]
        meta |= self._identity()
        self.pods[pod.made.pod] = pod
        self.note(pod.made)
        api, value = self.stage.api, read(raw)
        keys = (ObjectKey(pod.key.namespace, one.resource_claim_template_name) for one in value.spec.resource_claims)
        maker = ClaimMaker({}, {key: api.get(ResourceClaimTemplate, key) for key in keys}, {})
        value = maker.serve(value)
        claims = list(maker.claims.values())
        if place:
            claims = [_allocated(one, value, place, int(pod.made.gpus)) for one in claims]
            status = replace(value.status, phase="Running", start_time=time_of(api.time))
            value = replace(value, spec=replace(value.spec, node_name=place[0]), status=status)
        for one in (*claims, value):
            api.put(one)
        return raw

    def delete(self, pod: LivePod) -> None:
        """Delete a pod gracefully."""
        if pod.is_active and not pod.node:
            self.end(pod, "Failed")
        elif pod.is_active:
            self.note(ev.Deleted(pod.made.pod))
            stored = self._object(pod)
            end = time_of(self.stage.api.time + stored.grace_seconds)
            self.stage.api.put(replace(stored, metadata=replace(stored.metadata, deletion_timestamp=end)))

    def force(self, pod: LivePod) -> None:
        """Remove a bound pod's object at once, while kubelet still reports its containers as running."""
        api, stored = self.stage.api, self._object(pod)
        self.note(ev.Acted("force", pod.made.pod))
        self.note(ev.Forced(pod.made.pod))
        pod.phase, pod.left_at, pod.is_ready = "Failed", min(pod.left_at, self.now), False
        del self.pods[pod.made.pod]
        self.note(ev.Gone(pod.made.pod))
        running = replace(stored.status, container_statuses=(ContainerStatus(ContainerState(ContainerStateRunning())),))
        stored = replace(
            stored, metadata=replace(stored.metadata, deletion_timestamp=time_of(api.time)), status=running
        )
        leftovers = [*api.claims_of(stored), *filter(None, [api.get(BindRequest, pod.key)])]
        api.put(stored)
        for one in (stored, *leftovers):
            api.remove(one)
        pod.owner.wake()

    def end(self, pod: LivePod, phase: str, *, stays: bool = False) -> None:
        """End the pod's containers. Its object is removed, unless it `stays`."""
        if pod.phase:
            return
        pod.phase, pod.left_at, pod.is_ready = phase, min(pod.left_at, self.now), False
        del self.pods[pod.made.pod]
        self.note(ev.Gone(pod.made.pod))
        finished = self.stage.api.finish(_with_ready(self._object(pod), is_ready=False), phase)
        if not stays:
            self.stage.api.remove(finished)
        pod.owner.wake()

    def collect(self, pod: LivePod) -> None:
        """Remove the object of a pod that has finished."""
        if (stored := self._object(pod)) is not None:
            self.stage.api.remove(stored)

    @property
    def custom_workloads(self) -> list[dict]:
        """The stored objects of the kinds that only the role `podgroups` reads."""
        return [raw for (kind, _), raw in self._stored.items() if kind in CUSTOM_KINDS]

    def _identity(self, uid: str = "u{:04}") -> dict:
        return {"uid": uid.format(next(self._serial)), "creationTimestamp": time_of(self.stage.api.time)}

    def _put(self, value) -> None:
        stored = self.stage.api.get(type(value), key_of(value))
        # The status of a PodGroup is the scheduler's.
        value = replace(value, status=stored.status) if isinstance(stored, PodGroup) else value
        if value != stored:
            self.stage.api.put(value)

    def _object(self, pod: LivePod) -> Pod:
        return self.stage.api.get(Pod, pod.key)

    def _start_operator(self) -> None:
        objects = [read(write(one)) for one in self.stage.api.objects.values()]
        self.stage = Stage(objects, self.custom_workloads, self.stage.api.time, self, self._settings)
        self.down_until = self._told = 0
        self._note_evictions()

    def _note_evictions(self) -> None:
        done = self.stage.evictions.done
        for one in done[self._told :]:
            self.pods[one.pod.key.name].is_disrupted = True
            cause = ev.NODE_DRAINED if one.reason == DRAIN else str(one.reason)
            told = self._explained.get(one.pod.metadata.uid, ()) if one.preemptor else ()
            self.note(ev.Evicted(one.pod.key.name, cause, one.preemptor.name if one.preemptor else "", *told))
        self._told = len(done)

    def _note_holds(self) -> None:
        kinds = self.stage.hold_kinds()
        held = ev.Held(self.stage.reserved() if kinds & RESERVATIONS else (), self.stage.places())
        time, last = self.history[-1]
        if held != self._held and time == self.now and isinstance(last, ev.Held):
            # What is held for no time keeps nobody out.
            self.history.pop()
            self._held = next((one for _, one in reversed(self.history) if isinstance(one, ev.Held)), ev.Held())
        if held != self._held:
            self._held = held
            self.note(held)

    def _note_object(self, value) -> None:
        if isinstance(value, Pod | BindRequest) and value.key.namespace == STRANGER:
            if isinstance(value, BindRequest) or value.spec.node_name:
                self.note(ev.Trespassed(STRANGER, value.metadata.annotations.get(KEPT, "")))
        elif isinstance(value, Node) and value.spec.provider_id and self.fleet:
            self.fleet.node_stored(value)
        elif isinstance(value, Node) and value.spec.provider_id and value.name not in self.racks:
            self.racks[value.name] = value.metadata.labels[RACK]
            self.note(self.machine._replace(name=value.name))
        elif isinstance(value, NodeClaim):
            self._planned.update(one.uid for one in nominees_of(value))
            self._note_order(value, is_there=True)
            if self.fleet:
                self.fleet.claim_stored(value)
        elif isinstance(value, EvictionRecord) and value.spec.spared_until:
            until = seconds_of(value.spec.spared_until) - START
            if (braked := ev.Braked(until, value.spec.job.name)) not in self._braked:
                self._braked.add(braked)
                self.note(braked)

    def _note_order(self, claim: NodeClaim, *, is_there: bool) -> None:
        if self.ordered is not None and (claim.metadata.name in self.ordered) != is_there:
            self.ordered ^= {claim.metadata.name}
            self.note(ev.Ordered(len(self.ordered)))

    def _announce(self, value) -> None:
        for listener in self.listeners:
            listener(value)

    def removed(self, value) -> None:
        self._announce(value)
        if isinstance(value, BindRequest):
            self._nominate(value.pod_key.name, "")
        elif isinstance(value, EvictionRecord):
            self.expired_at = self.now
        elif isinstance(value, NodeClaim):
            self._note_order(value, is_there=False)
        elif isinstance(value, Node) and self.fleet:
            self.fleet.node_removed(value)

    def admit(self, value):
        """Note promises, and play the kubelet of a pod that was just bound, or deleted."""
        self._announce(value)
        self._note_object(value)
        if isinstance(value, BindRequest) and value.spec.promise:
            node, uids = "" if value.status.phase == FAILED else value.spec.selected_node, value.spec.promise.awaited
            promise = value.spec.promise
            self._explained |= {one.uid: (promise.missing_nodes, one.detail) for one in promise.victims}
            awaited = (one for one in self.stage.api.of(Pod) if one.metadata.uid in uids) if uids else ()
            self._nominate(value.pod_key.name, node, tuple(one.metadata.name for one in awaited))
        pod = self.pods.get(value.metadata.name) if isinstance(value, Pod) else None
        if pod is None:
            return value
        wish = pod.owner.wish
        if value.spec.node_name and not pod.node:
            pod.node = value.spec.node_name
            for event in in_wrong_queue(pod.made.pod, wish, value.metadata.annotations):
                self.note(event)
            is_struck = self.failed_starts.strike(pod)
            pod.is_ready = not (wish.warm_up or pod.made.is_broken or is_struck)
            allocations = filter(None, (one.status.allocation for one in self.stage.api.claims_of(value)))
            devices = tuple(result.device for one in allocations for result in one.devices.results)
            self.note(ev.Bound(pod.made.pod, pod.node, devices, pod.is_ready, value.metadata.uid in self._planned))
            if is_struck:
                bound = PodCondition("PodScheduled", "True", last_transition_time=value.status.start_time)
                value = replace(
                    value, status=replace(value.status, phase="Pending", start_time="", conditions=(bound,))
                )
            elif wish.warm_up:
                self.after(wish.warm_up, lambda: self.get_ready(pod))
            pod.owner.wake()
            return _with_ready(value, is_ready=pod.is_ready)
        if value.metadata.is_deleting and pod.is_active:
            pod.left_at, pod.is_ready = self.now, False
            self.after(wish.linger, lambda: pod.node in self._dead or self.end(pod, "Failed"))
            pod.owner.wake()
        return value

    def _nominate(self, name: str, node: str, awaits: tuple[str, ...] = ()) -> None:
        pod = self.pods.get(name)
        if pod is not None and not pod.node and pod.nominated != node:
            pod.nominated = node
            self.note(ev.Nominated(name, node, awaits=awaits))

    def get_ready(self, pod: LivePod) -> None:
        if pod.is_active and not pod.made.is_broken:
            pod.is_ready = True
            if pod.owner.serves:
                self.note(ev.Ready(pod.made.pod))
            self.stage.api.put(_with_ready(self._object(pod), is_ready=True))
            pod.owner.wake()


def _allocated(claim: ResourceClaim, pod: Pod, place: tuple[str, int], count: int) -> ResourceClaim:
    node, first = place
    results = [
        {"request": "gpu", "driver": DRIVER, "pool": node, "device": f"gpu-{first + one}"} for one in range(count)
    ]
    on_node = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    allocation = {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [on_node]}}
    user = {"resource": "pods", "name": pod.metadata.name, "uid": pod.metadata.uid}
    return read(write(claim) | {"status": {"allocation": allocation, "reservedFor": [user]}})


def _with_ready(pod: Pod, *, is_ready: bool) -> Pod:
    others = (one for one in pod.status.conditions if one.type != "Ready")
    return replace(pod, status=replace(pod.status, conditions=(*others, PodCondition("Ready", str(is_ready)))))
