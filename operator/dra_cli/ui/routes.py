"""The routes of all pages, and from a page to its URL and back. Names may hold any character."""

from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import parse_qsl, quote, unquote, urlencode

from dra_cli.ui.page_contract import PageRequest


class PageRoute(NamedTuple):
    """A page. `path` names its values in braces, `section` is its place in the menu, `page` is `module:function`."""

    path: str
    section: str
    page: str
    takes_form: bool = False


ROUTES = {
    "overview": PageRoute("", "overview", "overview_page:overview_page"),
    "devices": PageRoute("devices", "devices", "device_map:devices_page"),
    "pool": PageRoute("devices/{driver}/{pool}", "devices", "device_pages:pool_page"),
    "device": PageRoute("devices/{driver}/{pool}/{name}", "devices", "device_pages:device_page"),
    "nodes": PageRoute("nodes", "nodes", "node_list:nodes_page"),
    "node": PageRoute("nodes/{name}", "nodes", "device_pages:node_page"),
    "claim": PageRoute("claims/{namespace}/{name}", "devices", "device_pages:claim_page"),
    "queues": PageRoute("queues", "queues", "queue_pages:queues_page"),
    "queue": PageRoute("queues/{name}", "queues", "queue_pages:queue_page"),
    "jobs": PageRoute("jobs", "jobs", "queue_pages:jobs_page"),
    "job": PageRoute("jobs/{namespace}/{name}/{kind}", "jobs", "job_pages:job_page"),
    "pod": PageRoute("pods/{namespace}/{name}", "jobs", "job_pages:pod_page"),
    "evictions": PageRoute("evictions", "evictions", "job_pages:evictions_page"),
    "nodeclaims": PageRoute("nodeclaims", "nodeclaims", "nodeclaim_pages:nodeclaims_page"),
    "nodeclaim": PageRoute("nodeclaims/{name}", "nodeclaims", "nodeclaim_pages:nodeclaim_page"),
    "search": PageRoute("search", "search", "search_page:search_page"),
    "whatif": PageRoute("what-if", "whatif", "whatif_page:whatif_page", takes_form=True),
}
FILTERS = ("namespace", "queue", "model")
MARK = "~"
"""Stands before a name that a browser would take for a step in the path."""


class PageUrls:
    """The URLs that one page links to. `root` ends with a slash."""

    def __init__(self, root: str, request: PageRequest) -> None:
        self._root = root
        self._request = request

    def __call__(self, route: str, /, *values: str, **query: object) -> str:
        """Return the URL of a page, with the values of its path in order: `url("pod", *pod.key)`."""
        given = iter(values)
        parts = [_segment(next(given)) if part.startswith("{") else part for part in ROUTES[route].path.split("/")]
        return self._root + "/".join(parts) + _query(query)

    def filtered(self, route: str, /, *values: str, **query: object) -> str:
        """Return the URL of a page with the filters of this one."""
        return self(route, *values, **{**{name: self._request.query.get(name) for name in FILTERS}, **query})

    def here(self, **query: object) -> str:
        """Return the URL of this page with other values in its query; None takes one out."""
        request = self._request
        return self(request.route or "overview", *request.path.values(), **{**request.query, **query})

    def static(self, name: str) -> str:
        """Return the URL of a style sheet, script or picture."""
        return f"{self._root}static/{name}"


def request_for(target: str, form: Mapping[str, str] | None = None) -> PageRequest:
    """Return the request for a path and query below the root; its route is empty if there is no such page."""
    path, _, query = target.partition("?")
    parts = path.strip("/").split("/")
    for name, route in ROUTES.items():
        pattern = route.path.split("/")
        pairs = list(zip(pattern, parts, strict=False))
        if len(pattern) == len(parts) and all(own == part or own.startswith("{") for own, part in pairs):
            values = {own[1:-1]: unquote(part).removeprefix(MARK) for own, part in pairs if own.startswith("{")}
            return PageRequest(name, values, dict(parse_qsl(query)), form)
    return PageRequest("")


def _segment(name: str) -> str:
    mark = MARK if name in {"", ".", ".."} or name.startswith(MARK) else ""
    return mark + quote(name, safe="", errors="replace")


def _query(values: Mapping[str, object]) -> str:
    given = {name: value for name, value in values.items() if value is not None and value != ""}
    return f"?{urlencode(given, errors='replace')}" if given else ""
