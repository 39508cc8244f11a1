"""The values that the steps of one job's attempt take and return."""

from collections.abc import Mapping, Sequence

from msgspec import Struct

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster.pod_placement import HintsOf
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Outcome, Refused


class Attempt(Struct, frozen=True):
    """What every step needs to know about the job that is being tried."""

    members: Sequence[Pod]
    """The pod that was taken from the queue, and the other pending members of its gang."""
    pods: Sequence[Pod]
    """The members that get their places together: the gang's minimum, or else one pod."""
    budget: SearchBudget
    now: float
    hints: HintsOf
    lent: Mapping[str, Hold]
    """By pod UID, the places that are held for the job. They count as free during its attempt."""


class Tried(Struct, frozen=True):
    """The result that the job has outcomes, which took so many search steps."""

    outcomes: Sequence[Outcome]
    steps: int = 0
    refused: Sequence[Refused] = ()
    """The outcomes that a new node or victims might change."""
    is_placed: bool = False

    def updated(self, outcomes: Sequence[Outcome], steps: int = 0) -> Tried:
        """Return the result of a later step, whose outcomes replace those of the same pods."""
        if len(self.outcomes) == len(outcomes) == 1:
            return Tried(outcomes, self.steps + steps)
        by_uid = {one.pod.metadata.uid: one for one in (*self.outcomes, *outcomes)}
        return Tried(list(by_uid.values()), self.steps + steps)


class Deferred(Struct, frozen=True):
    """The result that these pods wait for a search in the background, which may be another job's."""

    pods: Sequence[Pod]
    steps: int = 0
    is_new: bool = False
    """Whether this attempt has handed a search to the background, and the job had none there."""


AttemptResult = Tried | Deferred
