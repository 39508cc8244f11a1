"""What `dra check` finds in affinity, spread constraints and storage: the cases of `pod_rules.yaml`."""

import re
from pathlib import Path

import pytest

from dra_builders.worlds import manifests
from dra_cases.case_files import load_yaml
from dra_cases.command import as_list, findings

CASES = load_yaml(Path(__file__).with_name("pod_rules.yaml").read_text())
NODES = {"a1": {"labels": {"zone": "a"}}, "b1": {"labels": {"zone": "b"}}}


@pytest.mark.parametrize("name", CASES)
def test_check_finds_this_and_nothing_else(name: str) -> None:
    world = {"nodes": NODES, "pools": {}, **CASES[name]}
    patterns = world.pop("finds", [])

    found = findings(as_list(manifests(world)))

    assert len(found) == len(patterns), found
    for finding, pattern in zip(found, patterns, strict=True):
        assert re.fullmatch(re.escape(pattern).replace(r"\*", ".*"), finding), finding
