"""A driver, its executors and a reserving gang, whose pods the real Job controller creates."""

import pytest

from dra_builders import manifests
from dra_cluster.mirror import PODS
from dra_cluster.witness import Witness

pytestmark = pytest.mark.controlplane


def add_job(world, name, pods, *, role="", minimum=0, **spec):
    body = manifests.workload("Job", name, pods, **spec)
    if role:
        labels = body["spec"]["template"].setdefault("metadata", {}).setdefault("labels", {})
        labels |= {"spark-app-selector": "app", "spark-role": role}
    if minimum:
        body["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": str(minimum)}
    world.create(body)


def pods_of(world, job):
    names = (pod["metadata"]["name"] for pod in world.mirror.items(PODS, world.namespace))
    return [name for name in names if name.startswith(f"{job}-")]


def wait_for(world, job, pods, text=""):
    """Waits until so many pods of the Job are bound, or say the text."""

    def count():
        return sum(bool(text in world.message(name) if text else world.node_of(name)) for name in pods_of(world, job))

    world.mirror.until(lambda: count() == pods, f"{pods} pods of {job} to be {text or 'bound'}")


def succeed(world, job):
    for name in pods_of(world, job):
        world.patch_status(PODS, name, {"phase": "Succeeded"})


@pytest.mark.parametrize("restarts", [False, True])
def test_a_reservation_that_awaits_a_driver_lets_its_executors_run(apart, site, restarts):
    operator = apart.operators.add(
        f"drivers-{restarts}".lower(),
        roles="scheduler,binder,podgroups",
        account="dra-scheduler",
        reservation_seconds="0",
    )
    witness = Witness(apart.mirror)
    site.gpu_node("n1", 4)
    gpus = site.gpu_class()
    one = [manifests.from_template("gpu", site.gpu_template(gpus, stem="one"))]
    two = [manifests.from_template("gpu", site.gpu_template(gpus, stem="two", count=2))]
    try:
        operator.run()
        add_job(site, "driver", 1, role="driver", resourceClaims=one)
        wait_for(site, "driver", 1)
        add_job(site, "gang", 2, minimum=2, resourceClaims=two)
        wait_for(site, "gang", 2, "is reserved for it")
        add_job(site, "later", 1, resourceClaims=one)
        wait_for(site, "later", 1, "reserved for Job gang")
        if restarts:
            operator.terminate()
            operator.run()

        add_job(site, "executor", 2, role="executor", resourceClaims=one)
        wait_for(site, "executor", 2)

        succeed(site, "executor")
        succeed(site, "driver")
        wait_for(site, "gang", 2)
        wait_for(site, "later", 0)
        assert witness.violations(site.driver) == []
    finally:
        operator.kill()
