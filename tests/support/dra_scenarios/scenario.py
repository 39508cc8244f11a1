"""Reads the scenarios in `tests/scenarios`, and compares what happened with what a step expects."""

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

import msgspec
import yaml

from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_builders.shorthand import Json, merged

FOLDER = Path(__file__).parents[2] / "scenarios"
POD = {"gpus": 1, "by": "name", "priority": 50, "cpu": "100m", "grace": 5}
ONE_QUEUE = {"default-queue": -1}


class Step(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What is done, how many seconds pass, and what has happened by then. The README there has the words."""

    adds: Json = {}
    pods: Json = {}
    removes: tuple[str, ...] = ()
    finishes: dict[str, str] = {}
    restarts: bool = False
    binder: str = "running"
    seconds: int = 20
    lasts: int = 0
    evicts: str = ""
    reason: str = "Preempt"
    binds: str = ""
    devices: dict[str, list[str]] = {}
    waits: dict[str, str] = {}
    charged: dict[str, str | int] = {}
    shares: dict[str, str | int] = {}

    def manifests(self, now: float) -> list[Json]:
        """The objects that the step creates or replaces."""
        return _manifests({**self.adds, "pods": self.pods}, now)


class Scenario(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A world and its steps by name."""

    name: str
    world: Json
    steps: dict[str, Step]

    def __str__(self) -> str:
        return self.name

    def manifests(self, now: float) -> list[Json]:
        """The objects that are there at first."""
        return [*gpu_classes(), *_manifests({"quotas": ONE_QUEUE, **self.world}, now)]


class Observed(msgspec.Struct, frozen=True, kw_only=True):
    """What happened in a step. Pods are bound as `name@node`; amounts are by `queue/resource`."""

    evicted: list[str]
    reasons: set[str]
    bound: list[str]
    devices: dict[str, list[str]]
    messages: dict[str, str]
    charged: dict[str, str]
    shares: dict[str, str]


def scenarios(*patches: str) -> list[Scenario]:
    """Return all scenarios, each with those of the patches `full` and `onServer` that it has."""
    found: dict[str, Json] = {}
    for path in sorted(FOLDER.glob("*.yaml")):
        for name, said in yaml.load(path.read_text(), yaml.CSafeLoader).items():
            base = found[said.pop("like")] if "like" in said else {}
            found[name.split()[0]] = {**merged(base, said), "name": name, "steps": said["steps"]}
    return [_patched(said, patches) for said in found.values()]


def _patched(said: Json, patches: Sequence[str]) -> Scenario:
    for patch in patches:
        said = merged(said, said.get(patch, {}))
    return msgspec.convert(merged(said, {"full": None, "onServer": None}), Scenario)


def _manifests(world: Json, now: float) -> list[Json]:
    pods = {
        name: {**POD, **({"gpus": 0} if said.keys() & {"wants", "claims"} else {}), **said}
        for name, said in world.get("pods", {}).items()
    }
    return list(gpu_manifests({**world, "pods": pods}, now))


def differences(step: Step, observed: Observed) -> Iterator[str]:
    """Yield what is not as the step expects it."""
    if not _matches(step.evicts, observed.evicted):
        yield f"evicted {observed.evicted}, expected {step.evicts or 'nobody'}"
    if observed.reasons - {step.reason}:
        yield f"evicted for {observed.reasons}, expected {step.reason}"
    if not _matches(step.binds, observed.bound):
        yield f"bound {observed.bound}, expected {step.binds or 'nobody'}; pending: {set(observed.messages.values())}"
    for pod, devices in step.devices.items():
        if observed.devices.get(pod) != devices:
            yield f"{pod} has the devices {observed.devices.get(pod)}, expected {devices}"
    for pods, text in step.waits.items():
        messages = {message for pod, message in observed.messages.items() if fnmatchcase(pod, pods)}
        if not messages or not all(message and fnmatchcase(message, f"*{text}*") for message in messages):
            yield f"{pods} says {messages}, expected {text!r}"
    yield from _other_amounts(step, observed)


def _other_amounts(step: Step, observed: Observed) -> Iterator[str]:
    for what, wanted, found in (("charge", step.charged, observed.charged), ("share", step.shares, observed.shares)):
        for key, amount in wanted.items():
            if (figure := found.get(key if "/" in key else f"{key}/gpu")) != str(amount):
                yield f"the {what} of {key} is {figure}, expected {amount}"


def _matches(expected: str, names: Sequence[str]) -> bool:
    """Whether the names are exactly those of a list such as `a, 2 low-*`."""
    left = list(names)
    for item in filter(None, expected.split(", ")):
        count, _, pattern = item.rpartition(" ")
        rest = [name for name in left if not fnmatchcase(name, pattern)]
        if len(left) - len(rest) != int(count or 1):
            return False
        left = rest
    return not left


def amounts(queues: Sequence[Json], field: str) -> dict[str, str]:
    """Return one field of the queues by `queue/resource`."""
    return {f"{one['name']}/{name}": amount for one in queues for name, amount in one.get(field, {}).items()}


def devices_of(request: Json) -> list[str]:
    """Return the names of the devices in a BindRequest."""
    spec = request["spec"]
    claims = filter(None, (*spec.get("resourceClaimAllocations", ()), spec.get("extendedResourceClaimAllocation")))
    allocations = (one["allocation"].get("devices", {}) for one in claims)
    return sorted(result["device"] for one in allocations for result in one.get("results", ()))
