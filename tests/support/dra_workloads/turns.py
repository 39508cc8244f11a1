"""When the lives of a cluster may take their next steps: not all at once, and in one mode only after a restart."""

import threading
import time
from collections.abc import Callable

# If all lives acted at once, the controllers would lag by more than the short staleness period.
SPACING_SECONDS = 0.4
# On a slow machine they would anyway, so no step begins while so many are under way.
MOST_BUSY = 10
# A life with a long step holds the others up for so long. Then it gets a restart in the middle of that step.
GATHERING_SECONDS = 5.0


class Turns:
    """Lives ask from their threads. The thread that owns the operator's processes calls `serve`."""

    def __init__(self, restart: Callable[[], None] | None) -> None:
        self._restart = restart
        self._lock = threading.Lock()
        self._for_restart: list[tuple[float, threading.Event]] = []
        self._in_line: list[threading.Event] = []
        self._last_turn = 0.0
        self.up_since = 0.0
        """When the operator was ready after the last restart; infinite during one."""

    def ask(self, *, after_restart: bool) -> threading.Event:
        """An event that is set when the step may begin."""
        turn = threading.Event()
        with self._lock:
            if self._restart and after_restart:
                self._for_restart.append((time.monotonic(), turn))
            else:
                self._in_line.append(turn)
        return turn

    def serve(self, lives: int, busy: int, step_seconds: float, *, is_recovering: bool) -> None:
        """Gives out a turn, or restarts: if all lives wait for that, or the last step to begin has had its time.

        A restart may leave some of a gang's BindRequests, and each new binder waits for the rest from the beginning.
        So no life is interrupted again while the operator `is_recovering` from that.
        """
        with self._lock:
            now, waiting = time.monotonic(), self._for_restart
            if self._in_line:
                if busy < MOST_BUSY and now >= self._last_turn + SPACING_SECONDS:
                    self._last_turn = now
                    self._in_line.pop(0).set()
                return
            if not waiting:
                return
            due = max(waiting[0][0] + GATHERING_SECONDS, self._last_turn + step_seconds)
            if len(waiting) < lives and (now < due or is_recovering):
                return
            self._for_restart = []
        self.up_since = float("inf")
        self._restart()
        self.up_since = time.monotonic()
        with self._lock:
            self._in_line += [turn for _, turn in waiting]
