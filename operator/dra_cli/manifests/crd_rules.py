"""The rules in CEL of a CustomResourceDefinition, put to cel-python."""

import logging
from dataclasses import dataclass, field
from functools import cache, lru_cache
from typing import Any

import celpy
import re2  # type: ignore[import-untyped]
from celpy.adapter import json_to_cel
from celpy.evaluation import CELEvalError

KEPT_ANSWERS = 4096
Json = Any


def holds(rule: str, value: Json) -> bool:
    """Whether the rule is true with this value as `self`."""
    return _holds(rule, _Subject(repr(value), value))


@dataclass(frozen=True)
class _Subject:
    """A value that is compared by its text, in which 1, 1.0 and true differ."""

    text: str
    value: Json = field(compare=False)


# cel-python takes a millisecond for a rule, and instance types have many equal parts.
@lru_cache(KEPT_ANSWERS)
def _holds(rule: str, subject: _Subject) -> bool:
    try:
        return bool(_program(rule).evaluate({"self": json_to_cel(subject.value)}))
    except CELEvalError, KeyError, TypeError, ValueError:
        # As on a server, a rule that cannot be answered does not hold.
        return False


@cache
def _environment() -> celpy.Environment:
    # Its parser logs each rule at a level that people see.
    logging.getLogger("celpy").setLevel(logging.ERROR)
    return celpy.Environment()


@cache
def _program(rule: str) -> celpy.Runner:
    environment = _environment()
    return environment.program(environment.compile(rule), functions={"find": _find})


def _find(text: celpy.celtypes.StringType, pattern: celpy.celtypes.StringType) -> celpy.celtypes.StringType:
    """Return the first part of the text that the pattern describes (Kubernetes' own function)."""
    found = re2.search(str(pattern), str(text))
    return celpy.celtypes.StringType(found.group(0) if found is not None else "")
