"""A job that needs a large node reserves its part of a NodePool's limit, which small nodes would use up for ever."""

from random import Random
from types import SimpleNamespace

import pytest
from msgspec import json

from dra_builders.shorthand import merged
from dra_cases.replays import GPU, HOUR, gpu_node, machine, node_pool, nodes, runs, table, team
from dra_cases.restarted_simulations import restart_at
from dra_cases.sampling import sample_size
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.model.crds.holds import HoldSet, HoldSetSpec

pytestmark = pytest.mark.long

BIG = "big,360,3600,8,a,3600"
STREAM = [f"small-{number},{1_800 * number},3600,1,a,3600" for number in range(8)]
TURNOVER = 1_500
"""Two launches of 3 minutes, 10 minutes of standing empty, and up to two rounds of disruption."""
AFTER_TWO_LAUNCHES = pytest.approx(180 + HOUR + 180, abs=30)


def cluster(limit=8, present=0, sizes=(1, 8), queue_limit=-1, quota=64, **spec):
    """The large job is within its quota, or smaller ones that are would pass it."""
    pool = merged(node_pool(limits={GPU: str(limit)} if limit else {}), {"spec": spec})
    types = (machine(f"g{size}", size, size) for size in sizes)
    return nodes(present, pool, team("a", quota, queue_limit), team("b", 16), *types)


@pytest.fixture(params=[(), range(500, 9_000, 500)], ids=["steady", "restarts"])
def play(request, tmp_path, monkeypatch):
    seen, advance = SimpleNamespace(says={}, amounts=set(), holds=[]), SimulatedCluster.advance

    def watching(played):
        found = advance(played)
        seen.holds = [hold for one in played.api.of(HoldSet) for hold in one.spec.holds]
        seen.amounts |= {pool.amounts[GPU] for hold in seen.holds for pool in hold.node_pools}
        for key, one in played.outcomes.items():
            seen.says.setdefault(key.name, set()).add(getattr(one, "message", ""))
        return found

    def run(rows, objects, *flags, more="team,time_limit_s"):
        (file := tmp_path / "jobs.csv").write_text(table(*rows, more=more))
        (result,) = runs(str(file), objects, *flags)
        assert not result["evictions"]
        assert not seen.holds
        seen.starts = {name: job.get("start") for name, job in result["jobs"].items()}
        return seen

    monkeypatch.setattr(SimulatedCluster, "advance", watching)
    restart_at(monkeypatch, request.param)
    return run


@pytest.mark.parametrize("queue_limit", [-1, 8])
def test_a_large_pod_starts_once_the_first_small_node_is_gone(play, queue_limit):
    seen = play([BIG, *STREAM], cluster(queue_limit=queue_limit))
    assert HOUR < seen.starts["big"] <= HOUR + TURNOVER < seen.starts["small-1"]
    assert seen.amounts == {8}


def test_the_job_and_the_pods_that_it_keeps_out_say_why(play):
    says = str(play([BIG, *STREAM[:2]], cluster()).says)
    assert "in the limits of NodePool gpus is reserved for it, and is expected to be free by" in says
    assert "NodePool gpus: room in its limits is reserved for " in says


def test_a_gang_keeps_the_freed_limit_until_its_present_node_is_free(play):
    seen = play(["first,0,7200,8,a,7200", "big,360,3600,16,a,3600", *STREAM], cluster(present=1))
    assert 2 * HOUR < seen.starts["big"] <= 2 * HOUR + TURNOVER


def test_a_gang_that_waits_for_a_busy_node_keeps_the_limit_that_is_free(play):
    rows = ["first,0,3600,8,a,3600", "big,360,3600,16,a,3600", "long,1800,20000,1,a,20000"]
    starts = play(rows, cluster(present=1)).starts
    assert HOUR < starts["big"] <= HOUR + 300 < starts["long"]


