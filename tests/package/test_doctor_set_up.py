"""What `dra doctor` says of a first set-up: the scheduler's DRA_GPU, quotas beyond the cluster, and `allDevices`."""

from types import SimpleNamespace
from unittest.mock import Mock, create_autospec

import pytest
from msgspec.structs import replace

from dra_builders import manifests
from dra_builders.gpu_worlds import GPU_NAME, gpu_classes, gpu_manifests, queue
from dra_cli.commands.doctor import gpu_use_checks
from dra_cli.commands.doctor.opt_in_checks import GUESTS_BINDING
from dra_cli.commands.doctor.run import CHECKS
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation, OperatorDeployment
from dra_cli.sources.opt_in_policy import OPT_IN_POLICY, POLICIES
from dra_operator.settings import Role, Settings
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.shards import SHARD_LABEL
from dra_scheduling.settings.table import SchedulingOptions
from dra_scheduling.wire import read

EXAMPLE = "fast-gpu.example.com"
"""It does not count by default."""


def examined(objects, answers=None):
    values, answers = list(map(read, objects)), answers or {}

    def request(_method, path, *_, **__):
        return (
            (200, answers.get(path, {})) if path in answers or path.endswith(("deployments", "leases")) else (404, {})
        )

    return ExaminedCluster(
        SimpleNamespace(objects=lambda kind: [one for one in values if type(one) is kind], request=request, skipped=())
    )


def installed(*deployed, **local):
    same = {"namespace": "n", "name": "d", "account": "a", "image": "i", "wanted": 1, "ready": 1}
    settings = (Settings(roles=frozenset({Role.SCHEDULER}), **one) for one in deployed)
    deployments = tuple(OperatorDeployment(settings=one, **same) for one in settings)
    return Installation(deployments=deployments, local=Settings(**local), is_expected=True)


async def said(check, cluster, installation=None):
    found = await CHECKS[check](cluster, installation or installed())
    return "\n".join(f"{one.status}: {one.message} => {one.remedy}" for one in found)


def with_example_gpus(setting, quota=1):
    status = {} if setting is None else {"status": {"gpus": {"setting": setting}}}
    devices = [{"name": "gpu-0"}, {"name": "gpu-1"}]
    published = manifests.resource_slice("s", driver=EXAMPLE, pool=manifests.pool("n"), devices=devices, nodeName="n")
    selecting = manifests.device_class(EXAMPLE)
    selecting["spec"]["selectors"] = [{"cel": {"expression": f'device.driver == "{EXAMPLE}"'}}]
    return examined([*gpu_manifests({"nodes": {"n": {}}}), published, selecting, queue("a", {"quota": quota}) | status])


SOURCES = {
    "the Queues state it": (EXAMPLE, installed(), True),
    "they outrank a Deployment": (GPU_NAME, installed({"gpu": EXAMPLE}), False),
    "their default outranks the shell": ("", installed(gpu=EXAMPLE), False),
    "an older release states none": ("", installed({"gpu": EXAMPLE}), True),
    "no status, but the shell": (None, installed(gpu=EXAMPLE), True),
    "published": (GPU_NAME, replace(installed({"gpu": GPU_NAME}), published=SchedulingOptions(gpu=EXAMPLE)), True),
    "nobody states it": (None, installed(), False),
}


@pytest.mark.parametrize(("setting", "installation", "is_counted"), SOURCES.values(), ids=SOURCES)
async def test_gpus_are_counted_by_the_setting_in_the_status_of_the_queues(setting, installation, is_counted) -> None:
    cluster = with_example_gpus(setting, quota=3)

    assert ("no queue counts the GPUs" not in await said("devices", cluster, installation)) == is_counted
    assert ("the cluster has 2" in await said("capacity", cluster, installation)) == is_counted


async def test_the_use_of_gpus_is_checked_by_that_setting_too(monkeypatch) -> None:
    counted = []
    monkeypatch.setattr(gpu_use_checks, "gpu_holders", lambda *given: counted.append(given[-1]) or [])

    async def series(*_, **__):
        return []

    await gpu_use_checks.check_gpu_use(
        SimpleNamespace(query="", lacks_series="", name="p", series=series), with_example_gpus(EXAMPLE), installed()
    )

    assert counted == [gpu_named(EXAMPLE)]


def ten_gpus(quotas, answers=None, **more):
    world = {"nodes": {"a": {"gpus": 8}, "b": {"has": {GPU_NAME: 2}}}, "quotas": quotas, "pools": {}, **more}
    return examined([*gpu_classes(), *gpu_manifests(world)], answers)


EIGHT_EACH, BELOW = {"a": 8, "b": 8}, {"quota": 8, "parent": "top"}
EXCESS = "the gpu quotas add up to 16, but the cluster has 10"


@pytest.mark.parametrize(
    "quotas",
    [EIGHT_EACH, EIGHT_EACH | {"default-queue": -1}, *({"top": top, "a": BELOW, "b": BELOW} for top in (16, -1))],
    ids=["top queues", "beside the default queue", "below a parent", "below an unlimited parent"],
)
async def test_quotas_above_the_capacity_are_found_before_any_job_waits(quotas) -> None:
    assert await said("capacity", ten_gpus(quotas)) == (
        f"warning: {EXCESS}, so not all of them are guaranteed (QuotasExceedCluster)"
        " => set quotas of that resource that fit the cluster, or add nodes"
    )


