"""Range queries to Prometheus, Thanos or Mimir. No message holds a token, a password or the value of a header."""

import os
import re
import ssl
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from pathlib import Path

import aiohttp
import msgspec
from yarl import URL

from dra_access.errors import NoAccessError
from dra_access.tls import tls_context

WINDOW = "$window"
"""Stands in a query for two steps, so that every sample is seen and one late scrape makes no gap."""
_LABELS = (
    "UUID, GPU_I_ID, pod, namespace, exported_pod, exported_namespace, pod_name, pod_namespace, pod_uid, "
    "GPU_I_PROFILE, dra_pool_name, dra_device_name"
)
_PERCENTS = (
    # Under MIG it is 0 whatever runs.
    'max_over_time(DCGM_FI_DEV_GPU_UTIL{GPU_I_ID=""}[$window])',
    "max_over_time(DCGM_FI_PROF_GR_ENGINE_ACTIVE[$window]) * 100",
    # The video engines can prove use, but not idleness.
    "max_over_time(DCGM_FI_DEV_ENC_UTIL[$window]) > 0",
    "max_over_time(DCGM_FI_DEV_DEC_UTIL[$window]) > 0",
)
# Without a label that tells the metrics apart, `or` would keep only the first.
_EACH = " or ".join(f'label_replace({one}, "part", "{at}", "", "")' for at, one in enumerate(_PERCENTS))
DEFAULT_QUERY = f"max by ({_LABELS}) ({_EACH})"
_HEADER = re.compile(r"([\w!#$%&'*+.^`|~-]+):[ \t]*([ -~]*)", re.ASCII)
_LONGEST_QUOTE = 300


