"""The counts of work are the same in every run, and a slowdown fails the guard with the name of its function."""

import sys

import msgspec
import pytest

from dra_bench import work, work_guard
from dra_bench.__main__ import main
from dra_bench.instructions import counting
from dra_bench.work_guard import STORED, StoredCounts
from dra_checkout import ROOT

ROW = "lone-pod"
# It calls nothing, and so a count of calls would miss it.
SLOWDOWN = """
from dra_scheduling.cycle.scheduler import Scheduler
usual = Scheduler.decide
def decide(self, *arguments):
    [one for one in self.cluster.nodes for other in self.cluster.nodes if one is other]
    return usual(self, *arguments)
Scheduler.decide = decide
"""


class Sums:
    @staticmethod
    def up_to(last):
        return sum(number for number in range(last))


@pytest.fixture
def guard(monkeypatch, tmp_path, capsys):
    """Return a function that runs the guard with a stored count, and returns its status and all that it prints."""
    monkeypatch.setattr(work_guard, "STORED", tmp_path / STORED.name)
    monkeypatch.setattr(sys, "argv", ["bench", "--only", "work", "--rows", ROW])

    def run(rows, python=work_guard.PYTHON):
        work_guard.STORED.write_bytes(msgspec.json.encode(StoredCounts(python, rows)))
        return main(), "".join(capsys.readouterr())

    return run


def test_only_what_runs_inside_the_chosen_function_counts_and_a_generator_belongs_to_its_function():
    with counting((Sums, "up_to")) as small:
        Sums.up_to(100)
        sum(number for number in range(10_000))
    with counting((Sums, "up_to")) as large:
        Sums.up_to(1_000)

    assert small.keys() == {"test_work.py: Sums.up_to"}
    assert large.total() / small.total() == pytest.approx(10, rel=0.05)


def test_the_guard_passes_the_same_product_exactly_and_fails_a_planted_slowdown(guard, monkeypatch, tmp_path):
    before = work_guard.count([ROW], print)
    stored = {ROW: sum(before[ROW].values())}
    assert work_guard.count([ROW], print) == before

    (tmp_path / "sitecustomize.py").write_text(SLOWDOWN)
    usual = work_guard.environment(ROOT, *(ROOT / one for one in work_guard.against.TOOLS))
    monkeypatch.setattr(
        work_guard, "environment", lambda *_: usual | {"PYTHONPATH": f"{tmp_path}:{usual['PYTHONPATH']}"}
    )
    monkeypatch.setattr(work_guard, "git", lambda *_: "the-commit")
    monkeypatch.setattr(work_guard, "against_commit", lambda _commit, now, _say: work_guard.compared(before, now))
    status, said = guard(stored)

    assert status == 1
    assert "| sitecustomize.py: decide +" in said
    assert f"by more than 5%: {ROW}" in said


@pytest.mark.parametrize(("stored", "status"), [({ROW: 1_000}, 0), ({ROW: 990}, 1), ({ROW: 1_200}, 1), ({}, 1)])
def test_a_row_fails_that_is_new_or_far_from_its_stored_count(guard, monkeypatch, stored, status):
    monkeypatch.setattr(work_guard, "count", lambda *_: {ROW: {"one": 1_000, "other": 49}})

    assert guard(stored)[0] == status


def test_counts_of_another_python_are_refused(guard):
    status, said = guard({ROW: 1}, "3.0")

    assert (status, "those of Python 3.0" in said) == (1, True)


@pytest.mark.parametrize("count", [-5, "many"])
def test_damaged_counts_are_named(guard, count):
    status, said = guard({ROW: count})

    assert (status, "work-counts.json cannot be read" in said) == (1, True)


@pytest.mark.parametrize(
    ("words", "refusal"),
    [
        ("--only work --rows lone-pod,partitions", "work has no row partitions"),
        ("--only work --minutes 3", "at its own sizes"),
        ("--only work --rows lone-pod --store", "leave out --rows"),
        ("--store", "add ONLY=work"),
    ],
)
def test_options_that_do_not_go_together_are_refused(monkeypatch, capsys, words, refusal):
    monkeypatch.setattr(sys, "argv", ["bench", *words.split()])

    with pytest.raises(SystemExit):
        main()

    assert refusal in capsys.readouterr().err


def test_each_row_has_a_stored_count():
    assert list(msgspec.json.decode(STORED.read_bytes(), type=StoredCounts).rows) == list(work.ROWS)
