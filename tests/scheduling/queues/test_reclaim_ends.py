"""Evictions end although every victim comes back. `DRA_QUEUE_WORLDS=2000` is the long run."""

import os
from random import Random

import pytest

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


DEPARTMENTS = {
    "both hold its node": ("4+2 | d q4; d/a q4; d/b; e q0 | b1=2@0 e1=2@0 e2=1@1 | a1=4", "b1 e1 > a1"),
    "the other keeps its quota": ("4+3+3 | d q4; d/a q4; d/b; e q3 | b1=2@0 e1=2@0 e2=3@1 b2=3@2 | a1=4", "b1 e1 > a1"),
    "three levels": ("4+3 | t q4; t/d q4; d/a q4; d/b; t/c; e | b1=1@0 c1=1@0 e1=2@0 c2=3@1 | a1=4", "b1 c1 e1 > a1"),
    "the sibling is elsewhere": ("4+2+2 | d q4; d/a q4; d/b; e | e1=4@0 b1=2@1 b2=2@2 | a1=4", "e1 > a1"),
    "the sibling alone will do": ("4+4 | d q4; d/a q3; d/b; e | b1=4@0 e1=4@1 | a1=3", "b1 > a1"),
    "it would lose its quota": ("4+4 | d q4; d/a q3; d/b q1; e | b1=4@0 e1=4@1 | a1=3", "e1 > a1"),
    "the other is within its quota": ("4+1+1 | d q4; d/a q4; d/b; e q2 | b1=2@0 e1=2@0 | a1=4", "- > -"),
    "its queue is": ("4+1+1 | d q4; d/a q4; d/b; r q2; r/e q2; r/f | b1=2@0 e1=2@0 f1=1@1 | a1=4", "- > -"),
    "the sibling is": ("4+1+1+1+1 | d q6; d/a q4; d/b q2; e | b1=2@0 e1=2@0 | a1=4", "- > -"),
    "the department does not cover it": ("4+1+1 | d q3; d/a q4; d/b; e | b1=2@0 e1=2@0 b2=1@1 | a1=4", "- > -"),
}


@pytest.mark.parametrize(("line", "answer"), DEPARTMENTS.values(), ids=DEPARTMENTS)
def test_what_a_sibling_borrows_keeps_no_job_from_its_quota(line: str, answer: str) -> None:
    world = ReplacingWorld(line_world(line))

    assert world.first_answer() == answer
    world.settle()
    assert "a1-0" not in world.victims


def test_random_worlds_come_to_rest() -> None:
    with_victims = 0
    for seed in range(WORLDS):
        world = ReplacingWorld(line_world(random_line(Random(seed))))
        world.settle()
        with_victims += bool(world.victims)

    assert with_victims > WORLDS // 2
