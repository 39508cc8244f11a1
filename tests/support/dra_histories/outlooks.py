"""Judges the word that waiting cannot help: such a pod is bound only after the cluster or its job has changed."""

from msgspec.structs import replace

from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.pods import Pod, claim_keys

OF_OTHERS = frozenset({"BindRequest", "HoldSet", "EvictionRecord", "PodDisruptionBudget", "NodeClaim"})
"""The kinds that change as other jobs start and end. Any kind that is not listed may be the change that helps."""
OF_A_JOB = frozenset({"Pod", "ResourceClaim", "PodGroup", "BatchJob"})
WITH_REPORTS = frozenset({"PodGroup", "Queue"})
"""Their status only tells what the scheduler has done."""


class HopelessPods:
    """The pods that were told so since the last change that may have helped them."""

    def __init__(self) -> None:
        self._told: dict[str, tuple[Pod, object, object]] = {}

    def decided(self, cluster, told) -> None:
        """Fail if one of them is bound, and note the new ones."""
        for pod in (one.pod for group in told.bind_groups for one in group.members):
            if found := self._told.get(pod.metadata.uid):
                raise AssertionError(f"{pod.key} is bound, though nothing has changed since it was told {found[2]}")
        for pod in (one.pod for one in told.conditions):
            if not (reason := told.waits[pod.metadata.uid].reason).can_wait:
                self._told[pod.metadata.uid] = pod, cluster.jobs.job_of(pod).key, reason

    def changed(self, cluster, before, after) -> None:
        """Forget the pods that a change may help. `before` is None for a new object, `after` for a removed one."""
        value = after or before
        if not self._told or (kind := type(value).__name__) in OF_OTHERS:
            return
        if before and after and (replace(before, status=after.status) if kind in WITH_REPORTS else before) == after:
            return
        self._told = {
            uid: one for uid, one in self._told.items() if kind in OF_A_JOB and not _is_own(cluster, value, *one[:2])
        }


def _is_own(cluster, value, pod: Pod, job) -> bool:
    if isinstance(value, Pod):
        return value.key == pod.key or cluster.jobs.job_of(value).key == job
    if isinstance(value, ResourceClaim):
        members = cluster.jobs.members(cluster.jobs.job_of(pod))
        return any(value.key in claim_keys(one).values() for one in (pod, *members))
    return value.metadata.name in {job.name, *(one.name for one in pod.metadata.owner_references)}
