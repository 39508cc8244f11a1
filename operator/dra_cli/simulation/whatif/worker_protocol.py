"""What the runner of what-ifs and its worker send each other.

The worker first gets the scheduler's settings, and then requests. For each `Ask` it writes the line `BEGUN`, a line
of JSON for each answer, and `ENDED` with an exit code.
"""

from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple

from dra_cli.simulation.whatif.question_and_answer import WhatIfQuestion
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import KubernetesObject

BEGUN, ENDED = b"begun", b"ended "


class Put(NamedTuple):
    """New or changed objects, as a list in JSON."""

    objects: bytes


class Forget(NamedTuple):
    """Objects that are gone."""

    names: Sequence[tuple[type[KubernetesObject], ObjectKey]]


class Ask(NamedTuple):
    """A question about the objects so far, and the seconds that it may take."""

    question: WhatIfQuestion
    seconds: float


class Signal(Enum):
    """A request without a value."""

    COMPLETE = auto()
    """All changes of an update have been sent, so the worker can fill its caches."""
    STOP = auto()
    """End the last question, if it still runs."""


WorkerRequest = Put | Forget | Ask | Signal
