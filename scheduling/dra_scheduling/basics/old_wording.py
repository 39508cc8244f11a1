"""What rewrote finished messages up to release 0.14. Only old programs use it."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from dra_scheduling.model.base import Value

_NAMED_POD = re.compile(r"(?:(?<=\bpod )|(?<=\bpods like ))[a-z0-9]([-.a-z0-9]*[a-z0-9])?")
_NAMED_REQUEST = re.compile(
    r'(?:claim "[^"]*" request|extended resource (\S+) of [a-z ]*container) "[^"]*" \(class ([^ ,)]+)\): '
)


class OldFacts(Value, frozen=True, kw_only=True):
    """The fields of `ReasonFacts` that the scheduler no longer sets."""

    optional: str = ""
    steps: str = ""
    answer: str = ""


def without_repeated_hints(text: str, reasons: Iterable[Any]) -> str:
    """Return a line that was made of these reasons without the repetitions of their asides."""
    for aside in dict.fromkeys(aside for reason in reasons for aside in reason.asides):
        # With the bracket, since a selector may go on where another one ends.
        head, found, tail = text.partition(f"{aside})")
        text = head + found + tail.replace(f"{aside})", ")")
    return text


def without_steps(text: str, reasons: Iterable[Any]) -> str:
    """Return a text that was made of these reasons without their counts of search steps."""
    for steps in filter(None, (one.facts.steps for one in reasons)):
        text = text.replace(steps, "within the search limit")
    return text


def shorter_texts(message: str, asides: Iterable[str]) -> tuple[str, str]:
    """Return a message with only the class or resource of its request, and one that only lacks the selector."""
    for aside in asides:
        message = message.replace(f"{aside})", ")")
    return _NAMED_REQUEST.sub(lambda one: f"{one[1] or one[2]}: ", message), message


def stored_text_of_equal(text: str, job: str, other: str, members: Mapping[str, str]) -> str:
    """Return the text of a gang's refusal with the names of an equal gang."""
    text = re.sub(rf"{re.escape(job)}(?![-.a-z0-9])", lambda _: other, text)
    return _NAMED_POD.sub(lambda one: members.get(one[0], one[0]), text)
