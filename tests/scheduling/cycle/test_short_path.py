"""The short paths of `observe` leave the same state, and so lead to the same decisions, as the long one."""

import random
from collections import deque
from enum import Enum
from itertools import pairwise

import msgspec
import pytest

from dra_builders.gpu_worlds import GPU_NAME, NOW, gpu_classes, gpu_manifests
from dra_builders.shorthand import merged
from dra_builders.worlds import SOON, made
from dra_cases.call_counts import calls_of
from dra_cases.sampling import sample_size
from dra_loop.loop import Loop
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.part import ChangeHooks
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.base import Value
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

SETTINGS = SchedulerSettings(cooldown_seconds=5, ready_seconds=20, reservation_seconds=10, plan=PlanSettings())
NODES = ("n0", "n1", "n2")
WORLD = {
    "nodes": {name: {"gpus": 4, "cpu": 8, "has": {"example.com/nic": 4}} for name in NODES},
    "budgets": {"b": 1},
    "groups": {"g": {"min": 2}},
    "daemons": {"agent": {"cpu": "100m"}},
    "types": {"t": {}},
    "pools": {"default": {}},
}
APART = [{"by": "host", "of": {"app": ["a"]}}]


def owned_by(name):
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": name, "controller": True}
    return {"metadata": {"ownerReferences": [owner]}}


def reported(**status):
    return {"status": {"containerStatuses": [{"name": "main", **status}]}}


PENDING = (
    {"cpu": 3},
    {"cpu": 7, "priority": 50, "queue": "q"},
    {"gpus": 1, "queue": "q"},
    {"anti": APART},
    {"affinity": APART},
    {"spread": APART, "labels": {"app": "a"}},
    {"ports": [80]},
    {"group": "g"},
    {"labels": {"spark-app-selector": "s", "spark-role": "executor"}},
    {"cpu": 99, **owned_by("web")},
    {"cpu": 99, **owned_by("other")},
)
WANTS_VICTIMS = {"cpu": 8, "priority": 50, "queue": "q", "anti": APART, "selector": {"kubernetes.io/hostname": "n0"}}
RESIZE = {"type": "PodResizePending", "status": "True"}
TRAITS = (
    {"cpu": 2},
    {"priority": -5},
    {"started": 5},
    {"ports": [80]},
    {"asks": {"example.com/nic": 1}},
    {"gpus": 1, "holds": ["g3"]},
    {"gpus": 1, "holds": ["g2"], "by": "name"},
    {"gpus": 1, "by": "plugin"},
    {"volumes": ["data"]},
    {"labels": {"app": "a"}},
    {"anti": APART},
    {"affinity": APART},
    {"budget": "b"},
    {"queue": "q"},
    {"group": "g"},
    {"in": "native"},
    {"daemon": "agent"},
    {"labels": {"kueue.x-k8s.io/podset": "main"}},
    {"labels": {"scheduling.x-k8s.io/pod-group": "leftover"}},
    {"labels": {"spark-app-selector": "s", "spark-role": "driver"}},
    {"labels": {"ray.io/cluster": "r", "ray.io/node-type": "head"}},
    {"metadata": {"annotations": {"kai.scheduler/batch-min-member": "2"}}},
    {"deleting": True},
    {"phase": "Succeeded"},
    owned_by("other"),
    reported(allocatedResources={"cpu": "3"}),
    reported(allocatedResourcesStatus=[{"name": GPU_NAME, "resources": [{"resourceID": "x", "health": "Unhealthy"}]}]),
    merged(
        reported(allocatedResources={"cpu": "10m"}), {"status": {"conditions": [RESIZE | {"reason": "Infeasible"}]}}
    ),
    merged(reported(allocatedResources={"cpu": "10m"}), {"status": {"conditions": [RESIZE | {"reason": "Deferred"}]}}),
)
"""What a pod of another scheduler may have, from the start or later."""
FOREIGN = {"scheduler": "default-scheduler", "cpu": "200m", "runs": "n0", **owned_by("web")}
OWNERS = (
    {},
    {"labels": {"kai.scheduler/queue": "q"}},
    {"annotations": {"kai.scheduler/batch-min-member": "2"}},
    {"deletionTimestamp": SOON},
)
PACKAGES = ("cluster", "cycle", "charges", "inventory", "jobs", "state", "topology", "volumes")
COMPARED = tuple(f"dra_scheduling.{one}" for one in PACKAGES)


class LongPath(Scheduler):
    """Every part hears of every change, and the cluster takes in all pods alike."""

    def __init__(self, *settings, **ports):
        super().__init__(*settings, **ports)
        parts = self._hooks
        everything = ChangeHooks(
            tuple(part.before_change for part in parts.before_change),
            tuple(part.after_change for part in parts.after_change),
        )
        parts.for_change = lambda *_: everything
        self.cluster._foreign.add = lambda _: None  # noqa: SLF001


def objects(world):
    return [read(raw) for raw in gpu_manifests(world)]


def pod_objects(name, said):
    return objects({"pods": {name: said}})


def owner(name, meta):
    return read(made("apps/v1", "ReplicaSet", name, spec={"replicas": 3}, namespace="default", **meta))


def loops(*, has_queues):
    world = WORLD | ({"quotas": {"q": 4}} if has_queues else {})
    start = [*map(read, gpu_classes()), *objects(world), owner("web", {})]
    return [Loop(start, SETTINGS, NOW, make=make) for make in (Scheduler, LongPath)]


