"""The life of a workload as data: the files in tests/workloads/lives. The README there describes the fields."""

from pathlib import Path
from typing import Any, Literal

import msgspec
import yaml

from dra_workloads.build import KUEUE

LIVES = Path(__file__).parents[2] / "workloads/lives"
KINDS = {
    "Job": "batch/v1/jobs",
    "Deployment": "apps/v1/deployments",
    "JobSet": "jobset.x-k8s.io/v1alpha2/jobsets",
    "LeaderWorkerSet": "leaderworkerset.x-k8s.io/v1/leaderworkersets",
    "DisaggregatedSet": "disaggregatedset.x-k8s.io/v1/disaggregatedsets",
    "RayCluster": "ray.io/v1/rayclusters",
    "RayJob": "ray.io/v1/rayjobs",
    "RayService": "ray.io/v1/rayservices",
    "MPIJob": "kubeflow.org/v2beta1/mpijobs",
}
# The other kinds are kube-controller-manager's.
CONTROLLERS = {
    "JobSet": "jobset",
    "LeaderWorkerSet": "lws",
    "DisaggregatedSet": "lws",
    "RayCluster": "kuberay",
    "RayJob": "kuberay",
    "RayService": "kuberay",
    "MPIJob": "mpi-operator",
}
INTEGRATIONS = (
    "batch/job",
    "pod",
    "deployment",
    "statefulset",
    "jobset.x-k8s.io/jobset",
    "leaderworkerset.x-k8s.io/leaderworkerset",
)


class Data(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A misspelt expectation is an error."""


class PodTemplate(dict):
    """What the tag `!pod` marks: `part`, `gpus`, `cpus`, `node`, `loads`, `annotations`, and fields of a PodSpec."""


class Submitted(Data):
    """It names our `queue`, Kueue's `local_queue`, or both. With neither, it is in our queue `team`."""

    queue: str = ""
    local_queue: str = ""
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}


class Workload(Submitted, kw_only=True):
    kind: Literal[tuple(KINDS)]
    spec: dict[str, Any]


class Stranger(Submitted, kw_only=True):
    """A pod without an owner. Its `part` is its name, unless it has another."""

    part: str = ""
    gpus: int = 1
    priority: str = "train"
    node: str = ""
    spec: dict[str, Any] = {}


class PodsReady(Data):
    """Kueue's `waitForPodsReady`, in seconds. The defaults are Kueue's."""

    timeout: int
    recovery: int | None = None
    backoff: int = 60
    retries: int | None = None
    blocks: bool = False


class KueueSetup(Data):
    """What holds for all of a Kueue, so only lives with the same share a cluster."""

    integrations: tuple[str, ...] = INTEGRATIONS
    pods_ready: PodsReady | None = None
    claims: bool = True
    topology: bool = True


class Kueue(Data):
    """The Kueue of a life, the levels of its flavor's Topology, and the terms of its ClusterQueues."""

    setup: KueueSetup = KueueSetup()
    levels: tuple[str, ...] = ()
    queues: dict[str, dict[str, Any]] = {}


class Step(Data):
    """Actions, done in the order of the fields, and the state in which they must end."""

    add: dict[str, int] = {}
    pods: dict[str, Stranger] = {}
    create: dict[str, Workload] = {}
    linger: dict[str, float] = {}
    edit: dict[str, dict[str, Any]] = {}
    scale: dict[str, int] = {}
    ready: tuple[str, ...] = ()
    taint: tuple[str, ...] = ()
    fail: tuple[str, ...] = ()
    succeed: tuple[str, ...] = ()
    delete: tuple[str, ...] = ()
    remove: tuple[str, ...] = ()
    drain: tuple[str, ...] = ()
    lose: tuple[str, ...] = ()

    running: dict[str, int] = {}
    pending: dict[str, int] = {}
    nodes: dict[str, tuple[str, ...]] = {}
    says: dict[str, str] = {}
    status: dict[str, str] = {}
    admitted: dict[str, str] = {}
    kueue: dict[str, str] = {}
    evicts: dict[str, int] = {}
    keeps: tuple[str, ...] = ()
    serving: int = 1
    # Kubernetes takes up to a minute to delete the pods of a lost node, and a Job as long to retry a refused pod.
    patience: float = 120


class Life(Data):
    nodes: dict[str, int]
    steps: tuple[Step, ...]
    cpus: int | None = None
    devices: Literal["plugin", "claims", "extended"] = "plugin"
    queues: dict[str, dict[str, Any]] = {}
    exclusive: str = ""
    indivisible: str = ""
    service: str = ""
    opted_in: bool = False
    kueue: Kueue | None = None

    @property
    def kueue_setup(self) -> KueueSetup | None:
        """None for a cluster without Kueue."""
        return self.kueue.setup if self.kueue else None

    @property
    def programs(self) -> set[str]:
        """What has to be built for this life."""
        kinds = {workload.kind for step in self.steps for workload in step.create.values()}
        return {CONTROLLERS[kind] for kind in kinds & CONTROLLERS.keys()} | ({KUEUE} if self.kueue else set())


class _Loader(yaml.CSafeLoader):
    pass


_Loader.add_constructor("!pod", lambda loader, node: PodTemplate(loader.construct_mapping(node, deep=True)))


def parse_lives(text: str) -> dict[str, Life]:
    """The lives of a file by name. Its key `shapes` is a place for anchors."""
    return {name: _convert(name, life) for name, life in yaml.load(text, _Loader)["lives"].items()}  # noqa: S506  a safe one


def read_lives() -> dict[str, Life]:
    """All lives, each named after its file and its key."""
    files = sorted(LIVES.glob("*.yaml"))
    return {f"{file.stem}-{name}": life for file in files for name, life in parse_lives(file.read_text()).items()}


def _convert(name: str, life: object) -> Life:
    try:
        return msgspec.convert(life, Life)
    except msgspec.ValidationError as error:
        raise ValueError(f"life {name}: {error}") from None
