"""What becomes of jobs over time. The expected figures are worked out by hand."""

import random
from itertools import count

import pytest
from msgspec.structs import replace

from dra_cases.replays import HOUR, gpu_class, gpu_node, machine, node_pool, nodes, objects_of, runs, table, team
from dra_cases.sampling import sample_size
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.simulation.job_tables.rows import JobRow
from dra_cli.simulation.provider import Provider
from dra_loop.replays import play
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.settings import EvictionSettings

pytestmark = pytest.mark.slow

GRACE = 30


@pytest.fixture
def replay(write):
    return lambda jobs, objects, *flags: runs(write("jobs.csv", jobs), objects, *flags)[0]


def times(run):
    return {name: (job["start"], job["end"]) for name, job in run["jobs"].items()}


def test_a_job_waits_for_the_gpus_of_an_earlier_one(replay):
    run = replay(table("a,100,3600,6", "b,700,3600,4", "c,1000,600,0"), nodes(1))

    assert times(run) == {"a": (0, 3600), "b": (3600, 7200), "c": (900, 1500)}
    assert run["waits"]["all"] == {
        "jobs": 3,
        "meanSeconds": 1000,
        "p50Seconds": 0,
        "p99Seconds": 3000,
        "maxSeconds": 3000,
    }
    assert list(run["waits"]["bySize"]) == ["no GPU", "1 to 4", "5 to 8"]
    assert run["use"] == {"overall": 10 / 16, "whileWaiting": 6 / 8}
    assert run["gpuHours"]["stranded"] == pytest.approx(2 * 3000 / HOUR, abs=1e-4)
    assert sum(one["allocated"] for one in run["timeline"]) / len(run["timeline"]) == pytest.approx(5)


def test_gpus_are_stranded_where_the_cpus_are_used_up(replay):
    run = replay(table("a,0,3600,1,16", "b,0,60,1,1", more="cpus"), nodes(1))

    assert run["gpuHours"]["stranded"] == 7


def test_gpus_that_wait_for_the_rest_of_a_gang_are_not_stranded(replay):
    run = replay(table("a,0,3600,8", "gang,0,60,16"), nodes(2))

    assert (times(run)["gang"], run["gpuHours"]["stranded"]) == ((3600, 3660), 0)


@pytest.mark.parametrize(
    ("row", "flags", "start"),
    [("b,1,60,12,", (), 1), ("b,1,60,12,2", (), 3600), ("b,1,60,12,", ("--gpus-per-pod", "6"), 3600)],
)
def test_a_large_job_has_pods_of_a_whole_node_unless_it_names_its_nodes(replay, row, flags, start):
    assert times(replay(table("a,0,3600,4,", row, more="nodes"), nodes(2), *flags))["b"][0] == start


def test_a_time_limit_ends_a_job(replay):
    job = replay(table("a,0,7200,1,1h", more="time_limit"), nodes(1))["jobs"]["a"]

    assert (job["end"], job["timedOut"]) == (3600, True)


@pytest.mark.parametrize(("flags", "start"), [((), 2000), (("--no-time-limits",), 7260)])
def test_the_scheduler_lends_reserved_room_by_the_time_limits(replay, flags, start):
    jobs = table("a,0,7200,4,2h", "big,1,60,8,1h", "short,2000,600,1,10m", more="time_limit")

    assert times(replay(jobs, nodes(1), *flags))["short"][0] == start


@pytest.mark.parametrize(("checkpoint", "lost"), [("1h", 1800), ("never", 5400), ("20m", 600)])
def test_an_evicted_gang_goes_on_from_its_last_checkpoint(replay, checkpoint, lost):
    jobs = table("low,0,7200,16,0", "high,5400,1000,8,50", more="priority")

    run = replay(jobs, nodes(2), "--checkpoint", checkpoint)

    back = 5400 + GRACE + 1000
    assert times(run) == {"low": (0, back + 1800 + lost), "high": (5400 + GRACE, back)}
    assert run["jobs"]["low"]["waitSeconds"] == GRACE + 1000
    (eviction,) = run["evictions"]
    assert (eviction["job"], eviction["for"], eviction["reason"], eviction["inVain"]) == (0, 1, "Preempt", False)
    assert (eviction["lostGPUHours"], eviction["interruptedGPUHours"]) == pytest.approx(
        (16 * lost / HOUR, 24), abs=1e-3
    )


