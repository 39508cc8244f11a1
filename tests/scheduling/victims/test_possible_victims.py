"""Where `may_evict_anybody` says no, no kind of rights has a victim, whatever the job asks for."""

import pytest

from dra_builders.shorthand import Json
from dra_cases.backlogs import RandomBacklog
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cluster import Cluster
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims import actions
from dra_scheduling.victims.actions import may_evict_anybody, rights_of
from dra_scheduling.victims.combined_rights import CombinedRights
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.reclaim import Reclaim
from dra_scheduling.victims.rights import Rights
from dra_scheduling.victims.settings import EvictionSettings

SETTINGS = EvictionSettings(consolidation=False)


def answers(cluster: Cluster, pod: Pod) -> tuple[bool, bool]:
    """Return what is predicted for a pending pod, and whether any of its rights has victims."""
    occupants, job = Occupants(cluster), waiting_preemptor(cluster, [pod])
    occupants.refresh()
    assert job is not None
    has_victims = any(one.victim_attributes for one in rights_of(occupants, job, SETTINGS))
    return may_evict_anybody(occupants, job, SETTINGS), has_victims


def beside(running: Json) -> tuple[bool, bool]:
    """Return the answers for a pod of queue a, on a full node. Queue b has a quota for all of it, and c has none."""
    pods = {"r": {"gpus": 2, "runs": "n", "queue": "b", "priority": 1} | running}
    pods["w"] = {"gpus": 1, "queue": "a", "priority": 1}
    world = VictimWorld(objects_of({"nodes": {"n": {"gpus": 2}}, "quotas": {"a": 2, "b": 2, "c": 0}, "pods": pods}))
    return answers(world.scheduler.cluster, world.find(Pod, "w"))


@pytest.mark.parametrize(
    ("running", "may_go"),
    [
        pytest.param({}, False, id="within quota"),
        pytest.param({"queue": "a"}, False, id="equal"),
        pytest.param({"queue": "c"}, True, id="borrower"),
        pytest.param({"queue": "a", "priority": 0}, True, id="lower"),
        pytest.param({"priority": -1}, True, id="placeholder"),
    ],
)
def test_each_ground_is_foreseen(running: Json, *, may_go: bool) -> None:
    assert beside(running) == (may_go, may_go)


def test_a_new_ground_is_foreseen_once_the_job_has_the_right(monkeypatch: pytest.MonkeyPatch) -> None:
    class Anybody(Rights):
        reason = title = "anybody"

        def _queue_rank(self, _) -> int:
            return 0

    def with_new_ground(occupants, job, *more, **named):
        yield from rights_of(occupants, job, *more, **named)
        yield Anybody(occupants, job)

    monkeypatch.setattr(actions, "rights_of", with_new_ground)

    assert beside({})[0]


def test_no_other_kind_reclaims() -> None:
    """`Reclaim.may_have_victims` answers for these. A further kind with payers of its own has to be added there."""
    assert Reclaim.__subclasses__() == [CombinedRights]


@pytest.mark.parametrize("seed", range(3))
def test_a_no_is_true_throughout_a_random_life(seed: int) -> None:
    world, found = RandomBacklog(seed, has_queues=True, has_groups=False), set()
    for step in range(12):
        world.settle()
        world.change(step)
        found.update(answers(world.cluster, pod) for pod in world.cluster.pending())

    assert found
    assert (False, True) not in found
