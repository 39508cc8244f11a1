"""A volume is detached only after its pod is gone. The wait for that costs no further running pod."""

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_builders.storage_manifests import volume_attachment
from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import objects
from dra_cases.restarted_worlds import MEMBER, RESTARTS, RestartedWorld
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.evictions.detaching_volumes import DetachingVolumes
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.storage import VolumeAttachment
from dra_scheduling.wire import read

restarts = pytest.mark.parametrize("restart", RESTARTS)
LOW = {"k": {"runs": "a"}, "l": {"runs": "a", "priority": 1}}
HIGH = {"priority": 9}
ON_CPU = MEMBER | {"gpus": 0}


def world_of(pods, limits, restart="never", **more):
    """Each pod has the volume of its name unless it says otherwise."""
    names = {*pods, "other"}
    said = {
        "nodes": {node: {} for node in limits},
        "csiNodes": {node: {"limits": {"csi": limit}} for node, limit in limits.items()},
        "storageClasses": {"std": {}},
        "pvcs": {name: {"pv": name} for name in names},
        "pvs": {name: {"claim": name} for name in names},
        "attachments": {name: {"node": pod["runs"]} for name, pod in pods.items() if "runs" in pod},
        "pods": {name: {"volumes": [name]} | pod for name, pod in pods.items()},
    }
    world = RestartedWorld(said | more, DEFAULT_SETTINGS, restart)
    world.run()
    return world


def arrives(world, pod):
    world.put(*objects({"pods": {"new": pod}}))


def ends_before_its_attachment(world, name):
    pod = world.pod(name)
    world.put(replace(pod, status=replace(pod.status, phase="Failed")))
    world.ends(name)
    assert world.find(VolumeAttachment, name)


@restarts
@pytest.mark.parametrize("size", [1, 2])
def test_a_job_keeps_its_promise_until_the_victims_volume_is_detached(restart, size):
    job = dict.fromkeys("hi"[:size], HIGH | {"group": "g"} if size > 1 else HIGH)
    world = world_of(LOW | job, {"a": 1 + size}, restart, groups={"g": {"min": size}})
    world.drop(Pod, "k")
    world.step(200)
    assert (world.victims, world.placed) == (["k"], {})
    assert "nominated to node a, waiting for volumes to be detached" in world.says["h"]

    world.drop(VolumeAttachment, "k")
    world.run()

    assert (world.victims, world.placed, world.in_vain) == (["k"], dict.fromkeys(job, "a"), 0)
    world.assert_settled()


def test_a_job_that_wants_the_victims_own_volume_waits_too():
    world = world_of(LOW | {"h": HIGH | {"volumes": ["k"]}}, {"a": 2}, nodes={"a": {"cpu": 2}})
    world.drop(Pod, "k")
    world.step(20)
    world.drop(VolumeAttachment, "k")
    world.run()

    assert (world.victims, world.placed) == (["k"], {"h": "a"})


@restarts
@pytest.mark.parametrize("volume", ["k", "other"])
@pytest.mark.parametrize("is_stuck", [False, True])
def test_a_new_job_evicts_only_if_the_volume_of_an_ended_pod_is_stuck(restart, volume, is_stuck):
    world = world_of(LOW, {"a": 2}, restart)
    world.drop(Pod, "k")
    world.step(1)
    arrives(world, HIGH | {"volumes": [volume]})
    world.step(200)
    assert (world.victims, world.placed) == ([], {})

    if not is_stuck:
        world.drop(VolumeAttachment, "k")
    world.step(600)

    assert (set(world.victims), world.placed) == (({"l"}, {}) if is_stuck else (set(), {"new": "a"}))


@restarts
@pytest.mark.parametrize(("priority", "victims", "promised"), [(9, ["k", "l"], {"h", "new"}), (1, ["k"], {"new"})])
def test_a_second_job_counts_on_the_attachment_of_the_first_ones_victim(restart, priority, victims, promised):
    world = world_of(LOW | {"m": {"runs": "a", "priority": 2}, "h": {"priority": priority}}, {"a": 3}, restart)
    world.drop(Pod, "k")
    world.step(2)

    arrives(world, HIGH | {"volumes": ["other"]})
    world.step(20)

    assert (world.victims, set(world.requests)) == (victims, promised)


def test_an_attachment_that_stays_is_not_awaited_for_ever():
    world = world_of(LOW | {"h": HIGH}, {"a": 2})
    world.drop(Pod, "k")

    world.step(400)

    assert world.victims == ["k", "l"]


def test_a_job_waits_for_no_attachment_that_it_does_not_need():
    world = world_of(LOW | {"h": HIGH}, {"a": 3}, nodes={"a": {"cpu": 2}})
    assert seconds_of(world.requests["h"].spec.promise.expires) <= NOW + 90

    world.drop(Pod, "k")
    world.run()

    assert (world.victims, world.placed) == (["k"], {"h": "a"})


