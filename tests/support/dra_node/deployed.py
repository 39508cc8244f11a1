"""The operator as Deployments of a cluster with real nodes, and a stream of pods that keeps it working."""

import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import datetime
from threading import Event
from typing import Self

from dra_cluster.mirror import EVENTS, PODS
from dra_controlplane.client import Json
from dra_controlplane.installation import OPERATOR_NAMESPACE
from dra_controlplane.waiting import wait_until
from dra_node.cluster import RealCluster
from dra_node.node import PATIENCE
from dra_node.scenario import Steps

DEPLOYMENTS = ("dra-scheduler", "dra-binder", "dra-nodeclaims", "dra-podgroups")
"""Their Leases have the same names."""
TIMEOUT = "--timeout=10m"
JOB = {
    "restartPolicy": "Never",
    "containers": [{"name": "main", "args": ["-for=1s"], "resources": {"limits": {"example.com/gpu": 3}}}],
}


class DeployedOperator:
    """What the API and the nodes show of the chart's pods."""

    def __init__(self, cluster: RealCluster) -> None:
        self._cluster = cluster

    def kubectl(self, *words: str) -> str:
        """Runs kubectl in the operator's namespace."""
        return self._cluster.kubectl(f"--namespace={OPERATOR_NAMESPACE}", *words)

    def replicas(self) -> dict[str, Json]:
        """Its pods by name."""
        return {pod["metadata"]["name"]: pod for pod in self._cluster.mirror.items(PODS, OPERATOR_NAMESPACE)}

    def wait_rolled_out(self) -> None:
        """Waits until every Deployment has two ready replicas of its newest template, and no others."""
        self.kubectl("rollout", "status", "deployment", TIMEOUT)
        self._cluster.mirror.catch_up(OPERATOR_NAMESPACE)
        self._cluster.mirror.until(
            lambda: [bool(_ready_since(pod)) for pod in self.replicas().values()] == [True] * 2 * len(DEPLOYMENTS),
            "old replicas to end",
            seconds=PATIENCE,
        )

    def leader(self, deployment: str) -> Json:
        """The replica that holds the Lease, as soon as there is one."""

        def holder() -> Json | None:
            lease = self._cluster.api.find("coordination.k8s.io/v1/leases", deployment, namespace=OPERATOR_NAMESPACE)
            identity = lease["spec"].get("holderIdentity", "") if lease else ""
            return next((pod for name, pod in self.replicas().items() if identity.startswith(name)), None)

        return wait_until(holder, f"a replica of {deployment} to lead", seconds=PATIENCE)

    def failures(self) -> Iterator[str]:
        """Lines for replicas that were ever restarted, ended badly, or answered the liveness probe with an error."""
        for _, pod in self._cluster.mirror.history(PODS, OPERATOR_NAMESPACE):
            for status in pod["status"].get("containerStatuses", ()):
                if status["restartCount"] or status["state"].get("terminated", {}).get("exitCode"):
                    yield f"{pod['metadata']['name']}: {status['state']}, before: {status['lastState']}"
        for event in self._cluster.mirror.items(EVENTS, OPERATOR_NAMESPACE):
            if re.match(r"Liveness probe failed.*statuscode", event.get("message", "")):
                yield f"{event['involvedObject']['name']}: {event['message']}"

    def logs(self) -> Iterator[str]:
        """The end of each replica's log, read from its node: kubelet serves no `kubectl logs` here."""
        for node in self._cluster.nodes.values():
            for path in node.folder.glob(f"log/pods/{OPERATOR_NAMESPACE}_*/*/*.log"):
                yield f"--- {path.parents[1].name}\n{path.read_text()[-1_500:]}"

    def figures(self) -> Iterator[str]:
        """A line for each ready replica: seconds from the start of its container to Ready, and resident memory."""
        for name, pod in self.replicas().items():
            if ready := _ready_since(pod):
                started = datetime.fromisoformat(pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"])
                node = pod["spec"]["nodeName"]
                yield f"{name} on {node}: ready after {(ready - started).seconds} s, {self._memory(node, name)} MiB"

    def _memory(self, node: str, pod: str) -> int:
        kibibytes = 0
        for process in self._cluster.nodes[node].path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if f"HOSTNAME={pod}\0".encode() in (process / "environ").read_bytes():
                    kibibytes += int(re.findall(r"VmRSS:\s*(\d+)", (process / "status").read_text())[0])
        return kibibytes >> 10


class PodStream:
    """Runs one short pod with devices after another, from entering to leaving. Raises if one of them gets stuck."""

    def __init__(self, steps: Steps) -> None:
        self._steps, self._stop, self._pool = steps, Event(), ThreadPoolExecutor(1)
        self.finished: list[str] = []
        """The pods that have succeeded, or were evicted from their node."""

    def __enter__(self) -> Self:
        self._work = self._pool.submit(self._run)
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        self._work.result()

    def next_pod(self) -> str:
        """Waits until a pod that does not exist yet has finished, and returns its name."""
        index = len(self.finished) + 1
        wait_until(lambda: self._work.done() or self.finished[index:], "a new pod to finish", seconds=3 * PATIENCE)
        return self.finished[index]

    def _run(self) -> None:
        while not self._stop.is_set():
            self._run_pod(f"job-{len(self.finished)}")

    def _run_pod(self, name: str) -> None:
        self._steps.step_pods({name: JOB})
        wait_until(
            lambda: not (pod := self._steps.pod(name)) or pod["status"]["phase"] == "Succeeded",
            f"{name} to finish",
            seconds=PATIENCE,
        )
        self.finished.append(name)


def _ready_since(pod: Json) -> datetime | None:
    ready = (one for one in pod["status"].get("conditions", ()) if (one["type"], one["status"]) == ("Ready", "True"))
    return next((datetime.fromisoformat(one["lastTransitionTime"]) for one in ready), None)