def plain(value, path, todo):
    """Return a value that can be compared. Objects that have only an identity are left `todo`."""
    if isinstance(value, str | int | float | Enum | Value | None):
        return value
    if isinstance(value, set | frozenset):
        return sorted(repr(plain(one, path, [])) for one in value)
    if isinstance(value, msgspec.Struct | dict):
        value = list(value.items()) if isinstance(value, dict) else msgspec.structs.astuple(value)
    if isinstance(value, tuple | list | deque):
        return [plain(one, f"{path}[{at}]", todo) for at, one in enumerate(value)]
    todo.append((path, value))
    return type(value).__name__


def contents(scheduler):
    """Return all that the cluster and the parts hold, by path, so that an index of the future is compared, too."""
    found, seen = {}, set()
    todo = deque([("cluster", scheduler.cluster), *((type(one).__name__, one) for one in scheduler._hooks.all)])  # noqa: SLF001
    while todo:
        path, value = todo.popleft()
        if id(value) not in seen and type(value).__module__.startswith(COMPARED):
            seen.add(id(value))
            for name in (*getattr(value, "__dict__", ()), *getattr(value, "__slots__", ())):
                if hasattr(value, name) and name not in {"_foreign", "__weakref__"}:
                    found[f"{path}.{name}"] = plain(getattr(value, name), f"{path}.{name}", todo)
    return found


def assert_same(short, long):
    ours, theirs = contents(short.scheduler), contents(long.scheduler)
    assert [path for path in ours | theirs if ours.get(path) != theirs.get(path)] == []


@pytest.mark.parametrize("has_queues", [False, True])
def test_pods_that_differ_in_one_thing_from_the_one_before_are_taken_in_as_on_the_long_path(has_queues) -> None:
    listed = [said for pair in pairwise(TRAITS) for said in ({}, *pair, pair[1])]
    values = [
        value
        for number, said in enumerate(listed)
        for value in pod_objects(f"f{number}", merged(FOREIGN | {"runs": NODES[number % 3]}, said))
    ]
    both = loops(has_queues=has_queues)

    for loop in both:
        loop.put(*pod_objects("protected", {"runs": {"n0": 3}, "cpu": 2, "budget": "b", "queue": "q"}))
        loop.put(*pod_objects("waits", WANTS_VICTIMS))
        list(loop.due(5))
        loop.put(values[0])
    # Later pods would hide what the first has failed to wake.
    assert_same(*both)
    for loop in both:
        loop.put(*values[1:])

    assert_same(*both)


def test_a_bind_request_that_came_before_its_pod_counts_as_on_the_long_path() -> None:
    bindings = [{"claimName": "data", "volumeName": "disk"}]
    spec = {"podName": "f", "podUID": "f", "selectedNode": "n0", "volumeBindings": bindings}
    request = read(made("scheduling.run.ai/v1alpha2", "BindRequest", "f", spec=spec, namespace="default"))
    both = loops(has_queues=False)

    for loop in both:
        loop.put(request, *pod_objects("f", FOREIGN))

    assert_same(*both)


def step(rng, pods):
    """Return what to do to a loop next. `pods` are the words of the foreign pods so far."""
    name, new = rng.choice(sorted(pods) or [""]), f"p{rng.getrandbits(32)}"
    choice = rng.choice(("list", "list", "ours", "ours", "owner", *(("change", "renew", "end") if pods else ())))
    if choice == "end":
        del pods[name]
        return lambda loop: loop.api.delete(loop.find(Pod, name))
    if choice == "list":
        said = merged(FOREIGN, rng.choice(TRAITS) if rng.random() < 0.5 else {})
        listed = {f"{new}-{number}": said | {"runs": rng.choice(NODES)} for number in range(3)}
        pods |= listed
        values = [value for each, one in listed.items() for value in pod_objects(each, one)]
    elif choice == "ours":
        values = pod_objects(new, rng.choice(PENDING))
    elif choice == "owner":
        values = [owner(rng.choice(("web", "other")), rng.choice(OWNERS))]
    else:
        trait = rng.choice([one for one in TRAITS if "daemon" not in one])
        pods[name] = merged(pods[name], {"metadata": {"uid": new}} if choice == "renew" else trait)
        values = pod_objects(name, pods[name])
    return lambda loop: loop.put(*values)


def decided(loop, seconds):
    found = []
    for decisions in loop.due(seconds):
        found.append((loop.now, decisions))
        for one in decisions.assignments:
            loop.bind(one)
    return found


@pytest.mark.parametrize("seed", range(sample_size(8)))
def test_whatever_becomes_of_the_pods_both_paths_decide_the_same(seed: int) -> None:
    rng, pods, (short, long) = random.Random(seed), {}, loops(has_queues=seed % 2)

    for _ in range(25):
        act, seconds = step(rng, pods), rng.choice((0, 0, 2, 15))
        act(short)
        act(long)
        assert short.scheduler.next_time() == long.scheduler.next_time()
        assert decided(short, seconds) == decided(long, seconds)
        assert short.scheduler.state == long.scheduler.state

    assert_same(short, long)


def test_the_replicas_of_another_scheduler_take_half_the_calls() -> None:
    pods = [pod_objects(f"f{number}", FOREIGN)[-1] for number in range(30)]

    short, long = (calls_of(lambda loop=loop: loop.put(*pods)) for loop in loops(has_queues=False))

    assert short < long / 2
