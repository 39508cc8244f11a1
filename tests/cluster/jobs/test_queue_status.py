"""Queues on a real API server: what it refuses, and what the scheduler writes."""

from pathlib import Path

import pytest
import yaml

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_cluster.operators import RunningOperator
from dra_cluster.world import OF_CLUSTER, World
from dra_controlplane.client import ApiClient, ApiError, Json, path_of
from dra_controlplane.waiting import wait_until

QUEUES, USAGES = OF_CLUSTER["Queue"], OF_CLUSTER["QueueUsage"]
OVERLAY = Path(__file__).parents[3] / "manifests/overlays/queues"
REFUSED: dict[str, Json] = {
    "its own parent": {"parentQueue": "q"},
    "or at least 0": {"resources": {"gpu": {"quota": -2}}},
    "cpu.limit": {"resources": {"cpu": {"limit": -0.5}}},
    "overQuotaWeight": {"resources": {"memory": {"overQuotaWeight": -1}}},
    "reclaimMinRuntime": {"reclaimMinRuntime": "1d"},
    "stopPolicy: Unsupported": {"stopPolicy": "hold"},
    "label: KEY": {"fairSharing": {"by": "Label"}},
    "fairSharing.label": {"fairSharing": {"by": "Label", "label": "a b"}},
    "defaultRunTime.*such as 90m": {"defaultRunTime": "1d"},
    "maxRunTime.*at least 1s": {"maxRunTime": "0s"},
    "maxIdleTime.*at least 1s": {"maxIdleTime": "0s"},
    "belong in spec.resources": {"deviceResources": [{"name": "gpu"}]},
    "need deviceClasses": {"deviceResources": [{"name": "x", "counter": "memory"}]},
    "Duplicate": {"deviceResources": [{"name": "x"}, {"name": "x"}]},
}


def queue(name: str, **spec: object) -> Json:
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec}


def dry_run(api: ApiClient, body: Json) -> Json:
    return api.request("POST", f"{path_of(OF_CLUSTER[body['kind']])}?dryRun=All&fieldValidation=Strict", body)


@pytest.mark.usefixtures("installed")
@pytest.mark.parametrize("text", REFUSED)
def test_the_server_refuses_a_bad_queue(api: ApiClient, text: str) -> None:
    with pytest.raises(ApiError, match=text):
        dry_run(api, queue("q", **REFUSED[text]))


@pytest.mark.usefixtures("installed")
def test_the_server_accepts_the_overlay(api: ApiClient) -> None:
    files = yaml.safe_load((OVERLAY / "kustomization.yaml").read_text())["resources"]

    made = [dry_run(api, one) for name in files for one in yaml.safe_load_all((OVERLAY / name).read_text())]

    assert [one.get("value") for one in made] == [None, 50, 75, 100, 125]


@pytest.mark.controlplane
def test_a_queue_is_held_drained_and_resumed(world: World, scheduler: RunningOperator) -> None:
    team = world.named("team")

    def submit(name: str) -> None:
        world.create({**manifests.pod(name), "metadata": {"name": name, "labels": {"kai.scheduler/queue": team}}})

    def stop(policy: str) -> None:
        scheduler.wait_seen(world.api.patch(path_of(QUEUES, team), {"spec": {"stopPolicy": policy}}))

    def drained() -> list[str]:
        events = world.api.items("v1/events", namespace=world.namespace)
        return [one["involvedObject"]["name"] for one in events if one["reason"] == "QueueDrained"]

    world.gpu_node("n1", 2)
    world.create(queue(team, maxRunTime="1h30m", fairSharing={"by": "Label", "label": "example.com/user"}))
    submit("old")
    world.bound("old")
    stop("Hold")
    submit("new")
    world.pending("new", f"queue {team} is paused")
    assert drained() == []
    stop("HoldAndDrain")
    wait_until(lambda: drained() == ["old"], "the eviction")
    stop("None")
    world.bound("new")


