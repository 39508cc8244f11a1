"""The client of tests and stand-ins, on the server in memory."""

from http import HTTPStatus

import orjson

from dra_apiserver.object_store import copied
from dra_apiserver.server import MemoryServer
from dra_controlplane.client import ApiClient, ApiError, Json
from dra_controlplane.waiting import clock


class MemoryClient(ApiClient):
    """An administrator. A request takes `seconds`, in which the operators go on."""

    def __init__(self, server: MemoryServer, seconds: float = 0.0) -> None:
        super().__init__("https://memory", tls=None)
        self._server, self._seconds = server, seconds

    def request(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        content_type: str = "application/json",
        accept: str = "application/json",
    ) -> Json:
        if self._seconds:
            clock().sleep(self._seconds)
        body = orjson.loads(body) if isinstance(body, bytes) else body
        code, answer = self._server.handle(method, path, body, content_type, accept)
        if code >= HTTPStatus.BAD_REQUEST:
            raise ApiError(f"{method} {path}", code, answer)
        return copied(answer)
