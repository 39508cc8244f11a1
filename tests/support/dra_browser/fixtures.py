"""Fixtures of the tests in a browser."""

import os
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

import pytest

from dra_browser.chromium_program import SKIPPED, find_chromium

if TYPE_CHECKING:
    from playwright.sync_api import Browser

    from dra_browser.chromium import BrowserTab


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "chromium: needs Chromium; skipped without it, unless DRA_NEED_CHROMIUM is set")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Marks what needs the browser, and skips it before any other fixture starts: a control plane takes long."""
    is_skipped = find_chromium() is None and not os.environ.get("DRA_NEED_CHROMIUM")
    for item in items:
        if "chromium" in getattr(item, "fixturenames", ()):
            item.add_marker(pytest.mark.chromium)
        if is_skipped and item.get_closest_marker("chromium"):
            item.add_marker(pytest.mark.skip(reason=SKIPPED))


@pytest.fixture(scope="module")
def chromium() -> Iterator[Browser]:
    """A browser for one file, which must have no async test.

    It cannot last for the session: Playwright's event loop would be in the way of pytest-asyncio's in later files.
    """
    from dra_browser.chromium import running_chromium  # noqa: PLC0415  most runs need no Playwright

    with running_chromium() as browser:
        yield browser


@pytest.fixture
def open_tab(chromium: Browser) -> Iterator[Callable[..., BrowserTab]]:
    """Makes a `BrowserTab` on the address of a view. The test fails if one of them has problems left in the end."""
    from dra_browser.chromium import BrowserTab  # noqa: PLC0415

    tabs: list[BrowserTab] = []

    def open_one(root: str, **looks: object) -> BrowserTab:
        tabs.append(BrowserTab(chromium, root, **looks))
        return tabs[-1]

    yield open_one
    for tab in tabs:
        tab.close()
    assert [problem for tab in tabs for problem in tab.problems] == []
