"""Metrics, Events and conditions about pods on faulty devices."""

from dra_cases.faulty_worlds import XID, rule_for
from dra_cases.restarted_worlds import MEMBER, RestartedWorld
from dra_operator.metrics import FAULTY_PODS, REGISTRY
from dra_operator.roles.scheduler.samplers.faults import FaultSampler
from dra_operator.roles.scheduler.samplers.podgroups import GroupSampler
from dra_reports.status.group_status import kubernetes_conditions, pod_group_status
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.conditions import condition_of
from dra_scheduling.model.crds.podgroups import PodGroupStatus
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.kubernetes_groups import KubernetesPodGroupStatus
from dra_scheduling.victims.settings import EvictionSettings

SETTINGS = SchedulerSettings(eviction=EvictionSettings(fault_taints=frozenset({XID})))
NOW = "2026-01-01T00:00:00Z"


def figures():
    faulty = REGISTRY.get_sample_value("dra_scheduler_faulty_pods", {"cause": XID})
    return faulty, REGISTRY.get_sample_value("dra_scheduler_fault_braked_pods")


def test_lone_pods_are_counted_and_the_leader_records_one_event_on_each():
    # A sampler counts up and down from what earlier tests of this process have left.
    FAULTY_PODS.clear()
    world = RestartedWorld({"nodes": {"n": {"gpus": 4}}, "pods": {"p": {"gpus": 1, "runs": {"n": 3}}}}, SETTINGS)
    events = []
    sampler = FaultSampler(world.scheduler.cluster, events.append)

    world.put(rule_for())
    sampler.run(is_leading=False)
    assert (figures(), events) == ((3, 0), [])
    for _ in range(2):
        world.step(100)
        sampler.run(is_leading=True)

    assert figures() == (3, 3)
    assert [(one.regarding.kind, one.reason) for one in events] == [("Pod", "DeviceTainted")] * 3
    assert "is not evicted: too many devices turned faulty at once: 4 of 4" in events[0].message
    world.drop(DeviceTaintRule, "rule")
    sampler.run(is_leading=True)
    assert figures() == (0, 0)


def test_the_condition_of_a_group_comes_and_goes_with_the_taint():
    pods = {name: {**MEMBER, "runs": "n"} for name in "xy"}
    world = RestartedWorld({"nodes": {"n": {"gpus": 4}}, "groups": {"g": {"min": 2}}, "pods": pods}, SETTINGS)
    reports = []
    sampler = GroupSampler(world.scheduler.cluster, reports.extend)

    world.put(rule_for("r", "hot:NoSchedule", device="g1"))
    sampler.run(1)
    status = pod_group_status(reports[-1][1], PodGroupStatus(), NOW)
    native = kubernetes_conditions(reports[-1][1], KubernetesPodGroupStatus(), "v1beta1", NOW)
    world.drop(DeviceTaintRule, "r")
    sampler.run(2)

    fault = condition_of(status.conditions, "DeviceFault")
    assert fault.message == "pod y: device a/n/g1 has taint hot:NoSchedule of DeviceTaintRule r"
    assert fault in native
    assert condition_of(status.conditions, "Scheduled").is_true
    assert condition_of(pod_group_status(reports[-1][1], status, NOW).conditions, "DeviceFault") is None
