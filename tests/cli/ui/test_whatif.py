"""The what-if: its answers, its refusals, its page and its child process."""

import html
import json
import os
import random
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import closing
from itertools import count, islice
from multiprocessing import Pipe
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders import manifests
from dra_builders.gpu_worlds import GPU_CLASS, gpu_classes, gpu_manifests, queue
from dra_builders.gpu_worlds import NOW as SECONDS
from dra_builders.queue_lines import line_world
from dra_builders.shorthand import merged
from dra_cases.command import dra
from dra_cases.web_sites import NOW, site_of_files, site_of_objects
from dra_cli.__main__ import main
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import Manifest, RawManifests, load, load_text
from dra_cli.manifests.shipped_files import ROOT, WEB_VIEW_EXAMPLE
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.simulate import settings_of
from dra_cli.simulation.whatif.manifest_effect import MOST_TRIES, answers
from dra_cli.simulation.whatif.pasted_manifest import added_to_cluster, pasted_objects
from dra_cli.simulation.whatif.question_and_answer import PodProspect, WhatIfAnswer, WhatIfDepth, WhatIfQuestion
from dra_cli.simulation.whatif.runner import BUSY, MOST_ASKERS, REPLACED, WhatIfRunner
from dra_cli.simulation.whatif.sample_manifests import SAMPLES, queue_sample, sample_text
from dra_cli.simulation.whatif.worker_protocol import BEGUN, Ask
from dra_controlplane.waiting import wait_until
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.basics.features import DEFAULT_FEATURES
from dra_scheduling.basics.times import time_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import key_of, write

pytestmark = pytest.mark.slow

GPU = "nvidia.com/gpu"
MARKUP = "</textarea><script>alert(1)</script>"
NEVER = 3_600
BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [{', '.join([f'*a{n}'] * 9)}]\n" for n in range(12))


def node(name, gpus=2):
    return manifests.node(name, resources={"cpu": "8", "memory": "8Gi", GPU: str(gpus)})


def pod(name, gpus=2, **spec):
    return manifests.pod(name, limits={GPU: gpus}, **spec)


def text_of(*raws):
    return "\n".join(map(json.dumps, raws))


def cluster(*raws):
    world = complete(load_text("cluster.json", text_of(*raws)))
    assert not world.problems
    return site_of_objects(world.objects)


def question(site, text, **more):
    snapshot = site.snapshot
    return WhatIfQuestion(text=text, namespace="default", now=snapshot.now, arguments=snapshot.arguments, **more)


def asked_answers(site, text, **more):
    asked = question(site, text, **more)
    return answers(asked, added_to_cluster(pasted_objects(asked), asked.namespace, site.snapshot.objects))


def all_answers(site, text, **more):
    return list(asked_answers(site, text, **more))


def answer(site, *raws):
    return all_answers(site, text_of(*raws))[-1]


def typed(page):
    return html.unescape(re.search(r"<textarea[^>]*>\n(.*)</textarea>", page.html, re.DOTALL)[1])


@pytest.fixture(scope="module")
def example():
    return site_of_files("--example")


def test_a_sample_gets_the_answer_of_dra_simulate_on_a_dump(example, tmp_path, capsys):
    text = sample_text(SAMPLES["job"], example.snapshot)
    (tmp_path / "new.yaml").write_text(text)
    main(["dump", "-f", str(WEB_VIEW_EXAMPLE), "-o", "json"])
    (tmp_path / "dump.json").write_text(capsys.readouterr().out)
    assert main(["simulate", str(tmp_path), "--reclaim-delay-seconds", "off", "-o", "json"]) == 0
    result = json.loads(capsys.readouterr().out)

    found = all_answers(example, text)[-1]

    places = {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in result["bindRequests"]}
    places |= {one["pod"].partition("/")[2]: one.get("node", "") for one in result["nominations"]}
    assert found.victims
    assert {one.pod.name: one.node for one in found.pods} == {k: v for k, v in places.items() if "what-if" in k}
    assert [str(one.pod) for one in found.victims] == [one["pod"] for one in result["evictions"]]
    assert [note for note in found.notes if "namespace" not in note] == []


@pytest.mark.parametrize(
    "folder", [WEB_VIEW_EXAMPLE, ROOT / "docs/examples/pod-rules.yaml", ROOT / "manifests/samples/instancetypes"]
)
def test_stored_objects_are_completed_as_their_dump_is(folder):
    objects = complete(load([str(folder)]), now=NOW).objects
    dump = tuple(Manifest(file="dump", raw=write(one)) for one in objects)

    stored, dumped = complete(RawManifests(stored=objects)), complete(RawManifests(manifests=dump))

    assert (stored.objects, stored.workloads) == (dumped.objects, dumped.workloads)


