"""In a long backlog, borrowers search for victims in turns. Free room and jobs within quota wait for no turn."""

import pytest
from msgspec.structs import replace

from dra_builders.storage_manifests import ZONE
from dra_cases.backlogs import Backlog, RandomBacklog
from dra_cases.call_counts import calls_to
from dra_cases.gpu_clusters import objects
from dra_scheduling.basics.times import time_of
from dra_scheduling.cycle import search_policy
from dra_scheduling.cycle.attempts.idle_room import least_of
from dra_scheduling.cycle.attempts.prechecks import Prechecks
from dra_scheduling.cycle.background import attempt_search
from dra_scheduling.cycle.scheduler_settings import SchedulerSettings
from dra_scheduling.cycle.search_policy import FEW_PROMISES, FEW_SETS, LONGEST_TURN, message_seconds
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.actions import SearchResult
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.search import candidates
from dra_scheduling.victims.settings import BudgetPolicy, EvictionSettings

pytestmark = pytest.mark.slow

UNLIKE = FEW_SETS + LONGEST_TURN


def crowded(**quotas: object) -> Backlog:
    """Queue a runs r0 to r7 on all eight GPUs, and queue b waits with unlike jobs of two GPUs."""
    cluster = {"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": {"a": 8, "b": 0, "c": 0} | quotas}
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1))
    for number in range(8):
        world.submit(f"r{number}", gpus=1, cpu=7, queue="a")
    world.settle()
    for number in range(UNLIKE):
        world.submit(f"w{number}", gpus=2, cpu=f"{20_000 - 100 * number}m", queue="b")
    world.settle(2 * LONGEST_TURN)
    world.turns.clear()
    world.started.clear()
    return world


def test_free_room_goes_at_once_to_the_oldest_borrower_that_fits_and_costs_one_attempt() -> None:
    world = crowded()
    world.submit("small", cpu=4, queue="a")
    world.settle()
    world.turns.clear()

    world.end("r0")
    world.end("r1")
    world.run()

    assert world.turns == list(world.placed) == ["w20"]


def put_off(world: Backlog, gpus: int, **said: object) -> None:
    for number in range(UNLIKE):
        world.submit(f"w{number}", gpus=gpus, cpu=f"{4_000 - 10 * number}m", queue="b", **said)
    world.settle(2 * LONGEST_TURN)


def test_free_cpus_go_at_once_to_a_borrower_without_devices() -> None:
    cpu = {"a": {"quota": 16_000, "limit": -1}, "b": {"quota": 0, "limit": -1, "overQuotaWeight": 1}}
    quotas = {name: {"quota": 8 * (name == "a"), "resources": {"cpu": one}} for name, one in cpu.items()}
    world = Backlog({"nodes": {"n": {"gpus": 8, "cpu": 16}}, "quotas": quotas})
    world.submit("long", gpus=8, cpu=8, queue="a")
    world.submit("short", cpu=8, queue="a")
    world.settle()
    world.submit("old", cpu=8, queue="b")
    put_off(world, 2)

    world.end("short")
    world.run()

    assert list(world.placed) == ["old"]


def test_reserved_room_that_comes_free_is_filled_at_once_although_each_call_has_one_attempt(monkeypatch) -> None:
    world = Backlog({"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": {"a": 8, "b": 0}})
    for name, gpus in (("long", 6), ("ending", 2), ("large", 8)):
        world.submit(name, gpus=gpus, cpu=1, queue="b", spec={"activeDeadlineSeconds": 86_400})
    world.settle(1_000)
    for name in ("s1", "s2"):
        world.submit(name, gpus=1, cpu=1, queue="b", spec={"activeDeadlineSeconds": 300})
    put_off(world, 4)
    assert world.cluster.reservations.terms
    decide = world.scheduler.decide
    monkeypatch.setattr(world.scheduler, "decide", lambda now, _=0: decide(now, 1))

    world.end("ending")
    world.run()

    assert list(world.placed) == ["s1", "s2"]


@pytest.mark.parametrize(("needed", "placed"), [(8, []), (6, ["w0"])])
def test_borrowers_get_what_a_reservation_leaves_over_and_cost_no_count_otherwise(needed, placed, monkeypatch) -> None:
    world = Backlog({"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": {"a": 8, "b": 0}})
    for name, gpus, seconds in (("long", 6, 86_400), ("ending", 2, 2 * 86_400), ("large", needed, 86_400)):
        world.submit(name, gpus=gpus, cpu=1, queue="b", spec={"activeDeadlineSeconds": seconds})
    world.settle(1_000)
    put_off(world, 2)
    counted, count = [], vars(Prechecks)["_counted"]
    monkeypatch.setattr(Prechecks, "_counted", lambda *given: counted.append(given) or count(*given))

    world.end("ending")
    world.run()

    assert list(world.placed) == placed
    assert len(counted) < UNLIKE / 4


