"""Opens the nodes again that pods avoid after failures there, and forgets old failures."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.part import LoopPart
from dra_scheduling.provisioning import nominated_nodeclaim
from dra_scheduling.state.failed_binds import PATIENCE_SECONDS, REMEMBERED_SECONDS, FailedBind
from dra_scheduling.state.kubelet_rejections import AVOID_SECONDS, WINDOW_SECONDS, KubeletRejection
from dra_scheduling.state.node_failures import NodeDoubt
from dra_scheduling.state.node_sources import SourceDoubt
from dra_scheduling.state.rejecting_machines import RejectingMachine


class KnownFailures(NamedTuple):
    """What time ends, by its names in the loop's state."""

    rejections: tuple[KubeletRejection, ...]
    failed_binds: tuple[FailedBind, ...]
    rejecting_machines: tuple[RejectingMachine, ...]
    source_doubts: tuple[SourceDoubt, ...]


class FailureExpiry(LoopPart):
    """The timer of the cluster's `failures`. It comes before the part that sets the clock."""

    def __init__(self, cluster: Cluster, known: KnownFailures, doubts: Iterable[NodeDoubt], time: float | None) -> None:
        self._cluster, self._failures, self._next_sweep = cluster, cluster.failures, 0.0
        self._failures.doubts = {one.node: one for one in doubts}
        if time is not None:
            cluster.clock.now = time
            self._keep_only(known)

    def saved(self) -> Mapping[str, object]:
        """Return the failures that still count, since their pods may be gone."""
        now = self._cluster.clock.now
        known = self._recent(now)
        return {
            **known._replace(rejections=tuple(sorted(known.rejections, key=lambda one: one.uid)))._asdict(),
            "node_doubts": tuple(one for _, one in sorted(self._failures.doubts.items())),
            "rejections_time": now if any(known) else None,
        }

    def set_leading(self, now: float, *, is_leading: bool) -> None:  # noqa: ARG002  part of the protocol
        """Judge the failures by all running pods, whatever the order in which they were seen."""
        if is_leading:
            self._failures.take_over(self._cluster.placements.pods.values())

    def advance(self, now: float) -> ClusterEvent | None:
        """Let time pass, and wake pods if a node has opened."""
        if not (self._failures.has_any or self._failures.source_doubts):
            return None
        if self.is_due(now):
            self._keep_closed(now)
        has_opened = self.is_due(now)
        if self._next_sweep <= now:
            self._next_sweep = now + AVOID_SECONDS
            self._keep_only(self._recent(now))
            # A rejected pod can outlast its node.
            for node in self._failures.doubts.keys() - self._cluster.nodes.keys():
                del self._failures.doubts[node]
        return ClusterEvent.NODE if has_opened else None

    def next_time(self) -> float | None:
        """Return when a node opens."""
        return self._failures.next_end() if self._failures.has_any else None

    def _keep_closed(self, now: float) -> None:
        """Keep the nodes closed to a job that has room coming elsewhere, which it would give up for another failure."""
        binds = self._failures.binds
        ending = {one.job: one for one in binds.opening_by(now)}
        for job, failed in ending.items():
            if self._awaits_other_room(failed, now):
                binds.keep_closed(job, now + PATIENCE_SECONDS)
        cluster, rejections = self._cluster, self._failures.rejections
        if (end := rejections.next_end()) is not None and end <= now:
            nominated = (pod for claim in cluster.inventory.claims.values() for pod in cluster.nominated_pods(claim))
            for pod in nominated:
                if cluster.is_pending(pod) and nominated_nodeclaim(cluster, pod):
                    rejections.keep_avoided(pod, now, now + PATIENCE_SECONDS)

    def _awaits_other_room(self, failed: FailedBind, now: float) -> bool:
        cluster = self._cluster
        if (pod := cluster.pod(failed.pod)) is None or pod.spec.node_name:
            return False
        job = cluster.jobs.job_of(pod)
        # Promises and NodeClaims have deadlines. A reservation has none, and the failed node may work by now.
        if now < failed.last + REMEMBERED_SECONDS and cluster.reservations.of(job.key) is not None:
            return True
        waiting = filter(cluster.is_pending, cluster.jobs.members(job) if job.is_gang else (pod,))
        return any(
            cluster.placements.promise_of(one.metadata.uid) or nominated_nodeclaim(cluster, one) for one in waiting
        )

    def _keep_only(self, known: KnownFailures) -> None:
        self._failures.rejections.keep_only(known.rejections)
        self._failures.binds.keep_only(known.failed_binds)
        self._failures.machines.keep_only(known.rejecting_machines)
        self._failures.source_doubts.keep_only(known.source_doubts)
        self._failures.recount()

    def _recent(self, now: float) -> KnownFailures:
        failures = self._failures
        rejections = tuple(one for one in failures.rejections if one.time + WINDOW_SECONDS + AVOID_SECONDS > now)
        return KnownFailures(rejections, tuple(failures.binds), tuple(failures.machines), tuple(failures.source_doubts))
