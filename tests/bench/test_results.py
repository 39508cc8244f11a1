import argparse
import contextlib
import re
import subprocess
from pathlib import Path

import pytest
from msgspec.structs import replace

from dra_bench import backlog_mixes, binds, growth, newnodes, page, page_tables, quality, small_pods
from dra_bench.__main__ import SECTIONS, names
from dra_bench.binds import Binds
from dra_bench.clock import Took, milliseconds
from dra_bench.gate import requests_in
from dra_bench.load import writes_in
from dra_bench.machine import this_machine, wait_until_quiet
from dra_bench.packing_trace import VARIANTS
from dra_bench.page_tables import TABLES, for_page, two_digits
from dra_bench.processes import Cost
from dra_bench.report import Table
from dra_bench.upstream import Theirs
from dra_checkout import ROOT
from dra_tools import image_python

PAGE = "# Page\n\n<!-- binds -->\nold\n<!-- /binds -->\n\n<!-- start-up -->\n<!-- /start-up -->\n"
METRICS = """
# TYPE apiserver_request_total counter
apiserver_request_total{code="201",resource="pods",subresource="binding",verb="POST"} 7
apiserver_request_total{code="409",resource="pods",subresource="binding",verb="POST"} 1
apiserver_request_total{code="200",resource="pods",subresource="",verb="PATCH"} 2
apiserver_request_total{code="200",resource="pods",subresource="",verb="LIST"} 3
"""

OWN_METRICS = """
dra_scheduler_api_requests_total{code="200",resource="nodes",verb="patch"} 2.0
dra_scheduler_api_requests_total{code="409",resource="nodes",verb="patch"} 1.0
dra_scheduler_api_requests_total{code="200",resource="",verb="get"} 5.0
dra_scheduler_api_requests_created{code="409",resource="nodes",verb="patch"} 1.8e+09
dra_scheduler_watch_events_total{novelty="news",resource="nodes"} 9.0
"""
STATUS = b'{"conditions":[{"type":"Initialized","status":"%s"}]}'
CLAIM = b'{"type":"MODIFIED","object":{"metadata":{"name":"n"},"status":' + STATUS + b"}}"


def measured(scheduler: str, pods_per_second: float) -> Binds:
    return Binds(
        scheduler=scheduler,
        kind="plain",
        pods=2_000,
        pods_per_second=pods_per_second,
        cpu_ms_per_pod=4.0,
        cpu_ms_until_bound=3.0,
        server_cpu_ms_until_bound=2.0,
        writes_per_pod=2.0,
        writes={},
        costs={"etcd": Cost(1.0, 50.0)},
    )


def test_results_take_the_place_of_older_ones_of_their_section_only() -> None:
    assert page.put(PAGE, "binds", "new\n") == PAGE.replace("old", "new")


def test_a_page_without_a_place_for_the_results_is_refused() -> None:
    with pytest.raises(ValueError, match="no <!-- decisions -->"):
        page.put(PAGE, "decisions", "new\n")


def test_the_page_of_the_project_has_a_place_for_what_a_run_measures_and_for_nothing_else() -> None:
    marks = re.findall(r"<!-- /(\S+) -->", page.PAGE.read_text())

    assert marks == list(TABLES)
    assert TABLES.keys() - SECTIONS.keys() == quality.tables([]).keys() - {"quality-trickle"}


@pytest.mark.parametrize("mark", [name for name in TABLES if name in SECTIONS and name != "growth"])
def test_a_section_has_the_columns_that_the_page_shows(mark) -> None:
    assert {one.source for one in TABLES[mark]} <= set(SECTIONS[mark].table([]).columns)


def test_the_page_has_words_for_every_row() -> None:
    assert list(page_tables.DECISIONS) == [one.name for one in growth.ROWS]
    assert list(page_tables.SEARCHES) == [one.name for one in small_pods.SEARCHES]
    assert list(page_tables.TRAITS) == list(backlog_mixes.ROWS)
    assert tuple(page_tables.POD_LISTS) == VARIANTS


