"""The duty of a container's first process: it inherits orphans, such as the forks of a stopped what-if, and reaps them.

A pod's shared process namespace would do that too, but would let the login proxy read the view's token in /proc.
"""

import os
import signal
from contextlib import suppress

KILLED = 128


def leave_init_behind() -> None:
    """Return in a child. This process passes signals on, reaps, and exits as the child does. Call it before any thread.

    Reaping in the process that serves would take the exit codes of its own children from `subprocess`.
    """
    if not (child := os.fork()):
        return

    def pass_on(number: int, _: object) -> None:
        with suppress(ProcessLookupError):
            os.kill(child, number)

    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, pass_on)
    while True:
        pid, status = os.wait()
        if pid == child:
            code = os.waitstatus_to_exitcode(status)
            os._exit(code if code >= 0 else KILLED - code)
