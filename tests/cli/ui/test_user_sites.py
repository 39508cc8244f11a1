"""A user of a shared view is shown nothing of the objects that they may not list, on any route."""

import html
import re
from dataclasses import replace

import msgspec
import pytest

from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_files, site_of_objects
from dra_cli.ui.plots.queue_history import sample_of
from dra_cli.ui.routes import ROUTES, request_for
from dra_cli.ui.sharing.read_rights import ReadRights, Visitor
from dra_cli.ui.sharing.user_sites import MOST_SITES, UserSites
from dra_cli.ui.web_site import PageNotice
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.eviction_records import EvictionRecord
from dra_scheduling.model.crds.other_podgroups import VolcanoPodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.events import KubernetesEvent
from dra_scheduling.model.kinds import KIND_OF
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.wire import key_of, read, write

pytestmark = pytest.mark.slow

NAMESPACED = {kind for kind, api in KIND_OF.items() if api.is_namespaced}
FORM = {"manifest": msgspec.json.encode(waiting_pod("tried")).decode()}
PAGES_A_ROUTE = 4


def tenant(namespace, *everywhere, kinds=NAMESPACED):
    return Visitor("somebody", ReadRights(frozenset(everywhere), frozenset((kind, namespace) for kind in kinds)))


def shared(site):
    sites = UserSites(site, is_shared=True)
    sites.record(1.0, sample_of(site.snapshot))
    site.get("/")
    return site, sites


def page(sites, visitor, target, form=None):
    answer = sites.of(visitor).begin(replace(request_for(target, form), visitor=visitor))
    return (answer() if callable(answer) else answer).html


def words(text):
    return set(re.findall(r"[a-z0-9]+(?:[-.][a-z0-9]+)*", re.sub(r'class="[^"]*"', "", text)))


def links(text):
    return [html.unescape(one) for one in re.findall(r'(?:href|action)="(/[^"#]*)', text)]


def walk(get, start):
    """Some pages of each route, by their targets. A new route is reached by the links to it."""
    pages, counts, rest = {}, dict.fromkeys(ROUTES, 0), list(start)
    for target in rest:
        route = request_for(target).route
        if route and target not in pages and (target in start or counts[route] < PAGES_A_ROUTE):
            counts[route] += 1
            pages[target] = get(target)
            rest += links(pages[target])
    return pages


@pytest.fixture(scope="module")
def example():
    site, sites = shared(site_of_files("--example"))
    site.notices = [PageNotice("refused", "error", "Trouble", details=["language/llm-pretrain"])]
    start = [f"/{route.path}" for route in ROUTES.values() if "{" not in route.path]
    return site, sites, walk(lambda target: site.get(target).html, [*start, "/search?q=e", "/?namespace=vision"])


@pytest.mark.parametrize(
    "visitor",
    [tenant("speech"), tenant("serving", Node, ResourceSlice, DeviceClass, Queue), None],
    ids=["a namespace", "and the hardware", "nobody"],
)
def test_no_route_shows_the_name_of_a_hidden_object(example, visitor) -> None:
    site, sites, of_all = example
    rights = visitor.rights if visitor else ReadRights()
    objects = site.snapshot.objects
    readable = [one for one in objects if rights.allows(type(one), one.metadata.namespace)]
    # What the API server would give the user anyway, and what the what-if's form assumes.
    known = words(msgspec.json.encode([write(one) for one in readable]).decode())
    known |= {"default", "gpu.nvidia.com"}
    hidden = {name for one in objects for name in key_of(one)} - known

    pages = walk(lambda target: page(sites, visitor, target), list(of_all))
    pages |= {name: page(sites, visitor, one.path, FORM) for name, one in ROUTES.items() if one.takes_form}

    assert {request_for(target).route for target in of_all} == ROUTES.keys()
    assert len(hidden & words(" ".join(of_all.values()))) > 50
    leaks = {target: (words(text) - words(target)) & hidden for target, text in pages.items()}
    assert {target: names for target, names in leaks.items() if names} == {}


