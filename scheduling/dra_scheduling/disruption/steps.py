"""The steps of a disruption. Each is one write, which is idempotent and independent of earlier ones."""

import msgspec

from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.nodeclaims.decision_annotations import DecisionRecord
from dra_scheduling.nodeclaims.unfit_mark import UnfitMark


class Create(msgspec.Struct, frozen=True, kw_only=True):
    """The step that creates a NodeClaim in place of others."""

    claim: NodeClaim


class MarkNodeClaim(msgspec.Struct, frozen=True, kw_only=True):
    """The step that marks a NodeClaim for removal; `notice` is for people."""

    claim: NodeClaim
    record: DecisionRecord
    notice: str


class MarkClosed(msgspec.Struct, frozen=True, kw_only=True):
    """The step that says why a NodeClaim's node takes no new pods, or without a `record` that it takes them again."""

    claim: NodeClaim
    record: DecisionRecord | None
    notice: str


class MarkUnfit(msgspec.Struct, frozen=True, kw_only=True):
    """The step that says why a NodeClaim's empty node refuses its pod, or without a `mark` that this is over."""

    claim: NodeClaim
    mark: UnfitMark | None


class Close(msgspec.Struct, frozen=True, kw_only=True):
    """The step that closes a node to new pods."""

    node: str
    uid: str


class Reopen(msgspec.Struct, frozen=True, kw_only=True):
    """The step that opens a node to pods again."""

    node: str
    uid: str


class Uncordon(msgspec.Struct, frozen=True, kw_only=True):
    """The step that opens a replacement to other schedulers, once it no longer is too much for its NodePool."""

    node: str
    uid: str


class AbandonDecision(msgspec.Struct, frozen=True, kw_only=True):
    """The step that keeps a NodeClaim after all. It is not tried again before `retry_after` (RFC 3339, UTC)."""

    claim: NodeClaim
    retry_after: str
    notice: str


class Remove(msgspec.Struct, frozen=True, kw_only=True):
    """The step that deletes a NodeClaim."""

    claim: NodeClaim
    reason: str
    notice: str


class Stay(msgspec.Struct, frozen=True, kw_only=True):
    """The step that only records a `notice` for people: why the NodeClaim's node is not removed."""

    claim: NodeClaim
    notice: str
    is_merge_over_budget: bool = False


Step = Create | MarkNodeClaim | MarkClosed | MarkUnfit | Close | Reopen | Uncordon | AbandonDecision | Remove | Stay
