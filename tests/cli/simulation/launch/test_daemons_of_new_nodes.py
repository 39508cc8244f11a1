"""Pods of DaemonSets on nodes that come up: they have their devices before the pods that the nodes were made for."""

import json

import pytest

from dra_builders.manifests import pod
from dra_builders.shorthand import Json
from dra_builders.worlds import manifests, standard_classes
from dra_cases.command import dra


def simulated(world: Json, *more: Json) -> Json:
    items = [*standard_classes(), *manifests({"pools": {"default": {}}, **world}), *more]
    ended = dra("simulate", "-", "-o", "json", "--launch", text=json.dumps({"kind": "List", "items": items}))
    assert ended.code == 0, ended.err
    found: Json = json.loads(ended.out)
    return found


def devices_of(found: Json) -> list[str]:
    return sorted(
        result["device"]
        for one in found["bindRequests"]
        for entry in one["spec"]["resourceClaimAllocations"]
        for result in entry["allocation"]["devices"]["results"]
    )


@pytest.mark.parametrize("scheduler", ["default-scheduler", "dra-scheduler"])
def test_daemons_have_their_devices_whoever_schedules_them(scheduler: str) -> None:
    daemons = {"agent": {"wants": ["r"], "scheduler": scheduler}}
    pods = {"p": {"wants": ["r"]}, "q": {"wants": ["r"]}}
    found = simulated({"types": {"gpu": {"devices": {"a": 2}}}, "daemons": daemons, "pods": pods})

    assert len({one["spec"]["selectedNode"] for one in found["bindRequests"]}) == 2
    assert devices_of(found) == ["a-1", "a-1"]


@pytest.mark.parametrize("scheduler", ["default-scheduler", "dra-scheduler"])
def test_a_daemon_without_a_device_of_its_own_holds_nobody_up(scheduler: str) -> None:
    daemons = {"agent": {"wants": [{"name": "r", "class": "b"}], "scheduler": scheduler}}
    found = simulated({"types": {"gpu": {"devices": {"a": 1}}}, "daemons": daemons, "pods": {"p": {"wants": ["r"]}}})

    assert devices_of(found) == ["a-0"]
    assert [one["pod"].partition("/")[0] for one in found["pending"]] == ["kube-system"] * (
        scheduler == "dra-scheduler"
    )


def test_a_daemon_on_a_new_node_is_as_large_as_its_living_pods() -> None:
    running = {"daemon": "agent", "cpu": 3, "runs": "n1", "phase": "Running"}
    found = simulated(
        {
            "pools": {"default": {"limits": {"cpu": 8}}},
            "types": {"t": {"cpu": 8}},
            "daemons": {"agent": {"cpu": 1}},
            "nodes": {"n1": {"taints": ["full:NoExecute"]}},
            "pods": {"agent-1": running, "p": {"cpu": 4}, "q": {"cpu": 2}},
        }
    )

    assert [one["pod"] for one in found["pending"]] == ["default/q"]


def test_a_daemon_on_a_new_node_gets_the_defaults_of_a_limit_range() -> None:
    world = {"types": {"t": {"cpu": 4}}, "pods": {"p": {"cpu": 3}}}
    metadata = {"name": "agent", "namespace": "agents"}
    template = {"spec": {"containers": [{"name": "main"}]}}
    daemon = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": {"template": template}}
    limits = [{"type": "Container", "defaultRequest": {"cpu": 2}}]
    limit_range = {"apiVersion": "v1", "kind": "LimitRange", "metadata": metadata, "spec": {"limits": limits}}

    assert simulated(world, daemon)["pending"] == []
    assert "agents/agent takes (2 free at most)" in simulated(world, daemon, limit_range)["pending"][0]["message"]


@pytest.mark.parametrize(
    ("labels", "policy", "nodes"),
    [
        pytest.param({}, "PreemptLowerPriority", 1, id="placeholders"),
        pytest.param({}, "Never", 0, id="a pod that never preempts"),
        pytest.param({"kai.scheduler/preemptibility": "non-preemptible"}, "PreemptLowerPriority", 0, id="protected"),
    ],
)
def test_a_daemon_with_all_gpus_allows_a_node_only_for_a_pod_that_can_evict_it(labels, policy, nodes) -> None:
    def of_class(name, value, **more):
        return {
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": name},
            "value": value,
        } | more

    work = pod("work", limits={"vendor.io/chip": 8}, priorityClassName="work")
    template = {"metadata": {"labels": labels}, "spec": work["spec"] | {"priorityClassName": "filler"}}
    daemon = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "filler"},
        "spec": {"template": template},
    }
    classes = of_class("filler", -10), of_class("work", 0, preemptionPolicy=policy)

    found = simulated({"types": {"gpu": {"has": {"vendor.io/chip": 8}}}}, *classes, daemon, work)

    assert len(found["nodeClaims"]) == nodes
    assert [one["metadata"]["name"] for one in found["bindRequests"]] == ["work"] * nodes