def test_a_tenant_sees_their_jobs_why_they_wait_and_their_own_plots(example) -> None:
    site, sites, _ = example
    pods = (one for one in site.snapshot.of(Pod) if one.key.namespace == "speech" and not one.spec.node_name)
    pod, message = next((one, each.message) for one in pods for each in one.status.conditions if each.message)
    own = sum(n for one, n in sample_of(site.snapshot).items() if (one.namespace, one.measure) == ("speech", "gpu"))

    assert message.removesuffix("; see `dra explain`").removesuffix(
        "; `dra explain` says what would help"
    ) in html.unescape(page(sites, tenant("speech"), f"/pods/{pod.key}"))
    assert f"<strong>{own:g}</strong>" in page(sites, tenant("speech"), "/").partition('id="plot-gpu"')[2]
    assert 'id="plot-gpu"' not in page(sites, tenant("speech", kinds=[Pod]), "/")
    assert "In use by you" not in page(sites, tenant("speech"), "/")
    assert "needs to see the whole cluster" in page(sites, tenant("speech"), "/what-if", FORM)
    assert sites.of(Visitor("admin", ReadRights(frozenset(KIND_OF)))) is site


def test_a_tenant_is_not_told_that_hidden_devices_are_free_or_do_not_exist(example) -> None:
    site, sites, _ = example
    found = page(sites, tenant("speech", Node, ResourceSlice), "/search?q=h100-a1+gpu-7")

    assert "NVIDIA H100, used" in site.get("/search?q=h100-a1+gpu-7").html
    assert "NVIDIA H100, free, or in use by others" in found
    assert "No devices that you may see" in page(sites, tenant("speech"), "/devices")
    assert ">Devices" not in page(sites, tenant("speech"), "/")


@pytest.mark.parametrize(("kind", "is_needed"), [(Queue, True), (KubernetesEvent, False), (VolcanoPodGroup, False)])
def test_nothing_is_tried_for_a_user_who_lacks_objects_that_the_scheduler_decides_by(example, kind, is_needed) -> None:
    _, sites, _ = example
    user = Visitor("somebody", ReadRights(frozenset(KIND_OF.keys() - {kind})))

    assert ("Would help" not in page(sites, user, "/jobs/language/llm-long-context/PodGroup")) is is_needed
    assert ("needs to see the whole cluster" in page(sites, user, "/what-if")) is is_needed


def test_a_tenant_who_comes_after_the_events_have_expired_learns_why_if_they_may_list_events() -> None:
    site, sites = shared(site_of_files("--example"))
    for kind in (KubernetesEvent, BindRequest, EvictionRecord):
        for key in list(site.snapshot.by_key(kind)):
            site.snapshot.change(kind, key, None)

    assert "took back its share" in page(sites, tenant("vision", kinds=NAMESPACED - {EvictionRecord}), "/evictions")
    assert "took back its share" in page(sites, tenant("vision"), "/pods/vision/lr-sweep-0")
    kinds = NAMESPACED - {KubernetesEvent, EvictionRecord}
    assert "took back" not in page(sites, tenant("vision", kinds=kinds), "/evictions")


def test_a_site_follows_only_the_changes_that_its_users_may_see() -> None:
    site, sites = shared(site_of_objects([read(waiting_pod("first")), read(waiting_pod("theirs", "other"))]))
    page(sites, user := tenant("team"), "/jobs")
    version = sites.version(user)

    site.snapshot.add([read(waiting_pod("foreign", "other"))])
    assert sites.version(user) == version
    site.snapshot.add([read(waiting_pod("second"))])
    site.snapshot.change(Pod, read(waiting_pod("first")).key, None)

    assert sites.version(user) != version
    assert words(page(sites, user, "/search?q=/")) & {"first", "second", "theirs", "foreign"} == {"second"}
    assert sites.scope.namespaces == {"team", "other"}


def test_only_so_many_sites_are_kept() -> None:
    _, sites = shared(site_of_objects([]))
    users = [tenant(f"team-{number}", kinds=[Pod]) for number in range(MOST_SITES + 1)]

    for user in users:
        sites.of(user)

    assert [user for user in users if sites.version(user) is None] == users[:1]


def test_a_tenant_learns_the_queue_that_the_label_of_their_namespace_names_and_no_other_label() -> None:
    def labelled(queue):
        labels = {"dra-scheduler.dev/queue": queue, "cost-centre": "secret"}
        return read({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team", "labels": labels}})

    site, sites = shared(site_of_objects([labelled("first"), read(waiting_pod("mine"))]))
    assert "first</span>" in page(sites, tenant("team"), "/jobs")

    site.snapshot.add([labelled("second")])

    assert "second</span>" in page(sites, tenant("team"), "/jobs")
    assert "secret" not in str(sites.of(tenant("team")).snapshot.objects)
    assert sites.of(tenant("other")).snapshot.objects == []
