"""Ports of the binder that were written before it bound volumes and evicted pods."""

# ruff: noqa: ANN401  the types are those of the binder, which stands on this package
from typing import Any

from msgspec.structs import replace

from dra_deprecated.old_members import warn

NO_PORT: Any = None
"""Stands for `volumes` and `evictions`, which no BindRequest of that time needs."""


class _Adapter:
    def __init__(self, port: Any) -> None:
        self._port = port

    def __getattr__(self, name: str) -> Any:
        return getattr(self._port, name)


class _Pods(_Adapter):
    async def bind(self, pod: Any, node: str, version: str = "") -> None:
        await self._port.bind(pod, node, *filter(None, [version]))


class _Report(_Adapter):
    def waiting(self, request: Any, pod: Any, reason: str, cause: Any) -> None:
        arguments = (request, pod, reason, cause)
        self._port.waiting(*(arguments if hasattr(self._port, "evicted") else arguments[:3]))


def adapt_old_ports(ports: Any) -> Any:
    """Return `Ports` that take today's arguments: these, or a copy with adapters if they are of the first form."""
    if ports.volumes is NO_PORT and ports.evictions is NO_PORT:
        warn("Ports", "the first form", "the one with volumes and evictions", 3)
        return replace(ports, pods=_Pods(ports.pods), report=_Report(ports.report))
    return ports
