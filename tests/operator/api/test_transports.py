"""The operator's transport writes to a server with TLS that answers byte for byte as a test says."""

import asyncio
import re
import socket
import ssl
from contextlib import closing, suppress

import pytest

from dra_access.connection import Connection
from dra_access.entries import ClusterEntry, Context, UserEntry
from dra_controlplane.certificates import Authority
from dra_kube.errors import UnclearError
from dra_operator.api import client, sessions
from dra_operator.api.client import HttpApi, SessionTransport

PATH = "/api/v1/namespaces/a/pods/b"
OK = b"HTTP/1.1 200 OK\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
LIMIT = 3


def whole(body, head=OK):
    return head + b"Content-Length: %d\r\n\r\n" % len(body) + body


class Request:
    """A request that the server has read."""

    def __init__(self, head, body, writer, ended):
        self.head, self.body, self.writer, self.ended = head, body, writer, ended

    def answer(self, content, *, close=False):
        self.writer.write(content)
        if close:
            self.writer.close()


class Server:
    """Hands each request to the test."""

    def __init__(self, tls):
        self.tls = tls
        self.requests = asyncio.Queue()
        self.connections = {}

    async def serve(self, reader, writer):
        self.connections[writer] = ended = asyncio.current_task()
        with suppress(OSError, asyncio.IncompleteReadError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                length = re.search(rb"Content-Length: (\d+)", head)
                body = await reader.readexactly(int(length[1]) if length else 0)
                self.requests.put_nowait(Request(head, body, writer, ended))
        writer.transport.abort()

    async def serve_as_socks_proxy(self, reader, writer):
        """Answers in the same loop as `serve`, so that answers arrive in the order in which they are sent."""
        await reader.readexactly(3)
        writer.write(b"\x05\x00")
        await reader.readexactly(10)
        writer.write(b"\x05\x00\x00\x01" + bytes(6))
        await writer.start_tls(self.tls)
        await self.serve(reader, writer)


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture
async def server(authority):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server = Server(tls)
    tls.load_cert_chain(*authority.server("server"))
    async with await asyncio.start_server(server.serve, "127.0.0.1", 0, ssl=tls) as listener:
        server.port = listener.sockets[0].getsockname()[1]
        yield server
        for writer in server.connections:
            writer.transport.abort()
        await asyncio.gather(*server.connections.values())


@pytest.fixture
async def transport(request, server, authority, monkeypatch):
    monkeypatch.setattr(client, "CONNECTIONS", LIMIT)
    with closing(await asyncio.start_server(server.serve_as_socks_proxy, "127.0.0.1", 0)) as proxy:
        url = f"socks5://127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
        way = {"proxy_url": url} if getattr(request, "param", None) == "socks5" else {}
        transport = SessionTransport(connection_to(server.port, authority, **way))
        yield transport
        await transport.close()


def connection_to(port, authority, **way):
    cluster = ClusterEntry(server=f"https://127.0.0.1:{port}", certificate_authority=str(authority.certificate), **way)
    context = Context(cluster=cluster, user=UserEntry(token="secret"))  # noqa: S106
    return Connection(context, lambda: context)


def write(transport, method="POST", path=PATH, body=None, **options):
    return asyncio.create_task(HttpApi(transport).request(method, path, body or {}, **options))


async def answered(transport, server, content, *, close=False, **options):
    """The task of a write, and its request, which has got this answer."""
    task = write(transport, **options)
    request = await server.requests.get()
    request.answer(content, close=close)
    return task, request


async def gets_its_own_answer(transport, server):
    task, request = await answered(transport, server, whole(b'{"own":1}'), body={"next": 1})
    return (request.body, await task) == (b'{"next":1}', {"own": 1})


async def test_a_write_has_its_login_and_length(transport, server):
    task, request = await answered(transport, server, whole(b"{}"), path=f"{PATH}?dryRun=All", body={"a": "ü"})
    await task

    first, *headers = request.head.decode().split("\r\n")
    assert (first, request.body.decode()) == (f"POST {PATH}?dryRun=All HTTP/1.1", '{"a":"ü"}')
    assert {f"Host: 127.0.0.1:{server.port}", "Authorization: Bearer secret", "User-Agent: dra-operator"} < {*headers}


@pytest.mark.parametrize(
    "content",
    [
        whole(b'{"a":1}'),
        OK + b'content-length: 7\r\n\r\n{"a":1}',
        CHUNKED + b'3;x=y\r\n{"a\r\n4\r\n":1}\r\n0\r\nTrailer: 1\r\n\r\n',
        b"HTTP/1.1 103 Early Hints\r\nLink: </>\r\n\r\n" + whole(b'{"a":1}'),
    ],
    ids=["length", "lower case", "chunks", "after an interim answer"],
)
async def test_an_answer_may_come_byte_by_byte_and_its_connection_is_kept(transport, server, content):
    task, request = await answered(transport, server, b"")
    for byte in content:
        assert not task.done()
        request.answer(bytes([byte]))
        await asyncio.sleep(0)

    assert await task == {"a": 1}
    assert await gets_its_own_answer(transport, server)
    assert len(server.connections) == 1


async def test_large_objects_go_both_ways(transport, server):
    large = "x" * 10**6
    task, request = await answered(transport, server, whole(b'{"a":"%s"}' % (3 * large.encode())), body={"a": large})

    assert (request.body.decode(), await task) == (f'{{"a":"{large}"}}', {"a": 3 * large})


async def test_an_answer_without_a_length_ends_with_its_connection(transport, server):
    task, _ = await answered(transport, server, OK + b'\r\n{"a":1}', close=True)

    assert await task == {"a": 1}
    assert await gets_its_own_answer(transport, server)


async def test_a_connection_that_the_server_is_going_to_close_is_not_used_again(transport, server):
    task, _ = await answered(transport, server, whole(b"{}", OK + b"Connection: close\r\n"))
    await task

    assert await gets_its_own_answer(transport, server)
    assert len(server.connections) == 2


@pytest.mark.parametrize(
    ("content", "close"),
    [
        (OK + b"Content-Le", True),
        (whole(b'{"a":1}')[:-1], True),
        (CHUNKED + b"2\r\n{}\r\n", True),
        (CHUNKED + b"no size\r\n", True),
        (b"SSH-2.0\r\n\r\n", False),
        (whole(b"{}", OK + b"Content-Length: 1\r\n"), False),
        (OK + b"Endless: " + b"x" * 2**17, False),
    ],
    ids=["cut head", "cut body", "no last chunk", "bad chunk", "no HTTP", "two lengths", "endless header"],
)
async def test_a_broken_answer_is_unclear_at_once_and_spoils_no_other(transport, server, content, close):
    task, _ = await answered(transport, server, content, close=close)

    with pytest.raises(UnclearError) as raised:
        await task

    assert raised.value.reason != "TimeoutError"
    assert await gets_its_own_answer(transport, server)


async def test_an_endless_body_is_not_gathered(transport, server, monkeypatch):
    monkeypatch.setattr(client, "MAX_ANSWER_BYTES", 2**10)
    task, _ = await answered(transport, server, OK + b"\r\n" + bytes(2**11))

    with pytest.raises(UnclearError, match="too long"):
        await task


@pytest.mark.parametrize("method", ["POST", "PUT", "PATCH", "DELETE"])
async def test_a_write_that_may_have_arrived_is_not_repeated(transport, server, method):
    assert await gets_its_own_answer(transport, server)
    task, _ = await answered(transport, server, b"", close=True, method=method)

    with pytest.raises(UnclearError):
        await task

    assert server.requests.empty()


@pytest.mark.parametrize("last_word", [b"", whole(b"", b"HTTP/1.1 408 Request Timeout\r\n")], ids=["silently", "408"])
async def test_a_connection_that_was_closed_while_idle_costs_no_write(transport, server, last_word):
    task, request = await answered(transport, server, whole(b"{}"))
    await task
    request.answer(last_word, close=True)
    await request.ended

    assert await gets_its_own_answer(transport, server)


async def test_an_answer_too_many_goes_to_no_other_request(transport, server):
    task, _ = await answered(transport, server, whole(b'{"first":1}') + whole(b'{"second":1}')[:-3])

    assert await task == {"first": 1}
    assert await gets_its_own_answer(transport, server)


@pytest.mark.parametrize("transport", ["direct", "socks5"], indirect=True)
@pytest.mark.parametrize("stray", [whole(b'{"stray":1}'), whole(b'{"stray":1}')[:-3]], ids=["whole", "begun"])
async def test_an_answer_on_an_idle_connection_goes_to_no_request(transport, server, stray):
    kept, held = [await answered(transport, server, b"") for _ in range(2)]
    kept[1].answer(whole(b"{}"))
    await kept[0]
    kept[1].answer(stray)
    # This answer is sent later, so the stray one has arrived when it does.
    held[1].answer(whole(b"{}"))
    await held[0]

    assert await gets_its_own_answer(transport, server)
    await kept[1].ended


async def test_an_idle_connection_is_closed_after_a_while(server, authority, monkeypatch):
    monkeypatch.setattr(sessions, "IDLE_SECONDS", 0.01)
    transport = SessionTransport(connection_to(server.port, authority))
    task, request = await answered(transport, server, whole(b"{}"))
    await task
    await request.ended

    assert await gets_its_own_answer(transport, server)
    await transport.close()


@pytest.mark.parametrize("sent", [0, 45], ids=["before the answer", "in its body"])
async def test_the_answer_to_a_cancelled_write_goes_to_no_other(transport, server, sent):
    late = whole(b'{"late":"for nobody"}')
    task, request = await answered(transport, server, late[:sent])
    task.cancel()
    await asyncio.wait([task])
    request.answer(late[sent:])

    assert await gets_its_own_answer(transport, server)
    assert task.cancelled()
    await request.ended


async def test_a_late_answer_is_not_waited_for_and_goes_to_no_other_write(transport, server, monkeypatch):
    assert await gets_its_own_answer(transport, server)
    with monkeypatch.context() as patched:
        patched.setattr(client, "REQUEST_SECONDS", 0.05)
        task, request = await answered(transport, server, b"")
        with pytest.raises(UnclearError, match="TimeoutError"):
            await task
    request.answer(whole(b'{"late":1}'))

    assert await gets_its_own_answer(transport, server)


async def test_a_server_that_never_shakes_hands_is_given_up_early(authority, monkeypatch):
    monkeypatch.setattr(client, "CONNECT_SECONDS", 0.01)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        transport = SessionTransport(connection_to(silent.getsockname()[1], authority))
        with pytest.raises(UnclearError, match=r"(?i)connect"):
            await write(transport)
        await transport.close()


async def test_many_writes_share_few_connections_and_each_gets_its_answer(transport, server):
    tasks = [write(transport, body={"number": number}) for number in range(4 * LIMIT)]
    for _ in range(4):
        for request in reversed([await server.requests.get() for _ in range(LIMIT)]):
            request.answer(whole(request.body))

    assert await asyncio.gather(*tasks) == [{"number": number} for number in range(4 * LIMIT)]
    assert len(server.connections) == LIMIT


async def test_the_wait_for_a_connection_counts_and_failed_writes_give_theirs_back(transport, server):
    tasks = [(await answered(transport, server, b""))[0] for _ in range(LIMIT)]
    with pytest.raises(TimeoutError):
        await transport.exchange("POST", PATH, b"{}", {}, 0.01)
    for task in tasks:
        task.cancel()

    assert await gets_its_own_answer(transport, server)


async def test_reads_that_hang_hold_up_no_write(transport, server):
    reads = [asyncio.create_task(transport.exchange("GET", PATH, None, {}, 60)) for _ in range(LIMIT + 1)]
    for _ in range(LIMIT):
        await server.requests.get()

    assert await gets_its_own_answer(transport, server)
    for read in reads:
        read.cancel()
    await asyncio.wait(reads)


async def test_closing_ends_the_writes_that_are_under_way_or_wait_or_come_later(transport, server):
    tasks = [write(transport) for _ in range(LIMIT + 1)]
    requests = [await server.requests.get() for _ in range(LIMIT)]
    await transport.close()

    for task in (*tasks, write(transport)):
        with pytest.raises(UnclearError):
            await task
    await asyncio.gather(*(request.ended for request in requests))
    assert server.requests.empty()


async def test_a_header_with_a_line_break_is_not_sent(transport, server):
    with pytest.raises(ValueError, match="injection"):
        await write(transport, accept="a\r\nImpersonate-User: root")

    assert server.requests.empty()


@pytest.mark.parametrize("name", ["b HTTP/1.1\r\nImpersonate-User: root\r\nRest:", "b\n", "bü"])
async def test_a_name_cannot_leave_the_path(transport, server, name):
    task, request = await answered(transport, server, whole(b"{}"), path=f"/api/v1/nodes/{name}")
    await task

    assert re.match(rb"POST /api/v1/nodes/b[!-~]* HTTP/1.1\r\nHost: ", request.head)


async def test_a_write_follows_a_redirect_that_asks_for_it_again(transport, server):
    task = write(transport, body={"a": 1})
    while (request := await server.requests.get()).head.startswith(f"POST {PATH}".encode()):
        request.answer(whole(b"", b"HTTP/1.1 307 Temporary Redirect\r\nLocation: /there\r\n"))
    request.answer(whole(request.body))

    assert (request.head.split()[:2], await task) == ([b"POST", b"/there"], {"a": 1})


@pytest.mark.parametrize("status", [302, 303])
async def test_a_redirect_to_a_login_page_is_no_success(transport, server, status):
    task, _ = await answered(transport, server, whole(b"", b"HTTP/1.1 %d See\r\nLocation: /login\r\n" % status))

    with pytest.raises(UnclearError, match=f"redirect {status}"):
        await task


async def test_a_redirect_that_leads_nowhere_is_no_success(transport, server):
    task, _ = await answered(transport, server, whole(b"", b"HTTP/1.1 307 Temporary Redirect\r\n"))

    with pytest.raises(UnclearError, match="redirect 307"):
        await task
