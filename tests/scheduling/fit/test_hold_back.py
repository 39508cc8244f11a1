"""Only a job that its queue could ever admit holds back the others."""

import pytest

from dra_cases.gpu_clusters import cluster_of
from dra_scheduling.fit.backfill import HOLD_BACK_SECONDS, Holder


@pytest.mark.parametrize(("limit", "passes"), [(4, False), (3, True)])
def test_a_job_that_is_larger_than_the_limit_holds_back_nobody(limit, passes):
    pods = {"x": {"gpus": 1, "runs": "a"}, "big": {"gpus": 4}, "small": {"gpus": 1}}
    pods = {name: one | {"queue": "q"} for name, one in pods.items()}
    cluster = cluster_of({"nodes": {"a": {"gpus": 4}}, "quotas": {"q": {"quota": 4, "limit": limit}}, "pods": pods})
    big, small = ((cluster.jobs.job_of(one), one) for one in sorted(cluster.pending(), key=lambda one: one.key))
    reserved, now = cluster.reservations, HOLD_BACK_SECONDS
    holder = Holder("q", reserved.job_rank_of(*big), reserved.demand_of(*big), since=0, only_waits=False)

    assert reserved.is_owed_at(now, *small, reserved.job_rank_of(*small), now, holder) == passes
