"""A server on the loopback interface that answers as a Prometheus in trouble does."""

import ssl
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple

EMPTY = b'{"status":"success","data":{"resultType":"matrix","result":[]}}'


class Canned(NamedTuple):
    """With `stalls`, the body never ends."""

    body: bytes = EMPTY
    status: int = 200
    headers: tuple[tuple[str, str], ...] = ()
    stalls: bool = False


class CannedServer(NamedTuple):
    url: str
    requests: list[BaseHTTPRequestHandler]


@contextmanager
def answering(reply: Canned | Callable[[str], Canned], tls: ssl.SSLContext | None = None) -> Iterator[CannedServer]:
    """Serve one reply, or what a function makes of the path."""
    requests, ended = [], threading.Event()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            requests.append(self)
            body, status, headers, stalls = reply(self.path) if callable(reply) else reply
            self.send_response(status)
            for name, value in (*headers, ("Content-Length", str(len(body) + stalls))):
                self.send_header(name, value)
            with suppress(ConnectionError):
                self.end_headers()
                self.wfile.write(body)
            if stalls:
                ended.wait()

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield CannedServer(f"http{'s' if tls else ''}://127.0.0.1:{server.server_port}", requests)
        finally:
            ended.set()
            server.shutdown()
