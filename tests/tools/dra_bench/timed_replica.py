"""A replica on the virtual clock whose scheduling thread takes the CPU time that it really needs. Waiting is skipped.

A copy of the process is real, and counts as running on another core. The event loop's work is counted, but takes no
time on the clock.
"""

import queue
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random
from typing import Any

from dra_bench.profiles import PlayProfile
from dra_operator.host import OperatorHost
from dra_operator.roles.scheduler.scheduling_thread import TURNS_PER_SECOND
from dra_operator.settings import Settings
from dra_soak.replica import Life, Replica, Turns
from dra_soak.virtual_loop import ProcessLoop


@dataclass
class CpuSeconds:
    """What a process has spent. `own` includes the `turns` of its scheduling thread."""

    own: float = 0.0
    turns: float = 0.0
    copies: float = 0.0
    longest_turn: float = 0.0
    longest_copy: float = 0.0
    """Of those whose result was taken."""

    def since(self, before: CpuSeconds) -> CpuSeconds:
        """Return what was spent since then. The longest times stay."""
        own, turns, copies = self.own - before.own, self.turns - before.turns, self.copies - before.copies
        return replace(self, own=own, turns=turns, copies=copies)


class _TimedLoop(ProcessLoop):
    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        self.spent = CpuSeconds()
        self.turn_began: float | None = None
        """The CPU time at the start of the turn that is under way."""

    def in_turn(self) -> float:
        return 0.0 if self.turn_began is None else time.thread_time() - self.turn_began

    def call_soon(self, callback: Any, *args: Any, context: Any = None) -> Any:
        return super().call_soon(self._counted, callback, args, context=context)

    def call_at(self, when: float, callback: Any, *args: Any, context: Any = None) -> Any:
        return super().call_at(when, self._counted, callback, args, context=context)

    def call_soon_threadsafe(self, callback: Any, *args: Any, context: Any = None) -> Any:
        if self.turn_began is not None:
            self.threads_lag_until = self.world.now + self.in_turn()
        return super().call_soon_threadsafe(self._counted, callback, args, context=context)

    def _counted(self, callback: Callable[..., object], arguments: tuple[Any, ...]) -> None:
        began = time.thread_time()
        callback(*arguments)
        self.spent.own += time.thread_time() - began


class _TimedTurns(Turns):
    _loop: _TimedLoop

    def timed_turn(self) -> tuple[bool, float]:
        loop = self._loop
        loop.turn_began = time.thread_time()
        try:
            goes_on, seconds = self._thread.turn(), loop.in_turn()
        finally:
            loop.turn_began = None
        loop.spent.turns, loop.spent.longest_turn = loop.spent.turns + seconds, max(loop.spent.longest_turn, seconds)
        seconds = max(seconds, 1 / TURNS_PER_SECOND)
        loop.threads_lag_until = loop.world.now + seconds
        return goes_on, seconds


class _TimedLife(Life):
    loop_kind, turns_kind = _TimedLoop, _TimedTurns
    loop: _TimedLoop
    deadline, cpu_seconds = OperatorHost.deadline, OperatorHost.cpu_seconds
    collect_seldom, settle_memory = OperatorHost.collect_seldom, OperatorHost.settle_memory
    collect_garbage = OperatorHost.collect_garbage

    def __init__(self, replica: Replica, settings: Settings, dice: Random) -> None:
        super().__init__(replica, settings, dice)
        assert isinstance(replica, TimedReplica)
        self._timed = replica
        self.monotonic = lambda: self.loop.time() + self.loop.in_turn()

    def wall_time(self) -> float:
        return super().wall_time() + self.loop.in_turn()

    def run_on_copy(self, work: Callable[[], Any], done: Callable[[Any], None]) -> Callable[[], None]:
        results, loop, before = queue.SimpleQueue[Any](), self.loop, self.loop.in_turn()

        self._timed.forks += 1
        profile = self._timed.profile

        def timed() -> tuple[Any, Any, float]:
            # The CPU time of the copy starts at zero.
            loop.turn_began = -before
            return *(profile.of_copy(work) if profile else (work(), None)), time.thread_time()

        OperatorHost.run_on_copy(self, timed, results.put)
        answer = results.get()
        result, found, seconds = answer if isinstance(answer, tuple) else (answer, None, 0.0)
        if profile and found:
            profile.add(found)
        loop.spent.copies += seconds

        def ended() -> None:
            loop.spent.longest_copy = max(loop.spent.longest_copy, seconds)
            done(result)

        end = loop.call_later(loop.in_turn() + seconds, ended)

        def kill() -> None:
            if (saved := end.when() - loop.time() - loop.in_turn()) > 0 and not end.cancelled():
                end.cancel()
                loop.spent.copies -= saved
                loop.call_soon_threadsafe(done, None)

        return kill


class TimedReplica(Replica):
    """`spent` is what its latest process has spent. The work of its copies is added to the `profile`."""

    spent: CpuSeconds
    forks = 0
    profile: PlayProfile | None = None

    def new_life(self, settings: Settings, dice: Random) -> Life:
        life = _TimedLife(self, settings, dice)
        self.spent = life.loop.spent
        return life
