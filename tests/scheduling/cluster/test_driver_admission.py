from dra_cases.gpu_clusters import cluster_of
from dra_scheduling.cluster.statement import EvictedAs
from dra_scheduling.model.ids import ObjectKey


def test_a_driver_whose_own_place_a_trial_has_taken_away_is_not_held_back() -> None:
    pods = {
        name: {"gpus": 1, "labels": {"spark-role": "driver", "spark-app-selector": name}, **more}
        for name, more in {"first": {"runs": "a"}, "second": {}}.items()
    }
    cluster = cluster_of({"nodes": {"a": {"gpus": 2}}, "pods": pods})
    second = cluster.pod(ObjectKey("default", "second"))
    assert cluster.driver_admission.refusal(second).reason == "TooManyDrivers"

    with cluster.statement() as statement:
        statement.evict(second, EvictedAs.GONE)

        assert cluster.driver_admission.refusal(second) is None
