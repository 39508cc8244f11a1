"""The pages of queues, the line, jobs, NodeClaims and the search, against the commands that say the same."""

import html
import json
import random
import re

import pytest
from msgspec.structs import replace

from dra_cases.web_sites import NOW, site_of_files, site_of_objects
from dra_cli.__main__ import main
from dra_cli.manifests.shipped_files import WEB_VIEW_EXAMPLE
from dra_reports.listings import queue_positions as line_columns
from dra_reports.listings.job_summaries import job_summaries
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.podgroups import PodGroup, QueuePosition
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.device_faults import DEVICE_FAULT
from dra_scheduling.model.device_taint_rules import DeviceTaintRule
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.wire import key_of, read

MARKUP = '<img src=x onerror="alert(1)">'
PAGES = ("/queues", "/jobs", "/nodeclaims", "/search?q=img", "/jobs?model=x&queue=x&namespace=x&reason=x&page=9")


@pytest.fixture(scope="module")
def example():
    return site_of_files("--example")


def copy_of(example, keep=lambda _: True):
    return site_of_objects(filter(keep, example.snapshot.objects), "--now", example.snapshot.now)


def text_of(markup):
    return " ".join(html.unescape(re.sub(r"<svg.*?</svg>|<[^>]*>", " ", markup, flags=re.DOTALL)).split())


def rows(site, target, card):
    """The text of the cells of a card's table, by the key of the row."""
    page = site.get(target)
    assert page.status == 200
    section = page.html.partition(f'id="{card}"')[2].partition("</section>")[0]
    return {
        html.unescape(key): [text_of(cell) for cell in re.findall(r"<t[hd][ >].*?</t[hd]>", row, re.DOTALL)]
        for key, row in re.findall(r'<tr data-key="([^"]*)"(.*?)</tr>', section, re.DOTALL)
    }


def names(found):
    return {key.rpartition("/")[2] for key in found}


def printed(capsys, command):
    main([command, "-f", str(WEB_VIEW_EXAMPLE), "-o", "json"])
    return json.loads(capsys.readouterr().out)


def pod(name, queue, message="", namespace="a"):
    condition = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}
    meta = {"name": name, "namespace": namespace, "uid": name, "labels": {"kai.scheduler/queue": queue}}
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "c"}]}
    return read(
        {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": {"conditions": [condition]}}
    )


def test_the_tree_and_the_line_say_what_dra_queues_says(example, capsys):
    tree, line = rows(example, "/queues", "tree"), rows(example, "/queues", "line")
    page, queues = example.get("/queues").html, printed(capsys, "queues")

    assert [key for key in tree if key.endswith("/gpu")] == [f"{one['name']}/gpu" for one in queues]
    for one in queues:
        written = [one[field]["gpu"] for field in ("allocated", "deserved", "fairShare", "limit", "requested")]
        amounts = [
            f"{round(float(each.replace('m', 'e-3').replace('u', 'e-6').replace('n', 'e-9')), 3):g}" for each in written
        ]
        assert tree[f"{one['name']}/gpu"][3:8] == [each.replace("-1", "unlimited") for each in amounts]
    told = [each for one in queues for each in one["line"]]
    assert {key: cells[0] for key, cells in line.items()} == {one["job"]: str(one["position"]) for one in told}
    starts = sorted(one["expectedStart"] for one in told if one["expectedStart"])
    assert starts
    assert sorted(re.findall(r'<time datetime="([^"]*)"', page)) == starts
    assert "reserved h100-b1 and 3 more" in line["PodGroup language/llm-long-context"][7]


def test_a_queue_above_its_quota_borrows_from_the_siblings_below_theirs(example):
    ((within, borrowers, lenders),) = rows(example, "/queues", "loans").values()

    assert (within, borrowers) == ("research", "vision 10 gpu above its fair share")
    assert re.findall(r"(\w+) (\d+) gpu", lenders) == [("language", "11"), ("speech", "2")]
    assert not rows(example, "/queues/serving", "loans")


def test_the_page_of_a_queue_has_the_queues_and_the_waiting_jobs_below_it(example):
    assert set(rows(example, "/queues/product", "tree")) == {"product/gpu", "notebooks/gpu", "serving/gpu"}
    assert names(rows(example, "/queues/product", "line")) == {"notebook-6", "chat-canary-0"}
    assert set(rows(example, "/queues/product", "resources")) == {"gpu", "cpu", "memory"}
    assert example.get("/queues/nobody").status == 404


def test_a_cluster_too_large_for_a_forecast_shows_the_stored_starts(example):
    site, start = copy_of(example), "2026-05-04T19:00:00Z"
    group = next(one for one in site.snapshot.of(PodGroup) if one.key.name == "world-model")
    stored = QueuePosition(9, start)
    site.snapshot.add([replace(group, status=replace(group.status, line=stored))])
    other = read(
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "x"}, "spec": {"containers": []}}
    )
    site.snapshot.add(
        replace(other, metadata=replace(other.metadata, name=f"p{number}", uid=f"p{number}"))
        for number in range(line_columns.PAGE_STEPS - line_columns.LEAST_STEPS)
    )

    line = rows(site, "/queues", "line")

    assert (line["PodGroup vision/world-model"][0], line["PodGroup vision/world-model"][7]) == ("2", "in 7h")
    assert line["PodGroup language/llm-long-context"][7].startswith("in 4h reserved")
    assert "no time to forecast the whole line" in site.get("/queues").html


