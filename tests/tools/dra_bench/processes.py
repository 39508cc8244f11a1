"""What a process has cost so far, from /proc."""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import msgspec

TICKS = os.sysconf("SC_CLK_TCK")
USER_TICKS, SYSTEM_TICKS = 13, 14


class Cost(msgspec.Struct, frozen=True):
    """CPU seconds since a process began, and the most memory it ever had, in MiB."""

    cpu: float
    peak_mib: float


def cost(pid: int) -> Cost:
    """Return the cost of a running process."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    # The line's first two fields end with the parenthesis.
    cpu = (int(fields[USER_TICKS - 2]) + int(fields[SYSTEM_TICKS - 2])) / TICKS
    status = Path(f"/proc/{pid}/status").read_text()
    peak = next(line for line in status.splitlines() if line.startswith("VmHWM:"))
    return Cost(cpu, int(peak.split()[1]) / 1024)


def children_of(pid: int) -> list[int]:
    """Return the processes that this one has started, and that are still there."""
    found = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            if int(stat.read_text().rpartition(")")[2].split()[1]) == pid:
                found.append(int(stat.parent.name))
    return found


def family_cpu(pid: int) -> float:
    """Return the CPU seconds of a running process and of its descendants that have ended."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[USER_TICKS - 2 : USER_TICKS + 2])) / TICKS


def family_mib(pid: int) -> float:
    """Return the memory that a process and its forks have now. A page that they share counts once."""
    kibibytes = 0
    for one in (pid, *children_of(pid)):
        with suppress(OSError):
            lines = Path(f"/proc/{one}/smaps_rollup").read_text().splitlines()
            kibibytes += sum(int(line.split()[1]) for line in lines if line.startswith("Pss:"))
    return kibibytes / 1024


def anonymous_mib(pid: int) -> float:
    """Return the memory that a process has now, without the pages of files, which the system takes when it likes."""
    resident, of_files = map(int, Path(f"/proc/{pid}/statm").read_text().split()[1:3])
    return (resident - of_files) * os.sysconf("SC_PAGE_SIZE") / 2**20


def costs(pids: Mapping[str, int]) -> dict[str, Cost]:
    """Return the costs of several processes by name."""
    return {name: cost(pid) for name, pid in pids.items()}


def spent(before: Mapping[str, Cost], after: Mapping[str, Cost]) -> dict[str, Cost]:
    """Return what was spent in between; the peak is that of the whole life."""
    return {name: Cost(after[name].cpu - before[name].cpu, after[name].peak_mib) for name in after}
