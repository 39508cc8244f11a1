"""The commands treat the templates of a labelled namespace as if they named this scheduler."""

import json

import pytest

from dra_builders import manifests
from dra_cases.command import as_list, dra
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests
from dra_cli.simulation.cluster import SimulatedCluster
from dra_scheduling.cycle.scheduler_settings import DEFAULT_SETTINGS
from dra_scheduling.model.metadata.fractions import has_fraction_claim
from dra_scheduling.model.namespaces import OPT_IN_LABEL, Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

NOW = "2026-01-01T00:00:00Z"


def namespace(value):
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default", "labels": {OPT_IN_LABEL: value}}}


def job(annotations=None, of_pods=None):
    found = manifests.workload("Job", "train", 1)
    del found["spec"]["template"]["spec"]["schedulerName"]
    found["spec"]["template"]["metadata"]["annotations"] = of_pods or {}
    return found | {"metadata": found["metadata"] | {"annotations": annotations or {}}}


def completed(*objects):
    return complete(RawManifests(manifests=tuple(Manifest(file="-", raw=one) for one in objects)))


@pytest.mark.parametrize(("value", "scheduler"), [("true", "dra-scheduler"), ("false", "default-scheduler")])
def test_the_pods_of_a_template_get_our_name_by_their_namespace(value, scheduler):
    (pod,) = completed(job(), namespace(value)).of(Pod)

    assert pod.spec.scheduler_name == scheduler


@pytest.mark.parametrize("annotation", [{"gpu-fraction": "0.5"}, {"gpu-memory": "2000"}])
def test_a_fraction_opts_a_pod_in_and_gets_its_claim(annotation):
    (pod,) = completed(job(of_pods=annotation), namespace("false")).of(Pod)

    assert (pod.spec.scheduler_name, has_fraction_claim(pod)) == ("dra-scheduler", True)


def test_a_pod_from_before_the_label_keeps_its_scheduler_and_explain_says_why():
    old = manifests.pod("old", schedulerName="default-scheduler")
    old["metadata"]["uid"] = "1"

    ended = dra("explain", "pod", "old", "-f", "-", "-o", "json", text=as_list([old, namespace("true")]))

    assert "is left to its scheduler default-scheduler: its namespace has opted in" in ended.out


def test_check_judges_the_workload_as_if_its_template_named_us():
    def findings(workload, *others):
        return json.loads(dra("check", "-f", "-", "-o", "json", text=as_list([workload, *others])).out)

    misplaced, naming = job({"gpu-fraction": "0.5"}), job({"gpu-fraction": "0.5"})
    naming["spec"]["template"]["spec"]["schedulerName"] = "dra-scheduler"

    assert findings(misplaced, namespace("true")) == findings(naming, namespace("false"))
    assert findings(misplaced, namespace("true")) != findings(misplaced, namespace("false"))


@pytest.mark.parametrize(("before", "after"), [("true", "false"), ("false", "true")])
def test_a_simulated_replacement_follows_the_present_label(before, after):
    loaded = completed(job(), namespace(before))
    others = (one for one in loaded.objects if not isinstance(one, Namespace))
    api = SimulatedCluster((*others, read(namespace(after))), DEFAULT_SETTINGS, (), NOW).api

    api.recreate(*loaded.of(Pod))

    assert [pod.spec.scheduler_name == "dra-scheduler" for pod in api.of(Pod)] == [after == "true"]