@pytest.mark.parametrize("lost", [PodGroup, ResourceClaim])
def test_controllers_catch_up_in_a_stored_cluster_as_in_its_dump(lost):
    def as_it_runs(one):
        one = replace(one, metadata=replace(one.metadata, creation_timestamp=NOW))
        if not isinstance(one, Pod):
            return one
        claims = () if lost is ResourceClaim else one.status.resource_claim_statuses
        return replace(one, status=replace(one.status, phase="Pending", resource_claim_statuses=claims))

    gang = manifests.workload("Job", "gang", 2, resourceClaims=[manifests.from_template("gpu", "gpus")])
    gang["metadata"]["annotations"] = {"kai.scheduler/batch-min-member": "2"}
    whole = complete(load_text("cluster.json", text_of(node("a"), TEMPLATE, gang)), now=NOW)
    objects = [as_it_runs(one) for one in whole.objects if not isinstance(one, lost)]

    found = complete(RawManifests(stored=objects)).objects

    assert not whole.problems
    assert (
        found
        == complete(RawManifests(manifests=tuple(Manifest(file="dump", raw=write(one)) for one in objects))).objects
    )
    assert lost in map(type, found)


def test_what_would_happen_anyway_is_not_shown():
    site = cluster(node("a"), node("b", 1), pod("low", nodeName="a"), pod("high", priority=9), pod("huge", 9))

    found = answer(site, pod("new", 1))

    assert [(one.pod.name, one.prospect, one.node) for one in found.pods] == [("new", PodProspect.STARTS, "b")]
    assert (found.depth, found.victims, found.others) == (WhatIfDepth.COMPARED, (), ())


def test_victims_are_named_with_the_pod_that_they_leave_for():
    found = answer(cluster(node("a"), pod("low", nodeName="a")), pod("new", priority=9))

    assert [(one.prospect, one.node, one.devices) for one in found.pods] == [(PodProspect.EVICTS, "a", f"{GPU}=2")]
    assert [(one.pod.name, one.node, one.preemptor) for one in found.victims] == [("low", "a", "default/new")]


def test_a_waiting_pod_that_is_overtaken_is_named():
    found = answer(cluster(node("a"), pod("old")), pod("new", priority=9))

    assert [(one.pod.name, one.before, one.after) for one in found.others] == [
        ("old", PodProspect.STARTS, PodProspect.WAITS)
    ]


def test_a_pasted_node_shows_who_would_start_on_it():
    found = answer(cluster(node("a"), pod("big", 4)), node("b", 4))

    assert [(one.pod.name, one.after, one.message) for one in found.others] == [
        ("big", PodProspect.STARTS, "on node b")
    ]


def test_a_pod_that_fits_no_node_gets_a_nodeclaim():
    site = site_of_files("-f", ROOT / "manifests/samples/instancetypes", "--now", NOW)

    found = all_answers(site, (ROOT / "manifests/samples/new-node.yaml").read_text())[-1]

    assert [one.prospect for one in found.pods] == [PodProspect.NEW_NODE]
    assert [row[0] for row in found.node_claims.rows] == [found.pods[0].node_claim]


def test_pods_that_wait_for_one_reason_share_a_row():
    job = manifests.workload("Job", "new", 30, containers=pod("any", 4)["spec"]["containers"])

    found = answer(cluster(node("a")), job)

    assert [(one.pod.name, one.more, one.prospect) for one in found.pods] == [("new-0", 29, PodProspect.WAITS)]
    assert GPU in found.pods[0].message


def test_a_pod_of_another_scheduler_is_told_what_to_set():
    found = answer(cluster(node("a")), pod("new", schedulerName="default-scheduler"))

    assert found.pods[0].message == "It is left to default-scheduler. Set schedulerName: dra-scheduler."


def test_a_long_line_is_played_only_on_request():
    side = int(MOST_TRIES**0.5) + 1
    others = (node(f"cpu-{number}", 0) for number in range(side))
    site = cluster(node("a"), *others, *(pod(f"old-{number}", priority=5) for number in range(side)))
    text = text_of(pod("new", priority=1))

    (ahead,), whole = all_answers(site, text), all_answers(site, text, schedules_waiting=True)[-1]

    assert (ahead.depth, ahead.waiting, ahead.pods[0].prospect) == (WhatIfDepth.AHEAD, side, PodProspect.STARTS)
    assert (whole.depth, whole.pods[0].prospect) == (WhatIfDepth.COMPARED, PodProspect.WAITS)


