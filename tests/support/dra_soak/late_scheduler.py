"""A second scheduler that decides at once and writes late, after `pkg/scheduler` of Kubernetes 1.37.

It knows the stored objects and the pods that it has assumed, and checks nothing again before a write. It gives out
whole GPUs, and preempts nobody.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count
from random import Random
from typing import NamedTuple

from dra_histories.checker import events as ev
from dra_histories.checker.books import card
from dra_histories.manifests import CARD_GIB, DRIVER, GPU, RESOURCES, claim_spec, manifest, reference
from dra_histories.plans import RIVAL, Rival
from dra_soak.claim_controller import FINALIZER
from dra_soak.kubelet import claim_names, is_finished
from dra_soak.stored import SPECIAL, devices_of

WATCH_SECONDS = 0.005
LONGEST_BACKOFF = 10
WATCHED = ("Pod", "Node", "ResourceSlice", "ResourceClaim")


class Room(NamedTuple):
    """So many GPUs of a node. A device plugin's have no `devices`."""

    node: str
    gpus: int
    devices: tuple[dict, ...] = ()


@dataclass
class Queued:
    pod: dict
    is_overdue: bool
    attempts: int = 0
    backs_off_until: float = 0.0
    refused_with: list[Room] | None = None
    is_writing: bool = False
    assumed: Room | None = None


