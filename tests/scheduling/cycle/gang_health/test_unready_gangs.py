"""A gang that is bound and never gets ready is freed, backs off, and avoids the nodes that held it up."""

import pytest
from msgspec.structs import replace

from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_reports.status.group_status import group_report, pod_group_status
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.podgroups import PodGroup, PodGroupStatus
from dra_scheduling.model.pods import PodCondition
from dra_scheduling.victims.settings import EvictionMode, EvictionSettings

SETTINGS = SchedulerSettings(ready_seconds=300)
STARTING = {"status": {"phase": "Pending", "conditions": []}}
pytestmark = pytest.mark.parametrize("restart", RESTARTS)


class Starting(RestartedWorld):
    """The members have just been bound: m0 to a, m1 to b. Each node has one GPU."""

    def __init__(self, restart, nodes="abc", settings=SETTINGS, group=None, member=None, **world):
        member = {**MEMBER, **STARTING, **(member or {})}
        pods = {f"m{number}": {**member, "runs": node} for number, node in enumerate("ab")}
        world |= {"nodes": {name: {"gpus": 1} for name in nodes}, "groups": {"g": {"min": 2, **(group or {})}}}
        super().__init__({**world, "pods": pods}, settings, restart)
        self.starts("m0", "m1")

    def starts(self, *names):
        for pod in map(self.pod, names):
            self.put(replace(pod, status=replace(pod.status, start_time=time_of(self.now))))
            self.reports(pod.metadata.name, "False", "Pending")

    def reports(self, name, ready, phase="Running", *, is_timed=False):
        pod = self.pod(name)
        condition = PodCondition("Ready", ready, last_transition_time=time_of(self.now) if is_timed else "")
        self.put(replace(pod, status=replace(pod.status, phase=phase, conditions=(condition,))))

    def replaces(self, old, new):
        self.ends(*old)
        self.adds(*new)

    def binds(self):
        placed = self.placed
        for name in placed:
            self.reports(name, "False", "Pending")
            self.carry_out(self.requests[name])
        self.starts(*placed)
        return sorted(placed.values())

    @property
    def condition(self):
        cluster = self.scheduler.cluster
        report = group_report(cluster, cluster.jobs.get(JobKey("default", "g")), {})
        conditions = pod_group_status(report, PodGroupStatus(), time_of(self.now)).conditions
        return next((one.message for one in conditions if one.type == "NeverReady"), None)

    @property
    def records(self):
        return [one for one in self.objects if isinstance(one, EvictionRecord) and one.spec.readiness]


@pytest.mark.parametrize("other", ["True", "False"], ids=["ready", "waiting for it"])
def test_the_gang_is_freed_backs_off_and_avoids_the_node_of_the_stuck_member(restart, other):
    gang = Starting(restart)
    gang.reports("m0", other)
    assert gang.step(299) == []
    assert gang.step(1) == ["m0", "m1"]
    assert gang.reasons == ["NeverReady: PodGroup default/g was not ready within 300s, because of m1 on b"]
    gang.replaces(("m0", "m1"), ("n0", "n1"))
    gang.step(89)
    assert (gang.placed, len(gang.scheduler.cluster.holds)) == ({}, 0)
    assert f"because of m1 on b; it backs off until {time_of(gang.now + 1)}" in gang.says["n0"]
    gang.step(2)
    assert gang.binds() == ["a", "c"]
    assert gang.condition == "PodGroup default/g was not ready within 300s, because of m1 on b"
    gang.reports("n0", "True")
    gang.reports("n1", "True")
    gang.step(2)
    assert gang.condition is None


def test_the_pauses_grow_and_the_nodes_are_not_avoided_for_ever(restart):
    gang, names, pauses = Starting(restart, "ab"), ["m0", "m1"], []
    for turn in "xy":
        assert gang.step(300) == names
        freed, old, names = gang.now, names, [f"{turn}0", f"{turn}1"]
        gang.replaces(old, names)
        gang.step(200)
        assert "because the gang did not get ready there" in gang.says[names[0]]
        while not gang.placed:
            gang.step(10)
        pauses.append(gang.now - freed)
        gang.binds()
    assert pauses == pytest.approx([30 + 60 + 600, 30 + 120 + 1200], abs=10)


def test_an_equal_gang_gets_the_avoided_nodes(restart):
    gang = Starting(restart, "ab")
    gang.step(300)
    gang.replaces(("m0", "m1"), ("n0", "n1"))
    gang.step(100)
    gang.put(*objects({"groups": {"h": {"min": 2}}}))
    gang.adds("h0", "h1", group="h")
    gang.step(2)
    assert sorted(gang.placed) == ["h0", "h1"]


def test_a_gang_that_was_ready_once_stays_even_with_other_pods(restart):
    gang = Starting(restart)
    for ready in ("True", "False"):
        gang.reports("m0", ready)
        gang.reports("m1", ready)
    assert gang.step(2) + gang.step(1000) == []
    gang.replaces(("m0", "m1"), ("n0", "n1"))
    gang.step(2)
    assert gang.binds()
    assert gang.step(1000) == []
    gang.drop(PodGroup, "g")
    gang.step(2)
    assert gang.records == []


def test_a_pod_can_show_that_it_was_ready_before_anybody_looked(restart):
    gang = Starting(restart)
    gang.now += 1000
    gang.reports("m0", "False", is_timed=True)
    gang.reports("m1", "True")
    assert gang.step(1000) == []


def test_a_replacement_has_its_own_time(restart):
    gang = Starting(restart)
    gang.reports("m0", "True")
    gang.step(200)
    gang.replaces(["m1"], ["n1"])
    gang.step(2)
    gang.binds()
    assert (gang.step(299), gang.step(1)) == ([], ["m0", "n1"])


def test_deleting_the_record_ends_back_off_and_avoidance(restart):
    gang = Starting(restart, "ab")
    gang.step(300)
    gang.replaces(("m0", "m1"), ("n0", "n1"))
    gang.step(5)
    gang.drop(EvictionRecord, gang.records[0].metadata.name)
    gang.step(2)
    assert gang.binds() == ["a", "b"]


@pytest.mark.parametrize(
    "case",
    [
        {"settings": SchedulerSettings()},
        {"settings": replace(SETTINGS, eviction=EvictionSettings(mode=EvictionMode.REPORT))},
        {"group": {"spec": {"stalenessGracePeriod": "-1s"}}},
        {"member": {"spec": {"schedulerName": "other"}}},
        {"member": {"budget": "b"}, "budgets": {"b": 0}},
    ],
    ids=["by default", "report only", "never stale", "another scheduler", "a budget"],
)
def test_nobody_is_evicted(restart, case):
    gang = Starting(restart, **case)
    gang.reports("m0", "True")
    assert (gang.step(400), gang.records) == ([], [])


def test_unready_surplus_does_not_count(restart):
    gang = Starting(restart)
    gang.adds("m2", runs="c", **STARTING)
    gang.starts("m2")
    gang.reports("m0", "True")
    gang.reports("m2", "True")
    assert gang.step(1000) == []
