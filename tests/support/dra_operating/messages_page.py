"""The page of messages: the code's causes, remedies and Event names, joined with the meanings in `messages.yaml`."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from dra_operator.roles.scheduler.writers.podgroups import EVENT_REASONS
from dra_scheduling.model.crds.bindrequests import CONSOLIDATE, IDLE, OVERRUN, PREEMPT, RECLAIM
from dra_scheduling.model.eviction_causes import BY_EVICTION_API, MEANINGS, EvictionCause
from dra_scheduling.model.eviction_events import PREEMPTED
from dra_scheduling.queues.quota_waits import WAITING_WITHIN_QUOTA, QuotaWaitCause

NOTES = {
    "No new node would help": "`dra dump | dra simulate - --explain POD` shows the verdict of each instance type.",
    "No eviction would help": "These follow the cause, if the message has room for them.",
}


@cache
def meanings() -> dict[str, Any]:
    """Return the content of `messages.yaml`."""
    return yaml.safe_load(Path(__file__).with_name("messages.yaml").read_text())


def messages_page() -> str:
    """Return the page. Raises `KeyError` for a cause of the code that has no meaning."""
    intros = meanings()["intros"]
    parts = (
        *(intros["page"], *_waits()),
        *(intros["withinQuota"], table(("cause", "meaning", "what to do"), _quota_causes())),
        *(intros["evictions"], table(("reason", "Event", "what happened", "see"), _evictions())),
        *(intros["events"], *_events()),
        *("## Conditions\n", *_conditions()),
    )
    return "\n".join(parts)


def table(headers: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table in Markdown."""
    lines = (f"| {' | '.join(row)} |\n" for row in rows)
    return f"| {' | '.join(headers)} |\n{'|---' * len(headers)}|\n{''.join(lines)}"


def code(names: Iterable[str]) -> str:
    """Return the names in backticks."""
    return ", ".join(f"`{name}`" for name in names)


def _waits() -> Iterator[str]:
    for title, rows in meanings()["waits"].items():
        yield f"### {title}\n" + (f"\n{NOTES[title]}\n" if title in NOTES else "")
        cells = ((code(one["says"]), one["text"], code(one["reasons"])) for one in rows)
        yield table(("the message says", "what to do", "reason"), cells)


def _quota_causes() -> Iterator[tuple[str, ...]]:
    for one in QuotaWaitCause:
        yield code([one]), meanings()["withinQuota"][one], f"{one.remedy[0].upper()}{one.remedy[1:]}."


def _evictions() -> Iterator[tuple[str, ...]]:
    events = (
        dict.fromkeys((PREEMPT, RECLAIM, CONSOLIDATE, OVERRUN, IDLE, EvictionCause.MISSING_NODES), PREEMPTED)
        | EVENT_REASONS
    )
    for one in (*EvictionCause, BY_EVICTION_API):
        has_event = one not in {EvictionCause.NODE_DRAINED, BY_EVICTION_API}
        event = code([events.get(one, one)]) if has_event else "none"
        yield code([one]), event, MEANINGS[one], meanings()["evictions"][one]


def _events() -> Iterator[str]:
    for objects, rows in meanings()["events"].items():
        yield f"### On {objects if objects.startswith(('Job', 'Node', 'Queue')) else objects.lower()}\n"
        yield table(("reason", "meaning"), ((code(names.split(", ")), text) for names, text in rows.items()))


def _conditions() -> Iterator[str]:
    for kind, types in meanings()["conditions"].items():
        rows = [(code([one]), code(names.split(", ")), text) for one in types for names, text in types[one].items()]
        if WAITING_WITHIN_QUOTA in types:
            causes = "[one of these causes](#why-a-job-waits-within-its-quota)"
            rows.append((code([WAITING_WITHIN_QUOTA]), causes, "A job does not get its quota. Otherwise it is absent."))
        yield f"### {kind}\n"
        yield table(("type", "reason", "meaning"), rows)
