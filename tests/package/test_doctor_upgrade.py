"""`dra doctor --pre` names the Queues and namespaces whose meaning an upgrade changes, and no others."""

import json

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.gpu_worlds import gpu_classes, gpu_manifests
from dra_cases.command import dra
from dra_cases.published import settings_record
from dra_cases.upgrades import namespace, scheduler
from dra_scheduling import __version__


def queue(name, status=None, **spec):
    more = {"status": {"gpus": status}} if status else {}
    return {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec, **more}


def gpus(name, **terms):
    return queue(name, resources={"gpu": terms})


@pytest.fixture
def changes(tmp_path):
    def found(*objects, words=("--pre",)):
        with HttpFront([*gpu_classes(), *objects]) as server:
            said = json.loads(dra("doctor", *words, "--kubeconfig", str(server.kubeconfig(tmp_path))).out)
        own = [one for one in said if one["check"] == "upgrade"]
        assert {one["status"] for one in own} <= {"warning", "note"}
        # test_doctor_new_defaults.py has the changes of 0.32.
        return [one["message"] for one in own if one["status"] == "warning" and "a tenant" not in one["message"]]

    return found


WRITTEN = gpus("written", quota=4, limit=8, overQuotaWeight=0)
NO_LIMIT = gpus("a", quota=4, overQuotaWeight=0)
MODEL = {"name": "h100", "quota": 2, "nodeSelector": {"model": "h100"}}
PLAIN = list(gpu_manifests({"pods": {"p": {"gpus": 1}}}))
CASES = {
    "all is written": ([WRITTEN, gpus("closed")], ""),
    "limit": ([WRITTEN, NO_LIMIT], "limit of Queue a (gpu) is no limit"),
    "limit beside a model": (
        [queue("a", resources={"gpu": {"overQuotaWeight": 0}}, deviceResources=[MODEL])],
        "limit of Queue a (gpu) is no limit",
    ),
    "weight": ([WRITTEN, gpus("a", quota=4, limit=8)], "weight of Queue a (gpu) is 1"),
    "a sibling's weight": ([gpus("b", limit=8, overQuotaWeight=2), gpus("a", quota=4, limit=8)], ""),
    "label": ([WRITTEN, namespace("asr", "speech")], "in namespace asr (queue speech, which is missing), the label"),
    "no queue": ([WRITTEN, *PLAIN], "in namespace default, new pods without a quota of their own"),
    "a written default": ([gpus("default-queue", quota=2, limit=2), *PLAIN], ""),
    "no Queues": (PLAIN, ""),
    "placeholder": (list(gpu_manifests({"pods": {"p": {"priority": -5}}})), "in namespace default, pods of negative"),
    "pause": ([queue("a", stopPolicy="Hold")], "Hold of Queue a"),
    "moves": ([queue("a", consolidationMinRuntime="1h")], "consolidationMinRuntime of Queue a"),
}


@pytest.mark.parametrize(("objects", "said"), CASES.values(), ids=CASES)
def test_each_change_names_only_what_it_concerns(changes, objects, said):
    assert [said in one for one in changes(scheduler("0.19.0"), *objects)] == [True] * bool(said)


def test_a_change_that_is_turned_off_is_not_named(changes):
    assert changes(scheduler("0.19.0", DRA_QUOTA_REMAINDER="false"), WRITTEN, *PLAIN) == []


@pytest.mark.parametrize(
    ("signs", "when"),
    [
        ([scheduler("v0.20.0@sha256:00")], "after the upgrade"),
        ([scheduler("0.21.0")], ""),
        ([scheduler(__version__)], ""),
        ([scheduler("latest")], "if you upgrade from before 0.21.0"),
        ([queue("old", {"allocated": "0"})], "if you upgrade from before 0.21.0"),
        ([scheduler("latest"), queue("new", {"quota": "0"})], ""),
        ([settings_record()], ""),
        ([], ""),
    ],
)
def test_the_release_is_that_of_the_image_or_follows_from_what_it_wrote(changes, signs, when):
    assert [one.partition(",")[0] for one in changes(NO_LIMIT, *signs)] == [when] * bool(when)


def test_without_the_flag_no_upgrade_is_ahead(changes):
    assert changes(scheduler("0.19.0"), NO_LIMIT, words=()) == []
