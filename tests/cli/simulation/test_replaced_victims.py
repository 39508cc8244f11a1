"""`dra simulate` replaces an evicted pod only if its owner would."""

import json

import pytest

from dra_cases.command import as_list, dra

IGNORED = {"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}


def pod(name, cpu=1, owner=None, labels=None, **spec):
    owners = [{**owner, "uid": owner["name"], "controller": True}] if owner else []
    container = {"name": "c", "image": "i", "resources": {"requests": {"cpu": cpu}}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "uid": name, "labels": labels or {}, "ownerReferences": owners},
        "spec": {"schedulerName": "dra-scheduler", "containers": [container], **spec},
    }


def replaced(*objects):
    """Return the pods that wait after one of a higher priority has emptied the node."""
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}}
    given = [node | {"status": {"allocatable": {"cpu": 2, "pods": 9}}}, *objects, pod("high", 2, priority=9)]
    result = json.loads(dra("simulate", "-", "--evict", text=as_list(given)).out)
    assert len(result["evictions"]) == 2
    return [one["pod"].removeprefix("default/") for one in result["pending"]]


@pytest.mark.parametrize(
    ("spec", "waiting"),
    [
        ({"backoffLimit": 0}, []),
        ({"backoffLimit": 1}, []),
        ({"backoffLimit": 2}, ["a", "b"]),
        ({"backoffLimit": 0, **IGNORED}, ["a", "b"]),
    ],
)
def test_a_job_replaces_its_pods_within_its_backoff_limit(spec, waiting):
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "j"}
    template = {"spec": pod("a", restartPolicy="Never")["spec"]}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "j", "uid": "j"}}
    job["spec"] = {"parallelism": 2, "template": template, **spec}

    assert replaced(job, *(pod(name, owner=owner, nodeName="n") for name in "ab")) == waiting


def test_the_executors_of_an_evicted_driver_do_not_return():
    driver = {"apiVersion": "v1", "kind": "Pod", "name": "driver"}
    labels = {"spark-app-selector": "app"}

    assert not replaced(
        pod("driver", labels=labels | {"spark-role": "driver"}, nodeName="n"),
        pod("executor", owner=driver, labels=labels | {"spark-role": "executor"}, nodeName="n"),
    )
