"""Runs pytest with these plugins on a few made-up tests."""

import os
import subprocess
import sys
import textwrap
from collections.abc import Mapping
from pathlib import Path

PLUGINS = ("xdist.plugin", "pytest_timeout", "dra_pytest.durations", "dra_pytest.file_queue", "dra_pytest.hangs")


def run_pytest(folder: Path, files: Mapping[str, str], *arguments: str) -> subprocess.CompletedProcess[str]:
    """Writes the files into the folder, and runs them. Both streams of the output are in `stdout`."""
    for name, text in {"pytest.ini": "", **files}.items():
        (folder / name).write_text(textwrap.dedent(text))
    inherited = {name: text for name, text in os.environ.items() if not name.startswith(("PYTEST_", "PYTHONPATH"))}
    own = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PY_COLORS": "0", "PYTHONPATH": str(Path(__file__).parents[1])}
    plugins = (word for plugin in PLUGINS for word in ("-p", plugin))
    return subprocess.run(
        [sys.executable, "-m", "pytest", "--assert=plain", f"--basetemp={folder / 'temp'}", *plugins, *arguments],
        cwd=folder,
        env=inherited | own,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
