"""Answers a request for a page with its HTML. It knows nothing of HTTP but the status."""

from collections.abc import Callable, Mapping, Sequence
from functools import cache
from http import HTTPStatus
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

from jinja2 import Environment, FileSystemLoader, StrictUndefined

from dra_cli.sources.shard_notes import shards_note
from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.menu import TITLES, empty_sections
from dra_cli.ui.page_contract import Later, PageError, PageFunction, PageRequest, Rendering
from dra_cli.ui.queue_marks import QueueMarks, queue_marks_of
from dra_cli.ui.routes import ROUTES, PageUrls, request_for
from dra_reports.listings.nodeclaim_progress import age_text
from dra_reports.text.control_characters import escaped
from dra_reports.text.problems import UnusableInputError
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Node, Pod


class PageNotice(NamedTuple):
    """A notice above every page. `level` is error, warning or info; `details` are shown on demand."""

    id: str
    level: str
    title: str
    text: str = ""
    details: Sequence[str] = ()


class HtmlPage(NamedTuple):
    """A page as it is sent."""

    status: int
    html: str


def _shard_notices(snapshot: CommandSnapshot) -> list[PageNotice]:
    shards = snapshot.unchosen_shards
    text = shards_note(shards, snapshot.shard_label, "start dra ui with --shard NAME")
    return [PageNotice("shards", "info", "This cluster has shards", text)] if len(shards) > 1 else []


class WebSite:
    """The pages of one snapshot. `source` says what is shown, and `is_live` whether that changes."""

    def __init__(self, snapshot: CommandSnapshot, root: str = "/", source: str = "", *, is_live: bool = False) -> None:
        self.snapshot = snapshot
        self.root = root
        self.source = source or snapshot.source
        self.is_live = snapshot.is_live = is_live
        self.notices: Sequence[PageNotice] = ()
        self.version = 0
        """Grows with each change of the snapshot or the notices."""
        self._queue_marks = QueueMarks(())
        self._namespaces: Sequence[str] = ()
        self._empty_sections: set[str] = set()

    def get(self, target: str, form: Mapping[str, str] | None = None) -> HtmlPage:
        """Return the page of a path with its query, however long that takes."""
        answer = self.begin(request_for(target, form))
        return answer if isinstance(answer, HtmlPage) else answer()

    def begin(self, request: PageRequest) -> HtmlPage | Callable[[], HtmlPage]:
        """Return the page, or the rest of the work for it, which needs the snapshot no more."""
        self._queue_marks = self.snapshot.kept(queue_marks_of, Queue)
        self._namespaces = self.snapshot.kept(_namespaces, Pod)
        self._empty_sections = empty_sections(self.snapshot)
        answer = _or_its_error(lambda: _page_of(request)(self.snapshot, request))
        if isinstance(answer, Later):
            return lambda: self.render(request, _finished(answer))
        return self.render(request, answer)

    def render(self, request: PageRequest, rendering: Rendering) -> HtmlPage:
        """Return the template, filled with its own values and those that every page has."""
        section = ROUTES[request.route].section if request.route in ROUTES else ""
        common = {
            "request": request,
            "url": PageUrls(self.root, request),
            "section": section,
            "menu": {name: one for name, one in TITLES.items() if name == section or name not in self._empty_sections},
            "source": self.source,
            "is_live": self.is_live,
            "is_partial": self.snapshot.is_partial,
            "now": self.snapshot.now,
            # First, so that a notice which comes in between is sent again and not lost.
            "site_version": self.version,
            "notices": [*self.notices, *self.snapshot.kept(_shard_notices, Node)],
            "queue_mark": self._queue_marks,
            "namespaces": self._namespaces,
        }
        template = _templates().get_template(rendering.template)
        return HtmlPage(rendering.status, template.render(common | {**rendering.values}))


def _namespaces(snapshot: CommandSnapshot) -> list[str]:
    return sorted({key.namespace for key in snapshot.by_key(Pod)})


def _page_of(request: PageRequest) -> PageFunction:
    if request.route not in ROUTES:
        raise PageError("No such page", "The menu has all pages, and the search finds an object by its name.")
    module, function = ROUTES[request.route].page.split(":")
    page: PageFunction = getattr(import_module(f"dra_cli.ui.{module}"), function)
    return page


def _or_its_error(work: Callable[[], Rendering | Later]) -> Rendering | Later:
    try:
        return work()
    except PageError as error:
        return error.rendering
    except UnusableInputError as error:
        message = "; ".join(problem.message for problem in error.problems)
        return PageError("Nothing to show", message, HTTPStatus.NOT_FOUND).rendering


def _finished(answer: Rendering | Later) -> Rendering:
    while isinstance(answer, Later):
        answer = _or_its_error(answer.work)
    return answer


@cache
def _templates() -> Environment:
    templates = Environment(
        loader=FileSystemLoader(Path(__file__).with_name("templates")),
        autoescape=True,
        undefined=StrictUndefined,
        finalize=_visible,
        trim_blocks=True,
        lstrip_blocks=True,
        auto_reload=False,
    )
    templates.filters["multiline"] = _multiline
    templates.filters["age"] = age_text
    return templates


class _Lines(str):
    """Text whose control characters have been seen to."""

    __slots__ = ()


def _visible(value: object) -> object:
    """Return a value of a template with its control characters as text; autoescape sees to the markup."""
    if isinstance(value, _Lines) or hasattr(value, "__html__"):
        return value
    return "" if value is None else escaped(str(value))


def _multiline(text: str) -> _Lines:
    """Return text for `pre` and `textarea`, which keeps its lines and tabs."""
    lines = text.replace("\r\n", "\n").split("\n")
    return _Lines("\n".join("\t".join(map(escaped, line.split("\t"))) for line in lines))
