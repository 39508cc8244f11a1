"""The annotation with the terms on which a pod was bound. Like the kept queue, it comes with the Binding.

It reads `preemptible`, `non-preemptible serves since=2026-03-01T14:00:00Z` or `semi-preemptible above=2`.
"""

from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.podgroups import PREEMPTIBILITIES
from dra_scheduling.model.pods import Pod

GRANT = "dra-scheduler.dev/granted"
_SERVES, _MOST_DIGITS = "serves", 9


class Grant(NamedTuple):
    """What a pod was admitted as."""

    preemptibility: str
    serves: bool = False
    above: int = 0
    """For the surplus of a semi-preemptible job, the size of its minimum then; 0 for a pod of the minimum.

    For a non-preemptible replica, 1 if another service had its quota.
    """
    since: str = ""
    """From when its service had been running, if it was."""

    def __str__(self) -> str:
        if not (self.serves or self.above or self.since):
            return self.preemptibility
        above, since = self.above and f"above={self.above}", self.since and f"since={self.since}"
        return " ".join(word for word in (self.preemptibility, self.serves and _SERVES, above, since) if word)


def grant_of(pod: Pod) -> Grant | None:
    """Return the terms of a bound pod; None if none are stored, or they cannot be read."""
    text = pod.spec.node_name and pod.metadata.annotations.get(GRANT)
    return _read(text) if text else None


def grant_text(value: Pod | BindRequest) -> str:
    """Return the text of the annotation, empty without one."""
    return value.metadata.annotations.get(GRANT, "")


def with_grant[Annotated: (Pod, BindRequest)](value: Annotated, text: str) -> Annotated:
    """Return the object with this text; for an empty one, without the annotation."""
    if text == grant_text(value):
        return value
    annotations = {**value.metadata.annotations, GRANT: text}
    if not text:
        del annotations[GRANT]
    return replace(value, metadata=replace(value.metadata, annotations=annotations))


@lru_cache(maxsize=4096)
def _read(text: str) -> Grant | None:
    first, *words = text.split(" ")
    values = {name: value for name, _, value in (word.partition("=") for word in words)}
    above = values.get("above", "0")
    if first not in PREEMPTIBILITIES or not above.isdecimal() or len(above) > _MOST_DIGITS:
        return None
    return Grant(first, _SERVES in values, int(above), values.get("since", ""))
