"""A rule of Kubernetes 1.38. It is not in the catalogue, whose cases are also put to kube-scheduler 1.37."""

from dra_cases.gpu_clusters import objects
from dra_cases.victim_worlds import VictimWorld
from dra_scheduling.wire import read, write


def test_a_limit_of_processes_needs_a_kubelet_that_enforces_it():
    made = {one["kind"]: one for one in map(write, objects({"nodes": {"n": {"cpu": 4}}, "pods": {"p": {}}}))}
    made["Pod"]["spec"]["resources"] = {"limits": {"pids": "2048"}}
    world = VictimWorld(list(map(read, made.values())))
    world.run()
    assert "PerPodPIDLimit" in world.says["p"]

    made["Node"]["status"]["declaredFeatures"] = ["PerPodPIDLimit"]
    world.put(read(made["Node"]))
    world.run(10)
    assert world.placed == {"p": "n"}
