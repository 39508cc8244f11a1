"""Which tests are the quick ones of `make test`. tests/README.md has the rule in words."""

from functools import cache
from pathlib import Path

import pytest

TESTS = Path(__file__).parents[2]
LONG_FOLDERS = tuple(TESTS / name for name in ("soak", "histories", "bench", "oracle"))
LONG_MARKS = frozenset({"slow", "long", "tools", "chromium", "prometheus"})
SMOKE_FOLDER = TESTS / "cluster"
# These fixtures are built with Go, like the control plane, so their tests belong to the second half.
ORACLES = frozenset({"kubernetes", "kube_scheduler"})


def half_of(item: pytest.Item) -> str:
    """`server` for a test that needs Kubernetes' programs, else `unit`."""
    needs_go = item.get_closest_marker("controlplane") or not ORACLES.isdisjoint(getattr(item, "fixturenames", ()))
    return "server" if needs_go else "unit"


def tier_of(item: pytest.Item) -> str:
    """`quick` or `rest`."""
    marks, half = {mark.name for mark in item.iter_markers()}, half_of(item)
    is_cheap = "smoke" in marks if half == "server" else LONG_MARKS.isdisjoint(marks)
    return "quick" if is_cheap and may_hold_quick_tests(item.path, half) else "rest"


@cache
def may_hold_quick_tests(path: Path, half: str | None) -> bool:
    """Whether `make test` has to read this file or folder."""
    if half == "server":
        return path.is_relative_to(SMOKE_FOLDER) or SMOKE_FOLDER.is_relative_to(path)
    return not any(map(path.is_relative_to, LONG_FOLDERS))
