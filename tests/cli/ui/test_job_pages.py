"""The pages of a job and of a pod."""

import html
import json
import re
from functools import cache
from importlib.resources import files

import pytest
from msgspec import to_builtins
from msgspec.structs import replace

from dra_bench.busy_cluster import busy_cluster
from dra_cases.command import dra
from dra_cases.gpu_clusters import objects_of
from dra_cases.victim_worlds import VictimWorld
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.commands.explain.json_output import explanation_as_json
from dra_cli.ui.source_notices import file_notices
from dra_reports.explain import job_reports
from dra_reports.explain.job_reports import pod_report
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.wire import read

pytestmark = pytest.mark.slow

EXAMPLE = str(files("dra_cli.ui") / "example.json.gz")
MARKUP = '<img src=x onerror="alert(1)">'


@cache
def example():
    return site_of_files("--example")


def part(site, path, element="main"):
    """The text of a page from the element with this id to the end of its section."""
    page = site.get(path)
    assert page.status == 200
    found = page.html.partition(f'id="{element}"')[2].partition(">")[2]
    found = found if element == "main" else re.split("</section>|</dl>\\s*<section", found)[0]
    return " ".join(html.unescape(re.sub(r"<[^>]*>", " ", found)).split())


def busy(nodes=10):
    return site_of_objects(map(read, busy_cluster(nodes)))


@pytest.mark.parametrize("name", ["language/llm-long-context-0", "speech/legacy-asr", "language/moe-train-0"])
def test_a_page_has_the_values_of_dra_explain(name):
    said = json.loads(dra("explain", "pod", name, "-f", EXAMPLE, "-o", "json").out)
    shown = pod_report(example().snapshot, ObjectKey(*name.split("/")))
    values = json.loads(json.dumps(explanation_as_json(shown.explanation)))

    for field in ("outcome", "job", "nodes", "nearestMiss", "supply"):
        assert values[field] == said[field]
    text = part(example(), f"/pods/{name}")
    assert all(
        reason["message"].rpartition("): ")[2] in text for group in said["nodes"][:10] for reason in group["reasons"]
    )
    assert json.loads(json.dumps(to_builtins(shown.summary))) == said["wait"]
    assert all(one["text"] in text for one in said["wait"]["remedies"])
    assert said["wait"]["cause"][1:] in text
    assert shown.line.position == said["line"]["position"]


def test_a_limit_does_not_hide_that_no_new_node_would_have_the_device():
    text = part(example(), "/pods/speech/legacy-asr", "why").partition("What the scheduler wrote")[0]

    assert "needs 1 NVIDIA V100; no node has such a device" in text
    assert "No new node NodePool b200: no device matches" in text
    assert "limits" not in text


def test_the_line_has_plain_causes():
    assert "needs 8 NVIDIA H100 on one node; at most 4 are free" in part(example(), "/jobs")


def test_a_waiting_gang_shows_members_place_start_and_reservation():
    path = "/jobs/language/llm-long-context/PodGroup"

    assert re.search(r"Pods placed 0 of 4 .* Place in line \d.* Expected start in \d", part(example(), path, "figures"))
    assert "h100-b1 , h100-b2" in part(example(), path, "held")
    assert part(example(), path, "held").count("a reservation, open to backfill until") == 1
    assert part(example(), path, "members").count("Waiting") == 4


def test_a_running_gang_shows_its_faulty_device_and_no_wait():
    text = part(example(), "/jobs/language/llm-pretrain/PodGroup")

    assert "Faulty devices" in text
    assert "Why it waits" not in text


def test_victim_and_winner_name_each_other():
    assert re.search(
        r"lr-sweep-0 h200-c5 Reclaim .* Job language/llm-eval",
        part(example(), "/jobs/vision/lr-sweep/PodGroup", "evicted"),
    )
    assert "vision/lr-sweep-0" in part(example(), "/jobs/language/llm-eval/PodGroup", "victims")
    assert "depth-0" not in part(example(), "/evictions?q=llm-eval", "evictions")


def test_no_page_leaves_a_trace_in_the_cluster():
    site = site_of_files("--example")
    cluster = site.snapshot.cluster
    paths = [f"/pods/{pod.key}" for pod in cluster.pending() if not pod.key.name.endswith(("-1", "-2", "-3"))]

    def state():
        watchers = len(cluster.jobs.watchers), len(cluster.placements.node_watchers)
        return (
            {one.key: one for one in cluster.holds},
            dict(cluster.ledger.held),
            set(cluster.placements.pods),
            watchers,
        )

    site.get(paths[0])
    before, first = state(), [site.get(path).html for path in paths]

    assert [site.get(path).html for path in reversed(paths)] == first[::-1]
    assert state() == before


def test_the_verdicts_follow_the_cluster():
    site, path = busy(), "/pods/team-00/large-00000"
    assert "None of 10 nodes would take the pod" in part(site, path, "why")

    for (kind, key), _ in [
        ((type(one), one.key), one) for one in site.snapshot.objects if "infer-00009" in one.metadata.name
    ]:
        site.snapshot.change(kind, key, None)

    assert "1 of 10 nodes would take the pod" in part(site, path, "why")
    assert "node-00009 Fits" in part(site, path, "verdicts")


