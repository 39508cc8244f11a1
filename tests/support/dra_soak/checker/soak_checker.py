"""The invariants of a soak, and the first one that is broken."""

from collections import Counter

from dra_histories.checker import events as ev
from dra_soak.checker.loose_ends import loose_ends
from dra_soak.checker.safety import Safety
from dra_soak.checker.trouble import Trouble

INVARIANTS = {
    "device": "no device is in use twice, and a bound pod has and keeps what it asked for",
    "limit": "no queue and no NodePool exceeds its limit",
    "right": "every eviction has a right",
    "part": "no gang starts in part, or stays so",
    "leak": "no claim, BindRequest, hold or machine is left over",
    "start": "once the faults stop, every job that fits runs",
    "rest": "once the faults stop, the cluster comes to rest",
    "crash": "nothing raises an exception",
}
LOOSE_SECONDS = 300.0
"""So long a loose end may last while there are no faults, not even in their aftermath."""


class SoakChecker:
    def __init__(self, world, counts: Counter) -> None:
        self._world = world
        self.trouble = Trouble()
        world.books.oldest_view = self.trouble.oldest_view
        self.violation: ev.Violation | None = None
        self.loose: dict[tuple[str, str], float] = {}
        """The loose ends of the last look, each with the time since which it is there."""
        self.safety = Safety(world, self.trouble, self.broken, counts)

    def broken(self, invariant: str, text: str) -> None:
        self.violation = self.violation or ev.Violation(invariant, self._world.now, text)

    def look(self) -> None:
        """Find the loose ends, and report one that has lasted too long."""
        world = self._world
        world.books.now = now = world.now
        self.loose = {one: self.loose.get(one, now) for one in loose_ends(world.stored, world.books)}
        for (invariant, text), since in self.loose.items():
            if now > max(since, self.trouble.ends_at) + LOOSE_SECONDS:
                self.broken(invariant, f"{text}, since {since:.0f}s")
