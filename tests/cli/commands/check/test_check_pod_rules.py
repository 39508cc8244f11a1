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


SPREAD = {"topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule", "maxSkew": 1}
PREFERRED = [{"weight": 10**40, "podAffinityTerm": {"topologyKey": "zone"}}]
TOO_LARGE = {
    "maxSkew": {"topologySpreadConstraints": [SPREAD | {"maxSkew": 10**40}]},
    "minDomains": {"topologySpreadConstraints": [SPREAD | {"minDomains": 10**40}]},
    "weight": {"affinity": {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": PREFERRED}}},
}


@pytest.mark.parametrize("field", TOO_LARGE)
def test_a_number_beyond_32_bits_is_an_error_with_its_path(field: str) -> None:
    spec = {"schedulerName": "dra-scheduler", "containers": [{"name": "c", "image": "i"}], **TOO_LARGE[field]}

    found = findings(as_list([{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}, "spec": spec}]))

    assert [one for one in found if re.match(rf"error .*\[0\]\.{field}: .*214748364", one)], found