def test_the_limit_is_lent_only_to_pods_that_end_in_time(play):
    rows = ["first,0,10800,1,a,10800", BIG, "short,2100,3600,1,a,3600", "long,2100,20000,1,a,20000"]
    starts = play(rows, cluster()).starts
    assert starts["short"] < 2_400
    assert starts["big"] <= 3 * HOUR + TURNOVER < starts["long"]


def test_others_get_what_the_job_leaves_over(play):
    rows = ["first,0,3600,4,a,3600", BIG, "one,1800,9000,1,a,9000", "two,2400,9000,1,a,9000"]
    starts = play(rows, cluster(limit=9, sizes=(1, 4, 8))).starts
    assert starts["one"] < 2_100
    assert starts["big"] <= HOUR + TURNOVER < starts["two"]


def test_large_jobs_of_two_queues_do_not_keep_each_other_out(play):
    starts = play([BIG, "other,400,3600,8,b,3600", *STREAM], cluster()).starts
    assert max(starts["big"], starts["other"]) <= 2 * HOUR + TURNOVER


@pytest.mark.parametrize(
    "spec",
    [
        {"disruption": {"consolidateAfter": "Never"}},
        {"disruption": {"budgets": [{"nodes": "0"}]}},
        {"template": {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}}},
        {"limit": 7},
    ],
    ids=["never", "budget", "do-not-disrupt", "too large"],
)
def test_nothing_is_reserved_in_vain(play, spec):
    seen = play([BIG, *STREAM[:2]], cluster(**spec))
    assert seen.starts["small-1"] < 2_100
    assert not seen.amounts


@pytest.mark.parametrize("gpus", [8, 16], ids=["pod", "gang"])
@pytest.mark.parametrize(("limit", "disruption"), [(1_000, "true"), (None, "true"), (1_000, "false")])
def test_a_job_at_its_queues_limit_keeps_it_until_its_new_nodes_are_up(play, gpus, limit, disruption):
    rows = [f"big,360,3600,{gpus},a,3600", *STREAM[:3], "during-launch,3900,3600,1,a,3600"]
    seen = play(rows, cluster(limit, queue_limit=gpus), f"--disruption={disruption}")
    assert seen.starts["big"] == AFTER_TWO_LAUNCHES
    assert min(seen.starts["small-1"], seen.starts["during-launch"]) >= seen.starts["big"] + HOUR
    assert not seen.amounts


def test_a_job_that_is_not_preemptible_keeps_its_quota_for_new_nodes_after_two_hours(play):
    rows = [f"{row},100" for row in (BIG, *STREAM)]
    starts = play(rows, cluster(None, quota=8), more="team,time_limit_s,priority").starts
    assert starts["big"] == pytest.approx(starts["small-4"] + HOUR + 180, abs=30)
    assert starts["small-4"] < 2 * HOUR + 360
    assert starts["small-5"] >= starts["big"] + HOUR


def test_a_gang_as_large_as_its_quota_keeps_the_pools_limit_after_two_hours(play):
    stream = [f"small-{number},{1_800 * number},3600,1,a,3600" for number in range(16)]
    starts = play(["first,0,3600,8,a,3600", "big,360,3600,16,a,3600", *stream], cluster(present=1, quota=16)).starts
    assert starts["small-3"] < 2 * HOUR
    assert starts["big"] <= 360 + 2 * HOUR + HOUR + TURNOVER


def test_the_queues_room_outlasts_the_node_on_which_it_is_stored(play):
    objects = cluster(None, queue_limit=8, disruption={"consolidateAfter": "0s"})
    starts = play([BIG, *STREAM[:4]], objects, "--launch-time=12m", "--disruption-interval=1m").starts
    assert starts["big"] == pytest.approx(HOUR + 2 * 720, abs=30)
    assert starts["small-1"] >= starts["big"] + HOUR


