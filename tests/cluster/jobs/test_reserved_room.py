"""A reservation, a restart and a backfill on the real server."""

import pytest

from dra_builders.gpu_worlds import queue
from dra_builders.manifests import from_template, pod
from dra_cluster.mirror import PODS
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.waiting import wait_until


def reserved_for(world, kind="reservation"):
    sets = world.api.list(OF_CLUSTER["HoldSet"])["items"]
    holds = (hold for one in sets for hold in one["spec"]["holds"] if hold["kind"] == kind)
    return [hold["beneficiary"][1] for hold in holds if hold["beneficiary"][0] == world.namespace]


def test_reserved_room_is_lent_over_a_restart_and_then_goes_to_its_job(apart, site):
    first, second = (
        apart.operators.add(name, roles="scheduler,binder", account="dra-scheduler", reservation_seconds=seconds)
        # The second one would not reserve in time by itself.
        for name, seconds in (("reserves", "0"), ("takes-over", "3600"))
    )
    node, gpus = site.gpu_node("n1", 2), site.gpu_class()
    one = from_template("gpu", site.gpu_template(gpus, stem="one"))
    two = from_template("gpu", site.gpu_template(gpus, stem="two", count=2))
    try:
        first.run()
        site.pod("running", one, activeDeadlineSeconds=7_200)
        site.bound("running")
        site.pod("large", two)
        site.pending("large", "is reserved for it", "free by")
        wait_until(lambda: reserved_for(site) == ["large"], "the reservation to be stored")
        first.terminate()
        site.pod("long", one, activeDeadlineSeconds=14_400)
        second.run()
        site.pending("long", f"reserved for Pod {site.namespace}/large, except for jobs that end by")
        site.pod("short", one, activeDeadlineSeconds=600)
        assert site.bound("short") == node
        for name in ("running", "short"):
            site.patch_status(PODS, name, {"phase": "Succeeded"})

        assert site.bound("large") == node
        wait_until(lambda: not reserved_for(site), "the reservation to end")
        assert not site.node_of("long")
    finally:
        first.kill()
        second.kill()


@pytest.mark.controlplane
def test_a_job_at_its_queues_limit_starts_before_the_next_pods_of_a_stream(apart, site):
    first, second = (
        apart.operators.add(name, roles="scheduler,binder", account="dra-scheduler", reservation_seconds=seconds)
        for name, seconds in (("reserves-limit", "0"), ("takes-limit-over", "3600"))
    )
    team = site.named("team")
    site.create(queue(team, {"resources": {"cpu": {"quota": 4_000, "limit": 2_000, "overQuotaWeight": 1}}}))
    site.node("n")

    def job(name, cpu, **more):
        spec = pod("p")["spec"] | {"restartPolicy": "Never"}
        spec["containers"] = [spec["containers"][0] | {"resources": {"requests": {"cpu": cpu}}}]
        template = {"metadata": {"labels": {"kai.scheduler/queue": team}}, "spec": spec}
        body = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": name}}
        site.create(body | {"spec": {"template": template, **more}})

    def pod_of(job, besides=()):
        def found():
            names = (one["metadata"]["name"] for one in site.mirror.items(PODS, site.namespace))
            return next((name for name in names if name.startswith(job) and name not in besides), "")

        return site.mirror.until(found, f"a pod of {job}")

    try:
        first.run()
        job("stream", "1", completions=100, parallelism=2)
        one = pod_of("stream")
        two = pod_of("stream", [one])
        assert site.bound(one) == site.bound(two)
        job("large", "2")
        large = pod_of("large")
        site.pending(large, "room in its queue is reserved for it")
        wait_until(lambda: reserved_for(site, "quota"), "the reservation to be stored")
        first.terminate()
        site.patch_status(PODS, one, {"phase": "Succeeded"})
        three = pod_of("stream", [one, two])
        second.run()
        site.pending(three, f"room in the cpu limit of queue {team} is reserved for")
        site.patch_status(PODS, two, {"phase": "Succeeded"})

        site.bound(large)
        assert not site.node_of(three)
        site.patch_status(PODS, large, {"phase": "Succeeded"})
        site.bound(three)
        wait_until(lambda: not reserved_for(site, "quota"), "the reservation to end")
    finally:
        first.kill()
        second.kill()
