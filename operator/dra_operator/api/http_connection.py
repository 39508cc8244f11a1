"""One HTTP/1.1 connection that carries one request at a time. httptools parses the answers."""

import asyncio
from http import HTTPStatus
from typing import cast

import httptools
from multidict import CIMultiDict

MAX_HEAD_BYTES = 64 * 1024
MAX_ANSWER_BYTES = 64 * 1024 * 1024
"""The answer to a write is one object, and the API server takes none of more than 3 MiB."""

Answer = tuple[int, bytes, CIMultiDict[str]]
"""Status, body and headers."""


class HttpConnection(asyncio.Protocol):
    """A connection that stays open only after a whole answer, so that no request can get the answer to another."""

    _transport: asyncio.Transport

    def __init__(self) -> None:
        self._parser: httptools.HttpResponseParser | None = httptools.HttpResponseParser(self)
        self._answer: asyncio.Future[Answer] | None = None
        self._received = 0
        self._status = 0
        self._headers: CIMultiDict[str] = CIMultiDict()
        self._body: list[bytes] = []

    @property
    def is_open(self) -> bool:
        """Whether neither side is known to have closed it."""
        return self._parser is not None and not self._transport.is_closing()

    async def exchange(self, request: bytes) -> Answer:
        """Return the answer to a request, which is sent once. Raises `OSError`."""
        if not self.is_open:
            raise ConnectionResetError("the server closed the connection")
        answer: asyncio.Future[Answer] = asyncio.get_running_loop().create_future()
        self._answer, self._received = answer, 0
        try:
            self._transport.write(request)
            return await answer
        except BaseException:
            self.close()
            raise

    def close(self, reason: str = "the connection was closed") -> None:
        """Close at once; a request that is under way fails for this reason."""
        answer, self._answer = self._answer, None
        if answer is not None and not answer.done():
            answer.set_exception(ConnectionError(reason))
        if self._parser is not None:
            self._parser = None
            self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Take the transport from the event loop."""
        self._transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        """Parse a piece of the answer."""
        if self._parser is None:
            return
        self._received += len(data)
        try:
            self._parser.feed_data(data)
        except (httptools.HttpParserError, httptools.HttpParserUpgrade) as error:
            self.close(f"the server's answer is not valid HTTP: {error}")
        if self._answer is not None and self._received > (MAX_ANSWER_BYTES if self._status else MAX_HEAD_BYTES):
            self.close("the server's answer is too long")

    def eof_received(self) -> None:
        """End an answer that names no length; any other is cut off."""
        if self._status and "Content-Length" not in self._headers and "Transfer-Encoding" not in self._headers:
            self._deliver()
        self.close("the server closed the connection without a whole answer")

    def connection_lost(self, exc: Exception | None) -> None:
        """Fail the request that is under way."""
        self._parser = None
        self.close(f"the connection was lost without a whole answer{f': {exc}' if exc else ''}")

    def on_message_begin(self) -> None:
        """Refuse an answer that nobody has asked for, such as 408 on an idle connection."""
        if self._answer is None:
            self.close()

    def on_header(self, name: bytes, value: bytes) -> None:
        """Take a header from the parser."""
        self._headers.add(name.decode("latin-1"), value.decode("latin-1"))

    def on_headers_complete(self) -> None:
        """Take the status from the parser."""
        if self._parser is not None:
            self._status = self._parser.get_status_code()

    def on_body(self, body: bytes) -> None:
        """Take a piece of the body from the parser."""
        self._body.append(body)

    def on_message_complete(self) -> None:
        """Deliver the answer, unless it only announces the final one."""
        if self._status >= HTTPStatus.OK:
            self._deliver()
            if self._parser is not None and not self._parser.should_keep_alive():
                self.close()
        self._status, self._headers, self._body = 0, CIMultiDict(), []

    def _deliver(self) -> None:
        answer, self._answer = self._answer, None
        if answer is not None and not answer.done():
            answer.set_result((self._status, b"".join(self._body), self._headers))
