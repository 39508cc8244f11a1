"""What the annotations of a pod, a group or an owner say about its run. What cannot be read is ignored.

These are apart from `OwnerTerms`, since they change while a job runs, and such an edit must not regroup its pods.
"""

import math
import re
from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from dra_scheduling.basics.times import duration_of, seconds_of, time_of

RUN_TIME_ANNOTATION = "dra-scheduler.dev/expected-run-time"
KAI_RUN_TIME_ANNOTATION = "kai.scheduler/expected-runtime"
CHECKPOINT_ANNOTATION = "dra-scheduler.dev/last-checkpoint"
TIME_ANNOTATIONS = (RUN_TIME_ANNOTATION, KAI_RUN_TIME_ANNOTATION, CHECKPOINT_ANNOTATION)
RELAYED_TIMES = (
    "dra-scheduler.dev/workload-run-time",
    "dra-scheduler.dev/workload-checkpoint",
    "dra-scheduler.dev/workload-deadline",
)
"""On a PodGroup, the terms of a custom workload, which the scheduler does not watch."""
_KEYS = (*TIME_ANNOTATIONS, *RELAYED_TIMES)
_DAYS = re.compile(r"([0-9]{1,4})d([0-9].*)?")
_DAY = 86_400.0
_QUOTED = 40


class TimeTerms(NamedTuple):
    """An expected run time and the last checkpoint, 0 if unset; when the workload is stopped, and after how long."""

    estimate: float = 0.0
    checkpoint: float = 0.0
    deadline: float = math.inf
    limit: float = math.inf

    def over(self, other: TimeTerms) -> TimeTerms:
        """Return this estimate, else the other one, with the later checkpoint and the earlier deadline."""
        if self is NO_TIMES or other is NO_TIMES:
            return other if self is NO_TIMES else self
        checkpoint, deadline = max(self.checkpoint, other.checkpoint), min(self.deadline, other.deadline)
        return TimeTerms(self.estimate or other.estimate, checkpoint, deadline, min(self.limit, other.limit))

    @property
    def relayed(self) -> dict[str, str]:
        """The annotations that repeat these terms on a PodGroup."""
        texts = f"{self.estimate:.3f}".removesuffix(".000") + "s", time_of(self.checkpoint), time_of(self.deadline)
        return {key: text for key, text, own in zip(RELAYED_TIMES, texts, self, strict=False) if 0 < own < math.inf}


NO_TIMES = TimeTerms()


def time_terms(annotations: Mapping[str, str]) -> TimeTerms:
    """Return the terms of one object; `NO_TIMES` itself if it has none."""
    return _terms_of(*map(annotations.get, _KEYS)) if annotations else NO_TIMES


def deadline_terms(seconds: int | None, start: str, *, is_suspended: bool) -> TimeTerms:
    """Return the terms for an owner's `activeDeadlineSeconds`. They count from its `status.startTime`.

    Source: `pastActiveDeadline` of the Job controller, and of Kubeflow's training operator.
    """
    if seconds is None or is_suspended:
        return NO_TIMES
    return TimeTerms(deadline=(seconds_of(start) or math.inf) + seconds, limit=seconds)


def time_problems(annotations: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the key of each annotation that is ignored, and why."""
    for key in TIME_ANNOTATIONS:
        if key in annotations and time_terms({key: annotations[key]}) is NO_TIMES:
            is_time = key == CHECKPOINT_ANNOTATION
            expected = "a time such as 2026-03-01T14:00:00Z" if is_time else "a positive duration such as 90m or 2d12h"
            yield key, f'"{annotations[key][:_QUOTED]}" is ignored: expected {expected}'


@lru_cache(maxsize=4096)
def _terms_of(*values: str | None) -> TimeTerms:
    ours, of_kai, checkpoint, of_workload, its_checkpoint, deadline = (text or "" for text in values)
    found = TimeTerms(
        _length(ours) or _length(of_kai) or _length(of_workload),
        max(seconds_of(checkpoint), seconds_of(its_checkpoint), 0.0),
        seconds_of(deadline) or math.inf,
    )
    return NO_TIMES if found == NO_TIMES else found


def _length(text: str) -> float:
    """Return the seconds of a duration in Go's notation, which may begin with days; 0 for what is none."""
    days = _DAYS.fullmatch(text)
    rest = duration_of((days[2] or "0") if days else text)
    return 0.0 if rest is None else max(rest + (int(days[1]) * _DAY if days else 0.0), 0.0)
