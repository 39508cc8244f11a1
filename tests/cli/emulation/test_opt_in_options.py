"""The commands play the options of the policy for opting in."""

import json

from dra_cases.command import dra
from dra_cases.web_sites import site_of_files

INPUT = """
{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: team}}
---
apiVersion: v1
kind: Node
metadata: {name: own}
spec: {taints: [{key: dra, effect: NoSchedule}]}
status: {allocatable: {cpu: "8", pods: "9", nvidia.com/gpu: "1"}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: train, annotations: {kai.scheduler/batch-min-member: "2"}}
spec:
  parallelism: 2
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: x, resources: {limits: {nvidia.com/gpu: 1}}}]
"""
OPTIONS = '--opt-in={"allDevices": true, "tolerations": [{"key": "dra", "operator": "Exists"}]}'


def test_guests_are_simulated_one_by_one_and_without_a_queue():
    assert "Ignored 2 pending pods" in dra("simulate", "-", "-o", "table", text=INPUT).out
    assert dra("simulate", "-", "-o", "table", OPTIONS, text=INPUT).out.count("nvidia.com/gpu=1") == 1


def test_check_misses_no_queue_for_a_guest_but_says_that_it_is_no_gang():
    (found,) = json.loads(dra("check", "-", OPTIONS, text=INPUT).out)

    assert "ignore kai.scheduler/batch-min-member" in found["message"]


def test_explain_says_that_a_pod_is_a_guest():
    assert "a guest" in dra("explain", "pod", "train-1", "-f", "-", "-o", "wide", OPTIONS, text=INPUT).out


def test_the_web_view_shows_a_guest_and_misses_no_queue(tmp_path):
    (tmp_path / "input.yaml").write_text(INPUT)
    site = site_of_files("-f", tmp_path, OPTIONS)

    link = "/jobs/default/train-1/Pod"

    assert "a guest" in site.get(link).html
    assert not any("does not exist" in site.get(path).html for path in ("/", "/queues", link))
