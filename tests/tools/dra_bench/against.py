"""`make bench BENCH="--against COMMIT"`: another commit beside this one, measured at the same time.

This tree's benchmark measures both, so that the same is timed. A section that fails on the other commit is measured by
that commit's own benchmark; measures are found again by their names.
The two runs of a pair share one core, because the speed of a shared machine drifts by more than is to be found.
Kubernetes' allocator, which the usual page shows beside ours, is left out: it is the same for both.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from queue import SimpleQueue
from typing import Any

import msgspec

from dra_bench.clock import median_run
from dra_bench.report import Say, Table
from dra_checkout import ROOT
from dra_checkout.other_commits import environment, unpacked

RUNS = 5
MOST_CORES = 2
"""Each run of a large section takes gigabytes."""
DEARER_BY = 0.10
USUAL = ("decisions", "searches", "one-pod", "memory", "candidates", "planning", "disruption")
"""The sections that need no server: what they give is time of the processor and memory."""
NOT_COMPARED = frozenset({"wall", "target", "theirs", "podsPerSecond", "buildSeconds"})
"""By the clock, or not ours."""
SIZES = frozenset({"nodes", "pods", "world", "fleet", "types", "pod", "kind", "scheduler", "at_once", "atOnce"})
"""What tells rows of a section apart."""
EARLY_TOOLS = ("controlplane", "cases", "cluster", "bench", "oracle", "operator", "binder", "demo")
"""The folders of tests in which early commits have their tools."""
TOOLS = tuple(f"tests/{one}" for one in (*EARLY_TOOLS, "support", "tools"))
WORKER = """
import contextlib, sys
from dra_bench import upstream
upstream.running = lambda say: contextlib.nullcontext(None)
from dra_bench.__main__ import main
sys.exit(main())
"""

Place = tuple[str, str, str]
"""Section, row, measure."""
Figures = Mapping[Place, float]


class Change(msgspec.Struct, frozen=True):
    """One measure before and after, in the pair of runs whose ratio is the median."""

    place: Place
    before: float
    after: float

    @property
    def dearer(self) -> float:
        """By which share the measure became worse; below 0 it became better."""
        is_rate = "Per" in self.place[2]
        old, new = (self.after, self.before) if is_rate else (self.before, self.after)
        return new / old - 1 if old else 0.0


def compare(commit: str, sections: Sequence[str], say: Say) -> list[Change]:
    """Return how each measure of the sections changed since the commit: the median of five pairs of runs.

    Raises:
        RuntimeError: the commit is not there, or a benchmark failed.
    """
    with tree_of(commit) as other:
        return [change for section in sections for change in _section(section, other, say)]


@contextmanager
def tree_of(commit: str) -> Iterator[Path]:
    """Yield a folder with the files of a commit. Raises `RuntimeError` if that is not there."""
    with tempfile.TemporaryDirectory() as name:
        try:
            unpacked(commit, Path(name))
        except subprocess.CalledProcessError as error:
            raise RuntimeError(f"there is no commit {commit}: {error.stderr.decode().strip()}") from error
        yield Path(name)


def _section(section: str, other: Path, say: Say) -> Iterator[Change]:
    say(f"{section}: {RUNS} pairs of runs")
    try:
        before, after = _pairs(section, other, ROOT)
    except RuntimeError as error:
        say(f"{error}\nthat commit is measured by its own benchmark, which may time other calls")
        before, after = _pairs(section, other, other)
    yield from changes(before, after)


def _pairs(section: str, other: Path, benchmark: Path) -> tuple[tuple[Figures, ...], ...]:
    """Return the runs of the other commit and those of this tree, with a pair on each of the first cores."""
    cores = sorted(os.sched_getaffinity(0))[:MOST_CORES] if sys.platform == "linux" else [0]
    free = SimpleQueue()
    for core in cores:
        free.put(core)

    def pair(_: int) -> tuple[Figures, Figures]:
        core = free.get()
        try:
            if sys.platform == "linux":
                # This pins the thread, and with it the threads and processes that it starts.
                os.sched_setaffinity(0, {core})
            with ThreadPoolExecutor(1) as beside:
                before = beside.submit(_measured, section, other, benchmark)
                after = _measured(section, ROOT, ROOT)
                return before.result(), after
        finally:
            free.put(core)

    with ThreadPoolExecutor(len(cores)) as pool:
        return tuple(zip(*pool.map(pair, range(RUNS)), strict=True))


def changes(before: Sequence[Figures], after: Sequence[Figures]) -> Iterator[Change]:
    """Yield what all runs of both have, in the order of the runs."""
    for place in after[0]:
        if all(place in run for run in (*before, *after)):
            pairs = [Change(place, old[place], new[place]) for old, new in zip(before, after, strict=True)]
            yield median_run(pairs, lambda one: one.dearer)


def figures(section: str, rows: Sequence[Mapping[str, Any]]) -> Figures:
    """Return the figures of a section by their names; rows are told apart by sizes and by the names of worlds."""
    found: dict[Place, float] = {}
    for row in rows:
        label = ", ".join(f"{value:,} {key}" if isinstance(value, int) else value for key, value in _sizes(row))
        found.update({(section, label, measure): value for measure, value in _floats(row)})
    return found


def _sizes(row: Mapping[str, Any]) -> Iterator[tuple[str, int | str]]:
    return ((key, value) for key, value in row.items() if key in SIZES and isinstance(value, int | str))


def _floats(value: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, float]]:
    for key, one in value.items():
        if key in NOT_COMPARED:
            continue
        if isinstance(one, float):
            yield f"{prefix}{key}", one
        elif isinstance(one, dict):
            yield from _floats(one, f"{prefix}{key}.")


def _measured(section: str, product: Path, benchmark: Path) -> Figures:
    """Return the figures of the product of one tree, by the benchmark of that tree or of another."""
    ended = subprocess.run(
        [sys.executable, "-c", WORKER, "--only", section, "-o", "json", "--no-page"],
        env=environment(product, *(benchmark / folder for folder in TOOLS)),
        cwd=product,
        capture_output=True,
        check=False,
    )
    if ended.returncode:
        raise RuntimeError(f"{section} of {product} failed: {ended.stderr.decode().strip().rpartition(chr(10))[2]}")
    return figures(section, msgspec.json.decode(ended.stdout)[section])


def table(found: Sequence[Change], commit: str) -> Table:
    """Return the comparison as a table; what is more than 10 % dearer is marked."""
    return Table(
        ("section", "row", "measure", commit, "this tree", "change"),
        tuple((*one.place, _figure(one.before), _figure(one.after), _change(one)) for one in found),
    )


def dearer(found: Sequence[Change]) -> list[Change]:
    """Return what became more than 10 % dearer."""
    return [one for one in found if one.dearer > DEARER_BY]


def _change(one: Change) -> str:
    return f"{one.dearer:+.0%} dearer" if one.dearer > DEARER_BY else f"{one.dearer:+.0%}"


def _figure(value: float) -> str:
    return f"{value:,.0f}" if value >= 1_000 else f"{value:.3g}"
