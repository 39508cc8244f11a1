"""Which of Kubernetes' tests are run, and what their output says."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path

import msgspec

LIST = Path(__file__).parents[2] / "upstream/tests.yaml"
PASSED = "PASS"
NO_RESULT = "NO RESULT"


class Exclusion(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Tests that the operator is not meant to pass, and why."""

    reason: str
    tests: tuple[str, ...]


class Selection(msgspec.Struct, frozen=True, forbid_unknown_fields=True, rename="kebab"):
    """Names as `go test` prints them. A name stands for all its subtests, and `*` for any text in one level."""

    all: tuple[str, ...]
    quick: tuple[str, ...]
    decided_otherwise: tuple[Exclusion, ...]

    @property
    def excluded(self) -> list[str]:
        """The tests that are skipped."""
        return [name for exclusion in self.decided_otherwise for name in exclusion.tests]


def read_selection() -> Selection:
    """The content of tests/upstream/tests.yaml."""
    return msgspec.yaml.decode(LIST.read_bytes(), type=Selection)


def go_pattern(names: Iterable[str]) -> str:
    """The value of -test.run or -test.skip for exactly these tests."""
    return "|".join("/".join(f"^{_expression(level)}$" for level in name.split("/")) for name in names)


def is_within(name: str, parent: str) -> bool:
    """Whether a test is the other one, or a subtest of it."""
    return re.match(f"{_expression(parent)}/", f"{name}/") is not None


def _expression(name: str) -> str:
    return "[^/]*".join(map(re.escape, name.split("*")))


def results_of(output: str, wanted: Sequence[str]) -> dict[str, str]:
    """PASS, FAIL, SKIP or NO RESULT by test, from the output of -test.v.

    A test with subtests is listed only if they all passed and it did not. NO RESULT is for a run that crashed, and
    for a name that matches no test.
    """
    if not re.search(r"^(PASS|FAIL)$", output, re.MULTILINE):
        return dict.fromkeys(wanted, NO_RESULT)
    results = {name: word for word, name in re.findall(r"^ *--- (PASS|FAIL|SKIP): (\S+)", output, re.MULTILINE)}
    results |= {name: NO_RESULT for name in wanted if not any(is_within(other, name) for other in results)}

    def is_listed(name: str) -> bool:
        below = {word for other, word in results.items() if other != name and is_within(other, name)}
        return not below or (below == {PASSED} and results[name] != PASSED)

    return {name: word for name, word in results.items() if is_listed(name)}
