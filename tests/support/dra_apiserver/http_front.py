"""The server in memory on a port of this machine, for programs that log in with a kubeconfig and read."""

import socket
import threading
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Self
from urllib.parse import parse_qsl, urlencode, urlsplit

import orjson
import yaml

from dra_apiserver.served_kinds import custom_kind
from dra_apiserver.server import Answer, MemoryServer
from dra_kube.api import Json
from dra_kube.resources import Target
from dra_scheduling.model.kinds import REGISTRY

READ_KINDS = {(version, kind.name): kind for kind in REGISTRY for version in kind.api_versions}


class HttpFront:
    """Serves these objects and their changes. After setting an attribute, `cut` makes the open watches feel it.

    `refusals` are statuses by plural, and a kind with 404 is not discovered either. With `only`, the user may read that
    namespace and nothing else. Lists wait while `listing` is not set, and come in pages of `page` objects, or whole.
    Each request is answered `throttling` times with 429 and a Retry-After of `retry_after` before it is served.
    """

    def __init__(self, objects: Iterable[Json] = (), refusals: Mapping[str, int] | None = None, page: int = 0) -> None:
        self.refusals = dict(refusals or {})
        self.is_down = False
        self.throttling, self.retry_after = 0, "1"
        self.token = "first"  # noqa: S105  of a fake
        self.only = ""
        self.listing = threading.Event()
        self.listing.set()
        self.asked: list[tuple[str, str]] = []
        self._page = page
        self._memory = MemoryServer(collects_at_once=False)
        self._news = threading.Condition()
        self._cuts = 0
        self._throttled: dict[tuple[str, str, bytes], int] = {}
        for value in objects:
            self.put(value)
        self._http = _Http(("127.0.0.1", 0), _Handler)
        self._http.front = self
        self._deaf = socket.socket()
        self._deaf.bind(("127.0.0.1", 0))

    def __enter__(self) -> Self:
        threading.Thread(target=self._http.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_down = True
        self.listing.set()
        self.cut()
        self._http.shutdown()
        self._http.server_close()
        self._deaf.close()

    @property
    def nowhere(self) -> str:
        """A URL that refuses connections."""
        return f"http://127.0.0.1:{self._deaf.getsockname()[1]}"

    def kubeconfig(self, folder: Path, **context: str) -> Path:
        """Write a kubeconfig with today's token, as a new login does. Its contexts are `here` and `nowhere`."""
        servers = {"here": f"http://127.0.0.1:{self._http.server_port}", "nowhere": self.nowhere}
        # There is no TLS here, and a client that verifies takes 80 ms to load the system's certificates.
        plain = {"insecure-skip-tls-verify": True}
        content = {
            "current-context": "here",
            "contexts": [{"name": name, "context": {"cluster": name, "user": "me", **context}} for name in servers],
            "clusters": [{"name": name, "cluster": {"server": url, **plain}} for name, url in servers.items()],
            "users": [{"name": "me", "user": {"token": self.token}}],
        }
        (file := folder / "kubeconfig").write_text(yaml.safe_dump(content))
        return file

    def add_kind(self, api_version: str, kind: str, plural: str) -> None:
        """Let a further kind without namespace be discovered."""
        self._memory.serve(replace(custom_kind(api_version, kind, plural), is_namespaced=False))

    def put(self, value: Json) -> Json:
        """Store an object unchecked, and return it. An alpha or beta API is served once it has an object."""
        known = READ_KINDS.get((value["apiVersion"], value["kind"]))
        with self._news:
            if known is not None:
                kind = custom_kind(value["apiVersion"], known.name, known.plural)
                self._memory.serve(replace(kind, is_namespaced=known.is_namespaced))
            stored = self._memory.put(value)
            self._news.notify_all()
        return stored

    def remove(self, value: Json) -> None:
        """Let an object vanish."""
        with self._news:
            self._memory.remove(value)
            self._news.notify_all()

    def cut(self) -> None:
        """Break all watches."""
        with self._news:
            self._cuts += 1
            self._news.notify_all()

    def lists_of(self, plural: str) -> int:
        """Return how often a kind was listed."""
        return sum(f"/{plural}?" in path and "watch=" not in path for _, path in self.asked)

    def answer(self, path: str) -> Answer | None:
        """Return status and body for a GET; None for a watch that may begin."""
        parts, plural = urlsplit(path), Target.of(path).resource
        query = dict(parse_qsl(parts.query))
        is_foreign = plural and self.only and f"/namespaces/{self.only}/" not in parts.path
        if code := 403 if is_foreign else self.refusals.get(plural):
            return code, {"kind": "Status", "message": f"{plural} is forbidden", "code": code}
        if plural and "watch" not in query:
            self.listing.wait()
        query["limit"] = str(self._page)
        with self._news:
            code, body = self._memory.handle("GET", f"{parts.path}?{urlencode(query)}" if plural else parts.path)
        if "resources" in body:
            return code, {"resources": [one for one in body["resources"] if self.refusals.get(one["name"]) != 404]}
        return None if "watch" in query and "items" in body else (code, body)

    def serve(self, handler: _Handler) -> None:
        """Answer a request."""
        self.asked.append((handler.command, handler.path))
        cuts, body = self._cuts, handler.rfile.read(int(handler.headers.get("Content-Length", 0)))
        if self.is_down:
            handler.close_connection = True
        elif handler.headers["Authorization"] != f"Bearer {self.token}":
            handler.answer(401, {"message": "Unauthorized"})
        elif self._throttles((handler.command, handler.path, body)):
            handler.answer(429, {"message": "Too many requests"}, self.retry_after)
        elif "dryRun=" in handler.path:
            handler.answer(201, orjson.loads(body))
        elif answer := self.answer(handler.path):
            handler.answer(*answer)
        else:
            self._watch(handler, cuts)

    def _throttles(self, request: tuple[str, str, bytes]) -> bool:
        with self._news:
            refused = self._throttled.pop(request, 0)
            if refused < self.throttling:
                self._throttled[request] = refused + 1
            return refused < self.throttling

    def _watch(self, handler: _Handler, cuts: int) -> None:
        handler.close_connection = True
        handler.send_response(200)
        handler.send_header("Transfer-Encoding", "chunked")
        handler.end_headers()
        watch = self._memory.watch(handler.path, dict(parse_qsl(urlsplit(handler.path).query))["resourceVersion"])
        while True:
            with self._news:
                while self._cuts == cuts and not (events := watch.poll()):
                    self._news.wait()
                if self._cuts != cuts:
                    return
            for event in events:
                line = orjson.dumps(event) + b"\n"
                handler.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))


class _Http(ThreadingHTTPServer):
    request_queue_size = 128
    front: HttpFront


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Http

    def handle(self) -> None:
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        self.server.front.serve(self)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET  # noqa: N815  the names that the server calls

    def answer(self, status: int, body: Json, retry_after: str = "") -> None:
        content = orjson.dumps(body)
        self.send_response(status)
        if retry_after:
            self.send_header("Retry-After", retry_after)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_: object) -> None:
        pass
