"""Room that is reserved below a queue's limit, as the pods see it that the reservation keeps out."""

from dra_cases.backlogs import Backlog
from dra_cases.call_counts import calls_to
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.model.pods import Pod


def test_the_awaited_pods_are_summed_up_again_only_when_their_queue_changes() -> None:
    pods = {"x": {"gpus": 2, "runs": "a", "queue": "q"}, "other": {"gpus": 1, "runs": "a", "queue": "r"}}
    quotas = {"q": {"quota": 0, "limit": 4}, "r": 1}
    world = Backlog({"nodes": {"a": {"gpus": 8}}, "quotas": quotas, "pods": pods})
    world.submit("big", gpus=4, queue="q")
    world.settle(1_000)
    world.submit("late", gpus=1, queue="q")
    world.run()
    cluster, late, said = world.cluster, world.find(Pod, "late"), []

    def sums() -> list[int]:
        return calls_to(lambda: said.append(cluster.limits.verdict(late).message), ClusterCharges.freed_by)

    with cluster.statement() as trial:
        trial.evict(world.find(Pod, "other"), EvictedAs.GONE)
        assert sums() == [0]
        trial.evict(world.find(Pod, "x"), EvictedAs.GONE)
        assert sums() == [1]
    assert sums() == [1]
    assert sums() == [0]
    assert len(set(said)) == 1
    assert "is reserved for Pod default/big" in said[0]
