"""Durations are summed by file, and decide which file a worker gets first."""

import json
import re
from pathlib import Path

from dra_pytest.inner_run import run_pytest

# Each phase of a test in test_N.py is reported with N seconds.
MADE_UP_SECONDS = """
    import pytest

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(item):
        report = yield
        report.duration = float(item.path.stem.removeprefix("test_"))
        return report
"""
ONE = "def test_a(): pass\n"
TWO = f"{ONE}def test_b(): pass\n"


def record(folder: Path, text: str) -> Path:
    path = folder / "build/durations/all.json"
    path.parent.mkdir(parents=True)
    path.write_text(text)
    return path


def test_the_ten_slowest_files_of_all_workers_are_printed_and_every_file_is_recorded(tmp_path: Path) -> None:
    path = record(tmp_path, "{ damaged")
    files = {f"test_{number}.py": TWO for number in range(1, 13)}

    ended = run_pytest(tmp_path, {"conftest.py": MADE_UP_SECONDS, **files}, "-n2")

    printed = re.findall(r"^ *(\d+)\.0 s +2 tests  (\S+)$", ended.stdout, re.MULTILINE)
    assert printed == [(str(6 * number), f"test_{number}.py") for number in range(12, 2, -1)]
    assert json.loads(path.read_text()) == {f"test_{number}.py": 6 * number for number in range(1, 13)}
    assert "24 passed" in ended.stdout.splitlines()[-1]


def test_the_record_keeps_files_that_did_not_run_or_ran_in_part_and_forgets_those_that_are_gone(tmp_path: Path) -> None:
    path = record(tmp_path, json.dumps({"test_1.py": 50, "test_2.py": 60, "test_3.py": 70}))

    run_pytest(tmp_path, {"conftest.py": MADE_UP_SECONDS, "test_1.py": TWO, "test_2.py": TWO}, "test_1.py")
    run_pytest(tmp_path, {}, "test_2.py::test_a")

    assert json.loads(path.read_text()) == {"test_1.py": 6, "test_2.py": 60}


def test_files_without_a_record_start_first_and_then_the_long_ones(tmp_path: Path) -> None:
    record(tmp_path, json.dumps({"test_brief.py": 1, "test_long.py": 9}))
    files = {
        "test_new_patient.py": f"import pytest\npytestmark = pytest.mark.timeout(900)\n{ONE}",
        "test_new_slow.py": f"import pytest\npytestmark = pytest.mark.slow\n{TWO}",
        "test_new_few.py": ONE,
        "test_new_many.py": TWO,
        "test_long.py": ONE,
        "test_brief.py": TWO,
    }

    ended = run_pytest(tmp_path, files, "-n1", "--dist=loadfile", "-v")

    assert re.findall(r"PASSED (\S+)::test_a", ended.stdout) == list(files)