def test_the_plot_of_days_stacks_the_queues_and_follows_the_filters():
    today = NOW[:10]
    entries = [
        {"queue": name, "namespace": name, "deviceSeconds": 3600 * hours} for name, hours in (("q", 1), ("r", 3))
    ]
    day = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DailyUsage", "metadata": {"name": f"default.{today}"}}
    times = {"since": f"{today}T00:00:00Z", "until": f"{today}T09:00:00Z"}
    site = site_of_objects([read(day | {"status": {**times, "entries": entries}})])

    html = site.get("/queues").html

    assert 'd="M970 100.0V75.0h27V100.0Z"><title>q<' in html
    assert 'd="M970 75.0V0.0h27V75.0Z"><title>r<' in html
    assert f"The records begin at {today}" in html
    assert "<title>q<" not in site.get("/queues?namespace=r").html + site.get("/queues?queue=r").html


def test_gpu_hours_follow_the_filters():
    entries = [
        {"queue": queue, "namespace": namespace, "resource": "gpu", "deviceSeconds": seconds, "devices": 2}
        for queue, namespace, seconds in (("q", "a", 5_400), ("q", "b", 7_200), ("r", "a", 360))
    ]
    usage = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    site = site_of_objects([read(usage | {"status": {"entries": entries}})])

    def hours(target):
        return [cells[4] for cells in rows(site, target, "hours").values()]

    assert hours("/queues") == ["2.0", "1.5", "0.1"]
    assert hours("/queues?namespace=a") == ["1.5", "0.1"]
    assert hours("/queues?queue=r") == ["0.1"]


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("q=LLM+long", {"llm-long-context"}),
        ("state=waiting&queue=product", {"notebook-6", "chat-canary-0"}),
        ("state=waiting&namespace=language", {"llm-long-context", "moe-train"}),
        ("reason=NoMatchingDevice", {"legacy-asr"}),
        ("reason=NotEnoughDevices&namespace=speech", {"alignment", "translate"}),
        ("reason=Nominated", {"moe-train", "chat-canary-0"}),
    ],
)
def test_the_list_of_jobs_follows_its_filters(example, query, expected):
    assert names(rows(example, f"/jobs?{query}", "jobs")) == expected


def test_a_job_is_degraded_while_its_node_is_down(example):
    site = copy_of(example)
    member = next(one for one in site.snapshot.of(Pod) if one.key.name == "diffusion-1")
    node = next(one for one in site.snapshot.of(Node) if one.name == member.spec.node_name)
    assert "Node is down" not in site.get("/jobs").html

    site.snapshot.add([replace(node, status=replace(node.status, conditions=(replace(node.ready, status="Unknown"),)))])
    assert "diffusion" in names(rows(site, "/jobs?state=degraded", "jobs"))

    site.snapshot.add([node])
    assert "Node is down" not in site.get("/jobs").html


