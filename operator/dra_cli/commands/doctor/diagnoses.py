"""What a check finds: a state of the cluster, and what to do about it."""

from enum import StrEnum

import msgspec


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
