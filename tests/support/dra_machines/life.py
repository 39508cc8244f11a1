"""The life of new nodes as data: the files in tests/machines/lives. The README there describes the fields."""

# ruff: noqa: RUF012  msgspec copies an empty default

from pathlib import Path
from typing import Any, Literal

import msgspec
import yaml

from dra_workloads.life import Data

LIVES = Path(__file__).parents[2] / "machines/lives"
WayName = Literal["karpenter", "cluster-api"]


class MachineType(Data):
    """What the cloud sells, and what its InstanceType says."""

    gpus: int = 2
    cpu: int = 8
    price: str = "10"
    zones: tuple[str, ...] = ("zone-a", "zone-b")
    spot_price: str = ""
    efa: int = 0
    labels: dict[str, str] = {}
    plugin: bool = False
    described: bool = False
    sold_out: bool = False
    unknown: bool = False
    simulated: bool = False
    spec: dict[str, Any] = {}

    @property
    def prices(self) -> dict[str, str]:
        """By capacity type."""
        return {"on-demand": self.price} | ({"spot": self.spot_price} if self.spot_price else {})


class Pod(Data):
    claim: int = 0
    extended: int = 0
    efa: int = 0
    cpu: str = "1"
    gang: str = ""
    type: str = ""
    annotations: dict[str, str] = {}
    spec: dict[str, Any] = {}


class Service(Pod):
    """A Deployment of such pods."""

    replicas: int = 1


class Step(Data):
    """Actions, done in the order of the fields; what the stand-ins may do; and the state in which it must end."""

    only: WayName | None = None

    types: dict[str, MachineType] = {}
    pool: dict[str, Any] = {}
    gangs: dict[str, dict[str, Any]] = {}
    pods: dict[str, Pod] = {}
    services: dict[str, Service] = {}
    finish: tuple[str, ...] = ()
    delete: tuple[str, ...] = ()
    do: dict[str, Any] = {}

    launches: int | None = None
    boots: int | None = None
    publishes: int | None = None

    pending: tuple[str, ...] = ()
    running: tuple[str, ...] = ()
    nodeclaims: int = 0
    made: int = 0
    leaving: int = 0
    nodes: int | None = None
    ready: int | None = None
    initialized: int | None = None
    protected: int | None = None
    cordoned: int = 0
    zones: int | None = None
    says: dict[str, str] = {}
    conditions: dict[str, str] = {}
    events: tuple[str, ...] = ()
    expect: dict[str, Any] = {}
    drifts: bool = False
    lasts: float = 0
    patience: float = 180


class Life(Data):
    steps: tuple[Step, ...]
    only: WayName | None = None
    types: dict[str, MachineType] = msgspec.field(default_factory=lambda: {"gpu": MachineType()})
    pool: dict[str, Any] = {}
    limit: int = -1
    duds: int = 0
    settings: dict[str, str] = {}
    theirs: tuple[str, ...] = ()
    roles: tuple[str, ...] = ()
    restarts: bool = False

    @property
    def needs_kube_scheduler(self) -> bool:
        pods = (pod for step in self.steps for pod in (*step.pods.values(), *step.services.values()))
        return any(pod.spec.get("schedulerName") == "default-scheduler" for pod in pods)


def parse_lives(text: str) -> dict[str, Life]:
    """The lives of a file by name. Its key `shapes` is a place for anchors."""
    return msgspec.convert(yaml.load(text, yaml.CSafeLoader)["lives"], dict[str, Life])


def read_lives(way: WayName) -> dict[str, Life]:
    """The lives of a way. One with `restarts` is there twice: as NAME without them, and as NAME-restarts."""
    lives = {}
    for file in sorted(LIVES.glob("*.yaml")):
        for name, life in parse_lives(file.read_text()).items():
            if life.only in {None, way}:
                assert name not in lives, f"{file.name} has a second life {name}"
                steps = tuple(step for step in life.steps if step.only in {None, way})
                lives[name] = msgspec.structs.replace(life, steps=steps, restarts=False)
                if life.restarts:
                    lives[f"{name}-restarts"] = msgspec.structs.replace(life, steps=steps)
    return lives
