"""What a check finds: a state of the cluster, and what to do about it."""

from collections.abc import Sequence
from enum import StrEnum

import msgspec

SHOWN = 3


class Health(StrEnum):
    """An error stops scheduling, or a part of it; a warning may be meant; unknown is what the user may not read."""

    OK = "ok"
    NOTE = "note"
    UNKNOWN = "unknown"
    WARNING = "warning"
    ERROR = "error"


class Diagnosis(msgspec.Struct, frozen=True):
    """One finding. All but those that are OK have a remedy. `details` is the whole of a list that `message` cuts."""

    status: Health
    message: str
    remedy: str = ""
    details: tuple[str, ...] = ()


def some_of(names: Sequence[str]) -> str:
    """Return the first few of a list, and how many more there are."""
    more = f" and {len(names) - SHOWN} more" if len(names) > SHOWN else ""
    return ", ".join(names[:SHOWN]) + more
