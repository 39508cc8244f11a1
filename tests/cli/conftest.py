from collections.abc import Callable
from pathlib import Path

import pytest

from dra_cli.manifests.crd_schema import refused_by_schema


@pytest.fixture(scope="session", autouse=True)
def _rules_of_crds_are_ready() -> None:
    """At its first rule cel-python raises the recursion limit, which Hypothesis refuses during a test."""
    requirement = {"key": "zone", "operator": "Exists"}
    spec = {"template": {"spec": {"requirements": [requirement]}}}
    refused_by_schema({"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "spec": spec})


@pytest.fixture
def write(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[str, str], str]:
    """Writes a file of a temporary folder, in which the test also runs, and returns its relative name."""
    monkeypatch.chdir(tmp_path)

    def file(name: str, text: str) -> str:
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return name

    return file
