"""Where and with what a benchmark ran: figures without that mean nothing."""

import datetime as dt
import os
import platform
import sys
import time
from importlib.metadata import version
from pathlib import Path

import msgspec

from dra_bench.report import Say
from dra_checkout import ROOT, git
from dra_controlplane.build import chosen_module
from dra_tools.image_python import build_of

LIBRARIES = ("kopf", "aiohttp", "msgspec", "orjson")
QUIET_LOAD = 0.5
QUIET_WITHIN_SECONDS = 180.0
LOOK_SECONDS = 10.0


class Machine(msgspec.Struct, frozen=True, kw_only=True):
    """One machine at one time. `load` is the load average before the benchmark."""

    date: str
    commit: str
    processor: str
    cores: int
    memory_gib: float
    load: float
    python: str
    kubernetes: str
    libraries: dict[str, str]

    @property
    def setting(self) -> str:
        """The commit, which also pins the libraries, the hardware and the programs."""
        return (
            f"commit {self.commit}; {self.cores} cores of {self.processor}, {self.memory_gib:.0f} GiB; "
            f"Kubernetes {self.kubernetes}; Python {self.python}"
        )

    def __str__(self) -> str:
        """Everything in one line."""
        libraries = ", ".join(f"{name} {number}" for name, number in self.libraries.items())
        return f"{self.date}, {self.setting}, {libraries}; load {self.load:.1f} before"


def wait_until_quiet(say: Say) -> None:
    """Wait for the load of the installation to pass. Raises `RuntimeError` if something else keeps running."""
    end = time.monotonic() + QUIET_WITHIN_SECONDS
    while (load := os.getloadavg()[0]) > QUIET_LOAD:
        if time.monotonic() > end:
            raise RuntimeError(f"the page needs a quiet machine, but the load is {load:.1f}")
        say(f"waiting for the load to fall from {load:.1f} to {QUIET_LOAD}")
        time.sleep(LOOK_SECONDS)


def this_machine() -> Machine:
    """Return the machine that this process runs on."""
    return Machine(
        date=dt.datetime.now(dt.UTC).date().isoformat(),
        commit=git(ROOT, "rev-parse", "--short=8", "HEAD") or "unknown",
        processor=_processor(),
        cores=os.cpu_count() or 1,
        memory_gib=os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30,
        load=os.getloadavg()[0],
        python=f"{platform.python_version()} {'with' if build_of(sys.executable)[1] else 'without'} PGO",
        kubernetes=chosen_module().version,
        libraries={name: version(name) for name in LIBRARIES},
    )


def _processor() -> str:
    cpuinfo = Path("/proc/cpuinfo")
    lines = cpuinfo.read_text().splitlines() if cpuinfo.exists() else []
    names = (line.partition(":")[2].strip() for line in lines if line.startswith("model name"))
    return next(names, platform.machine())
