"""Reads the PodGroups of coscheduling and Volcano into jobs.

Volcano's Job controller creates pods only once the group's phase is `Inqueue`. This scheduler does not write that,
because a group without pods does not show whose it is.
"""

from msgspec.structs import replace

from dra_scheduling.jobs.ignored_topology import REQUIRED_PLACEMENT
from dra_scheduling.jobs.job import NEVER_STALE, OTHER_TASKS, Job, JobKey, MemberGroup
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.sources.kai_podgroups import invalid_group
from dra_scheduling.model.crds.other_podgroups import OtherPodGroup, VolcanoPodGroup, VolcanoSpec
from dra_scheduling.model.kinds import KIND_NAMES

VOLCANO_DEFAULT_QUEUE = "default"
"""Volcano fills it in, so it does not show that anybody has chosen a queue."""


def job_of_other_group(group: OtherPodGroup, *, reads_project: bool) -> Job:
    """Return the job that the group describes. Its queue is empty unless the group names one."""
    meta, terms = group.metadata, OwnerTerms.of(group.metadata)
    job = Job(
        key=JobKey(meta.namespace, meta.name, KIND_NAMES[type(group)]),
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=terms.queue_name(reads_project=reads_project),
        priority_class=terms.priority_class,
        names_priority=True,
        preemptibility=terms.preemptibility,
        root=MemberGroup(minimum=max(group.spec.min_member, 1), constraint=terms.constraint),
        preemption_delay=terms.delay_seconds,
        # In both schedulers the minimum holds only at the start.
        staleness_grace=NEVER_STALE if terms.grace_seconds is None else terms.grace_seconds,
        may_grow=meta.generation > 1,
    )
    return _of_volcano(job, group.spec) if isinstance(group, VolcanoPodGroup) else job


def _of_volcano(job: Job, spec: VolcanoSpec) -> Job:
    queue = job.queue or ("" if spec.queue == VOLCANO_DEFAULT_QUEUE else spec.queue)
    job = replace(job, queue=queue, priority_class=spec.priority_class_name or job.priority_class)
    tasks = {name: count for name, count in sorted(spec.min_task_member.items()) if count > 0}
    if problem := _unsupported(spec):
        return replace(job, fault=invalid_group(job.key, problem))
    # Volcano, too, ignores the minimums of tasks if together they are above that of the group.
    if not tasks or sum(tasks.values()) > spec.min_member:
        return job
    leaves = tuple(MemberGroup(name=name, minimum=count) for name, count in (tasks | {OTHER_TASKS: 0}).items())
    total = spec.min_member if spec.min_member > sum(tasks.values()) else 0
    root = replace(job.root, minimum=len(leaves), children=leaves, total=total)
    return replace(job, root=root, tasks=frozenset(tasks))


def _unsupported(spec: VolcanoSpec) -> str:
    if spec.sub_group_policy:
        return "spec.subGroupPolicy is not supported; remove it, or use subGroups in a PodGroup of scheduling.run.ai"
    if spec.network_topology is not None and spec.network_topology.mode != "soft":
        return (
            "a hard spec.networkTopology is not supported; "
            f"remove it, and name a node label in the group's annotation {REQUIRED_PLACEMENT}"
        )
    return ""