def test_a_gang_that_needs_repair_or_has_a_faulty_device_comes_first(example):
    site = copy_of(example)
    member = next(one for one in site.snapshot.of(Pod) if one.key.name == "diffusion-1")
    assert names(rows(site, "/jobs?state=degraded", "jobs")) == {"llm-pretrain"}

    site.snapshot.change(Pod, member.key, None)

    first, second, third, *_ = rows(site, "/jobs", "jobs").values()
    assert first[-1].startswith("Faulty device pod llm-pretrain-2")
    assert second[-1].startswith("1 of 2 pods, needs repair")
    assert "repair" not in third[-1]
    assert "1 of 2 pods, needs repair" in site.get("/jobs/vision/diffusion/PodGroup").html
    assert "2 jobs need repair or have a faulty device" in site.get("/").html

    site.snapshot.add([member])
    for one in site.snapshot.objects:
        if isinstance(one, DeviceTaintRule):
            site.snapshot.change(DeviceTaintRule, key_of(one), None)
        elif isinstance(one, ResourceSlice):
            devices = tuple(replace(each, taints=()) for each in one.spec.devices)
            site.snapshot.add([replace(one, spec=replace(one.spec, devices=devices))])

    assert not rows(site, "/jobs?state=degraded", "jobs")


def test_a_user_who_may_not_read_taints_sees_the_fault_that_the_scheduler_wrote(example):
    site = copy_of(example, lambda one: isinstance(one, Pod | PodGroup) and one.key.namespace == "language")
    site.snapshot.is_partial = True
    group = next(one for one in site.snapshot.of(PodGroup) if one.key.name == "llm-pretrain")

    for conditions, degraded in (
        ((), set()),
        ((Condition(DEVICE_FAULT, "True", "DeviceTainted", "x"),), {"llm-pretrain"}),
    ):
        site.snapshot.add([replace(group, status=replace(group.status, conditions=conditions))])
        assert names(rows(site, "/jobs?state=degraded", "jobs")) == degraded


@pytest.mark.parametrize(
    ("target", "card", "plain"),
    [
        ("/jobs?namespace=vision", "jobs", []),
        ("/queues", "line", []),
        ("/queues", "tree", ["Use"]),
        ("/nodes", "nodes", []),
        ("/evictions", "evictions", []),
        ("/nodeclaims", "coming", ["State"]),
        ("/", "models", []),
        ("/", "waiting", []),
        ("/nodes/h100-a6", "devices", []),
        ("/nodes/a100-d2", "pods", []),
        ("/jobs/language/llm-pretrain/PodGroup?members-sort=pod", "members", ["Devices"]),
    ],
)
def test_the_columns_of_a_list_sort_and_lose_no_row(example, target, card, plain):
    head = example.get(target).html.partition(f'id="{card}"')[2].partition("</thead>")[0]
    links = [html.unescape(one) for one in re.findall(r'class="sort" href="([^"]*)"', head)]
    own = list(rows(example, target, card))

    orders = [list(rows(example, link, card)) for link in links]

    assert re.findall(r'<th scope="col"[^>]*>([^<]+)</th>', head) == plain
    assert all(sorted(one) == sorted(own) for one in orders)
    assert any(one != own for one in orders)


def test_jobs_sort_by_amounts_and_queues_among_their_siblings(example):
    devices = [cells[4] for cells in rows(example, "/jobs?sort=-devices", "jobs").values()]
    tree = [key.removesuffix("/gpu") for key in rows(example, "/queues?tree-sort=-quota", "tree")]

    assert devices == sorted(devices, key=lambda one: -float(one.removesuffix(" gpu") or 0))
    assert tree == ["research", "language", "speech", "vision", "product", "serving", "notebooks"]


def test_the_filter_by_model_keeps_its_holders_and_the_jobs_that_select_it(example):
    found = names(rows(example, "/jobs?model=NVIDIA+H200", "jobs"))

    assert {"llm-eval", "lr-sweep", "translate"} <= found
    assert not {"llm-pretrain", "llm-long-context", "legacy-asr"} & found