def test_ahead_of_the_line_a_reservation_still_holds():
    old = pod("old") | {"status": {"conditions": [{"type": "PodScheduled", "status": "False"}]}}
    old["metadata"]["creationTimestamp"] = "2026-01-01T08:00:00Z"
    runs = pod("runs", 1, nodeName="a", activeDeadlineSeconds=7200) | {"status": {"phase": "Running", "startTime": NOW}}
    world = complete(load_text("cluster.json", text_of(node("a"), runs, old)), now=NOW)
    played = SimulatedCluster(world.objects, settings_of(world, DEFAULT_FEATURES, "pack"), (), NOW)
    played.plan()

    ahead, *_ = all_answers(site_of_objects(played.api.objects.values()), text_of(pod("new", 1)))

    assert (ahead.depth, ahead.pods[0].prospect) == (WhatIfDepth.AHEAD, PodProspect.WAITS)
    assert "reserved" in ahead.pods[0].message


def in_queues(line):
    """The cluster of a line of `queue_lines`, whose claims ask for the class that queues count."""
    text = text_of(*gpu_classes(), *gpu_manifests(line_world(line)))
    world = complete(load_text("cluster.json", text.replace('ClassName": "a"', f'ClassName": "{GPU_CLASS}"')))
    return site_of_objects(world.objects, "--now", time_of(SECONDS))


def changed_queue(site, name, **gpu):
    """The Queue as `kubectl get` prints it, with other terms."""
    raw = write(site.snapshot.by_key(Queue)["", name])
    raw["spec"]["resources"]["gpu"] |= gpu
    return raw


def test_a_larger_quota_says_who_would_start_and_who_would_be_evicted():
    site = in_queues("2 | a q0 w0; b q0 | b1=2 | a1=2")

    found = answer(site, changed_queue(site, "a", quota=2))

    assert [(one.queue, one.field, one.before, one.after) for one in found.queues] == [
        ("a", "spec.resources.gpu.quota", "0", "2")
    ]
    assert [(one.before, one.after) for one in found.others] == [(PodProspect.WAITS, PodProspect.EVICTS)]
    assert [(one.queue, one.reason, one.preemptor) for one in found.victims] == [
        ("b", "Reclaim", str(found.others[0].pod))
    ]


def test_a_changed_queue_has_the_victims_that_the_command_names_even_if_they_go_later(tmp_path):
    guarded = queue("b", {"quota": 0, "spec": {"reclaimMinRuntime": "2h"}})
    runs = pod("runs", nodeName="n") | {"status": {"phase": "Running", "startTime": NOW}}
    pods = [
        merged(one, {"metadata": {"labels": {"kai.scheduler/queue": name}}})
        for one, name in ((runs, "b"), (pod("new"), "a"))
    ]
    objects, edit = (node("n"), queue("a", {"quota": 0, "limit": 0}), guarded, *pods), queue("a", {"quota": 2})
    (file := tmp_path / "edit.json").write_text(text_of(edit))

    named = json.loads(dra("simulate", "-", str(file), "--now", NOW, text=text_of(*objects)).out)["evictions"]

    shown = [(str(one.pod), one.reason, one.preemptor) for one in answer(cluster(*objects), edit).victims]
    assert shown == [(one["pod"], one["reason"], one["for"]) for one in named]
    assert shown == [("default/runs", "Reclaim", "default/new")]


def test_a_smaller_quota_lets_another_queue_reclaim():
    site = in_queues("2 | a q2; b q2 w0 | b1=2 | a1=2")

    found = answer(site, changed_queue(site, "b", quota=0))

    assert [one.queue for one in found.victims] == ["b"]


@pytest.mark.parametrize(
    ("terms", "limit", "verdict"),
    [
        ("l1", -1, "1 waiting pod would start now. No running pod would be evicted."),
        ("", 1, "1 waiting pod would no longer start. No running pod would be evicted."),
        ("l3", 4, "No pod would start or be evicted for it."),
    ],
)
def test_the_page_says_what_another_limit_changes(terms, limit, verdict):
    site = in_queues(f"2 | a q1 {terms} | | a1=2")

    page = site.get("/what-if", {"manifest": text_of(changed_queue(site, "a", limit=limit))})

    assert (verdict in page.html, "spec.resources.gpu.limit" in page.html) == (True, True)


