"""What the eviction of one pod does to its workload. This orders victims of equal priority."""

from collections.abc import Iterator
from enum import IntEnum

from dra_scheduling.cluster.restarts import survives_eviction
from dra_scheduling.jobs.families.family import TrafficShare
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.services import Replica, ServiceKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod


class Harm(IntEnum):
    """The least first. Several pods together can cause an outage that none does alone, which `ServiceOutages` finds."""

    IDLE = -1
    """Its job's GPUs do no work."""
    RESTART = 0
    UNREADY_REPLICA = 1
    FEWER_REPLICAS = 2
    SAFE_REPLICA = 3
    """The same, but a spare replica has to take its place in the quota."""
    END = 4
    OUTAGE = 5


def harm_of(jobs: JobIndex, pod: Pod, job: Job) -> Harm:
    """Return the harm of evicting a running pod."""
    if (replica := jobs.services.replica_of(pod)) is not None:
        if replica.service in jobs.rollouts.mixed and _is_expendable(jobs, pod, replica):
            return Harm.UNREADY_REPLICA
        return Harm.OUTAGE if pod.key in jobs.services.indispensable(replica.service) else Harm.FEWER_REPLICAS
    if not (pod.metadata.owner_references or pod.metadata.labels):
        return Harm.END
    return Harm.RESTART if survives_eviction(jobs, pod, job) else Harm.END


def _is_expendable(jobs: JobIndex, pod: Pod, replica: Replica) -> bool:
    """Whether a replica goes before the others of its rollout: it serves nobody, or is a canary and not the last."""
    if not jobs.services.is_ready(replica):
        return not jobs.ordinals.holds_up_others(pod.key)
    is_canary = jobs.services.traffic_of(pod.key) is TrafficShare.LESS
    return is_canary and pod.key not in jobs.services.indispensable(replica.service)


class HarmChanges:
    """Finds the pods of services whose harm may have changed."""

    def __init__(self, jobs: JobIndex) -> None:
        self._services, self._mixed = jobs.services, jobs.rollouts.mixed
        self._touched: dict[ServiceKey, set[Replica]] = {one: set() for one in jobs.services}
        self._last: dict[ServiceKey, tuple[bool, set[ObjectKey]]] = {}
        """Whether each service had several cohorts, and its indispensable pods."""
        jobs.services.watchers.append(self._touch)

    def detach(self) -> None:
        """Cease to follow the services."""
        self._services.watchers.remove(self._touch)

    def take(self) -> Iterator[ObjectKey]:
        """Yield these pods since the last call."""
        services = self._services
        while self._touched:
            service, replicas = self._touched.popitem()
            was_mixed, before = self._last.get(service, (False, set()))
            is_mixed, now = self._last[service] = service in self._mixed, services.indispensable(service)
            if was_mixed != is_mixed:
                yield from services.pods(service)
            else:
                yield from (before ^ now).union(*(services.replicas(service)[one] for one in replicas))

    def _touch(self, replica: Replica) -> None:
        service = replica.service
        touched, replicas = self._touched.setdefault(service, set()), self._services.replicas(service)
        (touched.add if replica in replicas else touched.discard)(replica)
        if not replicas:
            del self._touched[service]
            self._last.pop(service, None)
