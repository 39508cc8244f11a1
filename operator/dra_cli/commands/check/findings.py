"""One thing that is wrong (`error`) or suspicious (`warning`) in one object."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from enum import StrEnum
from itertools import starmap

import msgspec

from dra_reports.text.blocks import Block, counted, paragraph
from dra_reports.text.problems import InputProblem


class Severity(StrEnum):
    """An error can never work as written; a warning may be meant."""

    ERROR = "error"
    WARNING = "warning"


class Remark(msgspec.Struct, frozen=True):
    """A finding without its object: a path in that object, and a message."""

    severity: Severity
    path: str
    message: str
    reason: str = ""
    """That of the refusal that the message quotes, where another check could say the same."""


class Finding(msgspec.Struct, frozen=True, kw_only=True, order=True):
    """A finding as it is shown. `object` is `Kind namespace/name`, `path` a JSON path in it."""

    file: str
    object: str
    path: str
    severity: Severity
    message: str

    @staticmethod
    def of_problem(problem: InputProblem, severity: Severity = Severity.ERROR) -> Finding:
        """Return the finding that a problem of the input is."""
        return Finding(**problem._asdict(), severity=severity)


Remarks = Iterator[Remark]


def findings_blocks(findings: Sequence[Finding], printed: Collection[Finding] = ()) -> list[Block]:
    """Return one line a finding, and how many there are; those that were `printed` elsewhere are only counted."""
    left = [item for item in findings if item not in printed]
    lines = (f"{item.severity}: {item.file}: {item.object}: {item.path}: {item.message}" for item in left)
    errors = sum(item.severity is Severity.ERROR for item in findings)
    text = paragraph(lines)
    unread = f" ({len(printed)} for unusable input, listed on standard error)" if printed else ""
    figures = f"{counted(errors, 'error')}{unread}, {counted(len(findings) - errors, 'warning')}"
    return [text, figures] if text else [figures]


def error(path: str, message: str, reason: str = "") -> Remark:
    """Return a remark about something that can never work as written."""
    return Remark(Severity.ERROR, path, message, reason)


def warning(path: str, message: str, reason: str = "") -> Remark:
    """Return a remark about something that may be meant."""
    return Remark(Severity.WARNING, path, message, reason)


def warnings_of(faults: Iterable[tuple[str, str]]) -> Remarks:
    """Yield a warning for each path and message."""
    return starmap(warning, faults)