def test_a_small_borrower_does_not_wait_for_an_older_one_whose_only_victim_a_budget_guards() -> None:
    pods = {f"on-{node}": {"runs": node, "gpus": 2, "cpu": 1, "queue": "b", "budget": node} for node in "xy"}
    nodes = {"x": {"gpus": 2, "cpu": 64}, "y": {"gpus": 2, "cpu": 8}}
    world = Backlog({"nodes": nodes, "quotas": {"b": 0}, "budgets": {"x": 0, "y": 0}, "pods": pods})
    for name, cpu in (("large", 32), ("small", 4)):
        world.submit(name, gpus=2, cpu=cpu, queue="b", priority=10)
    put_off(world, 1)

    world.put(*objects({"budgets": {"y": 1}}))
    world.settle(LONGEST_TURN)

    assert world.victims == ["on-y"]


def test_a_search_that_runs_out_of_steps_goes_on_only_after_minutes(monkeypatch) -> None:
    world, queues = crowded(a=0, c=8), []

    def cut_short(_occupants, preemptor, *_) -> SearchResult:
        queues.append(preemptor.job.queue)
        return SearchResult(message="no victims found within the search limit", searched={"reclaim": 1}, steps=100)

    monkeypatch.setattr(attempt_search, "find_victims", cut_short)
    world.put(*objects({"quotas": {"c": 0, "a": {"quota": 0, "weight": 0}}}))
    world.settle(LONGEST_TURN)
    before = queues.count("b")
    for number in range(4):
        world.submit(f"passing{number}", cpu="1m", queue="c")
        world.settle()
        world.end(f"passing{number}")
        world.settle(LONGEST_TURN / 2)

    assert 0 < before == queues.count("b")


def test_too_little_room_costs_no_attempt_however_long_it_lasts() -> None:
    world = crowded()

    world.end("r0")
    world.settle(5 * LONGEST_TURN)

    assert world.turns == []


def test_a_job_that_comes_to_be_within_its_quota_evicts_at_once() -> None:
    world = crowded()

    world.put(*objects({"quotas": {"a": 6, "b": 2}}))
    world.run()

    assert len(world.victims) == 2


def test_a_borrower_evicts_within_a_turn_once_it_has_the_right() -> None:
    world = crowded(a=0, c=8)
    assert len(world.victims) == 4

    world.put(*objects({"quotas": {"c": 0, "a": {"quota": 0, "weight": 0}}}))
    world.settle(LONGEST_TURN)

    assert (world.started, len(world.victims)) == (["w1"], 7)


def short_of_nodes(**of_r3: object) -> Backlog:
    """The quotas are for more nodes than are left. Queue b waits within its own, and h awaits the end of r0."""
    pods = {f"r{number}": {"gpus": 2, "cpu": 1, "runs": "n", "queue": "a", "priority": 1} for number in range(4)}
    pods["r0"] |= {"priority": 0}
    pods["r3"] |= of_r3
    quotas = {"a": 8, "b": 8, "c": 2, "d": 0}
    cluster = {"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": quotas, "budgets": {"x": 0}, "pods": pods}
    eviction = EvictionSettings(budgets=BudgetPolicy.RESPECT)
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1, eviction=eviction))
    put_off(world, 2, priority=1)
    world.submit("h", gpus=2, cpu=1, queue="a", priority=1)
    world.run(2)
    assert world.victims == ["r0"]
    terminate(world, "r0")
    world.turns.clear()
    return world


def terminate(world: Backlog, name: str) -> None:
    pod = world.find(Pod, name)
    world.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp=time_of(world.now + 30))))
    world.run(2)


def test_jobs_within_their_quota_do_not_search_for_room_that_is_promised_while_nobody_borrows() -> None:
    world = short_of_nodes()

    world.submit("passing", gpus=1, queue="c")
    (rights,) = calls_to(lambda: world.run(2), Reclaim.__init__)

    assert set(world.turns) <= {"passing", "h"}
    assert rights < FEW_SETS


def test_such_a_job_is_promised_the_room_of_another_terminating_pod_at_once() -> None:
    world = short_of_nodes()

    terminate(world, "r1")

    assert world.cluster.placements.promise_of(world.find(Pod, "w0").metadata.uid)


@pytest.mark.parametrize("queue", ["b", "d"], ids=["preempts", "reclaims"])
def test_such_a_job_evicts_at_once_when_it_has_a_victim(queue: str) -> None:
    world = short_of_nodes(queue=queue, priority=0, budget="x")

    world.put(*objects({"budgets": {"x": 1}}))
    world.run(2)

    assert world.victims == ["r0", "r3"]


