"""Finds the replica of a service that a pod is part of, and keeps the index of services up to date."""

from collections.abc import Callable

from dra_scheduling.jobs.families.serving import traffic_share
from dra_scheduling.jobs.index.job_watchers import JobWatchers
from dra_scheduling.jobs.index.pod_workloads import PodWorkloads
from dra_scheduling.jobs.job import (
    JobKey,
)
from dra_scheduling.jobs.members.ordinals import Ordinals
from dra_scheduling.jobs.members.replicas import replica_for, takes_requests
from dra_scheduling.jobs.members.rollouts import Rollouts
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in, uid_prefix_for
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.model.crds.podgroups import GroupObject
from dra_scheduling.model.metadata.workload_descriptions import SURGE_ANNOTATION
from dra_scheduling.model.pods import Pod


def was_spare(group: GroupObject | None) -> bool:
    """Whether the group is that of a replica which a rollout has added."""
    return group is not None and SURGE_ANNOTATION in group.metadata.annotations


class ServiceReplicas(PodWorkloads, JobWatchers):
    """The writer of `services` and `ordinals`."""

    is_ours: Callable[[Pod], bool]
    rollouts: Rollouts
    ordinals: Ordinals

    def _set_replica(self, pod: Pod, lineage: Lineage) -> None:
        if is_ours := self.is_ours(pod):
            self.ordinals.set_pod(pod)
        member = self.membership(pod)
        description = self._description(member)
        # A later member has no owner yet that would show its service.
        is_later = member and not pod.metadata.owner_references and self.services and is_stand_in(pod)
        model = self._leader_of(pod, member.job) if member and is_later else pod
        lineage = lineage if model is pod else self._owners.lineage(model)
        if is_ours and takes_requests(model, lineage, description):
            job = self._jobs.get(member.job) if member else None
            replica, needed = replica_for(model, lineage, description, member, job)
            if description.is_spare or (member and was_spare(self.groups.get(member.job))):
                replica = replica._replace(is_extra=True)
            traffic = traffic_share(pod.metadata, lineage.main_revision)
            self.services.set_pod(pod, replica, needed, traffic, is_spare=description.is_spare)
        elif self.serves(pod):
            self.services.remove_pod(pod.key)
            self._replaced_otherwise((pod.key,))

    def _set_replicas(self, key: JobKey) -> None:
        for pod in filter(None, map(self._placements.pods.get, self._members.get(key, ()))):
            self._set_replica(pod, self._owners.former_lineage(pod))

    def _leader_of(self, stand_in: Pod, job: JobKey) -> Pod:
        """Return the member that a stand-in was made for, or else the stand-in itself."""
        others = self._pods(set(self._members.get(job, ())) - self._stand_ins.get(job, set()))
        return next((one for one in others if stand_in.metadata.uid.startswith(uid_prefix_for(one))), stand_in)
