"""Judges binds beside a second scheduler, by the manual's list of what can still collide."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from math import inf

from dra_apiserver.object_store import StoredChange
from dra_histories.checker.books import Member
from dra_histories.checker.rivals import collision_fault, collisions, was_dead
from dra_soak.network import SLOWEST, LastLook, Request
from dra_soak.stored import devices_of

MOMENT = 2 * SLOWEST
"""A watch that does not lag shows a change within so many seconds, even if it is just being renewed."""
YIELD_SECONDS = 30 / 1.04
"""`DRA_YIELD_SECONDS` on the fastest clock."""


class SharedNodes:
    """A fault excuses nothing by itself. What counts is what the sender of our Binding could know."""

    def __init__(self, world, counts: Counter) -> None:
        self._world, self._counts = world, counts
        self._arriving = LastLook(inf, {})
        self._looks: dict[Member, LastLook] = {}
        self._changes: dict[str, list[tuple[float, str, int]]] = defaultdict(list)
        """By the name of a pod or node, the time, kind and version of each change that concerns it."""
        world.stored.server.store.listeners.append(self._changed)

    def arrives(self, request: Request) -> None:
        """Take note of a request that the server is about to carry out."""
        self._arriving = request.look or self._arriving

    def bound(self, pod: Member, plugin_gpus: int | None) -> Iterator[tuple[str, str]]:
        if pod.gang.workload.is_rivals:
            way = "template" if pod.gang.workload.needs_dra else "extended name" if pod.devices else "device plugin"
            self._counts[f"rival: by {way}"] += 1
        else:
            self._looks[pod] = self._arriving
        for excuse in collisions(self._world.books, pod, plugin_gpus, self._excuse):
            if excuse:
                self._counts[f"collision: {excuse}"] += 1
            else:
                yield collision_fault(pod)

    def _excuse(self, ours: Member, theirs: Member) -> str:
        look = self._looks[ours]
        if not theirs.devices and theirs.created_at > look.time - MOMENT:
            return "created after our last look"
        # A change of the node's room sets a refused pod on its way again.
        changes = {*self._changes[theirs.made.pod], *self._changes[ours.node]} - {*self._changes[ours.made.pod]}
        if any(time < look.time - MOMENT and version > look.versions.get(kind, inf) for time, kind, version in changes):
            return "a watch lagged"
        return was_dead(ours, theirs) if look.time > theirs.created_at + YIELD_SECONDS else ""

    def _changed(self, change: StoredChange) -> None:
        kind = change.kind.kind
        for name in {name for raw in (change.before, change.after) if raw for name in _concerned(kind, raw) if name}:
            self._changes[name].append((self._world.now, kind, change.version))


def _concerned(kind: str, raw: dict) -> Iterator[str | None]:
    if kind in {"Pod", "Node"}:
        yield raw["metadata"]["name"]
    if kind in {"Pod", "ResourceSlice"}:
        yield raw["spec"].get("nodeName")
    if kind == "ResourceClaim":
        yield from (one["name"] for one in raw["metadata"].get("ownerReferences", ()))
        yield from (pool for _, pool, _ in devices_of(raw))
