"""What is sent to Prometheus, and what becomes of replies that cannot be used."""

import gzip
import json
import ssl
import traceback
import tracemalloc
from urllib.parse import urlsplit

import pytest

from dra_access.gpu_use.idle_spells import read_use
from dra_access.gpu_use.prometheus import PrometheusError, PrometheusServer, headers_named
from dra_access.proxies import basic
from dra_cluster.logins import tunnelling
from dra_controlplane.certificates import Authority
from dra_prometheus.canned import EMPTY, Canned, answering

NOW = 1_800_000_000
SECRETS = ("t0ken", "tenant-a", "passw0rd", "k3y")


def reply(**fields) -> bytes:
    return json.dumps(json.loads(EMPTY) | fields).encode()


@pytest.fixture
def server_at(tmp_path):
    (tmp_path / "token").write_text("t0ken\n")

    def server(url, **more):
        url = url.replace("//", "//me:passw0rd@") + "/prefix?key=k3y"
        settings = {"token_file": str(tmp_path / "token"), "headers": {"X-Scope-OrgID": "tenant-a"}}
        return PrometheusServer(url=url, **settings | more)

    return server


async def failure_of(server: PrometheusServer) -> tuple[str, str]:
    with pytest.raises(PrometheusError) as caught:
        list(await server.series(0, 60, 60))
    told = "".join(traceback.format_exception(caught.value)) + repr(server)
    assert [one for one in SECRETS if one in told] == []
    return caught.value.reason, str(caught.value)


async def test_token_headers_and_query_are_sent_and_a_new_token_is_read(server_at, tmp_path) -> None:
    with answering(Canned()) as (url, requests):
        server = server_at(url, query="own[$window]")
        await server.series(0, 60, 60)
        (tmp_path / "token").write_text("second")
        await server.series(0, 60, 60)

    assert [one.headers["Authorization"] for one in requests] == ["Bearer t0ken", "Bearer second"]
    assert requests[0].headers["X-Scope-OrgID"] == "tenant-a"
    asked = "key=k3y&query=own%5B120s%5D&start=0&end=60&step=60"
    assert requests[0].path == f"/prefix/api/v1/query_range?{asked}"


BAD = {
    "stalled": (Canned(stalls=True), "slow", "did not answer within 0.5 s"),
    "large": (Canned(b" " * 2_000), "huge", "more than 1,000 bytes"),
    "large when unpacked": (Canned(gzip.compress(b" " * 99_000), 200, (("Content-Encoding", "gzip"),)), "huge", ""),
    "warnings": (Canned(reply(warnings=["store of tenant-a is down"])), "partial", "store of *** is down"),
    "marked partial": (Canned(reply(isPartial=True)), "partial", "a partial reply"),
    "an echo": (Canned(reply(status="error", error="t0ken\x1b[2J k3y?"), 422), "failed", "HTTP 422: *** [2J ***?"),
    "of Google": (Canned(b'{"error": {"code": 400, "message": "no such k3y"}}', 400), "failed", "400: no such ***"),
    "refused": (Canned(b"who is t0ken?", 401), "failed", "HTTP 401: check the token"),
    "plain text": (Canned(b"no store\x1b for t0ken\xff\n", 500), "failed", "HTTP 500: no store  for ***"),
    "a login page": (Canned(b"<html>\xff"), "failed", "did not answer as Prometheus does"),
    "cut short": (Canned(EMPTY[:-9]), "failed", "did not answer as Prometheus does"),
    "other values": (Canned(reply(data={"result": [{"metric": {}, "values": [1]}]})), "failed", "as Prometheus does"),
    "another shape": (Canned(reply(data={"result": [1, "2"]})), "failed", "did not answer as Prometheus does"),
}


@pytest.mark.parametrize(("canned", "reason", "words"), BAD.values(), ids=BAD)
async def test_a_bad_reply_is_named_without_a_secret(server_at, canned, reason, words) -> None:
    with answering(canned) as (url, _):
        server = server_at(url, most_bytes=1_000, timeout_seconds=0.5 if canned.stalls else 30)
        found, message = await failure_of(server)

    assert (found, words in message, message.startswith(f"Prometheus at {url}/prefix ")) == (reason, True, True)


@pytest.mark.parametrize(
    ("series", "points", "words"), [(200_001, 0, "200,000 series"), (1, 200_000, "1,048,576 bytes in one series")]
)
async def test_a_reply_that_would_be_large_when_decoded_is_refused(server_at, series, points, words) -> None:
    with answering(Canned(reply(data={"result": [{"metric": {}, "values": [[0, "0"]] * points}] * series}))) as (
        url,
        _,
    ):
        reason, message = await failure_of(server_at(url))

    assert (reason, words in message) == ("huge", True)