@pytest.mark.parametrize("seed", range(2))
def test_the_jobs_after_any_changes_are_those_of_a_fresh_look(example, seed):
    site, draw = copy_of(example), random.Random(seed)
    pool = [one for one in example.snapshot.objects if isinstance(one, Pod | PodGroup | Queue | ResourceClaim)]
    for _ in range(4):
        assert site.get("/jobs").status == 200
        for value in draw.sample(pool, 40):
            site.snapshot.change(type(value), key_of(value), draw.choice([value, None]))
        fresh = copy_of(site)

        assert job_summaries(site.snapshot).in_order() == job_summaries(fresh.snapshot).in_order()
        assert job_summaries(site.snapshot).troubles == job_summaries(fresh.snapshot).troubles
        totals = {
            key: job_summaries(site.snapshot).devices_of(key).total() for key in job_summaries(site.snapshot).by_key
        }
        assert job_summaries(site.snapshot).device_totals() == {key: one for key, one in totals.items() if one}
        assert set(job_summaries(site.snapshot).queues) == set(job_summaries(fresh.snapshot).queues)


def test_a_waiting_job_is_counted_again_when_a_claim_without_an_owner_comes(example):
    site, key, job = copy_of(example), ObjectKey("speech", "legacy-asr-gpu"), JobKey("speech", "legacy-asr", "Pod")
    claim = site.snapshot.by_key(ResourceClaim)[key]
    site.snapshot.change(ResourceClaim, key, None)
    site.snapshot.change(ResourceClaimTemplate, ObjectKey("speech", "legacy-asr"), None)
    assert job not in job_summaries(site.snapshot).device_totals()
    assert "needs 1 NVIDIA V100" in site.get("/jobs").html

    site.snapshot.add([replace(claim, metadata=replace(claim.metadata, owner_references=()))])

    assert job in job_summaries(site.snapshot).device_totals()


def test_a_waiting_job_is_counted_again_when_its_template_changes(example):
    site, key = copy_of(example), JobKey("language", "llm-long-context")
    for claim in [one for one in site.snapshot.by_key(ResourceClaim) if one.name.startswith(key.name)]:
        site.snapshot.change(ResourceClaim, claim, None)
    for pod in job_summaries(site.snapshot).pods_of(key):
        site.snapshot.add([replace(pod, status=replace(pod.status, resource_claim_statuses=()))])
    assert key in job_summaries(site.snapshot).device_totals()

    site.snapshot.change(ResourceClaimTemplate, ObjectKey(*key[:2]), None)

    assert key not in job_summaries(site.snapshot).device_totals()


