"""Services and their replicas as victims, while readiness and owners change and the scheduler restarts."""

from random import Random

import pytest
from msgspec.structs import replace

from dra_builders.gpu_worlds import NOW
from dra_cases.background_worlds import BackgroundWorld
from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.restarted_worlds import RESTARTS, RestartedWorld
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION
from dra_scheduling.model.pods import Pod, PodCondition
from dra_scheduling.victims.actions import find_victims
from dra_scheduling.victims.final_check import ForJob, eviction_refusal
from dra_scheduling.victims.harm import Harm, harm_of
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.settings import DEFAULT_EVICTION
from dra_scheduling.wire import read

REPLICA = {"gpus": 1, "queue": "q", "replicaOf": "web", "is": "preemptible", "started": 60}
WHOLE_NODE = {"gpus": 4, "queue": "p"}
restarted = pytest.mark.parametrize("restart", RESTARTS)


def scattered(replicas: str, jobs: str = "h"):
    """Return nodes with a replica for each letter, and a pod on c that cannot move."""
    pods = {f"r{number}": REPLICA | {"runs": node} for number, node in enumerate(replicas)}
    pods |= {"fixed": {"runs": "c", "gpus": 1, "queue": "q"}} | dict.fromkeys(jobs, WHOLE_NODE)
    return {"nodes": {node: {"gpus": 4} for node in {*replicas, "c"}}, "quotas": {"p": 8, "q": 4}, "pods": pods}


def set_ready(world, name, *, is_ready):
    pod = world.find(Pod, name)
    world.put(replace(pod, status=replace(pod.status, conditions=(PodCondition("Ready", str(is_ready)),))))


def owner(version, kind, labels=None, **more):
    meta = {"name": "o", "namespace": "default", "uid": kind, "labels": labels or {}}
    return {"apiVersion": version, "kind": kind, "metadata": meta, **more}


def owned(version, kind, **more):
    reference = {"apiVersion": version, "kind": kind, "name": "o", "uid": kind, "controller": True}
    return {"runs": "a", "gpus": 1, "queue": "q", "metadata": {"ownerReferences": [reference]}, **more}


@restarted
def test_the_pod_of_a_job_is_reclaimed_before_the_younger_step_of_a_workflow(restart):
    step = owned("argoproj.io/v1alpha1", "Workflow", started=60)
    said = {"nodes": {"a": {"gpus": 2}}, "quotas": {"p": 1, "q": 1}, "objects": {"o": owner("batch/v1", "Job")}}
    world = RestartedWorld(said | {"pods": {"step": step, "tune": owned("batch/v1", "Job")}}, DEFAULT_SETTINGS, restart)
    world.step()
    world.put(*objects({"pods": {"h": {"gpus": 1, "queue": "p"}}}))
    world.step(5)
    assert world.victims == ["tune"]


@restarted
def test_all_replicas_are_not_moved_at_once(restart):
    world = RestartedWorld(scattered("aa"), DEFAULT_SETTINGS, restart)
    world.step(60)
    assert world.victims == ["r0"]
    assert "and for default/r1 to move in turn" in world.says["h"]


@restarted
def test_the_second_replica_moves_as_soon_as_the_first_is_ready_again(restart):
    said = scattered("abc", "hi")
    world = RestartedWorld(said, DEFAULT_SETTINGS, restart)
    changes = (
        lambda: world.terminates("r0"),
        world.finish_evictions,
        lambda: world.put(*objects({"pods": {"new": REPLICA}})),
        lambda: (world.carry_out(world.requests["new"]), set_ready(world, "new", is_ready=False)),
        lambda: set_ready(world, "new", is_ready=True),
    )
    for change in changes:
        world.step(10)
        assert world.victims == ["r0"]
        change()
    world.run(2)
    assert world.victims == ["r0", "r1"]


def test_no_replica_moves_while_the_owner_has_yet_to_create_another():
    def victims(replicas):
        said = scattered("ac") | {"objects": {"o": owner("apps/v1", "StatefulSet", spec={"replicas": replicas})}}
        for name, node in (("r0", "a"), ("r1", "c")):
            said["pods"][name] = owned("apps/v1", "StatefulSet", runs=node) | {"is": "preemptible"}
        world = VictimWorld(objects_of(said))
        world.run()
        return world.victims

    assert (victims(2), victims(3)) == (["r0"], [])


@restarted
def test_a_move_is_withdrawn_if_the_other_replica_fails_before_the_eviction(restart):
    world = RestartedWorld(scattered("ac"), DEFAULT_SETTINGS, restart)
    world.step(5)
    assert list(world.requests) == ["h"]
    set_ready(world, "r1", is_ready=False)
    world.run()
    assert not world.requests


