"""The harness around Kubernetes' integration tests cannot report a pass that did not happen."""

import re
from pathlib import Path

import pytest

from dra_controlplane.build import DEFAULT_VERSION, HOME
from dra_controlplane.go_build import BuildError
from dra_upstream.build import UPSTREAM_MODULE
from dra_upstream.patches import Patch, apply_patch
from dra_upstream.selection import go_pattern, is_within, read_selection, results_of

STARTED = "=== RUN   TestA\n=== RUN   TestA/x\n"
OUTPUTS = {
    "a pass": (f"{STARTED}--- PASS: TestA (1s)\n    --- PASS: TestA/x (1s)", {"TestA/x": "PASS"}),
    "a failed subtest": (f"{STARTED}--- FAIL: TestA (1s)\n    --- FAIL: TestA/x (1s)", {"TestA/x": "FAIL"}),
    "a failed clean-up": (
        f"{STARTED}--- FAIL: TestA (1s)\n    --- PASS: TestA/x (1s)",
        {"TestA": "FAIL", "TestA/x": "PASS"},
    ),
    "a skip": (f"{STARTED}--- PASS: TestA (1s)\n    --- SKIP: TestA/x (1s)", {"TestA/x": "SKIP"}),
    "a name that matches nothing": ("=== RUN   TestA\n--- PASS: TestA (0s)", {"TestA/x": "NO RESULT"}),
}


@pytest.mark.parametrize(("output", "expected"), OUTPUTS.values(), ids=OUTPUTS)
def test_results_are_read_from_the_output(output: str, expected: dict[str, str]) -> None:
    assert results_of(f"{output}\nPASS\n", ["TestA/x"]) == expected


def test_after_a_panic_nothing_has_a_result_because_subtests_may_not_have_run() -> None:
    output = f"{STARTED}--- FAIL: TestA (1s)\n    --- FAIL: TestA/x (1s)\npanic: the scheduler did not start"

    assert results_of(output, ["TestA"]) == {"TestA": "NO RESULT"}


def test_a_pattern_matches_whole_names_level_by_level() -> None:
    assert go_pattern(["TestA/x(1)", "TestB"]) == r"^TestA$/^x\(1\)$|^TestB$"


def test_a_star_stands_for_any_text_in_one_level() -> None:
    names = ["TestA/x_(1)", "TestA/x_(1)/y", "TestA/x/(1)", "TestA/y_(1)"]

    assert [name for name in names if is_within(name, "TestA/x*(1)")] == names[:2]
    assert go_pattern(["TestA/x*"]) == "^TestA$/^x[^/]*$"


def test_a_patch_that_no_longer_fits_stops_the_build() -> None:
    with pytest.raises(BuildError, match="matches 1 times"):
        apply_patch(Patch("Run", "Start", 2), {Path("util.go"): "sched.Run()"})


def test_the_quick_tests_are_among_all() -> None:
    selection = read_selection()

    assert [name for name in selection.quick if not any(is_within(name, one) for one in selection.all)] == []


def test_the_page_lists_every_excluded_test_with_its_reason() -> None:
    page = Path(__file__).with_name("differences.md").read_text()
    rows = re.findall(r"^\| (`Test.*`) \| (.*) \|$", page, re.MULTILINE)

    assert {reason: tuple(re.findall(r"`(.*?)`", tests)) for tests, reason in rows} == {
        one.reason: one.tests for one in read_selection().decided_otherwise
    }


def test_modules_have_the_versions_of_the_control_plane_so_that_nothing_is_compiled_twice() -> None:
    ours, theirs = (
        dict(re.findall(r"(\S+) (v\d\S+)", (module / "go.mod").read_text()))
        for module in (UPSTREAM_MODULE, HOME / f"v{DEFAULT_VERSION}")
    )

    assert "k8s.io/kubernetes" in ours
    assert {name: version for name, version in ours.items() if theirs.get(name, version) != version} == {}
