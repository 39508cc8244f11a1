"""`docs/reference/benchmarks.md`: what a person wrote there stays, the results of a section are put in their place."""

import re
from collections.abc import Iterable
from pathlib import Path

from dra_bench.machine import ROOT, Machine

PAGE = ROOT / "docs/reference/benchmarks.md"
MACHINE = "machine"
"""The marks around the one line that says where and on which commit everything was measured."""
QUALITY_MACHINE = "quality-machine"
NOT_MEASURED = "Not measured on this commit.\n"


def put(page: str, section: str, results: str) -> str:
    """Return the page with the results between the two marks of the section. Raises `ValueError` without them."""
    marks = re.compile(f"(<!-- {section} -->\n).*?(<!-- /{section} -->)", re.DOTALL)
    if not marks.search(page):
        raise ValueError(f"there is no <!-- {section} --> and <!-- /{section} --> in the page")
    return marks.sub(lambda found: found[1] + results + found[2], page)


def is_of(commit: str, path: Path = PAGE) -> bool:
    """Whether the figures in the file are of this commit."""
    return re.search(f"<!-- {MACHINE} -->\n.*commit {commit};", path.read_text()) is not None


def begin(machine: Machine, sections: Iterable[str], path: Path = PAGE) -> None:
    """Name the machine in the file and empty the sections, so that a run which breaks off leaves no older figures."""
    text = put(path.read_text(), MACHINE, f"{machine}.\n")
    for section in sections:
        text = put(text, section, NOT_MEASURED)
    path.write_text(text)


def write(section: str, results: str, path: Path = PAGE) -> None:
    """Put the results into the file."""
    path.write_text(put(path.read_text(), section, results))