@pytest.mark.parametrize("make", [crowded, short_of_nodes], ids=["put off", "within quota"])
def test_a_change_reads_no_set_of_a_line_that_it_cannot_help(make) -> None:
    def change() -> None:
        world.end(next(passing))
        world.run()

    world, passing = make(), iter(("p0", "p1"))
    for name in ("p0", "p1"):
        world.put(*objects({"pods": {name: {"cpu": 1, "runs": "n", "queue": "a", "priority": 200}}}))
    change()

    assert sum(calls_to(change, Prechecks.sizes, Prechecks.of)) < FEW_SETS


def test_a_smaller_job_that_joins_a_line_gets_the_room_that_the_others_cannot_use() -> None:
    world = crowded()
    world.end("r0")
    world.submit("filler", cpu=15, queue="a")
    world.settle()
    world.submit("late", gpus=2, cpu=1, queue="b")
    world.settle()
    assert world.started == ["filler"]

    world.end("r1")
    world.run()

    assert list(world.placed) == ["late"]


def test_the_sets_of_a_line_are_grouped_anew_when_a_device_class_changes_what_they_want() -> None:
    world = crowded()

    world.put(*objects({"classes": {"other": {}}}))

    assert calls_to(world.run, least_of) == [1]


def test_the_messages_of_a_backlog_within_quota_follow_changes_of_nodes_in_turns() -> None:
    world = short_of_nodes()

    for number in range(8):
        world.put(*objects({"nodes": {f"small{number}": {"cpu": 1}}}))
        world.run(0.1)
    assert len([name for name in world.turns if name != "h"]) < FEW_SETS

    world.run(message_seconds(UNLIKE))
    assert {said[:9] for name, said in world.says.items() if name != "h"} == {"0/9 nodes"}
    assert len([name for name in world.turns if name != "h"]) < UNLIKE + FEW_SETS


def test_a_job_of_such_a_backlog_starts_on_a_new_node_at_once() -> None:
    world = short_of_nodes()

    world.put(*objects({"nodes": {"new": {"gpus": 4, "cpu": 64}}}))
    world.run()

    assert "w0" in world.placed


@pytest.mark.parametrize(("gpus", "victims"), [(1, []), (2, ["low"])])
def test_jobs_within_their_quota_search_only_if_their_victims_could_be_enough(gpus: int, victims: list[str]) -> None:
    pods = {"low": {"gpus": gpus, "queue": "b", "budget": "x"}, "rest": {"gpus": 8 - gpus, "queue": "a"}}
    pods = {name: said | {"runs": "n", "cpu": 1} for name, said in pods.items()}
    cluster = {"nodes": {"n": {"gpus": 8, "cpu": 64}}, "quotas": {"a": 8, "b": 8}, "budgets": {"x": 0}, "pods": pods}
    eviction = EvictionSettings(budgets=BudgetPolicy.RESPECT)
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1, eviction=eviction))
    put_off(world, 2, priority=1)
    world.turns.clear()

    world.put(*objects({"budgets": {"x": 1}}))
    world.run(2)

    assert (world.victims, bool(world.turns)) == (victims, bool(victims))


def test_jobs_that_await_very_many_victims_are_not_all_tried_after_each_of_them() -> None:
    jobs = 3 * FEW_PROMISES
    running = {f"r{number}": {"gpus": 1, "runs": f"n{number}", "queue": "a"} for number in range(jobs)}
    waiting = {f"w{number}": {"gpus": 1, "queue": "b"} for number in range(jobs)}
    nodes = {f"n{number}": {"gpus": 1} for number in range(jobs)}
    world = Backlog({"nodes": nodes, "quotas": {"a": 0, "b": jobs}, "pods": running | waiting})
    world.run()
    world.run(2)
    world.turns.clear()

    for name in world.victims[:8]:
        world.end(name)
        world.run(0.1)

    assert sorted(world.turns) == sorted(world.placed)
    assert len(world.placed) == 8


@pytest.mark.parametrize("seed", range(0, 6, 2))
def test_a_search_that_skips_the_nodes_without_candidates_finds_the_same_victims(seed: int, monkeypatch) -> None:
    def played() -> tuple[list[str], list[str]]:
        world = RandomBacklog(seed, has_queues=True, has_groups=True)
        for step in range(20):
            world.settle()
            world.change(step)
        return world.started, world.victims

    started, victims = played()
    monkeypatch.setattr(candidates, "MANY_NODES", 0)

    assert victims
    assert played() == (started, victims)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("seed", range(6))
