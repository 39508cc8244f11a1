"""A program in the place of the user's browser, which only notes its command line."""

import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from dra_controlplane.waiting import wait_until


def noting_browser(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[], str]:
    """Make it the browser of the processes that start from now on; return what waits for the address that it gets."""
    browser, opened = folder / "browser", folder / "opened"
    browser.write_text(f"#!{sys.executable}\nimport sys\nopen({str(opened)!r}, 'w').write(sys.argv[1])\n")
    browser.chmod(0o700)
    monkeypatch.setenv("BROWSER", str(browser))
    return lambda: wait_until(lambda: opened.exists() and opened.read_text(), "the browser")
