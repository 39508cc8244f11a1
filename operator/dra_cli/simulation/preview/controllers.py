"""What follows an eviction outside of the scheduler, where the order of events decides who is evicted next.

A ReplicaSet replaces a pod while it still terminates, and a Job after its back-off. Any other owner does so once the
pod is gone, as in every simulation. A workload that ends or restarts for one lost pod takes its other pods along.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from math import inf

from msgspec.structs import replace

from dra_cli.simulation.cluster import SimulatedCluster
from dra_cli.simulation.evictions import MOST_REPLACEMENTS
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster.pod_placement import NO_HINTS, decide_pod
from dra_scheduling.cycle.allocate import bind_request, by_steps
from dra_scheduling.jobs.families.built_in import (
    backoff_after,
    ignores_evictions,
    may_lack_pods,
    progress_of,
    replacement_by,
)
from dra_scheduling.jobs.families.family import Replacement
from dra_scheduling.jobs.families.jobset import JOBSET_NAME
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import scheduler_of
from dra_scheduling.model.workloads import BatchJob
from dra_scheduling.nodeclaims.termination import is_tied_to_node
from dra_scheduling.state.assignments import Assignment
from dra_scheduling.victims.lost_work import end_of
from dra_scheduling.wire import KubernetesObject

WORKLOAD_FAILED = "WorkloadFailed"
_AT_ONCE = frozenset({"ReplicaSet", "ReplicationController"})


class Controllers:
    """The controllers of the evicted pods, and the other schedulers that place their replacements."""

    def __init__(self, played: SimulatedCluster) -> None:
        self._played, self._api, self._evictions = played, played.api, played.evictions
        self._successors: dict[ObjectKey, ObjectKey] = {}
        """The replacements that have another name than the evicted pod."""
        self._lineage: dict[ObjectKey, tuple[str, int]] = {}
        """Of each such replacement, the name of the first pod, and how many have followed that."""
        self._awaited: dict[str, list[KubernetesObject]] = {}
        """By the UID of a Job, the pods and claims that it creates when its back-off is over."""
        self._due: dict[str, float] = {}
        self._failures = Counter[str]()
        self._doomed: dict[str, bool] = {}
        """By UID, the pods that go with their workload, and whether it starts again."""
        self._newly_doomed: list[ObjectKey] = []
        self._foreign: dict[ObjectKey, Pod] = {}
        self._evictions.watchers.append(self._evicted)
        self._api.watchers.append(self._observe)

    def next_time(self) -> float:
        """Return when there is something to do, infinity for never."""
        return self._api.time if self._newly_doomed else min(self._due.values(), default=inf)

    def advance(self) -> bool:
        """Do what is due, and return whether there was anything."""
        api, was_due = self._api, self.next_time() <= self._api.time
        while self._newly_doomed:
            self._delete(self._newly_doomed.pop(0))
        for uid in [uid for uid, due in self._due.items() if due <= api.time]:
            del self._due[uid]
            for one in self._awaited.pop(uid, ()):
                api.put(replace(one, metadata=replace(one.metadata, creation_timestamp=time_of(api.time))))
        placed = [pod for pod in tuple(self._foreign.values()) if self._place(pod)]
        return was_due or bool(placed)

    def successor_of(self, evicted: Pod) -> Pod | None:
        """Return the pod that stands for an evicted one now, or will after a back-off; None if there is none."""
        key = evicted.key
        while key in self._successors:
            key = self._successors[key]
        awaited = (one for some in self._awaited.values() for one in some if isinstance(one, Pod))
        return self._api.get(Pod, key) or next((one for one in awaited if one.key == key), None)

    def _evicted(self, pod: Pod) -> None:
        uid, owner = pod.metadata.uid, pod.metadata.controller
        job = owner and owner.kind == "Job" and self._api.get(BatchJob, ObjectKey(pod.key.namespace, owner.name))
        if self._api.cluster.jobs.is_vital(pod):
            # Garbage collection takes the executors of a driver.
            self._doom(lambda other: other.metadata.is_controlled_by(uid), pod, restarts=False)
        if uid in self._doomed:
            if not self._doomed[uid]:
                self._take_over(pod)
        elif job:
            self._lose(job, pod)
        elif owner and owner.kind in _AT_ONCE and not any(one.has(pod.key) for one in self._played.updates):
            for one in self._replacement_of(pod):
                self._api.put(one)

    def _lose(self, job: BatchJob, pod: Pod) -> None:
        """Count the pod as a failure of its Job, which backs off or fails."""
        api, uid, is_by_index = self._api, job.metadata.uid, job.spec.backoff_limit_per_index is not None
        is_replaced = replacement_by(job, pod, is_lost=False) is not Replacement.NONE
        failures = self._failures[uid] = max(self._failures[uid], job.status.failed) + 1
        if is_replaced:
            self._awaited.setdefault(uid, []).extend(self._replacement_of(pod))
            since = api.time if may_lack_pods(job, job.spec.parallelism) else end_of(pod, api.time)
            self._due[uid] = max(self._due.get(uid, 0.0), since + backoff_after(0 if is_by_index else failures - 1))
        if not ignores_evictions(job):
            api.put(replace(job, status=replace(job.status, failed=job.status.failed + 1)))
        if not is_replaced and not is_by_index and progress_of(job).is_active:
            self._fail(uid, pod)

    def _fail(self, job_uid: str, lost: Pod) -> None:
        """End the other pods of the Job, and of its JobSet, which may start again."""
        jobset, restarts = lost.metadata.labels.get(JOBSET_NAME), self._api.cluster.jobs.is_replaced(lost)

        def is_relative(pod: Pod) -> bool:
            return pod.metadata.labels.get(JOBSET_NAME) == jobset if jobset else pod.metadata.is_controlled_by(job_uid)

        self._doom(is_relative, lost, restarts=restarts)
        for uid, objects in () if restarts else tuple(self._awaited.items()):
            if any(isinstance(one, Pod) and is_relative(one) for one in objects):
                del self._awaited[uid]

    def _doom(self, is_doomed: Callable[[Pod], bool], lost: Pod, *, restarts: bool) -> None:
        for pod in self._api.cluster.placements.pods.values():
            is_near = pod.metadata.namespace == lost.metadata.namespace and pod.metadata.uid not in self._doomed
            if is_near and is_doomed(pod) and not (pod.is_finished or pod.metadata.is_deleting):
                self._doomed[pod.metadata.uid] = restarts
                self._newly_doomed.append(pod.key)

    def _delete(self, key: ObjectKey) -> None:
        if (pod := self._api.get(Pod, key)) is None or pod.metadata.uid not in self._doomed:
            return
        if pod.spec.node_name:
            self._evictions.evict(pod, WORKLOAD_FAILED, is_forced=True)
        elif not self._doomed[pod.metadata.uid]:
            self._played.outcomes.pop(key, None)
            self._api.delete(pod)

    def _replacement_of(self, pod: Pod) -> Sequence[KubernetesObject]:
        """Return a new pod and its claims, under another name since the old pod may still be there."""
        first, number = self._lineage.get(pod.key, (pod.key.name, 0))
        if not self._take_over(pod) or number >= MOST_REPLACEMENTS:
            return ()
        key = self._successors[pod.key] = pod.key._replace(name=f"{first}-new{number + 1}")
        self._lineage[key] = first, number + 1
        return self._api.copy_of(pod, key.name)

    def _take_over(self, evicted: Pod) -> bool:
        """Keep the pod from coming back under its name, and return whether its owner replaces it."""
        self._played.outcomes.pop(evicted.key, None)
        return self._evictions.cancel_replacement(evicted)

    def _observe(self, value: KubernetesObject, *, exists: bool) -> None:
        if isinstance(value, Pod) and scheduler_of(value) not in self._api.cluster.scheduler_names:
            self._foreign.pop(value.key, None)
            if exists and not (value.spec.node_name or value.is_finished or is_tied_to_node(value)):
                self._foreign[value.key] = value

    def _place(self, pod: Pod) -> bool:
        """Start another scheduler's pod where there is room. Its budget may hold up the drain until then."""
        found, _ = decide_pod(self._api.cluster, pod, by_steps(), NO_HINTS)
        if not isinstance(found, Assignment) or not self._api.start(bind_request(found), found):
            return False
        self._evictions.started(pod)
        return True
