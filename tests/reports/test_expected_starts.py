"""Places in line and expected starts, against cases and against what the loop then does."""

import random
from math import inf
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_bench.weeks import Week, objects_of
from dra_builders.gpu_worlds import NOW
from dra_builders.shorthand import Json
from dra_builders.timed_worlds import HOUR, timed
from dra_cases.backlogs import Backlog
from dra_cases.case_files import load_yaml
from dra_cases.gpu_clusters import cluster_of
from dra_cases.gpu_clusters import objects_of as gpu_objects
from dra_cases.victim_worlds import VictimWorld
from dra_cli.simulation.job_replay.player import JobReplay
from dra_cli.simulation.job_tables.rows import JobRow
from dra_loop.replays import play
from dra_reports.status.queue_positions import find_positions, is_outdated
from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.cycle.events import LeadershipChanged, ObjectChanged
from dra_scheduling.cycle.scheduler import Scheduler
from dra_scheduling.fit.pod_class import FEW_CLASSES, FEW_NODES
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.crds.podgroups import QueuePosition
from dra_scheduling.settings.table import DEFAULT_RESERVATION_SECONDS
from dra_scheduling.victims.borrowers import inform_reservations

CASES = load_yaml(Path(__file__).with_name("expected_starts.yaml").read_text())


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_each_job_is_shown_its_start(case: Json) -> None:
    cluster = cluster_of(timed(case))
    cluster.reservations.may_evict = case.get("evicts", False)
    inform_reservations(cluster)

    line = find_positions(cluster, NOW, case.get("reserve_after", DEFAULT_RESERVATION_SECONDS))

    times = {key.name: seconds_of(one.expected_start) for key, one in line.places.items()}
    assert {name: (time - NOW) / HOUR if time else None for name, time in times.items()} == case["starts"]
    assert "quotas" in case or [one.position for one in line.places.values()] == list(range(1, len(times) + 1))
    assert "quotas" in case or list(times) == list(case["starts"])
    assert find_positions(cluster, NOW, case.get("reserve_after", DEFAULT_RESERVATION_SECONDS)).places == line.places


def test_a_long_queue_has_times_at_its_front_and_positions_throughout() -> None:
    pods = {"run": {"gpus": 1, "runs": "n", "hours": 1}, "p": {"gpus": 1, "hours": 1, "count": 300}}
    cluster = cluster_of(timed({"nodes": {"n": {"gpus": 1}}, "pods": pods}))

    line = find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS, steps=3_000)

    starts = [one.expected_start for one in line.places.values()]
    told = starts.index("")
    assert line.forecast.is_cut
    assert 10 < told < 100
    assert starts == [time_of(NOW + HOUR * number) for number in range(1, told + 1)] + [""] * (300 - told)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_forecast_until_a_pod_gives_its_job_the_same_start(case: Json) -> None:
    cluster = cluster_of(timed(case))
    whole = find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS)

    for key, job in whole.jobs.items():
        part = find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS, until=job.pods[0].key)
        assert part.places.get(key) == whole.places.get(key)


def test_a_forecast_until_a_pod_leaves_later_starts_out() -> None:
    pods = {"run": {"gpus": 1, "runs": "n", "hours": 1}, "p": {"gpus": 1, "hours": 1, "count": 30}}
    cluster = cluster_of(timed({"nodes": {"n": {"gpus": 1}}, "pods": pods}))
    _, second, *_ = find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS).jobs.values()

    found = find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS, until=second.pods[0].key).forecast

    assert (len(found.starts), found.is_cut) == (2, True)


def decided(world: Json, *minutes: float) -> Scheduler:
    loop = Scheduler()
    for value in gpu_objects(timed(world)):
        loop.observe(ObjectChanged(value), NOW)
    loop.observe(LeadershipChanged(is_leading=True), NOW)
    for now in (NOW + 60 * one for one in minutes):
        while not loop.decide(now).is_empty:
            pass
    return loop


def test_a_job_with_a_reservation_is_shown_its_nodes_and_their_time() -> None:
    loop = decided(CASES["a gang reserves, and only a short job passes it"], 0, 20)

    places = find_positions(loop.cluster, NOW + 1200, DEFAULT_RESERVATION_SECONDS).places

    assert list(places.values()) == [
        QueuePosition(1, time_of(NOW + 4 * HOUR), ("n-00", "n-01")),
        QueuePosition(2, time_of(NOW + 5 * HOUR)),
        QueuePosition(3, time_of(NOW + HOUR)),
    ]


def test_a_job_with_victims_starts_after_their_grace_period() -> None:
    pods = {
        "run": {"gpus": 1, "runs": "n", "hours": 9, "grace": 120},
        "urgent": {"gpus": 1, "priority": 10, "hours": 1},
        "next": {"gpus": 1},
    }
    loop = decided({"nodes": {"n": {"gpus": 1}}, "pods": pods}, 0)

    places = find_positions(loop.cluster, NOW, DEFAULT_RESERVATION_SECONDS).places

    assert [seconds_of(one.expected_start) - NOW for one in places.values()] == [120, 120 + HOUR]


