"""The version of an API server, as major and minor."""

import re
from collections.abc import Mapping

ServerVersion = tuple[int, int]


def version_named(text: str) -> ServerVersion | None:
    """Return the version that a text such as `1.38` begins with. Managed clusters say `1.38+`."""
    found = re.match(r"v?(\d{1,9})\.(\d{1,9})", text)
    return None if found is None else (int(found[1]), int(found[2]))


def version_in(answer: Mapping[str, object]) -> ServerVersion | None:
    """Return what a server is or emulates, by its answer to `/version`. Some are built without a version."""
    major, minor = (answer.get(f"emulation{part}") or answer.get(part.lower()) for part in ("Major", "Minor"))
    return version_named(f"{major}.{minor}")
