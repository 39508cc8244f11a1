"""Spares the running pods whose charge has changed with what counts as `gpu`.

A pod that started for free, or under quotas in other units, may be above its queue's quota without having borrowed.
Otherwise an upgrade, or another `DRA_GPU`, would have it reclaimed at once. It is charged like any other.
A charge that has risen also takes the quota from the other pods of that time, in its queue and its department. So these
are spared too, while such a pod runs.
"""

from collections.abc import Callable, Iterable, Mapping
from itertools import pairwise
from math import inf
from typing import Any, NamedTuple

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.mappings import count_member, exchange, move_member
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.charges.device_measure import ClaimResults, DeviceMeasure
from dra_scheduling.charges.entries import ChargeSources
from dra_scheduling.charges.gpu_setting import gpu_named
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import GPU, DeviceResource
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.queues.tree_repair import ROOT


class Recount:
    """Compares two ways to count GPUs."""

    def __init__(self, sources: ChargeSources, before: DeviceResource, after: DeviceResource) -> None:
        self._sources, self._before, self._after = sources, DeviceMeasure((before,)), DeviceMeasure((after,))

    def change_of(self, pod: Pod) -> int:
        """Return how much more a bound pod is charged than it was. A partition whose slice is missing has changed."""
        if not pod.spec.node_name or pod.is_finished:
            return 0
        return self._gpus_of(pod, self._after) - self._gpus_of(pod, self._before)

    def _gpus_of(self, pod: Pod, measure: DeviceMeasure) -> int:
        pools, special = self._sources.pools, pod.status.extended_resource_claim_status
        mappings = special.request_mappings if special else ()
        gpus = measure.of_requests(pod_requests(pod).without([one.resource_name for one in mappings]).items()).get(
            GPU, 0
        )
        for claim in self._sources.claims.of_pod(pod):
            if (allocation := claim.status.allocation) is not None:
                is_special = special is not None and special.resource_claim_name == claim.metadata.name
                held = ClaimResults(claim.spec.devices.requests, allocation.devices.results, mappings * is_special)
                gpus += measure.of_results(held, pools.device, pools.counters).get(GPU, 0)
                gpus -= sum(
                    pools.device(one.device_id) is None and measure.names_partition(held, one) for one in held.results
                )
        return gpus


class _OldPod(NamedTuple):
    """A running pod that was bound before the last change."""

    queue: str
    started: float
    claims: frozenset[ObjectKey]
    has_changed: bool
    risen_at: float | None
    """The end of the last setting that charged it less."""


