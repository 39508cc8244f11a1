"""What surrounds the operator in a soak: kubelets, drivers and the pod collector, on the API server in memory.

To the controllers of `dra_histories` it is what their own `World` is, and it writes the same history.
"""

import json
from collections.abc import Callable
from random import Random

from dra_apiserver.object_store import key_of
from dra_histories.checker import events as ev
from dra_histories.checker.books import Books
from dra_histories.manifests import DRIVER, NAMESPACE, RACK, classes, node_objects
from dra_histories.namespace_plans import KEPT, STRANGER, in_wrong_queue, namespace_object
from dra_histories.plans import TRAIN
from dra_histories.world import OWNER_KINDS, LivePod
from dra_scheduling.inventory.nominations import NOMINATED_PODS
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT, MAINTENANCE_UNTIL
from dra_soak.claim_controller import ClaimController
from dra_soak.cluster_objects import MACHINE, fabric, shared_claim
from dra_soak.fraction_policy import with_fraction_claim
from dra_soak.kubelet import ended, is_finished, rejected, started, unprepared
from dra_soak.stored import Stored, devices_of
from dra_soak.virtual_loop import VirtualLoop

LAGS = (0.002, 0.002, 0.02, 0.3, 2.0)
"""Seconds after which a kubelet or the claim controller acts on a change."""
SYNC_SECONDS = 75.0
"""After so long kubelet asks a driver again that has failed."""
ORPHAN_SECONDS = 20.0
"""After so long the pod collector removes a pod that was bound to a node that does not exist."""


