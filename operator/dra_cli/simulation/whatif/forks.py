"""Runs a function in a forked process, which sees the caller's objects without a copy and cannot change them.

The caller must have no threads: a lock that another thread holds at the fork would never be released in the child.
"""

import gc
import os
import traceback
from collections.abc import Callable, Iterable
from multiprocessing import Pipe

from dra_cli.simulation.whatif.question_and_answer import OUT_OF_MEMORY


class ForkEndedError(Exception):
    """A fork has ended instead of sending a value. `code` is its exit code, negative for a signal."""

    def __init__(self, code: int) -> None:
        super().__init__(code)
        self.code = code


class Fork[T]:
    """A child process, started at once, that calls `work` and sends each value that it yields through the `pipe`."""

    def __init__(self, work: Callable[[], Iterable[T]]) -> None:
        self.pipe, sender = Pipe(duplex=False)
        self.pid = os.fork()
        if not self.pid:
            self.pipe.close()
            # A normal exit would first free every object of the cluster, which takes seconds.
            os._exit(_run_and_send(work, sender.send))
        sender.close()

    def receive(self) -> T:
        """Return the next value. Raises `ForkEndedError` once there is none."""
        try:
            value: T = self.pipe.recv()
        except EOFError, OSError:
            raise ForkEndedError(self.wait()) from None
        return value

    def result(self) -> T:
        """Return the only value, once the process has ended. Raises `ForkEndedError`."""
        value = self.receive()
        self.wait()
        return value

    def wait(self) -> int:
        """Wait for the process to end, and return its exit code."""
        self.pipe.close()
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


def _run_and_send[T](work: Callable[[], Iterable[T]], send: Callable[[T], None]) -> int:
    """Do the work in the child, and return its exit code. If a fork of its own has failed, that code is passed on."""
    gc.disable()
    try:
        for value in work():
            send(value)
    except MemoryError:
        return OUT_OF_MEMORY
    except ForkEndedError as error:
        return error.code if error.code > 0 else 128 - error.code
    except BrokenPipeError:
        return 1
    except BaseException:  # noqa: BLE001  the child must never return into the code of its parent
        traceback.print_exc()
        return 1
    return 0
