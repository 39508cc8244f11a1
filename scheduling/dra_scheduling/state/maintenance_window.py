"""The maintenance that two annotations of a Node announce. If either cannot be used, there is none."""

from collections.abc import Iterator, Mapping
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.times import seconds_of, time_of
from dra_scheduling.model.pods import Node

MAINTENANCE_AT = "dra-scheduler.dev/maintenance-at"
MAINTENANCE_UNTIL = "dra-scheduler.dev/maintenance-until"
DEFAULT_LEAD_SECONDS = 86_400.0
LONGEST_QUOTE = 40


class MaintenanceWindow(NamedTuple):
    """Its `start` and `end` in seconds since 1970. An infinite one lasts until the annotation is removed."""

    start: float
    end: float = inf

    def __str__(self) -> str:
        return f"from {time_of(self.start)}" + (f" until {time_of(self.end)}" if self.end < inf else "")


def window_of(node: Node) -> MaintenanceWindow | None:
    """Return the node's window, which may be over."""
    annotations = node.metadata.annotations
    if MAINTENANCE_AT not in annotations or any(_expected(annotations)):
        return None
    start, end = (seconds_of(annotations.get(key, "")) for key in (MAINTENANCE_AT, MAINTENANCE_UNTIL))
    return MaintenanceWindow(start, end or inf)


def window_problems(node: Node) -> Iterator[tuple[str, str]]:
    """Yield each annotation that cannot be used, with the reason."""
    annotations = node.metadata.annotations
    for key, expected in _expected(annotations):
        found = repr(annotations[key][:LONGEST_QUOTE]) if key in annotations else "none"
        yield key, f"expected {expected}, found {found}, so no maintenance is planned"


def _expected(annotations: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    if MAINTENANCE_AT not in annotations and MAINTENANCE_UNTIL not in annotations:
        return
    a_time = "a time with its zone, such as 2030-01-15T08:00:00Z"
    if not (start := seconds_of(annotations.get(MAINTENANCE_AT, ""))):
        yield MAINTENANCE_AT, a_time
    if MAINTENANCE_UNTIL in annotations:
        if not (end := seconds_of(annotations[MAINTENANCE_UNTIL])):
            yield MAINTENANCE_UNTIL, a_time
        elif end <= start:
            yield MAINTENANCE_UNTIL, f"a time after {time_of(start)}"
