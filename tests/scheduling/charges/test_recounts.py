"""The pods that are spared because the charge of another one has risen with `DRA_GPU`."""

import json
from random import Random

import pytest

from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.replays import gpu_node, objects_of, team
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.basics.times import time_of
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU_TEXT, FORMER_GPU_TEXT
from dra_scheduling.charges.recounts import Recount
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.crds.device_usage import EARLIER_GPU
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.wire import key_of

NVIDIA, INTEL, SLICE, ACME = "nvidia.com/gpu", "gpu.intel.com/xe", "nvidia.com/mig-1g.10gb", "gpu.acme.io"
UPGRADE = 1_800_000_000
NODES = [one for resource in (NVIDIA, INTEL, SLICE) for one in gpu_node(resource.split("/")[1], 4, resource)]


def record(earlier=((0, FORMER_GPU_TEXT),)):
    notes = {EARLIER_GPU: json.dumps({time_of(UPGRADE + until): text for until, text in earlier})}
    metadata = {"name": "default", "annotations": notes}
    return {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": metadata}


def queue(name, quota, parent=""):
    return merged(team(name, quota), {"spec": {"parentQueue": parent}})


def in_queue(pod, name):
    return merged(pod, {"metadata": {"labels": {"kai.scheduler/queue": name}}})


def started(pod, since=-60):
    return pod | {"status": {"phase": "Running", "startTime": time_of(UPGRADE + since)}}


def running(queue_name, resource, count=1, since=-60):
    node = resource.split("/")[1]
    names = (f"{queue_name}-{node}{since}-{index}" for index in range(count))
    pods = (manifests.pod(name, limits={resource: 1}, nodeName=node) for name in names)
    return [started(in_queue(pod, queue_name), since) for pod in pods]


def cluster_of(*objects):
    cluster = Cluster()
    for value in objects_of(objects):
        cluster.apply(value)
    return cluster


def spared(occupants):
    """Return the answers that the search for victims keeps, which change only if it is told."""
    occupants.refresh()
    return {one.pod.metadata.name for one in occupants.by_uid.values() if one.attributes.protection}


FLAT = [queue("a", 4), queue("b", 4)]
DEPARTMENTS = [queue("top", 4), queue("a", 2, "top"), queue("c", 2, "top"), queue("b", 4)]
ONE_ROOT = [queue("top", 8), queue("a", 2, "top"), queue("c", 2, "top"), queue("b", 4, "top")]
WAITING = in_queue(manifests.pod("waiting", limits={NVIDIA: 1}), "b")


@pytest.mark.parametrize(
    ("queues", "pods", "is_spared"),
    [
        pytest.param(FLAT, running("a", NVIDIA, 4) + running("a", INTEL, 4), True, id="its queue"),
        pytest.param(FLAT, running("a", NVIDIA, 4, 60) + running("a", INTEL, 4), False, id="started later"),
        pytest.param(FLAT, running("a", NVIDIA, 4) + running("a", INTEL, 4, 60), False, id="borrowed later"),
        pytest.param(FLAT, running("a", NVIDIA, 4) + running("a", SLICE, 4), False, id="a lower charge"),
        pytest.param(DEPARTMENTS, running("a", NVIDIA, 4) + running("c", INTEL, 4), True, id="its department"),
        pytest.param(DEPARTMENTS, running("a", NVIDIA, 4) + running("c", INTEL, 4, 60), False, id="a sibling borrows"),
        pytest.param(ONE_ROOT, running("a", NVIDIA, 4) + running("c", INTEL, 4), False, id="a parent of all"),
    ],
)
def test_a_risen_charge_costs_no_pod_of_that_time_its_place(queues, pods, is_spared):
    world = as_list([*NODES, record(), *queues, *pods, WAITING])

    said = dra("simulate", "-", "--now", time_of(UPGRADE + 600), "--for", "5m", "-o", "table", text=world).out
    explained = dra("explain", "pod", "waiting", "-f", "-", "-o", "json", text=world).out

    assert sum("Reclaim" in line.split() for line in said.splitlines()) == (not is_spared)
    assert ("older than DRA_GPU" in explained) == is_spared


@pytest.mark.parametrize(
    "end",
    [None, {"status": {"phase": "Succeeded"}}, {"metadata": {"deletionTimestamp": time_of(UPGRADE + 9)}}],
    ids=["removed", "finished", "terminating"],
)
def test_the_others_are_spared_until_the_last_risen_pod_ends(end):
    risen = running("c", INTEL, 2)
    cluster = cluster_of(*NODES, record(), *DEPARTMENTS, *running("a", NVIDIA), *risen)
    occupants, seen = Occupants(cluster), []

    for pod in risen:
        seen.append("a-gpu-60-0" in spared(occupants))
        (value,) = objects_of([merged(pod, end or {})])
        cluster.apply(value) if end else cluster.remove(type(value), value.key)

    assert [*seen, "a-gpu-60-0" in spared(occupants)] == [True, True, False]


def test_a_waiting_job_reclaims_what_was_borrowed_as_soon_as_the_last_risen_pod_ends():
    world = objects_of([*NODES, record(), queue("a", 2), queue("b", 4), *running("a", NVIDIA, 4), WAITING])
    (risen,) = objects_of(running("a", INTEL))
    played = SimulatedCluster((*world, risen), DEFAULT_SETTINGS, (), time_of(UPGRADE + 600))

    played.run_for(60)
    before = len(played.evictions.done)
    played.api.finish(risen, "Succeeded")
    played.run_for(15)

    assert (before, len(played.evictions.done)) == (0, 1)


@pytest.mark.parametrize(
    ("earlier", "expected"),
    [
        ({0: FORMER_GPU_TEXT, 100: f"{DEFAULT_GPU_TEXT},other.io/card"}, {"a-gpu-60-0"}),
        ({0: f"{FORMER_GPU_TEXT},other.io/card", 100: FORMER_GPU_TEXT}, {"a-gpu-60-0", "a-gpu60-0"}),
    ],
)
def test_of_several_changes_the_one_counts_that_has_raised_the_charge(earlier, expected):
    pods = [one for since in (-60, 60, 160) for one in running("a", NVIDIA, since=since)]
    cluster = cluster_of(*NODES, record(earlier.items()), *FLAT, *pods, *running("a", INTEL))

    assert spared(Occupants(cluster)) == {*expected, "a-xe-60-0"}


def claiming(queue_name):
    result = {"request": "r", "driver": ACME, "pool": "acme", "device": "gpu-0"}
    claim = manifests.claim("held", manifests.request("r", ACME))
    pod = manifests.pod("claiming", {"name": "gpu", "resourceClaimName": "held"}, nodeName="acme")
    allocated = claim | {"status": {"allocation": {"devices": {"results": [result]}}}}
    return [*gpu_node("acme", 1, ACME), allocated, started(in_queue(pod, queue_name))]


@pytest.mark.parametrize("seed", range(12))
def test_any_order_of_events_gives_the_answer_of_a_restart(seed):
    pods = [*running("a", NVIDIA), *running("b", NVIDIA), *running("a", NVIDIA, since=60), *claiming("c")]
    arrivals, random = list(objects_of([*NODES, *DEPARTMENTS, *pods, record()])), Random(seed)
    random.shuffle(arrivals)
    occupants, present = Occupants(cluster := cluster_of(queue("other", 0))), []

    def assert_as_after_a_restart():
        fresh = cluster_of(queue("other", 0))
        for one in present:
            fresh.apply(one)
        assert spared(occupants) == spared(Occupants(fresh))

    for value in arrivals:
        cluster.apply(value)
        present.append(value)
        assert_as_after_a_restart()
    assert spared(occupants) == {"a-gpu-60-0", "claiming"}
    # The times of a deleted record hold on.
    for value in random.sample([one for one in arrivals if type(one).__name__ != "DeviceUsage"], 6):
        cluster.remove(type(value), key_of(value))
        present.remove(value)
        assert_as_after_a_restart()


@pytest.mark.parametrize(("since", "measured"), [(-60, 20), (60, 0)])
def test_only_old_pods_are_measured_each_once_and_nothing_is_followed_without_them(monkeypatch, since, measured):
    pods = running("a", NVIDIA, 10, since) + running("a", INTEL, 10, since)
    cluster, calls, change_of = cluster_of(*NODES, record(), *FLAT, *pods), [], Recount.change_of
    monkeypatch.setattr(Recount, "change_of", lambda *both: calls.append(both) or change_of(*both))
    occupants = Occupants(cluster)
    watchers = list(cluster.placements.pod_watchers)

    for value in objects_of(pods):
        spared(occupants)
        cluster.remove(type(value), value.key)

    assert (spared(occupants), len(calls), cluster.placements.pod_watchers) == (set(), measured, watchers)
