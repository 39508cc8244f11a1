"""Requests straight to the API server on kept connections, for a fraction of the CPU time of aiohttp's client.

It knows no proxy, redirect or compression, and quotes nothing. It never sends a request twice.
"""

import asyncio
import re
import socket
import ssl
from collections.abc import Mapping
from http import HTTPStatus
from typing import NamedTuple

from aiohappyeyeballs import start_connection
from yarl import URL

from dra_access.connection import Connection, Credentials
from dra_operator.api.http_connection import Answer, HttpConnection
from dra_operator.api.sessions import current_credentials

IDLE_SECONDS = 15.0
"""As in aiohttp. Load balancers forget idle connections without closing them."""
NEXT_ADDRESS_SECONDS = 0.25
"""If the server's name has several addresses, the next is tried after so long (RFC 8305)."""
PLAIN_PATH = re.compile(r"(/[\w:-][\w:.-]*)+(\?[\w=&-]+)?", re.ASCII)


class _Idle(NamedTuple):
    connection: HttpConnection
    tls: ssl.SSLContext
    expiry: asyncio.TimerHandle


class ConnectionPool:
    """At most `limit` connections to one server. `headers` go with every request."""

    def __init__(self, server: Connection, *, limit: int, connect_seconds: float, headers: Mapping[str, str]) -> None:
        url = URL(server.server)
        self._server = server
        self._address = (url.raw_host or "", url.port)
        self._tls_name = (server.server_name or url.raw_host or "").rstrip(".") if url.scheme == "https" else None
        self._prefix = url.raw_path.rstrip("/")
        self._headers = {"Host": url.host_port_subcomponent or "", "Accept-Encoding": "identity", **headers}
        self._connect_seconds = connect_seconds
        self._slots = asyncio.Semaphore(limit)
        self._idle: list[_Idle] = []
        self._busy: set[HttpConnection] = set()
        self._is_closed = False

    def can_send(self, path: str, headers: Mapping[str, str]) -> bool:
        """Whether the request needs no proxy, and has nothing that would have to be quoted or refused."""
        is_plain = PLAIN_PATH.fullmatch(path) is not None and "".join((*headers, *headers.values())).isprintable()
        return is_plain and self._server.proxy is None

    async def exchange(self, method: str, path: str, payload: bytes, headers: Mapping[str, str]) -> Answer:
        """Return the answer to a request that passes `can_send`, however long that takes. Raises `OSError`."""
        async with self._slots:
            credentials = await current_credentials(self._server)
            request = self._head(method, path, len(payload), headers, credentials) + payload
            connection = self._take_idle(credentials.tls) or await self._connect(credentials.tls)
            if self._is_closed:
                connection.close()
            self._busy.add(connection)
            try:
                answer = await connection.exchange(request)
            finally:
                self._busy.remove(connection)
            if connection.is_open:
                expiry = asyncio.get_running_loop().call_later(IDLE_SECONDS, connection.close)
                self._idle.append(_Idle(connection, credentials.tls, expiry))
        if answer[0] == HTTPStatus.UNAUTHORIZED:
            self._server.refused(credentials)
        return answer

    async def close(self) -> None:
        """Close every connection; requests fail from now on."""
        self._is_closed = True
        self._take_idle(None)
        for connection in self._busy:
            connection.close()
        # The event loop closes the sockets in its next turn.
        await asyncio.sleep(0)

    def _head(self, method: str, path: str, length: int, headers: Mapping[str, str], credentials: Credentials) -> bytes:
        fields = (*self._headers.items(), *headers.items(), *credentials.headers)
        lines = "".join([f"{name}: {value}\r\n" for name, value in fields])
        return f"{method} {self._prefix}{path} HTTP/1.1\r\n{lines}Content-Length: {length}\r\n\r\n".encode()

    def _take_idle(self, tls: ssl.SSLContext | None) -> HttpConnection | None:
        """Return the connection that was used last; those with a former certificate are closed on the way."""
        while self._idle:
            idle = self._idle.pop()
            idle.expiry.cancel()
            if idle.tls is tls and idle.connection.is_open:
                return idle.connection
            idle.connection.close()
        return None

    async def _connect(self, tls: ssl.SSLContext) -> HttpConnection:
        loop, name, (host, port) = asyncio.get_running_loop(), self._tls_name, self._address
        if self._is_closed:
            raise ConnectionError("the connections were closed")
        try:
            addresses = await loop.getaddrinfo(host, port, type=socket.SOCK_STREAM)
            async with asyncio.timeout(self._connect_seconds):
                opened = await start_connection(addresses, happy_eyeballs_delay=NEXT_ADDRESS_SECONDS)
                made = await loop.create_connection(
                    HttpConnection, sock=opened, ssl=tls if name else None, server_hostname=name
                )
        except OSError as error:
            raise ConnectionError(f"cannot connect to {self._server.origin}: {str(error) or 'timed out'}") from error
        return made[1]
