"""Which proxy a server is reached through, by Go's rules, and the way through one that speaks SOCKS5."""

import base64
import ipaddress
import socket
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from urllib.parse import unquote, urlsplit

from dra_access.errors import NoAccessError

PORTS = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}

Address = ipaddress.IPv4Address | ipaddress.IPv6Address


@dataclass(frozen=True, slots=True)
class Proxy:
    """A proxy. Its `url` has no password, so that errors can name it."""

    scheme: str
    host: str
    port: int
    user: str = field(default="", repr=False)
    password: str = field(default="", repr=False)

    @property
    def url(self) -> str:
        """Scheme, host and port."""
        return f"{self.scheme}://{f'[{self.host}]' if ':' in self.host else self.host}:{self.port}"

    @property
    def is_socks(self) -> bool:
        """Whether it is passed by `socks_tunnel`, and not by the HTTP client itself."""
        return self.scheme.startswith("socks")

    @property
    def headers(self) -> dict[str, str]:
        """What logs in at an HTTP proxy."""
        return {"Proxy-Authorization": basic(self.user, self.password)} if self.user else {}


def basic(user: str, password: str) -> str:
    """Return the header value of basic authentication."""
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def proxy_for(server: str, configured: str, environment: Mapping[str, str]) -> Proxy | None:
    """Return the kubeconfig's proxy, or else that of the environment. Raises `NoAccessError`."""
    if configured:
        return _parsed(configured, "proxy-url")

    def variable(name: str) -> str:
        return environment.get(name) or environment.get(name.lower(), "")

    parts = urlsplit(server)
    name, host, port = f"{parts.scheme.upper()}_PROXY", parts.hostname or "", parts.port or PORTS[parts.scheme]
    url = variable(name)
    exempt = (entry.strip().lower() for entry in variable("NO_PROXY").split(","))
    if not url or is_loopback(host) or any(_exempts(entry, host, port) for entry in exempt if entry):
        return None
    return _parsed(url if "://" in url else f"http://{url}", name)


def is_loopback(host: str) -> bool:
    """Return whether the host is this machine."""
    address = _address(host)
    return host == "localhost" if address is None else address.is_loopback


def socks_tunnel(proxy: Proxy, host: str, port: int, seconds: float | None) -> socket.socket:
    """Return a socket that reaches the host, whose name the proxy resolves. Raises `OSError`."""
    from python_socks import ProxyConnectionError, ProxyError, ProxyType, sync  # noqa: PLC0415  few commands need it

    socks = sync.Proxy(ProxyType.SOCKS5, proxy.host, proxy.port, proxy.user, proxy.password, rdns=True)
    try:
        return socks.connect(host, port, seconds)
    except (ProxyError, ProxyConnectionError) as error:
        reason = str(error.__cause__ or error)
    except ValueError:
        # This error holds the password, so it must not become the context of ours.
        reason = "a name or password is too long for SOCKS, or is not ASCII"
    raise ConnectionError(f"the proxy {proxy.url} did not lead to {host}: {reason}")


def _parsed(url: str, origin: str) -> Proxy:
    with suppress(ValueError):
        parts = urlsplit(url)
        # A slash in a password makes the rest a path, and the user's name the host.
        if parts.hostname and parts.scheme in PORTS and "@" not in parts.path + parts.query + parts.fragment:
            login = unquote(parts.username or ""), unquote(parts.password or "")
            return Proxy(parts.scheme, parts.hostname, parts.port or PORTS[parts.scheme], *login)
    raise NoAccessError(f"{origin} is not the URL of an http, https or socks5 proxy")


def _exempts(entry: str, host: str, port: int) -> bool:
    """Return whether one entry of NO_PROXY names the server: by network, address or domain, with or without a port."""
    address = _address(host)
    try:
        network = ipaddress.ip_network(entry, strict=False)
    except ValueError:
        name, _, wanted = entry.rpartition(":") if ":" in entry else (entry, "", "")
    else:
        return address is not None and address in network
    if entry == "*":
        return True
    if wanted not in {"", str(port)}:
        return False
    if address is not None:
        return address == _address(name.strip("[]"))
    name = name.removeprefix("*") if name.startswith("*.") else name
    return host.endswith(name) if name.startswith(".") else host == name or host.endswith(f".{name}")


def _address(host: str) -> Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None
