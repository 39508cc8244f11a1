"""A reservation, a restart and a backfill on the real server."""

from dra_builders.manifests import from_template
from dra_cluster.mirror import PODS
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.waiting import wait_until


def reserved_for(world):
    sets = world.api.list(OF_CLUSTER["HoldSet"])["items"]
    holds = (hold for one in sets for hold in one["spec"]["holds"] if hold["kind"] == "reservation")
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
