"""The kubelets of one life on the real server: they start bound pods, end deleted ones, and refuse a GPU in use."""

import datetime as dt
import time
from collections.abc import Iterable
from http import HTTPStatus

from dra_cluster.mirror import CLAIMS, PODS
from dra_cluster.witness import exclusive_devices
from dra_controlplane.client import STRATEGIC_PATCH, ApiClient, ApiError, Json, path_of
from dra_soak.kubelet import claim_names, ended, gates_opened, is_finished, is_restarted, started
from dra_workloads.ground import GPU, LOADING

ENDING_SECONDS = 1.0
TERMINATED = 143


class Kubelet:
    """Acts when `sync` is called, so it needs no thread of its own."""

    def __init__(self, api: ApiClient) -> None:
        self._api = api
        self._devices: dict[str, set[object]] = {}
        self._over: set[str] = set()
        self._ends_at: dict[str, float] = {}
        self._ready_at: dict[str, float] = {}
        self.lingering: dict[str, float] = {}
        """By UID, how many seconds a pod takes to end once it is deleted."""
        self.lost: set[str] = set()
        """Nodes on which nothing happens any more."""

    def sync(self, pods: Iterable[Json]) -> None:
        """Does what is due, given all pods of the life.

        Raises:
            AssertionError: a pod was bound without its GPUs, or to one in which another pod still runs.
        """
        mine = {pod["metadata"]["uid"]: pod for pod in pods if pod["spec"].get("nodeName") not in {None, *self.lost}}
        self._devices = {uid: devices for uid, devices in self._devices.items() if uid in mine}
        for uid, pod in mine.items():
            if "deletionTimestamp" in pod["metadata"]:
                self._stop(uid, pod)
            elif uid not in self._devices and uid not in self._over:
                self._start(uid, pod)
            elif uid in self._devices and self._ready_at.get(uid, float("inf")) <= time.monotonic():
                del self._ready_at[uid]
                self._report(pod, started(pod, _now()))
            elif uid in self._devices and "readinessGates" in pod["spec"]:
                self._follow_gates(pod)

    def make_ready(self, pod: Json) -> None:
        """Opens the readiness gates of a running pod."""
        self._report(pod, gates_opened(pod, _now()))

    def exit(self, pod: Json, code: int) -> None:
        """Ends the pod's container. It is started again if the pod's policy says so."""
        if is_restarted(pod, code):
            restarts = pod["status"]["containerStatuses"][0]["restartCount"] + 1
            self._report(pod, started(pod, _now(), restarts=restarts))
        else:
            self._end(pod, code)

    def _follow_gates(self, pod: Json) -> None:
        """A controller may open and close the gates, as that of a LeaderWorkerSet with `groupIdentity: Hash` does."""
        true = {one["type"] for one in pod["status"].get("conditions", ()) if one["status"] == "True"}
        is_ready = true >= {"ContainersReady", *(gate["conditionType"] for gate in pod["spec"]["readinessGates"])}
        if is_ready != ("Ready" in true):
            self._report(
                pod, {"conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": _now()}]}
            )

    def _start(self, uid: str, pod: Json) -> None:
        name, devices = pod["metadata"]["name"], self._claimed(pod) or self._from_plugin(pod)
        if devices is None:
            return
        assert not (twice := devices & self._in_use()), f"{name} was given {twice}, in which another pod runs"
        self._devices[uid] = devices
        if seconds := pod["metadata"].get("annotations", {}).get(LOADING):
            self._ready_at[uid] = time.monotonic() + float(seconds)
        self._report(pod, started(pod, _now(), is_ready=not seconds))

    def _claimed(self, pod: Json) -> set[object]:
        devices = set()
        for name in filter(None, claim_names(pod)):
            claim = self._api.find(CLAIMS, name, namespace=pod["metadata"]["namespace"]) or {"status": {}}
            if any(one["uid"] == pod["metadata"]["uid"] for one in claim["status"].get("reservedFor", ())):
                devices.update(exclusive_devices(claim))
        return devices

    def _from_plugin(self, pod: Json) -> set[object] | None:
        """Free GPUs of the node for a pod that has none by a claim. None if the pod has been deleted meanwhile."""
        metadata, node, resources = pod["metadata"], pod["spec"]["nodeName"], pod["spec"]["containers"][0]["resources"]
        wanted = int(resources.get("limits", {}).get(GPU, len(resources.get("claims", ()))))
        offered = int(self._api.get("v1/nodes", node)["status"]["allocatable"].get(GPU, 0)) if wanted else 0
        free = sorted({(node, number) for number in range(offered)} - self._in_use())
        if len(free) >= wanted:
            return set(free[:wanted])
        now = self._api.find(PODS, metadata["name"], namespace=metadata["namespace"])
        is_gone = not now or now["metadata"]["uid"] != metadata["uid"] or "deletionTimestamp" in now["metadata"]
        assert is_gone, f"{metadata['name']} was bound to {node}, which has no GPU for it"
        return None

    def _in_use(self) -> set[object]:
        return set().union(*self._devices.values())

    def _stop(self, uid: str, pod: Json) -> None:
        seconds = self.lingering.get(uid, ENDING_SECONDS) if uid in self._devices else 0
        if time.monotonic() < self._ends_at.setdefault(uid, time.monotonic() + seconds):
            return
        self._ends_at[uid] = float("inf")
        if uid not in self._over and not is_finished(pod):
            self._end(pod, TERMINATED)
        self._request("DELETE", pod, "", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})

    def _end(self, pod: Json, code: int) -> None:
        self._devices.pop(pod["metadata"]["uid"], None)
        self._over.add(pod["metadata"]["uid"])
        self._report(pod, ended(pod, _now(), code))

    def _report(self, pod: Json, status: Json) -> None:
        self._request("PATCH", pod, "status", {"metadata": {"uid": pod["metadata"]["uid"]}, "status": status})

    def _request(self, method: str, pod: Json, subresource: str, body: Json) -> None:
        path = path_of(PODS, pod["metadata"]["name"], namespace=pod["metadata"]["namespace"], subresource=subresource)
        try:
            self._api.request(method, path, body, content_type=STRATEGIC_PATCH if subresource else "application/json")
        except ApiError as error:
            # The pod is gone, or another has its name by now.
            if error.code not in {HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT} and "metadata.uid" not in error.message:
                raise


def _now() -> str:
    return dt.datetime.now(dt.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