def test_the_page_rounds_to_two_digits() -> None:
    assert two_digits("5,887 125.9 (49%) 9.96 1.14 0.84 0.00") == "5,900 130 (49%) 10 1.1 0.8 0"


@pytest.mark.parametrize(
    ("rate", "ratio"), [(70, "0.7 times"), (90, "about equal"), (126, "about equal"), (161, "1.6 times")]
)
def test_the_page_calls_a_ratio_within_the_noise_about_equal(rate, ratio) -> None:
    table = for_page("binds", binds.table([measured("kube-scheduler", 100), measured("dra-scheduler", rate)]))

    assert [row[table.columns.index("ratio")] for row in table.rows] == ["", ratio]


def test_the_readme_rounds_the_figures_of_the_page() -> None:
    def figures(before):
        found = re.findall(rf"\| {before} \| ([\d,.]+)", page.PAGE.read_text())
        return [float(one.replace(",", "")) for one in found]

    readme = " ".join((ROOT / "README.md").read_text().split())
    (ours,), (best_fit,) = figures("pack"), figures("best fit")
    (ratio,) = figures(r"2,000 with an extended resource \| dra-scheduler \| \d+")
    (seconds,), (mib,) = (figures("150,000" + r" \| \S+" * skipped) for skipped in (1, 3))

    assert f"{ours:.0f} % of the GPUs, where best fit allocates {best_fit:.0f} %" in readme
    assert f"with an extended resource {ratio:.1f} times as fast" in readme
    assert re.search(r"2,000 with a claim template \| dra-scheduler \| \d+ \| about equal", page.PAGE.read_text())
    assert "With claim templates it is about as fast" in readme
    assert f"{seconds:.0f} seconds to its first bind, and {mib / 1024:.0f} GiB" in readme


@pytest.fixture
def copy(tmp_path):
    path = tmp_path / "page.md"
    path.write_text(page.PAGE.read_text())
    return path


@pytest.fixture(scope="module")
def machine():
    return replace(this_machine(), commit="0ab")


def filled(path, machine, *names, broken=None):
    """Return the tables that a run has measured."""
    asked = []

    def measure(name):
        if name == broken:
            raise KeyboardInterrupt
        asked.append(name)
        return Table((), ())

    with contextlib.suppress(KeyboardInterrupt):
        page.fill(machine, measure, names, path)
    return asked


def test_one_table_is_written_alone_with_its_commit_and_machine(copy, machine) -> None:
    before = copy.read_text()

    assert filled(copy, machine, "quality-waits") == ["quality-waits"]
    assert copy.read_text().count(machine.setting) == 1
    assert page.put(copy.read_text(), "quality-waits", "") == page.put(before, "quality-waits", "")


def test_a_run_goes_on_where_the_last_broke_off(copy, machine) -> None:
    assert filled(copy, machine, broken="backlog-mixes") == ["backlog-everything"]
    assert filled(copy, replace(machine, date="tomorrow", load=0.2)) == list(TABLES)[1:]
    assert copy.read_text().count(machine.setting) == len(TABLES)


@pytest.mark.parametrize(
    ("broken", "other"), [("growth", {"commit": "1cd"}), ("growth", {"processor": "another"}), (None, {})]
)
def test_another_commit_or_machine_or_a_whole_page_begins_anew(copy, machine, broken, other) -> None:
    filled(copy, machine, broken=broken)

    assert filled(copy, replace(machine, **other)) == list(TABLES)


def test_only_the_page_may_differ_from_the_commit(tmp_path) -> None:
    files = [tmp_path / "page.md", tmp_path / "code.py"]
    for path in files:
        path.write_text("old")
    for words in ("init", "add .", "-c user.name=a -c user.email=a@example.com commit -m old"):
        subprocess.run(["git", *words.split()], cwd=tmp_path, check=True, capture_output=True)
    for path in files:
        path.write_text("new")

    assert page.other_changes(files[0], tmp_path) == ["code.py"]


