"""A colour and two letters for each queue. The letters tell queues apart where the colour cannot."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import count

from dra_cli.sources.snapshots import CommandSnapshot
from dra_scheduling.jobs.job import GUEST_QUEUE
from dra_scheduling.model.crds.queues import Queue

COLOURS = 8
"""The classes `q0` to `q7` of the style sheet."""


@dataclass(frozen=True)
class QueueMark:
    """The colour and letters of a queue. `colour` is a class of the style sheet."""

    colour: str
    letters: str


NO_QUEUE = QueueMark("q-none", "\N{BULLET}")
GUESTS = QueueMark("q-guests", "~")


class QueueMarks:
    """The marks of a cluster's queues. Those named first get the first colours, and no two get the same letters."""

    def __init__(self, names: Iterable[str]) -> None:
        self._marks: dict[str | None, QueueMark] = {}
        taken: set[str] = set()
        numbers = count(1)
        for index, name in enumerate(dict.fromkeys(names)):
            letters = next((each for each in _abbreviations(name) if each not in taken), None) or str(next(numbers))
            taken.add(letters)
            self._marks[name] = QueueMark(_colour(index), letters)

    @property
    def names(self) -> list[str]:
        """The names of all queues, sorted."""
        return sorted(filter(None, self._marks))

    def __contains__(self, name: str) -> bool:
        """Whether there is such a queue."""
        return name in self._marks

    def __call__(self, name: str | None) -> QueueMark:
        """Return the mark of a queue, or of the guests; a grey one if there is no such queue."""
        return self._marks.get(name, GUESTS if name == GUEST_QUEUE else NO_QUEUE)

    def colour_of(self, name: str | None, index: int) -> str:
        """Return the colour of a plot's band. A name that no queue has gets one after theirs, by the band's `index`."""
        return self(name).colour if name in {None, GUEST_QUEUE, *self._marks} else _colour(len(self.names) + index)


def queue_marks_of(snapshot: CommandSnapshot) -> QueueMarks:
    """Return the marks of the snapshot's Queues: leaves first, and by age, so that a new one recolours no leaf."""
    queues = sorted(snapshot.of(Queue), key=lambda one: one.metadata.creation_timestamp or "")
    parents = {one.spec.parent_queue for one in queues}
    return QueueMarks(sorted((one.metadata.name for one in queues), key=parents.__contains__))


def _colour(index: int) -> str:
    return f"q{index % COLOURS}"


def _abbreviations(name: str) -> Iterator[str]:
    """Yield the first letter with the initial of each further word, then with each other character."""
    words = re.findall(r"[a-z][a-z0-9]*|[0-9]+", name.lower())
    text = "".join(words)
    if text[:1].isalpha():
        for second in [word[0] for word in reversed(words[1:])] + [*text[1:], ""]:
            yield text[0].upper() + second
