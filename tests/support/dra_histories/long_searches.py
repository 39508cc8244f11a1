"""A scheduler whose searches take long, as in a large cluster: they go to the background, and results come late.

It checks the victims of a result a node at a time. With the product's portion, no history would have a second one.
"""

from itertools import chain, repeat
from math import inf
from random import Random
from types import SimpleNamespace
from unittest.mock import patch

from msgspec.structs import replace

from dra_cli.emulation.loaded_manifests import FILE_SETTINGS
from dra_operator.roles.scheduler.background import FOREGROUND_SECONDS
from dra_scheduling.cycle.background.early_checks import EarlyChecks
from dra_scheduling.cycle.events import SearchEnded
from dra_scheduling.cycle.scheduler import Scheduler

LONG_SHARE = 0.8
SEARCH_SECONDS, PORTION_SECONDS = (0.0, 0.5, 2.0), (0.0, 1.0)


class SlowScheduler(Scheduler):
    """The dice say what takes how long."""

    def __init__(self, dice: Random, settings, reporter) -> None:
        self._dice, self._now, self._busy_until = dice, 0.0, 0.0
        self._results: list[tuple[float, SearchEnded]] = []
        deadlines, background = SimpleNamespace(start=self._deadline), SimpleNamespace(start=self._search)
        settings = replace(settings, cooldown_seconds=FILE_SETTINGS.cooldown_seconds, plan=FILE_SETTINGS.plan)
        settings = replace(settings, patience_seconds=FOREGROUND_SECONDS)
        super().__init__(settings, reporter=reporter, deadlines=deadlines, background=background)

    def next_time(self) -> float | None:
        own = super().next_time()
        when = min([inf if own is None else own, *(due for due, _ in self._results)])
        return None if when == inf else max(when, self._busy_until)

    def decide(self, now: float):
        self._now = now
        ended = [event for due, event in self._results if due <= now]
        self._results = [(due, event) for due, event in self._results if due > now]
        with patch(f"{EarlyChecks.__module__}.PORTION", 1):
            for event in ended:
                self.observe(event, now)
            if any(one.unchecked for one in self._loop.searches.by_key.values()):
                # The cluster may change before the next portion, and before the job's attempt.
                self._busy_until = now + self._dice.choice(PORTION_SECONDS)
            return super().decide(now)

    def _deadline(self, seconds: float):
        if seconds > FOREGROUND_SECONDS or self._dice.random() > LONG_SHARE:
            return lambda: False
        return chain([False] * self._dice.randrange(3), repeat(True)).__next__  # noqa: FBT003  the answer itself

    def _search(self, number: int, search) -> None:
        self._results.append((self._now + self._dice.choice(SEARCH_SECONDS), SearchEnded(number, search())))
