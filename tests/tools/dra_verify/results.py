"""The last result of each suite, and the files that it speaks of."""

import hashlib
from pathlib import Path
from typing import Literal

import msgspec

from dra_checkout import FOLDERS, files_of, git

Outcome = Literal["passed", "failed", "not run"]


class Tree(msgspec.Struct, frozen=True):
    """The checkout at one moment. A result holds for the same `content`, even if that is committed only later."""

    commit: str
    content: str


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """One run of a suite. `failures` counts the earlier runs that failed on the same content."""

    outcome: Outcome
    note: str
    tree: Tree
    started: str
    seconds: float = 0
    log: str = ""
    failures: int = 0


def tree_of(root: Path) -> Tree:
    """The checkout now. New files in the project's folders count, as they may be tests; a log beside them does not."""
    new = git(root, "ls-files", "-z", "--others", "--exclude-standard", "--", *FOLDERS)
    content = hashlib.sha256()
    for path in sorted({*files_of(root), *(root / name for name in new.split("\0"))}):
        if path.is_file():
            content.update(bytes(path.relative_to(root)) + b"\0" + path.read_bytes() + b"\0")
    commit = git(root, "rev-parse", "--short=8", "HEAD")
    is_changed = new or git(root, "--no-optional-locks", "status", "--porcelain", "--untracked-files=no")
    return Tree(f"{commit}+changes" if commit and is_changed else commit or "no commit", content.hexdigest())


def read_result(folder: Path, suite: str) -> Result | None:
    """What is stored, if that can be read."""
    try:
        return msgspec.json.decode((folder / f"{suite}.json").read_bytes(), type=Result)
    except OSError, msgspec.DecodeError:
        return None


def write_result(folder: Path, suite: str, result: Result) -> None:
    """Replaces what is stored."""
    unfinished = folder / f"{suite}.unfinished"
    unfinished.write_bytes(msgspec.json.format(msgspec.json.encode(result)))
    unfinished.replace(folder / f"{suite}.json")
