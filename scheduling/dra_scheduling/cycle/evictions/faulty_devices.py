"""Evicts the pods whose devices or nodes have one of the listed taints, so that their controllers replace them.

A taint must be a few seconds old, since many taints at once are more likely a broken monitor than broken devices, and
then nobody is evicted. A pod that the last check spares is judged again when something that spared it has changed.
"""

from collections.abc import Mapping, Sequence

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.decisions import EvictionRequest
from dra_scheduling.cycle.evictions.eviction_tracker import DecidedEvictions
from dra_scheduling.cycle.part import LoopPart, ObservedChange
from dra_scheduling.model.base import Value
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.device_faults import DeviceFault, GuardState
from dra_scheduling.model.eviction_causes import EvictionCause
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.victims.eviction_backoff import EvictionBackoff
from dra_scheduling.victims.final_check import OnFaultyDevice, eviction_obstacle
from dra_scheduling.victims.mass_fault_guard import CALMING, FaultWaves, MassFault, added_at, listed_faults
from dra_scheduling.victims.settings import EvictionSettings

SETTLE_SECONDS = 3.0
"""So old a taint must be: each node publishes its own, and the guard has to see whether others follow."""
NODE_SETTLE_SECONDS = 60.0
"""So long a node's fault must last: monitors poll, and their conditions flap. Until then no repair begins either."""
YOUNG = "the node's fault is less than a minute old"
CALM_SECONDS = 60.0
"""So long evictions wait after the guard is released, since false taints also go one by one."""
RETRY_SECONDS = 10.0
"""A pod that is still there is evicted again after this time."""
CHECK_SECONDS = 1.0
CHECKS_PER_SECOND = 100
"""Spared pods are judged again at most once in that time, and thousands of them less often."""


class FaultState(Value, frozen=True):
    """The fields of `FaultEvictions`, and its verdicts in `cluster.faults`, for recordings."""

    changed: tuple[ObjectKey, ...] = ()
    due: tuple[tuple[ObjectKey, float], ...] = ()
    not_before: tuple[tuple[ObjectKey, float], ...] = ()
    evicting: tuple[ObjectKey, ...] = ()
    spared: tuple[tuple[ObjectKey, str], ...] = ()
    next_look: float | None = None
    guarded: tuple[tuple[ObjectKey, GuardState], ...] = ()


def _are_of_node(faults: Sequence[DeviceFault]) -> bool:
    """Whether only the node's faults call for the eviction."""
    return all(one.node or one.is_tolerated or one.is_claim_shared for one in faults)


def _settled_at(faults: Sequence[DeviceFault], now: float) -> float:
    """Return when the faults are old enough. A node's taint without a time counts from now."""
    if _are_of_node(faults):
        return min(now, *(added_at(one) or now for one in faults)) + NODE_SETTLE_SECONDS
    return min(now, max(added_at(one) for one in faults if not one.node)) + SETTLE_SECONDS