async def test_a_reading_takes_little_more_memory_than_its_reply() -> None:
    values = [[at, "0"] for at in range(NOW - 60 * 1_000, NOW + 1, 60)]
    body = reply(data={"result": [{"metric": {"UUID": f"GPU-{n}"}, "values": values} for n in range(100)]})
    with answering(Canned(body)) as (url, _):
        tracemalloc.start()
        try:
            await read_use(PrometheusServer(url=url).series, (), NOW, look_back=0)
            peak = tracemalloc.get_traced_memory()[1]
        finally:
            tracemalloc.stop()

    assert peak < 2 * len(body)


@pytest.mark.parametrize("scheme", ["http", "socks5"])
async def test_a_proxy_leads_to_it_and_keeps_its_login(server_at, tmp_path, monkeypatch, scheme) -> None:
    own, tls = Authority(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*own.server("prometheus"))
    with answering(Canned(), tls) as (url, requests), tunnelling(urlsplit(url).port, "me:pr0xy", None) as (port, asked):
        # This machine is otherwise never reached through a proxy.
        monkeypatch.setattr("dra_access.proxies.is_loopback", lambda _: False)
        server = server_at(url, ca_file=str(own.certificate))
        monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://me:pr0xy@127.0.0.1:{port}")
        monkeypatch.setenv("NO_PROXY", "other.invalid")
        await server.series(0, 60, 60)
        assert (await failure_of(server_at(url)))[0] == "unreachable"
        monkeypatch.setenv("HTTPS_PROXY", f"{scheme}://me:t0ken@127.0.0.1:{port}")
        assert f"through the proxy {scheme}://127.0.0.1:{port}" in (await failure_of(server))[1]
        monkeypatch.setenv("NO_PROXY", "127.0.0.1")
        await server.series(0, 60, 60)

    assert asked == ["127.0.0.1"] * 2
    assert [one.headers["Proxy-Authorization"] for one in requests] == [None] * 2


async def test_a_proxy_for_plain_http_gets_the_whole_url_and_its_login(monkeypatch) -> None:
    with answering(Canned()) as (url, requests):
        monkeypatch.setattr("dra_access.proxies.is_loopback", lambda _: False)
        monkeypatch.setenv("HTTP_PROXY", url.replace("//", "//me:pr0xy@"))
        monkeypatch.setenv("NO_PROXY", "other.invalid")
        await PrometheusServer(url=url).series(0, 60, 60)

    assert requests[0].path.startswith(f"{url}/api/v1/query_range?")
    assert requests[0].headers["Proxy-Authorization"] == basic("me", "pr0xy")


async def test_a_redirect_is_not_followed(server_at) -> None:
    with answering(Canned()) as other, answering(Canned(b"", 307, (("Location", other.url),))) as first:
        _, message = await failure_of(server_at(first.url))

    assert (other.requests, "redirects are not followed" in message) == ([], True)


async def test_only_the_given_authority_is_trusted(server_at, tmp_path) -> None:
    own, other, tls = Authority(tmp_path / "a"), Authority(tmp_path / "b"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*own.server("prometheus"))
    (empty := tmp_path / "empty").touch()
    with answering(Canned(), tls) as (url, requests):
        assert await server_at(url, ca_file=str(own.certificate)).series(0, 60, 60) == ()
        for authority in ("", str(other.certificate)):
            assert "certificate is not trusted" in (await failure_of(server_at(url, ca_file=authority)))[1]
        assert (await failure_of(server_at(url, ca_file=str(empty))))[0] == "settings"

    assert len(requests) == 1


async def test_an_unusable_token_is_neither_sent_nor_quoted(server_at, tmp_path) -> None:
    (tmp_path / "token").write_text("t0ken\nX-Other: 1")
    with answering(Canned()) as (url, requests):
        assert (await failure_of(server_at(url)))[0] == "settings"
        assert "No such file" in (await failure_of(server_at(url, token_file=SECRETS[0])))[1]

    assert requests == []


@pytest.mark.parametrize("line", ["t0ken", "A: t0ken\rB: 1", "A B: t0ken", "A: t0ken\u00e9"])
def test_a_malformed_header_is_refused_without_being_quoted(line) -> None:
    with pytest.raises(ValueError, match=r"^expected each header as NAME: VALUE, in printable ASCII$"):
        headers_named(["Good: 1", line])
