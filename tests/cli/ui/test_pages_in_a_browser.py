"""Every page in Chromium, of the example cluster with markup in its texts: safety, keyboard and a narrow window."""

import gzip
import html
import json
import re
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

import dra_cli.ui
from dra_apiserver.http_front import READ_KINDS, HttpFront
from dra_browser.chromium import NARROW
from dra_browser.noting_browser import noting_browser
from dra_browser.served_view import ServedView
from dra_builders import manifests
from dra_cases.waiting_pods import waiting_pod
from dra_cli.ui.routes import ROUTES, request_for
from dra_controlplane.waiting import wait_until

pytestmark = pytest.mark.slow

EXAMPLE = Path(dra_cli.ui.__file__).with_name("example.json.gz")
NOW = "2026-05-04T12:00:00Z"
MENU = {"Overview": "", "Devices": "devices", "Nodes": "nodes", "Queues": "queues", "Jobs": "jobs"}
MENU |= {"Evictions": "evictions", "Nodes to come": "nodeclaims", "What if": "what-if"}
TAG = "<img src=x data-injected onerror=alert(1)>"
ENDS = "</title></textarea></option></svg>"
PLACES = {
    "node": r"h100-a3|h100-b1|a100-d1",
    "namespace-and-queue": r"\blanguage\b",
    "job": r"llm-pretrain|llm-long-context|llm-eval|lr-sweep|legacy-asr",
    "nodeclaim": r"b200-bed78234",
    "device": r"^gpu-5$",
    "label": r"^rack-[ab]$",
    "taint": r"(?<=gpu.nvidia.com/)xid",
}
"""What stands in a text of the example, by the word that the markup after it begins with."""
MARK = re.compile(r"\[\[([a-z-]+)")
NEW_ELEMENTS = "[data-injected], [onerror], script:not([src]), iframe"
LOOK = """(selector) => [
  document.querySelectorAll(selector).length, document.querySelector("main").textContent,
  document.documentElement.scrollWidth,
]"""


def markup(place: str) -> str:
    """It ends an attribute in either quotes, and the element around it."""
    return f"[[{place}'\" data-injected>{TAG}"


def marked(value, field=""):
    if isinstance(value, dict):
        return {key: marked(one, key) for key, one in value.items()}
    if isinstance(value, list):
        return [marked(one, field) for one in value]
    if not isinstance(value, str):
        return value
    # A model stands inside of CEL's double quotes, and the nominated pods inside of JSON's.
    value = re.sub("NVIDIA H100", f"NVIDIA H100[[model'{ENDS}{TAG}", value)
    for place, pattern in PLACES.items():
        text = json.dumps(markup(place))[1:-1] if value.startswith('["') else markup(place)
        value = re.sub(pattern, lambda found, text=text: found[0] + text, value)
    if field in {"dra-scheduler.dev/owner", "karpenter.sh/requested-dra-drivers"}:
        return value + markup("annotation")
    if field == "expression" and "productName" in value:
        return f'{value} && "[[cel{ENDS}{TAG}" != ""'
    return value + markup("message") + ENDS if field == "message" else value


@pytest.fixture(scope="module")
def cluster() -> Iterator[HttpFront]:
    """Unlike files and the real server, it lets any name pass."""
    items = json.loads(gzip.decompress(EXAMPLE.read_bytes()))["items"]
    with HttpFront(marked(one) for one in items if (one["apiVersion"], one["kind"]) in READ_KINDS) as server:
        yield server


@pytest.fixture(scope="module")
def view(cluster, tmp_path_factory) -> Iterator[ServedView]:
    with ServedView("--kubeconfig", cluster.kubeconfig(tmp_path_factory.mktemp("view")), "--now", NOW) as served:
        served.wait_loaded()
        yield served
        assert "Traceback" not in served.output, served.output


@pytest.fixture(scope="module")
def crawled(view) -> dict[str, str]:
    """The HTML of the pages that links lead to. Of devices and claims, which are many, only some."""
    root = "/" + view.url.split("/", 3)[3]
    asked = markup("query") + ENDS
    filters = urlencode(dict.fromkeys(("q", "namespace", "queue", "model", "sort", f"{asked}-sort"), asked))
    left = ["", "search?q=llm", "search?q=img", *(f"{path}?{filters}" for path in (*MENU.values(), "search"))]
    pages: dict[str, str] = {}
    while left:
        path = left.pop()
        if path in pages or (request_for(path).route in {"device", "claim", "pod"} and not is_sampled(path)):
            continue
        answer = view.ask(path)
        assert answer.status_code == 200, path
        pages[path] = answer.text
        links = (html.unescape(link) for link in re.findall(rf'href="{re.escape(root)}([^"#]*)', answer.text))
        left += sorted({link for link in links if not link.startswith("static/") and "?" not in link}, reverse=True)
    return pages


