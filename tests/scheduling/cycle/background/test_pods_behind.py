"""Borrowers that wait behind one long search after another do not keep the loop from the pods that come after them."""

from collections import Counter

import pytest

from dra_builders.gpu_worlds import members, racks
from dra_cases.background_worlds import BackgroundWorld
from dra_cases.gpu_clusters import objects
from dra_scheduling.cycle.attempts.job_attempts import JobAttempts
from dra_scheduling.cycle.events import SearchEnded
from dra_scheduling.cycle.search_policy import LONG_ROUND

BORROWERS = 12


def searching(*second_racks: str) -> BackgroundWorld:
    """Return two long searches within quota, and borrowers of which the first two have been kept behind them."""
    said = racks(" ".join(f"8:r{number // 4}" for number in range(9))) | {"quotas": {"own": 64, "other": 0}}
    said["groups"] = {name: {"min": 8, "required": "rack", "queue": "own"} for name in "gh"}
    said["pods"] = {
        f"{group}{part}": members(size) | {"group": group} for group in "gh" for part, size in enumerate(("4x3", "4x5"))
    }
    for rack in second_racks:
        for name in ("h0", "h1"):
            said["pods"][name]["selector"] = {"t/rack": rack}
    world = BackgroundWorld(said)
    world.run()
    assert len(world.scheduler.state.background.searches) == 2
    world.put(*objects({"pods": {f"low{number:02}": {"gpus": 1, "queue": "other"} for number in range(BORROWERS)}}))
    world.decide(1)
    world.decide(1)
    assert world.scheduler.backlog.ready == BORROWERS - 2
    return world


def end_search(world: BackgroundWorld) -> None:
    """Let the gang whose search runs have its places, and no other job an attempt."""
    world.scheduler.observe(SearchEnded(*world.searches.started.pop()), world.now)
    assert world.decide(1).bind_groups


@pytest.fixture
def attempts(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The borrowers, in the order of their attempts."""
    names, attempt = list[str](), JobAttempts.attempt

    def noted(self, pod, *more, **named):
        names.extend([pod.metadata.name] * pod.metadata.name.startswith("low"))
        return attempt(self, pod, *more, **named)

    monkeypatch.setattr(JobAttempts, "attempt", noted)
    return names


@pytest.mark.parametrize("from_snapshot", [False, True])
def test_borrowers_wait_for_the_next_search_without_an_attempt_while_others_have_had_none(
    attempts: list[str], *, from_snapshot: bool
) -> None:
    world = searching()
    end_search(world)
    if from_snapshot:
        world.resume()

    world.run()

    assert len(set(attempts[:BORROWERS])) == BORROWERS
    assert Counter(attempts[BORROWERS:]) == Counter(attempts[:2])


def test_the_end_of_the_last_search_wakes_them_ahead_of_later_pods(attempts: list[str]) -> None:
    world = searching()
    end_search(world)
    while not world.searches.started:
        world.decide(1)
    assert world.scheduler.backlog.ready

    end_search(world)

    assert world.scheduler.backlog.ready == BORROWERS
    assert not world.scheduler.state.pending.queue.sitting_out
    world.decide(1)
    assert attempts[-1] == attempts[0]


def test_a_search_for_other_nodes_keeps_no_borrower_waiting() -> None:
    world = searching("r1")

    end_search(world)

    assert not world.scheduler.state.background.behind


def test_a_job_within_quota_does_not_wait_until_a_whole_backlog_is_kept_behind_a_search(attempts: list[str]) -> None:
    said = racks(" ".join(f"8:r{number // 4}" for number in range(6)))
    teams = {"a": {"quota": 0, "parent": "x"}, **{name: {"quota": 4, "parent": "y"} for name in "bc"}}
    said["quotas"] = {"own": 32, "x": 8, "y": 8, **teams}
    said["groups"] = {"g": {"min": 8, "required": "rack", "queue": "own"}}
    said["pods"] = {f"g{part}": members(size) | {"group": "g"} for part, size in enumerate(("4x3", "4x5"))}
    said["pods"] |= {f"b{number}": {"gpus": 8, "queue": "b", "runs": f"n{number}"} for number in (4, 5)}
    world = BackgroundWorld(said)
    world.run()
    assert len(world.searches.started) == 1
    backlog = {f"low{number:03}": {"gpus": 1, "queue": "a"} for number in range(4 * LONG_ROUND)}
    world.put(*objects({"pods": backlog | {"low-owed": {"gpus": 1, "queue": "c"}}}))

    while "low-owed" not in attempts:
        assert world.scheduler.backlog.ready
        world.decide(100)

    assert attempts.index("low-owed") < LONG_ROUND + 8
