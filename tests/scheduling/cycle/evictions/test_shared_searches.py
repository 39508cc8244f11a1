"""Equal jobs share a search that finds no victims, and jobs whose searches can differ do not."""

import pytest

from dra_builders.gpu_worlds import NOW
from dra_builders.timed_worlds import HOUR, maintenance, timed
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.search_policy import STEPS_PER_SECOND, SearchBackoffs
from dra_scheduling.model.metadata.gpu_idle import IdleSpell, with_idle_spell
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.actions import FIRST_ATTEMPT, SearchResult, find_victims
from dra_scheduling.victims.preemptor import waiting_preemptor

WHOLE_NODE = {"gpus": 8, "queue": "p"}


def fragmented(waiting, started=HOUR, node=None):
    """Return two nodes of 8 GPUs: one with a pod that cannot move, one with a pod that can."""
    pods = {
        "bare": {"runs": "a", "gpus": 2, "queue": "q"},
        "small": {"runs": "b", "gpus": 2, "queue": "q", "moves": True, "started": started},
    }
    nodes = {"a": {"gpus": 8}, "b": {"gpus": 8, **(node or {})}}
    return VictimWorld(objects_of(timed({"nodes": nodes, "quotas": {"p": 8, "q": 8}, "pods": pods | waiting})))


def in_order(*hours):
    return {f"w{n}": WHOLE_NODE | {"hours": one, "waited": 1 - n / 60} for n, one in enumerate(hours)}


def preemptors(world):
    world.run()
    cluster = world.scheduler.cluster
    return [waiting_preemptor(cluster, [pod]) for pod in sorted(cluster.pending(), key=lambda pod: pod.key)]


def test_a_pod_moves_at_once_for_a_long_job_behind_a_brief_one():
    world = fragmented(in_order(0.1, 5))

    world.run(5)

    assert (world.victims, list(world.requests)) == (["small"], ["w1"])


@pytest.mark.parametrize("hours", [(2, 3, 4, 5), (0.4, 0.3, 0.2, 0.1)], ids=["long", "ever shorter"])
def test_jobs_that_gain_no_more_than_the_first_share_its_search(hours):
    world = fragmented(in_order(*hours), started=100 * HOUR)

    assert calls_to(world.run, find_victims) == [1]


def test_the_back_off_of_a_job_holds_only_for_those_that_gain_no_more():
    first, shorter, longer = preemptors(fragmented(in_order(0.2, 0.1, 0.3), started=100 * HOUR))
    backoffs = SearchBackoffs({})

    backoffs.back_off(first, FIRST_ATTEMPT, SearchResult(steps=10 * STEPS_PER_SECOND), NOW)

    assert backoffs.last_result(shorter, NOW) is not None
    assert backoffs.last_result(longer, NOW) is None


def test_long_run_times_differ_while_a_maintenance_is_announced():
    one, other = preemptors(fragmented(in_order(3, 4), started=100 * HOUR, node=maintenance(9, 10)))

    assert one.classes == other.classes
    assert one.signature != other.signature


def test_a_pod_that_works_for_an_idle_one_does_not_answer_for_a_stranger():
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "driver", "uid": "driver"}
    pods = {
        "driver": {"runs": "a", "gpus": 8, "queue": "q", "started": 9 * HOUR},
        "helper": WHOLE_NODE | {"metadata": {"ownerReferences": [owner]}, "waited": 1},
        "stranger": WHOLE_NODE,
    }
    quotas = {"p": 0, "q": {"quota": 8, "spec": {"maxIdleTime": "2h"}}}
    world = VictimWorld(objects_of(timed({"nodes": {"a": {"gpus": 8}}, "quotas": quotas, "pods": pods})))
    world.put(with_idle_spell(world.find(Pod, "driver"), IdleSpell(NOW - 3 * HOUR, NOW)))

    world.run()

    assert (world.victims, list(world.requests)) == (["driver"], ["stranger"])
