"""The machine's own Chromium, driven by Playwright, and tabs that note whatever goes wrong in them."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal
from urllib.parse import urljoin

from playwright.sync_api import Browser, ConsoleMessage, Dialog, Page, Request, expect, sync_playwright

from dra_browser.chromium_program import MISSING, find_chromium
from dra_controlplane.waiting import PATIENCE

WIDE, NARROW, HEIGHT = 1440, 390, 900
FLAGS = (
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-proxy-server",
    # Whatever a page or the browser itself tries, it reaches this machine only.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
)


@contextmanager
def running_chromium() -> Iterator[Browser]:
    """Yield a headless browser. Meanwhile Playwright's event loop runs in this thread, and no other can."""
    program = find_chromium()
    if program is None:
        raise RuntimeError(MISSING)
    expect.set_options(timeout=PATIENCE * 1000)
    with sync_playwright() as playwright, playwright.chromium.launch(executable_path=program, args=FLAGS) as browser:
        yield browser


class BrowserTab:
    """A window on the view at `root`.

    `problems` has a line for each console error, uncaught exception, dialog and request to another origin.
    """

    def __init__(
        self,
        browser: Browser,
        root: str,
        *,
        width: int = WIDE,
        scheme: Literal["light", "dark"] = "light",
        scripts: bool = True,
        zone: str = "UTC",
    ) -> None:
        self.root = root
        self.problems: list[str] = []
        self._context = browser.new_context(
            viewport={"width": width, "height": HEIGHT},
            color_scheme=scheme,
            java_script_enabled=scripts,
            timezone_id=zone,
            locale="en-US",
        )
        self._context.set_default_timeout(PATIENCE * 1000)
        self.page: Page = self._context.new_page()
        self.page.on("console", self._note_message)
        self.page.on("pageerror", lambda error: self.problems.append(f"uncaught: {error}"))
        self.page.on("dialog", self._note_dialog)
        self.page.on("request", self._note_request)

    def open(self, path: str = "") -> int:
        """Go to a path below the root, and return the HTTP status."""
        response = self.page.goto(urljoin(self.root, path.lstrip("/")))
        return response.status if response else 200

    def close(self) -> None:
        """Close the window."""
        self._context.close()

    def _note_message(self, message: ConsoleMessage) -> None:
        if message.type in {"error", "assert"}:
            self.problems.append(f"console: {message.text} ({message.location.get('url')})")

    def _note_dialog(self, dialog: Dialog) -> None:
        self.problems.append(f"dialog: {dialog.message}")
        dialog.dismiss()

    def _note_request(self, request: Request) -> None:
        if not request.url.startswith(urljoin(self.root, "/")):
            self.problems.append(f"request to another origin: {request.url}")
