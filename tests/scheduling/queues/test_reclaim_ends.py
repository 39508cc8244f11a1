"""Evictions end although every victim comes back. `DRA_QUEUE_WORLDS=2000` is the long run."""

import os
from random import Random

from dra_builders.queue_lines import line_world
from dra_cases.sampling import sample_size
from dra_cases.victim_worlds import ReplacingWorld
from dra_scheduling.model.pods import Pod

WORLDS = int(os.environ.get("DRA_QUEUE_WORLDS") or sample_size(80))


def random_line(dice: Random) -> str:
    """A full cluster with gangs and elastic jobs, departments, and quotas that may exceed it."""
    sizes = [dice.randint(2, 5) for _ in range(dice.randint(1, 3))]
    paths = dice.choice((["a", "b", "c"], ["l", "l/a", "l/b", "c"], ["l", "l/a", "l/b", "r", "r/c"]))
    queues = [f"{path} q{dice.choice('001234')} w{dice.choice('01112')} p{dice.choice('1112')}" for path in paths]
    jobs: list[str] = []
    has_cores = dice.random() < 0.5
    queues = [f"{one} c{dice.choice('0048')}" for one in queues] if has_cores else queues

    def job(size: int, count: int) -> str:
        cores = dice.randint(1, 2 * size if len(jobs) < running else 6) * has_cores
        priority = dice.choice((50, 50, 50, 60, 70))
        return f"{dice.choice('abc')}{len(jobs)}={size}x{count}m{dice.randint(1, count)}p{priority}c{cores}"

    free, running = list(sizes), 8
    for _ in range(running):
        size, places = dice.choice((1, 1, 2, 3)), []
        for node in dice.choices(range(len(free)), k=dice.choice((1, 1, 2, 3))):
            if free[node] >= size:
                free[node] -= size
                places.append(str(node))
        if places:
            jobs.append(f"{job(size, len(places))}@{','.join(places)}")
    running = len(jobs)
    jobs.extend(job(dice.randint(1, 3), dice.choice((1, 1, 2))) for _ in range(3))
    return " | ".join(
        (
            "+".join(f"{size}c{2 * size}" for size in sizes),
            "; ".join(queues),
            " ".join(jobs[:running]),
            " ".join(jobs[running:]),
        )
    )


def test_a_job_reclaims_as_soon_as_a_rival_gives_up() -> None:
    world = ReplacingWorld(line_world("6 | a; b; c | a1-6=1 | b1=3 c1=3"))
    assert world.first_answer() == "- > -"

    world.drop(Pod, "c1-0")

    assert world.first_answer() == "a4 a5 a6 > b1"


def test_an_own_pod_that_is_put_back_justifies_no_other_victim() -> None:
    world = ReplacingWorld(line_world("2+1+1 | a q2; b q2 | b1=2@0 a1=1p49@1 b2=1@2 | a2=2"))

    assert world.first_answer() == "- > -"


def test_random_worlds_come_to_rest() -> None:
    with_victims = 0
    for seed in range(WORLDS):
        world = ReplacingWorld(line_world(random_line(Random(seed))))
        world.settle()
        with_victims += bool(world.victims)

    assert with_victims > WORLDS // 2
