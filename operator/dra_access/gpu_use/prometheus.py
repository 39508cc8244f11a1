"""Range queries to Prometheus, Thanos or Mimir. No message holds a token, a password or the value of a header."""

import os
import re
import ssl
from base64 import b64encode
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from http import HTTPStatus
from pathlib import Path

import msgspec
from yarl import URL

from dra_access.errors import NoAccessError
from dra_access.proxies import Proxy, proxy_for
from dra_access.tls import tls_context

WINDOW = "$window"
"""Stands in a query for two steps, so that every sample is seen and one late scrape makes no gap."""
_LABELS = (
    "UUID, GPU_I_ID, pod, namespace, exported_pod, exported_namespace, pod_name, pod_namespace, pod_uid, "
    "GPU_I_PROFILE, dra_pool_name, dra_device_name"
)
# Each measure has the name that dcgm-exporter gave it up to 4.8, and the one since 4.9, with the factor to percent.
_SAMPLED = {"DCGM_FI_DEV_GPU_UTIL": 1, "DCGM_FI_DEV_GPU_UTIL_RATIO": 100}
_PROFILED = {"DCGM_FI_PROF_GR_ENGINE_ACTIVE": 100, "DCGM_FI_PROF_GR_ENGINE_UTIL_RATIO": 100}
_VIDEO = {
    "DCGM_FI_DEV_ENC_UTIL": 1,
    "DCGM_FI_DEV_ENC_UTIL_RATIO": 100,
    "DCGM_FI_DEV_DEC_UTIL": 1,
    "DCGM_FI_DEV_DEC_UTIL_RATIO": 100,
}


def _peaks(metrics: Mapping[str, int], selector: str = "", comparison: str = "") -> list[str]:
    return [f"max_over_time({name}{selector}[{WINDOW}]) * {factor}{comparison}" for name, factor in metrics.items()]


def _highest(*peaks: str) -> str:
    # Without a label that tells the metrics apart, `or` would keep only the first.
    each = " or ".join(f'label_replace({one}, "part", "{at}", "", "")' for at, one in enumerate(peaks))
    return f"max by ({_LABELS}) ({each})"


DEFAULT_QUERY = _highest(
    # Under MIG it is 0 whatever runs.
    *_peaks(_SAMPLED, '{GPU_I_ID=""}'),
    *_peaks(_PROFILED),
    # The video engines can prove use, but not idleness.
    *_peaks(_VIDEO, comparison=" > 0"),
)
PROFILED_QUERY = _highest(*_peaks(_PROFILED))
"""Only the measure that covers all the time between two samples. The other one covers a second at most."""
_HEADER = re.compile(r"([\w!#$%&'*+.^`|~-]+):[ \t]*([ -~]*)", re.ASCII)
_LONGEST_QUOTE = 300
# Decoded, JSON takes over ten times its size, so a reply is decoded in parts. No true one comes near these limits.
_MOST_SERIES, _LONGEST_PART = 200_000, 2**20