@pytest.mark.parametrize(("third", "wasted"), [(1300, [True, False]), (2000, [False, False])])
def test_an_eviction_is_wasted_if_its_winner_is_evicted_at_once(replay, third, wasted):
    jobs = table("a,0,9000,8,0", "b,1000,3000,8,10", f"c,{third},60,8,20", more="priority")

    assert [one["inVain"] for one in replay(jobs, nodes(1))["evictions"]] == wasted


@pytest.mark.parametrize(("flags", "victim"), [((), 1), (("--annotate-checkpoints",), 0)])
def test_jobs_tell_the_scheduler_of_their_checkpoints_if_asked_to(replay, flags, victim):
    jobs = table("old,0,9000,8,0", "young,1800,9000,8,0", "high,3700,60,8,50", more="priority")

    assert [one["job"] for one in replay(jobs, nodes(2), *flags)["evictions"]] == [victim]


def test_a_queue_reclaims_its_quota(replay):
    jobs = table("b1,0,7200,8,b", "b2,60,7200,8,B", "a1,600,60,8,a", more="queue")

    run = replay(jobs, nodes(2, team("a", 8), team("b", 8)))

    assert [(one["job"], one["reason"]) for one in run["evictions"]] == [(1, "Reclaim")]
    assert {name: one["maxSeconds"] for name, one in run["waits"]["byQueue"].items()} == {"a": GRACE, "b": GRACE + 60}


def test_a_job_yields_once_it_has_outrun_the_maximum_of_its_queue(replay):
    queue = team("a", 8)
    queue["spec"]["maxRunTime"] = "1h"

    run = replay(table("long,0,20000,8,a", "next,600,9000,8,a", more="queue"), nodes(1, queue))

    assert [(one["job"], one["reason"]) for one in run["evictions"]] == [(0, "Overrun")]


def test_with_a_queue_usage_the_queue_that_had_less_goes_first(replay):
    usage = {
        "apiVersion": "dra-scheduler.dev/v1alpha1",
        "kind": "QueueUsage",
        "metadata": {"name": "default"},
        "spec": {},
    }
    jobs = table("a1,0,36000,8,a", "a2,1,600,8,a", "b1,2,600,8,b", more="queue")
    cluster, flags = nodes(1, team("a", 0), team("b", 0)), ("--no-evict", "--reservation-seconds", "off")

    assert [times(replay(jobs, one, *flags))["b1"][0] for one in (cluster, [*cluster, usage])] == [36600, 36000]


def test_with_fair_sharing_the_user_who_had_less_goes_first(replay):
    jobs = table("a1,0,3600,8,a,ann", "a2,1,600,8,a,ann", "b1,2,600,8,a,bob", more="queue,user")
    plain = team("a", 8)
    fair = plain | {"spec": plain["spec"] | {"fairSharing": {"by": "Namespace"}}}

    assert [times(replay(jobs, nodes(1, one)))["b1"][0] for one in (plain, fair)] == [4200, 3600]


def test_jobs_that_can_never_start_are_reported_and_change_no_figure(replay):
    cluster, possible = nodes(2, team("a", 8), team("b", 4, limit=4)), ("ok,0,3600,4,a", "late,86400,3600,4,a")

    run = replay(table(*possible, "huge,5,60,64,a", "over,6,60,8,b", more="queue"), cluster)

    without = replay(table(*possible, more="queue"), cluster)
    assert [run[key] for key in ("use", "gpuHours", "seconds")] == [
        without[key] for key in ("use", "gpuHours", "seconds")
    ]
    assert (run["unfinished"], times(run)["huge"]) == (2, (None, None))
    assert "PodGroup huge does not fit" in run["jobs"]["huge"]["reason"]
    assert "limit" in run["jobs"]["over"]["reason"]


