from collections.abc import Iterator

import pytest

from dra_builders import manifests
from dra_cluster.faults import Hold, Match
from dra_cluster.machines import DRIVERS_TAINT, NODE_CLAIMS, POOLS, TYPE_LABEL, TYPES, Machines
from dra_cluster.mirror import PODS
from dra_cluster.operators import Operators, RunningOperator
from dra_cluster.planning import Planning
from dra_cluster.proxy import Proxy
from dra_cluster.world import NODES
from dra_controlplane.client import path_of
from dra_kube.api import Json
from dra_scheduling.nodeclaims.lifecycle import REVIEW_SECONDS

FAILURE_WRITES = {
    "give it up": Match(method="PATCH", path=r"/nodeclaims/n-[^/]+/status", body='"DRADriverPoolsTimeout"'),
    "count the failure": Match(method="PATCH", path=r"/instancetypes/[^/]+/status", body='"deviceFailures"'),
    "delete it": Match(method="DELETE", path=r"/nodeclaims/n-"),
}
IMPATIENT = "2"
PLUGIN = "example.com/gpu"
OWN_TAINTS = {"karpenter.sh/do-not-sync-taints": "true"}
AGENT = {"key": "example.com/agent-not-ready", "effect": "NoSchedule"}


@pytest.fixture
def impatient(
    request: pytest.FixtureRequest, operators: Operators, machines: Machines, nodeclaims: RunningOperator
) -> Iterator[RunningOperator]:
    """The role with little patience for one part of a life, `gate` unless a test names it, instead of the usual one."""
    nodeclaims.kill()
    setting = {f"{getattr(request, 'param', 'gate')}_timeout_seconds": IMPATIENT}
    operator = operators.add("impatient", roles="nodeclaims", account="dra-nodeclaims", **setting)
    operator.run()
    yield operator
    operator.kill()


@pytest.mark.controlplane
def test_a_driver_that_never_publishes_costs_its_node_and_gives_the_type_a_rest(
    machines: Machines, impatient: RunningOperator
) -> None:
    machines.instance_type()
    name = machines.up("n", machines.world.driver)
    machines.world.told(name, "DRADriverPoolsTimeout", machines.world.driver)
    machines.until(name, "Drained", "True")
    status = machines.api.get(TYPES, machines.type)["status"]

    assert status["deviceFailures"] == 1
    assert status["retryAfter"] > machines.get(name)["metadata"]["deletionTimestamp"]
    assert not machines.is_open(name)


def planned_for_a_plugin(planning: Planning, machines: Machines) -> str:
    """Creates the pod `train`, which needs a node with a startup taint and a device plugin; returns its NodeClaim."""
    machines.api.patch(path_of(POOLS, planning.pool), {"spec": {"template": {"spec": {"startupTaints": [AGENT]}}}})
    machines.instance_type(devices={}, capacity={"cpu": 16, "memory": "64Gi", PLUGIN: 8})
    machines.world.pod("train", limits={PLUGIN: 8})
    return planning.waits("train")


def end_back_off(machines: Machines, field: str) -> None:
    machines.api.patch(path_of(TYPES, machines.type, subresource="status"), {"status": {field: None}})


@pytest.mark.controlplane
def test_a_pod_gets_a_second_machine_if_the_first_never_offers_its_gpus_and_no_removed_taint_comes_back(
    planning: Planning, machines: Machines, impatient: RunningOperator
) -> None:
    first = planned_for_a_plugin(planning, machines)
    machines.launch(first)
    machines.node(first, labels=OWN_TAINTS)
    machines.world.told("train", "ResourceTimeout", f'offers no "{PLUGIN}"')
    machines.until(first, "Drained", "True")
    machines.world.pending("train", "failed to provide usable devices lately")
    machines.world.remove(NODES, first)
    machines.gone(first)
    end_back_off(machines, "retryAfter")
    second = planning.waits("train")
    machines.launch(second)
    machines.node(second, labels=OWN_TAINTS, **{PLUGIN: "8"})

    assert machines.world.bound("train") == second
    assert machines.taints(second) == []


def test_a_node_that_keeps_its_startup_taint_stays_for_a_job_and_its_pod_gets_another(
    planning: Planning, machines: Machines, impatient: RunningOperator
) -> None:
    world, first = machines.world, planned_for_a_plugin(planning, machines)
    world.pod("theirs", nodeName=first, schedulerName="default-scheduler")
    world.patch_status(PODS, "theirs", {"phase": "Running"})
    machines.launch(first)
    machines.node(first, **{PLUGIN: "8"})
    world.told("train", "StartupTaintTimeout", AGENT["key"], "the node stays")
    world.pending("train", "lately, next try at")
    end_back_off(machines, "registrationRetryAfter")

    assert planning.waits("train") != first
    assert "deletionTimestamp" not in machines.get(first)["metadata"]
    assert impatient.metric('dra_scheduler_nodeclaim_timeouts_total{awaited="StartupTaint"}') == 1
    overdue = 'dra_scheduler_overdue_nodeclaims{awaited="StartupTaint"}'
    world.mirror.until(lambda: impatient.metric(overdue) == 1, "the alert's gauge", seconds=3 * REVIEW_SECONDS)
    world.remove(PODS, "theirs")
    machines.until(first, "Drained", "True")


