"""The tests' API server in memory, on a port of this machine, for a demo without Kubernetes' programs."""

import asyncio
import secrets
import socket
import ssl
import threading
import time
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from http import HTTPStatus
from pathlib import Path

import orjson
from aiohttp import web

from dra_apiserver.server import MemoryServer
from dra_controlplane import kubeconfig
from dra_controlplane.certificates import Authority
from dra_controlplane.folders import OwnedFolder
from dra_controlplane.installation import CRDS, OPERATOR_NAMESPACE, documents
from dra_demo.pod_keeper import PodKeeper
from dra_soak.claim_controller import ClaimController
from dra_soak.stored import Stored

CONTROLLER_SECONDS = 0.01
BOOKMARK_SECONDS = 5.0


@contextmanager
def memory_plane() -> Iterator[Path]:
    """Serve while the context is open, and give a kubeconfig in a temporary folder."""
    with ExitStack() as stack:
        folder, token = OwnedFolder(), secrets.token_urlsafe()
        stack.callback(folder.remove)
        authority, tls = Authority(folder.path / "certificates"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.server("apiserver"))
        port = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        has_ended = threading.Event()
        thread = threading.Thread(target=asyncio.run, args=(_serve(port, tls, token, has_ended),), daemon=True)
        thread.start()
        stack.callback(thread.join)
        stack.callback(has_ended.set)
        url, file = f"https://127.0.0.1:{port.getsockname()[1]}", folder.path / "admin.kubeconfig"
        yield kubeconfig.write_for_token(file, url=url, ca=authority.certificate, token=token)


async def _serve(port: socket.socket, tls: ssl.SSLContext, token: str, has_ended: threading.Event) -> None:
    server = MemoryServer(new_id=lambda: str(uuid.uuid4()))
    server.add_namespace(OPERATOR_NAMESPACE)
    for definition in (one for file in sorted(CRDS.glob("*.yaml")) for one in documents(file)):
        server.put(definition)
    stored, soon = Stored(server, time.time), partial(asyncio.get_running_loop().call_later, CONTROLLER_SECONDS)
    ClaimController(stored, soon)
    PodKeeper(stored, soon)
    front = web.Server(partial(_answer, server, token), handler_cancellation=True)
    runner = web.ServerRunner(front, shutdown_timeout=0.1)
    await runner.setup()
    await web.SockSite(runner, port, ssl_context=tls).start()
    await asyncio.to_thread(has_ended.wait)
    await runner.cleanup()


async def _answer(server: MemoryServer, token: str, request: web.BaseRequest) -> web.StreamResponse:
    if request.headers.get("Authorization") != f"Bearer {token}":
        return web.json_response({"kind": "Status", "message": "Unauthorized"}, status=HTTPStatus.UNAUTHORIZED)
    if request.path == "/api":
        return web.json_response({"kind": "APIVersions", "versions": ["v1"]})
    body, accept = orjson.loads(await request.read() or b"null"), request.headers.get("Accept", "")
    code, answer = server.handle(request.method, request.raw_path, body, request.content_type, accept)
    if code == HTTPStatus.OK and "watch" in request.query:
        return await _watch(server, request, accept)
    if answer.get("kind") == "APIResourceList":
        # Kopf insists on the field.
        answer = {**answer, "resources": [{"singularName": "", **one} for one in answer["resources"]]}
    return web.json_response(body=orjson.dumps(answer), status=code)


async def _watch(server: MemoryServer, request: web.BaseRequest, accept: str) -> web.StreamResponse:
    watch, news = server.watch(request.raw_path, request.query.get("resourceVersion", ""), accept), asyncio.Event()
    end = time.monotonic() + float(request.query.get("timeoutSeconds", "inf"))
    response = web.StreamResponse(headers={"Content-Type": "application/json"})
    server.store.listeners.append(wake := lambda change: news.set() if change.kind is watch.kind else None)
    try:
        with suppress(ConnectionError):
            await response.prepare(request)
            while (left := end - time.monotonic()) > 0:
                news.clear()
                for event in watch.poll() or ([watch.bookmark()] if "allowWatchBookmarks" in request.query else []):
                    await response.write(orjson.dumps(event) + b"\n")
                with suppress(TimeoutError):
                    await asyncio.wait_for(news.wait(), min(left, BOOKMARK_SECONDS))
    finally:
        server.store.listeners.remove(wake)
    return response
