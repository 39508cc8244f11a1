"""100 pods compete for 16 devices for ten minutes, while kubelets, drivers and the operator are killed at random.

`DRA_CHURN_SECONDS` shortens it; `DRA_CHURN_SEED` makes other choices.
"""

import itertools
import os
import random
import time

from dra_builders import manifests
from dra_cluster.mirror import BIND_REQUESTS, PODS
from dra_controlplane.client import Json
from dra_node.cluster import RealCluster
from dra_node.scenario import Steps

SECONDS = float(os.environ.get("DRA_CHURN_SECONDS", "600"))
POD_COUNT = 100
NODES = ("node-1", "node-2")
DRIVERS = [f"{node}/gpu" for node in NODES]
VICTIMS = ("operator", *DRIVERS, *(f"{node}/kubelet" for node in NODES))


class Churn:
    """Keeps a hundred pods in the cluster: most end by themselves, some are deleted at any point of their life."""

    def __init__(self, cluster: RealCluster, steps: Steps, dice: random.Random) -> None:
        self._cluster, self._steps, self._dice = cluster, steps, dice
        self._numbers = itertools.count()
        self._deleted: set[str] = set()

    def run(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            pods = self._cluster.mirror.items(PODS, self._steps.namespace)
            ending = {pod["metadata"]["name"] for pod in pods if self._ends(pod)} - self._deleted
            self._deleted |= ending
            self._steps.step_delete(dict.fromkeys(ending))
            self._steps.step_pods({f"pod-{next(self._numbers)}": self._spec() for _ in range(POD_COUNT - len(pods))})
            time.sleep(0.5)

    def _ends(self, pod: Json) -> bool:
        chance = 0.01 if pod["spec"].get("nodeName") else 0.001
        return pod["status"]["phase"] in {"Succeeded", "Failed"} or self._dice.random() < chance

    def _spec(self) -> Json:
        own, common = manifests.from_template("gpu", "own"), manifests.from_claim("gpu", "common")
        claims, extended = self._dice.choices(
            [([], 1), ([], 2), ([own], 0), ([own], 1), ([common], 0)], [4, 2, 4, 2, 1]
        )[0]
        container = manifests.container(
            "main",
            *(claim["name"] for claim in claims),
            limits={"example.com/gpu": extended} if extended else {},
            args=[f"-for={self._dice.randint(2, 25)}s"],
        )
        return {"restartPolicy": "Never", "resourceClaims": claims, "containers": [container]}


def refused_for_held_devices(cluster: RealCluster, namespace: str) -> list[str]:
    """If the ledger missed a device for a moment, one of the many waiting pods would get it and the binder refuse."""
    statuses = (str(request.get("status")) for _, request in cluster.mirror.history(BIND_REQUESTS, namespace))
    return [status for status in statuses if "held by claim" in status or "promised to pod" in status]


def test_containers_claims_and_ledger_agree_throughout() -> None:
    dice = random.Random(int(os.environ.get("DRA_CHURN_SEED", "0")))
    with RealCluster(NODES) as cluster:
        steps, one_gpu = Steps(cluster), {"requests": [manifests.request("gpu", "gpu.example.com")]}
        steps.step_start([*DRIVERS, "operator"])
        steps.step_templates({"own": one_gpu})
        steps.step_claims({"common": one_gpu})
        churn, deadline, kills = Churn(cluster, steps, dice), time.monotonic() + SECONDS, 0
        while time.monotonic() < deadline:
            churn.run(dice.uniform(5, 25))
            cluster.wait_ledger_agrees()
            assert cluster.violations(steps.namespace) == []
            victim, kills = dice.choice(VICTIMS), kills + 1
            steps.step_kill([victim])
            churn.run(dice.uniform(0, 4))
            steps.step_start([victim])

        # No device is lost: with the churn over, two pods get all sixteen.
        cluster.clear(steps.namespace)
        steps.step_stop(DRIVERS)
        steps.step_start(DRIVERS)
        steps.step_pods({"all*2": {"containers": [manifests.container("main", limits={"example.com/gpu": 8})]}})
        steps.step_sees({"all*2": {"main": 8}})
        steps.finish()

        assert refused_for_held_devices(cluster, steps.namespace) == []
        assert len(cluster.reports()) > 18, "no device changed hands"
        print(f"{len(cluster.reports())} containers ran, {kills} processes were killed")  # noqa: T201 - see pytest -rP