def is_sampled(path: str) -> bool:
    if path.startswith("devices/"):
        return "h100-a3" in path or "a100-d1" in path
    return "%3Cimg" in path.rpartition("/")[2] or "notebook-6" in path


@pytest.fixture(scope="module")
def tour(crawled) -> list[str]:
    """Few pages, which together have for each kind of page all its sections and all places of markup."""

    def traits(path: str) -> set[tuple[str, str]]:
        sections = re.findall(r'<section class="card" id="([a-z-]+)"', crawled[path])
        return {(request_for(path).route, one) for one in ("", *sections, *MARK.findall(crawled[path]))}

    left = {path: traits(path) for path in sorted(crawled)}
    chosen = []
    while any(left.values()):
        chosen.append(max(left, key=lambda path: len(left[path])))
        left = {path: own - left[chosen[-1]] for path, own in left.items()}
    return chosen


def test_links_lead_to_every_kind_of_page_and_none_has_raw_markup(crawled) -> None:
    assert {request_for(path).route for path in crawled} == set(ROUTES)
    assert [path for path, text in crawled.items() if "<img src=x" in text or '" data-injected' in text] == []
    assert [path for path, text in crawled.items() if "notice-unreadable" in text or "&amp;lt;img" in text] == []


def test_every_kind_of_page_keeps_markup_as_text_and_fits_a_narrow_window(view, tour, open_tab) -> None:
    """One test for both, since loading the pages takes most of its time."""
    tab = open_tab(view.url, width=NARROW, scheme="dark")
    shown, widths = set(), {}
    for path in tour:
        assert tab.open(path) == 200
        injected, text, widths[path] = tab.page.evaluate(LOOK, NEW_ELEMENTS)
        assert injected == 0, path
        shown |= set(re.findall(rf"{MARK.pattern}[^[]*?{re.escape(TAG)}", text))

    assert shown >= {*PLACES, "annotation", "model", "cel", "message", "query"}
    assert {path: width for path, width in widths.items() if width > NARROW} == {}
    for name in MENU:
        expect(
            tab.page.get_by_role("navigation", name="Pages").get_by_role("link", name=name, exact=True)
        ).to_be_visible()


def test_long_names_leave_room_for_the_time_of_a_recent_eviction(open_tab) -> None:
    with ServedView("--example") as example:
        example.wait_loaded()
        tab = open_tab(example.url, width=1400)
        tab.open("")
        table = tab.page.locator("#evictions .scroll")
        table.locator("tbody a").evaluate_all("all => all.forEach(one => one.append('-fine-tuning-of-the-model'))")

        assert table.evaluate_all("all => all.map(one => one.scrollWidth - one.clientWidth)") == [0]
        # The page would report that its server is gone.
        tab.page.goto("about:blank")


def test_markup_stays_text_in_a_live_update(cluster, view, open_tab) -> None:
    tab = open_tab(view.url)
    tab.open("jobs?q=arrival")
    pod = waiting_pod("arrival" + markup("live"), "vision")

    cluster.put(pod)

    expect(tab.page.locator("main")).to_contain_text(pod["metadata"]["name"])
    assert tab.page.locator(NEW_ELEMENTS).count() == 0
    cluster.remove(pod)


def test_markup_in_a_pasted_manifest_stays_text(view, open_tab) -> None:
    tab = open_tab(view.url)
    tab.open("what-if")
    text = json.dumps(manifests.pod(markup("pasted") + ENDS))
    # A manifest that is refused has a status of 4xx, which Chromium reports.
    with tab.page.expect_navigation() as navigation:
        tab.page.locator("textarea").fill(text)
        tab.page.locator("main form button").first.click()

    expect(tab.page.locator("textarea")).to_have_value(text)
    assert tab.page.locator(NEW_ELEMENTS).count() == 0
    tab.problems[:] = [one for one in tab.problems if f"status of {navigation.value.status}" not in one]


def test_the_answer_of_a_what_if_is_there_again_after_a_link_and_a_reload(open_tab) -> None:
    with ServedView("--example") as example:
        example.wait_loaded()
        tab = open_tab(example.url)
        page = tab.page
        tab.open("what-if?sample=pod")
        with page.expect_navigation():
            page.get_by_role("button", name="Simulate").click()
        answer, text = page.locator("#answer").text_content(), page.locator("textarea").input_value()
        with page.expect_navigation():
            page.locator("#pods a[href*='/nodes/']").click()

        for step in (page.go_back, page.reload):
            step()
            assert (page.locator("#answer").text_content(), page.locator("textarea").input_value()) == (answer, text)
        # The page would report that its server is gone.
        page.goto("about:blank")