class Recounts:
    """The times at which `gpu` has changed, and whom they spare. It is false without any.

    It follows the cluster only from the first question about an old pod until the last one ends. Each old pod is then
    measured once, and again after a change of its own. No trial changes an answer.
    """

    def __init__(
        self, sources: ChargeSources, journal: Journal, gpu: DeviceResource, tell: Callable[[set[ObjectKey]], object]
    ) -> None:
        """`tell` is called with the pods whose answer has changed."""
        self._sources, self._journal, self._gpu, self._tell = sources, journal, gpu, tell
        self._known: dict[tuple[str, str], tuple[float, Recount]] = {}
        self._last_change = -inf
        self.old: dict[ObjectKey, _OldPod] = {}
        """Empty while it does not follow the cluster."""
        self._by_queue, self._by_claim = dict[str, set[ObjectKey]](), dict[ObjectKey, set[ObjectKey]]()
        self._risen: dict[str, dict[float, int]] = {}
        """By queue, how many pods have each `risen_at`."""
        self._spared_until: dict[str, float] = {}
        """By queue, the last start that a risen pod of its department spares."""
        self._spared, self._touched = set[ObjectKey](), set[ObjectKey]()
        self._tree_revision = -1
        """That of `_spared_until`; -1 if that is outdated."""
        self._watches: list[tuple[list[Any], object]] = [
            (sources.placements.pod_watchers, self._touch),
            (sources.jobs.watchers, self._touch_pods),
            (sources.claims.watchers, self._touch_claim),
        ]

    def __bool__(self) -> bool:
        return bool(self._known)

    def add(self, earlier: Mapping[str, str]) -> bool:
        """Take over the settings that held until some times; return whether any is new. Invalid ones spare nobody."""
        count = len(self._known)
        for time, text in earlier.items() - self._known.keys():
            try:
                self._known[time, text] = seconds_of(time), Recount(self._sources, gpu_named(text), self._gpu)
            except ValueError:
                continue
        if len(self._known) == count:
            return False
        self._last_change = max(time for time, _ in self._known.values())
        if self.old:
            self._touched.update(self._sources.placements.pods)
        return True

    def spare(self, pod: Pod) -> bool:
        """Whether the pod was bound under a setting that charged it otherwise, or a pod of its department less."""
        if not self.old:
            if not self._is_old(pod.key):
                return False
            self._touched.update(self._sources.placements.pods)
            for watchers, watcher in self._watches:
                watchers.append(watcher)
        self.settle()
        return pod.key in self._spared

    def touch_nodes(self, reach: Reach) -> None:
        """Note that the devices of these nodes have changed, which tell the size of a partition."""
        if reach.is_everywhere:
            self._touched.update(*self._by_claim.values())
        for node in reach.nodes:
            self._touch_pods(self._sources.placements.pods_on(node))

    def settle(self) -> None:
        """Bring the answers up to date, and `tell` of those that change. It must be following the cluster."""
        if not self._touched and self._tree_revision == self._sources.tree.revision:
            return
        keys, self._touched = self._touched, set()
        for key in keys:
            self._enter(key, self._read(key))
        if self._tree_revision != self._sources.tree.revision:
            keys.update(*(self._by_queue.get(queue, ()) for queue in self._follow_departments()))
        flipped = {key for key in keys if self._is_spared(key) != (key in self._spared)}
        self._spared ^= flipped
        if not self.old:
            for watchers, watcher in self._watches:
                watchers.remove(watcher)
        self._tell(flipped)

    def _touch(self, key: ObjectKey) -> None:
        if not self._journal.is_open and (key in self.old or self._is_old(key)):
            self._touched.add(key)

    def _touch_pods(self, pods: Iterable[Pod]) -> None:
        for pod in pods:
            self._touch(pod.key)

    def _touch_claim(self, key: ObjectKey) -> None:
        self._touched.update(self._by_claim.get(key, ()))

    def _is_old(self, key: ObjectKey) -> bool:
        pod = self._sources.placements.pods.get(key)
        if pod is None or not pod.spec.node_name or seconds_of(started_at(pod)) > self._last_change:
            return False
        return pod.spec.scheduler_name in self._sources.scheduler_names and not pod.is_finished

    def _read(self, key: ObjectKey) -> _OldPod | None:
        if not self._is_old(key):
            return None
        pod = self._sources.placements.pods[key]
        job, started = self._sources.jobs.job_of(pod), seconds_of(started_at(pod))
        changes = [(time, recount.change_of(pod)) for time, recount in self._known.values() if started <= time]
        first = min(time for time, _ in changes)
        # Guests share the remainder with the default queue.
        queue = DEFAULT_QUEUE if job.is_guest else job.charged_queue
        claims = set(claim_keys(pod).values())
        if special := pod.status.extended_resource_claim_status:
            claims.add(ObjectKey(key.namespace, special.resource_claim_name))
        # Reclaim does not count a terminating pod against its queue.
        rises = [time for time, change in changes if change > 0] if queue and not pod.metadata.is_deleting else []
        has_changed = any(change for time, change in changes if time == first)
        return _OldPod(queue, started, frozenset(claims), has_changed, max(rises, default=None))

    def _enter(self, key: ObjectKey, now: _OldPod | None) -> None:
        if (before := exchange(self.old, key, now)) == now:
            return
        if before is not None:
            move_member(self._by_queue, key, before.queue, None)
            for claim in before.claims:
                move_member(self._by_claim, key, claim, None)
        if now is not None:
            if self._risen and now.queue not in self._by_queue:
                self._tree_revision = -1
            move_member(self._by_queue, key, None, now.queue)
            for claim in now.claims:
                move_member(self._by_claim, key, None, claim)
        for one, step in ((now, 1), (before, -1)):
            if one and one.risen_at is not None and count_member(self._risen, one.queue, one.risen_at, step):
                self._tree_revision = -1

    def _follow_departments(self) -> set[str]:
        """Bring `_spared_until` up to date, and return the queues for which it has changed."""
        tree, latest = self._sources.tree, dict[str, float]()
        for queue, times in self._risen.items():
            department = _department_of(tree, queue)
            latest[department] = max(latest.get(department, -inf), *times)
        departments = ((queue, _department_of(tree, queue)) for queue in (self._by_queue if latest else ()))
        before, self._spared_until = (
            self._spared_until,
            {queue: latest[top] for queue, top in departments if top in latest},
        )
        self._tree_revision = tree.revision
        return {queue for queue, _ in before.items() ^ self._spared_until.items()}

    def _is_spared(self, key: ObjectKey) -> bool:
        one = self.old.get(key)
        return one is not None and (one.has_changed or one.started <= self._spared_until.get(one.queue, -inf))


def _department_of(tree: QueueTree, queue: str) -> str:
    """Return the queue's highest ancestor that has a sibling, or else itself. A sole root has no rival."""
    downwards = pairwise((ROOT, *reversed(tree.path(queue))))
    return next((child for parent, child in downwards if len(tree.children(parent)) > 1), queue)
