"""Device hours outlast the scheduler that counted them."""

import json
import subprocess
import sys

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

    def of_days():
        """Return the time of the last day, and the sums of the pod's seconds and devices."""
        days = [one.get("status", {}) for one in site.api.items(OF_CLUSTER["DailyUsage"])]
        rows = [row for one in days for row in one.get("entries", ()) if row["namespace"] == site.namespace]
        until = max(seconds_of(one.get("until", "")) for one in days)
        return until, *(sum(row.get(field, 0) for row in rows) for field in ("deviceSeconds", "devices"))

    site.gpu_node("n1", 2)
    gpus = site.gpu_class()
    site.gpu_template(gpus, count=2)
    site.pod("p", from_template("gpu", "gpus"))
    operator = apart.operators.add("hours", roles="scheduler,binder", account="dra-scheduler", gpu=gpus)
    old = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DailyUsage", "metadata": {"name": "default.2020-01-01"}}
    site.api.create(old)
    operator.run()
    site.ended("p")
    wait_until(stored, "the record")
    wait_until(lambda: of_days()[2], "the day")
    operator.kill()
    before, days_before = stored(), of_days()

    operator.run()

    series = f'dra_scheduler_device_seconds_total{{namespace="{site.namespace}",queue="default-queue",resource="gpu"}}'
    wait_until(lambda: operator.metric(series) > before[1], "the metric to continue")
    wait_until(lambda: of_days() > days_before, "the day to continue")
    operator.terminate()
    after = stored()
    assert after[1] - before[1] == 2 * (after[0] - before[0]) > 0
    login, words = ("--kubeconfig", str(operator.kubeconfig)), ("queues", "--usage", "-n", site.namespace)
    shown = dra(*words, *login)
    assert [one["deviceHours"] for one in json.loads(shown.out)] == [round(after[1] / 3600, 6)]
    assert dra(*words, "-f", "-", text=dra("dump", *login).out).out == shown.out
    after = of_days()
    assert after[1] - days_before[1] == 2 * (after[0] - days_before[0])
    words = "usage", "-n", site.namespace, "--by", "queue"
    shown = dra(*words, *login)
    assert [one["gpuHours"] for one in json.loads(shown.out)] == [round(after[1] / 3600, 6)]
    assert "The records begin at" in shown.err
    assert dra(*words, "-f", "-", text=dra("dump", *login).out).out == shown.out
    assert "2020-01-01" not in str(site.api.items(OF_CLUSTER["DailyUsage"]))


def test_commands_count_gpus_as_the_scheduler_does(site, apart, tmp_path):
    site.gpu_node("n1", 2)
    site.gpu_template(gpus := site.gpu_class(), count=2)
    site.pod("p", from_template("gpu", "gpus"))
    operator = apart.operators.add("counting", roles="scheduler,binder", account="dra-scheduler", gpu=gpus)
    operator.run()
    site.ended("p")
    name = site.named("team")
    site.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": {}})
    wait_until(lambda: site.api.get(OF_CLUSTER["Queue"], name).get("status"), "the Queue's status")
    operator.terminate()
    words, table = ("-n", site.namespace, "--kubeconfig", str(operator.kubeconfig)), tmp_path / "jobs.csv"

    shown = dra("jobs", *words)
    with subprocess.Popen([sys.executable, "-m", "dra_cli", "record", table, *words], stderr=subprocess.PIPE) as run:
        assert any(line.startswith(b"recording") for line in run.stderr)
        run.terminate()

    assert [one["devices"] for one in json.loads(shown.out)] == [{"gpu": "2"}]
    assert ",pods=1 gpus=2 " in table.read_text()
