"""`make bench ONLY=work`: compares the counts of `work.py` with those in `work-counts.json`, or with a commit's."""

import os
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Annotated

import msgspec

from dra_bench import against, work
from dra_bench.report import Say, Table, is_chosen
from dra_checkout import ROOT, git
from dra_checkout.other_commits import environment

STORED = Path(__file__).with_name("work-counts.json")
ALLOWED = 0.05
NAMED = 3
"""So many functions are named for a row."""
PYTHON = f"{sys.version_info.major}.{sys.version_info.minor}"
Counts = Mapping[str, Mapping[str, int]]
"""By row and function."""


class StoredCounts(msgspec.Struct, frozen=True):
    """The instructions of each row. Another version of Python compiles to other ones."""

    python: str
    rows: dict[str, Annotated[int, msgspec.Meta(gt=0)]]


class Work(msgspec.Struct, frozen=True):
    """The instructions of one row, and the functions that grew most. A new row has 0 `before`."""

    row: str
    before: int
    now: int
    grown: tuple[tuple[str, int], ...] = ()

    @property
    def change(self) -> float:
        """By which share the work has grown."""
        return self.now / self.before - 1 if self.before else 0.0


def count(rows: Sequence[str], say: Say, tree: Path = ROOT) -> Counts:
    """Return the work of a tree's product. A row that fails is left out of another tree's, and an error in this one."""
    ended = subprocess.run(
        [sys.executable, "-m", work.__name__, str(os.cpu_count() or 1), *rows],
        env=environment(tree, *(ROOT / folder for folder in against.TOOLS)) | {"PYTHONHASHSEED": "0"},
        cwd=tree,
        capture_output=True,
        check=False,
    )
    if ended.returncode:
        raise RuntimeError(f"counting failed: {ended.stderr.decode().strip().rpartition(chr(10))[2]}")
    found = msgspec.json.decode(ended.stdout, type=dict[str, dict[str, int] | str])
    for row, why in ((row, one) for row, one in found.items() if isinstance(one, str)):
        if tree == ROOT:
            raise RuntimeError(f"{row}: {why}")
        say(f"{row} is left out, since that commit cannot play it: {why}")
    return {row: one for row, one in found.items() if not isinstance(one, str)}


def chosen(patterns: Sequence[str]) -> list[str]:
    """Return the rows that the patterns select."""
    return [row for row in work.ROWS if is_chosen(row, patterns)]


def compared(before: Counts, now: Counts) -> list[Work]:
    """Return each row of `now` beside the same one of `before`."""
    found = []
    for row, functions in now.items():
        earlier = Counter(before.get(row, {}))
        grown = (Counter(functions) - earlier).most_common(NAMED) if earlier else ()
        found.append(Work(row, earlier.total(), sum(functions.values()), tuple(grown)))
    return found


def against_commit(commit: str, now: Counts, say: Say) -> list[Work]:
    """Return the rows beside those of a commit. Raises `RuntimeError` if that is not there."""
    with against.tree_of(commit) as other:
        return compared(count(list(now), say, other), now)


def against_stored(patterns: Sequence[str], say: Say) -> list[Work]:
    """Return the rows beside the stored counts. Those that grew are compared with the commit that stored them."""
    try:
        stored = msgspec.json.decode(STORED.read_bytes(), type=StoredCounts)
    except (OSError, msgspec.DecodeError) as error:
        raise RuntimeError(
            f"{STORED.name} cannot be read: {error}; restore it, or write it anew with --store"
        ) from error
    if stored.python != PYTHON:
        raise RuntimeError(f"the stored counts are those of Python {stored.python}, and this is {PYTHON}")
    now = count(chosen(patterns), say)
    found = [Work(row, stored.rows.get(row, 0), sum(functions.values())) for row, functions in now.items()]
    larger = {one.row: now[one.row] for one in found if one.change > ALLOWED}
    commit = git(ROOT, "log", "-1", "--format=%H", "--", str(STORED)) if larger else ""
    grown = {one.row: one.grown for one in against_commit(commit, larger, say)} if commit else {}
    return [msgspec.structs.replace(one, grown=grown.get(one.row, ())) for one in found]


def outdated(found: Sequence[Work]) -> list[Work]:
    """Return the rows that their stored counts do not describe. A gain that is not stored could be lost unseen."""
    return [one for one in found if not one.before or abs(one.change) > ALLOWED]


def store(say: Say) -> None:
    """Write the counts of all rows."""
    rows = {row: sum(functions.values()) for row, functions in count(list(work.ROWS), say).items()}
    STORED.write_bytes(msgspec.json.format(msgspec.json.encode(StoredCounts(PYTHON, rows))) + b"\n")


def table(found: Sequence[Work], before: str) -> Table:
    """Return one row a benchmark, in thousands of instructions."""
    rows = (
        (
            one.row,
            f"{one.before / 1e3:,.0f}" if one.before else "",
            f"{one.now / 1e3:,.0f}",
            f"{one.change:+.1%}" if one.before else "",
            "; ".join(f"{name} {more / one.before:+.1%}" for name, more in one.grown if more * 1_000 >= one.before),
        )
        for one in found
    )
    return Table(("row", f"{before}, thousands", "this tree", "change", "grew most"), tuple(rows))
