"""What an open page keeps while the cluster changes."""

import signal
from collections.abc import Iterator

import pytest
from playwright.sync_api import expect

from dra_apiserver.http_front import HttpFront
from dra_browser.served_view import ServedView
from dra_cases.waiting_pods import waiting_pod
from dra_controlplane.waiting import PATIENCE, wait_until

pytestmark = pytest.mark.slow

expect.set_options(timeout=PATIENCE * 1000)


@pytest.fixture(scope="module")
def server() -> Iterator[HttpFront]:
    with HttpFront([{**waiting_pod("unreadable", "broken"), "spec": {"containers": 1}}]) as running:
        yield running


@pytest.fixture(scope="module")
def view(server, tmp_path_factory) -> Iterator[ServedView]:
    with ServedView("--kubeconfig", server.kubeconfig(tmp_path_factory.mktemp("login"))) as served:
        yield served


def jobs_of(namespace, count, server, view, open_tab):
    for number in range(count):
        server.put(waiting_pod(f"job-{number:02}", namespace, 10 + number))
    tab = open_tab(view.url)
    tab.open(f"jobs?namespace={namespace}")
    expect(row(tab.page, f"job-{count - 1:02}")).to_be_attached()
    return tab.page


def row(page, name):
    return page.locator("main tbody tr", has_text=name).last


def test_focus_typed_text_open_details_and_scrolling_stay(server, view, open_tab) -> None:
    page = jobs_of("typing", 40, server, view, open_tab)
    page.locator("#notice-unreadable summary").press("Enter")
    field = page.get_by_role("searchbox", name="Search")
    field.press_sequentially("half a wo")
    page.evaluate("scrollTo(0, 60)")

    server.put(waiting_pod("newcomer", "typing", 100))
    server.put(waiting_pod("stranger", "another-namespace"))
    expect(row(page, "newcomer")).to_be_attached()
    expect(page.locator("option[value=another-namespace]")).to_be_attached()

    assert page.evaluate("scrollY") == 60
    expect(field).to_be_focused()
    expect(field).to_have_value("half a wo")
    expect(page.locator("#filters select[name=namespace]")).to_have_value("typing")
    expect(page.locator("#notice-unreadable details")).to_have_attribute("open", "")


def test_filters_and_order_act_at_once_and_outlast_updates(server, view, open_tab) -> None:
    page = jobs_of("sorting", 3, server, view, open_tab)
    names, field = page.locator("main tbody th a"), page.locator("#filters input[name=q]")
    page.evaluate("window.wasNotReloaded = true")
    head = page.get_by_role("link", name="Job", exact=True)
    for order in ("ascending", "descending"):
        head.press("Enter")
        expect(page.locator("th[aria-sort]")).to_have_attribute("aria-sort", order)
    server.put(waiting_pod("job-10", "sorting"))
    expect(names).to_have_text(["job-10", "job-02", "job-01", "job-00"])

    field.press_sequentially("job-0")
    expect(names).to_have_text(["job-02", "job-01", "job-00"])
    server.put(waiting_pod("job-11", "sorting"))
    server.put(waiting_pod("job-03", "sorting"))

    expect(names).to_have_text(["job-03", "job-02", "job-01", "job-00"])
    expect(field).to_be_focused()
    expect(page).to_have_url(f"{view.url}jobs?q=job-0&namespace=sorting&sort=-job")
    page.select_option("#filters select[name=state]", "running")
    expect(names).to_have_count(0)
    assert page.evaluate("window.wasNotReloaded")


def test_the_row_under_the_pointer_stays_until_the_pointer_leaves(server, view, open_tab) -> None:
    page = jobs_of("pointing", 5, server, view, open_tab)
    row(page, "job-03").hover()
    top = row(page, "job-03").bounding_box()["y"]

    server.remove(waiting_pod("job-01", "pointing"))
    server.remove(waiting_pod("job-02", "pointing"))
    server.put(waiting_pod("earlier", "pointing", 0))
    # One notice less moves all that is below it.
    server.remove(waiting_pod("unreadable", "broken"))
    expect(page.locator("#notice-unreadable")).to_have_count(0)
    expect(row(page, "earlier")).to_be_visible()

    assert row(page, "job-03").bounding_box()["y"] == pytest.approx(top, abs=1)
    expect(page.locator("tr.gone")).to_have_count(2)
    page.mouse.move(0, 0)
    expect(page.locator("tr.gone")).to_have_count(0)
    assert row(page, "earlier").bounding_box()["y"] < row(page, "job-00").bounding_box()["y"]
    server.put({**waiting_pod("unreadable", "broken"), "spec": {"containers": 1}})


def test_several_tabs_follow_also_an_object_that_goes(server, view, open_tab) -> None:
    first = jobs_of("tabs", 1, server, view, open_tab)
    tabs = [first, first.context.new_page()]
    for page in tabs:
        page.goto(f"{view.url}pods/tabs/job-00")

    server.remove(waiting_pod("job-00", "tabs"))
    for page in tabs:
        expect(page.locator("main .empty h1")).to_be_visible()
    server.put(waiting_pod("job-00", "tabs"))
    expect(first.locator("main .empty h1")).to_have_count(0)


def test_a_lost_connection_is_shown_without_an_error_in_the_console(open_tab, tmp_path) -> None:
    with HttpFront() as own, ServedView("--kubeconfig", own.kubeconfig(tmp_path)) as view:
        page = jobs_of("ending", 1, own, view, open_tab)
        own.is_down = True
        own.cut()
        expect(page.locator("#notice-cluster")).to_be_visible()
        own.is_down = False
        expect(page.locator("#notice-cluster")).to_have_count(0)

        assert view.interrupt() == 130
        expect(page.locator("#notice-ended")).to_be_visible()
        expect(row(page, "job-00")).to_be_visible()


def test_a_page_says_when_dra_ui_is_silent_and_recovers(server, view, open_tab) -> None:
    tab = open_tab(view.url)
    tab.page.clock.install()
    tab.open("jobs?namespace=silent")
    server.put(waiting_pod("before", "silent"))
    expect(row(tab.page, "before")).to_be_visible()

    view.process.send_signal(signal.SIGSTOP)
    try:
        lost = tab.page.locator("#notice-lost")
        wait_until(lambda: tab.page.clock.fast_forward("01:00") or lost.is_visible(), "the notice")
    finally:
        view.process.send_signal(signal.SIGCONT)
    server.put(waiting_pod("after", "silent"))

    expect(row(tab.page, "after")).to_be_visible()
    expect(lost).to_be_hidden()
