"""Guests reserve in the order in which they are served."""

import pytest

from dra_builders.timed_worlds import timed
from dra_cases.gpu_clusters import cluster_of
from dra_scheduling.cycle.holds.overdue_jobs import RefusedPod, ReviewOrder
from dra_scheduling.cycle.pending.job_order import in_job_order


@pytest.mark.parametrize(("quota", "order"), [(4, ["team", "guest"]), (2, ["guest", "team"]), (1, ["guest", "team"])])
def test_an_older_guest_goes_first_unless_a_job_would_reclaim_its_place(quota, order):
    guest = {"gpus": 2, "waited": 2, "metadata": {"annotations": {"dra-scheduler.dev/guest": "true"}}}
    pods = {"guest": guest, "team": {"gpus": 2, "queue": "q", "waited": 1}}
    cluster = cluster_of(timed({"nodes": {"n": {"gpus": 4}}, "quotas": {"q": quota}, "pods": pods}))
    firsts = [RefusedPod(pod=one.key, uid=one.metadata.uid, since=0, due=0) for one in cluster.pending()]

    assert [pod.metadata.name for _, pod in ReviewOrder(cluster, firsts)] == order


@pytest.mark.parametrize(("priority", "order"), [(0, ["guest", "team"]), (10, ["team", "guest"])])
def test_only_the_priority_in_its_spec_puts_a_job_before_an_older_guest(priority, order):
    guest = {"gpus": 2, "waited": 2, "metadata": {"annotations": {"dra-scheduler.dev/guest": "true"}}}
    team = {"gpus": 2, "queue": "q", "waited": 1, "spec": {"priority": priority}}
    world = {"nodes": {"n": {"gpus": 4}}, "quotas": {"q": 1}, "priorities": {"train": 50}}
    cluster = cluster_of(timed(world | {"pods": {"guest": guest, "team": team}}))
    firsts = [RefusedPod(pod=pod.key, uid=pod.metadata.uid, since=0, due=0) for pod in cluster.pending()]

    assert max(cluster.jobs.job_of(pod).priority for pod in cluster.pending()) == (priority or 50)
    assert [pod.metadata.name for pod in in_job_order(cluster, cluster.pending())] == order
    assert [pod.metadata.name for _, pod in ReviewOrder(cluster, firsts)] == order
