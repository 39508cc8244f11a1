"""The code and manifests of an earlier release, from the history of this checkout."""

from pathlib import Path

import pytest

from dra_checkout import ROOT, git
from dra_checkout.other_commits import unpacked
from dra_controlplane.cache import cache_root
from dra_controlplane.go_build import only_one_builder


def tree_of(commit: str) -> Path:
    """Return a folder with them, which nobody may change. Skips the test in a checkout without that commit.

    It is kept in the cache, since compiling a release's modules takes longer than the commands that tests run there.
    """
    if not git(ROOT, "cat-file", "-t", commit):
        pytest.skip(f"the commit {commit} is not in the history of this checkout")
    tree = cache_root() / "releases" / commit
    with only_one_builder(tree.parent, print):
        if not tree.exists():
            unpacked(commit, unfinished := tree.with_suffix(".unfinished"))
            unfinished.rename(tree)
    return tree
