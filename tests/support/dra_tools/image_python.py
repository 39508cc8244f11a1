"""Prints the path of a Python like the image's: the Dockerfile's version, built with profile-guided optimization (PGO).

This runs before any environment exists, so it needs no packages.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from dra_controlplane.conda import NotInstalledError, install_package

DOCKERFILE = Path(__file__).parents[3] / "Dockerfile"
_ASK = "import sys, sysconfig; print(*sys.version_info[:2], sep='.'); print(sysconfig.get_config_var('CONFIG_ARGS'))"


def image_version() -> str:
    """The version of the Dockerfile's Python, such as `3.14`."""
    return str(re.findall(r"BASE_IMAGE=\S*python:(\d+\.\d+)", DOCKERFILE.read_text())[0])


def build_of(python: str | Path) -> tuple[str, bool]:
    """The version of an interpreter, and whether it has PGO. One that does not run has no version."""
    version, _, flags = subprocess.run(
        [python, "-c", _ASK], capture_output=True, text=True, check=False
    ).stdout.partition("\n")
    return version, "--enable-optimizations" in flags


def image_python() -> Path:
    """One on PATH, else that of conda-forge. Raises `NotInstalledError`."""
    version = image_version()
    found = shutil.which(f"python{version}")
    if found and build_of(found) == (version, True):
        return Path(found)
    return install_package(f"python={version}") / f"python{version}"


if __name__ == "__main__":
    try:
        print(image_python())
    except NotInstalledError as error:
        sys.exit(f"no Python {image_version()} with PGO is on PATH, and {error}; or name one by BENCH_PYTHON=...")
