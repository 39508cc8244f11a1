"""Control characters as visible text. The author of an object must not control its reader's terminal."""

import re

# Beside C0, DEL and C1: the separators of lines and paragraphs, and what changes the direction of text.
BEYOND_C0 = r"\x7f-\x9f\u2028-\u202e\u2066-\u2069"
_CONTROL = re.compile(rf"[\x00-\x1f{BEYOND_C0}]")


def escaped(text: str) -> str:
    r"""Return the text as one line, with each control character as Python writes it: `\n`, `\x1b`."""
    return text if text.isprintable() else _CONTROL.sub(lambda found: ascii(found[0])[1:-1], text)
