"""Checks the texts that the operator would write: short, in the user's names, and without search steps."""

import re

from msgspec.structs import astuple

from dra_reports.status.wait_messages import for_people

LONGEST = 250
PRIVATE = re.compile(r"(?<![-\w])pg-|\d+ (search )?steps|\d{4}n\b")


def check_decisions(cluster, decisions):
    """Return the decisions as the operator passes them on."""
    told = for_people(cluster, decisions)
    for one in told.conditions:
        check_text(one.message, LONGEST)
        check_value(told.waits[one.pod.metadata.uid].reason)
    for one in (*told.stale, *told.notices):
        check_text(one.message)
    return told


def check_value(reason) -> None:
    """The value is stored on the pod too, and lists show its fields."""
    for field in astuple(reason):
        if isinstance(field, str):
            check_text(field, LONGEST)
    if not (reason.cause and reason.detail) or not (reason.can_wait or reason.remedy):
        raise AssertionError(f"a value lacks its cause, or the remedy where waiting does not help: {reason}")


def check_text(text: str, longest: float = float("inf")) -> None:
    if len(text) > longest:
        raise AssertionError(f"a condition has {len(text)} characters: {text}")
    if found := PRIVATE.search(text):
        raise AssertionError(f"a message has {found[0]!r}: {text}")
