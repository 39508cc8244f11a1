"""Decides which refused pods ask cluster-autoscaler and Karpenter for a node.

Both buy nodes for every pod whose condition says `Unschedulable`, and neither knows of queues.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile

from dra_scheduling.charges.demand import ChargeRange
from dra_scheduling.charges.queue_limits import CLAIM_OF_ANOTHER_QUEUE, OVER_LIMIT, OVER_QUOTA
from dra_scheduling.charges.queue_sums import ChargeEntry, Payer, QueueSums, Stage
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Refused

OF_QUEUES = frozenset(
    {OVER_LIMIT, OVER_QUOTA, CLAIM_OF_ANOTHER_QUEUE, "QueueDoesNotExist", "QueueInvalid", "QueueNotLeaf"}
)
COUNTED_SECONDS = 900.0
"""A pod that got no node in this time may never get one, and must not keep the rest of its queue from asking."""


def queue_reason(outcome: Refused) -> str:
    """Return the reason for which the pod's queue refuses it on any node, empty if it does not."""
    return next((one.reason for one in outcome.reasons if not one.nodes and one.reason in OF_QUEUES), "")


class AutoscalerDemand:
    """The pods that ask for nodes, counted against the limits of their queues, so that a backlog asks for no more."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._asking: dict[ObjectKey, float] = {}
        """Since when each pod asks."""
        self._counted: dict[ObjectKey, ChargeEntry] = {}
        """The oldest first. What a gang's minimum asks for is under its first pod."""
        self._sums, self._tree_revision = QueueSums(), -1
        self._touched: set[ObjectKey] = set()
        cluster.placements.pod_watchers.append(self._touch)

    def beyond_limits(self, outcomes: Iterable[object], now: float) -> frozenset[str]:
        """Return the UIDs of the refused pods for which their queue has no room beside those that ask already."""
        if not self._cluster.queues:
            return frozenset()
        self._refresh(now)
        jobs: dict[JobKey, tuple[Job, list[Pod]]] = {}
        for one in outcomes:
            if isinstance(one, Refused) and queue_reason(one):
                self._forget(one.pod.key)
            elif isinstance(one, Refused) and self._cluster.limits.has_ceiling(one.pod):
                job = self._cluster.jobs.job_of(one.pod)
                jobs.setdefault(job.key, (job, []))[1].append(one.pod)
        return frozenset(pod.metadata.uid for job, pods in jobs.values() for pod in self._beyond(job, pods, now))

    def _beyond(self, job: Job, pods: Sequence[Pod], now: float) -> Iterator[Pod]:
        lacking = job.root.lacking(self._cluster.jobs.counts(job)) if job.is_gang else 0
        if lacking and not self._admit(job, pods[:lacking], now):
            yield from pods
        else:
            yield from (pod for pod in pods[lacking:] if not self._admit(job, (pod,), now))

    def _admit(self, job: Job, pods: Sequence[Pod], now: float) -> bool:
        """Let the pods ask together, if their queues have room for them beside those that ask already."""
        new = [pod for pod in pods if pod.key not in self._asking]
        if not new:
            return True
        least = self._cluster.charges.least_demand(new)
        if not self._cluster.limits.has_room(new[0], least, self._sums):
            return False
        self._asking |= dict.fromkeys((pod.key for pod in new), now)
        entry = ChargeEntry(Payer(job.queue, Stage.PLACED, job.is_preemptible), ChargeRange.exactly(least))
        self._counted[new[0].key] = entry
        self._sums.replace(None, entry)
        return True

    def _touch(self, key: ObjectKey) -> None:
        if key in self._asking:
            self._touched.add(key)

    def _refresh(self, now: float) -> None:
        cluster = self._cluster
        if self._tree_revision != cluster.queues.revision:
            # The limits may be lower than when these pods began to ask.
            self._tree_revision, self._sums = cluster.queues.revision, QueueSums()
            self._sums.set_paths(cluster.queues.attached)
            self._asking, self._counted = {}, {}
        while self._touched:
            pod = cluster.pod(key := self._touched.pop())
            if pod is None or not cluster.is_pending(pod) or cluster.placements.commitment_of(key) is not None:
                self._forget(key)
        for key in list(takewhile(lambda key: self._asking[key] + COUNTED_SECONDS <= now, self._counted)):
            self._sums.replace(self._counted.pop(key), None)

    def _forget(self, key: ObjectKey) -> None:
        if self._asking.pop(key, None) is not None:
            self._sums.replace(self._counted.pop(key, None), None)