@pytest.mark.parametrize("quotas", [{}, {"a": 8, "b": 2}, {"top": 10, "a": BELOW}])
async def test_quotas_that_fit_are_no_finding(quotas) -> None:
    assert await said("capacity", ten_gpus(quotas)) == ""


def autoscaler(replicas):
    deployment = {"metadata": {"name": "aws-cluster-autoscaler"}, "spec": {"replicas": replicas}}
    return {"answers": {"/apis/apps/v1/deployments": {"items": [deployment]}}}


GROWTH = {
    "a pool": ({"pools": {"gpus": {}}}, f"note: {EXCESS}; NodePool gpus may add nodes"),
    "a pool of fixed size": ({"pools": {"gpus": {"spec": {"replicas": 2}}}}, "warning"),
    "an autoscaler": (autoscaler(1), f"note: {EXCESS}; cluster-autoscaler may add nodes"),
    "a stopped one": (autoscaler(0), "warning"),
    "a cloud's": ({"answers": {"/api/v1/namespaces/kube-system/configmaps/cluster-autoscaler-status": {}}}, "note"),
}


@pytest.mark.parametrize(("more", "start"), GROWTH.values(), ids=GROWTH)
async def test_where_nodes_can_be_added_that_is_only_noted(more, start) -> None:
    assert (await said("capacity", ten_gpus(EIGHT_EACH, **more))).startswith(start)


async def test_the_quotas_of_a_shard_must_fit_its_own_nodes() -> None:
    east = {SHARD_LABEL: "east"}
    world = {"nodes": {"a": {"gpus": 8}, "b": {"gpus": 2, "labels": east}}, "quotas": {"a": 4}, "pools": {}}
    of_east = queue("b", {"quota": 4})
    of_east["metadata"]["labels"] = east
    cluster = examined([*gpu_classes(), *gpu_manifests(world), of_east])

    (found,) = await CHECKS["capacity"](cluster, installed({"shard": "default"}, {"shard": "east"}))

    assert found.message.startswith("the gpu quotas add up to 4, but shard east has 2")


async def test_devices_and_capacity_build_one_state(monkeypatch) -> None:
    built = create_autospec(Cluster.__init__, side_effect=Cluster.__init__)
    monkeypatch.setattr(Cluster, "__init__", built)
    cluster = ten_gpus(EIGHT_EACH)

    assert EXCESS in await said("devices", cluster) + await said("capacity", cluster)
    assert built.call_count == 1


async def test_deployments_are_listed_once_for_all_excesses() -> None:
    both = queue("a", {"quota": 16})
    both["spec"]["resources"]["cpu"] = {"quota": 900_000}
    cluster = examined([*gpu_classes(), *gpu_manifests({"nodes": {"n": {"gpus": 8}}, "pools": {}}), both])
    cluster.live.request = request = Mock(wraps=cluster.live.request)

    assert (await said("capacity", cluster)).count("quotas add up to") == 2
    assert sum(one.args[1].endswith("deployments") for one in request.call_args_list) == 1


def with_all_devices(*objects, is_served):
    hook = {"name": "vgpu.hami.io", "rules": [{"operations": ["CREATE"], "resources": ["pods"]}]}
    served = {"endpoints": [{"conditions": {"serving": is_served}}]}
    policy = {"spec": {"variables": [{"name": "allDevices", "expression": "true"}]}}
    answers = {
        f"{POLICIES}/mutatingadmissionpolicies/{OPT_IN_POLICY}": policy,
        f"{POLICIES}/mutatingadmissionpolicybindings/{OPT_IN_POLICY}": {"spec": {}},
        GUESTS_BINDING: {"spec": {"paramRef": {"namespace": "home"}}},
        "/apis/discovery.k8s.io/v1/namespaces/home/endpointslices": {"items": [{"endpoints": None}, served]},
        f"{POLICIES}/mutatingwebhookconfigurations": {"items": [{"metadata": {"name": "hami"}, "webhooks": [hook]}]},
    }
    return examined([manifests.node("n"), *objects], answers)


@pytest.mark.parametrize("is_served", [False, True])
async def test_no_check_counts_on_all_devices_before_it_is_in_effect(is_served) -> None:
    cluster = with_all_devices(is_served=is_served)

    assert ("one scheduler for the devices" in await said("races", cluster)) == is_served
    assert ("allDevices takes" in await said("webhooks", cluster)) == is_served


async def test_a_race_until_then_is_told_the_missing_step() -> None:
    containers = [{"name": "main", "resources": {"requests": {GPU_NAME: "1"}}}]
    names = ("dra-scheduler", "default-scheduler")
    pods = (manifests.pod(one, schedulerName=one, nodeName="n", containers=containers) for one in names)

    found = await said("races", with_all_devices(*pods, is_served=False))

    assert found.startswith("warning: default-scheduler competes for devices")
    assert "=> get a pod of the scheduler ready, so that the Service dra-scheduler-guests has an endpoint; or" in found


async def test_a_missing_role_for_users_is_a_warning_once_the_scheduler_is_installed():
    with_role = examined([], {"/apis/rbac.authorization.k8s.io/v1/clusterroles/dra-viewer": {"kind": "ClusterRole"}})

    trial, deployed = await said("roles", examined([])), await said("roles", examined([]), installed({}))

    assert trial.startswith("warning: the ClusterRole dra-viewer is missing")
    assert ("--no-operator" in trial, "--no-operator" in deployed) == (True, False)
    assert await said("roles", with_role) == ""
    assert await said("roles", examined([]), replace(installed(), is_expected=False)) == ""
