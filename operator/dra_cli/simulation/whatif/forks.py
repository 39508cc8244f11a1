"""Work in a copy of this process, which shares its memory and cannot change it. The caller must have no threads."""

import gc
import os
import traceback
from collections.abc import Callable, Iterable
from multiprocessing import Pipe

from dra_cli.simulation.whatif.question_and_answer import OUT_OF_MEMORY


class ForkEndedError(Exception):
    """A copy has ended with this exit code, negative for a signal, instead of sending a value."""

    def __init__(self, code: int) -> None:
        super().__init__(code)
        self.code = code


class Fork[T]:
    """A process that sends the values of its `work` through the `pipe`."""

    def __init__(self, work: Callable[[], Iterable[T]]) -> None:
        self.pipe, sender = Pipe(duplex=False)
        self.pid = os.fork()
        if not self.pid:
            self.pipe.close()
            # Freeing a whole cluster takes seconds.
            os._exit(_exit_code(work, sender.send))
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
        """Return the exit code."""
        self.pipe.close()
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


def _exit_code[T](work: Callable[[], Iterable[T]], send: Callable[[T], None]) -> int:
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
    except BaseException:  # noqa: BLE001  the copy must never return into the code of its parent
        traceback.print_exc()
        return 1
    return 0
