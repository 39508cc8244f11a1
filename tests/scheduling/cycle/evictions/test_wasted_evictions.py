"""Which victims count as evicted in vain."""

import pytest

from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.cycle.events import LeadershipChanged
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Pod

LOW = {"runs": "a", "gpus": 1}
TOP = {"pods": {"top": {"priority": 20, "gpus": 1}}}


def promised(*, is_evicted: bool = True) -> VictimWorld:
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 1}}, "pods": {"l": LOW, "h": {"priority": 9, "gpus": 1}}}))
    world.run()
    world.put(*objects_of({"pods": {"l": {**LOW, "deleting": is_evicted}}}))
    return world


@pytest.mark.parametrize("is_evicted", [True, False])
@pytest.mark.parametrize("change", [TOP, {"nodes": {"b": {"gpus": 1}}}], ids=["place taken", "placed elsewhere"])
def test_the_victim_of_a_job_that_does_not_get_its_place_counts_once_it_is_evicted(change, is_evicted) -> None:
    world = promised(is_evicted=is_evicted)
    world.put(*objects_of(change))
    world.run(2)
    world.finish_evictions()
    world.run(2)
    assert (len(world.placed), world.in_vain) == (1, is_evicted)


@pytest.mark.parametrize("is_leading", [True, False])
def test_the_leader_counts_the_victim_of_a_job_that_is_deleted(is_leading) -> None:
    world = VictimWorld(promised().objects)
    world.scheduler.observe(LeadershipChanged(is_leading=is_leading), world.now)
    world.drop(Pod, "h")
    world.drop(BindRequest, "h")
    world.run(2)
    assert world.in_vain == is_leading


@pytest.mark.parametrize(("seconds", "in_vain"), [(590, 1), (610, 0)])
def test_the_victim_of_a_job_counts_if_that_is_evicted_within_ten_minutes(seconds: float, in_vain: int) -> None:
    world = promised()
    world.finish_evictions()
    world.run()
    world.carry_out(world.requests["h"])
    world.run(seconds)
    world.put(*objects_of(TOP))
    world.run()
    assert (world.victims, world.in_vain) == (["l", "h"], in_vain)