FOCUS = """() => {
  const element = document.activeElement, style = getComputedStyle(element), box = element.getBoundingClientRect();
  const name = element.getAttribute("aria-label") || element.labels?.[0]?.textContent || element.textContent;
  const isShown = style.outlineStyle !== "none" && box.width > 0 && box.bottom > 0 && box.top < innerHeight;
  return {name: name.trim(), href: element.getAttribute("href") ?? "", isShown, inMain: !!element.closest("main")};
}"""


def tab_to(page, is_wanted, most=80) -> None:
    """Presses Tab until the wanted element has the focus. Each one on the way has a name, and shows the focus."""
    for _ in range(most):
        page.keyboard.press("Tab")
        focus = page.evaluate(FOCUS)
        assert focus["name"], focus
        assert focus["isShown"], focus
        if is_wanted(focus):
            return
    pytest.fail(f"not reached by {most} presses of Tab on {page.url}")


def enter(page) -> None:
    with page.expect_navigation():
        page.keyboard.press("Enter")


def test_the_keyboard_reaches_every_page_of_the_menu_and_skips_to_its_content(view, open_tab) -> None:
    tab = open_tab(view.url)
    page = tab.page
    tab.open("search")
    for name, path in MENU.items():
        tab_to(page, lambda focus, name=name: focus["name"] == name)
        enter(page)
        assert page.url == view.url + path
        expect(page.locator("[aria-current=page]").first).to_have_text(name)

    tab_to(page, lambda focus: focus["href"] == "#main", most=1)
    page.keyboard.press("Enter")
    tab_to(page, lambda focus: focus["inMain"], most=1)


def test_the_keyboard_leads_from_the_map_to_a_device_and_from_a_search_to_a_job(view, open_tab) -> None:
    tab = open_tab(view.url)
    page = tab.page
    tab.open("devices")
    tab_to(page, lambda focus: "/nodes/" in focus["href"])
    enter(page)
    tab_to(page, lambda focus: "/devices/" in focus["href"])
    enter(page)
    assert request_for(page.url.removeprefix(view.url)).route == "device"

    tab_to(page, lambda focus: focus["name"] == "Search")
    page.keyboard.type("world-model")
    enter(page)
    tab_to(page, lambda focus: "/jobs/" in focus["href"])
    enter(page)
    expect(page.get_by_role("heading", level=1)).to_contain_text("world-model")


def test_times_are_local_also_in_messages(view, open_tab) -> None:
    tab = open_tab(view.url, zone="Asia/Kolkata")
    tab.open("jobs/vision/depth/PodGroup")

    expect(tab.page.locator("#figures time").last).to_have_text(re.compile(r"May 4.* 5:04\sPM"))
    expect(tab.page.locator("#held time").first).to_be_visible()
    expect(tab.page.locator("main")).not_to_contain_text("2026-05-04T")


def test_filters_and_order_work_without_javascript_in_a_narrow_window(view, open_tab) -> None:
    tab = open_tab(view.url, scripts=False, width=NARROW)
    tab.open("jobs")
    tab.page.get_by_role("link", name="Priority").click()
    expect(tab.page.locator("#filters")).to_be_hidden()
    tab.page.locator("#fold-filters").click()
    expect(tab.page.locator("tbody").last).to_contain_text("tts-finetune")

    tab.page.locator("select[name=namespace]").select_option("vision")
    tab.page.get_by_role("button", name="Filter").click()

    expect(tab.page.locator("main")).not_to_contain_text("tts-finetune")
    expect(tab.page.locator("main")).to_contain_text("world-model")
    expect(tab.page.locator("th[aria-sort=descending]")).to_have_text("Priority")


def test_a_tab_notes_console_errors_exceptions_and_other_origins(view, open_tab) -> None:
    tab = open_tab(view.url)
    tab.open()
    tab.page.evaluate("""() => {
      setTimeout(() => { throw new Error("planted"); });
      document.body.append(Object.assign(document.createElement("script"), {text: "alert(1)"}));
    }""")
    wait_until(lambda: tab.page.title() and len(tab.problems) == 2, "two problems")
    # With another root, the tab takes the view's own requests for foreign ones.
    tab.root = "http://127.0.0.1/"
    tab.page.reload()
    # The icon may be fetched at any time from now on.
    tab.root = view.url

    assert {one.partition(":")[0] for one in tab.problems} == {"console", "uncaught", "request to another origin"}
    tab.problems.clear()


def test_the_address_for_the_browser_opens_a_view_that_can_be_reloaded(chromium, tmp_path, monkeypatch) -> None:
    opened = noting_browser(tmp_path, monkeypatch)
    with ServedView("--example", opens_browser=True) as example, chromium.new_page() as page:
        example.wait_loaded()

        assert (page.goto(opened()).status, page.url) == (200, example.url)
        assert page.reload().status == 200
        expect(page.locator("#evictions")).to_be_visible()
        assert page.goto(opened()).status == 403
        expect(page.locator("body")).to_contain_text("works only once")
