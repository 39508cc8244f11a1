"""Deprecated members of published devices, which only old programs use."""

from dra_deprecated.old_members import OldAttribute, old_arguments


class OldPublished:
    """Deprecated members of `Published`."""

    __slots__ = ()
    spots = OldAttribute("device_groups")
    counts = OldAttribute("is_counted", old_arguments(piece="indexed_slice"))
    lay = OldAttribute("pools_with", old_arguments(spots="device_groups"))