@pytest.mark.parametrize(
    ("limit", "shown"),
    [({"quota": 1}, [("limit", "3", "unlimited")]), ({"limit": 3}, [("quota", "1", "not set")])],
)
def test_an_omitted_number_is_shown_as_what_it_means(limit, shown):
    site = in_queues("2 | a q1 l3 | |")
    edit = changed_queue(site, "a")
    edit["spec"]["resources"]["gpu"] = {"overQuotaWeight": 1, **limit}

    assert [(one.field.rpartition(".")[2], one.before, one.after) for one in answer(site, edit).queues] == shown


@pytest.mark.parametrize(("limit", "stopped"), [(76, ["moe-train-0", "moe-train-1"]), (77, [])])
def test_a_lower_limit_stops_the_gang_whose_nodes_are_on_their_way(example, limit, stopped):
    found = answer(example, changed_queue(example, "language", limit=limit))

    assert [(one.pod.name, one.before, one.after) for one in found.others] == [
        (name, PodProspect.NEW_NODE, PodProspect.WAITS) for name in stopped
    ]
    assert all("would exceed its gpu limit: 77 > 76" in one.message for one in found.others)


def test_a_gang_is_told_of_the_limit_of_the_nodepool(example):
    text = sample_text(SAMPLES["job"], example.snapshot).replace("count: 4", "count: 8")

    ahead = next(asked_answers(example, text.replace('"2"', '"12"').replace("parallelism: 2", "parallelism: 12")))

    assert "the limits of NodePool b200 (cpu: 768)" in ahead.pods[0].wait.cause


TEAMS = text_of(
    node("a"),
    *gpu_classes(),
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default"}},
    {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "urgent"}, "value": 50},
    queue("research", {"quota": 2, "spec": {"deviceResources": [{"name": "hopper", "deviceClasses": [GPU_CLASS]}]}}),
    queue("speech", {"quota": 1, "parent": "research"}),
)
SPEECH = """
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: speech}
spec: {parentQueue: research, resources: {gpu: {quota: 2}}, deviceResources: [{name: hopper, limit: 2}]}
"""
TRAINING = """
apiVersion: jobset.x-k8s.io/v1alpha2
kind: JobSet
metadata: {name: training, namespace: default, labels: {kai.scheduler/queue: speech}}
spec:
  replicatedJobs:
    - name: workers
      template:
        spec:
          template: {spec: {schedulerName: dra-scheduler, priorityClassName: urgent, containers: [{name: c, image: i}]}}
"""
CLAIM = f"""
apiVersion: resource.k8s.io/v1
kind: ResourceClaim
metadata: {{name: gpus}}
spec: {{devices: {{requests: [{{name: gpu, exactly: {{deviceClassName: {GPU_CLASS}, count: 2}}}}]}}}}
"""
TYPOS = [
    (SPEECH, "name: speech", "name: speach", "so this is a new one; did you mean speech?"),
    (SPEECH, "research", "reserch", "queue reserch, does not exist; did you mean research?"),
    (SPEECH, "hopper", "hoper", "did you mean hopper?"),
    (SPEECH, "hopper,", "ada, nodeSelector: {model: l4},", "no ready node has a device of ada"),
    (SPEECH, "hopper,", "nic, deviceClasses: [nics],", "DeviceClass nics of nic does not exist"),
    (SPEECH, "quota", "qouta", "expected quota"),
    (SPEECH, "kind: Queue", "kind: Quota", "does not read them: scheduling.run.ai/v2 Quota"),
    (SPEECH, "scheduling.run.ai", "kai.scheduler", "expected scheduling.run.ai/v2"),
    (CLAIM, "count", "cuont", "did you mean count?"),
    (TRAINING, "labels", "lables", "did you mean labels?"),
    (TRAINING, "namespace: default", "namespace: defualt", "no namespace defualt; did you mean default?"),
    (TRAINING, "scheduler/queue", "scheduler/qeue", "it reads the label kai.scheduler/queue"),
    (TRAINING, "urgent", "urgnet", "did you mean urgent?"),
    (TRAINING, "template: {spec", "templat: {spec", "JobSet training would create no pod"),
]


