"""`dra_scheduling` loads its public names only when they are asked for."""

import os
import subprocess
import sys


def test_the_binder_does_not_load_the_search() -> None:
    command = [sys.executable, "-c", "import sys, dra_binder.binder; print(*sys.modules)"]
    loaded = subprocess.check_output(command, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, text=True)
    assert "dra_scheduling.model" in loaded.split()
    assert "dra_scheduling.allocation" not in loaded.split()