@pytest.mark.controlplane
def test_status_metrics_and_usage_follow_the_pods(world: World, scheduler: RunningOperator) -> None:
    top, team = world.named("top"), world.named("team")

    def figures(name: str) -> list[str]:
        status = world.api.get(QUEUES, name).get("status", {})
        amounts = [status.get(field, {}).get("card") for field in ("allocated", "fairShare", "requested")]
        return [*amounts, *(one["type"] for one in status.get("conditions", ()) if one["status"] == "True")]

    def events() -> set[str]:
        about = {"fieldSelector": f"involvedObject.name={team}"}
        return {one["reason"] for one in world.api.items("v1/events", namespace="default", selectors=about)}

    world.gpu_node("n1", 2)
    card = {"name": "card", "deviceClasses": [world.gpu_class(extended=world.resource)], "quota": 1}
    usage = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "QueueUsage", "metadata": {"name": "default"}}
    world.create({**usage, "spec": {"interval": "1s"}})
    scheduler.wait_seen(world.create(queue(team, parentQueue=top, deviceResources=[card])))
    for name in "abc":
        metadata = {"name": name, "labels": {"kai.scheduler/queue": team}}
        world.create({**manifests.pod(name, limits={world.resource: 1}), "metadata": metadata})
    world.pending("c", f"queue {top}, does not exist")
    wait_until(lambda: figures(team) == ["0", "0", "3", "Orphan"], "the orphan's status")

    # The cards count as gpu too.
    world.create(queue(top, resources={"gpu": {"quota": 2}}, deviceResources=[{"name": "card", "quota": 2}]))

    wait_until(lambda: figures(team) == ["2", "2", "3", "Valid", "OverQuota"], "the team's status")
    wait_until(lambda: figures(top) == ["2", "2", "3", "Valid"], "the parent's status")
    assert world.api.get(QUEUES, top)["status"]["gpus"].keys() == {
        "quota",
        "limit",
        "fairShare",
        "allocated",
        "requested",
    }
    wait_until(lambda: len(world.bound_pods()) == 2, "two bound pods")
    wait_until(lambda: events() == {"ParentNotFound", "Valid", "OverQuota"}, "the team's Events")
    wait_until(lambda: team in world.api.get(USAGES, "default").get("status", {}).get("queues", {}), "recorded usage")
    assert scheduler.metric(f'dra_scheduler_queue_charged{{queue="{team}",resource="card"}}') == 2
    for name in "cba":
        world.remove(PODS, name)
    wait_until(lambda: figures(top) == ["0", "0", "0", "Valid"], "the end of all charges")


@pytest.mark.controlplane
def test_merge_patches_that_drop_a_definition_and_a_quota_evict_nobody(
    world: World, scheduler: RunningOperator
) -> None:
    llm, vision = world.named("llm"), world.named("vision")

    def submit(name: str, team: str) -> None:
        metadata = {"name": name, "labels": {"kai.scheduler/queue": team}}
        world.create({**manifests.pod(name, limits={"nvidia.com/gpu": 1}), "metadata": metadata})

    def patch(**entry: object) -> None:
        spec = {"deviceResources": [{"name": "h100", **entry}]}
        scheduler.wait_seen(world.api.patch(path_of(QUEUES, llm), {"spec": spec}))

    def shown() -> tuple[str, ...]:
        status = world.api.get(QUEUES, llm).get("status", {})
        valid = next(iter(status.get("conditions", ())), {})
        return valid.get("status"), valid.get("reason"), status.get("gpus", {}).get("models")

    def events() -> set[str]:
        about = {"fieldSelector": f"involvedObject.name={llm},type=Warning"}
        return {one["reason"] for one in world.api.items("v1/events", namespace="default", selectors=about)}

    def holds() -> set[str]:
        return {hold["id"] for one in world.api.items(OF_CLUSTER["HoldSet"]) for hold in one["spec"]["holds"]}

    label = {"model": world.named("h100")}
    world.node("n1", labels=label, resources={"nvidia.com/gpu": "2"})
    world.create(queue(llm, deviceResources=[{"name": "h100", "nodeSelector": label, "quota": 1}]))
    scheduler.wait_seen(world.create(queue(vision, deviceResources=[{"name": "h100", "quota": 0}])))
    for name in "ab":
        submit(name, llm)
        world.bound(name)

    patch(quota=2)
    wait_until(lambda: shown() == ("False", "DeviceResourceUndefined", "h100=2"), "the new quota of the old model")
    wait_until(lambda: "DeviceResourceUndefined" in events(), "the Event")
    patch(limit=2)
    wait_until(lambda: holds() == {"definition h100", llm}, "both holds")
    scheduler.kill()
    submit("c", vision)
    scheduler.run()
    world.pending("c", "reclaim")
    assert (world.bound_pods(), shown()[2]) == (["a", "b"], "h100=2")

    patch(nodeSelector=label, quota=0)
    world.bound("c")
    wait_until(lambda: shown()[:2] == ("True", "Valid") and holds().isdisjoint({"definition h100", llm}), "the end")