def test_a_machine_that_stays_busy_is_refused(monkeypatch) -> None:
    monkeypatch.setattr("os.getloadavg", lambda: (1.5, 0, 0))
    monkeypatch.setattr("dra_bench.machine.QUIET_WITHIN_SECONDS", -1)

    with pytest.raises(RuntimeError, match=r"quiet machine, but the load is 1\.5"):
        wait_until_quiet(print)


def test_a_table_reads_as_markdown() -> None:
    assert Table(("a", "b"), (("1", "2"),)).markdown() == "| a | b |\n|---|---|\n| 1 | 2 |\n"


def test_writes_are_counted_by_verb_and_resource_whatever_their_answer() -> None:
    assert writes_in(METRICS) == {"POST pods/binding": 8, "PATCH pods": 2}


def test_requests_of_a_role_are_counted_by_verb_and_resource_whatever_their_answer() -> None:
    assert requests_in(OWN_METRICS) == {"patch nodes": 3}


@pytest.mark.parametrize(("status", "name"), [(b"True", b"n"), (b"Unknown", None)])
def test_a_node_claim_is_open_once_its_watch_says_so(status: bytes, name: bytes | None) -> None:
    assert newnodes.opened(CLAIM % status) == name


def test_rates_are_compared_with_that_of_kube_scheduler() -> None:
    table = binds.table([measured("kube-scheduler", 200.0), measured("dra-scheduler", 300.0)])

    ratio = table.columns.index("ratio")
    assert [row[ratio] for row in table.rows] == ["1.00", "1.50"]


def test_of_several_rounds_the_one_with_the_median_ratio_is_shown_with_the_range() -> None:
    rates = [(100.0, 200.0), (400.0, 440.0), (50.0, 75.0)]
    rounds = [[measured("kube-scheduler", peer), measured("dra-scheduler", own)] for peer, own in rates]

    table = binds.table(binds.median_round(rounds))

    assert [row[2:5] for row in table.rows] == [("50", "1.00", ""), ("75", "1.50", "1.10 to 2.00")]


def test_the_ceiling_is_the_ratio_if_only_the_servers_took_cpu_time_before_the_last_binding() -> None:
    table = binds.table([measured("kube-scheduler", 200.0), measured("dra-scheduler", 300.0)])

    ceiling = table.columns.index("at most")
    assert [row[ceiling] for row in table.rows] == ["", "2.25"]


def test_a_group_stands_for_its_sections_and_none_is_measured_twice() -> None:
    assert names("memory, allocator,candidates") == ("memory", "searches", "one-pod", "candidates")


def test_an_unknown_section_is_refused_with_those_there_are() -> None:
    with pytest.raises(
        argparse.ArgumentTypeError,
        match=r"there is no section speed, only backlog.*, decisions, .*allocator",
    ):
        names("speed")


@pytest.mark.parametrize(("value", "text"), [(0.123, "0.12"), (12.34, "12.3"), (1234.5, "1,234")])
def test_milliseconds_show_the_digits_that_count(value: float, text: str) -> None:
    assert milliseconds(value) == text


def test_kubernetes_time_is_compared_with_ours_by_the_clock() -> None:
    assert Theirs(30.0, is_finished=True, steps=1).cells(Took(10.0, 2.0)) == ("30.0", "3.0")


def test_what_kubernetes_did_not_finish_is_a_lower_bound() -> None:
    assert Theirs(5_000.0, is_finished=False, steps=1).cells(Took(0.5, 0.5)) == ("> 5,000", "> 10,000")


def fake_python(folder, version, flags):
    path = folder / f"python{image_python.image_version()}"
    path.write_text(f"#!/bin/sh\necho {version}\necho {flags}\n")
    path.chmod(0o755)
    return path


@pytest.mark.parametrize(
    ("version", "flags", "is_taken"),
    [("3.14", "--enable-optimizations", True), ("3.14", "--enable-shared", False), ("", "", False)],
)
def test_only_the_images_python_with_pgo_is_taken_from_path(tmp_path, monkeypatch, version, flags, is_taken) -> None:
    on_path = fake_python(tmp_path, version, flags)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(image_python, "install_package", Path)

    assert image_python.image_python() == (on_path if is_taken else Path("python=3.14/python3.14"))
