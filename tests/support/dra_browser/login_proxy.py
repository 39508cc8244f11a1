"""What oauth2-proxy does after a login: it knows a user by a cookie, and adds that user's headers to each request."""

import re
import select
import socket
import threading
from collections.abc import Mapping
from contextlib import suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer
from typing import Self


class LoginProxy(ThreadingTCPServer):
    """A proxy to the port `upstream` of this machine. `sessions` has the headers for each value of the cookie."""

    daemon_threads = True
    COOKIE = "session"

    def __init__(self, sessions: Mapping[str, Mapping[str, str]]) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.sessions = sessions
        self.upstream = 0
        self.origin = f"http://127.0.0.1:{self.server_address[1]}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class _Connection(BaseRequestHandler):
    server: LoginProxy

    def handle(self) -> None:
        with suppress(ConnectionError):
            received = b""
            while b"\r\n\r\n" not in received:
                if not (more := self.request.recv(1 << 16)):
                    return
                received += more
            head, _, body = received.partition(b"\r\n\r\n")
            with socket.create_connection(("127.0.0.1", self.server.upstream)) as upstream:
                upstream.sendall(self._with_login(head.decode()).encode() + body)
                other = {upstream: self.request, self.request: upstream}
                while data := (ready := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                    other[ready].sendall(data)

    def _with_login(self, head: str) -> str:
        cookie = re.search(rf"(?im)^cookie:.*\b{LoginProxy.COOKIE}=([\w-]+)", head)
        added = self.server.sessions.get(cookie[1] if cookie else "", {})
        # Only the first request of a connection is read.
        head = re.sub(r"(?im)^connection: keep-alive", "Connection: close", head)
        return "\r\n".join((head, *(f"{name}: {value}" for name, value in added.items()), "", ""))
