"""`dra` run in this process."""

import io
import json
import sys
from collections.abc import Iterable
from contextlib import redirect_stderr, redirect_stdout
from typing import NamedTuple

from dra_cli.__main__ import main


class Ended(NamedTuple):
    """How a command ended: its exit code and what it wrote."""

    code: int
    out: str
    err: str

    @property
    def problems(self) -> list[str]:
        """The lines on standard error."""
        return self.err.splitlines()


def dra(*words: str, text: str = "") -> Ended:
    """Run one command with `text` as its standard input."""
    out, err, standard_input = io.StringIO(), io.StringIO(), sys.stdin
    sys.stdin = io.TextIOWrapper(io.BytesIO(text.encode()))
    try:
        with redirect_stdout(out), redirect_stderr(err):
            code = main(words)
    except SystemExit as end:
        code = int(end.code or 0)
    finally:
        sys.stdin = standard_input
    return Ended(code, out.getvalue(), err.getvalue())


def as_list(objects: Iterable[object]) -> str:
    """Return manifests as the text of one `List`."""
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)})


def findings(*texts: str) -> list[str]:
    """Return `severity object path: message` of all that `dra check` finds in these documents."""
    ended = dra("check", "-", "-o", "json", text="\n---\n".join(texts))
    found = json.loads(ended.out)
    assert ended.code == (2 if ended.err else any(item["severity"] == "error" for item in found))
    return [f"{item['severity']} {item['object']} {item['path']}: {item['message']}" for item in found]


def is_whole_problem(line: str) -> bool:
    """Whether a line has file, object, path and message, or is about an empty file, which has no object."""
    return len(line.split(": ", 3)) == 4 or line.endswith(": expected at least one object, as YAML or JSON")
