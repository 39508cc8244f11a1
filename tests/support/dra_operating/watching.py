"""A watch without delay: what the server in memory stores reaches a cache and a role at once."""

from dra_apiserver.object_store import StoredChange
from dra_operator.runtime import RunningRole
from dra_operator.watch.cache import Cache
from dra_scheduling.wire import key_of, read

UNWATCHED = frozenset({"Lease", "Namespace", "Event"})


def show(change: StoredChange, cache: Cache, role: RunningRole | None) -> None:
    """Lets the cache, and the role if one runs, know of a change."""
    if change.kind.kind in UNWATCHED:
        return
    value = read(change.object)
    if change.after is None:
        cache.drop(type(value), key_of(value), value.metadata.uid)
    else:
        cache.put(value)
    if role is not None:
        (role.changed if change.after else role.removed)(value)
