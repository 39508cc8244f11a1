"""Installs into the running Python what the demo needs of requirements.lock, with its hashes, and nothing else.

It imports only the standard library. pip cannot do this by itself: older releases take no hashes from constraints.
"""

import importlib.metadata
import re
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

ROOT = Path(__file__).parents[3]
# For the control plane's certificates, and for an editable install.
BESIDE_THE_PRODUCT = ("cryptography", "editables")


def layers(requirements_of: Callable[[str], Iterable[str]]) -> Iterator[str]:
    """Yield parts of the lock file: what the demo asks for, then what those packages ask for, and so on."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    left = re.findall(r"^\w.*\n(?: .*\n)*", (ROOT / "requirements.lock").read_text(), re.MULTILINE)
    wanted = [*project["project"]["dependencies"], *project["build-system"]["requires"], *BESIDE_THE_PRODUCT]
    while True:
        names = {_name(one) for one in wanted if not re.search(r"\bextra *==", one)}
        layer = [pin for pin in left if _name(pin) in names]
        if not layer:
            return
        yield "".join(layer)
        left = [pin for pin in left if pin not in layer]
        wanted = [one for pin in layer for one in requirements_of(_name(pin))]


def installed_requirements(name: str) -> list[str]:
    """Return what a package requires; nothing if it is for another platform, and so not installed."""
    return [one for found in importlib.metadata.distributions(name=name) for one in found.requires or ()]


def _name(requirement: str) -> str:
    return re.sub(r"[-_.]+", "-", re.split(r"[^\w.-]", requirement)[0]).lower()


def main() -> int:
    """Return pip's exit code."""
    pip = (sys.executable, "-m", "pip", "install", "--disable-pip-version-check", "--no-deps", "--require-hashes")
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "requirements.txt")
        for layer in layers(installed_requirements):
            file.write_text(layer)
            # Most modules are never imported, and Python compiles the others when they are.
            if code := subprocess.call((*pip, "--quiet", "--no-compile", "--requirement", file)):
                return code
    return 0


if __name__ == "__main__":
    sys.exit(main())
