"""A user with only `view` and `dra-viewer` in one namespace, on the real server with the operator."""

import html
import json
import re
import time
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest
import yaml

from dra_browser.served_view import ServedView
from dra_builders import manifests
from dra_builders.shorthand import merged
from dra_cases.command import Ended, dra
from dra_cluster.cluster import Cluster
from dra_cluster.operators import RunningOperator
from dra_cluster.world import World
from dra_controlplane.waiting import wait_until
from dra_scheduling.basics.times import time_of
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT

pytestmark = [pytest.mark.long, pytest.mark.controlplane]

RBAC = "rbac.authorization.k8s.io"
VIEWS = "dra-scheduler.dev/v1alpha1/queueviews"
VIEWING = Path(__file__).parents[3] / "manifests/base/access/viewing.yaml"
GPU_CLASS = "gpu.nvidia.com"


class Researcher:
    def __init__(self, kubeconfig: Path, namespace: str) -> None:
        config, own = yaml.safe_load(kubeconfig.read_text()), kubeconfig.with_suffix(".own")
        config["contexts"][0]["context"]["namespace"] = namespace
        own.write_text(yaml.safe_dump(config))
        self.login = ("--kubeconfig", str(own))

    def dra(self, words: str) -> Ended:
        return dra(*words.split(), *self.login)

    def reads(self, words: str) -> str:
        return " ".join(self.dra(f"{words} -o table").out.split())

    def jobs(self) -> dict[str, dict]:
        return {one["name"]: one for one in json.loads(self.dra("jobs").out)}


@pytest.fixture
def operator(apart: Cluster) -> RunningOperator:
    running = apart.operators.of_file("researcher", roles="scheduler,binder,podgroups", account="dra-scheduler")
    running.run()
    return running


@pytest.fixture
def researcher(apart: Cluster, site: World, operator: RunningOperator) -> Researcher:
    """The namespace's label names the queue `lab`, which has half of the four GPUs."""
    site.api.apply(next(yaml.safe_load_all(VIEWING.read_text())))
    site.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "ada"}})
    subjects = [{"kind": "ServiceAccount", "name": "ada", "namespace": site.namespace}]
    # The controller that copies the first of these into `view` does not run here.
    for role in ("system:aggregate-to-view", "dra-viewer"):
        binding = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": role}}
        site.create(binding | {"roleRef": {"kind": "ClusterRole", "name": role}, "subjects": subjects})
    site.gpu_node("n1", 4)
    site.create(manifests.device_class(GPU_CLASS, "true"))
    for count in (1, 2, 3, 8):
        site.gpu_template(GPU_CLASS, stem=f"gpus-{count}", count=count)
    for name in ("lab", "other"):
        spec = {"resources": {"gpu": {"quota": 2}}}
        site.create({"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": name}, "spec": spec})
    operator.wait_seen(site.label_namespace(**{"dra-scheduler.dev/queue": "lab"}))
    return Researcher(apart.operators.login_of(site.namespace, "ada"), site.namespace)


def workload(name: str, gpus: int, pods: int = 1, kind: str = "Job", **labels: str) -> dict:
    claims = [manifests.from_template("gpu", f"gpus-{gpus}")]
    body = manifests.workload(kind, name, pods, resourceClaims=claims, terminationGracePeriodSeconds=0)
    times = {"dra-scheduler.dev/expected-run-time": "3h"} if kind == "Job" else {}
    return merged(body, {"metadata": {"annotations": times, "labels": labels}})


def fill(site: World, researcher: Researcher) -> None:
    site.create(workload("train", 2, pods=2))
    site.mirror.until(lambda: len(site.bound_pods()) == 2, "both pods of train")
    for name, gpus in (("next", 2), ("vast", 8)):
        site.create(workload(name, gpus))
        wait_until(lambda name=name: researcher.jobs().get(name, {}).get("position"), f"the place of {name}")


