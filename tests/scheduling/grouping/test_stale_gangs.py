"""When the loop evicts a gang that has lost a member."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders.shorthand import Json
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import NOW, VictimWorld
from dra_loop.loop import Loop
from dra_reports.status.group_status import group_report, pod_group_status
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged, ObjectRemoved
from dra_scheduling.cycle.nodes.batch_window import PlanSettings
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings
from dra_scheduling.wire import read

CASES = load_yaml(Path(__file__).with_name("stale.yaml").read_text())
INTERRUPTED_AT = 40


def event(case: Json, name: str, what: str) -> ObjectChanged | ObjectRemoved:
    phase = {"gone": "Running", "terminating": "Running", "stopped": "Succeeded"}.get(what, what)
    said = {"group": f"g/{case['pods'][name]}", "runs": "n", "deleting": what == "stopped", "status": {"phase": phase}}
    said["spec"] = {"schedulerName": case.get("scheduler", "dra-scheduler"), **case.get("spec", {})}
    said["metadata"] = {"ownerReferences": [owner_of(case)]} if "owner" in case else {}
    if what == "shutdown":
        said["status"] = {"phase": "Succeeded", "conditions": [{"type": "DisruptionTarget", "status": "True"}]}
    if what == "terminating":
        said["metadata"]["deletionTimestamp"] = "1970-01-01T00:02:00Z"
    if what in {"waiting", "gated", "placed"}:
        del said["runs"], said["status"]
    if what in {"waiting", "gated"}:
        said["spec"] |= {"nodeSelector": {"no": "node"}, "schedulingGates": [{"name": "g"}] if what == "gated" else []}
    (pod,) = (one for one in objects({"pods": {name: said}}) if isinstance(one, Pod))
    return ObjectRemoved(pod) if what == "gone" else ObjectChanged(pod)


def owner_of(case: Json) -> Json:
    version = "batch/v1" if case["owner"] == "Job" else "apps/v1"
    return {"apiVersion": version, "kind": case["owner"], "name": "o", "uid": "o", "controller": True}


class StalePlay(Loop):
    """A loop with one group, whose status is written as the operator would."""

    def __init__(self, case: Json) -> None:
        settings = SchedulerSettings(eviction=EvictionSettings(mode=EvictionMode(case.get("mode", "on"))))
        rest = list(objects({"nodes": {"n": {}}}))
        if case.get("owner") == "Job":
            metadata = {"name": "o", "namespace": "default", "uid": "o"}
            rest.append(read({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {}}))
        (self.group,) = objects({"groups": {"g": case["group"]}})
        running = [name for name in case["pods"] if name not in case.get("later", "")]
        super().__init__([*(event(case, name, "Running").value for name in running), *rest, self.group], settings, 0)

    def edit(self, said: Json) -> None:
        (edited,) = objects({"groups": {"g": said}})
        self.group = replace(edited, status=self.group.status)
        self.put(self.group)

    def write_status(self) -> None:
        cluster = self.cluster
        report = group_report(cluster, cluster.jobs.get(JobKey(*self.group.key)), {})
        status = pod_group_status(report, self.group.status, time_of(self.now))
        if status != self.group.status:
            self.group = replace(self.group, status=status)
            self.put(self.group)


@pytest.mark.parametrize("interruption", ["resume", "restart"])
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_stale_gang_is_evicted_after_its_grace_period(case: Json, interruption: str) -> None:
    play, evicted = StalePlay(case), {}

    for now in (*range(200), *range(200, case.get("until", 0), 10)):
        play.now = now
        if now == INTERRUPTED_AT:
            getattr(play, interruption)()
        for name, what in case.get("then", {}).get(now, {}).items():
            if name == "g":
                play.edit(what)
            else:
                change = event(case, name, what)
                (play.remove if isinstance(change, ObjectRemoved) else play.put)(change.value)
        due = play.scheduler.next_time()
        for gang in play.scheduler.decide(now).stale if due is not None and due <= now else ():
            evicted[now] = " ".join(pod.key.name for pod in gang.pods)
            for pod in () if case.get("stay") else gang.pods:
                play.remove(pod)
        if now < INTERRUPTED_AT:
            play.write_status()

    assert evicted == case.get(f"after a {interruption}", case["evicted"])
    assert play.scheduler.next_time() is None or play.scheduler.backlog.waiting


@pytest.mark.parametrize("policy", ["PreemptLowerPriority", "Never"])
@pytest.mark.parametrize("seconds", [0, 30], ids=["already", "later"])
def test_a_gang_stays_while_a_terminating_pod_frees_the_place_of_its_replacement(policy: str, seconds: int) -> None:
    member = {"group": "g", "spec": {"preemptionPolicy": policy}}
    pods = {"peer": {"runs": "a"}, "old": {**member, "runs": "a"}, "new": member}
    world = VictimWorld(objects_of({"nodes": {"a": {"cpu": 2}}, "groups": {"g": {"min": 2}}, "pods": pods}))
    peer = world.find(Pod, "peer")
    before = [*world.run(), *world.run(seconds)] if seconds else []

    world.put(replace(peer, metadata=replace(peer.metadata, deletion_timestamp=time_of(world.now + 180))))

    assert not any(one.stale for one in (*before, *world.run(2), *world.run(2), *world.run(170)))
    world.drop(Pod, "peer")
    assert [one.pod.key.name for decided in world.run(1) for one in decided.assignments] == ["new"]
    assert world.victims == []


@pytest.mark.parametrize(("cpus", "placed", "stranded"), [(2, {"new": "a"}, []), (1, {}, ["old"])])
def test_a_new_leader_tries_the_repair_before_it_evicts(cpus: int, placed: dict, stranded: list[str]) -> None:
    stale = {"type": "Stale", "status": "True", "reason": "BelowMinimum", "lastTransitionTime": time_of(NOW - 50)}
    group = {"min": 2, "status": {"conditions": [stale]}}
    pods = {"old": {"group": "g", "runs": "a"}, "new": {"group": "g"}}
    world = VictimWorld([])
    world.scheduler.observe(LeadershipChanged(is_leading=False), world.now)
    world.put(*objects_of({"nodes": {"a": {"cpu": cpus}}, "groups": {"g": group}, "pods": pods}))
    world.run(30)

    world.scheduler.observe(LeadershipChanged(is_leading=True), world.now)
    world.run()
    world.run(2)

    assert (world.placed, world.stranded) == (placed, stranded)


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

    world.drop(Pod, "new")
    assert any(one.stale for one in world.run(10))


@pytest.mark.parametrize(("devices", "seconds"), [(1, 60 + 1200), (0, 60)], ids=["launching", "no node can help"])
def test_a_gang_waits_for_the_node_of_its_replacement_but_not_for_ever(devices: int, seconds: int) -> None:
    pods = {"old": {"group": "g", "gpus": 1, "runs": "a"}, "new": {"group": "g", "gpus": 1, "count": 2}}
    supply = {"pools": {"default": {}}, "types": {"t": {"devices": {"a": devices}} if devices else {}}}
    start = {"nodes": {"a": {"gpus": 2}}, "groups": {"g": {"min": 3}}, "pods": pods, **supply}
    world = VictimWorld(objects_of(start), SchedulerSettings(plan=PlanSettings()))

    assert not any(one.stale for pause in (0, 15, seconds - 25) for one in world.run(pause))
    assert any(one.stale for one in world.run(10))
