"""What to say about text that is neither YAML nor JSON."""

from collections.abc import Callable

from dra_cli.manifests.input_limits import MOST_DEPTH

Warn = Callable[[str, str], None]
"""Takes a place and what is suspicious there."""

TOO_DEEP = f"expected less deep nesting: at most {MOST_DEPTH} levels"


class BrokenTextError(ValueError):
    """Text that is neither YAML nor JSON. `place` says where: `line 7, column 3`."""

    def __init__(self, place: str, message: str) -> None:
        super().__init__(f"{place}: {message}")
        self.place = place
        self.message = message


def given_twice(key: str) -> str:
    """Return the warning about a key that a mapping has twice."""
    return f"expected each key once, found {key!r} again: the last one counts, as for kubectl"
