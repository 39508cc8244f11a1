"""What a suite is, and the environment in which it runs."""

import os
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from dra_checkout import ROOT

# These say how to run, not what.
PASSED_ON = {"PYTHON", "VENV", "SERVERS", "WORKERS"}
NOT_IN_THE_MAKEFILE = {"MAKEFLAGS", "MFLAGS", "MAKELEVEL", "PYTEST_ADDOPTS", "DRA_KUBERNETES"}


@dataclass(frozen=True)
class Suite:
    """A command that ends with 0 if all is well. `check` raises `ControlPlaneError` where it cannot run."""

    name: str
    command: tuple[str, ...]
    check: Callable[[], None] = lambda: None


def suite_environment(ours: Mapping[str, str] = os.environ) -> dict[str, str]:
    """The environment without what would make a suite smaller. make hands its variables down, and so `ONLY`."""
    variables = set(re.findall(r"\$\(([A-Z_]+)\)", (ROOT / "Makefile").read_text()))
    dropped = (variables | NOT_IN_THE_MAKEFILE) - PASSED_ON
    return {name: text for name, text in ours.items() if name not in dropped} | {"PYTHONUNBUFFERED": "1"}
