"""A decision as it is written on the NodeClaims that it is about, so that any process can carry it on."""

from collections.abc import Mapping

import msgspec
from msgspec.structs import replace

from dra_scheduling.inventory.replacements import DISRUPTION, REPLACES
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.metadata.format_versions import json_problem, versioned

DISRUPTION_GIVEN_UP = "DisruptionGivenUp"
"""The reason of the Event about a decision that is taken back, and of the removal of what was made for it."""
RETRY_AFTER = "dra-scheduler.dev/disruption-retry-after"
"""On a NodeClaim whose disruption was given up: until when none is tried again (RFC 3339, UTC)."""
PAUSE_SECONDS = 300.0
"""So long the scheduler leaves such a node alone."""
OF_NO_USE = "Unfit"
"""The reason of the one decision that the role `nodeclaims` makes: an empty node has missed its deadline."""


class DecisionRecord(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """Which NodeClaims go, since when (RFC 3339, UTC), why, and which ones have to be ready before."""

    reason: str
    message: str
    since: str
    node_claims: tuple[str, ...]
    replacements: tuple[str, ...] = ()

    @property
    def text(self) -> str:
        """The value of the annotation."""
        return versioned(msgspec.json.encode(self).decode())


def record_of(claim: NodeClaim, annotation: str = DISRUPTION) -> DecisionRecord | None:
    """Return what is written on the NodeClaim, None where there is nothing that can be read."""
    text = claim.metadata.annotations.get(annotation, "")
    try:
        return None if not text or json_problem(text) else msgspec.json.decode(text, type=DecisionRecord)
    except msgspec.DecodeError:
        return None


def handover_of(claim: NodeClaim) -> DecisionRecord | None:
    """Return the decision by which the role `nodeclaims` has given its node up, while that is yet to be removed."""
    record = None if claim.metadata.is_deleting else record_of(claim)
    return record if record is not None and record.reason == OF_NO_USE else None


def as_replacement(claim: NodeClaim, record: DecisionRecord) -> NodeClaim:
    """Return the NodeClaim as it is created to replace others."""
    return annotated(claim, {REPLACES: record.text})


def annotated(claim: NodeClaim, notes: Mapping[str, str]) -> NodeClaim:
    """Return the NodeClaim with these annotations, too."""
    return replace(claim, metadata=replace(claim.metadata, annotations={**claim.metadata.annotations, **notes}))