@pytest.mark.parametrize(
    "cluster",
    [
        gpu_node("n", driver="nvidia.com/gpu"),
        [gpu_class(extendedResourceName="nvidia.com/gpu"), *gpu_node("n", 4), *gpu_node("m", 4, "nvidia.com/gpu")],
        [gpu_class("tpu.example.com"), *gpu_node("n", driver="tpu.example.com")],
        [gpu_class("dra.net"), *gpu_node("m", driver="dra.net"), *nodes(1)],
        [gpu_class(), *gpu_node("n", taints=[{"key": "nvidia.com/gpu", "effect": "NoSchedule"}])],
        [*nodes(1), *gpu_node("m", 0, taints=[{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}])],
    ],
    ids=["plugin", "mixed", "only class", "beside NICs", "tainted", "beside a lost node"],
)
def test_jobs_find_the_gpus_of_the_cluster(replay, cluster):
    run = replay(table("a,0,60,8", "b,0,60,8"), cluster)

    assert (times(run), run["use"]["overall"]) == ({"a": (0, 60), "b": (60, 120)}, 1)


def test_nodes_are_launched_paid_for_and_removed(replay):
    cluster = [gpu_class(), machine("large", 8, 36), node_pool()]

    run = replay(table("a,0,3600,16", "b,36000,3600,8"), cluster, "--disruption-interval", "10s", "--launch-time", "5m")

    assert [job["waitSeconds"] for job in run["jobs"].values()] == pytest.approx([300, 300], abs=3)
    assert [run["nodes"][key] for key in ("first", "most", "launched", "removed")] == [0, 2, 3, 2]
    assert run["nodes"]["cost"] == pytest.approx(36 * (2 * (300 + 3600 + 600) + 300 + 3600) / HOUR, rel=0.01)


def impatient_pool(expiry, grace):
    pool = node_pool(expiry=expiry)
    pool["spec"]["template"]["spec"]["terminationGracePeriod"] = grace
    return pool


def test_an_expired_node_waits_for_its_job_and_the_next_job_gets_a_new_one(replay):
    cluster = [gpu_class(), machine("large", 8, 36), node_pool(expiry="30m")]

    run = replay(table("a,0,3600,4", "b,2400,600,4"), cluster)

    assert (run["evictions"], run["finished"], run["nodes"]["launched"]) == ([], 2, 2)


def test_a_job_returns_on_a_new_node_when_its_own_has_waited_long_enough(replay):
    run = replay(table("a,0,12600,8"), [gpu_class(), machine("large", 8, 36), impatient_pool("120m", "30m")])

    assert [(one["reason"], one["for"]) for one in run["evictions"]] == [("NodeRemoval", None)]
    assert (run["finished"], run["nodes"]["launched"], run["nodes"]["removed"]) == (1, 2, 1)


def test_an_underutilized_node_is_replaced_by_a_cheaper_one(replay):
    cluster = [gpu_class(), machine("large", 8, 36), machine("small", 1, 6), node_pool("WhenEmptyOrUnderutilized")]

    run = replay(table("short,0,600,7,1h", "long,0,36000,1,11h", more="time_limit"), cluster)

    assert [one["job"] for one in run["evictions"]] == [1]
    assert (run["timeline"][-1]["present"], run["finished"]) == (1, 2)


def test_a_job_that_never_reaches_a_checkpoint_is_given_up(replay):
    cluster = [gpu_class(), machine("large", 1, 1), impatient_pool("1m", "1m")]

    job = replay(table("a,0,9000,1"), cluster, "--launch-time", "1s")["jobs"]["a"]

    assert (job["end"], job["evictions"]) == (None, 100)


