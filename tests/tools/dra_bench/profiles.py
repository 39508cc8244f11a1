"""Profiles of a play that include the searches in forked copies. Both kinds give `pstats.Stats`."""

import cProfile
import pstats
import signal
import time
from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Callable
from itertools import pairwise
from types import FrameType
from typing import Any, Self

Function = tuple[str, int, str]
Found = dict[Function, Any]
"""What `pstats.Stats` keeps in `stats`."""
SAMPLE_SECONDS = 0.002
SCHEDULERS_ROOT = "_TimedLoop._counted"


class PlayProfile(ABC):
    """It records while it is entered."""

    def __init__(self) -> None:
        self.stats = pstats.Stats()

    def __enter__(self) -> Self:
        self._start()
        return self

    def __exit__(self, *_: object) -> None:
        self.add(self._stop())

    def of_copy[T](self, work: Callable[[], T]) -> tuple[T, Found]:
        """In a copy of the process, return the result of the work with its own profile."""
        self._start()
        return work(), self._stop()

    def add(self, found: Found) -> None:
        """Count this as well."""
        more: Any = pstats.Stats()
        more.stats = found
        more.get_top_level_stats()
        self.stats.add(more)

    @abstractmethod
    def _start(self) -> None:
        """Record from now on, and forget what was recorded before."""

    @abstractmethod
    def _stop(self) -> Found: ...


class Calls(PlayProfile):
    """cProfile, of the server and the other roles too. It slows the scheduler, and so changes the play."""

    _profile: cProfile.Profile | None = None

    def _start(self) -> None:
        if self._profile:
            self._profile.disable()
        self._profile = cProfile.Profile(time.process_time)
        self._profile.enable()

    def _stop(self) -> Found:
        assert self._profile
        self._profile.create_stats()
        return dict(self._profile.stats)


class Samples(PlayProfile):
    """Stacks of the scheduler alone, which cost next to nothing. What it shows as calls are samples."""

    def _start(self) -> None:
        self._stacks = Counter[tuple[Function, ...]]()
        self._seconds: defaultdict[tuple[Function, ...], float] = defaultdict(float)
        self._last = time.process_time()
        signal.signal(signal.SIGPROF, self._sample)
        signal.setitimer(signal.ITIMER_PROF, SAMPLE_SECONDS, SAMPLE_SECONDS)

    def _sample(self, _: int, frame: FrameType | None) -> None:
        stack: list[Function] = []
        now = time.process_time()
        seconds, self._last = now - self._last, now
        while frame and (code := frame.f_code).co_qualname not in {SCHEDULERS_ROOT, self.of_copy.__qualname__}:
            stack.append((code.co_filename, code.co_firstlineno, code.co_name))
            frame = frame.f_back
        if frame and stack:
            self._stacks[tuple(stack)] += 1
            self._seconds[tuple(stack)] += seconds

    def _stop(self) -> Found:
        signal.setitimer(signal.ITIMER_PROF, 0)
        totals: defaultdict[tuple[Function, Function | None], list[float]] = defaultdict(lambda: [0, 0, 0.0, 0.0])
        for stack, samples in self._stacks.items():
            for edge in {*pairwise(stack), *((function, None) for function in stack)}:
                seconds = self._seconds[stack]
                for index, amount in enumerate((samples, samples, seconds * (edge[0] == stack[0]), seconds)):
                    totals[edge][index] += amount
        found: Found = {function: (*sums, {}) for (function, caller), sums in totals.items() if caller is None}
        for (function, caller), sums in totals.items():
            if caller is not None:
                found[function][-1][caller] = tuple(sums)
        return found