@pytest.mark.parametrize("moment", ["before", "after"])
@pytest.mark.parametrize("write", FAILURE_WRITES)
def test_a_failure_is_counted_once_whenever_the_process_is_killed(
    machines: Machines, impatient: RunningOperator, proxy: Proxy, write: str, moment: str
) -> None:
    hold = Hold()
    proxy.disturb(FAILURE_WRITES[write], hold.before() if moment == "before" else hold.after())
    machines.instance_type()
    name = machines.up("n", machines.world.driver)
    hold.reached()
    impatient.kill()
    hold.drop()
    impatient.run()
    machines.until(name, "Drained", "True")

    assert machines.condition(name)["reason"] == "DRADriverPoolsTimeout"
    assert machines.api.get(TYPES, machines.type)["status"]["deviceFailures"] == 1


@pytest.mark.parametrize("impatient", ["launch"], indirect=True)
def test_a_claim_that_nobody_launches_is_deleted(machines: Machines, impatient: RunningOperator) -> None:
    name = machines.claim("n")

    machines.gone(name)
    machines.world.told(name, "LaunchTimeout")


@pytest.mark.parametrize("impatient", ["registration"], indirect=True)
def test_a_machine_without_a_node_is_deleted_and_gives_its_type_a_rest(
    machines: Machines, impatient: RunningOperator
) -> None:
    machines.instance_type()
    name = machines.claim("n")
    machines.launch(name)

    machines.gone(name)
    machines.world.told(name, "RegistrationTimeout")
    status = machines.api.get(TYPES, machines.type)["status"]
    assert (status["registrationFailures"], status.get("deviceFailures")) == (1, None)


@pytest.mark.controlplane
def test_beside_karpenter_only_the_startup_taint_is_ours(
    operators: Operators, machines: Machines, nodeclaims: RunningOperator
) -> None:
    nodeclaims.kill()
    operator = operators.add("gate", roles="nodeclaims", account="dra-nodeclaims", nodeclaims="gate")
    operator.run()
    name = machines.up("n", machines.world.driver, group="karpenter.test", taints=[DRIVERS_TAINT])
    own = machines.up("own", machines.world.driver, taints=[DRIVERS_TAINT])
    before = machines.get(name)
    machines.world.publish(own, manifests.numbered(2))
    machines.world.mirror.until(lambda: DRIVERS_TAINT["key"] not in machines.taints(own), "the taint to go")
    assert DRIVERS_TAINT["key"] in machines.taints(name)
    machines.world.publish(name, manifests.numbered(2))
    machines.world.mirror.until(lambda: DRIVERS_TAINT["key"] not in machines.taints(name), "the taint to go")
    operator.kill()

    assert machines.get(name) == before
    assert machines.taints(name) == ["karpenter.sh/unregistered"]


def test_a_launch_that_outlasts_the_time_of_its_type_backs_its_offering_off_and_tells_the_pod(
    machines: Machines, nodeclaims: RunningOperator
) -> None:
    machines.instance_type(launchTimeout="1s")
    name, pod = machines.claim("n"), machines.world.named("pod")
    labels = {TYPE_LABEL: machines.type, "topology.kubernetes.io/zone": "a", "karpenter.sh/capacity-type": "on-demand"}
    pending = {"type": "Launched", "status": "Unknown", "reason": "NoHost", "message": "all are in use"}
    status = {"conditions": [{**pending, "lastTransitionTime": "2026-01-01T00:00:00Z"}]}
    machines.api.patch(path_of(NODE_CLAIMS, name, subresource="status"), {"status": status})
    nominated = {"dra-scheduler.dev/nominated-pods": f'["{machines.world.namespace}/{pod}/uid"]'}
    machines.api.patch(path_of(NODE_CLAIMS, name), {"metadata": {"labels": labels, "annotations": nominated}})

    machines.gone(name)

    machines.world.told(pod, "LaunchTimeout", "NoHost: all are in use")
    status = machines.api.get(TYPES, machines.type)["status"]
    assert status["launchFailedOfferings"] == [{"zone": "a", "capacityType": "on-demand"}]
    assert status["launchFailureMessage"].endswith("within 1 s: NoHost: all are in use")


@pytest.mark.controlplane
def test_a_type_keeps_what_its_nodes_really_have_until_it_is_edited(
    machines: Machines, nodeclaims: RunningOperator
) -> None:
    def observed() -> Json:
        return machines.api.get(TYPES, machines.type).get("status", {}).get("observed", {})

    def observed_after(stem: str, wanted: Json, **resources: str) -> str:
        name = machines.claim(stem)
        machines.launch(name)
        machines.node(name, **resources)
        machines.world.mirror.until(lambda: wanted.items() <= observed().items(), f"{wanted}")
        return name

    machines.instance_type(devices={})
    small = observed_after(
        "a", {"generation": 1, "allocatable": {"cpu": "15", "memory": "60Gi"}}, cpu="15", memory="60Gi"
    )
    large = observed_after(
        "b", {"generation": 1, "allocatable": {"cpu": "15", "memory": "62Gi"}}, cpu="14", memory="62Gi"
    )
    for name in (small, large):
        machines.api.delete(NODE_CLAIMS, name)
        machines.until(name, "Drained", "True")
    machines.api.patch(path_of(TYPES, machines.type), {"spec": {"overhead": {"memory": "4Gi"}}})

    observed_after("c", {"generation": 2, "allocatable": {"cpu": "12"}}, cpu="12", memory="60Gi")
