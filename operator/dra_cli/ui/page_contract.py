"""What a page is: a function from the snapshot and a request to a template and its values."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Any, NamedTuple

from dra_cli.sources.snapshots import CommandSnapshot
from dra_cli.ui.sharing.read_rights import Visitor
from dra_reports.listings.device_racks import natural_order

ROWS = 100
MOST_DIGITS = 9
SORT = "sort"
ANSWER = "answer"
"""Names the answer to a form in a query. Its page is asked only if the server no longer has it."""
type SortKeys[T] = Mapping[str, Callable[[T], str | float | None]]
"""The value of a row in each column that sorts, by the column's title in lower case and with hyphens."""


class ListOrder(NamedTuple):
    """How a list is sorted: by one of its `columns`, or in its own order. `parameter` is its part of the query."""

    columns: tuple[str, ...] = ()
    column: str = ""
    is_descending: bool = False
    parameter: str = SORT

    def applied[T](self, rows: Sequence[T], keys: SortKeys[T]) -> Sequence[T]:
        """Return the rows in this order. Equal ones keep theirs, and those without a value come last."""
        if not self.column:
            return rows
        # By number: a pair for each of many rows would set off the garbage collector.
        values = map(keys[self.column], rows)
        ranks: list[Any] = [(natural_order(one)[0] or None) if isinstance(one, str) else one for one in values]
        known = [number for number, one in enumerate(ranks) if one is not None]
        known.sort(key=ranks.__getitem__, reverse=self.is_descending)
        known += [number for number, one in enumerate(ranks) if one is None]
        return list(map(rows.__getitem__, known))


@dataclass(frozen=True, slots=True)
class Paged[T]:
    """The `rows` of one page of a long list. `parameter` is the part of the query that holds its `number`."""

    rows: Sequence[T]
    number: int
    pages: int
    total: int
    first: int
    parameter: str
    order: ListOrder = field(default_factory=ListOrder)

    @property
    def last(self) -> int:
        """The place of the last row in the whole list; like `first`, counted from one."""
        return self.first + len(self.rows) - 1

    def of[U](self, rows: Sequence[U]) -> Paged[U]:
        """Return the same page with what was made of its rows."""
        return Paged(rows, self.number, self.pages, self.total, self.first, self.parameter, self.order)


@dataclass(frozen=True, slots=True)
class PageRequest:
    """What is asked for: `path` has the values in the path of the route, `form` those of a POST."""

    route: str
    path: Mapping[str, str] = field(default_factory=dict)
    query: Mapping[str, str] = field(default_factory=dict)
    form: Mapping[str, str] | None = None
    visitor: Visitor | None = None
    """Who asks a shared view. Pages need not look at the rights: their snapshot has nothing else."""

    @property
    def namespace(self) -> str:
        """The filter by namespace; empty for all."""
        return self.query.get("namespace", "").strip()

    @property
    def queue(self) -> str:
        """The filter by queue; empty for all."""
        return self.query.get("queue", "").strip()

    @property
    def model(self) -> str:
        """The filter by the model of devices; empty for all."""
        return self.query.get("model", "").strip()

    @property
    def search(self) -> str:
        """The text to look for."""
        return self.query.get("q", "").strip()

    def finds(self, *texts: str) -> bool:
        """Whether each word of the search is in one of the texts, in any case."""
        words = self.search.casefold().split()
        whole = " ".join(texts).casefold() if words else ""
        return all(word in whole for word in words)

    @property
    def orders(self) -> dict[str, str]:
        """The parts of the query that sort lists."""
        return {name: value for name, value in self.query.items() if name.rpartition("-")[2] == SORT}

    def order(self, columns: Iterable[str], parameter: str = "page") -> ListOrder:
        """Return the order that is asked of the list that `parameter` pages: `sort=age`, or `tree-sort=-quota`."""
        name, known = SORT if parameter == "page" else f"{parameter}-{SORT}", tuple(columns)
        asked = self.query.get(name, "")
        column = asked.removeprefix("-")
        return ListOrder(known, column if column in known else "", asked != column, name)

    def paged[T](
        self, rows: Sequence[T], size: int = ROWS, parameter: str = "page", keys: SortKeys[T] | None = None
    ) -> Paged[T]:
        """Return the page that is asked for, or the nearest one that there is, of the rows in the order asked for."""
        order, asked = self.order(keys or (), parameter), self.query.get(parameter, "")
        rows = order.applied(rows, keys or {})
        pages = max(1, -(-len(rows) // size))
        number = min(max(1, int(asked[:MOST_DIGITS])), pages) if asked.isdecimal() else 1
        start = (number - 1) * size
        return Paged(rows[start : start + size], number, pages, len(rows), start + 1, parameter, order)


class Rendering(NamedTuple):
    """A template and its values."""

    template: str
    values: Mapping[str, object]
    status: int = HTTPStatus.OK


class Later(NamedTuple):
    """An answer that takes long. `work` runs beside the other pages, so it must not touch the snapshot."""

    work: Callable[[], Rendering]


class PageError(Exception):
    """There is no such page, or the request is wrong; the user sees the title and the message."""

    def __init__(self, title: str, message: str = "", status: int = HTTPStatus.NOT_FOUND) -> None:
        super().__init__(title)
        self.rendering = Rendering("message.html", {"title": title, "message": message}, status)


PageFunction = Callable[[CommandSnapshot, PageRequest], Rendering | Later]