class PrometheusError(Exception):
    """Prometheus cannot be asked, or its reply cannot be used. `reason` is one word, fit for a metric's label."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class GpuSeries(msgspec.Struct, frozen=True, gc=False):
    """The labels of one series, and its pairs of a time and a percentage, as Prometheus writes them."""

    metric: dict[str, str]
    values: Sequence[tuple[float, str]] = ()


class _RawSeries(msgspec.Struct, gc=False):
    metric: msgspec.Raw
    values: msgspec.Raw = msgspec.Raw(b"[]")


class _Matrix(msgspec.Struct):
    result: list[_RawSeries] | None = None


class _Reply(msgspec.Struct, rename="camel"):
    status: str = ""
    data: _Matrix | None = None
    error: msgspec.Raw = msgspec.Raw(b"null")
    warnings: msgspec.Raw = msgspec.Raw(b"null")
    is_partial: bool = False


class _GoogleError(msgspec.Struct):
    message: str = ""


_METRIC, _VALUES = msgspec.json.Decoder(dict[str, str]), msgspec.json.Decoder(list[tuple[float, str]])
_ERROR, _WARNINGS = msgspec.json.Decoder(str | _GoogleError | None), msgspec.json.Decoder(list[str] | None)
_UNDECODABLE = (msgspec.DecodeError, UnicodeError, RecursionError)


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

    @property
    def lacks_series(self) -> str:
        """The message for a reply without any GPU, which names what was sought."""
        *some, last = *_SAMPLED, *_PROFILED
        sought = f"of {', '.join(some)} or {last}" if self.query == DEFAULT_QUERY else "for the query that was given"
        return f"{self.name} has no recent series {sought} with the label UUID; check that it scrapes dcgm-exporter"

    async def series(self, first: int, last: int, step: int) -> Iterable[GpuSeries]:
        """Return the query's values at each step from `first` through `last`, to be read once, one by one.

        Raises `PrometheusError`, as may reading them.
        """
        from dra_access.gpu_use.fetching import NoReplyError, fetch  # noqa: PLC0415  settings need no aiohttp

        base, headers, proxy = prometheus_url(self.url), self._headers(), self._proxy()
        query = self.query.replace(WINDOW, f"{2 * step}s")
        # Google's service refuses any other parameter. Thanos needs none, since it warns of a partial reply.
        asked = {"query": query, "start": first, "end": last, "step": step}
        url = (base / "api/v1/query_range").with_query(base.query).update_query({k: str(v) for k, v in asked.items()})
        try:
            status, body = await fetch(
                url, headers, proxy, trust=self._trust(), seconds=self.timeout_seconds, most=self.most_bytes
            )
        except TimeoutError:
            raise PrometheusError("slow", f"{self.name} did not answer within {self.timeout_seconds:g} s") from None
        except NoReplyError as error:
            way = f" through the proxy {proxy.url}" if proxy else ""
            raise PrometheusError("unreachable", f"{self.name} cannot be read{way}: {error}") from None
        if len(body) > self.most_bytes:
            raise self._too_large(f"{self.most_bytes:,} bytes")
        # A proxy's error page may echo the request as it was sent.
        login = b64encode(f"{base.user or ''}:{base.password}".encode("latin-1", "replace")) if base.password else b""
        sent = (login.decode(), *(one.partition("=")[2] for one in base.raw_query_string.split("&")))
        secrets = (*headers.values(), base.password or "", *base.query.values(), *sent)
        secrets += (proxy.password, *proxy.headers.values()) if proxy else ()
        return self._decoded(status, body, [word for one in secrets for word in one.split()])

    def _headers(self) -> dict[str, str]:
        if not self.token_file:
            return dict(self.headers)
        token = _content(self.token_file).strip()
        if not re.fullmatch(rb"[!-~]+", token):
            raise PrometheusError("settings", f"{self.token_file}: expected a token on one line")
        return {**self.headers, "Authorization": f"Bearer {token.decode()}"}

    def _proxy(self) -> Proxy | None:
        try:
            return proxy_for(str(prometheus_url(self.url).origin()), "", os.environ)
        except NoAccessError as error:
            raise PrometheusError("settings", str(error)) from None

    def _trust(self) -> ssl.SSLContext | bool:
        try:
            # An empty file must not mean the system's authorities.
            return tls_context(_content(self.ca_file) or b"\n") if self.ca_file else True
        except NoAccessError:
            raise PrometheusError("settings", f"{self.ca_file}: expected a certificate in PEM") from None

    def _decoded(self, status: int, body: bytearray, secrets: Sequence[str]) -> Iterable[GpuSeries]:
        # A series is an object with one for its labels.
        if body.count(b"{") > 2 * _MOST_SERIES:
            raise self._too_large(f"{_MOST_SERIES:,} series")
        try:
            reply = msgspec.json.decode(body, type=_Reply)
            error, warnings = self._part(_ERROR, reply.error), self._part(_WARNINGS, reply.warnings)
        except _UNDECODABLE:
            reply, error, warnings = _Reply(), None, None
        if status != HTTPStatus.OK or reply.status == "error":
            said = _quoted(error.message if isinstance(error, _GoogleError) else error or "", secrets)
            said = said or _advice(status) or _quoted(_plain_text(body), secrets)
            raise PrometheusError("failed", f"{self.name} answered with HTTP {status}{said and ': '}{said}")
        if reply.status != "success" or reply.data is None:
            raise self._strange_reply()
        if warnings or reply.is_partial:
            said = _quoted("; ".join(warnings or ()), secrets)
            raise PrometheusError("partial", f"{self.name} sent a partial reply{said and ': '}{said}")
        return map(self._one_series, reply.data.result) if reply.data.result else ()

    def _one_series(self, raw: _RawSeries) -> GpuSeries:
        try:
            metric, values = self._part(_METRIC, raw.metric), self._part(_VALUES, raw.values)
        except _UNDECODABLE:
            raise self._strange_reply() from None
        return GpuSeries(metric, values)

    def _part[T](self, decoder: msgspec.json.Decoder[T], raw: msgspec.Raw) -> T:
        if len(raw) > _LONGEST_PART:
            raise self._too_large(f"{_LONGEST_PART:,} bytes in one series or message")
        return decoder.decode(raw)

    def _too_large(self, limit: str) -> PrometheusError:
        return PrometheusError("huge", f"{self.name} sent more than {limit}; narrow the query")

    def _strange_reply(self) -> PrometheusError:
        return PrometheusError("failed", f"{self.name} did not answer as Prometheus does; check the URL")


def _content(path: str) -> bytes:
    try:
        return Path(path).read_bytes()
    except OSError as error:
        # Not the path: it may be a token that was given in its place.
        raise PrometheusError("settings", f"the token or CA file for Prometheus: {error.strerror}") from None


def _advice(status: int) -> str:
    if HTTPStatus.MULTIPLE_CHOICES <= status < HTTPStatus.BAD_REQUEST:
        return "redirects are not followed; give the final URL"
    return {401: "check the token", 403: "check the token's rights", 404: "check the URL's path"}.get(status, "")


def _plain_text(body: bytearray) -> str:
    """Return a reply's text, unless it is markup or JSON, whose beginning tells nothing."""
    text = body[:_LONGEST_PART].decode(errors="replace").strip()
    return "" if text.startswith(("<", "{")) else text


def _quoted(text: str, secrets: Sequence[str]) -> str:
    """Return a server's words on one short line, without what it may have echoed of the request."""
    for one in sorted(secrets, key=len, reverse=True):
        text = text.replace(one, "***")
    return "".join(one if one.isprintable() else " " for one in text[:_LONGEST_QUOTE])
