"""The guards before a release is published."""

import os
import subprocess

import pytest

from dra_checkout import ROOT
from dra_scheduling import __version__


def make(*words, **variables):
    environment = {"PATH": os.environ["PATH"], **variables}
    return subprocess.run(["make", *words], cwd=ROOT, env=environment, capture_output=True, text=True, check=False)


def test_the_tag_of_the_version_passes():
    assert make("check-tag", TAG=f"v{__version__}").returncode == 0


@pytest.mark.parametrize("tag", ["", "v0.0.1", __version__, f"v{__version__}-rc1"])
def test_no_other_tag_is_published(tag):
    ended = make("publish", TAG=tag)

    assert (ended.returncode, ended.stdout) == (2, "")
    assert f"must be v{__version__}" in ended.stderr