def test_commands_give_queue_place_start_and_risk_after_one_short_line(site, researcher):
    fill(site, researcher)
    site.create(workload("firm", 3, **{"kai.scheduler/preemptibility": "non-preemptible"}))
    jobs = wait_until(lambda: (found := researcher.jobs()).get("firm", {}).get("position") and found, "a place")

    assert {name: (one["queue"], one["position"], one["devices"]) for name, one in jobs.items()} == {
        "next": ("lab", 1, {"gpu": "2"}),
        "vast": ("lab", 2, {"gpu": "8"}),
        "firm": ("lab", 3, {"gpu": "3"}),
        "train": ("lab", None, {"gpu": "4"}),
    }
    assert "job/next waiting lab 0/1 2" in (table := researcher.reads("jobs"))
    assert ("1 in 3h Too few free devices" in table, "Borrows, may be evicted" in table) == (True, True)
    assert "lab gpu 2 unlimited 4 4 3" in researcher.reads("queues")
    waits = researcher.reads("explain job next")
    assert ("(in 3h); position 1 of 3 in queue lab" in waits, "dra explain" in waits) == (True, False)
    assert "no node has what it needs, even an empty one" in researcher.reads("explain job vast")
    assert "no expected start: no node has what it needs" in researcher.dra("explain job vast").out
    assert ("Job next" in (line := researcher.dra("queues -o wide").out), "pg-next" in line) == (True, False)
    assert "that needs the role view there" in researcher.dra("explain job asr -n default").err
    assert "without -A" in researcher.dra("jobs -A").err
    assert "it needs 3 gpu, but queue lab has a quota of 2" in researcher.reads("explain job firm")
    # No kubelet starts its pods here, so after a while it only "is bound".
    assert re.search("(Runs|Is bound) in queue lab; borrows, and may be evicted", researcher.reads("explain job train"))

    (hours,) = wait_until(lambda: json.loads(researcher.dra("usage").out), "the hours")
    assert (hours["queue"], hours["namespace"]) == ("lab", site.namespace)
    assert 0 < hours["borrowedGpuHours"] < hours["gpuHours"]
    assert [researcher.dra(f"usage {words}").code for words in ("lab", "-n default", "-A")] == [0, 2, 2]

    for words in (
        "jobs",
        "queues",
        "gangs",
        "explain job next",
        "usage -o table",
        "queues --usage",
        "devices",
        "nodeclaims",
    ):
        (line,) = researcher.dra(words).err.splitlines()
        assert (words, len(line) < 160) == (words, True)
        assert ("dra-queue-reader" in line) == (words == "queues --usage")
    assert researcher.dra("claims").err == researcher.dra("jobs").err
    assert researcher.dra(f"claims -n {site.namespace}").err == ""
    assert [one["check"] for one in json.loads(researcher.dra("doctor").out)] == ["rights"]


