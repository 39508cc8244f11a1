"""Follows the unbound pods of other schedulers, and the room that comes free for them.

The loop has one for its decisions. Each writing process has another for the moment before a write, since such pods also
appear after a decision.

While equal pods are being created, as many again are expected before they are seen. That ends when none has come for
`SIBLING_SECONDS`, or they have been coming for `DRA_YIELD_SECONDS` (with devices, `LONGEST_DEVICE_BATCH`).

A pod that the other scheduler has refused counts again whenever room for it comes free.
"""

from collections import Counter, OrderedDict, deque
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from msgspec import field
from msgspec.structs import replace

from dra_scheduling.basics.mappings import discard_member
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.devices import PoolIndex
from dra_scheduling.devices.ledger import Ledger, held_by, special_owner
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.inbound.demands import DemandFit, InboundDemand, demand_of
from dra_scheduling.inbound.stored_room import StoredRoom
from dra_scheduling.inbound.waiting_pods import EqualPods, WaitingPods, Way
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.model.pods import UNSCHEDULABLE, Node, Pod, PodCondition, claim_keys
from dra_scheduling.model.shards import OF_SHARD
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.state.node_state import NodeState, charge_of
from dra_scheduling.wire import KubernetesObject, key_of

SIBLING_SECONDS = 2.0
"""Controllers double their batches of pods. So after a new pod, as many again are expected for so long."""
LONGEST_DEVICE_BATCH = 300.0
CATCH_UP_SECONDS = 2.0
"""A watch that catches up squeezes time. Room that came free so shortly before a pod is seen may be newer than it."""
KEPT_WINS = 64
EVERYWHERE = ""
_NEVER = 1e18
"""Infinity for JSON. No progress is later than such an arrival, and no room is newer than such a refusal."""


class Win(Value, frozen=True, kw_only=True):
    """Another scheduler has bound a pod that asked for devices or had to wait. `key` is that of its first demand."""

    time: float
    scheduler: str
    node: str
    key: str


class FollowedPod(Value, frozen=True, kw_only=True):
    """A pod as last seen, with the key of its demand while it had no node, and its special claim."""

    pod: Pod
    key: str = ""
    special: ObjectKey | None = None


class InboundState(Value, frozen=True, kw_only=True):
    """Everything that is remembered, for a snapshot."""

    now: float = 0.0
    started: float = 0.0
    pods: tuple[FollowedPod, ...] = ()
    equal: dict[str, EqualPods] = field(default_factory=dict)
    served: dict[str, tuple[tuple[float, float], ...]] = field(default_factory=dict)
    progress: dict[str, tuple[tuple[float, float], ...]] = field(default_factory=dict)
    renewed: dict[str, float] = field(default_factory=dict)
    vacated: tuple[tuple[str, float], ...] = ()
    siblings: tuple[tuple[str, float, float, int], ...] = ()
    wins: tuple[Win, ...] = ()
    departures: int = 0


