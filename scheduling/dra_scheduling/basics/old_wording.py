"""What rewrote finished messages up to release 0.14. Only old programs use it."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from dra_deprecated.old_members import warn
from dra_scheduling.model.base import Value

_NAMED_POD = re.compile(r"(?:(?<=\bpod )|(?<=\bpods like ))[a-z0-9]([-.a-z0-9]*[a-z0-9])?")
_NAMED_REQUEST = re.compile(
    r'(?:claim "[^"]*" request|extended resource (\S+) of [a-z ]*container) "[^"]*" \(class ([^ ,)]+)\): '
)


class OldFacts(Value, frozen=True, kw_only=True):
    """The fields of `ReasonFacts` that the scheduler sets, and only old programs read."""

    optional: str = ""
    """A part of the message that a short text may leave out or replace."""
    steps: str = ""
    """The steps that a search has spent without an answer, in words."""


class OldExplanation:
    """What the command's `Explanation` had while steps were edited out of its messages."""

    __slots__ = ()

    @property
    def unfinished(self: Any) -> list[Any]:
        """The refusals of searches that have run out of steps, on nodes and on planned nodes."""
        warn("Explanation", "unfinished", "the refusals with the reason OutOfBudget")
        every = [refusal for group in self.nodes for refusal in group.view.refusals]
        if supply := self.supply:
            every += (refusal for group in supply.groups for refusal in group.view.refusals)
            every += (*(host.refusal for host in supply.hosts), *supply.refusals)
        return [refusal for refusal in every if refusal and refusal.facts.steps]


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


def without_subject(message: str, *, has_one_request: bool = False) -> str:
    """Return a message without classes and selectors, for a page that shows them once."""
    text = re.sub(r" \(class [^ ,)]+(?:, selectors? .*?)?\)(?=: )", "", message)
    return re.sub(r'^claim "[^"]*" request "[^"]*": ', "", text) if has_one_request else text


def without_requests(message: str, counts: Sequence[Any]) -> str:
    """Return a message without what is said once above it: classes, selectors, and the name of an only request."""
    text = without_subject(message) if counts else message
    return text.replace(f'claim "{counts[0].claim}" request "{counts[0].request}": ', "") if len(counts) == 1 else text


def shorter_texts(message: str, asides: Iterable[str]) -> tuple[str, str]:
    """Return a message with only the class or resource of its request, and one that only lacks the selector."""
    for aside in asides:
        message = message.replace(f"{aside})", ")")
    return _NAMED_REQUEST.sub(lambda one: f"{one[1] or one[2]}: ", message), message


def stored_text_of_equal(text: str, job: str, other: str, members: Mapping[str, str]) -> str:
    """Return the text of a gang's refusal with the names of an equal gang."""
    text = re.sub(rf"{re.escape(job)}(?![-.a-z0-9])", lambda _: other, text)
    return _NAMED_POD.sub(lambda one: members.get(one[0], one[0]), text)
