"""Fits a text into a number of characters by leaving out its least important parts, never a part of a word."""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

LONGEST_NAME = 40
"""Only a longer name is shortened, and only if the text does not fit otherwise."""
_NAME = re.compile(rf"(?<![-.\w])(?!(?:[A-Z]\w*\.)?spec\.)[-.\w]{{{LONGEST_NAME + 1},}}", re.ASCII)
"""The path of a field is no such name: it is of use only in full."""
_KEPT_END = 12
"""Generated names differ at their end."""
_MORE = " ..."
SHORTEST_PART = 50
LONGEST_CLAUSE = 100
"""A longer clause is kept in part, if that leaves room for more important ones."""


class Form(NamedTuple):
    """One wording of a clause. The lowest `rank` is the most important; with `may_cut`, its beginning is of use."""

    rank: int
    text: str
    may_cut: bool = False
    gist: str = ""
    """What it says apart from figures that change all the time, if it has any."""


class Clause(NamedTuple):
    """A part of a text in several `forms`, the shortest first.

    Clauses in a row may share a `lead`, which stands before the first of them that is kept.
    """

    forms: Sequence[Form]
    lead: str = ""


class KeptClauses(NamedTuple):
    """The clauses that fit, in their order and with their leads, and what they say apart from changing figures."""

    texts: tuple[str, ...]
    gists: frozenset[str]


def fitted(clauses: Sequence[Clause], room: int, finish: Callable[[str], str] = str) -> KeptClauses:
    """Return the clauses with as many forms as fit by rank. Those of rank 0 are kept even if they do not fit."""
    chosen: dict[int, str] = {}
    gists: dict[int, str] = {}
    forms = ((place, form) for place, one in enumerate(clauses) for form in one.forms)
    for place, (rank, text, may_cut, gist) in sorted(forms, key=lambda one: one[1].rank):
        excess = len(finish("; ".join(_with_leads(clauses, chosen | {place: text})))) - room if rank else 0
        if excess <= 0:
            chosen[place], gists[place] = text, gist or text
        elif may_cut and len(text) - excess > max(SHORTEST_PART, len(chosen.get(place, ""))):
            chosen[place], gists[place] = shortened(text, len(text) - excess), gist or text
    said = frozenset(clauses[place].lead + gist for place, gist in gists.items())
    return KeptClauses(tuple(map(finish, _with_leads(clauses, chosen))), said)


def shortened(text: str, room: int) -> str:
    """Return a text that fits: with long names shortened, else up to the end of a phrase, else of a word."""
    if len(text) > room:
        text = _with_short_names(text)
    if len(text) <= room:
        return text
    start = max((one for one in _phrase_starts(text[: room + 2]) if len(one) <= room), key=len, default="")
    if len(start) >= room // 2:
        return start
    close = ")" * (text.count("(", 0, room) > text.count(")", 0, room))
    kept = text[: room - len(_MORE + close) + 1]
    kept = kept.rpartition(" ")[0].rstrip(",;:") or kept[:-1]
    return kept + _MORE + (close if kept.count("(") > kept.count(")") else "")


def beginnings(text: str) -> list[str]:
    """Return the wordings of a text that lose only whole phrases or the middle of long names, the shortest first."""
    short = _with_short_names(text)
    return list(dict.fromkeys((*_phrase_starts(short), short, text)))


def _with_short_names(text: str) -> str:
    return _NAME.sub(lambda one: f"{one[0][: LONGEST_NAME - _KEPT_END - 3]}...{one[0][-_KEPT_END:]}", text)


def _with_leads(clauses: Sequence[Clause], chosen: dict[int, str]) -> list[str]:
    texts, lead = [], ""
    for place in sorted(chosen):
        texts.append(chosen[place] if clauses[place].lead == lead else clauses[place].lead + chosen[place])
        lead = clauses[place].lead
    return texts


def _phrase_starts(text: str) -> Iterator[str]:
    """Yield the beginnings of a text that end with a phrase, with their brackets closed."""
    depth = 0
    for found in re.finditer(r" \(|[;,] |[()]", text):
        if found[0] == "; " or (not depth and " " in found[0]):
            yield text[: found.start()] + ")" * depth
        depth = max(depth + found[0].count("(") - found[0].count(")"), 0)
