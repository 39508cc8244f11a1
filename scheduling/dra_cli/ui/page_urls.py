"""From a page to its URL and back. Names may hold any character."""

from collections.abc import Mapping
from urllib.parse import parse_qsl, quote, unquote, urlencode

from dra_cli.ui.page_contract import PageRequest
from dra_cli.ui.routes import ROUTES

FILTERS = ("namespace", "queue", "model")
MARK = "~"
"""Stands before a name that a browser would take for a step in the path."""


class PageUrls:
    """Makes the URLs that one page links to. `root` ends with a slash."""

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
