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
NO_LOGIN, PASSWORD = b"\x00", b"\x02"
ADDRESS_BYTES = {1: 4, 4: 16}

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
    """Return a socket that reaches the host, whose name the proxy resolves (RFC 1928 and 1929). Raises `OSError`."""
    address = _address(host)
    target = b"\x03" + _counted(host) if address is None else bytes([1 if address.version == 4 else 4]) + address.packed  # noqa: PLR2004
    tunnel = socket.create_connection((proxy.host, proxy.port), seconds)
    try:
        _log_in(tunnel, proxy)
        tunnel.sendall(b"\x05\x01\x00" + target + port.to_bytes(2))
        _, failure, _, kind = _received(tunnel, 4)
        _expect(not failure, f"the proxy {proxy.url} did not reach {host}: SOCKS reply {failure}")
        _received(tunnel, (ADDRESS_BYTES.get(kind) or _received(tunnel, 1)[0]) + 2)
    except BaseException:
        tunnel.close()
        raise
    return tunnel


def _log_in(tunnel: socket.socket, proxy: Proxy) -> None:
    tunnel.sendall(b"\x05\x02" + NO_LOGIN + PASSWORD if proxy.user else b"\x05\x01" + NO_LOGIN)
    method = _received(tunnel, 2)[1:]
    if method == PASSWORD:
        tunnel.sendall(b"\x01" + _counted(proxy.user) + _counted(proxy.password))
        method = _received(tunnel, 2)[1:]
    _expect(method == NO_LOGIN, f"the proxy {proxy.url} refused the login")


def _counted(text: str) -> bytes:
    content = text.encode()
    _expect(len(content) < 2**8, "a name or password is too long for SOCKS")
    return bytes([len(content)]) + content


def _received(tunnel: socket.socket, count: int) -> bytes:
    content = b""
    while len(content) < count:
        more = tunnel.recv(count - len(content))
        _expect(bool(more), "the proxy closed the connection")
        content += more
    return content


def _expect(holds: bool, otherwise: str) -> None:  # noqa: FBT001
    if not holds:
        raise ConnectionError(otherwise)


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
