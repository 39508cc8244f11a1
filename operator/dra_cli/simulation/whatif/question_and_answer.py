"""The question of a what-if, and its answer."""

import argparse
from enum import Enum

import msgspec

from dra_cli.simulation.preview.queue_changes import QueueChange
from dra_reports.explain.summary.wait_summary import WaitSummary
from dra_reports.text.blocks import Table
from dra_reports.text.problems import InputProblem
from dra_scheduling.model.ids import ObjectKey

PASTED = "manifest"
"""The file name that marks the pasted objects, and that messages show. No such file is ever opened."""
OUT_OF_MEMORY = 3
"""The exit code of a child process that has reached its limit of memory."""


class WhatIfQuestion(msgspec.Struct, frozen=True, kw_only=True):
    """What if this `text` were applied in a `namespace`, at the time `now`?

    `arguments` are the flags of `dra ui`, which give the scheduler's settings. With `schedules_waiting`, the jobs that
    wait already are simulated too, even if there are so many that this takes long.
    """

    text: str
    namespace: str
    now: str
    arguments: argparse.Namespace
    schedules_waiting: bool = False


class PodProspect(Enum):
    """What would become of a pending pod."""

    STARTS = "starts"
    EVICTS = "evicts"
    """It starts once other pods have left its node."""
    NEW_NODE = "new-node"
    WAITS = "waits"
    UNSEEN = "unseen"
    """It is not this scheduler's to place."""


class WhatIfDepth(Enum):
    """How complete an answer is."""

    AHEAD = "ahead"
    """The pasted pods and the first jobs of changed queues were scheduled. Other waiting jobs were skipped."""
    IN_LINE = "in-line"
    """All were scheduled in queue order, as in `dra simulate`."""
    COMPARED = "compared"
    """A second simulation, without the manifest, has also shown what changes for the other jobs."""


class PastedPods(msgspec.Struct, frozen=True, kw_only=True):
    """A row of the answer: a pod of the manifest, and how many `more` of its workload have the same message."""

    pod: ObjectKey
    more: int = 0
    prospect: PodProspect
    queue: str = ""
    node: str = ""
    node_claim: str = ""
    devices: str = ""
    message: str = ""
    wait: WaitSummary | None = None
    """Why they wait, and what would help. Only the first few workloads have it."""


class WhatIfVictim(msgspec.Struct, frozen=True, kw_only=True):
    """A running pod that would be evicted."""

    pod: ObjectKey
    node: str
    queue: str
    reason: str
    preemptor: str


class OtherPod(msgspec.Struct, frozen=True, kw_only=True):
    """A pod that waits already, with its prospect `before` the manifest is applied and `after`."""

    pod: ObjectKey
    before: PodProspect
    after: PodProspect
    message: str


class WhatIfAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """What the manifest changes. With `problems` or a `failure` nothing else is known.

    `spared` counts the running pods that a search for victims left alone, by the reason for that.
    """

    problems: tuple[InputProblem, ...] = ()
    failure: str = ""
    depth: WhatIfDepth = WhatIfDepth.COMPARED
    waiting: int = 0
    """How many pods were pending before the manifest."""
    tried: int = 0
    """How many of those the simulation tried to place."""
    mistakes: tuple[InputProblem, ...] = ()
    """What is probably mistyped, although a cluster would take it."""
    new_queues: tuple[str, ...] = ()
    queues: tuple[QueueChange, ...] = ()
    pods: tuple[PastedPods, ...] = ()
    victims: tuple[WhatIfVictim, ...] = ()
    spared: dict[str, int] = msgspec.field(default_factory=dict)
    node_claims: Table = Table(headers=(), rows=())
    others: tuple[OtherPod, ...] = ()
    notes: tuple[str, ...] = ()

    def count(self, *prospects: PodProspect) -> int:
        """Return how many pods of the manifest have one of these prospects; without any, how many there are."""
        return sum(1 + row.more for row in self.pods if not prospects or row.prospect in prospects)
