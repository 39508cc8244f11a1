"""The generated pages of messages and JSON keys have what the code can write, and nothing else."""

import json
import re
import shlex
from collections.abc import Iterator

import pytest

from dra_binder.ports import WaitCause
from dra_cases.command import dra
from dra_docs import ROOT, code_spans, text_of
from dra_operating import reasons_in_code as code
from dra_operating.messages_page import meanings

pytestmark = pytest.mark.slow

PAGE = "docs/reference/messages.md"
# Reasons of API errors and of the scheduler's own records, those that it only reads, and those of kwok's pods.
NOT_SHOWN = {
    *("Conflict", "FieldPruned", "NoContract", "Unreadable", "Deleted", "PoolIncomplete", "PoolSuperseded"),
    *("NotTriggerScaleUp", "TriggeredScaleUp", "Completed", "PodCompleted"),
}
WAITS = [row for rows in meanings()["waits"].values() for row in rows]
EVENTS = {name for rows in meanings()["events"].values() for names in rows for name in names.split(", ")}
TYPES = {name: rows for types in meanings()["conditions"].values() for name, rows in types.items()}


def test_every_reason_in_the_code_is_on_the_page() -> None:
    assert code.all_reasons() - code_spans(PAGE) == NOT_SHOWN


def test_every_reason_of_an_event_is_among_the_events() -> None:
    assert {*code.event_reasons(), *(one.value for one in WaitCause)} - EVENTS == set()


def test_every_type_of_condition_is_among_the_conditions() -> None:
    assert code.condition_types() - TYPES.keys() == set()


def test_every_name_on_the_page_is_in_the_code() -> None:
    of_kinds = [rows for types in meanings()["conditions"].values() for rows in types.values()]
    reasons = {name for rows in of_kinds for names in rows for name in names.split(", ")}
    of_waits = {name for row in WAITS for name in row["reasons"]}

    assert {*EVENTS, *TYPES, *reasons, *of_waits} - set(code.texts()) == set()


def test_every_quoted_piece_of_a_message_is_in_a_text_of_the_code() -> None:
    pieces = {piece.strip() for row in WAITS for text in row["says"] for piece in text.split("…")}
    texts = "\n".join(code.texts())

    assert len(pieces) > 100
    assert {piece for piece in pieces if piece not in texts} == set()


def keys_in(value: object, skipped: set[str]) -> Iterator[str]:
    if isinstance(value, list):
        yield from (key for one in value for key in keys_in(one, skipped))
    elif isinstance(value, dict):
        yield from value
        yield from (key for name, one in value.items() if name not in skipped for key in keys_in(one, skipped))


@pytest.mark.parametrize(
    "command",
    [
        "jobs -f waiting-cluster.yaml",
        "queues -f quota-wait-cluster.yaml",
        "gangs -f evictions-cluster.yaml",
        "devices -f nvidia-cluster.yaml",
        "devices -f nvidia-cluster.yaml --by node",
        "claims -f failures-cluster.yaml",
        "explain podgroup train -f waiting-cluster.yaml",
        "explain pod asr -f quota-wait-cluster.yaml",
        "simulate evictions-cluster.yaml --evict --explain default/sweep-1",
        "simulate nvidia-cluster.yaml nvidia-pods.yaml",
        "simulate replay-cluster.yaml --jobs replay-jobs.csv --nodes 7 --no-queues",
    ],
)
def test_every_key_that_a_command_prints_is_on_the_page(command: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT / "docs/examples")
    # These hold Kubernetes objects, or have the user's names as keys.
    amounts = {"deserved", "limit", "fairShare", "allocated", "allocatedNonPreemptible", "requested"}
    skipped = {"bindRequests", "attributes", "spared", "bySize", "byQueue", "byPlugin", *amounts}
    skipped |= {"devices"} if command.startswith("jobs") else set()

    printed = set(keys_in(json.loads(dra(*shlex.split(command), "-o", "json").out), skipped))

    assert printed
    assert printed - set(re.findall(r"`(\w+)`", text_of("docs/reference/json.md"))) == set()