class FaultEvictions(LoopPart):
    """The verdicts on pods with faulty devices, and when each pod is judged again."""

    def __init__(
        self, cluster: Cluster, settings: EvictionSettings, evictions: DecidedEvictions, state: FaultState
    ) -> None:
        self._cluster, self._faults, self._settings, self._evictions = cluster, cluster.faults, settings, evictions
        self._changed = set(state.changed)
        self._due, self._not_before = dict(state.due), dict(state.not_before)
        self._revision, self._next_look = self._faults.revision, state.next_look
        self._decided: list[EvictionRequest] = []
        for key in state.evicting:
            self._faults.judge(key, is_evicting=True)
        guarded = dict(state.guarded)
        for key, why in state.spared:
            self._faults.judge(key, spared=why, guard=guarded.get(key))
        self._faults.watchers.append(self._touch)

    def saved(self) -> Mapping[str, object]:
        """Return the clocks and verdicts."""
        state = FaultState(
            changed=tuple(sorted(self._changed)),
            due=tuple(sorted(self._due.items())),
            not_before=tuple(sorted(self._not_before.items())),
            evicting=tuple(sorted(self._faults.evicting)),
            spared=tuple(sorted(self._faults.spared.items())),
            next_look=self._next_look,
            guarded=tuple(sorted(self._faults.guarded.items())),
        )
        return {"faults": state}

    def next_time(self) -> float | None:
        """Return when a pod is to be judged next."""
        times = (when for when in (self._next_look, *self._due.values()) if when is not None)
        return 0.0 if self._changed else min(times, default=None)

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Judge anew after a change of leadership."""
        for key in sorted(self._faults.pods):
            self._faults.judge(key)
        self._changed.update(self._faults.pods)
        self._not_before.clear()

    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:  # noqa: ARG002  part of the protocol
        """Look again at spared pods after a change of taints, devices, a budget, an owner, or one of these pods."""
        value, faults = change.value, self._faults
        is_retainted, self._revision = self._revision != faults.revision, faults.revision
        if not faults.spared or self._next_look is not None:
            return
        if isinstance(value, Pod | ResourceClaim | BindRequest):
            may_matter = isinstance(value, Pod) and (value.key in faults.spared or value.spec.node_name in faults.nodes)
        else:
            may_matter = is_retainted or isinstance(value, ResourceSlice) or bool(value.metadata.namespace)
        if may_matter:
            self._next_look = change.now + max(CHECK_SECONDS, len(faults.spared) / CHECKS_PER_SECOND)

    def decide(self, now: float) -> tuple[EvictionRequest, ...]:
        """Judge the pods that have changed or are due, and return their evictions."""
        if self._next_look is not None and self._next_look <= now:
            self._next_look = None
            self._changed.update(self._faults.spared)
        keys = sorted(self._changed.union(key for key, when in self._due.items() if when <= now))
        if not keys:
            return ()
        waves = FaultWaves(self._cluster, self._settings)
        others = (self._cluster.pod(key) for key in sorted(self._faults.evicting.difference(keys)))
        under_way = [pod for pod in others if pod is not None and not pod.metadata.is_deleting]
        for key in keys:
            self._due.pop(key, None)
            pod = self._cluster.pod(key)
            if pod is None or not self._is_listed(pod):
                self._not_before.pop(key, None)
                self._faults.judge(key)
            elif pod.metadata.is_deleting:
                self._faults.judge(key, is_evicting=key in self._faults.evicting)
            elif self._judge(OnFaultyDevice(pod, waves, under_way), now):
                under_way.append(pod)
        self._changed.clear()
        decided, self._decided = tuple(self._decided), []
        return decided

    def _touch(self, key: ObjectKey) -> None:
        self._changed.add(key)
        if key not in self._faults.pods:
            self._not_before.pop(key, None)

    def _is_listed(self, pod: Pod) -> bool:
        is_ours = self._cluster.jobs.is_ours(pod) and not self._cluster.jobs.remainder.is_guest(pod)
        return is_ours and bool(listed_faults(self._faults.of(pod), self._settings))

    def _judge(self, eviction: OnFaultyDevice, now: float) -> bool:
        """Evict the pod if it is time; return whether it passes the last check."""
        cluster, pod, key = self._cluster, eviction.pod, eviction.pod.key
        if why := eviction_obstacle(cluster, eviction, self._settings, now):
            self._not_before.pop(key, None)
            self._faults.judge(key, spared=str(why), guard=GuardState.ENGAGED if isinstance(why, MassFault) else None)
            if until := EvictionBackoff(cluster, now).spared_until((pod,)):
                self._due[key] = until
            return False
        faults = listed_faults(self._faults.of(pod), self._settings)
        guard = self._faults.guarded.get(key)
        if guard is GuardState.ENGAGED:
            self._not_before[key] = now + CALM_SECONDS
        start = self._not_before.setdefault(key, _settled_at(faults, now))
        if now < start and guard is not None:
            self._faults.judge(key, spared=CALMING, guard=GuardState.CALMING)
            self._due[key] = start
            return False
        if _are_of_node(faults) and key not in self._faults.evicting:
            # The watch may have skipped the moment in which a flapping condition was false.
            if 0 < (since := min(map(added_at, faults))) <= now:
                start = self._not_before[key] = max(start, since + NODE_SETTLE_SECONDS)
            if now < start - SETTLE_SECONDS:
                self._faults.judge(key, spared=YOUNG)
                self._due[key] = start - SETTLE_SECONDS
                return False
        self._faults.judge(key, is_evicting=True)
        if now >= start:
            start = self._not_before[key] = now + RETRY_SECONDS
            if not cluster.placements.is_victim(pod.metadata.uid):
                self._evictions.decided(((pod,),), now, RETRY_SECONDS)
                message = f"pod {pod.metadata.name} is evicted to be replaced: {faults[0]}"
                job = cluster.jobs.job_of(pod)
                self._decided.append(EvictionRequest(job.key, (pod,), message, EvictionCause.DEVICE_FAULT))
        self._due[key] = start
        return True
