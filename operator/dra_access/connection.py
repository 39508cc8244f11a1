"""One API server, the way to it, and credentials that are renewed when they are due."""

import os
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from urllib.parse import quote, urlsplit

from dra_access.entries import AuthProvider, ClusterEntry, Context, Plugin, UserEntry, content_of
from dra_access.errors import NoAccessError
from dra_access.exec_plugins import Issued, run_plugin
from dra_access.kubeconfig import UNUSABLE, find_context, read_again
from dra_access.oidc_tokens import provided
from dra_access.proxies import basic, is_loopback, proxy_for
from dra_access.tls import tls_context

REREAD_SECONDS = 60.0
"""As often as client-go reads a token's file."""
RETRY_SECONDS = 2.0
"""For so long a failed login is the answer to every request, or each would run the plugin."""


@dataclass(frozen=True, slots=True)
class Credentials:
    """What a request carries. `tls` stays the same object until a certificate changes."""

    headers: tuple[tuple[str, str], ...] = field(repr=False)
    tls: ssl.SSLContext
    expires: float = field(compare=False)


def connect(
    kubeconfig: str | None = None, context: str | None = None, namespace: str | None = None, *, prefer_pod: bool = False
) -> Connection:
    """Return the connection that kubectl would use with these flags; nothing is sent or run yet.

    With `prefer_pod` a pod's service account comes before ~/.kube/config. Raises `NoAccessError`.
    """
    found = find_context(kubeconfig, context, prefer_pod=prefer_pod)
    return Connection(found, partial(read_again, found), namespace=namespace)


class Connection:
    """The access to one API server, which stays the same if the kubeconfig changes. It is thread-safe."""

    def __init__(
        self,
        context: Context,
        read: Callable[[], Context],
        *,
        namespace: str | None = None,
        clock: Callable[[], float] = time.time,
    ) -> None:
        """Raises `NoAccessError`."""
        self.server = _server(context)
        self.origin = self.server.removesuffix(urlsplit(self.server).path)
        self.server_name = context.cluster.tls_server_name
        self.proxy = proxy_for(self.server, context.cluster.proxy_url, os.environ)
        self.context = context.name
        self.namespace = namespace or context.namespace or "default"
        self.source = context.source
        self._context = context
        self._read = read
        self._clock = clock
        self._lock = threading.Lock()
        self._closed = threading.Event()
        self._current: Credentials | None = None
        self._due = 0.0
        self._failure = ""
        self._issued: tuple[Plugin | AuthProvider, Issued] | None = None
        self._material: tuple[object, ...] = ()

    def at_hand(self) -> Credentials | None:
        """Return the credentials if that takes no reading and no plugin."""
        current = self._current
        return current if current is not None and self._clock() < min(self._due, current.expires) else None

    def credentials(self) -> Credentials:
        """Return the credentials, renewed first if they are due. Raises `NoAccessError`."""
        with self._lock:
            if (current := self.at_hand()) is not None:
                return current
            if self._failure and self._clock() < self._due:
                raise NoAccessError(self._failure)
            try:
                return self._renew()
            except NoAccessError:
                # A file may be caught while it is replaced.
                if (current := self.at_hand()) is not None:
                    return current
                raise

    def reread(self) -> Credentials:
        """Read the files now; a plugin runs only if its last answer has expired or was refused.

        Raises `NoAccessError`, and the former credentials stay.
        """
        with self._lock:
            return self._renew()

    def refused(self, used: Credentials) -> None:
        """Note that the server answered 401; however many requests carried these, they are renewed once."""
        if used is self._current:
            self._current, self._issued, self._due = replace(used, expires=0.0), None, 0.0

    def close(self) -> None:
        """Kill a plugin that is running and log in no more: a process cannot end while one of its threads waits."""
        self._closed.set()

    def _renew(self) -> Credentials:
        try:
            self._current = self._made(self._latest() if self._due or self._current else self._context)
        except NoAccessError as error:
            self._failure, self._due = str(error), self._clock() + RETRY_SECONDS
            raise
        self._failure, self._due = "", self._clock() + REREAD_SECONDS
        return self._current

    def _latest(self) -> Context:
        """Return the context as it is now; as it was if it is gone, or its credentials are for another server."""
        with suppress(NoAccessError):
            found = self._read()
            if _server(found) == self.server:
                self._context = found
        return self._context

    def _made(self, context: Context) -> Credentials:
        parts = urlsplit(self.server)
        # kubectl sends no secret over plain HTTP; to this machine it does no harm.
        user = context.user if parts.scheme == "https" or is_loopback(parts.hostname or "") else UserEntry()
        token = content_of("tokenFile", user.token_file).decode(errors="replace").strip() or user.token.strip()
        if user.token_file and not token:
            raise NoAccessError(f"tokenFile {user.token_file} is empty")
        certificate = content_of("client-certificate", user.client_certificate, user.client_certificate_data)
        key = content_of("client-key", user.client_key, user.client_key_data) if certificate else b""
        is_given = token or user.username or (certificate and user.auth_provider is None)
        issued = Issued() if is_given else self._issue(context, user.auth_provider or user.plugin)
        if issued.client_certificate_data and issued.client_key_data:
            certificate, key = issued.client_certificate_data.encode(), issued.client_key_data.encode()
        headers = (*_login(token or issued.token, user), *_impersonation(context.user))
        for name, value in headers:
            if not value.isprintable():
                raise NoAccessError(f"{UNUSABLE}: the value for {name} holds a line break or a control character")
        return Credentials(headers, self._tls(context.cluster, certificate, key), issued.expires)

    def _issue(self, context: Context, issuer: Plugin | AuthProvider | None) -> Issued:
        if issuer is None:
            return Issued()
        last = self._issued
        if last is not None and last[0] == issuer and self._clock() < last[1].expires:
            return last[1]
        if self._closed.is_set():
            raise NoAccessError("the connection is closed")
        if isinstance(issuer, Plugin):
            issued = run_plugin(issuer, context.cluster, self._closed)
        else:
            issued = provided(issuer, context.save, self._clock())
        self._issued = issuer, issued
        return issued

    def _tls(self, cluster: ClusterEntry, certificate: bytes, key: bytes) -> ssl.SSLContext:
        authority = content_of(
            "certificate-authority", cluster.certificate_authority, cluster.certificate_authority_data
        )
        material = (authority, certificate, key, cluster.insecure_skip_tls_verify)
        if self._current is not None and material == self._material:
            return self._current.tls
        tls = tls_context(authority, certificate, key, verify=not cluster.insecure_skip_tls_verify)
        self._material = material
        return tls