def test_nodes_to_come_are_those_of_dra_nodeclaims_and_the_gate_opens_with_the_driver(example, capsys):
    site = copy_of(example)
    coming = [one for one in printed(capsys, "nodeclaims") if one["phase"] != "Initialized"]
    shown = rows(site, "/nodeclaims", "coming")
    assert {name: (cells[1], cells[5]) for name, cells in shown.items()} == {
        one["nodeClaim"]: (one["phase"], " ".join(one["pods"])) for one in coming
    }
    (planned,) = (cells for cells in shown.values() if cells[1] == "Planned")
    assert (planned[2], planned[-1].partition(" and then")[0]) == ("b200-8x", "Waits for a provider to launch it")
    assert len(rows(site, "/nodeclaims?queue=product", "coming")) == 1
    claim = next(one for one in coming if one["phase"] == "Registered")
    target = f"/nodeclaims/{claim['nodeClaim']}"
    assert rows(site, target, "gate")["gpu.nvidia.com"][1].startswith("Not published")
    # The pool is at its limit, but with this NodeClaim.
    assert [cells[-1] for cells in rows(site, target, "pods").values()] == ["serves the pod"]

    pool = {"name": "new", "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": "gpu.nvidia.com", "nodeName": claim["node"], "pool": pool, "devices": [{"name": "gpu-0"}]}
    site.snapshot.add(
        [read({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceSlice", "metadata": {"name": "s"}, "spec": spec})]
    )

    assert rows(site, target, "gate")["gpu.nvidia.com"][1] == "Published"
    assert site.get("/nodeclaims/gone").status == 404


@pytest.mark.parametrize(
    ("words", "kind", "first"),
    [
        ("VISION", "queue", "vision"),
        ("language llm-eval", "job", "llm-eval"),
        ("speech/legacy", "pod", "legacy-asr"),
        ("h100-a1", "node", "h100-a1"),
        ("h200-c5 gpu-3", "device", "gpu-3"),
        ("rack-a", "rack", "rack-a"),
        ("rack-b", "node", "h100-b1"),
        ("xid h100", "device", "gpu-5"),
        ("llm-eval", "claim", "llm-eval-0-gpu"),
        ("b200-2045", "nodeclaim", "b200-20452055"),
    ],
)
def test_the_search_finds_every_kind_and_links_to_its_page(example, words, kind, first):
    target = f"/search?q={words.replace(' ', '+')}"

    assert next(iter(rows(example, target, f"found-{kind}").values()))[0] == first
    link = re.search(rf'id="found-{kind}".*?<th scope="row"><a href="([^"]*)"', example.get(target).html, re.DOTALL)
    assert example.get(html.unescape(link[1])).status == 200


def test_an_empty_cluster_says_so_on_every_page():
    site = site_of_objects([])

    for target, said in zip(PAGES, ("No Queues", "No jobs", "no NodePool", "Nothing found", "No jobs"), strict=True):
        assert said in site.get(target).html


def test_without_queues_all_jobs_wait_in_one_line():
    site = site_of_objects([pod("one", "q"), pod("two", "r")])

    assert [cells[0] for cells in rows(site, "/queues", "line").values()] == ["1", "2"]


def test_markup_stays_text(example):
    site = copy_of(example)
    claim = site.snapshot.of(NodeClaim)[0]
    site.snapshot.add(
        [pod(MARKUP, MARKUP, MARKUP, MARKUP), replace(claim, metadata=replace(claim.metadata, name=MARKUP))]
    )

    for target in (*PAGES[:4], f"/queues/{MARKUP}", f"/nodeclaims/{MARKUP}"):
        page = site.get(target)
        assert page.status == 200
        assert MARKUP in html.unescape(page.html)
        assert "<img src=x" not in page.html


def test_a_user_of_one_namespace_sees_its_jobs_and_what_is_hidden(example):
    site = copy_of(
        example, lambda one: isinstance(one, Pod | PodGroup | ResourceClaim) and one.key.namespace == "vision"
    )
    site.snapshot.is_partial, site.snapshot.unseen = True, frozenset({Queue, Node, ResourceSlice, NodeClaim})

    assert names(rows(site, "/queues/vision", "line")) == {"depth", "world-model", "lr-sweep", "ablation"}
    assert "You may not list Queues" in site.get("/queues").html
    assert "No Queues" not in site.get("/queues").html
    assert "You may not list NodeClaims" in site.get("/nodeclaims").html
    assert "No device matches" not in site.get("/jobs").html


def test_the_replicas_of_a_service_share_a_row_that_links_to_each(example):
    (cells,) = rows(example, "/jobs?q=guardrail", "jobs").values()
    link = re.search(r'href="[^"]*(jobs\?of=[^"]*)"', example.get("/jobs?q=guardrail").html)[1]

    assert cells[:5] == ["guardrail Deployment in serving · List all 7", "serving", "125", "7", "1 gpu"]
    assert len(rows(example, f"/{html.unescape(link)}", "jobs")) == 7


def test_the_hours_of_a_model_are_not_among_the_gpu_hours():
    entries = [{"queue": "q", "namespace": "a", "resource": one, "deviceSeconds": 3600} for one in ("gpu", "h100")]
    usage = {"apiVersion": "dra-scheduler.dev/v1alpha1", "kind": "DeviceUsage", "metadata": {"name": "default"}}
    queue = {"apiVersion": "scheduling.run.ai/v2", "kind": "Queue", "metadata": {"name": "q"}}
    spec = {"deviceResources": [{"name": "h100", "nodeSelector": {"model": "h100"}}]}
    site = site_of_objects([read(usage | {"status": {"entries": entries}}), read(queue | {"spec": spec})])

    totals, parts = site.get("/queues").html.partition('id="hours"')[2].split('id="other-hours"')

    assert ("q/a/gpu" in totals, "h100" in totals, "q/a/gpu" in parts) == (True, False, False)
    assert "h100, part of gpu" in parts


def test_the_list_of_jobs_mentions_the_waiting_pods_of_other_schedulers():
    ours = pod("typo", "team")
    site = site_of_objects([replace(ours, spec=replace(ours.spec, scheduler_name="dra-schedular"))], "--now", NOW)

    pages = (text_of(site.get(f"/jobs{query}").html) for query in ("", "?namespace=a", "?namespace=b"))

    assert ["Ignored 1 pending pod of dra-schedular." in page for page in pages] == [True, True, False]
