"""Makes the lowest ordinals of a StatefulSet, and the lowest groups of a LeaderWorkerSet, count as its oldest.

An update replaces the highest ordinal first, so by age the lowest would be the first to lose. With `OrderedReady`, the
controller then creates, updates and removes nothing behind that pod.

The bound replicas of a set only exchange their ages. So the set as a whole keeps its turn among other workloads, and
a new pod gains no protection for it. Replicas that are not ready come last, unless they would hold up the controller:
then only the first ready one passes them.
"""

from collections.abc import Callable, Collection
from typing import NamedTuple

from dra_scheduling.basics.mappings import exchange, grouped_by
from dra_scheduling.jobs.families.family import ServiceKey, whole_number
from dra_scheduling.jobs.families.leader_worker_set import LWS_GROUP, LWS_NAME
from dra_scheduling.jobs.members.readiness import is_up
from dra_scheduling.jobs.members.tenures import NOT_YET
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

STATEFUL_SET = "StatefulSet"
OrdinalWatcher = Callable[[Collection[ObjectKey]], object]


class OrdinalTurn(NamedTuple):
    """What a replica counts with when quota is given. `name` breaks ties."""

    is_unready: bool
    created: str
    name: str


class OrdinalStart(NamedTuple):
    """What a pod counts with as a victim. `time` is empty for one that has not started."""

    time: str
    ordinal: int


class _Numbered(NamedTuple):
    """A pod, or a whole replica."""

    is_unready: bool
    created: str
    ordinal: int
    started: str


def _ordinal_of(meta: ObjectMeta) -> tuple[ServiceKey, int] | None:
    owner = meta.controller
    if owner is None or owner.kind != STATEFUL_SET:
        return None
    if LWS_NAME in meta.labels:
        key, text = ServiceKey(meta.namespace, "LeaderWorkerSet", meta.labels[LWS_NAME]), meta.labels.get(LWS_GROUP, "")
    else:
        key, text = ServiceKey(meta.namespace, STATEFUL_SET, owner.name), meta.name.removeprefix(f"{owner.name}-")
    return (key, ordinal) if (ordinal := whole_number(text, -1)) >= 0 else None


class Ordinals:
    """The answers as of the last `settle`, for the pods that are bound and not ending."""

    def __init__(self) -> None:
        self.turns: dict[ObjectKey, OrdinalTurn] = {}
        self.starts: dict[ObjectKey, OrdinalStart] = {}
        self.turn_watchers: list[OrdinalWatcher] = []
        self.start_watchers: list[OrdinalWatcher] = []
        """Each is called with the pods whose answer has changed."""
        self._sets: dict[ServiceKey, dict[ObjectKey, _Numbered]] = {}
        self._set_of: dict[ObjectKey, ServiceKey] = {}
        self._ordered: set[ServiceKey] = set()
        self._stale: set[ServiceKey] = set()

    def holds_up_others(self, key: ObjectKey) -> bool:
        """Whether the pod's controller waits for it to be ready."""
        return self._set_of.get(key) in self._ordered

    def set_stateful_set(self, key: ObjectKey, *, is_ordered: bool) -> None:
        """Note whether a StatefulSet exists with the policy `OrderedReady`."""
        name = ServiceKey(key.namespace, STATEFUL_SET, key.name)
        if is_ordered != (name in self._ordered):
            self._ordered ^= {name}
            self._stale.update(self._sets.keys() & {name})
            # The watchers also ask `holds_up_others`, so they have to hear of pods that keep their turns.
            for pod in self._sets.get(name, ()):
                self.turns.pop(pod, None)

    def set_pod(self, pod: Pod) -> None:
        """Take over a pod of this scheduler."""
        meta = pod.metadata
        found = _ordinal_of(meta) if pod.spec.node_name else None
        if not (found or self._set_of):
            return
        key, found = pod.key, None if meta.is_deleting or pod.is_finished else found
        if found is None or self._set_of.get(key) != found[0]:
            self.remove_pod(key)
        if found is not None:
            name = self._set_of[key] = found[0]
            now = _Numbered(not is_up(pod), meta.creation_timestamp, found[1], pod.status.start_time or NOT_YET)
            if exchange(self._sets.setdefault(name, {}), key, now) != now:
                self._stale.add(name)

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget a pod, if it is known."""
        if name := self._set_of.pop(key, None):
            del self._sets[name][key]
            self.turns.pop(key, None)
            self.starts.pop(key, None)
            self._stale.add(name)
            if not self._sets[name]:
                del self._sets[name]
                self._stale.remove(name)

    def settle(self) -> None:
        """Follow the changes, and call the watchers."""
        while self._stale:
            turns, starts = self._exchanged(self._stale.pop())
            for watchers, keys in ((self.turn_watchers, turns), (self.start_watchers, starts)):
                for watcher in watchers if keys else ():
                    watcher(keys)

    def _exchanged(self, name: ServiceKey) -> tuple[list[ObjectKey], list[ObjectKey]]:
        """Hand out the set's ages anew; return the pods with another turn, and those with another start."""
        pods = self._sets[name]
        members = grouped_by(pods, lambda key: pods[key].ordinal)
        replicas = [_together([pods[key] for key in keys]) for keys in members.values()]
        order = sorted(replicas, key=lambda one: (one.is_unready, one.ordinal))
        if name in self._ordered:
            order[1:] = sorted(order[1:], key=lambda one: one.ordinal)
        turns, starts = list[ObjectKey](), list[ObjectKey]()
        for own, age, time in zip(order, sorted(replicas), sorted(one.started for one in replicas), strict=True):
            turn = OrdinalTurn(age.is_unready, age.created, f"{name.name}-{age.ordinal:09}")
            start = OrdinalStart("" if time == NOT_YET else time, own.ordinal)
            turns += (key for key in members[own.ordinal] if exchange(self.turns, key, turn) != turn)
            starts += (key for key in members[own.ordinal] if exchange(self.starts, key, start) != start)
        return turns, starts


def _together(pods: list[_Numbered]) -> _Numbered:
    if len(pods) == 1:
        return pods[0]
    unready, created, ordinals, started = zip(*pods, strict=True)
    return _Numbered(any(unready), min(created), ordinals[0], min(started))
