"""The address for the browser that `dra ui` starts. Every user of the machine can read its command line."""

import secrets
import time
from collections.abc import Callable

PREFIX = "/open-"
VALID_SECONDS = 120.0
"""If no browser starts, the address must not stay of use."""
REFUSAL = (
    "This address works only once, and only for two minutes. Open the address that dra ui has printed.\n"
    "If you have not opened this one before, another user of this machine may have: then start dra ui again."
)


class BrowserTicket:
    """A secret `path` that leads once to the `target`, which has the lasting token."""

    def __init__(self, target: str, clock: Callable[[], float] = time.monotonic) -> None:
        self.path, self.target = f"{PREFIX}{secrets.token_hex(16)}", target
        self._clock, self._valid_until = clock, clock() + VALID_SECONDS
        self._is_used = False

    def is_at(self, path: str) -> bool:
        """Whether a request is for this ticket."""
        return secrets.compare_digest(path.encode(errors="replace"), self.path.encode())

    def redeem(self) -> bool:
        """Use the ticket up, and return whether it was still valid."""
        was_used, self._is_used = self._is_used, True
        return not was_used and self._clock() < self._valid_until
