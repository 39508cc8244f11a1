"""Workloads without pods, and the notes on a job, in `dra jobs`, `dra explain` and the web view."""

import html
import json
import re

import pytest

from dra_apiserver.http_front import HttpFront
from dra_builders.shorthand import merged
from dra_cases.command import as_list, dra
from dra_cases.stuck_jobs import NOW, QUEUE, RUN_TIME, manifest, pod_spec, sound_job
from dra_cases.web_sites import site_of_objects
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.namespaces import OPT_IN_LABEL
from dra_scheduling.state.maintenance_window import MAINTENANCE_AT
from dra_scheduling.wire import read

EARLIER, TOMORROW = "2026-01-01T01:00:00Z", "2026-01-02T01:00:00Z"
QUOTA = 'Error creating: pods "w-x" is forbidden: exceeded quota: gpus, requested: 1, used: 4, limited: 4'
LIMIT = "Job has reached the specified backoff limit"
SUSPEND = {"spec": {"suspend": True}}


def stored(version, kind, name, owner=None, **fields):
    meta = {"namespace": "default", "uid": f"uid-{name}", "creationTimestamp": EARLIER}
    if owner:
        reference = {key: owner[key] for key in ("apiVersion", "kind")} | {"controller": True}
        meta["ownerReferences"] = [reference | {key: owner["metadata"][key] for key in ("name", "uid")}]
    return merged(manifest(version, kind, name, **fields), {"metadata": meta})


def workload(kind="Job", name="w", owner=None, scheduler="dra-scheduler"):
    """It wants two pods in the queue team."""
    spec = pod_spec(1, schedulerName=scheduler, restartPolicy="Never" if kind == "Job" else "Always")
    template = {"metadata": {"labels": {QUEUE: "team", "app": "w"}}, "spec": spec}
    rest = {"parallelism": 2} if kind == "Job" else {"replicas": 2, "selector": {"matchLabels": {"app": "w"}}}
    return stored("batch/v1" if kind == "Job" else "apps/v1", kind, name, owner, spec={"template": template, **rest})


def pod(owner, name="w-0", phase="Running", created=EARLIER):
    spec = pod_spec(1) if phase == "Pending" else pod_spec(1, nodeName="n0")
    made = stored("v1", "Pod", name, owner, spec=spec, status={"phase": phase})
    return merged(made, {"metadata": {"creationTimestamp": created, "labels": {QUEUE: "team"}}})


def refusal(about):
    involved = {"kind": about["kind"], **{key: about["metadata"][key] for key in ("name", "uid", "namespace")}}
    return stored(
        "v1", "Event", "e", involvedObject=involved, reason="FailedCreate", message=QUOTA, lastTimestamp=EARLIER
    )


def failed(job, time=EARLIER):
    why = {"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded", "message": LIMIT}
    return job | {"status": {"conditions": [why | {"lastTransitionTime": time}]}}


def text_of(page):
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", page.html)).split())


class Dumped:
    """A dump of these objects, one node and the queue team."""

    def __init__(self, *objects, node=None):
        world = sound_job(1, 1, 1, is_gang=False)
        self.objects = [merged(world.nodes[0], node or {}), *world.queues.values(), *objects]

    def dra(self, words):
        dump = dra("dump", "-f", "-", "-o", "json", text=as_list(map(outlined, self.objects))).out
        ended = dra(*words.split(), "-f", "-", "--now", NOW, text=dump)
        assert (ended.code, ended.err) == (0, "")
        return ended.out

    def rows(self, words=""):
        listed = json.loads(self.dra(f"jobs {words}"))
        return [
            (one["kind"], one["state"], one["reason"], *(each["summary"] for each in one["notes"])) for one in listed
        ]

    def pages(self):
        """The list of jobs, and the page that its first row links to."""
        site = site_of_objects(list(map(read, self.objects)), "--now", NOW)
        listing = site.get("/jobs")
        return text_of(listing), text_of(site.get(re.findall('href="(/jobs/[^"]*)"', listing.html)[0]))


def outlined(raw):
    """With a whole template, `dra` would play the controller and create the pods."""
    return (
        merged(raw, {"spec": {"template": {"spec": {"containers": None}}}})
        if "template" in raw.get("spec", {})
        else raw
    )


JOB, DEPLOYMENT, SET = workload(), workload("Deployment"), workload("StatefulSet")
REPLICAS = workload("ReplicaSet", "w-1", DEPLOYMENT)
OF_KUEUE = merged(JOB, SUSPEND | {"metadata": {"labels": {QUEUE_NAME_LABEL: "local"}}})
OF_JOBSET = merged(workload(name="w-a-0", owner=stored("jobset.x-k8s.io/v1alpha2", "JobSet", "w")), SUSPEND)


@pytest.mark.parametrize(
    ("objects", "row", "cause", "remedy"),
    [
        ([failed(JOB)], ("Job", "failed", "JobFailed"), LIMIT, "add a podFailurePolicy"),
        ([failed(JOB), pod(JOB, phase="Failed")], ("Job", "failed", "JobFailed"), LIMIT, "create it again"),
        (
            [merged(JOB, SUSPEND)],
            ("Job", "waiting", "JobSuspended"),
            "it is suspended",
            "kubectl patch job w -n default",
        ),
        ([OF_KUEUE], ("Job", "waiting", "JobNotAdmitted"), "LocalQueue local", "its Workload"),
        ([OF_JOBSET], ("JobSet", "waiting", "JobSuspended"), "Job w-a-0 is suspended", "resume JobSet w"),
        ([JOB, refusal(JOB)], ("Job", "waiting", "FailedCreate"), QUOTA, "tries again"),
        ([SET, refusal(SET)], ("StatefulSet", "waiting", "FailedCreate"), QUOTA, "tries again"),
        ([DEPLOYMENT, REPLICAS, refusal(REPLICAS)], ("Deployment", "waiting", "FailedCreate"), QUOTA, "tries again"),
    ],
)
def test_a_workload_without_pods_has_its_cause_everywhere(objects, row, cause, remedy):
    dump = Dumped(*objects)

    assert dump.rows("-q team") == [row]
    assert json.loads(dump.dra(f"explain {row[0]}/w"))["missingPods"]["reason"] == row[2]
    (listing, page), told = dump.pages(), " ".join(dump.dra(f"explain {row[0]}/w -o table").split())
    assert [cause in one for one in (dump.dra("jobs -o wide"), told, listing, page)] == [True] * 4
    assert (remedy in told, remedy in page) == (True, True)


