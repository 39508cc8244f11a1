"""What is sent to Prometheus, and what becomes of replies that cannot be used."""

import gzip
import json
import ssl
import traceback

import pytest

from dra_access.gpu_use.prometheus import PrometheusError, PrometheusServer, headers_named
from dra_controlplane.certificates import Authority
from dra_prometheus.canned import EMPTY, Canned, answering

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
        await server.series(0, 60, 60)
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
    asked = "key=k3y&query=own%5B120s%5D&start=0&end=60&step=60&partial_response=false"
    assert requests[0].path == f"/prefix/api/v1/query_range?{asked}"


BAD = {
    "stalled": (Canned(stalls=True), "slow", "did not answer within 0.5 s"),
    "large": (Canned(b" " * 2_000), "huge", "more than 1,000 bytes"),
    "large when unpacked": (Canned(gzip.compress(b" " * 99_000), 200, (("Content-Encoding", "gzip"),)), "huge", ""),
    "warnings": (Canned(reply(warnings=["store of tenant-a is down"])), "partial", "store of *** is down"),
    "marked partial": (Canned(reply(isPartial=True)), "partial", "a partial reply"),
    "an echo": (Canned(reply(status="error", error="t0ken\x1b[2J k3y?"), 422), "failed", "HTTP 422: *** [2J ***?"),
    "refused": (Canned(b"who is t0ken?", 401), "failed", "HTTP 401: check the token"),
    "plain text": (Canned(b"no store\x1b for t0ken\xff\n", 500), "failed", "HTTP 500: no store  for ***"),
    "a login page": (Canned(b"<html>\xff"), "failed", "did not answer as Prometheus does"),
    "cut short": (Canned(EMPTY[:-9]), "failed", "did not answer as Prometheus does"),
    "another shape": (Canned(reply(data={"result": [1, "2"]})), "failed", "did not answer as Prometheus does"),
}


@pytest.mark.parametrize(("canned", "reason", "words"), BAD.values(), ids=BAD)
async def test_a_bad_reply_is_named_without_a_secret(server_at, canned, reason, words) -> None:
    with answering(canned) as (url, _):
        server = server_at(url, most_bytes=1_000, timeout_seconds=0.5 if canned.stalls else 30)
        found, message = await failure_of(server)

    assert (found, words in message, message.startswith(f"Prometheus at {url}/prefix ")) == (reason, True, True)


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
