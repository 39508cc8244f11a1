"""The terms of pods without a written quota: which are guests, which may borrow, and which are never reclaimed."""

from collections.abc import Callable, Collection

from msgspec.structs import replace

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.basics.times import seconds_of
from dra_scheduling.jobs.job import NON_PREEMPTIBLE_PRIORITY, Job, JobKey
from dra_scheduling.jobs.members.tenures import started_at
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, NON_PREEMPTIBLE, PREEMPTIBLE
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION, is_guest
from dra_scheduling.model.metadata.kept_queue import kept_queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_access import QueueAccess


class RemainderTerms:
    """The answers. The `JobIndex` sets the fields, and reads its pods again when one changes."""

    def __init__(self, lineage: Callable[[Pod], Lineage], access: QueueAccess) -> None:
        self._lineage, self._access = lineage, access
        self.is_on = True
        self.since = 0.0
        """Pods that were bound before this time keep the terms that they started on."""
        self.queues: Collection[str] = ()
        self.bounds_default = False
        """Whether the default queue has the remainder, and any quota is written."""
        self.spares_default = False
        """Whether it also exists, and no quota or limit of its own or above it is finite."""
        self._old_members: dict[ObjectKey, JobKey] = {}
        self._old_counts: dict[JobKey, int] = {}
        self.naming: set[ObjectKey] = set()
        """The pods with a guest's mark whose terms depend on which Queues exist."""

    def set_pod(self, key: ObjectKey, pod: Pod | None) -> None:
        """Take over a pod whose owners are known, or with None forget it."""
        if pod is not None and is_guest(pod) and self._terms_of(pod).queue:
            self.naming.add(key)
        elif self.naming:
            self.naming.discard(key)

    def set_member(self, key: ObjectKey, pod: Pod | None, group: JobKey | None) -> list[JobKey]:
        """Take over a member, or with None forget it; return the groups whose first or last old member it is."""
        if not (self.since or self._old_members):
            return []
        now = group if pod and self.ran_before(pod) and not (pod.is_finished or pod.metadata.is_deleting) else None
        if (before := exchange(self._old_members, key, now)) == now:
            return []
        steps = ((now, 1), (before, -1))
        return [one for one, step in steps if one and add_count(self._old_counts, one, step) == max(step, 0)]

    def is_guest(self, pod: Pod) -> bool:
        """Whether the pod has the mark and names no Queue. Admission cannot see the label of an owner.

        A running guest stays one if an edit names a Queue that is closed to it.
        """
        # Asked a dozen times for each pod, so it makes no call for most.
        if pod.metadata.annotations.get(GUEST_ANNOTATION) != "true" or (pod.spec.node_name and kept_queue(pod)):
            return False
        if not self.is_on or self.ran_before(pod) or (queue := self._terms_of(pod).queue) not in self.queues:
            return True
        return bool(pod.spec.node_name) and self._access.is_closed(queue, pod.metadata.namespace)

    def is_lone_guest(self, pod: Pod) -> bool:
        """Whether it is a guest and a job by itself."""
        return self.is_guest(pod) and not pod.spec.scheduling_group.pod_group_name

    def may_name_queue_later(self, pod: Pod) -> bool:
        """Whether the pod is to wait for an unseen owner. Once bound, it would stay in the default queue."""
        return self.is_on and not (pod.spec.node_name or self._lineage(pod).queue_named(pod.metadata))

    def ran_before(self, pod: Pod) -> bool:
        """Whether the pod was bound before the remainder came into force."""
        if not (self.since and pod.spec.node_name):
            return False
        return seconds_of(started_at(pod)) < self.since

    def keeps_terms(self, pod: Pod, job: Job) -> bool:
        """Whether the pod is judged by what the default queue states, since it `ran_before` there."""
        return self.bounds_default and job.queue == DEFAULT_QUEUE and self.ran_before(pod)

    def is_never_reclaimed(self, pod: Pod, job: Job) -> bool:
        """Whether the pod `ran_before` with nothing to bound it, or is a guest that started as non-preemptible."""
        if not job.is_guest:
            return self.spares_default and self.keeps_terms(pod, job)
        return not self.is_on or self.ran_before(pod) or self.of_guest(pod) != PREEMPTIBLE

    def of_guest(self, pod: Pod) -> str:
        """Return a guest's preemptibility. Its priority says nothing: its owner never chose our threshold."""
        if pod.spec.node_name:
            return grant.preemptibility if (grant := grant_of(pod)) else PREEMPTIBLE
        return PREEMPTIBLE if self._terms_of(pod).preemptibility in {"", PREEMPTIBLE} else NON_PREEMPTIBLE

    def applied_to(self, job: Job, pod: Pod | None = None) -> Job:
        """Return the job as one that may borrow, if it has the remainder and only a default class forbids that.

        Members that `ran_before` keep their class, and so does all of a job that is evicted together with them.
        """
        borrows = (
            self.bounds_default
            and job.priority >= NON_PREEMPTIBLE_PRIORITY
            and job.queue == DEFAULT_QUEUE
            and not (job.preemptibility or job.names_priority or job.manager)
            and not (self.ran_before(pod) if pod else job.key in self._old_counts and job.is_one_run)
        )
        return job if borrows == job.borrows_by_default else replace(job, borrows_by_default=borrows)

    def _terms_of(self, pod: Pod) -> OwnerTerms:
        return self._lineage(pod).terms.over(OwnerTerms.of(pod.metadata))
