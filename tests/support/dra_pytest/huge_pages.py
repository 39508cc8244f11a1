"""Keeps the objects of pytest's own processes in huge pages, which saves time in a virtual machine.

Python's usual allocator does not ask for them. Programs that tests start keep it, since users have it.
"""

import os
import sys
import sysconfig

import pytest

IS_POSSIBLE = sys.platform == "linux" and sysconfig.get_config_var("WITH_MIMALLOC")
VARIABLES = {"PYTHONMALLOC": "mimalloc", "MIMALLOC_ALLOW_LARGE_OS_PAGES": "1"} if IS_POSSIBLE else {}
"""What pytest is started with."""


def pytest_configure(config: pytest.Config) -> None:
    # xdist has not started its workers yet, and they are to inherit the variables.
    if hasattr(config, "workerinput") or not config.getoption("numprocesses", None):
        for name, _ in VARIABLES.items() & os.environ.items():
            del os.environ[name]
