"""Pods that may need each other in order to end, although none is known as the driver of the others.

That is only a guess, so such a pod passes reservations only while one of them awaits a relative.
"""

from collections.abc import Callable, Collection, Iterator

from dra_scheduling.basics.mappings import exchange, move_member
from dra_scheduling.jobs.families.built_in import COMPLETION_INDEX
from dra_scheduling.jobs.families.spark import EXECUTOR, SPARK_ROLE
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.jobs.pod_replacements import BatchJobs, batch_job_of
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

DASK_CLUSTER = "dask.org/cluster-name"
Kin = tuple[str, str, str]
"""What relatives have in common: a namespace, and a label with its value or a controller's kind with its name."""


class Relatives:
    """The kin of pods, and the pending pods of each."""

    def __init__(self, jobs: BatchJobs) -> None:
        self._jobs = jobs
        self._kin: dict[ObjectKey, Kin] = {}
        self.pending: dict[Kin, set[ObjectKey]] = {}
        self.awaited: Callable[[], Collection[Kin]] = frozenset
        """Returns what is `needed_by` the pods that reservations await."""
        self.on_needed: Callable[[list[Pod], float], object] = lambda _pods, _now: None
        """Gets the pending pods of which a relative is newly awaited, and the time."""

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> None:
        """Take over a pod, or with None forget it."""
        kin = self._kin_of(pod) if pod and not pod.spec.node_name else None
        if kin or self._kin:
            move_member(self.pending, key, exchange(self._kin, key, kin), kin)

    def is_needed(self, pod: Pod) -> bool:
        """Whether a reservation awaits a pod that may need this one."""
        return (kin := self._kin_of(pod)) is not None and kin in self.awaited()

    def needed_by(self, pod: Pod, since: str) -> Iterator[Kin]:
        """Yield what a pod may need that is awaited by a job created at `since`."""
        meta = pod.metadata
        if meta.labels.get(SPARK_ROLE) == EXECUTOR:
            return
        # In client mode, any pod can be a driver.
        yield meta.namespace, SPARK_ROLE, EXECUTOR
        if kin := self._kin_of(pod):
            # Of a stream only the older pods count, or each that has passed would let the next one pass.
            is_bounded = DASK_CLUSTER in meta.labels or batch_job_of(pod, self._jobs) is not None
            if is_bounded or meta.creation_timestamp <= since:
                yield kin

    def _kin_of(self, pod: Pod) -> Kin | None:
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
