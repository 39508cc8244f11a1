"""A job above its quota reclaims only if waiting jobs gain more of their fair shares than its victims lose."""

import pytest

from dra_builders.queue_lines import line_world
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import ReplacingWorld, VictimWorld

# In most lines, a has a share of 2 and holds 6 in one job, and b has a share of 4.
LINES = {
    "one GPU against a gang": ("4+4+4 | a q4; b q2 | a1=4x2@0,1 b1=4@2 | b2=1", "- > -"),
    "a tie": ("4 | a; b | a1=4 | b1-2=1", "- > -"),
    "two small jobs are too few": ("6 | a; b w2 | a1=6 | b1-2=1", "- > -"),
    "four are enough": ("6 | a; b w2 | a1=6 | b1-4=1", "a1 > b1 b2 b3 b4"),
    "further members count": ("6 | a; b w2 | a1=6 | b1=1x4m1", "a1 > b1*4"),
    "so do other queues": ("6 | a; b; c | a1=6 | b1-2=1 c1-2=1", "a1 > b1 b2 c1 c2"),
    "and a whole gang": ("6 | a; b w2 | a1=6 | b1=2 b2=1x2", "a1 > b1 b2*2"),
    "jobs beyond the share gain nothing": ("6 | a w2; b | a1=6 | b1-6=1", "- > -"),
    "nor does a gang that exceeds it": ("6 | a; b w2 | a1=6 | b1=1 b2=1x5", "- > -"),
    "nor a job that no node holds": ("3+3 | a; b w2 | a1=3x2@0,1 | b1=1 b2=4", "- > -"),
    "nor a pod that is too large for the room": ("2+2+2+3 | a; b w2; c q3 | a1=2x3@0,1,2 c1=3@3 | b1=1 b2=3", "- > -"),
    "nor a job above its department's share": ("8 | a; b; d l1; d/c | a1=8 | b1=1 c1-6=1", "- > -"),
    "the losses of two queues add up": ("2+2+2 | a; b; c | a1=1x3@0,1,2 b1=1x3@0,1,2 | c1=2", "- > -"),
    "a smaller victim goes instead": ("4+1 | a; b | a1=4@0 a2=1@1 | b1=1", "a2 > b1"),
    "but not if it would preempt the gang": ("4+1 | a; b | a1=4@0 a2=1p60@1 | b1=1", "- > -"),
    "departments are compared": ("4 | d; d/a; e; e/b | a1=4 | b1=1", "- > -"),
    "a team below its share counts, whatever its sibling borrows": (
        "4+4+4+4 | d; d/a; d/b; c | a1=4x3@0,1,2 b1=4@3 | c1=4",
        "- > -",
    ),
    "the sibling pays if it can": ("4+4+4+4 | d; d/a; d/b; c | a1=4x2@0,1 a2=4@2 b1=4@3 | c1=4", "a2 > c1"),
    "so does the team if others gain more": ("4+4+4+4 | d; d/a; d/b; c | a1=4x3@0,1,2 b1=2@3 | c1=4", "b1 > c1"),
    "a quota needs no balance": ("4+4 | a q4; b q1 | a1=4x2@0,1 | b1=1", "a1*2 > b1"),
}


@pytest.mark.parametrize(("line", "answer"), LINES.values(), ids=LINES)
def test_the_shares_must_get_more_even(line: str, answer: str) -> None:
    world = ReplacingWorld(line_world(line))

    assert world.first_answer() == answer
    victims = set(world.victims)
    world.settle()
    assert set(world.victims) == victims


def test_the_message_has_both_figures() -> None:
    world = ReplacingWorld(line_world(LINES["one GPU against a gang"][0]))
    world.run()

    assert "queue a would lose too much of the fair share (7 gpu, while waiting jobs gain 1)" in world.says["b2-0"]


def test_a_refused_job_is_woken_by_one_that_changes_no_share_and_may_not_evict() -> None:
    line = "6 | a; b w2 | a1=6 | b1=2 b2=5"
    world, later = ReplacingWorld(line_world(line)), line_world(f"{line} b3=1d3600")
    assert world.first_answer() == "- > -"
    world.run(20)

    world.put(*(one for one in objects_of(later) if one.metadata.name.startswith("b3")))
    world.run(1)

    assert world.victims == ["a1-0"]


@pytest.mark.parametrize(("model", "victims"), [("large", ["gang"]), ("small", [])])
def test_only_jobs_gain_that_can_use_the_freed_gpus(model: str, victims: list[str]) -> None:
    def on(name: str) -> dict:
        return {"spec": {"nodeSelector": {"model": name}}}

    nodes = {name: {"gpus": 6, "labels": {"model": name}} for name in ("large", "small")}
    pods = {
        "gang": {"gpus": 6, "queue": "a", "runs": "large", **on("large")},
        "kept": {"gpus": 6, "queue": "c", "runs": "small", "priority": 100, **on("small")},
        "job": {"gpus": 1, "queue": "b", **on("large")},
        "more": {"gpus": 1, "queue": "b", "count": 3, **on(model)},
    }
    world = VictimWorld(objects_of({"nodes": nodes, "quotas": {"a": 0, "b": {"weight": 2}, "c": 6}, "pods": pods}))
    world.run(1)

    assert world.victims == victims


def sharing(node: dict, **sizes: tuple[dict, ...]) -> list[str]:
    """Return the victims on a node that two queues without quotas share. The last pod of b waits."""
    terms = {"resources": {name: {"quota": 0, "limit": -1, "overQuotaWeight": 1} for name in ("cpu", "memory")}}
    pods = {
        f"{queue}{at}": {"queue": queue, "runs": "n", **size}
        for queue, some in sizes.items()
        for at, size in enumerate(some)
    }
    del pods[f"b{len(sizes['b']) - 1}"]["runs"]
    world = ReplacingWorld({"nodes": {"n": node}, "quotas": {"a": terms, "b": terms}, "pods": pods, "measure": {}})
    world.settle()
    return sorted(world.victims)


@pytest.mark.parametrize("gpus", [0, 1])
@pytest.mark.parametrize("scarce", ["memory", "cpu"])
def test_only_what_is_scarce_is_weighed(scarce: str, gpus: int) -> None:
    def size(parts: int, others: int) -> dict:
        amounts = {"cpu": others, "memory": others} | {scarce: parts}
        return {"cpu": amounts["cpu"], "memory": f"{amounts['memory']}Gi", "gpus": gpus * others}

    assert sharing(size(8, 16), a=(size(4, 3), size(2, 3)), b=(size(2, 1), size(2, 1))) == ["a1"]


def test_a_second_resource_that_is_scarce_too_is_weighed() -> None:
    def size(cpu: int, memory: int) -> dict:
        return {"cpu": cpu, "memory": f"{memory}Gi"}

    # The memory would get more even, but a would fall 5 CPUs below its share of 8, and b gains only 1.
    assert sharing(size(16, 8), a=(size(3, 4), size(6, 2)), b=(size(7, 2), size(1, 2))) == []
