"""Kubelets that start a pod once the real plugins have prepared its claims, and end it once they are unprepared.

A real kubelet would repeat a call that fails. Here it fails the test, because a repeat could hide an early bind.
"""

import time
from collections.abc import Iterable, Mapping
from concurrent.futures import Executor, Future
from dataclasses import dataclass

from dra_cluster.mirror import CLAIMS
from dra_controlplane.client import ApiClient, Json
from dra_nvidia.driver import NAMESPACE
from dra_nvidia.node import Node
from dra_soak.kubelet import claim_names
from dra_workloads.kubelet import ENDING_SECONDS, Kubelet


@dataclass(frozen=True)
class _Admitted:
    name: str
    node: Node
    claims: list[Json]
    preparation: Future[list[str]]
    is_daemon: bool

    @property
    def results(self) -> list[Json]:
        return [one for claim in self.claims for one in claim["status"]["allocation"]["devices"]["results"]]

    @property
    def devices(self) -> list[str]:
        return sorted(one["device"] for one in self.results)


class PreparingKubelet(Kubelet):
    """Pods are prepared side by side, since a channel waits for the pod of its daemon."""

    def __init__(self, api: ApiClient, nodes: Mapping[str, Node], threads: Executor) -> None:
        super().__init__(api)
        self._nodes, self._threads = nodes, threads
        self._admitted: dict[str, _Admitted] = {}

    def running(self) -> dict[str, str]:
        """For each running pod that is not the driver's, its node and its prepared devices: `n1 gpu-0 gpu-1`."""
        pods = (one for uid, one in self._admitted.items() if uid in self._devices and not one.is_daemon)
        return {one.name: " ".join([one.node.name, *one.devices]) for one in pods}

    def sync(self, pods: Iterable[Json]) -> None:
        pods = list(pods)
        # The containers of a pod that was deleted by force take as long to end as any others.
        for uid in self._admitted.keys() - {pod["metadata"]["uid"] for pod in pods}:
            now = time.monotonic()
            if now >= self._ends_at.setdefault(uid, now + self.lingering.get(uid, ENDING_SECONDS)):
                self._unprepare(uid)
        super().sync(pods)

    def _start(self, uid: str, pod: Json) -> None:
        node = self._nodes[pod["spec"]["nodeName"]]
        if uid not in self._admitted and node.has_driver:
            self._admit(uid, pod, node)
        if (admitted := self._admitted.get(uid)) and admitted.preparation.done():
            assert admitted.preparation.result() == admitted.devices
            if admitted.is_daemon:
                node.start_daemon(pod, *admitted.claims)
            super()._start(uid, pod)

    def _admit(self, uid: str, pod: Json, node: Node) -> None:
        name, namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
        claims = [self._api.get(CLAIMS, one, namespace=namespace) for one in claim_names(pod)]
        for claim in claims:
            assert uid in {one["uid"] for one in claim["status"].get("reservedFor", ())}, f"{name} has no reservation"
        calls = self._threads.submit(lambda: sorted(one for claim in claims for one in node.call("prepare", claim)))
        self._admitted[uid] = _Admitted(name, node, claims, calls, is_daemon=namespace == NAMESPACE)
        # NVML does not learn that a whole card is in use, and the plugin compares only names.
        devices = {device for one in self._admitted.values() if one.node is node for device in one.devices}
        both = devices & {device.partition("-mig-")[0] for device in devices if "-mig-" in device}
        assert not both, f"with {name}, {both} is in use both whole and in partitions"

    def _claimed(self, pod: Json) -> set[object]:
        results = self._admitted[pod["metadata"]["uid"]].results
        return {(one["pool"], one["device"], one.get("shareID")) for one in results}

    def _stop(self, uid: str, pod: Json) -> None:
        if self._nodes[pod["spec"]["nodeName"]].has_driver:
            super()._stop(uid, pod)

    def _end(self, pod: Json, code: int) -> None:
        self._unprepare(pod["metadata"]["uid"])
        super()._end(pod, code)

    def _unprepare(self, uid: str) -> None:
        if admitted := self._admitted.pop(uid, None):
            admitted.preparation.result()
            if admitted.is_daemon and uid in self._devices:
                admitted.node.stop_daemon()
            for claim in admitted.claims:
                admitted.node.call("unprepare", claim)
