"""Pods that may need each other in order to end, although none is known as the driver of the others.

That is only a guess, so such a pod passes reservations only while one of them awaits a relative, and only that one
and those of younger jobs. The oldest thus waits for no other, and no stream that others need can starve it.

Some dependencies are not seen: a daemon step that is younger than the reserving job, a client-mode driver in another
namespace, and a pod that creates Jobs and waits for them. Both sides then wait until the reservation is given up.
"""

from collections.abc import Callable, Iterator, Mapping

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.jobs.families.built_in import COMPLETION_INDEX
from dra_scheduling.jobs.families.spark import EXECUTOR, SPARK_ROLE
from dra_scheduling.jobs.job import JobKey
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.jobs.pod_replacements import BatchJobs, batch_job_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

DASK_CLUSTER, DASK_COMPONENT = "dask.org/cluster-name", "dask.org/component"
_DASK_HEADS = ("job-runner", "scheduler")
RelativesKey = tuple[str, str, str]
"""What relatives have in common: a namespace, and a label with its value or a controller's kind with its name."""


class Relatives:
    """The keys that relatives share, and the pending pods of each."""

    def __init__(self, jobs: BatchJobs) -> None:
        self._jobs = jobs
        self._shared: dict[ObjectKey, RelativesKey] = {}
        self.pending: dict[RelativesKey, set[ObjectKey]] = {}
        self.awaited: Callable[[], Mapping[RelativesKey, tuple[JobKey, ...]]] = dict
        """Returns what is `needed_by` the pods that reservations await, each with the `older_reservations`."""
        self.on_needed: Callable[[list[Pod], float], object] = lambda _pods, _now: None
        """Gets the pending pods of which a relative is newly awaited, and the time."""

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> None:
        """Take over a pod, or with None forget it."""
        shared = self._shared_key(pod) if pod and not pod.spec.node_name else None
        if shared or self._shared:
            move_member(self.pending, key, exchange(self._shared, key, shared), shared)

    def older_reservations(self, pod: Pod) -> tuple[JobKey, ...] | None:
        """Return the reserving jobs that are older than all that await a relative of the pod; None if none does."""
        return None if (shared := self._shared_key(pod)) is None else self.awaited().get(shared)

    def needed_by(self, pod: Pod, since: str) -> Iterator[RelativesKey]:
        """Yield what a pod may need that is awaited by a job created at `since`."""
        meta = pod.metadata
        if meta.labels.get(SPARK_ROLE) == EXECUTOR:
            return
        # In client mode, any pod can be a driver.
        yield meta.namespace, SPARK_ROLE, EXECUTOR
        if shared := self._shared_key(pod):
            # Of a stream only the older pods count, or each that has passed would let the next one pass.
            is_bounded = (
                meta.labels.get(DASK_COMPONENT) in _DASK_HEADS
                if DASK_CLUSTER in meta.labels
                else batch_job_of(pod, self._jobs) is not None
            )
            if is_bounded or meta.creation_timestamp <= since:
                yield shared

    def _shared_key(self, pod: Pod) -> RelativesKey | None:
        meta, owner = pod.metadata, pod.metadata.controller
        if DASK_CLUSTER in meta.labels:
            return meta.namespace, DASK_CLUSTER, meta.labels[DASK_CLUSTER]
        if owner is None:
            return (meta.namespace, SPARK_ROLE, EXECUTOR) if meta.labels.get(SPARK_ROLE) == EXECUTOR else None
        if (job := batch_job_of(pod, self._jobs)) is not None:
            is_indexed = COMPLETION_INDEX in meta.annotations or COMPLETION_INDEX in meta.labels
            if not (is_indexed and 1 < (job.spec.completions or 0) <= job.spec.parallelism):
                return None
        return (meta.namespace, owner.kind, owner.name) if owner_kind(owner).has_relatives else None
