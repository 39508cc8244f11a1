"""The settings of affinity and spread, as flags of `dra` and as variables of the operator."""

import json
import re
from pathlib import Path

import pytest
import yaml

from dra_builders.worlds import manifests
from dra_cases.command import dra
from dra_operator.settings import Settings
from dra_scheduling.settings.setting import SettingsError

WEB = {"app": "web"}
SERVICE = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"selector": WEB}}
WORLD = {
    "nodes": {name: {"labels": {"host": name}} for name in "abc"},
    "objects": {"service": SERVICE},
    "pods": {
        "replica": {"labels": WEB, "runs": "a", "cpu": 4},
        "other": {"runs": "b", "cpu": 2},
        "client": {"runs": "c", "affinity": [{"by": "host", "of": WEB}]},
        "new": {"labels": WEB},
    },
}
BY_RACK = {"topologyKey": "rack", "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}


@pytest.mark.parametrize(
    ("flags", "nodes"),
    [
        ((), ["c"]),
        (("--hard-pod-affinity-weight=0",), ["b"]),
        (("--ignore-preferred-terms-of-existing-pods", "--default-spread=system"), ["b"]),
        (("--hard-pod-affinity-weight=0", "--default-spread=none"), ["a"]),
        ((f"--default-spread={json.dumps([BY_RACK])}",), []),
    ],
)
def test_the_flags_decide_where_a_pod_goes(tmp_path: Path, flags: tuple[str, ...], nodes: list[str]) -> None:
    (tmp_path / "world.yaml").write_text(yaml.safe_dump_all(json.loads(json.dumps(manifests(WORLD)))))

    ended = dra("simulate", str(tmp_path), *flags)

    assert ended.code == 0, ended.err
    assert [one["spec"]["selectedNode"] for one in json.loads(ended.out)["bindRequests"]] == nodes


@pytest.mark.parametrize(
    ("name", "text", "problem"),
    [
        ("default-spread", "zones", "expected system, none or a JSON list"),
        ("default-spread", json.dumps([BY_RACK | {"maxSkew": 0}]), "[0].maxSkew: must be greater than zero"),
        ("default-spread", json.dumps([BY_RACK | {"labelSelector": {}}]), "[0].labelSelector: not allowed"),
        ("hard-pod-affinity-weight", "101", "expected a whole number from 0 to 100"),
    ],
)
def test_both_commands_refuse_a_value_that_cannot_be_used(name: str, text: str, problem: str) -> None:
    assert problem in dra("simulate", "-", f"--{name}", text).err
    with pytest.raises(SettingsError, match=re.escape(problem)):
        Settings.from_environment({}, {f"--{name}": text})