@pytest.fixture
def verdict_and_page(monkeypatch):
    site = site_of_objects(complete(load_text("cluster.json", TEAMS)).objects)

    def in_this_process(_runner, asked, *_):
        try:
            return all_answers(site, asked.text)[-1]
        except UnusableInputError as error:
            return WhatIfAnswer(problems=error.problems)

    def ask(text):
        page = html.unescape(site.get("/what-if", {"manifest": text}).html)
        return "".join(re.findall(r'(?s)id="verdict".*?<strong>(.*?)</strong>', page)), page

    monkeypatch.setattr(WhatIfRunner, "answer", in_this_process)
    return ask


@pytest.mark.parametrize(("text", "right", "wrong", "words"), TYPOS, ids=[one[2] for one in TYPOS])
def test_a_typo_is_named_and_never_said_to_change_nothing(verdict_and_page, text, right, wrong, words):
    verdict, page = verdict_and_page(text.replace(right, wrong))

    assert words in page
    assert verdict.startswith(("The manifest may have a mistake.", "This answer is incomplete.")) or not verdict
    assert "No pod would" not in page


@pytest.mark.parametrize(
    ("text", "verdict"),
    [
        (SPEECH, "No pod would start or be evicted for it."),
        (TRAINING, "The pod would start now."),
        (SPEECH.replace("speech", "audio"), "No pod would start or be evicted for it. It creates Queue audio."),
        (f"{SPEECH}---{TRAINING}".replace("speech", "speech2"), "The pod would start now. It creates Queue speech2."),
    ],
    ids=["queue", "workload", "new queue", "near name in use"],
)
def test_a_manifest_without_a_typo_is_not_doubted(verdict_and_page, text, verdict):
    assert verdict_and_page(text)[0] == verdict


@pytest.mark.parametrize(("text", "right", "wrong", "words"), [TYPOS[0], TYPOS[1], TYPOS[8]], ids=range(3))
def test_dra_simulate_warns_of_a_typo_in_the_change_to_a_dump(tmp_path, text, right, wrong, words):
    dump = text_of(*map(write, complete(load_text("cluster.json", TEAMS)).objects))

    def warnings(change):
        (file := tmp_path / "change.yaml").write_text(change)
        return [line for line in dra("simulate", "-", str(file), text=dump).err.splitlines() if "warning" in line]

    assert (warnings(text), [words in line for line in warnings(text.replace(right, wrong))]) == ([], [True])


def test_a_queue_alone_is_compared_with_the_same_cluster_as_one_with_other_objects():
    site = in_queues("2 | a q0 w0; b q0 | b1=2 | a1=2")
    changed = changed_queue(site, "a", quota=2), queue("new", {"quota": 0})

    assert answer(site, *changed) == answer(site, *changed, TEMPLATE)
    assert answer(site, *changed).others


def test_an_edited_copy_of_a_queue_is_validated_despite_its_uid():
    site = in_queues("2 | a q1 | |")

    with pytest.raises(UnusableInputError) as raised:
        answer(site, changed_queue(site, "a", quota=-5))

    assert [(one.object, one.path) for one in raised.value.problems] == [("Queue a", "$.spec.resources.gpu.quota")]


def test_in_a_long_line_only_the_first_jobs_of_a_changed_queue_get_a_turn():
    side = int(MOST_TRIES**0.5) + 1
    queues = queue("a", {"quota": 2, "limit": 0}), queue("b", {"quota": 2})
    waiting = [pod("mine"), *(pod(f"old-{number}") for number in range(side))]
    for one in waiting:
        one["metadata"]["labels"] = {"kai.scheduler/queue": "a" if one is waiting[0] else "b"}
    site = cluster(node("a"), *(node(f"cpu-{number}", 0) for number in range(side)), *queues, *waiting)

    (found,) = all_answers(site, text_of(changed_queue(site, "a", limit=2)))

    assert (found.depth, found.tried, [(one.pod.name, one.after) for one in found.others]) == (
        WhatIfDepth.AHEAD,
        1,
        [("mine", PodProspect.STARTS)],
    )
    assert all_answers(site, text_of(changed_queue(site, "b", quota=0)))[0].tried == MOST_TRIES // (side + 1)


def test_the_sample_queue_changes_only_quota_and_limit_and_has_an_effect(example):
    found = all_answers(example, typed(example.get("/what-if?sample=queue")))[-1]

    assert {one.field.rpartition(".")[2] for one in found.queues} <= {"quota", "limit"}
    assert (bool(found.queues), bool(found.others), bool(found.victims), found.notes) == (True, True, True, ())


