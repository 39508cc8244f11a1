"""What a test does to the requests of operators, and learns of them, whatever carries the requests."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from dra_cluster.faults import Action, Match, Rule, reset


@dataclass(frozen=True, kw_only=True)
class Recorded:
    """A write that came by; `status` is what the client was told, 0 if nothing."""

    moment: float
    method: str
    path: str
    body: bytes
    status: int


class Disturbances(ABC):
    """Everything passes, except what a rule takes."""

    def __init__(self) -> None:
        self._rules: list[Rule] = []
        self._writes: list[Recorded] = []

    def disturb(self, match: Match, action: Action, *, skip: int = 0, times: int = 1) -> Rule:
        """Adds a rule; rules added earlier come first."""
        rule = Rule(match=match, action=action, skip=skip, times=times)
        self._rules.append(rule)
        return rule

    def calm(self) -> None:
        """Removes every rule."""
        self._rules.clear()

    @contextmanager
    def disturbed(self, match: Match, action: Action) -> Iterator[Rule]:
        """A rule for every matching request, for as long as the block lasts."""
        rule = self.disturb(match, action, times=0)
        try:
            yield rule
        finally:
            self._rules.remove(rule)

    def writes(self, match: Match | None = None) -> list[Recorded]:
        """The writes that came by, oldest first."""
        wanted = match or Match()
        return [one for one in list(self._writes) if wanted.fits(one.method, one.path, one.body)]

    @abstractmethod
    def freeze_watches(self, path: str = "") -> int:
        """Leaves watches open and silent, as a firewall that forgot them would; returns how many. New ones work."""

    @abstractmethod
    def end_watches(self, path: str = "") -> int:
        """Tells watches that their version is too old and ends them; returns how many."""

    @contextmanager
    def silenced(self, path: str) -> Iterator[None]:
        """No watch of a kind hears anything during the block, or finds out that it is behind; then all begin anew."""
        with self.disturbed(Match(method="GET", path=rf"{path}\?(limit=1\b|.*watch=)"), reset()):
            self.freeze_watches(path)
            try:
                yield
            finally:
                self.end_watches(path)

    def rule_for(self, method: str, path: str, body: bytes) -> Rule | None:
        """The rule that takes a request; it is counted there."""
        return next((one for one in self._rules if one.takes(method, path, body)), None)

    def record(self, write: Recorded) -> None:
        """Keeps a write for `writes`."""
        self._writes.append(write)
