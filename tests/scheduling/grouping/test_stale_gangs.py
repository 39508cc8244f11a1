"""When the loop evicts a gang that runs below its minimum."""

from pathlib import Path

import msgspec
import pytest
import yaml

from dra_builders.shorthand import Json
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.plan_batch import PlanSettings
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.cycle.scheduler_state import SchedulerSettings, SchedulerState
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

CASES = yaml.safe_load(Path(__file__).with_name("stale.yaml").read_text())
RESUMED_AT = 40


def event(case: Json, name: str, what: str) -> ObjectChanged | ObjectRemoved:
    phase = {"gone": "Running", "terminating": "Running", "stopped": "Succeeded"}.get(what, what)
    said = {"group": f"g/{case['pods'][name]}", "runs": "n", "deleting": what == "stopped", "status": {"phase": phase}}
    said["spec"] = {"schedulerName": case.get("scheduler", "dra-scheduler"), **case.get("spec", {})}
    if what == "shutdown":
        said["status"] = {"phase": "Succeeded", "conditions": [{"type": "DisruptionTarget", "status": "True"}]}
    if what == "terminating":
        said["metadata"] = {"deletionTimestamp": "1970-01-01T00:02:00Z"}
    (pod,) = (one for one in objects({"pods": {name: said}}) if isinstance(one, Pod))
    return ObjectRemoved(pod) if what == "gone" else ObjectChanged(pod)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_stale_gang_is_evicted_after_its_grace_period(case: Json) -> None:
    settings = SchedulerSettings(eviction=EvictionSettings(mode=EvictionMode(case.get("mode", "on"))))
    loop, evicted = Scheduler(settings), {}
    rest = list(objects({"nodes": {"n": {}}, "groups": {"g": case["group"]}}))
    for first in (*(event(case, name, "Running") for name in case["pods"]), *map(ObjectChanged, rest)):
        loop.observe(first, 0)
    loop.observe(LeadershipChanged(is_leading=True), 0)

    for now in range(200):
        if now == RESUMED_AT:
            state = msgspec.json.decode(msgspec.json.encode(loop.state), type=SchedulerState)
            loop = Scheduler(settings, objects=[*rest, *loop.cluster.placements.pods.values()], state=state)
        for name, what in case.get("then", {}).get(now, {}).items():
            loop.observe(event(case, name, what), now)
        due = loop.next_time()
        for gang in loop.decide(now).stale if due is not None and due <= now else ():
            evicted[now] = " ".join(pod.key.name for pod in gang.pods)
            for pod in () if case.get("stay") else gang.pods:
                loop.observe(ObjectRemoved(pod), now)

    assert (evicted, loop.next_time()) == (case["evicted"], None)


def test_a_gang_stays_while_victims_make_room_for_its_replacement() -> None:
    member = {"group": "g", "priority": 9}
    pods = {
        "slow": {"runs": "a", "spec": {"terminationGracePeriodSeconds": 300}},
        "old": {**member, "runs": "a"},
        "new": member,
    }
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 2}}, "groups": {"g": {"min": 2}}, "pods": pods}))

    assert not any(one.stale for one in (*world.run(), *world.run(100)))
    assert world.victims == ["slow"]

    world.remove(Pod, "new")
    assert any(one.stale for one in world.run(10))


@pytest.mark.parametrize(("devices", "seconds"), [(1, 60 + 1200), (0, 60)], ids=["launching", "no node can help"])
def test_a_gang_waits_for_the_node_of_its_replacement_but_not_for_ever(devices: int, seconds: int) -> None:
    pods = {"old": {"group": "g", "gpus": 1, "runs": "a"}, "new": {"group": "g", "gpus": 1, "count": 2}}
    supply = {"pools": {"default": {}}, "types": {"t": {"devices": {"a": devices}} if devices else {}}}
    start = {"nodes": {"a": {"gpus": 2}}, "groups": {"g": {"min": 3}}, "pods": pods, **supply}
    world = VictimWorld(objects_of(start), SchedulerSettings(plan=PlanSettings()))

    assert not any(one.stale for pause in (0, 15, seconds - 25) for one in world.run(pause))
    assert any(one.stale for one in world.run(10))
