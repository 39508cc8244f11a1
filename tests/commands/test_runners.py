"""What the workflows meet on GitHub's runners: older programs on PATH, and no root."""

import shlex
from pathlib import Path

import pytest
import yaml

from dra_checkout import ROOT
from dra_tools import programs
from dra_verify.catalogue import SUITES


@pytest.mark.parametrize(
    ("script", "is_used"),
    [("echo v4.2.4+g1234567", True), ("echo v3.21.4+g1234567", False), ("echo v4.2.4; exit 1", False), (":", False)],
)
def test_a_program_on_path_is_used_only_if_it_is_new_enough(script, is_used, tmp_path, monkeypatch):
    helm = tmp_path / "helm"
    helm.write_text(f"#!/bin/sh\n{script}\n")
    helm.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(programs, "install_package", lambda _: Path("pinned"))

    # Past the cache, which other tests use.
    assert programs.find.__wrapped__("helm") == (helm if is_used else Path("pinned/helm"))


def test_every_program_has_an_oldest_version():
    assert programs.OLDEST.keys() == programs.PACKAGES.keys()


def test_the_night_runs_every_suite_that_needs_no_root():
    steps = yaml.safe_load((ROOT / ".github/workflows/nightly.yml").read_text())["jobs"]["verify"]["steps"]
    (command,) = (one["run"] for one in steps if one.get("run", "").startswith("make verify"))

    asked = set(shlex.split(command)[-1].removeprefix("ONLY=").split())

    assert asked == {"smoke" if one.name.startswith("smoke-") else one.name for one in SUITES} - {"e2e"}
