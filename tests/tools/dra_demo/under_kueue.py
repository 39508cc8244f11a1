"""Adds what a user of Kueue has: Kueue, kube-scheduler, and a namespace with a queue for two nodes with idle GPUs."""

from collections.abc import Iterator

import yaml

from dra_builders import manifests
from dra_controlplane.client import Json
from dra_controlplane.server import ControlPlane
from dra_demo import objects
from dra_demo.program import DRA
from dra_demo.show import Screen
from dra_operator.roles.kwok.behaviour import RUNS_FOR
from dra_workloads import kueue_objects
from dra_workloads.build import KUEUE
from dra_workloads.expectations import outcomes
from dra_workloads.ground import GPU
from dra_workloads.isolation import UNSHARE_MOUNTS, check_allowed
from dra_workloads.kueue import start_kueue
from dra_workloads.life import KueueSetup

TEAM = "team-a"
NODES = ("team-1", "team-2")
GPUS_EACH = 2
ROOM = {"example.com/room": TEAM}
TEMPLATE = "one-gpu"
RUN_TIME = "30s"


def check() -> None:
    """Raise `ControlPlaneError` if Kueue could not run here."""
    check_allowed(UNSHARE_MOUNTS)


def start(plane: ControlPlane, screen: Screen) -> tuple[str, ...]:
    """Return commands to try, once the queue admits jobs."""
    api, quota = plane.client(), len(NODES) * GPUS_EACH
    screen.heading(f"Kueue gives the namespace {TEAM} a quota of {quota} claimed GPUs, on {' and '.join(NODES)}")
    with screen.working("starting Kueue and kube-scheduler"):
        plane.start_scheduler()
        start_kueue(plane, KueueSetup())
        for one in _team(quota):
            api.create(one, namespace=TEAM)
        plane.wait_for(
            KUEUE, lambda: "Active" in outcomes(api.get(kueue_objects.CLUSTER_QUEUES, TEAM)), "an active ClusterQueue"
        )
    job = plane.folder / "kueue-job.yaml"
    job.write_text(yaml.safe_dump(_job(quota), sort_keys=False))
    return (
        f"kubectl create -f {job}    # a Job of {RUN_TIME} for Kueue and kube-scheduler; create several",
        f"kubectl get clusterqueues,localqueues,workloads.kueue.x-k8s.io,pods -n {TEAM} -o wide",
        f"{DRA} import queues    # the ClusterQueue as a Queue",
    )


def _team(quota: int) -> Iterator[Json]:
    yield manifests.namespace(TEAM)
    yield manifests.template(TEMPLATE, manifests.request("gpu", objects.CLASS))
    for name in NODES:
        yield manifests.node(name, labels=ROOM)
        yield objects.gpu_slice(name, range(GPUS_EACH))
    yield from kueue_objects.flavor(TEAM, ROOM)
    yield kueue_objects.cluster_queue(TEAM, TEAM, GPU, quota=quota)
    yield kueue_objects.local_queue(TEAM, TEAM)


def _job(size: int) -> Json:
    pod = {
        "restartPolicy": "Never",
        "resourceClaims": [manifests.from_template("gpu", TEMPLATE)],
        "containers": [manifests.container("main", "gpu", limits={"cpu": "1"})],
    }
    template = {"metadata": {"annotations": {RUNS_FOR: RUN_TIME}}, "spec": pod}
    policy = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"generateName": "train-", "namespace": TEAM, "labels": {kueue_objects.QUEUE_NAME: TEAM}},
        "spec": {"parallelism": size, "completions": size, "podFailurePolicy": policy, "template": template},
    }
