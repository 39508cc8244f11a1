"""The long suites, and what each needs of the machine."""

import sys
from functools import partial

from dra_controlplane.build import DEFAULT_VERSION, chosen_module, known_versions
from dra_controlplane.conda import install_package
from dra_controlplane.errors import ControlPlaneError
from dra_machines.build import SUITE as MACHINES
from dra_node import machine
from dra_nvidia.build import SUITE as NVIDIA
from dra_verify.suites import Suite
from dra_workloads.isolation import check_allowed

HISTORIES = 20_000
HISTORIES_PER_PART = 2_500
"""An hour of CPU time, so that a run that is stopped loses no more."""


def _check_kubernetes(version: str) -> None:
    if package := chosen_module(version).package:
        install_package(package)


def _check_linux() -> None:
    if sys.platform != "linux":
        raise ControlPlaneError("needs Linux")


def _on_other_servers(name: str, *words: str) -> list[Suite]:
    return [
        Suite(
            f"{name}-{one}", ("make", "test-server", f"DRA_KUBERNETES={one}", *words), partial(_check_kubernetes, one)
        )
        for one in known_versions()
        if one != DEFAULT_VERSION
    ]


WORKLOAD_LIVES = "steady and (start-to-end or lost-node or preempted)"
MACHINE_LIVES = "[claim] or [extended] or [gang] or [finished] or [default-gang]"
SOAKS = {
    "soak": (),
    "neighbours": ("FIRST=6000000",),
    "guests": ("FIRST=7000000",),
    "models": ("FIRST=10000000",),
    "services": ("FIRST=12000000",),
    "day-two": ("FIRST=13000000",),
    "chores": ("FIRST=70000000",),
    "bad-hardware": ("FIRST=80000000",),
    "partners": ("FIRST=90000000",),
}
OF_ONE_SIZE = (
    Suite("full", ("make", "test-all", "FULL=1")),
    Suite("brute-force", ("make", "brute-force")),
    Suite("docs", ("make", "docs")),
    Suite("nvidia", ("make", "test-nvidia"), NVIDIA.check),
)
SUITES = (
    *OF_ONE_SIZE,
    Suite("workloads", ("make", "test-workloads", f"ONLY={WORKLOAD_LIVES}"), check_allowed),
    Suite("machines", ("make", "test-machines", f"ONLY={MACHINE_LIVES}"), MACHINES.check),
    Suite("e2e", ("make", "e2e", "DRA_CHURN_SECONDS=180"), machine.check),
    Suite("oracle", ("make", "oracle", "WORLDS=1000")),
    Suite("guarantee", ("make", "guarantee")),
    Suite("guarantee-real", ("make", "guarantee", "SIZE=real")),
    Suite("histories", ("make", "histories", "HISTORIES=500")),
    Suite("upstream", ("make", "upstream-tests", "ONLY=quick")),
    *_on_other_servers("smoke", "PYTEST_ARGS=tests/cluster -m smoke"),
    Suite("fuzz", ("make", "fuzz", "FUZZ_SECONDS=15"), _check_linux),
    *(Suite(name, ("make", "soak", "MINUTES=2", *first)) for name, first in SOAKS.items()),
)
# Results are stored by name, so a larger campaign has another.
LONG_SUITES = (
    *OF_ONE_SIZE,
    Suite("workloads-long", ("make", "test-workloads"), check_allowed),
    Suite("machines-long", ("make", "test-machines"), MACHINES.check),
    Suite("e2e-long", ("make", "e2e"), machine.check),
    Suite("oracle-long", ("make", "oracle")),
    Suite("guarantee-long", ("make", "guarantee", "WORLDS=20000")),
    Suite("guarantee-real-long", ("make", "guarantee", "SIZE=real", "WORLDS=5000")),
    *(
        Suite(f"histories-{part}", ("make", "histories", f"FIRST={first}", f"HISTORIES={HISTORIES_PER_PART}"))
        for part, first in enumerate(range(0, HISTORIES, HISTORIES_PER_PART), start=1)
    ),
    Suite("upstream-long", ("make", "upstream-tests")),
    *_on_other_servers("kubernetes"),
    Suite("fuzz-long", ("make", "fuzz"), _check_linux),
    *(Suite(f"{name}-long", ("make", "soak", "MINUTES=10", *first)) for name, first in SOAKS.items()),
)