def played_starts(world: Json, asked_after: float) -> tuple[dict[str, float], dict[str, float]]:
    """Return by pod the hours until its start: as forecast after some seconds, and as the loop then starts it."""
    loop, started = VictimWorld(gpu_objects(timed(world))), dict[str, float]()
    ends = {name: NOW + HOUR * said["hours"] for name, said in world["pods"].items() if "runs" in said}
    told, asked_at = None, NOW + asked_after
    while ends or loop.placed:
        loop.run()
        for name in list(loop.placed):
            loop.carry_out(loop.requests[name])
            started[name] = round((loop.now - NOW) / HOUR, 1)
            ends[name] = loop.now + HOUR * world["pods"][name.partition("-")[0]]["hours"]
        if told is None and loop.now >= asked_at:
            starts = find_positions(loop.cluster, loop.now, DEFAULT_RESERVATION_SECONDS).forecast.starts
            told = started | {key.name: round((time - NOW) / HOUR, 1) for key, time in starts.items()}
        if over := [name for name, end in ends.items() if end <= loop.now]:
            loop.ends(*over)
            ends = {name: end for name, end in ends.items() if name not in over}
            loop.now += 2
            loop.run()
        else:
            due = inf if (due := loop.scheduler.next_time()) is None else due
            loop.now = max(loop.now, min(due, *ends.values(), asked_at if told is None else inf))
    return told, started


@pytest.mark.parametrize("asked_after", [0, 2 * DEFAULT_RESERVATION_SECONDS], ids=["early", "once it has reserved"])
@pytest.mark.parametrize("name", [name for name, case in CASES.items() if case.get("is_played")])
def test_jobs_at_a_limit_start_as_forecast(name: str, asked_after: float) -> None:
    told, started = played_starts(CASES[name], asked_after)

    assert told == started


def burst(seed: int, teams: tuple[str, ...] = ("",)) -> Week:
    """Return jobs that arrive within a minute and run exactly as long as their limits."""
    chance = random.Random(seed)
    lengths = chance.sample(range(300, 1500, 7), 16)
    rows = (
        JobRow(
            name=f"job-{number}",
            submit=2.0 * number,
            duration=seconds,
            time_limit=seconds,
            gpus=chance.choice((1, 2, 4, 4, 8, 8, 16, 24)),
            queue=chance.choice(teams),
        )
        for number, seconds in enumerate(lengths)
    )
    return Week(tuple(rows), nodes=4)


def test_with_exact_run_times_and_no_arrivals_jobs_start_as_forecast() -> None:
    errors: list[float] = []
    for seed in range(4):
        week, told = burst(seed), {}

        def watch(replay: JobReplay, told: dict[int, float] = told) -> None:
            if not told and replay.time >= replay.start + 30:
                places = find_positions(replay.cluster, replay.time, DEFAULT_RESERVATION_SECONDS).places
                starts = {index: places[JobKey(*group.key)].expected_start for index, group in replay.waiting().items()}
                told |= {index: seconds_of(start) - replay.start for index, start in starts.items()}

        jobs = play(week.rows, objects_of(week), watch=watch).jobs
        errors += [abs(jobs[index].start - start) for index, start in told.items()]

    assert len(errors) > 30
    assert sum(error <= 60 for error in errors) >= 0.9 * len(errors)


@pytest.mark.parametrize("teams", [("",), ("a", "b")])
def test_forecasts_change_nothing_that_the_loop_decides_or_remembers(teams: tuple[str, ...]) -> None:
    week = burst(7, teams)

    def states(*, forecasts: bool) -> list[object]:
        seen: list[object] = []

        def watch(replay: JobReplay) -> None:
            if forecasts and len(seen) % 4 == 0:
                find_positions(replay.cluster, replay.time, DEFAULT_RESERVATION_SECONDS)
            # A trial may change the order in which these are listed.
            state = replay.scheduler.state
            seen.append(replace(state, promises=sorted(state.promises, key=lambda one: one.assignment.pod.key)))

        result = play(week.rows, objects_of(week), watch=watch)
        return [*seen, result.jobs, result.loop.steps]

    assert states(forecasts=True) == states(forecasts=False)


def test_a_forecast_leaves_the_loop_its_run_of_equal_pods() -> None:
    cluster = decided(CASES["a gang reserves, and only a short job passes it"], 0).cluster
    runs = cluster.runs

    assert find_positions(cluster, NOW, DEFAULT_RESERVATION_SECONDS).forecast.starts
    assert cluster.runs is runs


def test_a_forecast_changes_no_placement_where_nodes_are_ranked_by_kinds() -> None:
    def places(*, forecasts: bool) -> list[str]:
        world = Backlog({"nodes": {"n": {"count": FEW_NODES + 2, "gpus": 2, "cpu": 16}}})
        world.submit("huge", gpus=3, spec={"activeDeadlineSeconds": HOUR})
        found: list[str] = []
        for turn in range(5):
            names = {cpu: f"p{turn}x{cpu}" for cpu in range(1, FEW_CLASSES + 3)}
            for cpu, name in names.items():
                world.submit(name, gpus=1, cpu=cpu, spec={"activeDeadlineSeconds": HOUR})
            world.settle()
            found += [one.spec.node_name for one in world.pods]
            for name in names.values():
                world.end(name)
            if forecasts and turn == 3:
                find_positions(world.scheduler.cluster, world.now, DEFAULT_RESERVATION_SECONDS)
        return found

    assert places(forecasts=True) == places(forecasts=False)


def test_a_job_that_moves_up_a_long_queue_is_shown_few_positions() -> None:
    told = [QueuePosition(1000)]
    for position in range(999, 0, -1):
        if is_outdated(told[-1], QueuePosition(position), NOW):
            told.append(QueuePosition(position))

    assert len(told) < 32
    assert [one.position for one in told[-4:]] == [4, 3, 2, 1]


@pytest.mark.parametrize(
    ("told", "expected", "is_written"),
    [(600, 660, False), (600, 750, True), (600, 450, True), (2, 6, False), (-4, 2, True), (600, None, True)],
)
def test_a_time_is_shown_again_once_it_has_moved_enough(told: int, expected: int | None, *, is_written: bool) -> None:
    before = QueuePosition(3, time_of(NOW + 60 * told))
    place = replace(before, expected_start="" if expected is None else time_of(NOW + 60 * expected))

    assert is_outdated(before, place, NOW) is is_written