@pytest.mark.parametrize("small_gpus", [1, 8])
def test_a_gang_that_needs_busy_nodes_and_a_new_one_does_not_starve(replay, small_gpus):
    cluster = [*nodes(2), machine("large", 8, 36), node_pool(limits={"nodes": "1"})]
    stream = (f"s{number},{1800 * number},3600,{small_gpus},1h" for number in range(12))

    run = replay(table(*stream, "gang,60,600,24,1h", more="time_limit"), cluster, "--launch-time", "5m")

    assert times(run)["gang"][0] < 2 * HOUR


def test_a_pool_at_its_limit_launches_no_more(replay):
    cluster = [gpu_class(), machine("large", 8, 36), node_pool(limits={"cpu": "16"})]

    run = replay(table("a,0,3600,8", "b,0,3600,8", "gang,0,60,16"), cluster)

    assert (run["finished"], run["nodes"]["most"], run["jobs"]["gang"]["start"]) == (2, 1, None)


@pytest.mark.parametrize("seed", range(sample_size(3)))
def test_all_gpu_time_is_accounted_for_and_nothing_is_left_behind(seed):
    chance = random.Random(seed)
    rows = [
        JobRow(
            name=str(number),
            submit=chance.randrange(12 * HOUR),
            duration=chance.randrange(2 * HOUR),
            gpus=chance.choice([0, 1, 1, 2, 8, 12]),
            queue=chance.choice("ab"),
            priority=chance.choice([0, 0, 10]),
        )
        for number in range(24)
    ]
    victim = JobRow(name="victim", submit=-2_000, duration=HOUR, gpus=12, queue="b")
    rows += [victim, replace(victim, name="winner", submit=-1_000, gpus=8, queue="a")]
    objects, options = objects_of(nodes(2, team("a", 8), team("b", 8))), ReplayOptions(checkpoint_seconds=900)
    settings = SchedulerSettings(eviction=EvictionSettings(consolidation=False))
    replay = JobReplay(rows, objects, settings, options)

    result = replay.run()

    assert result.evictions
    assert not result.unfinished
    terminating = GRACE * sum(one.gpus for one in result.evictions)
    assert result.gpus.allocated == pytest.approx(result.work + result.lost + terminating, rel=1e-3)
    for index, job in enumerate(result.jobs):
        again = sum(one.lost / one.gpus for one in result.evictions if one.job == index and one.gpus)
        assert not job.gpus or job.end - job.submit == pytest.approx(job.wait + job.row.duration + again)
    left = {kind.__name__ for kind, _ in replay.api.objects} - {type(one).__name__ for one in objects}
    assert left <= {"ResourceClaimTemplate", "EvictionRecord"}
    assert replace(play(rows, objects, settings, options), loop=result.loop) == result


def test_a_watcher_sees_who_waits_at_each_moment():
    rows, seen = [JobRow(name=name, submit=0, duration=60, gpus=8) for name in "ab"], {}

    play(
        rows, objects_of(nodes(1)), watch=lambda replay: seen.update({replay.time - replay.start: [*replay.waiting()]})
    )

    assert (seen[0], seen[60], seen[120]) == ([1], [], [])


@pytest.mark.parametrize(("bad_nodes", "finished"), [(1, 1), (100, 0)])
def test_a_node_that_refuses_its_pod_is_replaced_only_once(replay, monkeypatch, bad_nodes, finished):
    arrivals, launches = Provider.arrivals, count()

    def without_devices(provider, claim):
        is_bad = next(launches) < bad_nodes
        return tuple(value for value in arrivals(provider, claim) if not (is_bad and isinstance(value, ResourceSlice)))

    monkeypatch.setattr(Provider, "arrivals", without_devices)

    run = replay(table("a,0,600,8"), [gpu_class(), machine("large", 8, 36), node_pool()])

    assert (run["finished"], run["nodes"]["launched"]) == (finished, 2)
