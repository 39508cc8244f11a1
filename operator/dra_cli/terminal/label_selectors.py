"""Label selectors as kubectl's `-l` takes them: `a=b,c!=d,e in (f,g),h notin (i),j,!k,l>1,m<2`."""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

NAME = r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
DNS_LABEL = r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?"
KEY = rf"(?:{DNS_LABEL}(?:\.{DNS_LABEL})*/)?{NAME}"
VALUE = rf"\s*(?:{NAME}\s*)?"
FORMS = (
    rf"(?P<operator>!?)\s*(?P<key>{KEY})(?P<values>)",
    rf"(?P<key>{KEY})\s*(?P<operator>==?|!=)(?P<values>{VALUE})",
    rf"(?P<key>{KEY})\s+(?P<operator>in|notin)\s*\((?P<values>{VALUE}(?:,{VALUE})*)\)",
    rf"(?P<key>{KEY})\s*(?P<operator>[<>])\s*(?P<values>[0-9]{{1,19}})",
)
NEGATIONS = frozenset({"!", "!=", "notin"})
COMMA_OUTSIDE_OF_A_SET = r",(?![^()]*\))"
EXPECTED = "expected KEY, !KEY, KEY=VALUE, KEY!=VALUE, KEY in (A,B), KEY notin (A,B), KEY>NUMBER or KEY<NUMBER"


class SelectorTerm(NamedTuple):
    """One requirement. The operator of a bare key is empty."""

    key: str
    operator: str
    values: tuple[str, ...]

    def holds(self, labels: Mapping[str, str]) -> bool:
        """Whether an object with these labels meets the requirement."""
        value = labels.get(self.key)
        match self.operator:
            case "":
                return value is not None
            case "!":
                return value is None
            case "!=" | "notin":
                return value not in self.values
            case ">" | "<" if value is not None and value.isdecimal():
                bound = int(self.values[0])
                return int(value) > bound if self.operator == ">" else int(value) < bound
            case _:
                return value in self.values


class Selector(NamedTuple):
    """Requirements that all have to hold, and the text that they were read from. Without any, everything matches."""

    terms: tuple[SelectorTerm, ...] = ()
    text: str = ""

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Whether an object with these labels is selected."""
        return all(term.holds(labels) for term in self.terms)

    def matches_together(self, parts: Sequence[Mapping[str, str]]) -> bool:
        """Whether a whole is selected that has the labels of all its parts: `a=b` needs one part, `a!=b` all."""
        return all((all if term.operator in NEGATIONS else any)(map(term.holds, parts)) for term in self.terms)


def parse_selector(text: str) -> Selector:
    """Return the selector of a text. Raises `ValueError`."""
    parts = re.split(COMMA_OUTSIDE_OF_A_SET, text) if text.strip() else []
    return Selector(tuple(_term(part.strip()) for part in parts), text)


def _term(text: str) -> SelectorTerm:
    for form in FORMS:
        if found := re.fullmatch(form, text):
            return SelectorTerm(found["key"], found["operator"], tuple(map(str.strip, found["values"].split(","))))
    raise ValueError(f"{EXPECTED}, got {text!r}")
