"""The proxy of the server tests leaves nothing open that would fail a later test when it is collected."""

import socket
import ssl
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest
from yarl import URL

from dra_cluster.proxy import Proxy
from dra_controlplane.certificates import Authority
from dra_controlplane.waiting import PATIENCE


def read_to_the_end(connection: socket.socket) -> None:
    """Raises `TimeoutError` if the other side keeps the connection open."""
    connection.settimeout(5)
    with suppress(ConnectionError):
        while socket.socket.recv(connection, 4096):
            pass


@pytest.mark.parametrize("client_stays", [False, True])
@pytest.mark.parametrize("server_shakes_hands", [False, True])
def test_connections_end_with_the_proxy_though_nobody_answers(
    tmp_path: Path, *, server_shakes_hands: bool, client_stays: bool
) -> None:
    authority = Authority(tmp_path / "server")
    identity = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    identity.load_cert_chain(*authority.server("server"))
    with ExitStack() as stack:
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(PATIENCE)
        with Proxy(f"https://127.0.0.1:{server.getsockname()[1]}", authority.certificate, tmp_path / "proxy") as proxy:
            trust = ssl.create_default_context(cafile=proxy.ca)
            plain = socket.create_connection(("127.0.0.1", URL(proxy.url).port))
            client = stack.enter_context(trust.wrap_socket(plain, server_hostname="127.0.0.1"))
            client.sendall(b"GET /api/v1/pods?watch=true HTTP/1.1\r\nHost: proxy\r\n\r\n")
            upstream = stack.enter_context(server.accept()[0])
            if server_shakes_hands:
                upstream = stack.enter_context(identity.wrap_socket(upstream, server_side=True))
            assert upstream.recv(1)
            if not client_stays:
                client.close()

        read_to_the_end(upstream)
        if client_stays:
            read_to_the_end(client)
