"""What a pod's workload does with it: whether it ends, is replaced, or is needed by a job that runs."""

from collections.abc import Callable

from dra_scheduling.jobs.drivers import DriverIndex
from dra_scheduling.jobs.families.built_in import keeps_its_place
from dra_scheduling.jobs.families.family import BUILD, Lifetime, MemberPlace, Replacement
from dra_scheduling.jobs.index.job_lookup import JobLookup
from dra_scheduling.jobs.job import (
    JobKey,
)
from dra_scheduling.jobs.members.membership import (
    Grouping,
    GroupSource,
)
from dra_scheduling.jobs.members.replicas import lifetime_of, takes_requests
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import OwnerKey
from dra_scheduling.jobs.owners.owner_kinds import is_notebook, is_vital
from dra_scheduling.jobs.pod_replacements import (
    batch_job_of,
    evictions_survived,
    lacks_pods,
    may_back_off,
    replacement_of,
    seconds_until_replaced,
)
from dra_scheduling.jobs.relatives import Relatives
from dra_scheduling.jobs.run_time_annotations import TimeTerms
from dra_scheduling.jobs.services import ServiceIndex
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, Rank
from dra_scheduling.model.workloads import (
    BatchJob,
)


def _is_ending(pod: Pod) -> bool:
    return pod.metadata.is_deleting or pod.is_finished


