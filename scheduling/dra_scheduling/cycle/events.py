"""What the scheduling loop observes: changes of objects, and how its own writes ended."""

from enum import Enum

import msgspec

from dra_scheduling.cycle.background.search_results import BackgroundResult
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.wire import KubernetesObject


class WriteResult(Enum):
    """How a write to the API server ended."""

    DONE = "Done"
    CONFLICT = "Conflict"
    """HTTP status 409: the object is not as it was when the decision was made."""
    THROTTLED = "Throttled"
    """HTTP status 429: the API server asks for a pause."""
    LOST = "Lost"
    """There was no answer: the write may have been applied."""
    UNSETTLED = "Unsettled"
    """The write may still be applied. Its pod keeps its room and holds up no other decision; another result follows."""
    REFUSED_FOR_NODE = "RefusedForNode"
    """The Binding of a plain pod has failed, and that to another node might not."""
    REFUSED = "Refused"
    """Any other error."""
    DROPPED = "Dropped"
    """Nothing was written: the pod is gone, or this replica is no longer the leader."""


class ObjectChanged(msgspec.Struct, frozen=True):
    """An object is new or different."""

    value: KubernetesObject


class ObjectRemoved(msgspec.Struct, frozen=True):
    """An object is gone; `value` is how it was last seen."""

    value: KubernetesObject


class BindRequestWrite(msgspec.Struct, frozen=True):
    """The write of a pod's BindRequest, or of a plain pod's Binding, has ended."""

    pod: ObjectKey
    uid: str
    result: WriteResult
    decision: int = 0
    """The `number` of the `Decisions` that asked for the write. 0 stands for the last decision about the pod."""

    @property
    def has_failed(self) -> bool:
        """Whether the decision is to be taken back."""
        return self.result is not WriteResult.DONE and self.result is not WriteResult.UNSETTLED


class NodeClaimWrite(msgspec.Struct, frozen=True):
    """The write of a NodeClaim that was to be created or extended has ended."""

    name: str
    result: WriteResult


class DisruptionWrites(msgspec.Struct, frozen=True):
    """The writes of disruption steps have ended; `created` are the NodeClaims that were created among them."""

    created: frozenset[str]
    result: WriteResult = WriteResult.DONE


class LeadershipChanged(msgspec.Struct, frozen=True):
    """Whether this replica decides from now on."""

    is_leading: bool


class DecideDuration(msgspec.Struct, frozen=True):
    """How many seconds the last call of `decide` took; whoever has no clock leaves it out."""

    seconds: float


class SearchEnded(msgspec.Struct, frozen=True):
    """The search of this number has ended in the background; without a result if it could not be run."""

    number: int
    finding: BackgroundResult | None


Event = (
    ObjectChanged
    | ObjectRemoved
    | BindRequestWrite
    | NodeClaimWrite
    | DisruptionWrites
    | LeadershipChanged
    | DecideDuration
    | SearchEnded
)


def changes_cluster(event: Event) -> bool:
    """Whether a refusal may be outdated after the event; a decision that is written counted before."""
    if isinstance(event, (BindRequestWrite, NodeClaimWrite)):
        return event.result is not WriteResult.DONE
    return not isinstance(event, (DecideDuration, SearchEnded))
