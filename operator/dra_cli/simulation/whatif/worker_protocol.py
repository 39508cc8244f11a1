"""What the runner of what-ifs and its worker send each other.

The worker gets the settings that the flags give, and then requests. For each `Ask` it writes the line `BEGUN`, a line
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
    """A question about the objects so far, with its budget."""

    question: WhatIfQuestion
    seconds: float


class Signal(Enum):
    """A request without a value."""

    COMPLETE = auto()
    """The objects so far are a state of the cluster."""
    STOP = auto()
    """End the last question, if it still runs."""


WorkerRequest = Put | Forget | Ask | Signal
