"""The way of `requests`, and so of pykube-ng, to a server: with exactly these TLS settings and this proxy."""

import socket
import ssl
from collections.abc import Iterable
from typing import Any

import requests
import urllib3
from requests.adapters import HTTPAdapter

from dra_access.proxies import Proxy, socks_tunnel


class RouteAdapter(HTTPAdapter):
    """A transport adapter that uses `tls` and `headers`, both of which may be changed between requests."""

    def __init__(self, tls: ssl.SSLContext, proxy: Proxy | None, server_name: str = "") -> None:
        super().__init__()
        self.tls = tls
        self.headers: Iterable[tuple[str, str]] = ()
        self._proxy = proxy
        self._server_name = server_name
        if proxy is not None and not proxy.is_socks:
            self.poolmanager = urllib3.ProxyManager(proxy.url, proxy_headers=proxy.headers, proxy_ssl_context=tls)

    def get_connection_with_tls_context(self, request: requests.PreparedRequest, *_: Any, **__: Any) -> Any:  # noqa: ANN401
        """Return the pool of connections; another certificate has another pool."""
        if self.tls.verify_mode == ssl.CERT_NONE:
            # The kubeconfig asks for it, and kubectl does not warn either.
            urllib3.disable_warnings(urllib3.exceptions.InsecureRequestWarning)
        settings = {
            "ssl_context": self.tls,
            "cert_reqs": self.tls.verify_mode,
            "server_hostname": self._server_name or None,
            "maxsize": 64,
        }
        pool: Any = self.poolmanager.connection_from_url(str(request.url), settings)
        if self._proxy is not None and self._proxy.is_socks and "ConnectionCls" not in vars(pool):
            pool.ConnectionCls = _through(self._proxy, pool.ConnectionCls)
        return pool

    def cert_verify(self, *_: Any, **__: Any) -> None:  # noqa: ANN401
        """Leave the trust as it is: `requests` would add its public authorities."""

    def request_url(self, request: requests.PreparedRequest, *_: Any, **__: Any) -> str:  # noqa: ANN401
        """Return the whole URL for a proxy that gets plain HTTP, else the path."""
        is_forwarded = self._proxy is not None and not self._proxy.is_socks and str(request.url).startswith("http:")
        return str(request.url) if is_forwarded else request.path_url

    def add_headers(self, request: requests.PreparedRequest, **_: Any) -> None:  # noqa: ANN401
        """Add ours, of which a name can repeat, as `Impersonate-Group` does."""
        own = list(self.headers)
        names = {name for name, _ in own}
        headers = urllib3.HTTPHeaderDict(
            {name: str(value) for name, value in request.headers.items() if name not in names}
        )
        for name, value in own:
            # `http.client` writes Latin-1, and the server reads UTF-8.
            headers.add(name, value.encode().decode("latin-1"))
        request.headers = headers  # type: ignore[assignment]


def _through(proxy: Proxy, plain: Any) -> type:  # noqa: ANN401  one of urllib3's classes of connections
    class Tunnelled(plain):  # type: ignore[misc]
        def _new_conn(self) -> socket.socket:
            return socks_tunnel(proxy, self.host, self.port, self.timeout)

    return Tunnelled
