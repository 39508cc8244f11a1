"""Keeps a clock for each job that seems to wait without a good reason, and counts how much waiting was judged.

Such a state may pass, and must not last. Its clock stands still while the job's wait is not judged.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from dra_histories.checker import events as ev
from dra_histories.checker.asks import ask_of
from dra_histories.checker.books import Books, Gang
from dra_histories.checker.starvation import is_set_back
from dra_histories.checker.verdicts import RIGHT, UNJUDGED, Verdict, Verdicts

LOOK_SECONDS = 100.0
PATIENCE = {
    "deadlock": 300.0,
    "waste": 300.0,
    "rollout": 300.0,
    "invert": 150.0,
    "strand": 150.0,
    "loss": 150.0,
    "share": 300.0,
    "phantom": 300.0,
    "starve": 900.0 + 3 * ev.SMALL_SECONDS,
}
"""So long a state may last. A starving job reserves after 15 minutes, awaits a small job ahead, and then the rest."""
IN_FAULT = Verdict("fault", "")
TIMED = Verdict(RIGHT, "it has to start within a bound")
Faults = Iterator[tuple[str, str]]


@dataclass
class _Clock:
    since: float
    seconds: float = 0.0


class Waits:
    """Is shown each event before the books are. It adds the seconds that jobs wait to `waited`, by verdict."""

    def __init__(self, books: Books, waited: Counter[Verdict]) -> None:
        self._books, self._waited = books, waited
        self._clocks: dict[tuple[Gang, str], _Clock] = {}
        self.has_suspects = False
        """Whether there is a state that must not last, and that only more time can decide."""
        self._yielding: set[Gang] = set()
        """The jobs that a small one has passed rightly, as the rest of its stream will."""

    def see(self, event: ev.Event) -> None:
        books = self._books
        if not isinstance(event, ev.Bound | ev.NodeSet | ev.QueueSet | ev.Needs):
            return
        started = books.pods[event.pod].gang if isinstance(event, ev.Bound) else None
        for gang, invariant in list(self._clocks):
            ask = ask_of(books, gang) if invariant == "starve" else None
            if gang is started or (ask and is_set_back(books, ask, event)):
                del self._clocks[gang, invariant]
                if started and started.workload.is_small:
                    self._yielding.add(gang)

    def until(self, end: float) -> Faults:
        """Let time pass without an event."""
        books = self._books
        while books.now < end:
            verdicts = Verdicts(books)
            then = min(books.now + LOOK_SECONDS, end) if verdicts.waiting else end
            before, self._clocks, self.has_suspects = self._clocks, {}, False
            if books.now < books.down_until:
                then = min(then, books.down_until)
                self._waited[IN_FAULT] += (then - books.now) * len(verdicts.waiting)
            else:
                for gang in verdicts.waiting:
                    yield from self._judge(gang, verdicts, before, then - books.now)
            books.now = then

    def _judge(self, gang: Gang, verdicts: Verdicts, before: dict[tuple[Gang, str], _Clock], seconds: float) -> Faults:
        on_room = verdicts.on_room(gang)
        found = [one for one in (on_room, verdicts.on_starvation(gang)) if one]
        suspect = [one for one in found if one.is_suspect]
        self._waited[next((one for one in found if one.kind == UNJUDGED), TIMED if suspect else on_room)] += seconds
        if on_room.kind == UNJUDGED:
            self._clocks |= {key: one for key, one in before.items() if key[0] is gang and key[1] != "starve"}
        for invariant, text in suspect:
            clock = self._clocks[gang, invariant] = before.get((gang, invariant)) or _Clock(self._books.now)
            clock.seconds += seconds
            if clock.seconds > PATIENCE[invariant]:
                yield invariant, f"{text}, since {clock.since:.0f}s"
            elif invariant != "starve" or gang not in self._yielding:
                self.has_suspects = True


def judged_part(waited: Mapping[Verdict, float]) -> float:
    """Return the part of the waiting time outside faults that was judged."""
    calm = sum(seconds for one, seconds in waited.items() if one != IN_FAULT)
    return sum(seconds for one, seconds in waited.items() if one.kind == RIGHT) / calm if calm else 1.0


def account(waited: Counter[Verdict]) -> str:
    """Return how much of the waiting time was judged, and a line for each cause."""
    if not (calm := waited.total() - waited[IN_FAULT]):
        return "no waits were judged"
    hours = f"{calm / 3600:,.1f} hours that jobs waited outside faults ({waited[IN_FAULT] / 3600:,.1f} more in faults)"
    causes = sorted(waited.keys() - {IN_FAULT}, key=lambda one: (one.kind, -waited[one]))
    lines = (f"{waited[one] / calm:7.1%} {one.kind}: {one.text}" for one in causes)
    return "\n".join([f"judged {judged_part(waited):.1%} of the {hours}", *lines])