def test_a_job_keeps_its_queues_limit_if_a_service_stays_on_the_only_large_node(play):
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "web", "controller": True}
    service = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "web", "ownerReferences": [owner]},
        "spec": {"nodeName": "n0", "containers": [{"name": "web", "resources": {"requests": {"cpu": "8"}}}]},
    }
    rows = [f"{BIG},12", *(f"{row},1" for row in STREAM[:4])]
    objects = [*cluster(present=1, queue_limit=8), service]
    starts = play(rows, objects, "--keep-pods", more="team,time_limit_s,cpus").starts
    assert starts["big"] == pytest.approx(HOUR + 180, abs=30)


@pytest.mark.parametrize(("limit", "disruption"), [(7, "true"), (8, "false")])
def test_a_job_that_gets_no_node_does_not_keep_its_queues_limit(play, limit, disruption):
    starts = play([BIG, *STREAM[:2]], cluster(limit, queue_limit=8), f"--disruption={disruption}").starts
    assert starts["big"] is None
    assert starts["small-1"] < 2_100


@pytest.mark.parametrize("has_queue_limit", [False, True])
@pytest.mark.parametrize("seed", range(sample_size(12)))
def test_the_wait_behind_a_random_stream_is_bounded(play, seed, has_queue_limit):
    random = Random(seed)
    limit, present = random.choice((8, 9, 12, 16)), random.randrange(2)
    sizes, is_timed = (1, *random.sample((2, 4), random.randrange(3)), 8), random.random() < 0.7
    gpus, queue_limit = 8 * (limit // 8 + present), -1
    rows = [f"big,900,600,{gpus},a,600", *["first,0,3600,8,a,3600"] * present]
    for submit in range(0, 4 * HOUR, random.choice((500, 800))):
        seconds = random.randrange(900, HOUR)
        rows.append(f"small-{submit},{submit},{seconds},{random.choice((1, 1, 2))},a,{seconds if is_timed else ''}")
    if has_queue_limit:
        queue_limit, limit = gpus + random.choice((0, 1, 4)), random.choice((limit, limit + 8, 1_000, None))
    starts = play(rows, cluster(limit, present, sizes, queue_limit)).starts
    assert None not in starts.values()
    # It is overdue after 15 minutes, and what runs by then ends within an hour.
    assert starts["big"] <= 900 + 900 + HOUR + TURNOVER


def test_holds_of_older_releases_keep_no_limit_and_no_whole_node():
    stored = '{"holds": [{"kind": "quota", "id": "a", "node": "n", "quota": {}, "reservation": {}}]}'
    (hold,) = json.decode(stored, type=HoldSetSpec).holds
    assert (hold.node_pools, hold.reservation.is_emptied) == ((), False)


def test_launches_for_pods_that_just_end_in_time_do_not_put_the_job_off(play):
    rows = [f"next-{number},{1_500 + 120 * number},2200,1,a,2200" for number in range(7)]
    starts = play([BIG, STREAM[0], *rows], cluster()).starts
    assert starts["big"] <= HOUR + TURNOVER < starts["next-0"]


def test_a_node_that_has_to_go_is_not_lent_to_a_lower_priority(play):
    rows = ["first,0,3600,1,a,3600,50", f"{BIG},50", "low,1800,20000,1,a,20000,10"]
    assert play(rows, cluster(sizes=(2, 8)), more="team,time_limit_s,priority").starts["big"] <= HOUR + TURNOVER


def test_a_free_limit_is_not_lent_to_a_lower_priority(tmp_path):
    rows = ["first,0,3600,8,a,3600,50", "big,360,3600,16,a,3600,50", "low,1800,20000,1,a,20000,10"]
    (file := tmp_path / "jobs.csv").write_text(table(*rows, more="team,time_limit_s,priority"))
    (result,) = runs(str(file), cluster(present=1))
    assert result["jobs"]["big"]["start"] <= HOUR + 300


def test_a_job_that_has_waited_for_its_pool_keeps_its_queues_limit_during_the_launch(play):
    rows = ["first,0,3600,2,a,3600", BIG, "late,1800,20000,1,a,20000"]
    assert play(rows, [*gpu_node("n", 1), *cluster(sizes=(2, 8), queue_limit=8)]).starts["big"] <= HOUR + TURNOVER
