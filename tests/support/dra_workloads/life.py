"""The life of a workload as data: the files in tests/workloads/lives. The README there describes the fields."""

from pathlib import Path
from typing import Any, Literal

import msgspec
import yaml

LIVES = Path(__file__).parents[2] / "workloads/lives"
KINDS = {
    "JobSet": "jobset.x-k8s.io/v1alpha2/jobsets",
    "LeaderWorkerSet": "leaderworkerset.x-k8s.io/v1/leaderworkersets",
    "RayCluster": "ray.io/v1/rayclusters",
    "RayJob": "ray.io/v1/rayjobs",
    "MPIJob": "kubeflow.org/v2beta1/mpijobs",
}


class Data(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A misspelt expectation is an error."""


class PodTemplate(dict):
    """What the tag `!pod` marks: `part`, `gpus`, `annotations`, and fields of a PodSpec."""


class Workload(Data):
    kind: Literal[tuple(KINDS)]
    spec: dict[str, Any]
    annotations: dict[str, str] = {}


class Stranger(Data):
    """A pod without an owner."""

    gpus: int = 1
    priority: str = "train"
    queue: str = "team"
    node: str = ""


class Step(Data):
    """Actions, done in the order of the fields, and the state in which they must end."""

    add: dict[str, int] = {}
    pods: dict[str, Stranger] = {}
    create: dict[str, Workload] = {}
    linger: dict[str, float] = {}
    edit: dict[str, dict[str, Any]] = {}
    ready: tuple[str, ...] = ()
    fail: tuple[str, ...] = ()
    succeed: tuple[str, ...] = ()
    delete: tuple[str, ...] = ()
    remove: tuple[str, ...] = ()
    lose: tuple[str, ...] = ()

    running: dict[str, int] = {}
    pending: dict[str, int] = {}
    nodes: dict[str, tuple[str, ...]] = {}
    status: dict[str, str] = {}
    evicts: dict[str, int] = {}
    keeps: tuple[str, ...] = ()
    # Kubernetes takes up to a minute to delete the pods of a lost node, and a Job as long to retry a refused pod.
    patience: float = 120


class Life(Data):
    nodes: dict[str, int]
    steps: tuple[Step, ...]
    devices: Literal["plugin", "claims", "extended"] = "plugin"
    queues: dict[str, dict[str, Any]] = {}
    exclusive: str = ""
    indivisible: str = ""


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
