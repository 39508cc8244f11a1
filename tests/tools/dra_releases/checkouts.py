"""The code and manifests of an earlier release, from the history of this checkout."""

import shutil
import subprocess
from pathlib import Path

import pytest

from dra_controlplane.installation import ROOT


def unpacked(commit: str, folder: Path) -> Path:
    """Return the folder, filled with them. Skips the test in a checkout without that commit."""
    command = ["git", "archive", commit, "crds", "manifests", "scheduling", "binder", "operator"]
    packed = subprocess.run(command, cwd=ROOT, capture_output=True, check=False) if shutil.which("git") else None
    if packed is None or packed.returncode != 0:
        pytest.skip(f"the commit {commit} is not in the history of this checkout")
    subprocess.run(["tar", "-x", "-C", folder], input=packed.stdout, check=True)
    return folder
