"""The project's own files, without what a user has left among them. Tests that walk the tree go by this list."""

import os
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[3]
FOLDERS = ("scheduling", "binder", "operator", "tests", "docs", "crds", "manifests", ".ci", ".github")
TOP_FILES = (
    ".dockerignore",
    ".editorconfig",
    ".gitignore",
    ".pre-commit-config.yaml",
    ".python-version",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "Dockerfile",
    "LICENSE",
    "Makefile",
    "README.md",
    "SECURITY.md",
    "mkdocs.yml",
    "pyproject.toml",
    "requirements.lock",
)


def project_files(folder: Path = ROOT, pattern: str = "*") -> list[Path]:
    """The files at any depth below a folder whose paths end in the pattern. A new one counts after `git add`."""
    start = f"{folder}{os.sep}"
    return [path for path in _of_this_checkout() if str(path).startswith(start) and path.match(pattern)]


@cache
def _of_this_checkout() -> list[Path]:
    return files_of(ROOT)


def files_of(root: Path) -> list[Path]:
    """What git tracks. A source archive has no such list, so there it is all that lies in the project's places."""
    tracked = git(root, "ls-files", "-z")
    paths = {root / name for name in tracked.split("\0")} if tracked else files_in_place(root)
    return sorted(path for path in paths if path.is_file())


def files_in_place(root: Path) -> Iterator[Path]:
    """`TOP_FILES` and the files in `FOLDERS`, tracked or not, without hidden ones, caches and environments."""
    yield from (root / name for name in TOP_FILES)
    for top in FOLDERS:
        for folder, below, names in os.walk(root / top):
            is_foreign = "pyvenv.cfg" in names or Path(folder).name == "__pycache__"
            below[:] = [name for name in below if not is_foreign and not name.startswith(".")]
            yield from (Path(folder, name) for name in names if not is_foreign and not name.startswith("."))


def git(root: Path, *words: str) -> str:
    """What git prints; nothing if it fails, is not installed, or the folder is not the top of a repository."""
    if not (root / ".git").exists():
        return ""
    try:
        return subprocess.run(["git", *words], cwd=root, capture_output=True, text=True, check=True).stdout.strip()
    except OSError, subprocess.CalledProcessError:
        return ""
