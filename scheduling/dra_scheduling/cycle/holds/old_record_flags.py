"""Deprecated attributes of `ReservationRecord`, which only old programs read."""

from typing import Any

from dra_deprecated.old_members import OldAttribute


class OldRecordFlags:
    """The two flags that its state has replaced."""

    __slots__ = ()
    lends: Any = OldAttribute("state", lambda state: state.name != "NOT_LENDING")
    is_refused: Any = OldAttribute("state", lambda state: {"TAKING_BACK": False, "REFUSED": True}.get(state.name))
