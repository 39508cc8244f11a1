"""The names that `dra_scheduling` itself offers."""

import os
import subprocess
import sys

import dra_scheduling


def test_every_name_is_there_and_no_other() -> None:
    assert [getattr(dra_scheduling, name).__name__ for name in dra_scheduling.__all__] == dra_scheduling.__all__
    assert not hasattr(dra_scheduling, "Journal")


def test_the_binder_does_not_load_the_search() -> None:
    command = [sys.executable, "-c", "import sys, dra_binder.binder; print(*sys.modules)"]
    loaded = subprocess.check_output(command, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, text=True)
    assert "dra_scheduling.model" in loaded.split()
    assert "dra_scheduling.allocation" not in loaded.split()
