"""The last look at the room of a decision, just before it is written.

Another scheduler knows nothing of a decision until then. So a pod of it that has appeared meanwhile may be on its way
to that room, or have it already.
"""

from collections.abc import Callable, Collection
from math import inf

from dra_binder.ports import RoomObstacle
from dra_operator.watch.cache import Cache
from dra_scheduling.basics.mappings import remove_member
from dra_scheduling.charges.gpu_setting import DEFAULT_GPU
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.two_ways import TwoWays
from dra_scheduling.inbound.contests import Contest, amount_contest, device_contest, left_with, these
from dra_scheduling.inbound.inbound_pods import InboundPods
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.ids import DeviceID, ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.wire import KubernetesObject, key_of

DECISION_AGE = 60.0
"""How long before it is seen here a decision may have been made."""


class SharedRoom:
    """`dra_binder.ports.SchedulersBeside` over the cache. Its owner keeps `pools` current."""

    def __init__(
        self,
        cache: Cache,
        pools: PoolIndex,
        names: frozenset[str],
        seconds: float,
        clock: Callable[[], float],
        gpu: DeviceResource = DEFAULT_GPU,
    ) -> None:
        self._cache, self._clock = cache, clock
        self._classes = ClassIndex()
        self._inbound = InboundPods(names, seconds, pools, self._classes)
        self._two_ways = TwoWays({}, pools, Ledger(), self._classes, gpu)
        self._decided: dict[str, dict[str, tuple[ObjectKey, float]]] = {}
        """By node and UID, the pods that we are about to bind there, and since when."""
        self._node_of: dict[str, str] = {}
        self._entered: dict[str, tuple[float, str]] = {}
        """By node, when which other scheduler was last seen to bind a pod there."""

    def changed(self, value: KubernetesObject) -> None:
        """Take note of an object that is in the cache."""
        self._inbound.advance(self._clock())
        if isinstance(value, Pod) and (node := value.spec.node_name):
            self.forget(value.metadata.uid)
            known = self._inbound.room.pods_on(node).get(value.key)
            is_new = known is None or known.metadata.uid != value.metadata.uid
            if is_new and self._inbound.is_foreign(value) and not value.is_finished:
                self._entered[node] = self._inbound.now, value.spec.scheduler_name
        elif isinstance(value, BindRequest):
            if value.has_ended or value.spec.promise is not None:
                self.forget(value.pod_uid)
            else:
                self.expect(value.pod_key, value.pod_uid, value.spec.selected_node)
        elif isinstance(value, DeviceClass):
            self._classes.apply(value)
        self._inbound.apply(value)

    def removed(self, value: KubernetesObject) -> None:
        """Take note of an object that has left the cache."""
        self._inbound.advance(self._clock())
        self.forget(value.pod_uid if isinstance(value, BindRequest) else value.metadata.uid)
        if isinstance(value, DeviceClass):
            self._classes.remove(value.metadata.name)
        self._inbound.remove(type(value), key_of(value))
        if isinstance(value, Pod) and not self._inbound.room.pods_on(value.spec.node_name):
            self._entered.pop(value.spec.node_name, None)

    def expect(self, pod: ObjectKey, uid: str, node: str) -> None:
        """Count a pod of ours on the node until it is seen bound, or forgotten."""
        if self._node_of.get(uid) != node:
            self.forget(uid)
            self._node_of[uid] = node
            self._decided.setdefault(node, {})[uid] = pod, self._clock()

    def forget(self, uid: str) -> None:
        """Count a decision no longer."""
        if (node := self._node_of.pop(uid, None)) is not None:
            remove_member(self._decided, node, uid)

    def for_room(self, pod: Pod, node: str) -> RoomObstacle | None:
        """Return why the pod must not take its amounts of the node now."""
        inbound, decided = self._inbound, self._decided.get(node, {})
        inbound.advance(self._clock())
        entered, scheduler = self._entered.get(node, (-inf, ""))
        has_newcomer = entered > decided.get(pod.metadata.uid, (None, inbound.now))[1] - DECISION_AGE
        if not (inbound or has_newcomer) or (state := inbound.room.state(node)) is None:
            return None
        cached = self._cache.get_all(Pod, {pod.key, *(key for key, _ in decided.values())})
        ours = (one for one in cached if not one.spec.node_name and not one.metadata.is_deleting)
        left = left_with(state, charge_of(pod).amounts, (charge_of(one).amounts for one in ours))
        if has_newcomer and (lacking := sorted(name for name, amount in left.items() if amount < 0)):
            return RoomObstacle(
                f"{scheduler} has bound a pod there, and too little {lacking[0]} is left", is_taken=True
            )
        if has_newcomer and (twins := self._two_ways.twins_of(state)):
            pools = (key for name, keys in twins.items() if name in left for key in keys)
            if any(map(inbound.room.ledger_for(state).taken, pools)):
                return RoomObstacle(
                    f"{scheduler} has bound a pod there, and pods use DRA for the same devices", is_taken=True
                )
        return _obstacle(amount_contest(inbound, node, left))

    def for_devices(
        self, devices: Collection[DeviceID], node: str, written_ago: float | None = None
    ) -> RoomObstacle | None:
        """Return why the devices must not be put into claims now, or are not safe in them yet."""
        inbound = self._inbound
        inbound.advance(self._clock())
        if devices and node in self._entered and self._are_with_plugin(devices, node):
            reason = (
                f"{self._entered[node][1]} has bound a pod there, and pods use the device plugin for the same devices"
            )
            return RoomObstacle(reason, is_taken=True)
        if not (inbound and devices):
            return None
        written_at = inf if written_ago is None else inbound.now - written_ago
        return _obstacle(device_contest(inbound, node, these(devices), written_at))

    def _are_with_plugin(self, devices: Collection[DeviceID], node: str) -> bool:
        """Whether the node's device plugin announces these devices too, and a bound pod has got some from it."""
        room = self._inbound.room
        twins = {} if (state := room.state(node)) is None else self._two_ways.twins_of(state)
        names = {name for name, pools in twins.items() if any(one.pool_key in pools for one in devices)}
        return bool(names) and any(not names.isdisjoint(_from_plugin(pod)) for pod in room.pods_on(node).values())


def _from_plugin(pod: Pod) -> tuple[str, ...]:
    status = pod.status.extended_resource_claim_status
    return charge_of(pod, mappings=() if status is None else status.request_mappings).from_plugin


def _obstacle(contest: Contest | None) -> RoomObstacle | None:
    return contest and RoomObstacle(f"pods of {contest.scheduler} may be on their way to the same room")
