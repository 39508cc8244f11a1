"""Who may see the view: whoever has the token, by a name of this machine, and from no other site's page."""

import ipaddress
import re
import secrets
from collections.abc import Mapping

from multidict import MultiMapping

from dra_cli.ui.sharing.read_rights import Visitor

LOOPBACK = "127.0.0.1"
SAFETY_HEADERS = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
    # The token goes to no other site. With no-referrer, browsers would send our own forms with the origin null.
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
    "X-Frame-Options": "DENY",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
}
_HOST = re.compile(r"(?:\[(?P<six>[0-9a-f:.]+)\]|(?P<name>[0-9a-z_.-]+))(?::[0-9]{1,5})?")


class RequestGuard:
    """The check of host, origin and token. The token is the first step of a path: cookies go to all ports."""

    is_shared = False

    def __init__(self, exposed_as: str | None = None) -> None:
        """With `exposed_as`, that name and every IP address may stand in `Host`; none of them can be rebound."""
        self.root = f"/{secrets.token_hex(16)}/"
        self._names = {LOOPBACK, "localhost", "::1", (exposed_as or LOOPBACK).lower()}
        self._is_exposed = exposed_as is not None

    def refusal(self, path: str, headers: Mapping[str, str]) -> str:
        """Return why a request gets no answer, or nothing."""
        host = headers.get("Host", "").lower()
        if not self._is_own(host):
            return "dra ui does not answer to this host name. Open the address that it has printed."
        if headers.get("Origin", f"http://{host}").lower() != f"http://{host}":
            return "dra ui does not answer the pages of other sites."
        given = f"{path}/"[: len(self.root)]
        if not secrets.compare_digest(given.encode(errors="replace"), self.root.encode()):
            return "The token is missing or wrong. Open the address that dra ui has printed; each start has a new one."
        return ""

    async def visitor(self, headers: MultiMapping[str], peer: str | None) -> Visitor | None:  # noqa: ARG002  a shared view's guard reads them
        """Return who asks; None, since the token stands for the user who started the view."""
        return None

    def _is_own(self, host: str) -> bool:
        # Any port will do, so that a tunnel may have another one.
        if (found := _HOST.fullmatch(host)) is None:
            return False
        name = found["six"] or found["name"]
        return name in self._names or (self._is_exposed and _is_address(name))


def _is_address(name: str) -> bool:
    try:
        ipaddress.ip_address(name)
    except ValueError:
        return False
    return True
