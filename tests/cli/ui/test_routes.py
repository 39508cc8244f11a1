from urllib.parse import urljoin

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from dra_cases.waiting_pods import waiting_pod
from dra_cases.web_sites import site_of_objects
from dra_cli.ui.page_contract import PageRequest
from dra_cli.ui.routes import PageUrls, request_for
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.wire import read


@given(st.text(), st.text(), st.text(min_size=1))
@example("..", ".", "&=#")
@example("", "~/%2F?", " ")
def test_any_name_comes_back_from_its_url_as_a_browser_resolves_it(namespace, name, text) -> None:
    url = urljoin("http://view/", PageUrls("/token/", PageRequest(""))("pod", namespace, name, q=text))

    request = request_for(url.removeprefix("http://view/token/"))

    assert request == PageRequest("pod", {"namespace": namespace, "name": name}, {"q": text})


@pytest.mark.parametrize(
    ("asked", "first"),
    [("", 1), ("2", 11), ("3", 21), ("4", 21), ("0", 1), ("-1", 1), ("x", 1), ("²", 1), ("9" * 5000, 21)],
    ids=lambda value: str(value)[:5],
)
def test_a_page_that_does_not_exist_is_the_nearest_one(asked, first) -> None:
    paged = PageRequest("jobs", query={"page": asked}).paged(range(1, 26), 10)

    assert (paged.rows[0], paged.first, paged.pages, paged.total) == (first, first, 3, 25)


@pytest.mark.parametrize(
    ("query", "shown"),
    [
        ("sort=name", ["n1", "n2"]),
        ("sort=-name", ["n10", "n2"]),
        ("sort=-name&page=2", ["n1", ""]),
        ("sort=-length", ["n10", "n2"]),
        ("sort=nonsense", ["n2", ""]),
        ("other-sort=name", ["n2", ""]),
    ],
)
def test_the_whole_list_is_sorted_before_it_is_cut_into_pages(query, shown) -> None:
    paged = request_for(f"jobs?{query}").paged(["n2", "", "n10", "n1"], 2, keys={"name": str, "length": len})

    assert paged.rows == shown


def test_the_menu_keeps_the_filters_and_not_the_page() -> None:
    urls = PageUrls("/", request_for("jobs?queue=a&page=3&q=x"))

    assert (urls.filtered("devices"), urls.here(page=None)) == ("/devices?queue=a", "/jobs?queue=a&q=x")


def test_a_report_is_kept_until_one_of_its_kinds_changes() -> None:
    pod = read(waiting_pod("a"))
    snapshot = site_of_objects([pod]).snapshot
    of_pods, of_nodes, of_all = (lambda _: object()), (lambda _: object()), (lambda _: object())

    def reports() -> list[object]:
        return [snapshot.kept(of_pods, Pod), snapshot.kept(of_nodes, Node), snapshot.kept(of_all, object)]

    before, told = reports(), []
    snapshot.watchers.append(lambda *change: told.append(change))
    assert reports() == before
    snapshot.change(Pod, pod.key, None)
    snapshot.change(Pod, pod.key, None)

    assert [now is then for now, then in zip(reports(), before, strict=True)] == [False, True, False]
    assert told == [(Pod, pod.key, pod, None)]
