"""Where the project keeps what it builds or fetches."""

import os
from pathlib import Path


def cache_root() -> Path:
    """The folder for everything that is built once."""
    base = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(base) / "dra-scheduler"