class PodWorkloads(JobLookup):
    """The questions about a pod's owners."""

    drivers: DriverIndex
    is_ours: Callable[[Pod], bool]
    relatives: Relatives
    services: ServiceIndex
    _living: dict[ObjectKey, int]

    def batch_job_of(self, pod: Pod) -> BatchJob | None:
        """Return the Job that controls the pod, if there is one."""
        return batch_job_of(pod, self._lifecycles.batch_jobs)

    def pods_of_batch_job(self, key: ObjectKey) -> list[ObjectKey]:
        """Return the pods of a Job in any state."""
        return self._owners.pods_below(BatchJob, key)

    def queued_at(self, pod: Pod) -> str:
        """Return the time that gives a pending pod its place in line: its creation, or that of the job it restarts.

        Only a Job and the gang of a batch workload keep their place. Guests, and all pods without Queues, have
        kube-scheduler's order.
        """
        own = pod.metadata.creation_timestamp
        if not (self._has_queues and pod.metadata.owner_references) or self.remainder.is_guest(pod):
            return own
        if (job := self.batch_job_of(pod)) is not None:
            created = job.metadata.creation_timestamp
            return created if "" < created < own and keeps_its_place(job) and not self._has_strangers(job) else own
        member = self.membership(pod)
        gang = self._jobs.get(member.job) if member and member.source is GroupSource.OWNER else None
        is_kept = gang is not None and "" < gang.created < own and self.lifetime(pod) is Lifetime.JOB
        return gang.created if gang and is_kept else own

    def rank_in_line(self, pod: Pod) -> Rank:
        """Return a pending pod's place in its queue. Its job may have a priority that its spec lacks."""
        return -self.job_of(pod).priority, self.queued_at(pod), pod.metadata.namespace, pod.metadata.name

    def is_behind_guest(self, pod: Pod, guest: Pod) -> bool:
        """Whether the guest has the better rank. Only specs count: a guest does not get the default class of jobs."""
        return guest.rank < (-pod.spec.priority, self.queued_at(pod), *pod.key)

    def _has_strangers(self, job: BatchJob) -> bool:
        """Whether more living pods name the Job as their owner than it runs at once. Any pod can name it."""
        most = job.spec.parallelism
        if not self._owners.has_more_pods_than(BatchJob, job.key, most):
            return False
        if job.key not in self._living:
            pods = filter(None, map(self._placements.pods.get, self.pods_of_batch_job(job.key)))
            self._living[job.key] = sum(not _is_ending(pod) for pod in pods)
        return self._living[job.key] > most

    def service_created(self, pod: Pod) -> str:
        """Return when the pod's topmost known owner was created; empty for a notebook, which may have been stopped."""
        lineage = self._owners.lineage(pod)
        return "" if lineage.default_class == BUILD else lineage.created

    def owner_times(self, pod: Pod) -> TimeTerms:
        """Return what the owners of a pod say about its run."""
        return self._owners.times(pod)

    def comes_back(self, pod: Pod) -> bool:
        """Whether the pod is known to be replaced, at no cost to its workload, if it is evicted."""
        return self._replacement(pod) is Replacement.FREE and not is_vital(pod)

    def keeps_a_retry(self, pod: Pod) -> bool:
        """Whether a pod that `comes_back` does so without the last retry of its Job."""
        return self._replacement(pod, spare=1) is Replacement.FREE

    def is_replaced(self, pod: Pod) -> bool:
        """Whether a controller creates another pod if this one is evicted, at a cost or not. It may be gone already."""
        return self._replacement(pod) is not Replacement.NONE

    @property
    def scalings(self) -> int:
        """How often the replicas of an owner have changed."""
        return self._owners.scalings

    def wanted_pods(self, pod: Pod) -> tuple[OwnerKey, int] | None:
        """Return the Deployment, ReplicaSet or StatefulSet that says how many pods like this run, and that number."""
        return self._owners.wanted_pods(pod)

    def replacement_seconds(self, pod: Pod) -> float:
        """Return how long the pod's owner may wait before it creates a replacement."""
        return seconds_until_replaced(pod, self._lifecycles.batch_jobs)

    def may_back_off(self, pod: Pod, unfinished: int) -> bool:
        """Whether the pod's owner may be delaying a new pod, while so many of its pods have not finished."""
        return may_back_off(pod, self._lifecycles.batch_jobs, unfinished)

    def lacks_pods(self, pod: Pod, unfinished: int) -> bool:
        """Whether the pod's Job surely has a pod to create, while so many of its pods have not finished."""
        return lacks_pods(pod, self._lifecycles.batch_jobs, unfinished)

    def retries_left(self, pod: Pod) -> float:
        """Return how many of its pods the pod's owner can lose to evictions before it fails."""
        return evictions_survived(pod, self._lifecycles.batch_jobs)

    def is_vital(self, pod: Pod) -> bool:
        """Whether the pod's workload cannot lose it: a driver, a head or a launcher."""
        return is_vital(pod)

    def lifetime(self, pod: Pod) -> Lifetime:
        """Return whether the pod ends by itself. A gang of no known kind is taken for a job."""
        found = lifetime_of(pod, self._owners.lineage(pod), self._description(self.membership(pod)))
        return found or (Lifetime.JOB if (job := self.group_of(pod)) and job.is_gang else Lifetime.UNKNOWN)

    def serves(self, pod: Pod) -> bool:
        """Whether a known pod is part of a replica of a service."""
        return self.services.replica_of(pod) is not None

    def is_stateless(self, pod: Pod) -> bool:
        """Whether the pod has no progress to lose: it never ends, and is neither a notebook nor labelled a worker."""
        if self.lifetime(pod) is not Lifetime.SERVICE:
            return False
        lineage = self._owners.lineage(pod)
        is_worker = (lineage.terms.serves or OwnerTerms.of(pod.metadata).serves) == "false"
        return not (is_worker or is_notebook(pod.metadata, lineage.top))

    def is_exempt_from_idle_time(self, pod: Pod) -> bool:
        """Whether it is the pod's task to wait: it serves and is no notebook, or is a placeholder or a node's agent."""
        lineage, job = self._owners.lineage(pod), self.job_of(pod)
        if job.is_placeholder or lineage.kind.is_node_agent or is_system_pod(pod):
            return True
        if is_notebook(pod.metadata, lineage.top):
            return (lineage.terms.serves or OwnerTerms.of(pod.metadata).serves) == "true"
        if not self.is_ours(pod):
            # Only the replicas of our own services are indexed.
            return takes_requests(pod, lineage, self._description(self.membership(pod)))
        return self.serves(pod) or (job.is_guest and self.lifetime(pod) is Lifetime.SERVICE)

    def is_needed_by_running_job(self, pod: Pod) -> bool:
        """Whether a job that runs may be unable to end without the pod, as a driver is without its executors."""
        return self.blocking_jobs_if_needed(pod) is not None

    def blocking_jobs_if_needed(self, pod: Pod) -> tuple[JobKey, ...] | None:
        """Return the reserving jobs that block the pod although a running job needs it; None if none needs it."""
        if self.remainder.is_guest(pod):
            return None
        if (driver := self.drivers.driver_of(pod)) is not None:
            return None if self.lifetime(driver) is Lifetime.SERVICE else self.drivers.blocking_jobs(pod, driver)
        return () if self.serves_running_job(pod) else self.relatives.older_reservations(pod)

    def serves_running_job(self, pod: Pod) -> bool:
        """Whether the pod works for another job that runs already, as the submitter of a RayJob does."""
        return bool(self._owners.lineage(pod).helper_of)

    def _replacement(self, pod: Pod, spare: int = 0) -> Replacement:
        if self.is_stopped(pod):
            return Replacement.NONE
        known = self._placements.pods.get(key := pod.key)
        if known is not None and known.metadata.uid != pod.metadata.uid:
            known = None
        member = None if known is None else self._memberships.get(key)
        source = member and member.source
        is_known = source is GroupSource.OWNER or (source is GroupSource.MEMORY and self._grouping is not Grouping.OFF)
        if not is_known and pod.metadata.owner_references:
            member = self._former_membership(pod)
        stages, place = (self._lifecycles.described(member.job), member.place) if member else (None, MemberPlace())
        # The copy in a hold does not show that the pod has ended.
        is_lost = known is None or _is_ending(known) or (pod is not known and _is_ending(pod))
        return replacement_of(pod, self._lifecycles.batch_jobs, stages, place, is_lost=is_lost, spare=spare)
