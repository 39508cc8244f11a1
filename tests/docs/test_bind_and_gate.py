"""The objects on the page about BindRequests and the gate are those that its commands print."""

import json
import shlex
from typing import Any

import pytest
import yaml

from dra_cases.command import dra
from dra_docs import ROOT, blocks, code_spans
from dra_scheduling.model.claims import EXTENDED_CLAIM_ANNOTATION
from dra_scheduling.model.pods import INITIALIZED_LABEL
from dra_scheduling.nodeclaims.conditions import DRIVERS_TAINT
from dra_scheduling.nodeclaims.initialization import EMPTY, NOT_PUBLISHED
from dra_scheduling.waits import WaitKind

PAGE = "docs/start/bind-and-gate.md"


def is_excerpt(shown: Any, whole: Any) -> bool:
    if isinstance(shown, dict):
        return all(key in whole and is_excerpt(one, whole[key]) for key, one in shown.items())
    if isinstance(shown, list):
        return all(any(is_excerpt(one, other) for other in whole) for one in shown)
    return bool(shown == whole)


@pytest.mark.parametrize(("number", "key"), [(0, "bindRequests"), (1, "nodeClaims")])
def test_an_object_is_an_excerpt_of_what_its_command_prints(
    number: int, key: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    _, *words = shlex.split(blocks(PAGE, "sh")[number])

    (printed,) = yaml.safe_load(dra(*words).out)[key]

    assert is_excerpt(yaml.safe_load(blocks(PAGE, "yaml")[number]), printed), json.dumps(printed)


def test_the_names_are_those_of_the_code() -> None:
    names = {
        EXTENDED_CLAIM_ANNOTATION,
        f"{INITIALIZED_LABEL}=true",
        DRIVERS_TAINT,
        EMPTY,
        NOT_PUBLISHED,
        WaitKind.DRA_DRIVER.rule.reason,
    }

    assert names - code_spans(PAGE) == set()
