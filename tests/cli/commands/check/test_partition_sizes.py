"""`dra check` and `dra doctor` advise `counter=memory` only where it changes who gets what."""

import json
from types import SimpleNamespace

import pytest

from dra_builders import manifests
from dra_cases.command import as_list, dra
from dra_cases.replays import GPU, gpu_class, gpu_node, objects_of, team
from dra_cli.commands.doctor.device_checks import check_devices
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Settings

TEAMS = [team("a", 1), team("b", 1)]


def card(*sizes, counter="memory"):
    node, devices = gpu_node("mig", len(sizes))
    devices["spec"]["pool"]["resourceSliceCount"] = 2
    for device, size in zip(devices["spec"]["devices"], sizes, strict=True):
        device["consumesCounters"] = [{"counterSet": "card", "counters": {counter: {"value": f"{size}Gi"}}}]
    shared = {"devices": None, "sharedCounters": [{"name": "card", "counters": {counter: {"value": "80Gi"}}}]}
    return [node, devices, devices | {"metadata": {"name": "counters"}, "spec": devices["spec"] | shared}]


def advice(objects, *flags):
    found = json.loads(dra("check", "-", "-o", "json", *flags, text=as_list([gpu_class(), *objects])).out)
    assert not [one for one in found if one["severity"] == "error"]
    return [one["message"] for one in found if "counter=memory" in one["message"]]


CASES = {
    "two sizes": (1, [*card(10, 40), *TEAMS]),
    "beside whole cards": (1, [*card(10, 10), *gpu_node("n"), *TEAMS]),
    "beside those of a plugin": (1, [*card(10, 10), *gpu_node("n", driver="nvidia.com/gpu"), *TEAMS]),
    "one size": (0, [*card(10, 10), *TEAMS]),
    "no Queues": (0, card(10, 40)),
    "one Queue with GPUs": (0, [*card(10, 40), team("a", 1), team("b", 0, 0)]),
    "no such counter": (0, [*card(10, 40, counter="slices"), *TEAMS]),
    "MIG by a plugin": (0, [*gpu_node("m", driver="nvidia.com/mig-1g.10gb"), *gpu_node("n"), *TEAMS]),
}


@pytest.mark.parametrize(("count", "objects"), CASES.values(), ids=CASES)
async def test_both_commands_advise_the_counter_where_sizes_differ(count, objects):
    values = objects_of([gpu_class(), *objects])
    cluster = ExaminedCluster(
        SimpleNamespace(objects=lambda kind: [one for one in values if type(one) is kind], skipped=())
    )

    found = await check_devices(cluster, Installation(deployments=(), local=Settings(), is_expected=True))

    assert (len(advice(objects)), sum("counter=memory" in one.remedy for one in found)) == (count, count)


def test_the_advised_value_charges_by_size_and_ends_the_warning():
    claim = manifests.claim("c", manifests.request("gpu", GPU, count=2))
    pod = manifests.pod("p", resourceClaims=[{"name": "c", "resourceClaimName": "c"}])
    objects = [*card(10, 40), team("default-queue", 1), team("other", 1), claim, pod]
    flag = f"--gpu={advice(objects)[0].split()[-1]}"

    played = json.loads(dra("simulate", "-", flag, text=as_list([gpu_class(), *objects])).out)

    assert (played["queues"][0]["allocated"]["gpu"], advice(objects, flag)) == ("625m", [])
