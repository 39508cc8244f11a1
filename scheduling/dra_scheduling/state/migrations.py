"""What earlier releases have stored of holds and promises, in today's form.

`cycle/recording/migrations.py` does the same for recordings. This half is apart because the cluster, which lies below
the loop, reads HoldSets and BindRequests.

Releases before 0.30.0 moved whole gangs. The places that they held for that need no migration: they are read as the
places of moved pods, and `isGangMove` is ignored.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from dra_scheduling.model.crds.bindrequests import BindPromise
from dra_scheduling.model.crds.holds import QUOTA, REPLACEMENT, Hold
from dra_scheduling.state.assignments import Promise


def migrated_holds(stored: Iterable[Hold]) -> tuple[Hold, ...]:
    """Return the holds of a HoldSet or of a recording as this release would have written them."""
    # A release before 0.8.0 writes a reservation of quota back without its terms, so no review would end it.
    known = (hold for hold in stored if hold.kind != QUOTA or hold.quota is not None)
    return tuple(hold for hold in known if not _is_unfinished_spare(hold))


def _is_unfinished_spare(hold: Hold) -> bool:
    """Whether a release before 0.36.0 held this for a gang's member while it, or a victim, had yet to leave.

    Nobody sees to that any more. A spare that was free is a held place like any other, and ends at its time.
    """
    is_member_there = hold.former_pod is not None and hold.charge is None and hold.since is None
    return hold.kind == REPLACEMENT and (is_member_there or bool(hold.awaited))


def may_have_been_firm(promise: Promise) -> bool:
    """Whether a release before 0.30.0 has made the promise, which did not store whether one is firm."""
    terms = promise.assignment.promise
    return terms is not None and terms.firm is None


def is_stored_as(decided: BindPromise, stored: BindPromise | None) -> bool:
    """Whether a BindRequest carries this promise. In a recording from before 0.30.0 it does so without `firm`."""
    return stored in (decided, replace(decided, firm=None))
