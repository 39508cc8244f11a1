"""The TLS settings of a connection."""

import os
import ssl
import tempfile
from typing import IO

from dra_access.errors import NoAccessError

DESCRIPTORS = "/proc/self/fd"


def tls_context(authority: bytes, certificate: bytes = b"", key: bytes = b"", *, verify: bool = True) -> ssl.SSLContext:
    """Return a context that trusts the authority, or else the system's. Raises `NoAccessError`."""
    # Not `create_default_context`: from Python 3.13 on it refuses authorities without key usage, which Go accepts.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # To Go every given certificate is a root, an intermediate one too.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if not verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    elif not authority:
        context.load_default_certs()
    else:
        try:
            context.load_verify_locations(cadata=authority.decode("ascii", errors="ignore"))
        except ssl.SSLError, ValueError:
            raise NoAccessError("the certificate-authority holds no certificate in PEM") from None
    if certificate:
        _present(context, certificate, key)
    return context


def private_file() -> IO[bytes]:
    """Return a file that only this user can read; in memory where that exists, since a pod may have no disk."""
    if hasattr(os, "memfd_create") and os.path.isdir(DESCRIPTORS):  # noqa: PTH112
        return os.fdopen(os.memfd_create("private"), "w+b")
    return tempfile.NamedTemporaryFile()


def _present(context: ssl.SSLContext, certificate: bytes, key: bytes) -> None:
    if not key:
        raise NoAccessError("the client certificate has no client-key")
    # `ssl` takes keys from files only.
    with private_file() as file:
        file.write(certificate + b"\n" + key)
        file.flush()
        path = f"{DESCRIPTORS}/{file.name}" if isinstance(file.name, int) else file.name
        try:
            # Without a password OpenSSL would ask for one on the terminal.
            context.load_cert_chain(path, password="")
        except ssl.SSLError as error:
            reason = error.reason or "expected both in PEM, without a password"
            raise NoAccessError(f"the client certificate and its key cannot be used: {reason}") from None