def _server(context: Context) -> str:
    cluster, user = context.cluster, context.user
    server = cluster.server
    if "://" not in server:
        signs = (cluster.certificate_authority, cluster.certificate_authority_data, cluster.insecure_skip_tls_verify)
        has_tls = any((*signs, user.client_certificate, user.client_certificate_data))
        server = f"{'https' if has_tls else 'http'}://{server}"
    with suppress(ValueError):
        parts = urlsplit(server)
        if parts.scheme in {"http", "https"} and parts.hostname and parts.port != 0:
            return f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{parts.path.rstrip('/')}"
    raise NoAccessError(f"{UNUSABLE}: the cluster of the context {context.name} has no URL as its server")


def _login(token: str | None, user: UserEntry) -> Iterator[tuple[str, str]]:
    if token:
        yield "Authorization", f"Bearer {token.strip()}"
    elif user.username:
        yield "Authorization", basic(user.username, user.password)


def _impersonation(user: UserEntry) -> Iterator[tuple[str, str]]:
    if not user.as_user:
        if user.as_uid or user.as_groups or user.as_user_extra:
            raise NoAccessError(f"{UNUSABLE}: as-uid, as-groups and as-user-extra need a user in `as`")
        return
    yield "Impersonate-User", user.as_user
    if user.as_uid:
        yield "Impersonate-Uid", user.as_uid
    yield from (("Impersonate-Group", group) for group in user.as_groups)
    for key, values in user.as_user_extra.items():
        yield from ((f"Impersonate-Extra-{quote(key, safe='')}", value) for value in values)
