"""The quota that a non-preemptible service will need once its rollout is over.

Its new replicas may borrow meanwhile, and are non-preemptible again when one cohort is left. So each cohort has to fit
the quota without the others, and what the largest one will need is kept from other non-preemptible pods.
"""

from collections.abc import Mapping
from itertools import chain
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.charges.cluster_charges import ClusterCharges
from dra_scheduling.jobs.services import Replica, ServiceKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.amounts import Amounts

ByQueue = Mapping[str, Amounts]


class _Use(NamedTuple):
    protected: ByQueue
    cohorts: Mapping[tuple[str, bool], ByQueue]


class RolloutQuota:
    """The charges of the services that are being rolled out. They follow an open statement."""

    def __init__(self, charges: ClusterCharges) -> None:
        self._charges, self._jobs, self._tree = charges, charges.sources.jobs, charges.sources.tree
        self._last: tuple[object, _Use] = None, _Use({}, {})

    def still_to_come(self, pod: Pod, queue: str, resource: str) -> int:
        """Return by how much the ends of rollouts change the use of a quota, if the pod's own cohort stays."""

        def below(by_queue: ByQueue) -> int:
            return sum(some.get(resource, 0) for leaf, some in by_queue.items() if queue in self._tree.path(leaf))

        own, total = self._jobs.services.replica_of(pod) if self._charges.protection.is_surge(pod) else None, 0
        if own is not None:
            use = self._use(own.service)
            total = below(use.cohorts.get(own.cohort, {})) - below(use.protected)
        for use in map(self._use, self._charges.protection.surging() - {own and own.service}):
            total += max(max(map(below, use.cohorts.values()), default=0) - below(use.protected), 0)
        return total

    def _use(self, service: ServiceKey) -> _Use:
        rollout = self._jobs.rollouts.get(service)
        if self._last[0] != (state := (self._charges.revision, rollout)):
            self._last = state, self._summed(rollout.replicas if rollout else {})
        return self._last[1]

    def _summed(self, replicas: Mapping[Replica, list[ObjectKey]]) -> _Use:
        charges, rollouts = self._charges, self._jobs.rollouts
        cohorts = {
            cohort: rollouts.pods(key for one in some for key in replicas[one])
            for cohort, some in grouped_by(replicas, lambda one: one.cohort).items()
        }
        entries = book.pods if (book := charges.book()) else {}
        every = chain.from_iterable(cohorts.values())
        protected = [pod for pod in every if (entry := entries.get(pod.key)) and not entry.own.payer.is_preemptible]
        return _Use(charges.freed_by(protected), {cohort: charges.freed_by(pods) for cohort, pods in cohorts.items()})
