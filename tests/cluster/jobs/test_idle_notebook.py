"""An idle notebook on the real server, measured each second by a real Prometheus."""

from functools import partial

import pytest

from dra_builders.gpu_worlds import queue
from dra_builders.manifests import from_template, pod
from dra_cluster.mirror import BIND_REQUESTS, PODS
from dra_cluster.operators import run_all
from dra_controlplane.client import STRATEGIC_PATCH, path_of
from dra_controlplane.waiting import wait_until
from dra_operator.rate_limiting import timestamp
from dra_prometheus.exporter import Gpu
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.pods import GPU_IDLE
from dra_soak.kubelet import started

pytestmark = pytest.mark.controlplane


def condition(site) -> dict:
    return next((one for one in site.find_pod("notebook")["status"]["conditions"] if one["type"] == GPU_IDLE), {})


def becomes(site, reason: str | None) -> None:
    wait_until(lambda: condition(site).get("reason") == reason, f"the reason {reason}", seconds=90)


def stays(site, scheduler, result: str) -> None:
    """The notebook outlasts two more readings. Its queue allows one second of idleness."""
    readings = partial(scheduler.metric, f'dra_scheduler_gpu_use_reads_total{{result="{result}"}}')
    enough = readings() + 2
    wait_until(lambda: readings() >= enough, "two more readings")
    assert "deletionTimestamp" not in site.api.get(PODS, "notebook", namespace=site.namespace)["metadata"]


def test_an_idle_notebook_gives_way_only_to_a_job_and_only_while_prometheus_proves_it(
    apart, site, prometheus, dcgm_exporter
):
    dcgm_exporter.gpus.append(gpu := Gpu("GPU-1", f"{site.namespace}/notebook"))
    node, gpus, team = site.gpu_node("n1", 1), site.gpu_class(), site.named("team")
    claim = from_template("gpu", site.gpu_template(gpus))
    measured = {"prometheus_url": prometheus.url, "prometheus_step_seconds": "1"}
    scheduler = apart.operators.add("measures", roles="scheduler", account="dra-scheduler", gpu=gpus, **measured)
    binder = apart.operators.add("evicts-idle", roles="binder", account="dra-binder", gpu=gpus)

    def submit(name: str, **labels: str) -> dict:
        return site.create(pod(name, claim) | {"metadata": {"name": name, "labels": {QUEUE_LABEL: team, **labels}}})

    try:
        site.create(queue(team, {"quota": 1, "spec": {"maxIdleTime": "1s"}}))
        run_all(scheduler, binder)
        notebook = submit("notebook", component="singleuser-server")
        site.bound("notebook")
        status = path_of(PODS, "notebook", namespace=site.namespace, subresource="status")
        site.api.patch(status, {"status": started(notebook, timestamp())}, content_type=STRATEGIC_PATCH)
        becomes(site, "NoUse")
        stays(site, scheduler, "ok")

        gpu.percent = 70
        becomes(site, None)
        assert {"Ready", "PodScheduled"} <= {one["type"] for one in site.find_pod("notebook")["status"]["conditions"]}
        gpu.percent = 0
        becomes(site, "NoUse")

        prometheus.stop()
        becomes(site, "NoReading")
        submit("job")
        site.pending("job", "0/1 nodes")
        stays(site, scheduler, "unreachable")

        gpu.percent = None
        prometheus.start()
        without_data = 'dra_scheduler_gpu_use_pods{activity="no_data"}'
        wait_until(lambda: scheduler.metric(without_data) == 1, "a reading without data")
        stays(site, scheduler, "ok")

        gpu.percent = 0
        assert site.bound("job", seconds=90) == node
        requests = (one["spec"] for _, one in site.mirror.history(BIND_REQUESTS, site.namespace))
        assert {one["promise"]["reason"] for one in requests if "promise" in one} == {"Idle"}
        assert not site.find_pod("notebook")
    finally:
        scheduler.kill()
        binder.kill()


@pytest.mark.parametrize("role", ["edit", "admin"])
def test_the_usual_roles_of_a_tenant_cannot_write_the_conditions_of_pods(apart, role):
    # The controller that would gather these rules into the role does not run here.
    label = f"rbac.authorization.k8s.io/aggregate-to-{role}"
    roles = apart.api.items("rbac.authorization.k8s.io/v1/clusterroles", selectors={"labelSelector": label})
    rules = [rule for one in roles for rule in one.get("rules") or () if {*rule["verbs"]} - {"get", "list", "watch"}]
    written = {name for rule in rules for name in rule.get("resources", ())}

    assert written
    assert not written & {"pods/status", "pods/*", "*/status", "*"}
