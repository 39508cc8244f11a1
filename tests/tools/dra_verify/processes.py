"""Runs a command so that none of its processes is left, whether it ends or is interrupted."""

import ctypes
import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
GRACE_SECONDS = 30.0
POLL_SECONDS = 0.05


class Supervisor:
    """Takes over this process's signals, and on Linux becomes the parent of all orphans below it."""

    def __init__(self) -> None:
        self.signals: list[int] = []
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            # nohup asks that a run outlives its terminal.
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, lambda received, _: self.signals.append(received))
        if sys.platform == "linux":
            ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)

    def run(self, command: Sequence[str], folder: Path, environment: Mapping[str, str], log: Path) -> int | None:
        """The exit status, or None after a signal. The command then gets Ctrl-C, and some time to clean up."""
        with log.open("wb") as output:
            process = subprocess.Popen(
                command,
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        try:
            while not self.signals:
                if _has_ended(process):
                    return process.returncode
            _signal_group(process, signal.SIGINT)
            deadline = time.monotonic() + GRACE_SECONDS
            while len(self.signals) < 2 and time.monotonic() < deadline and not _has_ended(process):
                pass
            return None
        finally:
            _signal_group(process, signal.SIGKILL)
            process.wait()
            _kill_orphans()


def _has_ended(process: subprocess.Popen[bytes]) -> bool:
    """Waits a moment. It also reaps orphans, as init would: tests look whether a process is gone."""
    pid, status = os.waitpid(-1, os.WNOHANG)
    if pid == process.pid:
        process.returncode = os.waitstatus_to_exitcode(status)
    elif not pid:
        time.sleep(POLL_SECONDS)
    return pid == process.pid


def _signal_group(process: subprocess.Popen[bytes], number: int) -> None:
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, number)


def _kill_orphans() -> None:
    """Servers and browsers have process groups of their own. Each one that is killed leaves its children to us."""
    while children := [int(stat.parent.name) for stat in Path("/proc").glob("[0-9]*/stat") if _is_our_child(stat)]:
        for child in children:
            os.kill(child, signal.SIGKILL)
        os.wait()


def _is_our_child(stat: Path) -> bool:
    try:
        return int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid()
    except OSError, IndexError:
        return False
