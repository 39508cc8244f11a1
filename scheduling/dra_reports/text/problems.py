"""What is wrong with the input: one line a problem, naming file, object, path and what was expected."""

from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import NamedTuple

from dra_reports.text.control_characters import escaped


class InputProblem(NamedTuple):
    """One reason why an input cannot be used. `object` is `Kind namespace/name`, `path` a JSON path in it.

    Both are empty where a cluster as a whole fails.
    """

    file: str
    object: str
    path: str
    message: str

    def __str__(self) -> str:
        is_whole_file = self.path == "-" and self.object in {"file", "input", "recording"}
        place = (self.file,) if is_whole_file else self[:3]
        # Scripts count lines, and the messages of parsers have several.
        return escaped(": ".join(filter(None, (*place, " ".join(self.message.split())))).strip())


def each_once(problems: Iterable[InputProblem]) -> tuple[InputProblem, ...]:
    """Return the problems in order, without those that another one repeats with a hint."""
    ordered = sorted(set(problems))
    distinct = (
        one for one, after in pairwise(ordered) if one[:3] != after[:3] or not after.message.startswith(one.message)
    )
    return (*distinct, *ordered[-1:])


class UnusableInputError(Exception):
    """The input cannot be used; `problems` says why."""

    def __init__(self, *problems: InputProblem) -> None:
        super().__init__("; ".join(str(problem) for problem in problems))
        self.problems = problems


def raise_if_any(problems: Sequence[InputProblem]) -> None:
    """Raise `UnusableInputError` if there are problems."""
    if problems:
        raise UnusableInputError(*problems)