def test_the_answers_name_a_mistyped_queue_and_the_jobs_own_choice_of_nodes(site, researcher):
    site.create(workload("train", 2, pods=2))
    site.mirror.until(lambda: len(site.bound_pods()) == 2, "both pods of train")
    node = site.find_pod(site.bound_pods()[0])["spec"]["nodeName"]
    selector = {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": node}}}}}

    site.create(workload("typo", 1, **{"kai.scheduler/queue": "labs"}))
    wait_until(lambda: researcher.jobs().get("typo", {}).get("reason") == "QueueInvalid", "the refusal")
    site.create(merged(workload("pinned", 1), selector))
    wait_until(lambda: researcher.jobs().get("pinned", {}).get("position"), "the place of pinned")

    assert researcher.jobs()["typo"]["position"] is None
    assert "no place in line yet" not in researcher.dra("jobs").err
    why = researcher.reads("explain job typo")
    assert ("queue labs does not exist" in why, why.count("did you mean lab?")) == (True, 1)
    assert f"allows only nodes with kubernetes.io/hostname={node}" in researcher.reads("explain job pinned")


def test_the_answers_follow_a_reclaim_and_a_service_of_equal_priority(site, researcher):
    site.create(workload("train", 2, pods=2))
    site.mirror.until(lambda: len(site.bound_pods()) == 2, "both pods of train")

    site.create(workload("rival", 2, **{"kai.scheduler/queue": "other"}))
    wait_until(lambda: "rival (Reclaim): Its queue had borrowed" in researcher.reads("explain job train"), "a reclaim")
    wait_until(lambda: "no other queue reclaims it" in researcher.reads("explain job train"), "the end of borrowing")

    site.create(workload("notebook", 1, kind="StatefulSet"))
    why = "notebook (Preempt): A service within its queue's quota needed the room, and goes first at equal priority."
    wait_until(lambda: why in researcher.reads("explain job train"), "a preemption")
    safe = "safe from other jobs, since it is a service within its queue's quota"
    wait_until(lambda: safe in researcher.reads("explain statefulset notebook"), "the notebook")


def test_every_page_that_is_linked_opens_and_has_the_same_answers(site, researcher):
    fill(site, researcher)

    with ServedView(*researcher.login) as view:
        root = "/" + view.url.split("/", 3)[3]

        def page(path: str) -> str:
            with build_opener(ProxyHandler({})).open(view.url + path) as response:
                return response.read().decode()

        wait_until(lambda: "vast" in page("jobs"), "the jobs")
        texts, rest = {}, ["", "devices", "nodes", "nodeclaims", "what-if", "search?q=train"]
        while rest:
            if (path := rest.pop()) not in texts:
                source = page(path)
                texts[path] = " ".join(html.unescape(re.sub("<[^>]*>", " ", source)).split())
                rest += re.findall(f'<a [^>]*href="{re.escape(root)}([^"?#]*)', source)

    of_jobs = {
        name: text
        for path, text in texts.items()
        if path.startswith("jobs/")
        for name in re.findall("next|train", path)
    }
    assert "Place in line 1 of 2 in lab Expected start in 3h" in of_jobs["next"]
    assert "Runs in queue lab; borrows, and may be evicted" in of_jobs["train"]
    assert ("lab 0 of 1 8 gpu" in texts["jobs"], "lab 2 4 gpu" in texts["jobs"]) == (True, True)
    assert [
        path for path in ("", "queues", "queues/lab") if "lab borrows gpu 4 2 4 unlimited 2" not in texts[path]
    ] == []
    assert "GPU hours by day" in texts["queues"]
    assert [path for path, text in texts.items() if "default-queue" in text or "`dra explain`" in text] == []


def test_the_owner_hears_of_refused_pods_a_failure_a_wrong_run_time_and_a_maintenance(apart, site, researcher):
    wrong = {"metadata": {"annotations": {"dra-scheduler.dev/expected-run-time": "3:00:00"}}}
    site.create(merged(workload("train", 1, pods=2), wrong))
    site.create(workload("short", 1))
    site.create(merged(workload("held", 1), {"spec": {"suspend": True}}))
    site.create(merged(workload("late", 8), {"spec": {"activeDeadlineSeconds": 1}}))
    for name, kind in (("refused", "Job"), ("chat", "Deployment")):
        site.create(merged(workload(name, 1, kind=kind), {"spec": {"template": {"spec": {"priorityClassName": "no"}}}}))
    site.mirror.until(lambda: len(site.bound_pods()) == 3, "the pods of train and short")
    node = site.api.find("v1/nodes", site.find_pod(site.bound_pods()[0])["spec"]["nodeName"])
    site.api.put(merged(node, {"metadata": {"annotations": {MAINTENANCE_AT: time_of(time.time() + 86_400)}}}))

    def rows(*login: str) -> dict[str, tuple]:
        listed = json.loads(dra("jobs", "-n", site.namespace, *login).out)
        return {
            one["name"]: (one["state"], one["reason"], *(each["summary"] for each in one["notes"])) for one in listed
        }

    expected = {
        "train": ("running", None, "Maintenance planned", "Run time ignored"),
        "short": ("running", None),
        "held": ("waiting", "JobSuspended"),
        "late": ("failed", "JobFailed"),
        "refused": ("waiting", "FailedCreate"),
        "chat": ("waiting", "FailedCreate"),
    }
    wait_until(lambda: rows(*researcher.login) == expected, "the rows of the researcher")
    site.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "root"}})
    binding = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRoleBinding", "metadata": {"name": site.namespace}}
    subjects = [{"kind": "ServiceAccount", "name": "root", "namespace": site.namespace}]
    site.create(binding | {"roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": subjects})
    assert rows("--kubeconfig", str(apart.operators.login_of(site.namespace, "root"))) == expected
    site.api.delete(f"{RBAC}/v1/clusterrolebindings", site.namespace)
    (event,) = site.api.items(
        "v1/events", namespace=site.namespace, selectors={"fieldSelector": "reason=MaintenancePlanned"}
    )
    assert (event["involvedObject"]["kind"], event["involvedObject"]["name"], event["count"]) == ("Job", "train", 1)

    site.remove("v1/events", event["metadata"]["name"])
    told = researcher.reads("explain job train")
    assert (event["message"] in told, '"3:00:00" is ignored' in told) == (True, True)
    assert "has failed (DeadlineExceeded)" in researcher.reads("explain job late")
    for subject in ("job refused", "deployment chat"):
        assert "no PriorityClass with name no was found" in researcher.reads(f"explain {subject}")


def test_the_view_goes_with_the_last_job(site, researcher):
    site.create(manifests.pod("lone", resourceClaims=[manifests.from_template("gpu", "gpus-8")]))
    wait_until(lambda: site.api.items(VIEWS, namespace=site.namespace), "the view")

    site.remove("v1/pods", "lone")

    wait_until(lambda: not site.api.items(VIEWS, namespace=site.namespace), "the end of the view", seconds=90)
