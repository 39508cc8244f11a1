"""What one job has found out about a node must not mislead the next."""

from dra_cases.gpu_clusters import objects, objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.model.pods import Pod
from dra_scheduling.victims.occupants import Occupants
from dra_scheduling.victims.preemptor import waiting_preemptor
from dra_scheduling.victims.room_times import RoomTimes


def test_a_gangs_nominated_members_stay_for_that_gang_alone() -> None:
    member = {"gpus": 2, "queue": "q", "group": "g", "priority": 50, "spec": {"activeDeadlineSeconds": 600}}
    pods = {"old": {"gpus": 4, "queue": "q", "runs": "a", "priority": 1}, "g0": member, "g1": member}
    groups = {"g": {"min": 2, "queue": "q", "priority": 50}}
    world = VictimWorld(objects_of({"nodes": {"a": {"gpus": 4}}, "quotas": {"q": 8}, "groups": groups, "pods": pods}))
    world.run()
    world.put(*objects({"pods": {"other": {"gpus": 4, "queue": "q"}}}))
    cluster = world.scheduler.cluster
    occupants = Occupants(cluster)

    def waits(*names: str) -> list[float]:
        with cluster.reservations.waived():
            job = waiting_preemptor(cluster, [world.find(Pod, name) for name in names])
            return [one.time - world.now for one in RoomTimes(occupants, job, world.now).slots()["a"]]

    assert waits("g0", "g1") == []
    assert waits("other") == [600]
