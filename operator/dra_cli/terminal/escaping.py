"""JSON and standard error without control characters."""

import codecs
import io
import json
import re
from typing import TextIO

from dra_reports.text.control_characters import BEYOND_C0, escaped

_CONTROL_IN_JSON = re.compile(f"[{BEYOND_C0}]")
_BEYOND_ASCII = re.compile(r"[^\x00-\x7e]")


def escaped_json(text: str, encoding: str | None = None) -> str:
    """Return JSON of the same value without the control characters that JSON itself allows in a string.

    JSON is UTF-8, so for a stream with another `encoding` it is kept to ASCII.
    """
    unsafe = _CONTROL_IN_JSON if codecs.lookup(encoding or "utf-8").name == "utf-8" else _BEYOND_ASCII
    return unsafe.sub(lambda found: json.dumps(found[0])[1:-1], text)


class EscapingStream(io.TextIOBase):
    """A stream that escapes standard error. Each write is one line, so a line break is kept only at its end."""

    def __init__(self, stream: TextIO) -> None:
        self.unescaped = stream

    def write(self, text: str) -> int:
        """Write the text, escaped."""
        line = text.removesuffix("\n")
        self.unescaped.write(escaped(line) + text[len(line) :])
        return len(text)

    def flush(self) -> None:
        """Flush the stream behind this one."""
        if not self.unescaped.closed:
            self.unescaped.flush()

    def fileno(self) -> int:
        """Return the descriptor of the stream behind this one, for programs that are started with it."""
        return self.unescaped.fileno()