class LateScheduler:
    """`stored` is a `Stored`, or has as much of it."""

    def __init__(self, world, stored, rival: Rival) -> None:
        self._world, self._stored, self._rival, self._dice = world, stored, rival, Random(f"late {rival.seed}")
        self._queue: dict[str, Queued] = {}
        self._is_due = self._is_dead = False
        self._serial = count()
        for kind in WATCHED:
            stored.listen(kind, self._wake)
        for time, seconds in rival.deaths:
            world.after(time, self._die)
            world.after(time + seconds, self._return)

    def _die(self) -> None:
        self._world.note(ev.Acted("halt", RIVAL))
        self._is_dead, self._queue = True, {}

    def _return(self) -> None:
        self._is_dead = False
        self._look(is_overdue=True)

    def _wake(self, *_) -> None:
        if not self._is_due:
            self._is_due = True
            self._world.after(WATCH_SECONDS, self._look)

    def _look(self, *, is_overdue: bool = False) -> None:
        self._is_due = False
        own = (one for one in self._world.pods.values() if one.owner.wish.source == RIVAL and not one.node)
        pods = () if self._is_dead else [self._stored.get("Pod", *one.key) for one in own]
        known, self._queue = self._queue, {}
        for pod in pods:
            uid = pod["metadata"]["uid"]
            self._queue[uid] = known.get(uid) or Queued(pod, is_overdue)
            self._queue[uid].pod = pod
        for entry in self._queue.values():
            has_claim = self._claim(entry.pod) or not _is_by_template(entry.pod)
            if has_claim and not entry.is_writing and self._world.now >= entry.backs_off_until:
                self._attempt(entry)

    def _attempt(self, entry: Queued) -> None:
        self._give_back(entry.pod)
        if (rooms := list(self._rooms())) == entry.refused_with:
            return
        name, lag = entry.pod["metadata"]["name"], self._dice.choice(self._rival.lags)
        gpus = self._world.pods[name].made.gpus
        fitting = [one for one in rooms if one.gpus >= gpus and (one.devices or not _is_by_template(entry.pod))]
        entry.attempts += 1
        entry.backs_off_until = self._world.now + min(2 ** (entry.attempts - 1), LONGEST_BACKOFF)
        self._world.after(entry.backs_off_until - self._world.now, self._wake)
        if fitting:
            room = self._dice.choice(fitting)
            entry.assumed, entry.refused_with = Room(room.node, gpus, room.devices[:gpus]), None
            self._world.note(ev.Assumed(name, room.node, entry.is_overdue))
            self._write(entry, self._bind(entry.pod, entry.assumed), lag / 3)
            return
        entry.refused_with = rooms
        refusal = _refusal("Unschedulable", f"0/{len(rooms)} nodes are available")
        if entry.pod["status"].get("nominatedNodeName") or _message(entry.pod["status"]) != _message(refusal):
            self._write(entry, self._refuse(entry, refusal), lag)
        else:
            entry.is_overdue = False

    def _write(self, entry: Queued, writes: Iterator[None], lag: float) -> None:
        """Go on with the writes after each lag, unless the pod or this process is gone by then."""

        def go_on() -> None:
            uid = entry.pod["metadata"]["uid"]
            if self._queue.get(uid) is entry and self._stored.current(entry.pod) and next(writes, True) is None:
                self._world.after(lag, go_on)
            else:
                entry.is_writing, entry.assumed = False, None
                self._wake()

        entry.is_writing = True
        go_on()

    def _refuse(self, entry: Queued, status: dict) -> Iterator[None]:
        yield
        entry.is_overdue = False
        self._set_status(entry.pod, status)

    def _bind(self, pod: dict, room: Room) -> Iterator[None]:
        yield
        if room.devices and self._rival.nominates:
            self._set_status(pod, {"nominatedNodeName": room.node})
        yield
        if room.devices:
            self._allocate(pod, room)
        yield
        node = self._stored.get("Node", "", room.node)
        # The real one would bind the pod, only for a controller to delete it.
        if node is None or any(one["effect"] == "NoExecute" for one in node.get("spec", {}).get("taints", ())):
            self._set_status(pod, _refusal("SchedulerError", f"{room.node} is gone"))
        else:
            self._world.note(ev.Acted(ev.OVERTAKE, pod["metadata"]["name"]))
            self._stored.bind(pod, room.node)

    def _allocate(self, pod: dict, room: Room) -> None:
        stored, meta = self._stored, pod["metadata"]
        claim = self._claim(pod) if _is_by_template(pod) else self._special_claim(pod, room.gpus)
        results = [
            {"request": "gpu", "driver": DRIVER, "pool": room.node, "device": one["name"]} | self._share(one)
            for one in room.devices
        ]
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [room.node]}]}
        allocation = {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [term]}}
        users = [{"resource": "pods", "name": meta["name"], "uid": meta["uid"]}]
        stored.patch(claim, {"metadata": {"finalizers": [FINALIZER]}})
        self._set_status(claim, {"allocation": allocation, "reservedFor": users})
        if not _is_by_template(pod):
            mapping = {"containerName": "main", "resourceName": GPU, "requestName": "gpu"}
            named = {"resourceClaimName": claim["metadata"]["name"], "requestMappings": [mapping]}
            self._set_status(pod, {"extendedResourceClaimStatus": named})

    def _special_claim(self, pod: dict, gpus: int) -> dict:
        name = f"{pod['metadata']['name']}-extended-resources-{next(self._serial)}"
        meta = {"namespace": pod["metadata"]["namespace"], "ownerReferences": [reference(pod)]}
        meta["annotations"] = {SPECIAL: "true"}
        return self._stored.create(manifest(RESOURCES, "ResourceClaim", name, meta, spec=claim_spec(gpus)))

    def _share(self, device: dict) -> dict:
        if not device.get("allowMultipleAllocations"):
            return {}
        share = f"00000000-0000-4000-8000-{next(self._serial):012}"
        return {"shareID": share, "consumedCapacity": {"memory": f"{CARD_GIB}Gi"}}

    def _give_back(self, pod: dict) -> None:
        """Undo what an earlier attempt has written."""
        if (claim := self._claim(pod)) and devices_of(claim):
            self._set_status(claim, {"allocation": None, "reservedFor": None})
            self._stored.patch(claim, {"metadata": {"finalizers": None}})
            if not _is_by_template(pod):
                self._stored.delete(claim)

    def _claim(self, pod: dict) -> dict | None:
        return self._stored.get("ResourceClaim", pod["metadata"]["namespace"], next(iter(claim_names(pod)), ""))

    def _set_status(self, raw: dict, status: dict) -> None:
        self._stored.patch(raw, {"status": status}, "status")

    def _rooms(self) -> Iterator[Room]:
        """Yield what is free on each node that takes pods."""
        stored, assumed = self._stored, [one.assumed for one in self._queue.values() if one.assumed]
        taken = {(pool, card(name)) for one in stored.of("ResourceClaim").values() for _, pool, name in devices_of(one)}
        taken |= {(one.node, device["name"]) for one in assumed for device in one.devices}
        slices = [one["spec"] for one in stored.of("ResourceSlice").values()]
        for (_, name), node in sorted(stored.of("Node").items()):
            if node.get("spec", {}).get("unschedulable") or node.get("spec", {}).get("taints"):
                continue
            if gpus := int(node["status"].get("allocatable", {}).get(GPU, 0)):
                pods = (one for one in stored.of("Pod").values() if one["spec"].get("nodeName") == name)
                yield Room(name, gpus - sum(map(_gpus, pods)) - sum(one.gpus for one in assumed if one.node == name))
            else:
                devices = (each for one in slices if one.get("nodeName") == name for each in one.get("devices", ()))
                whole = (one for one in devices if card(one["name"]) == one["name"] and not one.get("taints"))
                free = tuple(one for one in whole if (name, one["name"]) not in taken)
                yield Room(name, len(free), free)


def _is_by_template(pod: dict) -> bool:
    return bool(pod["spec"].get("resourceClaims"))


def _gpus(pod: dict) -> int:
    return 0 if is_finished(pod) else int(pod["spec"]["containers"][0]["resources"]["limits"].get(GPU, 0))


def _refusal(reason: str, message: str) -> dict:
    condition = {"type": "PodScheduled", "status": "False", "reason": reason, "message": message}
    return {"conditions": [condition], "nominatedNodeName": None}


def _message(status: dict) -> list[str]:
    return [one.get("message") for one in status.get("conditions", ())]