def test_after_a_turn_an_attempt_for_every_job_would_start_no_more(seed: int, monkeypatch) -> None:
    monkeypatch.setattr(search_policy, "FEW_SETS", -LONGEST_TURN)
    world = RandomBacklog(seed, has_queues=True, has_groups=seed % 2 == 0)
    world.settle()
    for step in range(15):
        world.change(step)
        heir = world.heir(world.scheduler.state)
        heir.run()
        world.run()
        assert (heir.requests, heir.victims) == (world.requests, world.victims)
        world.settle(3 * LONGEST_TURN)
        awake = world.wide_awake()
        awake.run()
        assert (awake.requests, awake.victims) == (world.requests, world.victims)


def with_users(users: int) -> Backlog:
    """The users of queue b wait with unlike jobs for a GPU that a budget guards. User 0 has the other one."""
    pods = {"guarded": {"runs": "n", "gpus": 1, "cpu": 1, "queue": "b", "budget": "x", "priority": 1}}
    pods["own"] = {"runs": "n", "gpus": 1, "cpu": 1, "queue": "b", "priority": 10, "labels": {"user": "u0"}}
    quotas = {"b": {"quota": 0, "spec": {"fairSharing": {"by": "Label", "label": "user"}}}}
    cluster = {"nodes": {"n": {"gpus": 2, "cpu": 64}}, "quotas": quotas, "budgets": {"x": 0}, "pods": pods}
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1))
    for number in range(UNLIKE):
        labels = {"user": f"u{number % users}"}
        world.submit(f"w{number}", gpus=1, cpu=f"{4_000 - 10 * number}m", queue="b", priority=10, labels=labels)
    world.settle(2 * LONGEST_TURN)
    world.turns.clear()
    return world


def test_the_users_of_a_queue_share_their_searches_and_the_first_is_of_the_user_in_turn() -> None:
    world = with_users(6)

    world.submit("small", cpu=1, queue="b")
    world.settle(LONGEST_TURN)

    assert world.turns == ["small", "w1", f"w{UNLIKE - 1}"]


@pytest.mark.parametrize("tie", ["selector", "volume", "devices"])
@pytest.mark.parametrize(("node", "victims"), [("other", []), ("own", ["low"])])
def test_a_borrower_searches_only_if_its_victims_are_on_nodes_that_it_could_use(tie, node, victims) -> None:
    nodes = {name: {"gpus": 1, "cpu": 64, "labels": {"zone": name}} for name in ("own", "other")}
    pods = {name: {"runs": name, "gpus": 1, "queue": "a"} for name in nodes if name != node}
    pods["low"] = {"runs": node, "gpus": 1, "queue": "b", "budget": "x"}
    cluster = {"nodes": nodes, "pods": pods, "quotas": {"a": 1, "b": 0}, "budgets": {"x": 0}}
    said = {"gpus": 1, "selector": {ZONE: "own"}} if tie == "selector" else {"gpus": 1, "volumes": ["data"]}
    if tie == "volume":
        volume = {"claim": "data", "at": {"zone": "own"}, "spec": {"claimRef": {"uid": "uid-data"}}}
        cluster |= {"storageClasses": {"std": {}}, "pvcs": {"data": {"pv": "v"}}, "pvs": {"v": volume}}
    elif tie == "devices":
        devices = {name: [{"name": "g0", "is": {"model": name}}] for name in nodes}
        cluster["slices"] = [{"name": name, "pool": name, "node": name, "devices": devices[name]} for name in nodes]
        cluster["nodes"] = {name: {"cpu": 64} for name in nodes}
        said = {
            "wants": {"requests": [{"name": "r", "class": "a", "where": ['device.attributes["a"].model == "own"']}]}
        }
    world = Backlog(cluster, SchedulerSettings(reservation_seconds=-1, eviction=EvictionSettings(consolidation=False)))
    for number in range(2 * FEW_SETS):
        world.submit(f"w{number}", cpu=f"{4_000 - number}m", queue="b", priority=10, **said)
    world.settle(LONGEST_TURN)
    world.turns.clear()

    world.put(*objects({"budgets": {"x": 1}}))
    world.settle(LONGEST_TURN)

    assert (world.victims, bool(world.turns)) == (victims, bool(victims))


@pytest.mark.parametrize("broken", ["_ask", "_only_leaving", "of"])
def test_a_defect_in_a_precheck_is_reported_and_costs_no_job_its_start(broken: str, monkeypatch) -> None:
    world, defects = short_of_nodes(), []
    monkeypatch.setattr(world, "failed", lambda _phase, error, _pods: defects.append(type(error)))
    monkeypatch.setattr(Prechecks, broken, lambda *_, **__: 1 / 0)

    world.put(*objects({"classes": {"other": {}}}))
    world.end("r1")
    world.run(2)

    assert set(defects) == {ZeroDivisionError}
    assert "w0" in world.placed
