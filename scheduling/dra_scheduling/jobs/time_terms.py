"""What the annotations of a pod, a group or an owner say about its run. What cannot be read is ignored.

These are apart from `OwnerTerms`, since they change while a job runs, and such an edit must not regroup its pods.
"""

import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from dra_scheduling.basics.times import duration_of, seconds_of

RUN_TIME_ANNOTATION = "dra-scheduler.dev/expected-run-time"
KAI_RUN_TIME_ANNOTATION = "kai.scheduler/expected-runtime"
CHECKPOINT_ANNOTATION = "dra-scheduler.dev/last-checkpoint"
TIME_ANNOTATIONS = (RUN_TIME_ANNOTATION, KAI_RUN_TIME_ANNOTATION, CHECKPOINT_ANNOTATION)
_DAYS = re.compile(r"([0-9]{1,4})d([0-9].*)?")
_DAY = 86_400.0
_QUOTED = 40


class TimeTerms(NamedTuple):
    """An expected run time in seconds, and the last checkpoint in seconds since 1970; 0 means unset."""

    estimate: float = 0.0
    checkpoint: float = 0.0

    def over(self, other: "TimeTerms") -> "TimeTerms":
        """Return this estimate, else the other one, with the later checkpoint."""
        if self is NO_TIMES or other is NO_TIMES:
            return other if self is NO_TIMES else self
        return TimeTerms(self.estimate or other.estimate, max(self.checkpoint, other.checkpoint))


NO_TIMES = TimeTerms()


def time_terms(annotations: Mapping[str, str]) -> TimeTerms:
    """Return the terms of one object; `NO_TIMES` itself if it has none."""
    return _terms_of(*map(annotations.get, TIME_ANNOTATIONS)) if annotations else NO_TIMES


def time_problems(annotations: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the key of each annotation that is ignored, and why."""
    for key in TIME_ANNOTATIONS:
        if key in annotations and time_terms({key: annotations[key]}) is NO_TIMES:
            is_time = key == CHECKPOINT_ANNOTATION
            expected = "a time such as 2026-03-01T14:00:00Z" if is_time else "a positive duration such as 90m or 2d12h"
            yield key, f'"{annotations[key][:_QUOTED]}" is ignored: expected {expected}'


@lru_cache(maxsize=4096)
def _terms_of(ours: str | None, of_kai: str | None, checkpoint: str | None) -> TimeTerms:
    found = TimeTerms(_length(ours or "") or _length(of_kai or ""), max(seconds_of(checkpoint or ""), 0.0))
    return found if any(found) else NO_TIMES


def _length(text: str) -> float:
    """Return the seconds of a duration in Go's notation, which may begin with days; 0 for what is none."""
    days = _DAYS.fullmatch(text)
    rest = duration_of((days[2] or "0") if days else text)
    return 0.0 if rest is None else max(rest + (int(days[1]) * _DAY if days else 0.0), 0.0)
