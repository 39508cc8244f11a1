"""What becomes of tests in a browser without Chromium, and of the tests after them."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from dra_browser.chromium_program import SKIPPED

pytestmark = pytest.mark.slow

SUPPORT = Path(__file__).parents[2] / "support"
FILES = {
    "test_a.py": "async def test_before(): pass",
    "test_b.py": "def test_browser(chromium): assert chromium.version",
    "test_c.py": "async def test_after(): pass",
}


def run_pytest(folder: Path, **settings: str) -> subprocess.CompletedProcess[str]:
    for name, text in FILES.items():
        (folder / name).write_text(text)
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PYTEST", "DRA_NEED"))}
    environment |= {"PYTHONPATH": str(SUPPORT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", **settings}
    words = ["-p", "dra_browser.fixtures", "-p", "pytest_asyncio.plugin", "--asyncio-mode=auto", "-ra"]
    command = [sys.executable, "-m", "pytest", *words]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("need", "code", "outcome"), [("", 0, "2 passed, 1 skipped"), ("1", 1, "2 passed, 1 error")], ids=["user", "ci"]
)
def test_without_chromium_they_are_skipped_aloud_unless_it_is_needed(tmp_path, need, code, outcome) -> None:
    ran = run_pytest(tmp_path, PATH=str(tmp_path), DRA_CHROMIUM="", DRA_NEED_CHROMIUM=need)

    assert (ran.returncode, outcome in ran.stdout, SKIPPED in ran.stdout) == (code, True, not need), ran.stdout


@pytest.mark.chromium
def test_async_tests_run_before_and_after_a_file_with_a_browser(tmp_path) -> None:
    ran = run_pytest(tmp_path)

    assert "3 passed" in ran.stdout, ran.stdout
