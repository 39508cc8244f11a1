"""The view over HTTP: pages, static files, and a WebSocket for each open page that brings it up to date."""

import asyncio
import math
import secrets
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from pathlib import Path

from aiohttp import WSCloseCode, WSMsgType, web
from aiohttp.http_exceptions import HttpProcessingError

from dra_cli.ui.browser_ticket import REFUSAL, BrowserTicket
from dra_cli.ui.page_contract import ANSWER, PageError, PageRequest
from dra_cli.ui.request_guard import SAFETY_HEADERS, RequestGuard
from dra_cli.ui.routes import ROUTES, PageUrls, request_for
from dra_cli.ui.sharing.read_rights import NotAdmittedError, Visitor
from dra_cli.ui.site_thread import SiteThread, WorkRank
from dra_cli.ui.web_site import HtmlPage

MOST_FORM_BYTES = 4 << 20
"""A form writes up to three bytes for one, so the page's own limit comes first."""
KEPT_ANSWERS = 50
"""So many answers to forms can be opened again. A browser would not go back to one that came for a POST."""
FIRST_LIST_SECONDS = 3.0
"""So long a request waits for the first list, before a page says that it is being read."""
CLOCK_SECONDS = 10.0
"""So often a page is built though nothing has changed, for its ages."""
SHORTEST_PAUSE_SECONDS, LONGEST_PAUSE_SECONDS = 0.3, 1.0
LOGIN_SECONDS = 300.0
"""So long a WebSocket of a shared view lasts. The proxy checks a login only when one is opened."""
LOG_IN_AGAIN = 4000
"""The code of closing after which live.js opens another one at once."""
STATIC_TYPES = {".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}


class WebServer:
    """The HTTP server for the requests that the guard lets pass. It is made and used in the event loop."""

    def __init__(self, thread: SiteThread, guard: RequestGuard, ticket: BrowserTicket | None = None) -> None:
        self._thread = thread
        self._ticket = ticket
        self._guard = guard
        self._change = asyncio.Event()
        self._sockets: set[web.WebSocketResponse] = set()
        self._answers: dict[tuple[Visitor | None, str], HtmlPage] = {}
        files = Path(__file__).with_name("static").iterdir()
        self._static = {f"static/{path.name}": path for path in files if path.suffix in STATIC_TYPES}
        loop = asyncio.get_running_loop()

        def changed() -> None:
            with suppress(RuntimeError):  # The loop has ended.
                loop.call_soon_threadsafe(self._wake)

        thread.changed = changed

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        """Return the answer to any request."""
        if self._ticket is not None and request.method == "GET" and self._ticket.is_at(request.raw_path):
            return self._redeemed(self._ticket, request)
        return await self._guarded(request)

    async def _guarded(self, request: web.BaseRequest) -> web.StreamResponse:
        try:
            visitor = await self._visitor(request)
        except NotAdmittedError as error:
            return _response(error.status, f"{error}\n", "text/plain")
        target = request.raw_path[len(self._guard.root) - 1 :].removeprefix("/")
        asked = replace(request_for(target), visitor=visitor)
        if request.method == "POST" and asked.route and ROUTES[asked.route].takes_form:
            return await self._posted(request.clone(client_max_size=MOST_FORM_BYTES), asked)
        if request.method not in {"GET", "HEAD"}:
            response = _response(HTTPStatus.METHOD_NOT_ALLOWED, "dra ui changes nothing.\n", "text/plain")
            response.headers["Allow"] = "GET, HEAD"
            return response
        if (path := self._static.get(target)) is not None:
            response = _response(HTTPStatus.OK, path.read_text(encoding="utf-8"), STATIC_TYPES[path.suffix])
            # A shared view keeps its address through an upgrade.
            response.headers["Cache-Control"] = f"private, max-age={60 if self._guard.is_shared else 86400}"
            return response
        socket = web.WebSocketResponse(timeout=1.0, heartbeat=30.0, compress=False, max_msg_size=1024)
        if socket.can_prepare(request):
            return await self._keep_live(socket, request, asked)
        kept = self._answers.get((visitor, asked.query.get(ANSWER, "")))
        return await self._answer(asked) if kept is None else _html(kept)

    async def close(self) -> None:
        """Close the sockets of the open pages."""
        code = WSCloseCode.SERVICE_RESTART if self._guard.is_shared else WSCloseCode.GOING_AWAY
        await asyncio.gather(*(socket.close(code=code) for socket in self._sockets))

    def _redeemed(self, ticket: BrowserTicket, request: web.BaseRequest) -> web.Response:
        # The ticket stands for the token, and for no other check.
        if refusal := self._guard.refusal(self._guard.root, request.headers) or ("" if ticket.redeem() else REFUSAL):
            return _response(HTTPStatus.FORBIDDEN, f"{refusal}\n", "text/plain")
        return _redirect(ticket.target)

    async def _visitor(self, request: web.BaseRequest) -> Visitor | None:
        if refusal := self._guard.refusal(request.raw_path.partition("?")[0], request.headers):
            raise NotAdmittedError(HTTPStatus.FORBIDDEN, refusal)
        return await self._guard.visitor(request.headers, request.remote)

    async def _posted(self, request: web.BaseRequest, asked: PageRequest) -> web.Response:
        try:
            fields = await request.post()
        except web.HTTPRequestEntityTooLarge:
            message = f"A form may have {MOST_FORM_BYTES >> 20} MiB. For more: dra dump | dra simulate - FILE"
            problem = PageError("The manifest is too large", message, HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        except ValueError, LookupError, HttpProcessingError:
            problem = PageError("The form cannot be read", "Expected text in UTF-8.", HTTPStatus.BAD_REQUEST)
        else:
            return await self._answer(replace(asked, form={name: _text(value) for name, value in fields.items()}))
        return self._message(asked, problem)

    def _message(self, asked: PageRequest, problem: PageError) -> web.Response:
        """Return a page with only a message. Like the answer to a form, it is not kept live."""
        return _html(self._thread.sites.bare(asked.visitor).render(replace(asked, form={}), problem.rendering))

    async def _answer(self, asked: PageRequest) -> web.Response:
        await self._until(lambda: self._thread.is_ready or self._thread.has_failed, FIRST_LIST_SECONDS)
        if self._thread.is_ready:
            page = await self._page(asked, WorkRank.ASKED)
            return _html(page) if asked.form is None else _redirect(self._keep(asked, page))
        title = "Waiting for the cluster" if self._thread.has_failed else "Reading the cluster"
        waiting = PageError(title, "This page appears as soon as the objects are read.", HTTPStatus.OK)
        response = self._message(asked, waiting)
        response.headers["Refresh"] = "2"
        return response

    def _keep(self, asked: PageRequest, page: HtmlPage) -> str:
        """Keep the answer to a form for this visitor with these rights, and return its address."""
        name = secrets.token_hex(8)
        self._answers[asked.visitor, name] = page
        if len(self._answers) > KEPT_ANSWERS:
            del self._answers[next(iter(self._answers))]
        return PageUrls(self._guard.root, asked).here(**{ANSWER: name})

    async def _page(self, asked: PageRequest, rank: WorkRank) -> HtmlPage:
        page = await asyncio.wrap_future(self._thread.page(asked, rank))
        return page if isinstance(page, HtmlPage) else await asyncio.wrap_future(self._thread.finish(asked, page))

    async def _keep_live(
        self, socket: web.WebSocketResponse, request: web.BaseRequest, asked: PageRequest
    ) -> web.WebSocketResponse:
        """Send the page anew each time that the browser names the version that it shows, and there is another."""
        await socket.prepare(request)
        self._sockets.add(socket)
        versions: asyncio.Queue[str] = asyncio.Queue(1)
        sender = asyncio.create_task(self._send_pages(socket, request, asked, versions))
        try:
            async for message in socket:
                if message.type is WSMsgType.TEXT and versions.empty():
                    versions.put_nowait(message.data)
        finally:
            sender.cancel()
            self._sockets.discard(socket)
        return socket

    async def _send_pages(
        self, socket: web.WebSocketResponse, request: web.BaseRequest, asked: PageRequest, versions: asyncio.Queue[str]
    ) -> None:
        end = time.monotonic() + LOGIN_SECONDS if self._guard.is_shared else math.inf
        with suppress(ConnectionError, NotAdmittedError):
            while True:
                shown = await versions.get()
                await self._until(lambda: self._thread.is_ready, None)
                if await self._visitor(request) == asked.visitor:
                    await self._until(partial(self._has_news, asked.visitor, shown), CLOCK_SECONDS)
                if time.monotonic() > end:
                    break
                # Rights change while a page is open.
                asked = replace(asked, visitor=await self._visitor(request))
                began = time.monotonic()
                await socket.send_str(_sendable((await self._page(asked, WorkRank.REFRESH)).html))
                # In a busy cluster, changes gather meanwhile, and open pages do not take a whole core.
                await asyncio.sleep(min(max(time.monotonic() - began, SHORTEST_PAUSE_SECONDS), LONGEST_PAUSE_SECONDS))
        # Closing ends the task that reads, which cancels this one.
        await asyncio.shield(socket.close(code=LOG_IN_AGAIN))

    def _has_news(self, visitor: Visitor | None, shown: str) -> bool:
        version = self._thread.sites.version(visitor)
        # A site that was dropped to make room waits for the clock, or open pages would push each other out.
        return version is not None and str(version) != shown

    async def _until(self, is_so: Callable[[], bool], seconds: float | None) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                while not is_so():
                    await self._change.wait()

    def _wake(self) -> None:
        self._change.set()
        self._change = asyncio.Event()


def _text(value: str | bytes | bytearray | web.FileField) -> str:
    if isinstance(value, web.FileField):
        with value.file as file:
            return file.read().decode(errors="replace")
    return value if isinstance(value, str) else value.decode(errors="replace")


def _sendable(text: str) -> str:
    """Return the text without the halves of characters that JSON can hold and UTF-8 cannot."""
    return text.encode(errors="backslashreplace").decode()


def _redirect(address: str) -> web.Response:
    response = _response(HTTPStatus.SEE_OTHER, "", "text/plain")
    response.headers["Location"] = address
    return response


def _html(page: HtmlPage) -> web.Response:
    return _response(page.status, page.html, "text/html")


def _response(status: int, text: str, content_type: str) -> web.Response:
    headers = {**SAFETY_HEADERS, "Cache-Control": "no-store", "Server": "dra"}
    return web.Response(status=status, text=_sendable(text), content_type=content_type, headers=headers)
