"""Adds a node's missing ResourceSlices to a refusal, outside the search that equivalent nodes share."""

from collections.abc import Sequence
from functools import lru_cache

from msgspec.structs import replace

from dra_scheduling.allocation.allocation_refusals import NO_MATCH, NOT_ENOUGH, listed
from dra_scheduling.basics.reasons import Refusal
from dra_scheduling.devices import NodePlace, PoolIndex
from dra_scheduling.devices.selections import DeviceCriteria, Selection

NOTHING_PUBLISHED = "the node has published no ResourceSlices"


def with_missing_slices(
    refusal: Refusal, criteria: Sequence[DeviceCriteria], node: NodePlace, pools: PoolIndex
) -> Refusal:
    """Return the refusal with the slices that are ignored or not published; the same object where there are none."""
    if refusal.reason not in (NO_MATCH, NOT_ENOUGH):
        return refusal
    if ignored := pools.ignored_on(node):
        names = [one.name for one in ignored if any(each.selection.may_select(one.key.driver) for each in criteria)]
        if names:
            why = "a nodeSelector must have exactly one term"
            detail = f"devices of ResourceSlice {listed(names)} are ignored: {why}"
            return replace(refusal, details=(*refusal.details, detail))
    if refusal.reason != NO_MATCH:
        return refusal
    drivers = pools.drivers_on(node)
    if all(_may_select(one.selection, drivers) for one in criteria):
        return refusal
    return _followed_by(refusal, f"{NOTHING_PUBLISHED} of a requested driver" if drivers else NOTHING_PUBLISHED)


@lru_cache(maxsize=1024)
def _may_select(selection: Selection, drivers: frozenset[str]) -> bool:
    return any(map(selection.may_select, drivers))


@lru_cache(maxsize=1024)
def _followed_by(refusal: Refusal, clause: str) -> Refusal:
    return replace(refusal, message=f"{refusal.message}, {clause}")