class SoakWorld:
    """`evicted` is called for a pod that the operator has begun to end, before the history has that."""

    def __init__(
        self,
        loop: VirtualLoop,
        stored: Stored,
        dice: Random,
        sharing: tuple[str, ...] = (),
        optional_classes: tuple[str, ...] = (TRAIN,),
    ) -> None:
        self.stored, self._dice, self._sharing = stored, dice, sharing
        self._loop, self.optional_classes = loop, optional_classes
        self.history: ev.History = []
        self.books = Books()
        self.pods: dict[str, LivePod] = {}
        """Those that have not finished."""
        self.racks: dict[str, str] = {}
        self.evicted: Callable[[dict], ev.Evicted] = lambda raw: ev.Evicted(raw["metadata"]["name"], "")
        self.webhooks: list[Callable[[dict], dict]] = [with_fraction_claim]
        """Each returns an object that is about to be written with what it adds."""
        self.readers: list[Callable[[ev.Event], None]] = []
        """Each is shown an event before the books are."""
        self.machine = MACHINE
        """What the nodes of the NodePool are like."""
        self.kubelets: set[str] = set()
        """The living machines whose pods it runs. The role `kwok` runs those of its own."""
        self.rejects: Callable[[str], bool] = lambda _: False
        """Whether the kubelet of a node admits no pod."""
        self.prepares: Callable[[str], bool] = lambda _: True
        """Whether the driver of a node prepares claims."""
        self.unprepared: set[str] = set()
        """The UIDs of the pods whose claims it has failed to prepare."""
        self._uids: dict[LivePod, str] = {}
        self._saved: dict[tuple[str, str, str], dict] = {}
        self._nodes: dict[str, ev.NodeSet] = {}
        """Those that exist and are no machines of the NodePool."""
        self._generations: dict[str, int] = {}
        self._without_driver: set[str] = set()
        self._planned: set[str] = set()
        """The UIDs of the pods that a NodeClaim has named."""
        stored.listen("NodeClaim", self._claim_changed)
        for kind in ("Pod", "BindRequest"):
            stored.listen(kind, self._note_stranger)
        stored.listen("Pod", self._pod_changed)
        stored.listen("Node", self._node_changed)
        ClaimController(stored, self.soon)
        for raw in (*classes(optional_classes), *fabric()):
            self.save(raw)

    @property
    def now(self) -> float:
        return self._loop.now

    def note(self, event: ev.Event) -> None:
        self.books.now = self.now
        self.history.append((self.books.now, event))
        for reader in self.readers:
            reader(event)
        self.books.add(event)

    def after(self, seconds: float, action: Callable, *arguments) -> None:
        self._loop.call_later(seconds, action, *arguments)

    def soon(self, action: Callable, *arguments) -> None:
        self.after(self._dice.choice(LAGS), action, *arguments)

    def save(self, raw: dict) -> dict:
        """Create an object, or write what has changed since it was last saved; return it as it is stored."""
        key = raw["kind"], *key_of(raw)
        before, stored = self._saved.get(key), self.stored.find(raw)
        self._saved[key] = raw
        # The Eviction API writes the status of a budget, too.
        if stored is None or raw != before or raw["kind"] == "PodDisruptionBudget":
            return self.stored.put(self._admitted(raw))
        return stored

    def drop(self, raw: dict) -> None:
        self._saved.pop((raw["kind"], *key_of(raw)), None)
        self.stored.delete(raw)

    def delete_owner(self, name: str) -> None:
        """Delete the object that a workload's user has written. `drop_workload` collects the rest."""
        for raw in [one for key, one in self._saved.items() if key[0] in OWNER_KINDS and key[2] == name]:
            self.drop(raw)

    def drop_workload(self, name: str) -> None:
        """Delete all that a workload has saved, and its pods that have finished."""
        for raw in [one for key, one in self._saved.items() if key[2].partition("-")[0] == name]:
            self.drop(raw)
        for raw in list(self.stored.of("Pod").values()):
            if raw["metadata"]["labels"]["app"] == name and is_finished(raw):
                self.stored.delete(raw, grace=0)

    def label_namespace(self, queue: str) -> None:
        self.save(namespace_object(NAMESPACE, queue))

    def label_pod(self, pod: LivePod, labels: dict[str, str]) -> None:
        if raw := self._object(pod):
            self.stored.patch(raw, {"metadata": {"labels": labels}})

    def set_node(self, node: ev.NodeSet) -> None:
        was_dead = self._is_dead(node.name)
        self.note(node)
        self._nodes[node.name], self.racks[node.name] = node, f"r{node.rack}"
        stored = self.save(node_objects(node)[0])
        if not node.maintenance and MAINTENANCE_AT in stored["metadata"].get("annotations", {}):
            # Saving keeps the annotations, since the operator writes some.
            self.stored.patch(stored, {"metadata": {"annotations": {MAINTENANCE_AT: None, MAINTENANCE_UNTIL: None}}})
        self._publish(node.name)
        if not node.has_dra and (published := self.stored.get("ResourceSlice", "", node.name)):
            self.drop(published)
        for pod in [one for one in self.pods.values() if one.node == node.name]:
            if node.is_dead:
                self._drive_off(pod)
            elif was_dead:
                self.end(pod, "Failed")

    def lose_node(self, node: ev.NodeSet) -> None:
        self.note(node._replace(gpus=0))
        del self._nodes[node.name]
        for raw in node_objects(node):
            self.drop(raw)
        self._collect_orphans(node.name)

    def restart_driver(self, name: str, seconds: float) -> None:
        """Delete the node's slices, as a kubelet does at its start, and publish them again later."""
        if name in self._nodes and name not in self._without_driver:
            self._without_driver.add(name)
            for raw in node_objects(self._nodes[name])[1:]:
                self.drop(raw)
            self.after(seconds, self._driver_is_back, name)

    def create(self, pod: LivePod, raw: dict, place: tuple[str, int] | None = None) -> dict:
        assert place is None, "in the soak, only the operator places pods"
        if (workload := pod.made.workload) in self._sharing:
            claim = self.save(shared_claim(workload, pod.key.namespace))
            entry = {"name": "link", "resourceClaimName": claim["metadata"]["name"]}
            raw["spec"]["resourceClaims"] = [*raw["spec"].get("resourceClaims", ()), entry]
        self.note(pod.made)
        created = self.stored.create(self._admitted(raw))
        self.pods[pod.made.pod], self._uids[pod] = pod, created["metadata"]["uid"]
        return created

    def delete(self, pod: LivePod) -> None:
        """Delete a pod gracefully."""
        if pod.is_active and (raw := self._object(pod)):
            self.stored.delete(raw)

    def evict(self, pod: LivePod) -> None:
        """Call the Eviction API, which raises if a budget forbids it."""
        if pod.is_active and (raw := self._object(pod)):
            self.stored.evict(raw)

    def force(self, pod: LivePod) -> None:
        """Remove a pod at once, while its containers run on."""
        if not pod.phase and (raw := self._object(pod)):
            self.note(ev.Acted("force", pod.made.pod))
            self.stored.delete(raw, grace=0)

    def end(self, pod: LivePod, phase: str, *, stays: bool = False) -> None:
        """End the pod's containers. Its object is removed, unless it `stays`."""
        if pod.phase:
            return
        self._gone(pod, phase)
        if raw := self._object(pod):
            self.stored.report(raw, ended(raw, self.stored.timestamp(), int(phase == "Failed")))
        if not stays:
            self.collect(pod)

    def collect(self, pod: LivePod) -> None:
        """Remove the object of a pod that has finished."""
        if raw := self._object(pod):
            self.stored.delete(raw, grace=0)

    def has_kubelet(self, node: str) -> bool:
        return node in self._nodes or node in self.kubelets

    def _admitted(self, raw: dict) -> dict:
        for webhook in self.webhooks:
            raw = webhook(raw)
        return raw

    def _object(self, pod: LivePod) -> dict | None:
        raw = self.stored.get("Pod", *pod.key)
        return raw if raw and raw["metadata"]["uid"] == self._uids[pod] else None

    def _is_dead(self, node: str) -> bool:
        return node in self._nodes and self._nodes[node].is_dead

    def _drive_off(self, pod: LivePod) -> None:
        """Delete a pod of a dead node, as the taint manager does."""
        if pod.is_active and self._is_dead(pod.node):
            pod.is_disrupted = True
            self.delete(pod)

    def _driver_is_back(self, name: str) -> None:
        self._without_driver.discard(name)
        self._publish(name)

    def _publish(self, name: str) -> None:
        if name in self._nodes and name not in self._without_driver:
            self._generations[name] = self._generations.get(name, 0) + 1
            for raw in node_objects(self._nodes[name])[1:]:
                raw["spec"]["pool"]["generation"] = self._generations[name]
                self.save(raw)

    def _node_changed(self, old: dict | None, new: dict | None) -> None:
        """Write down the machines of the NodePool. One that takes no pods counts as cordoned."""
        meta, spec = (new or old)["metadata"], (new or old).get("spec", {})
        if "providerID" not in spec:
            return
        name, labels = meta["name"], meta["labels"]
        is_closed = "karpenter.sh/initialized" not in labels or bool(spec.get("taints"))
        node = self.machine._replace(name=name, gpus=self.machine.gpus if new else 0, is_cordoned=is_closed)
        self.racks[name] = labels.get(RACK, "")
        if self.books.nodes.get(name) != node:
            self.note(node)
        if new is None:
            self.after(0, self._collect_orphans, name)

    def _collect_orphans(self, node: str) -> None:
        for pod in [one for one in self.pods.values() if one.node == node and not self.stored.get("Node", "", node)]:
            pod.is_disrupted = True
            self.end(pod, "Failed")

    def _note_stranger(self, _: dict | None, new: dict | None) -> None:
        if new and new["metadata"]["namespace"] == STRANGER and new["spec"].keys() & {"nodeName", "selectedNode"}:
            self.note(ev.Trespassed(STRANGER, new["metadata"].get("annotations", {}).get(KEPT, "")))

    def _pod_changed(self, old: dict | None, new: dict | None) -> None:
        meta = (new or old)["metadata"]
        pod = self.pods.get(meta["name"])
        if pod is None or self._uids[pod] != meta["uid"]:
            return
        if pod.is_active and (new is None or "deletionTimestamp" in meta):
            self._leaves(pod, old)
        if new is None:
            self._gone(pod, "Failed")
        elif not pod.node and new["spec"].get("nodeName"):
            self._bound(pod, new)
        elif pod.is_active and not pod.is_ready and _has_condition(new, "Ready"):
            pod.is_ready = True
            if pod.owner.serves:
                self.note(ev.Ready(pod.made.pod))
            pod.owner.wake()

    def _claim_changed(self, _: dict | None, new: dict | None) -> None:
        named = new["metadata"].get("annotations", {}).get(NOMINATED_PODS) if new else None
        self._planned.update(one.rpartition("/")[2] for one in json.loads(named or "[]"))

    def _bound(self, pod: LivePod, raw: dict) -> None:
        pod.node = raw["spec"]["nodeName"]
        for event in in_wrong_queue(pod.made.pod, pod.owner.wish, raw["metadata"].get("annotations", {})):
            self.note(event)
        devices = [one for claim in self.stored.claims_of(raw) if claim for one in devices_of(claim)]
        gpus = tuple(name for driver, _, name in devices if driver == DRIVER)
        self.note(ev.Bound(pod.made.pod, pod.node, gpus, was_planned=raw["metadata"]["uid"] in self._planned))
        self.soon(self._run, pod, not pod.owner.wish.warm_up)
        if pod.owner.wish.warm_up:
            self.after(max(LAGS) + pod.owner.wish.warm_up, self._run, pod, True)  # noqa: FBT003  a timer's argument
        if not self.stored.get("Node", "", pod.node):
            self.after(ORPHAN_SECONDS, self._orphan_is_due, pod)
        elif self._is_dead(pod.node):
            self.after(0, self._drive_off, pod)
        pod.owner.wake()

    def _orphan_is_due(self, pod: LivePod) -> None:
        self._collect_orphans(pod.node)
        self._run(pod, is_ready=True)

    def _leaves(self, pod: LivePod, raw: dict) -> None:
        is_evicted = not (self.stored.is_ours or self._has_lost_leader(pod, raw))
        pod.is_disrupted |= is_evicted or _has_condition(raw, "DisruptionTarget")
        self.note(self.evicted(raw) if is_evicted else ev.Deleted(pod.made.pod))
        pod.left_at, pod.is_ready = self.now, False
        if self.has_kubelet(pod.node):
            self.after(pod.owner.wish.linger, lambda: self._is_dead(pod.node) or self.end(pod, "Failed"))
        pod.owner.wake()

    def _has_lost_leader(self, pod: LivePod, raw: dict) -> bool:
        """Whether the garbage collector takes a worker. It runs within the request that removes the leader."""
        if pod.owner.wish.kind != "LWS" or pod.made.part != "worker":
            return False
        namespace, leader = raw["metadata"]["namespace"], raw["metadata"]["ownerReferences"][0]["name"]
        return not (self.stored.get("Pod", namespace, leader) or self.stored.get("StatefulSet", namespace, leader))

    def _gone(self, pod: LivePod, phase: str) -> None:
        pod.phase, pod.left_at, pod.is_ready = phase, min(pod.left_at, self.now), False
        del self.pods[pod.made.pod]
        self.note(ev.Gone(pod.made.pod))
        pod.owner.wake()

    def _run(self, pod: LivePod, is_ready: bool) -> None:  # noqa: FBT001  a timer's argument
        if not (pod.is_active and not pod.is_ready and self.has_kubelet(pod.node) and (raw := self._object(pod))):
            return
        if self.rejects(pod.node):
            self.note(ev.Acted(ev.REJECT, pod.made.pod))
            self._gone(pod, "Failed")
            self.stored.report(raw, rejected(self.stored.timestamp()))
        elif pod.made.gpus and not self.prepares(pod.node):
            if self._uids[pod] not in self.unprepared:
                self.unprepared.add(self._uids[pod])
                self.stored.report(raw, unprepared(raw, self.stored.timestamp()))
            self.after(SYNC_SECONDS, self._run, pod, is_ready)
        else:
            self.stored.report(raw, started(raw, self.stored.timestamp(), is_ready=is_ready and not pod.made.is_broken))


def _has_condition(pod: dict, kind: str) -> bool:
    return any(one["type"] == kind and one["status"] == "True" for one in pod["status"].get("conditions", ()))
