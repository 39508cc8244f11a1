"""What kubeconfigs name: files, login plugins, and proxies on this machine."""

import base64
import contextlib
import json
import select
import socket
import socketserver
import ssl
import threading
from collections.abc import Iterator
from pathlib import Path

import yaml

V1 = "client.authentication.k8s.io/v1"
PLUGIN = """#!/bin/sh
cd "$(dirname "$0")"
echo "$KUBERNETES_EXEC_INFO" >> runs
if [ -f complaint ]; then cat complaint >&2; exit 1; fi
cat answer
"""


def write_kubeconfig(path: Path, cluster: dict, user: dict, name: str = "c", **context: str) -> Path:
    """A kubeconfig whose cluster, user and current context have this name."""
    content = {
        "current-context": name,
        "contexts": [{"name": name, "context": {"cluster": name, "user": name, **context}}],
        "clusters": [{"name": name, "cluster": cluster}],
        "users": [{"name": name, "user": user}],
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(yaml.safe_dump(content))
    return path


class LoginPlugin:
    """A program beside the kubeconfig that prints what it was told to, and notes its runs."""

    def __init__(self, folder: Path, version: str = V1, **status: str) -> None:
        self.folder = folder
        self._version = version
        self.user = {"exec": {"apiVersion": version, "command": "./login", "interactiveMode": "Never", "env": None}}
        (folder / "login").write_text(PLUGIN)
        (folder / "login").chmod(0o700)
        (folder / "runs").touch()
        self.give(**status)

    @property
    def runs(self) -> list[dict]:
        """What each run was told."""
        return [json.loads(line) for line in (self.folder / "runs").read_text().splitlines()]

    def give(self, **status: str) -> None:
        """Print this from now on."""
        (self.folder / "complaint").unlink(missing_ok=True)
        answer = {"apiVersion": self._version, "kind": "ExecCredential", "status": status}
        (self.folder / "answer").write_text(json.dumps(answer))

    def fail(self, text: str) -> None:
        """End with 1 from now on."""
        (self.folder / "complaint").write_text(text)


@contextlib.contextmanager
def tunnelling(port: int, login: str, tls: ssl.SSLContext | None = None) -> Iterator[tuple[int, list[str]]]:
    """A proxy (CONNECT and SOCKS5) that leads to one port of this machine: its own port, and the hosts asked for."""
    asked: list[str] = []

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with (
                contextlib.suppress(OSError),
                tls.wrap_socket(self.request, server_side=True) if tls else self.request as client,
            ):
                first = client.recv(4096)
                host = _socks(client, login) if first.startswith(b"\x05") else _connect(client, first, login)
                if host:
                    asked.append(host)
                    _relay(client, port)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server.server_address[1], asked
        finally:
            server.shutdown()


def _connect(client: socket.socket, head: bytes, login: str) -> str:
    while not head.endswith(b"\r\n\r\n") and (more := client.recv(4096)):
        head += more
    if b"Proxy-Authorization: Basic " + base64.b64encode(login.encode()) not in head or b"Bearer" in head:
        client.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
        return ""
    client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
    return head.split()[1].decode().rpartition(":")[0]


def _socks(client: socket.socket, login: str) -> str:
    client.sendall(b"\x05\x02")
    expected = b"\x01" + b"".join(bytes([len(part)]) + part.encode() for part in login.split(":"))
    if client.recv(4096) != expected:
        client.sendall(b"\x01\x01")
        return ""
    client.sendall(b"\x01\x00")
    request = client.recv(4096)
    client.sendall(b"\x05\x00\x00\x01" + bytes(6))
    return request[5:-2].decode() if request[3] == 3 else socket.inet_ntoa(request[4:8])


def _relay(client: socket.socket, port: int) -> None:
    with socket.create_connection(("127.0.0.1", port)) as server:
        while True:
            for source in select.select([client, server], [], [])[0]:
                if not (content := source.recv(65536)):
                    return
                (server if source is client else client).sendall(content)