class InboundPods:
    """The pods that other schedulers have yet to bind. The owner keeps `pools` and `classes` current."""

    def __init__(self, scheduler_names: frozenset[str], seconds: float, pools: PoolIndex, classes: ClassIndex) -> None:
        self._names, self.pools, self._classes = scheduler_names, pools, classes
        self.room, self.waiting = StoredRoom(pools), WaitingPods(seconds)
        self.now = self._started = 0.0
        self.revision = self.departures = 0
        """How often anything has changed, and how often a pod may have ended its way."""
        self.renewed: dict[str, float] = {}
        """When a node, a pool of many nodes or everything last changed in a way that may suit any pod."""
        self.wins: deque[Win] = deque(maxlen=KEPT_WINS)
        self._templates: dict[ObjectKey, ResourceClaimTemplate] = {}
        self._seen: dict[ObjectKey, Pod] = {}
        self._pods: dict[str, FollowedPod] = {}
        self._users: dict[ObjectKey, set[str]] = {}
        self._siblings: dict[str, tuple[float, float, int]] = {}
        """By key, when a batch's first and last pod appeared, and its size. The oldest last pod comes first."""
        self._fits: dict[str, DemandFit] = {}
        self._vacated: OrderedDict[str, float] = OrderedDict()
        """The nodes that a pod has just left, and when, in that order."""

    def __bool__(self) -> bool:
        return bool(self.waiting.by_key)

    @property
    def state(self) -> InboundState:
        """What `restore` takes."""
        waiting = self.waiting
        return InboundState(
            now=self.now,
            started=self._started,
            pods=tuple(self._pods.values()),
            equal={
                key: replace(one, ways=dict(one.ways), opened=dict(one.opened), reopened=dict(one.reopened))
                for key, one in waiting.by_key.items()
            },
            served={key: tuple(times) for key, times in waiting.served.items()},
            progress={name: tuple(times) for name, times in waiting.progress.items()},
            renewed=dict(self.renewed),
            siblings=tuple((key, *times) for key, times in self._siblings.items()),
            vacated=tuple(self._vacated.items()),
            wins=tuple(self.wins),
            departures=self.departures,
        )

    def restore(self, state: InboundState) -> None:
        """Go on from a snapshot, once its objects have been applied."""
        self.waiting = waiting = WaitingPods(self.waiting.seconds)
        for key, equal in state.equal.items():
            for name, way in equal.ways.items():
                waiting.put(name, key, equal.demand, way)
            waiting.by_key[key].opened.update(equal.opened)
            waiting.by_key[key].reopened.update(equal.reopened)
        waiting.served.update((key, list(times)) for key, times in state.served.items())
        waiting.progress.update((name, list(times)) for name, times in state.progress.items())
        self._pods, self._users = {}, {}
        for one in state.pods:
            self._set_followed(one.pod.metadata.uid, one)
        self.now, self.renewed, self.departures = state.now, dict(state.renewed), state.departures
        self._started = state.started
        self._siblings = {key: (first, last, size) for key, first, last, size in state.siblings}
        self._vacated = OrderedDict(state.vacated)
        self.wins = deque(state.wins, maxlen=KEPT_WINS)

    def advance(self, now: float) -> None:
        """Let time pass. The pods that were seen before the first call set out now."""
        is_first, self.now = not self.now, max(now, self.now)
        if is_first:
            self._started = now
            for key, equal in self.waiting.by_key.items():
                for name, way in equal.ways.items():
                    self.waiting.put(name, key, equal.demand, replace(way, arrived=now, since=now))
        while self._siblings and self.next_time() <= now:
            del self._siblings[key := next(iter(self._siblings))]
            self.waiting.drop(key)
            self.departures += 1
        while self._vacated and next(iter(self._vacated.values())) < self.now - CATCH_UP_SECONDS:
            self._vacated.popitem(last=False)
        if not self.waiting.by_key:
            self.renewed.clear()
            self._fits.clear()

    def next_time(self) -> float:
        """Return when the next expected pod is no longer expected."""
        return next(iter(self._siblings.values()), (0.0, _NEVER))[1] + SIBLING_SECONDS

    def apply(self, value: KubernetesObject) -> None:
        """Take over an object of any kind."""
        self.revision += 1
        if isinstance(value, Pod):
            before = self._seen.get(key := value.key)
            if before is not None and before.metadata.uid != value.metadata.uid:
                self._set_pod(before, is_gone=True)
            self._seen[key] = value
            self._set_pod(value, is_gone=value.is_finished)
        elif isinstance(value, ResourceClaim):
            self._set_claim(value.key, value)
        elif isinstance(value, Node):
            if self and ((state := self.room.state(value.name)) is None or state.is_changed_by(value)):
                self.renewed[value.name] = self.now
            self.room.set_node(value.name, value)
        elif isinstance(value, ResourceClaimTemplate):
            self._templates[key_of(value)] = value
        elif self and isinstance(value, ResourceSlice):
            self.renewed[value.spec.node_name or str(PoolKey(value.spec.driver, value.spec.pool.name))] = self.now
        elif isinstance(value, DeviceClass):
            self._fits.clear()
            self.renewed.update({EVERYWHERE: self.now} if self else {})

    def remove(self, kind: type[KubernetesObject], key: ObjectKey) -> None:
        """Forget an object."""
        self.revision += 1
        if kind is Pod and (pod := self._seen.pop(key, None)) is not None:
            self._set_pod(pod, is_gone=True)
        elif kind is ResourceClaim:
            self._set_claim(key, None)
        elif kind is Node:
            self.room.set_node(key.name, None)
            self.renewed.pop(key.name, None)
            self._vacated.pop(key.name, None)
            for _, equal in self.waiting.for_node(key.name):
                equal.opened.pop(key.name, None)
                equal.reopened.pop(key.name, None)
        elif kind is ResourceClaimTemplate:
            self._templates.pop(key, None)
        elif kind is DeviceClass:
            self._fits.clear()

    def fit_of(self, key: str) -> DemandFit:
        """Return the prepared demand of waiting pods."""
        if key not in self._fits:
            if len(self._fits) > 2 * len(self.waiting.by_key):
                self._fits = {key: one for key, one in self._fits.items() if key in self.waiting.by_key}
            self._fits[key] = DemandFit(self.waiting.by_key[key].demand, self.pools, self._classes)
        return self._fits[key]

    def fits(self, key: str, state: NodeState, ledger: Ledger | None = None) -> bool:
        """Whether their scheduler may find room on the node for such a pod, by the stored claims or the `ledger`."""
        if self.waiting.by_key[key].demand.is_chosen:
            return True
        fit = self.fit_of(key)
        if (need := fit.need_on(state)) is None or not fit.has_room(need, state):
            return False
        return need.query is None or fit.finds_devices(need, state, ledger or self.room.ledger_for(state))

    def more_expected(self, key: str) -> int:
        """Return how many such pods may exist unseen, beyond the one that stands for them among the waiting."""
        return self._siblings[key][2] - 1 if key in self.waiting.key_of else 0

    def is_foreign(self, pod: Pod) -> bool:
        """Whether another scheduler places the pod. Our other shards have nodes of their own."""
        return pod.spec.scheduler_name.partition(OF_SHARD)[0] not in self._names

    def is_wide(self, pool: PoolKey) -> bool:
        """Whether several nodes may reach the pool."""
        reach = self.pools.reach_of(pool)
        return reach.is_everywhere or len(reach.nodes) > 1

    def opened(self, key: str, state: NodeState) -> float:
        """Return when the node may last have come to have room for such pods."""
        again = self.waiting.by_key[key].reopened
        return max(self._seen_to_open(key, state), again.get(state.node.name, 0.0), again.get(EVERYWHERE, 0.0))

    def _seen_to_open(self, key: str, state: NodeState) -> float:
        node, renewed, fit = state.node.name, self.renewed, self.fit_of(key)
        pools = (one for one in self.pools.on_node(state.place) if str(one.key) in renewed) if fit.has_devices else ()
        places = (EVERYWHERE, node, *(str(one.key) for one in pools if fit.selects(fit.need_on(state), one)))
        return max(self.waiting.by_key[key].opened.get(node, 0.0), *(renewed.get(one, 0.0) for one in places))

    @contextmanager
    def _freeing(self, nodes: Iterable[str], *, of_devices: bool = False) -> Iterator[None]:
        """Note for which pods the block makes room. One that surely fitted before and did not come stays away."""
        closed: list[tuple[str, NodeState]] = []
        for state in filter(None, map(self.room.state, nodes)):
            fits = {key: self.fits(key, state) for key, _ in self.waiting.for_node(state.node.name)}
            closed += ((key, state) for key in fits if not fits[key])
            for key in self._crowded_out(filter(fits.get, fits), state, of_devices=of_devices):
                self.waiting.by_key[key].reopened[state.node.name] = self.now
        yield
        for key, state in closed:
            if self.fits(key, state):
                self.waiting.by_key[key].opened[state.node.name] = self.now

    def _crowded_out(self, keys: Iterable[str], state: NodeState, *, of_devices: bool) -> list[str]:
        """Return those of the fitting demands whose room may have gone to pods that are not written yet.

        Pods that are on their way only for this reason do not count, or each release would prolong the last wait.
        """
        needs = {key: need for key in keys if (need := self.fit_of(key).need_on(state)) is not None}
        counts = {key: self.waiting.under_way(key, self._seen_to_open(key, state), self.now)[0] for key in needs}
        if of_devices:
            wanting = [key for key, need in needs.items() if need.query is not None]
            return wanting if any(map(counts.get, wanting)) else []
        coming = Counter[str]()
        for key, need in needs.items():
            coming.update({name: counts[key] * amount for name, amount in need.node.items()})
        left = {name: state.free.get(name, 0) - amount for name, amount in coming.items() if amount}
        return [key for key, need in needs.items() if any(n and n > left.get(name, n) for name, n in need.node.items())]

    def _call_off(self, pod: Pod) -> None:
        """Take note that room may be free again which the pod was given unseen, and for which others were refused."""
        waiting = self.waiting
        waiting.note_progress(pod.spec.scheduler_name, self.now, self.now)
        for key, equal in waiting.by_key.items():
            if self.now < waiting.last_news(key) + waiting.seconds:
                equal.reopened[EVERYWHERE] = self.now

    def _set_pod(self, pod: Pod, *, is_gone: bool) -> None:
        spec, meta = pod.spec, pod.metadata
        if spec.node_name:
            self._set_bound(pod, is_gone=is_gone)
        if (spec.node_name and meta.uid not in self._pods) or not self.is_foreign(pod):
            return
        if is_gone or meta.is_deleting or spec.scheduling_gates:
            if meta.uid in self._pods and not spec.node_name:
                self._call_off(pod)
            self._forget(meta.uid)
        else:
            self._follow(replace(self._pods[meta.uid], pod=pod) if meta.uid in self._pods else FollowedPod(pod=pod))

    def _set_bound(self, pod: Pod, *, is_gone: bool) -> None:
        node, key = pod.spec.node_name, pod.key
        if is_gone and self.now and key in self.room.pods_on(node):
            self._vacated[node] = self.now
            self._vacated.move_to_end(node)
        before = self.room.pods_on(node).get(key) if self.waiting.by_key else None
        if before is not None and (is_gone or charge_of(before).amounts != charge_of(pod).amounts):
            with self._freeing((node,)):
                self.room.set_pod(node, key, None if is_gone else pod)
        else:
            self.room.set_pod(node, key, None if is_gone else pod)

    def _set_claim(self, key: ObjectKey, claim: ResourceClaim | None) -> None:
        before = self.room.claims.get(key)
        if not self:
            self.room.set_claim(key, claim)
            return
        old, new = (held_by("", None if one is None else one.status.allocation) for one in (before, claim))
        pools = sorted({one.pool_key for one in old.everything}) if old != new else []
        self.renewed.update((str(one), self.now) for one in pools if self.is_wide(one))
        nodes = {node for one in pools if not self.is_wide(one) for node in self.pools.reach_of(one).nodes}
        with self._freeing(nodes, of_devices=True):
            self.room.set_claim(key, claim)
        if claim is not None and (owner := special_owner(claim)) in self._pods:
            self._set_followed(owner, replace(self._pods[owner], special=key))
        for uid in sorted(self._users.get(key, ())):
            # A throttled kube-scheduler writes the finalizers of all claims before the first allocation.
            if claim is not None and claim.status.allocation is None and claim.metadata.finalizers:
                self.waiting.note_served(uid, self.now)
                self._note_progress(self._pods[uid].pod)
            self._follow(self._pods[uid])

    def _follow(self, followed: FollowedPod) -> None:
        pod, uid = followed.pod, followed.pod.metadata.uid
        special = self.room.claims.get(key) if (key := _special_key(followed)) else None
        demand = demand_of(pod, self.room.claims, self._templates, special)
        name, before = demand.key, self._pods.get(uid)
        if before is None:
            way = Way(arrived=self.now, since=self.now)
            # A standby has no clock, and would expect it for ever.
            if self.now and _refusal(pod) is None and not demand.node:
                self._expect_sibling(name, demand)
        else:
            way = self._next_way(before, demand, name)
        if demand.is_met:
            self._forget(uid)
            return
        self._set_followed(uid, replace(followed, key=followed.key if demand.node and followed.key else name))
        self.waiting.put(uid, name, demand, way)
        if before is None:
            self.waiting.by_key[name].reopened.update(dict.fromkeys(self._vacated, self.now))
        self._nominate(demand, way)

    def _next_way(self, before: FollowedPod, demand: InboundDemand, key: str) -> Way:
        """Return the times of a known pod after a change of it or of its claims."""
        pod, waiting, now = demand.pod, self.waiting, self.now
        uid, refusal = pod.metadata.uid, _refusal(pod)
        known, way = waiting.key_of[uid], waiting.way_of(uid)
        is_bound = pod.spec.node_name and not before.pod.spec.node_name
        if is_bound and (pod.has_claims or _refusal(before.pod) or self.fit_of(known).has_devices):
            self.wins.append(Win(time=now, scheduler=pod.spec.scheduler_name, node=demand.node, key=before.key))
        named, was_named = pod.status.nominated_node_name, before.pod.status.nominated_node_name
        if key != known or named not in {"", was_named}:
            waiting.note_served(uid, now)
            self._note_progress(pod, demand.node or named)
            self.departures += 1
            way = replace(way, since=now)
        elif pod.status.resource_claim_statuses != before.pod.status.resource_claim_statuses:
            # It is not tried before it has its claims.
            way = replace(way, since=now)
        is_news = pod.scheduled_condition != before.pod.scheduled_condition
        if refusal is None and not pod.spec.node_name and (is_news or (was_named and not named)):
            self._call_off(pod)
            return Way(arrived=now, since=now)
        if refusal is None or not is_news:
            return way
        self._note_progress(pod)
        self.departures += 1
        # A refusal is written as late as anything else, but is decided after the last one was written.
        was_tried = _refusal(before.pod) or 0 < seconds_of(pod.metadata.creation_timestamp) < self._started
        is_older_than_our_start = not way.refused_at and was_tried and now < way.arrived + waiting.seconds
        return Way(
            arrived=way.arrived,
            since=now if is_older_than_our_start else 0.0,
            refused_for=max(way.arrived, way.refused_at, now - waiting.seconds),
            refused_at=now,
        )

    def _note_progress(self, pod: Pod, node: str = "") -> None:
        """Take note of a write for the pod. One that was refused joined the queue of writes when its `node` opened."""
        waiting, uid = self.waiting, pod.metadata.uid
        key, way = waiting.key_of[uid], waiting.way_of(uid)
        if way.since and not way.refused_for:
            waiting.note_progress(pod.spec.scheduler_name, way.arrived, self.now)
        elif (state := self.room.state(node)) is not None:
            start = way.since or self.opened(key, state)
            if start and self.now < waiting.end(key, start):
                waiting.note_progress(pod.spec.scheduler_name, start, self.now)

    def _nominate(self, demand: InboundDemand, way: Way) -> None:
        """Count the pod once more on the node that its scheduler has named, whether or not it fits there yet."""
        pod, name = demand.pod, _nominee(demand.pod.metadata.uid)
        if pod.status.nominated_node_name and not pod.spec.node_name:
            chosen = replace(demand, node=pod.status.nominated_node_name, is_chosen=True)
            if self.waiting.key_of.get(name) != (key := chosen.key):
                self.waiting.put(name, key, chosen, Way(arrived=way.arrived, since=self.now, refused_for=_NEVER))
        elif name in self.waiting.key_of:
            self.waiting.drop(name)
            self.departures += 1

    def _expect_sibling(self, key: str, demand: InboundDemand) -> None:
        first, _, size = self._siblings.pop(key, (self.now, 0.0, 0))
        self._siblings[key] = first, self.now, size + 1
        self.waiting.put(key, key, demand, Way(arrived=_NEVER, since=self.now))
        # Between the pods of an endless stream there has to be a gap for ours.
        if self.now >= first + (LONGEST_DEVICE_BATCH if self.fit_of(key).has_devices else self.waiting.seconds):
            self.waiting.drop(key)

    def _forget(self, uid: str) -> None:
        if uid in self._pods:
            self._set_followed(uid, None)
            self.waiting.drop(uid)
            self.waiting.drop(_nominee(uid))
            self.departures += 1

    def _set_followed(self, uid: str, followed: FollowedPod | None) -> None:
        if (before := self._pods.pop(uid, None)) is not None:
            for key in _claims_of(before):
                discard_member(self._users, key, uid)
        if followed is not None:
            self._pods[uid] = followed
            for key in _claims_of(followed):
                self._users.setdefault(key, set()).add(uid)


def _nominee(uid: str) -> str:
    return f"{uid} nominated"


def _refusal(pod: Pod) -> PodCondition | None:
    """Return the condition that no node takes the pod. After `SchedulerError` it is tried again at once."""
    return found if (found := pod.scheduled_condition) and found.reason == UNSCHEDULABLE else None


def _special_key(followed: FollowedPod) -> ObjectKey | None:
    """Until the pod is bound, its status may name the claim of an earlier attempt."""
    pod, status = followed.pod, followed.pod.status.extended_resource_claim_status
    named = ObjectKey(pod.metadata.namespace, status.resource_claim_name) if status else None
    return named if pod.spec.node_name else followed.special or named


def _claims_of(followed: FollowedPod) -> set[ObjectKey]:
    return set(filter(None, (*claim_keys(followed.pod).values(), _special_key(followed))))
