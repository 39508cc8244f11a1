"""The kubelets of all nodes, on a thread: they start bound pods, end deleted ones, and count what each node holds."""

import datetime as dt
import ipaddress
import threading
import traceback
from collections import Counter, defaultdict
from http import HTTPStatus
from typing import Self

from dra_cluster.mirror import PODS, Mirror
from dra_controlplane.client import STRATEGIC_PATCH, ApiClient, ApiError, Json, path_of
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_defaults.operator_pods import OperatorPods
from dra_soak.kubelet import ended, is_finished, started

PROBE_SECONDS = 0.2
TERMINATED = 143
POD_NETWORK = ipaddress.ip_network("192.0.2.0/24")
"""An endpoint needs an address that is not of loopback. These are reserved for examples, and nobody dials them."""


class Kubelets:
    """Only the operator's pods have processes. Every other pod is ready at once, and ends at once."""

    def __init__(self, api: ApiClient, mirror: Mirror, operator: OperatorPods) -> None:
        self._api, self._mirror, self._operator = api, mirror, operator
        self._is_ready: dict[str, bool] = {}
        self._removed: set[str] = set()
        self._addresses: defaultdict[str, str] = defaultdict(map(str, POD_NETWORK.hosts()).__next__)
        self._held: defaultdict[str, dict[str, Counter[str]]] = defaultdict(dict)
        self._due, self._is_over = threading.Event(), False
        self._thread = threading.Thread(target=self._run, name="kubelets", daemon=True)
        self.most_held: defaultdict[str, Counter[str]] = defaultdict(Counter)
        """By node, the most of each extended resource that its pods have had at one time."""
        self.slow_namespaces: frozenset[str] = frozenset()
        """Their deleted pods go on terminating."""
        self.errors: list[str] = []
        mirror.listen(PODS, self._observe)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over = True
        self._due.set()
        self._thread.join()
        self._operator.kill()

    def _observe(self, event: str, pod: Json) -> None:
        if not (node := pod["spec"].get("nodeName")):
            return
        held = self._held[node]
        if event == "DELETED" or is_finished(pod):
            held.pop(pod["metadata"]["uid"], None)
        else:
            limits = pod["spec"]["containers"][0]["resources"].get("limits", {})
            held[pod["metadata"]["uid"]] = Counter({name: int(count) for name, count in limits.items() if "/" in name})
        self.most_held[node] |= sum(held.values(), Counter())
        self._due.set()

    def _run(self) -> None:
        while not self._is_over:
            self._due.wait(PROBE_SECONDS)
            self._due.clear()
            try:
                self._sync([pod for pod in self._mirror.items(PODS) if pod["spec"].get("nodeName")])
            except Exception:  # noqa: BLE001  the story that is being played fails with it
                self.errors.append(traceback.format_exc())

    def _sync(self, pods: list[Json]) -> None:
        self._operator.sync(list(filter(_is_operator, pods)))
        for pod in pods:
            if "deletionTimestamp" in pod["metadata"]:
                self._stop(pod)
            elif not is_finished(pod):
                self._start(pod)

    def _start(self, pod: Json) -> None:
        uid, is_ready = pod["metadata"]["uid"], not _is_operator(pod) or self._operator.is_ready(pod)
        if self._is_ready.get(uid) != is_ready:
            address = {"podIP": self._addresses[uid]} if _is_operator(pod) else {}
            self._report(pod, started(pod, _now(), is_ready=is_ready) | address)
            self._is_ready[uid] = is_ready

    def _stop(self, pod: Json) -> None:
        uid = pod["metadata"]["uid"]
        is_slow = pod["metadata"]["namespace"] in self.slow_namespaces
        if uid in self._removed or is_slow or (_is_operator(pod) and self._operator.is_stopping(pod)):
            return
        if not is_finished(pod):
            self._report(pod, ended(pod, _now(), TERMINATED))
        self._request("DELETE", pod, "", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        self._removed.add(uid)

    def _report(self, pod: Json, status: Json) -> None:
        self._request("PATCH", pod, "status", {"status": status})

    def _request(self, method: str, pod: Json, subresource: str, body: Json) -> None:
        path = path_of(PODS, pod["metadata"]["name"], namespace=pod["metadata"]["namespace"], subresource=subresource)
        try:
            self._api.request(method, path, body, content_type=STRATEGIC_PATCH if subresource else "application/json")
        except ApiError as error:
            if error.code != HTTPStatus.NOT_FOUND:
                raise


def _is_operator(pod: Json) -> bool:
    return pod["metadata"]["namespace"] == OPERATOR_NAMESPACE


def _now() -> str:
    return dt.datetime.now(dt.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
