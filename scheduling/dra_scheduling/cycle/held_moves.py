"""Holds the place that consolidation found for a moved pod, until its controller has replaced it."""

from collections.abc import Iterable, Sequence

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.ledger import Held, Source, held_by
from dra_scheduling.model.base import Value
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.topology.placed_pods import PlacedPod
from dra_scheduling.victims.promises import is_leaving
from dra_scheduling.victims.trials import Trials


class HeldMove(Value, frozen=True):
    """The `place` for the replacement of the pod with the UID `victim`; `until` is in seconds since 1970."""

    victim: str
    place: Assignment
    until: float


class HeldMoves:
    """The held places. Only pods of a victim's controller can have one."""

    def __init__(self, cluster: Cluster, state: Iterable[HeldMove] = ()) -> None:
        self._cluster = cluster
        self._by_owner: dict[str, list[HeldMove]] = {}
        self.hold(state)

    @property
    def state(self) -> tuple[HeldMove, ...]:
        """The state from which another one can be made."""
        return tuple(one for moves in self._by_owner.values() for one in moves)

    def next_time(self) -> float | None:
        """Return when the first hold ends by itself."""
        return min(one.until for one in self.state) if self._by_owner else None

    def hold(self, moves: Iterable[HeldMove]) -> None:
        """Keep these places from other pods."""
        for one in moves:
            self._by_owner.setdefault(_owner(one.place.pod), []).append(one)
            self._set(one, one.place)

    def lend(self, pods: Sequence[Pod]) -> list[HeldMove]:
        """Free the places that are held for these pods, and return them for `take_back` after the pods' turn."""
        moves = [one for pod in pods for one in self._by_owner.pop(_owner(pod), ())] if self._by_owner else []
        for one in moves:
            self._set(one, None)
        return moves

    def take_back(self, moves: Sequence[HeldMove], pods: Sequence[Pod]) -> bool:
        """Hold the places again, but one for each pod that has a place now; return whether any was used up."""
        left = list(moves)
        for plan in filter(None, (self._cluster.placements.plan_of(pod.metadata.uid) for pod in pods)):
            if left:
                likeness = [_likeness(one.place, plan.assignment) for one in left]
                del left[likeness.index(max(likeness))]
        self.hold(left)
        return len(left) < len(moves)

    def expire(self, now: float) -> bool:
        """Free the places whose time is up or whose victims stay after all; return whether there were any."""
        cluster = self._cluster
        ended = [
            one
            for one in self.state
            if one.until <= now or (cluster.placements.takes_room(one.victim) and not is_leaving(cluster, one.victim))
        ]
        for one in ended:
            self.hold([other for other in self.lend((one.place.pod,)) if other is not one])
        return bool(ended)

    def rebuild(self) -> None:
        """Find the places again for the victims of promises that another process made."""
        cluster, known = self._cluster, {one.victim for one in self.state}
        for terms in (one.assignment.promise for one in cluster.placements.promised()):
            if terms is None or not terms.destinations:
                continue
            uids = {one.uid for one in terms.victims} - known
            pods = [pod for one in terms.victims if (pod := cluster.pod(one.key)) and pod.metadata.uid in uids]
            with cluster.statement() as statement:
                places = Trials(cluster, statement, (), SearchBudget()).move((), pods, terms.destinations)
            self.hold(HeldMove(uid, place, seconds_of(terms.expires)) for uid, place in places.items())

    def _set(self, move: HeldMove, place: Assignment | None) -> None:
        cluster = self._cluster
        cluster.claims.hold(Source("move", move.victim), Held("") if place is None else _devices(place))
        # The victim still counts under its own name, and no real name has a space.
        key = ObjectKey(move.place.pod.metadata.namespace, f"replacement of {move.victim}")
        cluster.topology.place(key, None if place is None else PlacedPod(place.pod, place.node, is_nominated=True))
        if (node := cluster.nodes.get(move.place.node)) is not None:
            node.hold(move.victim, None if place is None else charge_of(place.pod, place.of_node))
            cluster.changes.changed(move.place.node)


def _owner(pod: Pod) -> str:
    owner = pod.metadata.controller
    return "" if owner is None else owner.uid


def _devices(place: Assignment) -> Held:
    parts = [held_by("", one.allocation) for one in place.claims]
    parts.append(held_by("", None if place.extended is None else place.extended.allocation))
    devices, shares = (one for part in parts for one in part.devices), (one for part in parts for one in part.shares)
    return Held(f"the replacement of pod {place.pod.key}", tuple(devices), tuple(shares))


def _likeness(held: Assignment, taken: Assignment) -> tuple[bool, int]:
    return held.node == taken.node, len(set(_devices(held).everything).intersection(_devices(taken).everything))