def test_without_queues_the_sample_creates_the_default_queue():
    site = cluster(node("a"))

    assert ("name: default-queue" in (text := queue_sample(site.snapshot)), all_answers(site, text)[-1].notes) == (
        True,
        (),
    )


def test_the_dra_nodes_of_the_example_serve_a_job_with_an_extended_resource(example):
    job = manifests.workload("Job", "new", 1, containers=pod("any", 8)["spec"]["containers"], priority=100)
    job["metadata"]["labels"] = {"kai.scheduler/queue": "language"}

    (row,) = next(iter(all_answers(example, text_of(job)))).pods

    assert (row.prospect, row.node[:1], row.devices.count("gpu-")) == (PodProspect.EVICTS, "h", 8)


def test_a_job_that_would_wait_gets_cause_start_and_remedy():
    job = manifests.workload("Job", "new", 1, containers=pod("any", 4)["spec"]["containers"])

    page = cluster(node("a")).get("/what-if", {"manifest": text_of(job)})

    card = page.html.partition("would wait</h2>")[2].partition("<details>")[0]
    assert re.findall(r"<dt>(.*?)</dt>", card)[:2] == ["Start", "Would help"]
    assert (GPU in card, "2 instead of 4" in card) == (True, True)


TEMPLATE = manifests.template("gpus", manifests.request("gpu", "gpu.nvidia.com"))
OWNED = pod("owned")
OWNED["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "name": "gone", "uid": "1"}]
OWNED["metadata"]["uid"] = "taken"
COPY = pod("copy") | {"metadata": {"name": "copy", "uid": "taken"}}
WRONG = {
    "comments": ("# nothing\n", "input", "-", "at least one object"),
    "syntax": ("kind: [Pod\n", "document 1", "line 2", "expected valid YAML"),
    "type": (text_of(pod("new", priority="high")), "Pod default/new", "$.spec.priority", "expected"),
    "bomb": (BOMB, "document 1", "line", "aliases"),
    "depth": ("[" * 100_000, "document 1", "", "nest"),
    "replicas": (
        text_of(manifests.workload("Deployment", "a", 10**5)),
        "Deployment default/a",
        "$.spec",
        "most 10000 pods",
    ),
    "million": (text_of(manifests.workload("Job", "a", 10**6)), "Job default/a", "$.spec.parallelism", "got 1000000"),
    "name": (text_of(pod("old")), "Pod default/old", "$.metadata.name", "a new name"),
    "owner": (text_of(manifests.workload("Job", "gone", 1)), "Job default/gone", "$.metadata.name", "a new name"),
    "uid": (text_of(COPY), "Pod default/copy", "$.metadata.uid", "no UID"),
    "other template": (
        text_of(manifests.template("gpus", manifests.request("gpu", "other"))),
        "ResourceClaimTemplate default/gpus",
        "$.metadata.name",
        "a new name",
    ),
}


@pytest.mark.parametrize(("text", "subject", "path", "words"), WRONG.values(), ids=WRONG)
def test_a_wrong_manifest_is_refused_with_object_and_path(text, subject, path, words):
    with pytest.raises(UnusableInputError) as raised:
        all_answers(cluster(node("a"), pod("old"), OWNED, TEMPLATE), text)

    (problem,) = raised.value.problems
    assert (problem.object, path in problem.path, words in problem.message) == (subject, True, True), problem


def test_a_template_that_the_cluster_has_may_be_repeated():
    assert answer(cluster(node("a"), TEMPLATE), TEMPLATE, pod("new")).pods[0].node == "a"


@pytest.mark.parametrize("text", ["", "manifest", "./manifest", "-"])
def test_pasted_text_names_no_file(text, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("manifest").write_text(text_of(pod("new")))

    with pytest.raises(UnusableInputError):
        all_answers(cluster(node("a")), text)


def test_the_page_answers_in_the_chosen_namespace_and_leaves_no_trace():
    site = cluster(node("a"), pod("low", nodeName="a"))
    text = f"# {MARKUP}\n---\n{text_of(pod('new', priority=9))}"
    before = site.snapshot.objects

    page = site.get("/what-if", {"manifest": text, "namespace": "team"})

    assert "The pod would start once other pods have left. 1 running pod would be evicted." in page.html
    assert "team/new" in page.html
    assert 'href="/pods/default/low"' in page.html
    assert (typed(page), MARKUP in page.html) == (text, False)
    assert site.snapshot.objects == before


@pytest.mark.parametrize(
    ("text", "namespace", "words"),
    [
        (" \n", "default", "expected at least one object"),
        ("#" * 300_000, "default", "too large: expected at most 256 KiB, got 293 KiB"),
        ("kind: Pod", MARKUP, "small letters"),
        (text_of(pod(MARKUP)), "default", "$.metadata.name"),
    ],
    ids=["empty", "large", "namespace", "name"],
)
def test_the_page_keeps_the_text_that_it_refuses(text, namespace, words):
    page = cluster(node("a")).get("/what-if", {"manifest": text, "namespace": namespace})

    assert (words in page.html, typed(page), MARKUP in page.html) == (True, text, False)


@pytest.mark.parametrize("name", SAMPLES)
def test_in_an_empty_cluster_a_sample_waits(name):
    site = site_of_objects([])

    found = all_answers(site, typed(site.get(f"/what-if?sample={name}")))[-1]

    assert {one.prospect for one in found.pods} == {PodProspect.WAITS}


def test_a_user_of_one_namespace_is_told_what_the_answer_needs():
    site = cluster(pod("mine"))
    site.snapshot.is_partial, site.snapshot.unseen = True, frozenset({Node})

    page = site.get("/what-if", {"manifest": "kind: Pod"})

    assert "You may not list nodes." in page.html
    assert ('id="answer"' in page.html, typed(page)) == (False, "kind: Pod")


AWAITS_QUESTION = """
import os
read = b""
while b"Ask" not in read:
    read += os.read(0, 4096) or os._exit(1)
"""
"""A child answers only once it is asked, as the worker does. An earlier line would belong to no question."""


def stuck(folder):
    """A child that notes its process ID and never ends."""
    noted = f"import os, signal; open({str(folder)!r} + f'/{{os.getpid()}}', 'w').close()"
    return [sys.executable, "-S", "-c", f"{noted}; signal.pause()"]


def assert_all_ended(folder):
    for file in folder.iterdir():
        with pytest.raises(ProcessLookupError):
            os.kill(int(file.name), 0)


def test_a_child_is_stopped_at_its_budget_even_if_it_reads_nothing(tmp_path, example):
    found = WhatIfRunner(stuck(tmp_path)).answer(question(example, ""), example.snapshot.objects, 0.2)

    assert "stopped at its budget of 0.2 s" in found.failure
    assert_all_ended(tmp_path)


def test_the_last_whole_answer_of_a_child_that_dies_is_kept():
    lines = '{"depth": "ahead"}\n{"depth": "in-line"}\n{"dep'
    command = [sys.executable, "-S", "-c", f"{AWAITS_QUESTION}print({lines!r}, end=''); raise SystemExit(7)"]

    found = WhatIfRunner(command).answer(question(cluster(), ""), [], NEVER)

    assert (found.depth, "exit code 7" in found.notes[0]) == (WhatIfDepth.IN_LINE, True)


def test_a_newer_question_stops_one_that_takes_long(tmp_path):
    runner, asked = WhatIfRunner(stuck(tmp_path), wait_seconds=0.05), question(cluster(), "")

    with ThreadPoolExecutor() as threads:
        both = [threads.submit(runner.answer, asked, [], NEVER) for _ in range(2)]
        first = next(as_completed(both)).result()
        # A third question may get its turn before the second one, and then stops nothing.
        while not all(one.done() for one in both):
            runner.answer(asked, [], 0.01)

    assert first.failure == REPLACED
    assert_all_ended(tmp_path)


def test_only_a_few_questions_wait(tmp_path):
    gate = tmp_path / "gate"
    waits = f"{AWAITS_QUESTION}import time\nwhile not os.path.exists({str(gate)!r}): time.sleep(0.01)\nprint('{{}}')"
    runner, asked = WhatIfRunner([sys.executable, "-S", "-c", waits], wait_seconds=NEVER), question(cluster(), "")

    with ThreadPoolExecutor(MOST_ASKERS + 1) as threads:
        done = as_completed([threads.submit(runner.answer, asked, [], NEVER) for _ in range(MOST_ASKERS + 1)])
        first = next(done).result()
        gate.touch()

        assert [first.failure, *(one.result().failure for one in done)] == [BUSY, *[""] * MOST_ASKERS]


def endless(folder):
    """The real worker, whose questions note their process ID and give one answer. That of "endless" never ends."""
    program = f"""
import os, signal
from dra_cli.simulation.whatif import question_and_answer, worker
def answers(question, warm):
    open({str(folder)!r} + f"/{{os.getpid()}}", "w").close()
    yield question_and_answer.WhatIfAnswer(waiting=len(warm.objects), notes=(str(os.getppid()),))
    warm.objects.clear()
    if question.text == "greedy":
        raise MemoryError
    if question.text == "endless":
        signal.pause()
worker.main(answers)
"""
    return [sys.executable, "-c", program]


def test_the_worker_outlasts_questions_that_are_stopped_or_fail(tmp_path):
    runner, site = WhatIfRunner(endless(tmp_path), wait_seconds=0.01), cluster(node("a"))
    times = count(SECONDS)

    def ask(text):
        asked = question(site_of_objects([], "--now", time_of(next(times))), text)
        return runner.answer(asked, site.snapshot.objects, NEVER)

    with closing(runner), ThreadPoolExecutor() as threads:
        first, greedy = ask("quick"), ask("greedy")
        stopped = threads.submit(ask, "endless")
        wait_until(lambda: len(list(tmp_path.iterdir())) == 3, "the endless question to begin")

        assert (first.waiting, ask("quick")) == (1, first)
        assert "too much memory" in greedy.notes[0]
        assert REPLACED in {stopped.result().failure, *stopped.result().notes}
        assert "budget of 0.2 s" in repr(runner.answer(question(site, "endless"), site.snapshot.objects, 0.2))
        ask("quick")
        assert_all_ended(tmp_path)


def test_the_worker_and_its_question_end_quietly_when_the_parent_is_gone(tmp_path):
    asked, (theirs, ours) = question(cluster(), "endless"), Pipe(duplex=False)
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}

    with theirs, subprocess.Popen(endless(tmp_path), stdin=theirs.fileno(), **pipes) as worker:
        with ours:
            ours.send({})
            ours.send(Ask(asked, NEVER))
            assert (worker.stdout.readline(), worker.stdout.readline()[:1]) == (BEGUN + b"\n", b"{")

        # The question shares standard error, which is closed only once both have ended.
        assert (worker.stdout.read(), worker.stderr.read(), worker.wait()) == (b"", b"", 1)


@pytest.fixture(scope="module")
def runner():
    with closing(WhatIfRunner()) as one:
        yield one


def assert_as_fresh(runner, site, text):
    fast = runner.answer(question(site, text), site.snapshot.objects, NEVER)
    assert fast == all_answers(site, text)[-1]
    return fast


def history(seed):
    """Yield a cluster again and again while its scheduler binds, evicts and reserves, and pods and nodes change."""
    dice = random.Random(seed)
    line = "4+4+4+4 | a q6; b q2; c q8 | a1=2x2@0,1 b1-2=1@0 b3=2@1 b4=4@2 b5=3@3 | b6=4x2 a2=2"
    world = in_queues(line).snapshot
    played = SimulatedCluster(world.objects, world.settings, (), world.now)
    api = played.api
    while True:
        yield site_of_objects(api.objects.values(), "--now", time_of(api.time))
        played.run_for(dice.choice((1, 40, 900)))
        if running := [one for one in api.of(Pod) if one.spec.node_name]:
            api.delete(dice.choice(running))
        one = dice.choice(api.of(Node))
        api.put(replace(one, spec=replace(one.spec, unschedulable=dice.random() < 0.3)))


def test_the_worker_answers_as_a_fresh_simulation_does_while_the_cluster_changes(runner):
    seen = set()

    for step, site in enumerate(islice(history(seed=0), 4)):
        workload = sample_text(SAMPLES["pod" if step % 2 else "job"], site.snapshot, "c")
        for text in (workload, text_of(changed_queue(site, "b", quota=14))):
            found = assert_as_fresh(runner, site, text)
            seen |= {one.prospect for one in found.pods} | {one.after for one in found.others}

    assert seen >= {PodProspect.STARTS, PodProspect.EVICTS}


def test_the_worker_answers_as_a_fresh_simulation_does_in_the_example(runner):
    site = site_of_files("--example")
    text, snapshot = sample_text(SAMPLES["job"], site.snapshot), site.snapshot
    runner.prepare(snapshot.arguments, snapshot.objects)
    cordoned = snapshot.by_key(Node)["", "h200-c5"]
    snapshot.change(Node, key_of(cordoned), replace(cordoned, spec=replace(cordoned.spec, unschedulable=True)))

    assert assert_as_fresh(runner, site, text).pods
