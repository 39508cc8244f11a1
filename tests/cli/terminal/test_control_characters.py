"""No text of an object reaches the terminal as a control character."""

import json
import re
from pathlib import Path

import pytest
import yaml

from dra_cases.command import as_list, dra

CODES = "x\x1b[2J\x9b0m\x07\r\nFORGED\u202e"
SHOWN = r"x\x1b[2J\x9b0m\x07\r\nFORGED\u202e"
RAW = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]|^FORGED", re.MULTILINE)


def stored(api: str, name: str, spec: object, **metadata: object) -> dict[str, object]:
    version, kind = api.split()
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "uid": name, **metadata}, "spec": spec}


POD = {"schedulerName": "dra-scheduler", "containers": [{"name": "main", "image": "i"}]}
REQUEST = {"name": "r", "exactly": {"deviceClassName": "c", "selectors": [{"cel": {"expression": CODES}}]}}
DEVICE = {"name": "d", "attributes": {"model": {"string": CODES}}}
TENANT = as_list(
    [
        stored("v1 Pod", "p", POD, annotations={"pod-group-name": CODES}),
        stored("scheduling.run.ai/v2alpha2 PodGroup", "g", {"minMember": 1, "queue": CODES}),
        stored("scheduling.run.ai/v2 Queue", "q", {"parentQueue": CODES}),
        stored("resource.k8s.io/v1 ResourceClaim", "c", {"devices": {"requests": [REQUEST]}}),
        stored(
            "resource.k8s.io/v1 ResourceSlice",
            "s",
            {"driver": "d", "allNodes": True, "pool": {"name": "p", "resourceSliceCount": 1}, "devices": [DEVICE]},
        ),
    ]
)


@pytest.mark.parametrize("form", ["wide", "json"])
@pytest.mark.parametrize("line", ["simulate", "check", "explain pod p", "gangs", "queues", "claims c", "devices"])
def test_control_characters_are_shown_escaped(line: str, form: str) -> None:
    ended = dra(*line.split(), "-f", "-", "-o", form, text=TENANT)

    assert "FORGED" in ended.out
    assert not RAW.search(ended.out + ended.err)


def test_escaping_keeps_columns_in_line_and_values_as_they_are() -> None:
    header, row = dra("devices", "--by", "model", "-f", "-", "-o", "table", text=TENANT).out.splitlines()

    assert row[: header.index("DRIVER")].rstrip() == SHOWN
    assert json.loads(dra("devices", "-f", "-", text=TENANT).out)[0]["model"] == CODES
    assert yaml.safe_load(dra("devices", "-f", "-", "-o", "yaml", text=TENANT).out)[0]["model"] == CODES


@pytest.mark.parametrize(
    "raw",
    [
        {"apiVersion": "example.com/v1", "kind": CODES, "metadata": {"name": "ignored"}},
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": CODES}, "spec": 7},
    ],
)
def test_standard_error_is_escaped_too(raw: dict[str, object]) -> None:
    ended = dra("simulate", "-", text=json.dumps(raw))

    assert SHOWN in ended.err
    assert not RAW.search(ended.err)


def test_the_name_of_a_file_is_escaped(tmp_path: Path) -> None:
    (tmp_path / f"{CODES}.yaml").write_text("[")

    (problem,) = dra("check", str(tmp_path)).problems

    assert SHOWN in problem
