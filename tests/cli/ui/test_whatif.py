"""The what-if: its answers, its refusals, its page and its child process."""

import html
import json
import os
import pickle
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_builders import manifests
from dra_cases.web_sites import NOW, site_of_files, site_of_objects
from dra_cli.__main__ import main
from dra_cli.emulation.complete import complete
from dra_cli.manifests.load import load_text
from dra_cli.manifests.shipped_files import ROOT, WEB_VIEW_EXAMPLE
from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.simulate import settings_of
from dra_cli.simulation.whatif.manifest_effect import MOST_TRIES, answers
from dra_cli.simulation.whatif.pasted_manifest import beside, pasted_objects
from dra_cli.simulation.whatif.question_and_answer import PodProspect, WhatIfDepth, WhatIfQuestion
from dra_cli.simulation.whatif.runner import BUSY, MOST_ASKERS, REPLACED, WORKER, WhatIfRunner
from dra_cli.simulation.whatif.sample_manifests import SAMPLES, sample_text
from dra_cli.terminal.problems import UnusableInputError
from dra_scheduling.basics.features import DEFAULT_FEATURES
from dra_scheduling.model.pods import Node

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


def all_answers(site, text, **more):
    asked = question(site, text, **more)
    return list(answers(asked, beside(pasted_objects(asked), asked.namespace, site.snapshot.objects)))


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
    assert main(["simulate", str(tmp_path), "-o", "json"]) == 0
    result = json.loads(capsys.readouterr().out)

    found = all_answers(example, text)[-1]

    places = {one["spec"]["podName"]: one["spec"]["selectedNode"] for one in result["bindRequests"]}
    places |= {one["pod"].partition("/")[2]: one.get("node", "") for one in result["nominations"]}
    assert found.victims
    assert {one.pod.name: one.node for one in found.pods} == {k: v for k, v in places.items() if "what-if" in k}
    assert [str(one.pod) for one in found.victims] == [one["pod"] for one in result["evictions"]]
    assert [note for note in found.notes if "namespace" not in note] == []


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
    found = answer(cluster(node("a")), pod("new", schedulerName="default-scheduler", nodeSelektor={}))

    assert found.pods[0].message == "It is left to default-scheduler. Set schedulerName: dra-scheduler."
    assert "$.spec.nodeSelektor" in found.notes[0]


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


TEMPLATE = manifests.template("gpus", manifests.request("gpu", "gpu.nvidia.com"))
OWNED = pod("owned")
OWNED["metadata"]["ownerReferences"] = [{"apiVersion": "batch/v1", "kind": "Job", "name": "gone", "uid": "1"}]
OWNED["metadata"]["uid"] = "taken"
COPY = pod("copy") | {"metadata": {"name": "copy", "uid": "taken"}}
WRONG = {
    "comments": ("# nothing\n", "input", "-", "at least one object"),
    "syntax": ("kind: [Pod\n", "document 1", "line 2", "in a list"),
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


def stuck(folder, first=""):
    """A child that notes its process ID, prints a line and never ends."""
    noted = f"import os, signal; open({str(folder)!r} + f'/{{os.getpid()}}', 'w').close()"
    return [sys.executable, "-S", "-c", f"{noted}; print({first!r}, end='', flush=True); signal.pause()"]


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
    command = [sys.executable, "-S", "-c", f"print({lines!r}, end=''); raise SystemExit(7)"]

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
    waits = f"import os, time\nwhile not os.path.exists({str(gate)!r}): time.sleep(0.01)\nprint('{{}}')"
    runner, asked = WhatIfRunner([sys.executable, "-S", "-c", waits], wait_seconds=NEVER), question(cluster(), "")

    with ThreadPoolExecutor(MOST_ASKERS + 1) as threads:
        done = as_completed([threads.submit(runner.answer, asked, [], NEVER) for _ in range(MOST_ASKERS + 1)])
        first = next(done).result()
        gate.touch()

        assert [first.failure, *(one.result().failure for one in done)] == [BUSY, *[""] * MOST_ASKERS]


def test_the_child_ends_quietly_when_its_parent_is_gone():
    asked = replace(question(cluster(), ""), text=text_of(pod("new")))

    ended = subprocess.run(WORKER, input=pickle.dumps((asked, 1)) + b"[{", capture_output=True, check=False)

    assert (ended.returncode, ended.stdout, ended.stderr) == (1, b"", b"")
