"""The way of aiohttp through a proxy that speaks SOCKS5."""

import asyncio
import ssl
from typing import Any

import aiohttp
from aiohttp.client_proto import ResponseHandler

from dra_access.proxies import Proxy, socks_tunnel

TUNNEL_SECONDS = 10.0


class SocksConnector(aiohttp.BaseConnector):
    """Opens at most `limit` connections through the proxy, 0 for any number."""

    def __init__(self, proxy: Proxy, limit: int) -> None:
        super().__init__(limit=limit)
        self._proxy = proxy

    async def _create_connection(self, req: aiohttp.ClientRequest, *_: Any, **__: Any) -> ResponseHandler:  # noqa: ANN401
        host, loop = req.url.raw_host or "", asyncio.get_running_loop()
        # True stands for the system's authorities.
        tls = (req.ssl if isinstance(req.ssl, ssl.SSLContext) else True) if req.is_ssl() else None
        try:
            tunnel = await asyncio.to_thread(socks_tunnel, self._proxy, host, req.url.port or 0, TUNNEL_SECONDS)
            name = (req.server_hostname or host) if tls else None
            return (await loop.create_connection(self._factory, sock=tunnel, ssl=tls, server_hostname=name))[1]
        except OSError as error:
            raise aiohttp.ClientConnectionError(
                f"cannot connect to {host} through {self._proxy.url}: {error}"
            ) from None
