"""Who may see a shared view: a user with a token that the API server accepts, or one whom a proxy on loopback names."""

import argparse
import ipaddress
from collections.abc import Callable, Mapping
from http import HTTPStatus
from urllib.parse import urlsplit

from multidict import MultiMapping

from dra_cli.ui.flags import BY_HEADERS
from dra_cli.ui.request_guard import RequestGuard
from dra_cli.ui.sharing.access_reviews import AccessReviews, ClusterUser
from dra_cli.ui.sharing.read_rights import NotAdmittedError, ReviewScope, Visitor

RESERVED = "system:"
"""Kubernetes' own users and groups. Whoever could name a group at the login provider could be in `system:masters`."""
AUTHENTICATED = "system:authenticated"
ACCESS_TOKEN = "X-Forwarded-Access-Token"  # noqa: S105  the name of a header
DEFAULT_PORTS = {"http": ":80", "https": ":443"}


class SharedGuard(RequestGuard):
    """The guard of `dra ui --login`. Its `root` is the path of `--public-url`, and no secret."""

    is_shared = True

    def __init__(self, arguments: argparse.Namespace, reviews: AccessReviews, scope: Callable[[], ReviewScope]) -> None:
        super().__init__()
        url = urlsplit(arguments.public_url)
        self.root = f"{url.path.rstrip('/')}/"
        self._names.add(url.hostname or "")
        self._origin = f"{url.scheme}://{url.netloc.lower().removesuffix(DEFAULT_PORTS[url.scheme])}"
        self._arguments, self._reviews, self._scope = arguments, reviews, scope

    def refusal(self, path: str, headers: Mapping[str, str]) -> str:
        """Return why a request gets no answer, whoever sends it, or nothing."""
        # The browser adds the proxy's cookie to the forms and WebSockets of other sites, too.
        if headers.get("Origin", self._origin).lower() != self._origin:
            return f"dra ui answers only the pages of {self._origin}."
        # A site whose name leads to 127.0.0.1 could set any header.
        is_misnamed = self._arguments.login == BY_HEADERS and not self._is_own(headers.get("Host", "").lower())
        if is_misnamed or not f"{path}/".startswith(self.root):
            return f"dra ui does not answer at this address. Open {self._origin}{self.root}"
        return ""

    async def visitor(self, headers: MultiMapping[str], peer: str | None) -> Visitor:
        """Return who asks, and with what rights. Raises `NotAdmittedError`."""
        if self._arguments.login == BY_HEADERS:
            user = self._named_by_proxy(headers, peer)
        else:
            user = await self._reviews.identity_of(_token(headers))
        return Visitor(user.name, await self._reviews.rights_of(user, self._scope()))

    def _named_by_proxy(self, headers: MultiMapping[str], peer: str | None) -> ClusterUser:
        given = self._arguments
        if not (peer and ipaddress.ip_address(peer).is_loopback):
            raise NotAdmittedError(HTTPStatus.FORBIDDEN, "Only a login proxy on 127.0.0.1 may name a user.")
        # Of two, one is not the proxy's.
        names = headers.getall(given.user_header, ())
        if len(names) != 1 or not names[0]:
            raise _no_identity(f"one header {given.user_header}")
        if (name := given.user_prefix + names[0]).startswith(RESERVED):
            raise NotAdmittedError(HTTPStatus.FORBIDDEN, f"A login proxy may not name a user {RESERVED}…")
        listed = (one.strip() for line in headers.getall(given.groups_header, ()) for one in line.split(","))
        groups = {given.group_prefix + one for one in listed if one}
        return ClusterUser(name, (*sorted(one for one in groups if not one.startswith(RESERVED)), AUTHENTICATED))


def _token(headers: Mapping[str, str]) -> str:
    scheme, _, bearer = headers.get("Authorization", "").partition(" ")
    if token := (bearer if scheme.lower() == "bearer" else headers.get(ACCESS_TOKEN, "")).strip():
        return token
    raise _no_identity(f"a bearer token, in Authorization or {ACCESS_TOKEN}")


def _no_identity(missing: str) -> NotAdmittedError:
    text = (
        f"You are not logged in, so the view shows nothing. Open it through the login proxy, which must send {missing}."
    )
    return NotAdmittedError(HTTPStatus.UNAUTHORIZED, text)