class PrometheusError(Exception):
    """Prometheus cannot be asked, or its reply cannot be used. `reason` is one word, fit for a metric's label."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class GpuSeries(msgspec.Struct, frozen=True, gc=False):
    """The labels of one series, and its pairs of a time and a percentage, as Prometheus writes them."""

    metric: dict[str, str]
    values: Sequence[tuple[float, str]] = ()


class _Matrix(msgspec.Struct):
    result: list[GpuSeries] | None = None


class _Reply(msgspec.Struct, rename="camel"):
    status: str
    data: _Matrix | None = None
    error: str = ""
    warnings: list[str] | None = None
    is_partial: bool = False


def headers_named(lines: Iterable[str]) -> dict[str, str]:
    """Return the headers of lines such as `X-Scope-OrgID: team`. Raises `ValueError`, which quotes none."""
    found = [_HEADER.fullmatch(one.strip()) for one in lines if one.strip()]
    if not all(found):
        raise ValueError("expected each header as NAME: VALUE, in printable ASCII")
    return {one[1]: one[2] for one in found if one}


def prometheus_url(text: str) -> URL:
    """Return the URL below which `/api/v1` lies. Raises `ValueError`, which does not quote it."""
    try:
        url = URL(text)
    except ValueError:
        url = URL()
    if url.scheme not in {"http", "https"} or not url.host:
        raise ValueError("expected a URL such as http://prometheus.monitoring:9090")
    return url


@dataclass(frozen=True, kw_only=True)
class PrometheusServer:
    """Where and how to ask. The files are read for each request, so they may be rotated."""

    url: str = field(repr=False)
    token_file: str = field(default="", repr=False)
    ca_file: str = ""
    headers: Mapping[str, str] = field(default_factory=dict, repr=False)
    query: str = DEFAULT_QUERY
    timeout_seconds: float = 30
    most_bytes: int = 64 * 2**20

    @property
    def name(self) -> str:
        """What messages call it: the URL without user, password and parameters."""
        url = prometheus_url(self.url)
        return f"Prometheus at {url.origin()}{url.raw_path.rstrip('/')}"

    async def series(self, first: int, last: int, step: int) -> Sequence[GpuSeries]:
        """Return the query's values at each step from `first` through `last`. Raises `PrometheusError`."""
        base, headers = prometheus_url(self.url), self._headers()
        query = self.query.replace(WINDOW, f"{2 * step}s")
        asked = {"query": query, "start": first, "end": last, "step": step, "partial_response": "false"}
        url = (base / "api/v1/query_range").with_query(base.query).update_query({k: str(v) for k, v in asked.items()})
        try:
            status, body = await self._get(url, headers)
        except TimeoutError:
            raise PrometheusError("slow", f"{self.name} did not answer within {self.timeout_seconds:g} s") from None
        except (aiohttp.ClientError, OSError, ValueError) as error:
            # Their own texts may quote the URL or the reply.
            raise PrometheusError("unreachable", f"{self.name} cannot be read: {_cause(error)}") from None
        # A proxy's error page may echo the request as it was sent.
        login = b64encode(f"{base.user or ''}:{base.password}".encode("latin-1", "replace")) if base.password else b""
        sent = (login.decode(), *(one.partition("=")[2] for one in base.raw_query_string.split("&")))
        secrets = (*headers.values(), base.password or "", *base.query.values(), *sent)
        return self._decoded(status, body, [word for one in secrets for word in one.split()])

    def _headers(self) -> dict[str, str]:
        if not self.token_file:
            return dict(self.headers)
        token = _content(self.token_file).strip()
        if not re.fullmatch(rb"[!-~]+", token):
            raise PrometheusError("settings", f"{self.token_file}: expected a token on one line")
        return {**self.headers, "Authorization": f"Bearer {token.decode()}"}

    def _trust(self) -> ssl.SSLContext | bool:
        try:
            # An empty file must not mean the system's authorities.
            return tls_context(_content(self.ca_file) or b"\n") if self.ca_file else True
        except NoAccessError:
            raise PrometheusError("settings", f"{self.ca_file}: expected a certificate in PEM") from None

    async def _get(self, url: URL, headers: Mapping[str, str]) -> tuple[int, bytearray]:
        if any(name.lower() == "authorization" for name in headers):
            url = url.with_user(None)
        body, trust = bytearray(), self._trust()
        async with (
            aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=self.timeout_seconds)) as session,
            session.get(url, headers=headers, ssl=trust, allow_redirects=False) as response,
        ):
            async for chunk in response.content.iter_chunked(2**16):
                body += chunk
                if len(body) > self.most_bytes:
                    problem = f"{self.name} sent more than {self.most_bytes:,} bytes; narrow the query"
                    raise PrometheusError("huge", problem)
            return response.status, body

    def _decoded(self, status: int, body: bytearray, secrets: Sequence[str]) -> Sequence[GpuSeries]:
        try:
            reply = msgspec.json.decode(body, type=_Reply)
        except (msgspec.DecodeError, UnicodeError, RecursionError):
            reply = _Reply("")
        if status != HTTPStatus.OK or reply.status == "error":
            said = _quoted(reply.error, secrets) or _advice(status) or _quoted(_plain_text(body), secrets)
            raise PrometheusError("failed", f"{self.name} answered with HTTP {status}{said and ': '}{said}")
        if reply.status != "success" or reply.data is None:
            raise PrometheusError("failed", f"{self.name} did not answer as Prometheus does; check the URL")
        if reply.warnings or reply.is_partial:
            said = _quoted("; ".join(reply.warnings or ()), secrets)
            raise PrometheusError("partial", f"{self.name} sent a partial reply{said and ': '}{said}")
        return reply.data.result or ()


def _content(path: str) -> bytes:
    try:
        return Path(path).read_bytes()
    except OSError as error:
        # Not the path: it may be a token that was given in its place.
        raise PrometheusError("settings", f"the token or CA file for Prometheus: {error.strerror}") from None


def _cause(error: Exception) -> str:
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        return f"its certificate is not trusted ({getattr(error.certificate_error, 'verify_message', '')})"
    if isinstance(error, aiohttp.ClientSSLError):
        return "the TLS handshake failed"
    if isinstance(error, OSError) and error.errno:
        return os.strerror(error.errno) if error.errno > 0 else "its name is not known"
    return f"the reply broke off or is no HTTP ({type(error).__name__})"


def _advice(status: int) -> str:
    if HTTPStatus.MULTIPLE_CHOICES <= status < HTTPStatus.BAD_REQUEST:
        return "redirects are not followed; give the final URL"
    return {401: "check the token", 403: "check the token's rights", 404: "check the URL's path"}.get(status, "")


def _plain_text(body: bytearray) -> str:
    """Return a reply's text, unless it is markup or JSON, whose beginning tells nothing."""
    text = body.decode(errors="replace").strip()
    return "" if text.startswith(("<", "{")) else text


def _quoted(text: str, secrets: Sequence[str]) -> str:
    """Return a server's words on one short line, without what it may have echoed of the request."""
    for one in sorted(secrets, key=len, reverse=True):
        text = text.replace(one, "***")
    return "".join(one if one.isprintable() else " " for one in text[:_LONGEST_QUOTE])
