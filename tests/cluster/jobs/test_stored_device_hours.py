"""Device hours outlast the scheduler that counted them."""

import json

import pytest

from dra_builders.manifests import from_template
from dra_cases.command import dra
from dra_cluster.world import OF_CLUSTER
from dra_controlplane.waiting import wait_until
from dra_scheduling.basics.times import seconds_of

pytestmark = pytest.mark.controlplane


def test_a_pod_that_runs_through_a_crash_is_counted_once_for_every_second(site, apart):
    def stored():
        """Return the time of the record and the pod's seconds, if it shows the pod's two devices."""
        for one in site.api.items(OF_CLUSTER["DeviceUsage"]):
            for entry in one["status"].get("entries", ()):
                if entry["namespace"] == site.namespace and entry.get("devices") == 2:
                    return seconds_of(one["status"]["until"]), entry.get("deviceSeconds", 0)
        return None

    site.gpu_node("n1", 2)
    gpus = site.gpu_class()
    site.gpu_template(gpus, count=2)
    site.pod("p", from_template("gpu", "gpus"))
    operator = apart.operators.add("hours", roles="scheduler,binder", account="dra-scheduler", gpu=gpus)
    operator.run()
    site.ended("p")
    wait_until(stored, "the record")
    operator.kill()
    before = stored()

    operator.run()

    series = f'dra_scheduler_device_seconds_total{{namespace="{site.namespace}",queue="default-queue",resource="gpu"}}'
    wait_until(lambda: operator.metric(series) > before[1], "the metric to continue")
    operator.terminate()
    after = stored()
    assert after[1] - before[1] == 2 * (after[0] - before[0]) > 0
    login, words = ("--kubeconfig", str(operator.kubeconfig)), ("queues", "--usage", "-n", site.namespace)
    shown = dra(*words, *login)
    assert [one["deviceHours"] for one in json.loads(shown.out)] == [round(after[1] / 3600, 6)]
    assert dra(*words, "-f", "-", text=dra("dump", *login).out).out == shown.out
