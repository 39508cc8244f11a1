"""What a user leaves in the checkout is none of the project's files."""

import shutil
import subprocess
from pathlib import Path

import pytest

from dra_checkout import ROOT, files_in_place, files_of, project_files

OURS = ("Makefile", "docs/index.md", "tests/test_it.py")
BESIDE_OURS = (
    "make.log",
    "kubeconfig",
    "notes.md",
    "scratch.py",
    "pod.yaml",
    "env/lib/module.py",
    "build/site/index.html",
    "dist/install.yaml",
    "docs/.index.md.swp",
    "tests/.hypothesis/example",
    "tests/__pycache__/test_it.pyc",
    "tests/env/pyvenv.cfg",
    "tests/env/lib/__init__.py",
)
needs_git = pytest.mark.skipif(not shutil.which("git"), reason="there is no git")


def write(root: Path, *names: str) -> list[Path]:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).touch()
    return [root / name for name in names]


def track_all(root: Path) -> None:
    subprocess.run("git init -q && git add .", shell=True, cwd=root, check=True)  # noqa: S602  no input


@needs_git
def test_in_a_clone_only_tracked_files_count_that_are_still_there(tmp_path: Path) -> None:
    *ours, deleted = write(tmp_path, *OURS, "docs/deleted.md")
    track_all(tmp_path)
    deleted.unlink()
    write(tmp_path, *BESIDE_OURS, "docs/notes.md", "tests/scratch.py")

    assert files_of(tmp_path) == ours


@needs_git
def test_a_source_archive_goes_by_the_places_of_the_project_even_inside_another_repository(tmp_path: Path) -> None:
    ours = write(tmp_path / "archive", *OURS)
    write(tmp_path / "archive", *BESIDE_OURS)
    track_all(tmp_path)

    assert files_of(tmp_path / "archive") == ours


def test_a_source_archive_would_miss_none_of_our_files() -> None:
    assert set(project_files()) - set(files_in_place(ROOT)) == set()
    assert Path(__file__) in project_files(ROOT / "tests", "commands/*.py")
