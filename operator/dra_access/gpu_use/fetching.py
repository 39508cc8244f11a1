"""One GET with a limit on the time and the size of its reply."""

import os
import ssl
from collections.abc import Mapping

import aiohttp
from yarl import URL

from dra_access.proxies import Proxy
from dra_access.socks_connector import SocksConnector


class NoReplyError(Exception):
    """There was no whole reply. The text says why, and quotes neither the URL nor what has come."""


async def fetch(
    url: URL,
    headers: Mapping[str, str],
    proxy: Proxy | None,
    *,
    trust: ssl.SSLContext | bool,
    seconds: float,
    most: int,
) -> tuple[int, bytearray]:
    """Return status and body, which ends soon after `most` bytes. Raises `NoReplyError` or `TimeoutError`."""
    if any(name.lower() == "authorization" for name in headers):
        url = url.with_user(None)
    body = bytearray()
    connector = SocksConnector(proxy, 1) if proxy and proxy.is_socks else None
    via, login = (proxy.url, proxy.headers) if proxy and not proxy.is_socks else (None, {})
    # Inside a tunnel, the proxy's login would reach the server.
    headers = {**headers, **login} if url.scheme == "http" else headers
    try:
        async with (
            aiohttp.ClientSession(connector=connector, timeout=aiohttp.ClientTimeout(seconds)) as session,
            session.get(url, headers=headers, ssl=trust, allow_redirects=False, proxy=via, proxy_headers=login) as sent,
        ):
            async for chunk in sent.content.iter_chunked(2**16):
                body += chunk
                if len(body) > most:
                    break
            return sent.status, body
    except TimeoutError:
        raise
    except (aiohttp.ClientError, OSError, ValueError) as error:
        raise NoReplyError(_cause(error)) from None


def _cause(error: Exception) -> str:
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        return f"its certificate is not trusted ({getattr(error.certificate_error, 'verify_message', '')})"
    if isinstance(error, aiohttp.ClientSSLError):
        return "the TLS handshake failed"
    if isinstance(error, aiohttp.ClientHttpProxyError):
        return f"it answered with HTTP {error.status}"
    if isinstance(error, OSError) and error.errno:
        return os.strerror(error.errno) if error.errno > 0 else "its name is not known"
    return f"the reply broke off or is no HTTP ({type(error).__name__})"