def test_one_node_can_be_asked_and_lists_those_like_it():
    site = busy()

    assert "node-00000 , node-00001 , node-00002" in part(site, "/pods/team-00/large-00000?node=node-00002", "like-it")
    assert "no node nowhere" in part(site, "/pods/team-00/large-00000?node=nowhere", "verdicts")


def test_the_nearest_miss_is_the_first_verdict_and_a_reason_is_no_code():
    assert "Verdict l40s-d1 and 1 like it Nearest miss" in part(example(), "/pods/speech/legacy-asr", "verdicts")
    assert part(example(), "/jobs/language/llm-pretrain/PodGroup", "status").startswith("Device tainted: ")


def test_a_large_cluster_is_not_searched_for_victims():
    site = busy(2)
    service = next(one for one in site.snapshot.of(Pod) if one.spec.node_name and not one.spec.resource_claims)
    names = (f"filler-{number}" for number in range(job_reports.MOST_SEARCHED_OBJECTS))
    done = replace(service.status, phase="Succeeded")
    site.snapshot.add(Pod(replace(service.metadata, name=name, uid=name), service.spec, done) for name in names)

    text = part(site, "/jobs/team-00/queued-0000/PodGroup")

    assert "dra explain pod team-00/queued-0000-00000" in text
    assert "Nearest miss" in text
    assert "Evictions" not in part(site, "/jobs/team-00/queued-0000/PodGroup", "why")


def test_a_user_of_one_namespace_reads_what_the_scheduler_wrote():
    own = (one for one in map(read, busy_cluster(10)) if one.metadata.namespace == "team-00")
    site = site_of_objects(own)
    site.snapshot.is_partial = True

    text = part(site, "/jobs/team-00/queued-0000/PodGroup")

    assert "0/10 nodes fit: on 10: claim" in text
    assert "needs the right to list nodes" in text
    assert "Node by node" not in text
    assert "may not read" in site.get("/pods/team-01/other").html


@pytest.mark.parametrize("path", ["/pods/a/b", "/jobs/a/b/PodGroup", "/jobs/a/b/Pod", "/jobs/a/b/Nonsense"])
def test_what_does_not_exist_says_so(path):
    page = site_of_objects([]).get(path)

    assert (page.status, "does not exist" in page.html) == (404, True)


def test_a_pod_whose_group_is_missing_leads_to_a_page_that_says_so():
    site = site_of_objects(read(one) for one in busy_cluster(2) if one["kind"] != "PodGroup")

    assert "queued-0000" in part(site, "/jobs/team-00/queued-0000/PodGroup", "why")


def test_markup_stays_text():
    text = json.dumps(list(busy_cluster(2)))
    for word in ("b200-00000", "node-00001", "selectors.", "app.kubernetes.io/name"):
        text = text.replace(word, json.dumps(word + MARKUP)[1:-1])
    text = text.replace("NVIDIA B200", "<b>B200")
    site = site_of_objects(map(read, json.loads(text)))

    page = site.get(f"/pods/team-00/b200-00000{MARKUP}")

    assert page.status == 200
    assert "&lt;b&gt;B200" in page.html
    assert not re.search("<img src=x|<b>B200", page.html)


def test_a_pod_that_waits_for_its_victim_has_a_page_and_a_nearest_miss():
    pods = {"victim": {"runs": "n", "gpus": 2}, "urgent": {"gpus": 1, "priority": 50}}
    world = VictimWorld(objects_of({"nodes": {"n": {"gpus": 2}}, "pods": pods}))
    world.run()
    site = site_of_objects(world.objects)
    assert world.requests["urgent"].spec.promise

    page = part(site, "/pods/default/urgent")

    assert "keeps room for it" in page
    assert "Nearest miss" in page
    assert part(site, "/pods/default/urgent") == page


def lone_pod(tmp_path, **spec):
    spec["containers"] = [{"name": "c", "image": "i"}]
    path = tmp_path / "pod.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}))
    return path


def test_only_a_claim_that_exists_is_a_link(tmp_path):
    path = lone_pod(tmp_path, resourceClaims=[{"name": "gpu", "resourceClaimName": "typo"}])
    site = site_of_files("-f", path)

    assert "typo (not found)" in part(site, "/pods/default/p", "claims")
    assert "/claims/" not in site.get("/pods/default/p").html
    assert 'href="/claims/notebooks/notebook-6-gpu"' in example().get("/pods/notebooks/notebook-6").html


def test_files_for_another_scheduler_name_the_flag_that_shows_their_jobs(tmp_path):
    path = lone_pod(tmp_path)
    [notice] = file_notices(site_of_files("-f", path).snapshot)
    site = site_of_files("-f", path, *notice.text.split()[-2:])

    assert "p Pod in default" in part(site, "/jobs")
    assert file_notices(site.snapshot) == file_notices(example().snapshot) == []
