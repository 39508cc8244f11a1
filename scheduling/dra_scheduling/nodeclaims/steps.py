"""The steps of a NodeClaim's life cycle: each is one write to the API, or a wait."""

import msgspec

from dra_scheduling.basics.times import seconds_of
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.instancetypes import FailedOffering, Failure
from dra_scheduling.model.crds.nodeclaims import NodeClaimStatus
from dra_scheduling.model.node_selectors import Taint
from dra_scheduling.model.pods import Pod


class Notice(msgspec.Struct, frozen=True, kw_only=True):
    """An Event to record, best effort. With `is_for_pods` the pods that the NodeClaim was made for get it too."""

    reason: str
    message: str
    is_warning: bool = True
    is_for_pods: bool = False
    pod_uid: str = ""
    """The only pod to get it, if the message quotes that pod: the others may be another tenant's."""


class Wait(msgspec.Struct, frozen=True, kw_only=True):
    """The step that writes nothing until something changes, or `until` a time (RFC 3339).

    `notices` are recorded once, however often it comes to this.
    """

    until: str = ""
    notices: tuple[Notice, ...] = ()

    def then(self, other: Step) -> Step:
        """Return the other step if it writes. Of two waits, the earlier end and the notices of both count."""
        if not isinstance(other, Wait):
            return other
        until = min(filter(None, (self.until, other.until)), key=seconds_of, default="")
        return Wait(until=until, notices=(*self.notices, *other.notices))


class ChangeNode(msgspec.Struct, frozen=True, kw_only=True):
    """The step that sets a node's labels, owner and taints. Of removed taints only key and effect count."""

    name: str
    uid: str
    labels: dict[str, str] = {}
    default_labels: dict[str, str] = {}
    """Labels that it gets only where it has no value of its own by the time of the write."""
    annotations: dict[str, str | None] = {}
    """None takes one off."""
    resource_version: str = ""
    """If set, nothing is written to a node that has changed since."""
    owner: OwnerReference | None = None
    added: tuple[Taint, ...] = ()
    removed: tuple[Taint, ...] = ()
    cordons: bool = False
    uncordons: bool = False
    notices: tuple[Notice, ...] = ()


class ChangeStatus(msgspec.Struct, frozen=True, kw_only=True):
    """The step that writes the NodeClaim's status, unless it has changed meanwhile."""

    status: NodeClaimStatus
    notices: tuple[Notice, ...] = ()


class ChangeType(msgspec.Struct, frozen=True, kw_only=True):
    """The step that writes how often in a row an InstanceType has failed at something, and when its back-off ends."""

    name: str
    failure: Failure
    failures: int
    retry_after: str
    offerings: tuple[FailedOffering, ...] = ()
    """What the back-off is limited to; none means the whole type."""
    message: str = ""
    """Why a launch failed."""
    node_failed_at: str = ""
    """When the failure is counted, if it is that of a machine that was launched."""
    notices: tuple[Notice, ...] = ()


class Delete(msgspec.Struct, frozen=True, kw_only=True):
    """The step that deletes the NodeClaim, unless it has changed meanwhile."""

    notices: tuple[Notice, ...] = ()


class HandOver(msgspec.Struct, frozen=True, kw_only=True):
    """The step that has the scheduler remove an empty node to which it may be binding a pod, as only it knows.

    It closes the node and looks again, as for any empty one. `since` is RFC 3339 text, and the notice says why.
    """

    since: str
    notices: tuple[Notice]


class TakeBack(msgspec.Struct, frozen=True, kw_only=True):
    """The step that ends a handover with the node in place, unless the NodeClaim has changed meanwhile."""

    notices: tuple[Notice]


class Evict(msgspec.Struct, frozen=True, kw_only=True):
    """The step that evicts pods as far as budgets allow. Those in `forced` are deleted regardless.

    `until` is when some become forced, empty if never.
    """

    pods: tuple[Pod, ...] = ()
    forced: tuple[Pod, ...] = ()
    until: str = ""


class Protect(msgspec.Struct, frozen=True):
    """The step that adds the finalizer, so that the node is drained before the NodeClaim goes."""


class Release(msgspec.Struct, frozen=True):
    """The step that removes the finalizer: nothing is left to be done for the NodeClaim."""


Step = Wait | ChangeNode | ChangeStatus | ChangeType | Delete | HandOver | TakeBack | Evict | Protect | Release