def test_the_place_of_a_terminating_pod_stays_promised_after_its_devices_are_free():
    gpu = {"gpus": 1, "queue": "q"}
    pods = {"k": LOW["k"] | {"deleting": True}, "l": LOW["l"], "h": HIGH, "last": {"priority": -1}}
    pods = {name: pod | gpu for name, pod in pods.items()}
    world = world_of(pods, {"a": 2}, nodes={"a": {"gpus": 2}}, quotas={"q": 2})
    ends_before_its_attachment(world, "k")
    world.step(20)

    world.drop(VolumeAttachment, "k")
    world.step(2)

    assert (world.victims, world.placed) == ([], {"h": "a"})


@restarts
@pytest.mark.parametrize("volume", ["m1", "other"])
def test_a_replacement_evicts_nobody_for_the_attachment_of_the_lost_member(restart, volume):
    pods = {"m0": ON_CPU | {"runs": "a"}, "m1": ON_CPU | {"runs": "a"}, "k": LOW["k"]}
    world = world_of(pods, {"a": 3}, restart, groups={"g": {"min": 2}})
    world.terminates("m1")
    world.run()
    world.drop(Pod, "m1")
    evicted = world.step(10)
    world.adds("new", gpus=0, volumes=[volume])
    evicted += world.step(200)
    assert "waiting for volumes to be detached" in world.says["new"]

    world.drop(VolumeAttachment, "m1")
    evicted += world.step(10)

    assert (evicted, world.victims, world.placed) == ([], [], {"new": "a"})
    world.assert_consistent()


@restarts
def test_a_replacement_costs_one_victim(restart):
    pods = LOW | {"m0": ON_CPU | {"runs": "a"}, "m1": ON_CPU | {"runs": "b"}}
    world = world_of(pods, {"a": 3, "b": 1}, restart, groups={"g": {"min": 2}})
    world.put(*objects({"nodes": {"b": {"taints": ["broken=yes:NoSchedule"]}}}))
    world.terminates("m1")
    world.ends("m1")
    world.adds("new", gpus=0, volumes=["m1"])
    evicted = world.step(2)
    world.terminates("k")
    world.run()
    world.drop(Pod, "k")
    evicted += world.step(20)

    world.drop(VolumeAttachment, "k")
    evicted += world.step(10)

    assert (evicted, world.victims, world.placed) == ([], ["k"], {"new": "a"})


@restarts
def test_a_gang_does_not_move_if_an_attachment_in_its_rack_is_about_to_be_free(restart):
    pods = {"m0": ON_CPU | {"runs": "a"}, "m1": ON_CPU | {"runs": "c"}, "k": LOW["k"]}
    nodes = {node: {"labels": {"rack": rack}} for node, rack in zip("abc", "xyx", strict=True)}
    nodes["c"]["taints"] = ["broken=yes:NoSchedule"]
    in_one_rack = {"groups": {"g": {"min": 2, "required": "rack"}}, "topologies": {"default": {"levels": ["rack"]}}}
    world = world_of(pods, {"a": 2, "b": 2, "c": 1}, restart, nodes=nodes, **in_one_rack)
    world.drop(Pod, "k")

    world.ends("m1")
    world.adds("new", gpus=0, volumes=["m1"])
    assert world.step(20) == []
    world.drop(VolumeAttachment, "k")

    assert (world.step(20), world.victims, world.placed) == ([], [], {"new": "a"})


def sharing_one_volume(count):
    """Each node has the volume attached, for two pods."""
    nodes, cluster = [f"n{number}" for number in range(count)], Cluster()
    pods = {f"{node}-{letter}": {"runs": node, "volumes": ["data"]} for node in nodes for letter in "ab"}
    storage = {"storageClasses": {"std": {}}, "pvcs": {"data": {"pv": "data"}}, "pvs": {"data": {"claim": "data"}}}
    for value in objects({"nodes": {node: {} for node in nodes}, "pods": pods} | storage):
        cluster.apply(value)
    for node in nodes:
        cluster.apply(read(volume_attachment("data", "csi", node) | {"metadata": {"name": node}}))
    return cluster


def test_a_shared_volume_is_unused_on_a_node_once_its_last_pod_there_has_ended():
    cluster = sharing_one_volume(3)
    for name in ("n0-a", "n1-a", "n1-b"):
        pod = cluster.pod(ObjectKey("default", name))
        cluster.apply(replace(pod, status=replace(pod.status, phase="Succeeded")))

    DetachingVolumes(cluster).set_leading(NOW, is_leading=True)

    assert list(cluster.volumes.attachments.awaited) == ["n1"]


def test_a_takeover_does_not_read_all_users_of_a_shared_volume_for_each_node():
    def calls(count):
        part = DetachingVolumes(sharing_one_volume(count))
        return calls_of(lambda: part.set_leading(NOW, is_leading=True))

    assert calls(100) <= 10 * calls(10)
