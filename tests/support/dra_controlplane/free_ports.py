"""Ports that stay free between their choice and their use, and while their program is restarted.

The kernel gives a port of its own range to whoever asks next. These lie below that range, in blocks of which each
belongs to the one process that holds its first port.
"""

import os
import socket
import threading
from collections.abc import Iterator

from dra_controlplane.errors import ControlPlaneError

BLOCK = 100
FIRST_PORTS = range(20_000, 30_000, BLOCK)


def free_port() -> int:
    """A port of this machine that nobody has, and that no other call returns, in this process or another."""
    with _lock:
        port = next(_ports, None)
    if port is None:
        raise ControlPlaneError(f"no port is left between {FIRST_PORTS.start} and {FIRST_PORTS.stop}")
    return port


def _own_ports() -> Iterator[int]:
    # Not always the same block: kubectl remembers by the address what a server serves.
    start = os.getpid() % len(FIRST_PORTS)
    for first in (*FIRST_PORTS[start:], *FIRST_PORTS[:start]):
        if _is_free(first, keep=True):
            yield from filter(_is_free, range(first + 1, first + BLOCK))


def _is_free(port: int, *, keep: bool = False) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        if keep:
            probe.detach()
    return True


_lock = threading.Lock()
_ports = _own_ports()