def test_the_final_check_refuses_a_move_out_of_turn():
    world = VictimWorld(objects_of(scattered("acc")))
    occupants, job = Occupants(world.cluster), waiting_preemptor(world.cluster, [world.find(Pod, "h")])
    eviction = ForJob(occupants, job, find_victims(occupants, job, DEFAULT_EVICTION, NOW).victims)
    assert not eviction_refusal(world.cluster, eviction, DEFAULT_EVICTION, NOW)
    set_ready(world, "r1", is_ready=False)
    assert "waiting for another replica" in eviction_refusal(world.cluster, eviction, DEFAULT_EVICTION, NOW)


def test_a_result_from_the_background_does_not_take_what_has_become_the_last_replica():
    pods = {"r": REPLICA | {"runs": "a"}, "s": REPLICA | {"runs": "b", "gpus": 0}, "e": {"runs": "a", "gpus": 1}}
    said = {"nodes": {"a": {"gpus": 2}, "b": {}}, "pods": pods | {"h": {"gpus": 1, "priority": 9}}}
    world = BackgroundWorld(said, readings=0)
    world.run()
    world.ports["deadlines"].readings = 99_999
    set_ready(world, "s", is_ready=False)
    world.finish()
    assert world.victims == ["e"]


def test_a_guest_takes_the_youngest_pod_whatever_it_is():
    guest = {"gpus": 1, "priority": 9, "metadata": {"annotations": {GUEST_ANNOTATION: "true"}}}
    pods = {"r": REPLICA | {"runs": "a"}, "t": {"runs": "a", "gpus": 1, "moves": True}, "h": guest}
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 2}}, "pods": pods}))
    world.run()
    assert world.victims == ["r"]


def test_a_change_of_one_replica_costs_the_same_in_a_larger_service():
    def calls(size):
        pods = {f"r{number}": REPLICA | {"runs": f"n{number}"} for number in range(size)}
        world = VictimWorld(objects_of({"nodes": {one["runs"]: {"gpus": 1} for one in pods.values()}, "pods": pods}))
        kept = Occupants(world.cluster)
        kept.refresh(NOW)
        set_ready(world, "r0", is_ready=False)
        return calls_of(lambda: kept.refresh(NOW))

    assert calls(50) < 1.2 * calls(5)


def test_the_cached_harm_is_right_after_random_changes_of_replicas():
    random, seen = Random(0), set()
    world = VictimWorld(objects_of({"nodes": {node: {} for node in "abc"}}))
    world.put(read(owner("apps/v1", "StatefulSet")))
    kept = Occupants(world.cluster)
    for _ in range(200):
        name = random.choice("abc")
        said = owned("apps/v1", "StatefulSet", runs=name, gpus=0)
        said["metadata"]["labels"] = {"controller-revision-hash": random.choice("112")}
        world.put(*objects({"pods": {name: said}}))
        set_ready(world, name, is_ready=random.random() < 0.6)
        if random.random() < 0.2:
            world.remove(world.find(Pod, name))
        kept.refresh(NOW)
        for one in kept.by_uid.values():
            assert one.attributes.harm is harm_of(world.cluster.jobs, one.pod, one.job)
            seen.add(one.attributes.harm)
    assert seen == {Harm.UNREADY_REPLICA, Harm.FEWER_REPLICAS, Harm.OUTAGE}


def test_the_cached_harm_follows_other_replicas_and_owners():
    pods = {"r": owned("apps/v1", "ReplicaSet"), "s": owned("apps/v1", "ReplicaSet", runs="b")}
    nodes = {node: {"gpus": 1} for node in "abc"}
    world = VictimWorld(objects_of({"nodes": nodes, "pods": pods | {"t": owned("batch/v1", "Job", runs="c")}}))
    world.put(read(owner("batch/v1", "Job")), read(owner("apps/v1", "ReplicaSet")))
    kept = Occupants(world.cluster)

    def harms():
        kept.refresh(NOW)
        return [kept.on[node][0].attributes.harm for node in "ac"]

    assert harms() == [Harm.FEWER_REPLICAS, Harm.RESTART]
    set_ready(world, "s", is_ready=False)
    world.put(read(owner("batch/v1", "Job", status={"failed": 6})))
    assert harms() == [Harm.OUTAGE, Harm.END]
    world.put(read(owner("apps/v1", "ReplicaSet", {"dra-scheduler.dev/serves": "false"})))
    assert harms() == [Harm.RESTART, Harm.END]
