"""`docs/reference/benchmarks.md`: its prose stays, and each table goes between the marks of its name."""

import re
from collections.abc import Callable, Sequence
from pathlib import Path

from dra_bench.machine import Machine
from dra_bench.page_tables import TABLES, for_page
from dra_bench.report import Table
from dra_checkout import ROOT, git

PAGE = ROOT / "docs/reference/benchmarks.md"


def fill(machine: Machine, measure: Callable[[str], Table], names: Sequence[str] = (), path: Path = PAGE) -> None:
    """Measure these tables, and write each at once with its commit and machine.

    Without names, a run goes on where it broke off: it takes the tables of other commits or machines, or else all.
    """
    outdated = [name for name in TABLES if machine.setting not in _between(path.read_text(), name)[2]]
    for name in names or outdated or TABLES:
        text = f"\n{for_page(name, measure(name)).markdown()}\n*{machine.date}, {machine.setting}.*\n\n"
        path.write_text(put(path.read_text(), name, text))


def other_changes(path: Path = PAGE, root: Path = ROOT) -> list[str]:
    """Return the files besides the page that differ from the commit, which the page would then name wrongly."""
    return [name for name in git(root, "diff", "--name-only", "HEAD").splitlines() if root / name != path]


def put(page: str, mark: str, results: str) -> str:
    """Return the page with the results between the two marks. Raises `ValueError` without them."""
    found = _between(page, mark)
    return page[: found.start(2)] + results + page[found.end(2) :]


def _between(page: str, mark: str) -> re.Match[str]:
    if not (found := re.search(f"(<!-- {mark} -->\n)(.*?)<!-- /{mark} -->", page, re.DOTALL)):
        raise ValueError(f"there is no <!-- {mark} --> and <!-- /{mark} --> in the page")
    return found
