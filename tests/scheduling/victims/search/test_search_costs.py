"""What one more search costs, in calls, when many jobs reclaim one after the other."""

from dra_cases.call_counts import calls_of
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_fleets import GPUS, single_jobs
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.occupants import Occupants


def reclaiming(nodes: int, jobs: int, later: int = 0) -> tuple[VictimWorld, list[Pod]]:
    """Return a full cluster in which so many jobs have their promises, and the pods that are still to come."""
    objects = objects_of(single_jobs(nodes, jobs + later))
    coming = [one for one in objects if isinstance(one, Pod) and not one.spec.node_name][jobs:]
    world = VictimWorld([one for one in objects if one not in coming])
    world.run()
    assert len(world.victims) == jobs
    return world, coming


def test_a_search_after_the_first_does_not_look_at_every_node() -> None:
    def calls(nodes: int) -> int:
        world, coming = reclaiming(nodes, 2, later=2)
        world.put(*coming)
        found = calls_of(world.run)
        assert len(world.victims) == 4
        return found

    # The first run fills the caches of the process.
    small = min(calls(10), calls(10))
    assert min(calls(30), calls(30)) - small < 20


def test_a_budget_for_other_pods_is_not_held_against_every_earlier_victim() -> None:
    def calls(jobs: int) -> int:
        world, coming = reclaiming(5, jobs, later=2)
        world.put(*objects_of({"budgets": {"dns": 1}}), coming[0])
        world.run()
        world.put(coming[1])
        return calls_of(world.run)

    assert calls(32) - calls(2) < 600


def test_the_end_of_a_victim_does_not_look_at_every_promise() -> None:
    def calls(jobs: int) -> int:
        world, _ = reclaiming(5, jobs)
        # The first one wakes the jobs that wait.
        world.drop(Pod, world.victims[0])
        return calls_of(lambda: world.drop(Pod, world.victims[1]))

    assert calls(40) - calls(8) < 16


def test_only_the_pods_that_have_changed_are_read_again() -> None:
    world, coming = reclaiming(1, 1, later=1)
    occupants = Occupants(world.scheduler.cluster)
    occupants.refresh(world.now)
    before = set(occupants.by_uid.values())

    world.put(*coming)
    world.run()
    occupants.refresh(world.now)

    read = {one.pod.metadata.name for one in occupants.by_uid.values() if one not in before}
    assert read == {coming[0].metadata.name, world.victims[-1]}
    assert len(occupants.by_uid) == GPUS + 2


def test_charges_follow_a_trial_only_if_they_are_read_in_it() -> None:
    world, _ = reclaiming(1, 0)
    cluster = world.scheduler.cluster
    victim, before = cluster.placements.pods_on("n0000")[0], cluster.charges.staying("other")
    mark, _ = cluster.charges.touched_since(0)

    with cluster.statement() as statement:
        statement.evict(victim, EvictedAs.GONE)
    assert cluster.charges.touched_since(mark) == (mark, [])

    with cluster.statement() as statement:
        statement.evict(victim, EvictedAs.GONE)
        assert cluster.charges.staying("other") != before
    assert cluster.charges.staying("other") == before