def test_a_dump_with_outlines_of_templates_passes_the_check():
    dump = dra("dump", "-f", "-", text=as_list(map(outlined, [JOB, SET]))).out

    assert ("schedulerName" in dump, "template" in dra("check", "-", text=dump).out) == (True, False)


def test_a_failed_job_leaves_the_default_list_after_a_day():
    dump = Dumped(failed(JOB, "2025-12-31T01:04:00Z"))

    assert [len(dump.rows(words)) for words in ("", "--state failed", "--state finished", "w")] == [0, 1, 1, 1]
    assert Dumped(failed(JOB)).rows("--state waiting") == []


@pytest.mark.parametrize(("labels", "rows"), [({}, 0), ({OPT_IN_LABEL: "true"}, 1)])
def test_a_job_of_kube_scheduler_is_listed_only_where_its_pods_would_become_ours(labels, rows):
    namespace = merged(manifest("v1", "Namespace", "default"), {"metadata": {"labels": labels}})

    assert len(Dumped(namespace, failed(workload(scheduler="default-scheduler"))).rows()) == rows


@pytest.mark.parametrize(
    ("others", "rows"),
    [
        ([pod(JOB)], [("Job", "running", None, "Further pods are refused")]),
        ([pod(JOB), pod(JOB, "w-1")], [("Job", "running", None)]),
        ([pod(JOB, created=NOW)], [("Job", "running", None)]),
    ],
)
def test_a_refusal_is_a_note_while_some_pods_run_and_ends_with_the_next_pod(others, rows):
    dump = Dumped(JOB, refusal(JOB), *others)

    assert dump.rows() == rows
    assert ("exceeded quota" in dump.dra("explain job/w")) == (len(rows[0]) > 3)


def test_the_refusal_of_an_earlier_job_of_that_name_does_not_count():
    assert Dumped(merged(JOB, {"metadata": {"uid": "new"}}), refusal(JOB)).rows() == []


def test_an_administrator_reads_the_refusals_of_a_cluster(tmp_path):
    with HttpFront(Dumped(JOB, refusal(JOB)).objects) as server:
        source = ("--kubeconfig", str(server.kubeconfig(tmp_path)))
        said = [dra(*words, *source).out for words in (["jobs"], ["explain", "job/w"])]

    assert ["exceeded quota" in one for one in said] == [True, True]


def test_the_overview_counts_the_waiting_rows_of_the_list():
    site = site_of_objects(list(map(read, Dumped(merged(JOB, SUSPEND)).objects)))

    assert "/jobs/default/w/Job" in site.get("/").html


@pytest.mark.parametrize("phase", ["Pending", "Running"])
@pytest.mark.parametrize("is_on_pods", [False, True])
def test_a_wrong_run_time_is_said_once_on_its_job(phase, is_on_pods):
    wrong = {"metadata": {"annotations": {RUN_TIME: "3:00:00"}}}
    pods = [merged(pod(JOB, name, phase), wrong if is_on_pods else {}) for name in ("w-0", "w-1")]
    dump = Dumped(JOB if is_on_pods else merged(JOB, wrong), *pods)

    said = (dump.dra("jobs -o wide"), dump.dra("explain job/w -o table"), *dump.pages())

    assert [" ".join(one.split()).count('"3:00:00" is ignored') for one in said] == [1] * 4
    assert "Run time ignored" in dump.dra("jobs -o table")


@pytest.mark.parametrize(("run_time", "is_told"), [("1h", False), ("2d", True)])
def test_a_maintenance_is_said_on_the_job_that_outlasts_it(run_time, is_told):
    job = merged(JOB, {"metadata": {"annotations": {RUN_TIME: run_time}}})
    dump = Dumped(job, pod(JOB), node={"metadata": {"annotations": {MAINTENANCE_AT: TOMORROW}}})

    said = (dump.dra("jobs"), dump.dra("explain job/w"), dump.dra("explain pod/w-0"), *dump.pages())

    assert [f"maintenance of n0 is planned from {TOMORROW}" in one for one in said] == [is_told] * 5


@pytest.mark.parametrize(
    ("change", "is_told"),
    [({}, True), ({"nodes": ["n1"]}, False), ({"jobs": []}, False), ({"at": EARLIER, "until": NOW}, False)],
)
def test_a_user_without_nodes_hears_of_it_from_the_view(change, is_told):
    window = {"at": TOMORROW, "nodes": ["n0"], "jobs": [{"kind": "Pod", "name": "w-0"}]} | change
    view = stored("dra-scheduler.dev/v1alpha1", "QueueView", "default", status={"maintenance": [window]})
    site = site_of_objects([read(view), read(pod(None))], "--now", NOW)
    site.snapshot.is_partial = True

    assert ["maintenance of n0" in site.get(path).html for path in ("/jobs", "/pods/default/w-0")] == [is_told] * 2
