"""Which tabs there are, that filters reach the whole page and stay, and that pages show only what exists."""

import html
import re

import pytest

from dra_builders import values as make
from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.ui.menu import TITLES
from dra_cli.ui.routes import ROUTES
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.podgroups import PodGroup, PodGroupSpec, PriorityClass
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.quota_waits import QuotaWaitCause
from dra_scheduling.wire import read, write

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def example():
    return site_of_files("--example")


def without(example, *kinds):
    objects = (one for one in example.snapshot.objects if type(one) not in kinds)
    return site_of_objects(objects, "--now", example.snapshot.now)


def tabs(site, target="/"):
    return re.findall(r">([\w ]+)</a>", site.get(target).html.partition("<nav")[2].partition("</nav>")[0])


def element(page, name):
    return re.split("</section>|</div></div>", page.partition(f'id="{name}"')[2])[0]


def link(page, label):
    return html.unescape(re.search(rf'<a href="([^"]*)">{label}</a>', page)[1])


@pytest.mark.parametrize(
    ("kinds", "hidden"),
    [
        ((NodePool,), []),
        ((NodeClaim,), []),
        ((NodePool, NodeClaim), ["Nodes to come"]),
        ((EvictionRecord, KubernetesEvent), ["Evictions"]),
        ((Node, ResourceSlice), ["Devices", "Nodes"]),
    ],
)
def test_a_tab_without_content_is_hidden(example, kinds, hidden):
    assert tabs(without(example, *kinds)) == [one for one in TITLES.values() if one not in hidden]


def test_a_hidden_tab_still_answers_and_appears_with_its_content():
    site = site_of_objects([])
    site.snapshot.is_partial = True
    assert tabs(site) == ["Overview", "Jobs"]

    for section, title in TITLES.items():
        assert (site.get(path := f"/{ROUTES[section].path}").status, title in tabs(site, path)) == (200, True)
    site.snapshot.add([read(waiting_pod("p")), make.node("n", allocatable={"nvidia.com/gpu": "1"})])

    assert tabs(site) == ["Overview", "Devices", "Nodes", "Queues", "Jobs"]


@pytest.mark.parametrize("query", ["", "queue=research", "namespace=vision", "model=NVIDIA+H100"])
def test_the_waiting_jobs_of_the_overview_open_as_many_rows(example, query):
    page = example.get(f"/?{query}").html
    count = re.search(r'Waiting jobs</a></dt><dd class="figure">(\d+)', page)[1]

    assert f">{count} jobs<" in example.get(link(page, "Waiting jobs")).html


@pytest.mark.parametrize("query", ["queue=research", "namespace=vision", "model=NVIDIA+H100"])
def test_the_links_of_the_overview_to_lists_keep_its_filter(example, query):
    page = example.get(f"/?{query}").html.replace('id="clear" href="/"', "")
    lists = re.findall(r'href="(/(?:devices|nodes|queues|jobs|evictions|)(?:\?[^"]*)?)"', page)

    assert len(lists) > 15
    assert [one for one in lists if f"{query.partition('=')[0]}=" not in one] == []


def test_the_warnings_queues_and_evictions_follow_the_filters(example):
    whole, page = (example.get(f"/?{query}").html for query in ("", "namespace=speech"))

    for name, other in (("within-quota", "serving"), ("degraded", "llm-pretrain"), ("queues", "language")):
        assert (other in element(whole, name), other in element(page, name)) == (True, False)
    evicted = element(example.get("/?model=NVIDIA+H100").html, "evictions")
    assert ("depth-0" in evicted, "lr-sweep-0" in evicted) == (True, False)


def test_the_filters_of_jobs_keep_the_workload(example):
    target = link(example.get("/jobs").html, r"List all \d+")
    page = example.get(target).html

    assert re.search(r'<select name="of">.*<option value="[^"]+" selected>', page)
    assert target.partition("?")[2] in link(page, "Running")


def test_the_causes_of_waits_within_quota_are_in_words(example):
    for target in ("/", "/queues"):
        shown = element(example.get(target).html, "within-quota")
        assert ("new node is coming" in shown, "NewNode" in shown) == (True, False)
    assert len({one.words for one in QuotaWaitCause}) == len(QuotaWaitCause)


def test_the_search_finds_the_eviction_of_a_deleted_job(example):
    kept = (one for one in example.snapshot.objects if isinstance(one, EvictionRecord))
    site = site_of_objects(kept, "--now", example.snapshot.now)

    found = element(site.get("/search?q=vision+lr-sweep").html, "found-eviction")

    assert "evicted 38m ago: Reclaim" in found
    assert "Why it was evicted" in site.get(link(found, "lr-sweep-0")).html


def test_a_node_that_is_faulty_by_a_condition_has_no_taint_and_a_warning():
    node = write(make.node("n", allocatable={"nvidia.com/gpu": "8"}))
    node["status"]["conditions"] = [{"type": "GpuMemWatch", "status": "True"}]
    site = site_of_objects([read(node)], "--fault-conditions", "GpuMemWatch")

    for target in ("/nodes?state=faulty", "/nodes?state=broken", "/nodes/n", "/devices"):
        page = site.get(target).html
        assert ("condition GpuMemWatch" in page, "node-fault" in page) == (True, False)
    states = re.search('name="state">(.*?)</select>', site.get("/nodes").html)[1]
    assert re.findall(r'value="(\w+)"', states) == ["faulty", "broken"]
    assert re.findall('class="badge[^>]*>([^<]*)', site.get("/devices").html) == ["faulty"]
    assert ">n</a> (faulty)" in element(site.get("/").html, "broken-nodes")
    assert "broken-nodes" not in site.get("/?namespace=other").html


@pytest.mark.parametrize(("name", "shown"), [("train", []), ("build", ["build"]), ("hgih", ["hgih (not found)"])])
def test_a_default_priority_class_is_shown_only_if_it_exists(name, shown):
    group = PodGroup(ObjectMeta(name="g", namespace="team"), PodGroupSpec(priority_class_name=name))
    site = site_of_objects([group, PriorityClass(ObjectMeta(name="build"), value=100)])

    assert re.findall("<dt>PriorityClass</dt><dd>(.*?)</dd>", site.get("/jobs/team/g/PodGroup").html) == shown
