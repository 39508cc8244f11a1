"""Which job a pod belongs to. This follows from the pod and its owners; nothing is written to it."""

import re
from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.jobs import owner_kinds as kinds
from dra_scheduling.jobs.job import KUBERNETES_GROUP, LONE_POD, Job, JobKey
from dra_scheduling.jobs.owner_index import Lineage
from dra_scheduling.jobs.owner_kinds import GROVE_GANG, GroupedBy
from dra_scheduling.jobs.owner_terms import OwnerTerms
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.kubernetes_groups import SCHEDULED_CONDITIONS
from dra_scheduling.model.podgroups import (
    DEFAULT_QUEUE,
    POD_GROUP_ANNOTATION,
    SUBGROUP_LABEL,
    TASK_PRIORITY_LABEL,
    PriorityClass,
)
from dra_scheduling.model.pods import Pod, Rank

LONGEST_OWNER_NAME = 200
"""This leaves room for a UID and an index within the 253 characters of a name."""
LEADER, WORKERS = "leader", "workers"
NOT_CREATED = "PodGroupNotCreated"
LAST_TASK = 10**18
_TASK_PRIORITY = re.compile(r"[0-9]{1,17}")
_NOT_IN_NAMES = re.compile(r"[^a-z0-9]+")


class Grouping(Enum):
    """Whether owners make gangs of their pods."""

    OFF = "off"
    SNAPSHOT = "snapshot"
    """They do, and an owner that is not known does not exist."""
    WATCHED = "watched"
    """They do, and a pod may be seen before its owner."""


class GroupSource(Enum):
    """Where a group comes from, which decides what its pods do while there is no object."""

    USER = auto()
    """The pod names it, and waits."""
    OWNER = auto()
    """The role `podgroups` writes it, and the pod waits."""
    UNSEEN_OWNER = auto()
    """The pod waits until its owner is known."""
    MEMORY = auto()
    """Without an object the group follows from its pods."""


class Membership(NamedTuple):
    """The group of a pod, which need not exist, its subgroup there, and its replica index in that subgroup."""

    job: JobKey
    source: GroupSource = GroupSource.USER
    owner: OwnerReference = OwnerReference()
    subgroup: str = ""
    replica: int = 0


def membership_of(pod: Pod, lineage: Lineage, grouping: Grouping) -> Membership | None:
    """Return the pod's group, None for a lone pod. A PodGroup of ours wins over one of Kubernetes."""
    meta = pod.metadata
    if name := meta.annotations.get(POD_GROUP_ANNOTATION):
        return Membership(JobKey(meta.namespace, name), subgroup=meta.labels.get(SUBGROUP_LABEL, ""))
    terms = lineage.terms.over(OwnerTerms.of(meta))
    if lineage.subject is not None and grouping is not Grouping.OFF and terms.skip != "true":
        if lineage.unseen is not None and grouping is Grouping.WATCHED and not pod.spec.node_name:
            return Membership(group_key(meta.namespace, lineage.unseen), GroupSource.UNSEEN_OWNER, lineage.unseen)
        if lineage.kind.grouped_by is GroupedBy.SPEC or terms.asks_for_gang or kinds.POD_GANG in meta.labels:
            return _in_gang(pod, lineage.subject)
    if name := pod.spec.scheduling_group.pod_group_name:
        return Membership(JobKey(meta.namespace, name, KUBERNETES_GROUP))
    return None if terms.skip == "true" else _without_gang(pod, lineage, terms)


def task_order(pod: Pod) -> int:
    """Return a sort key within a job: Kubeflow's master or launcher, then the highest task priority, then the rest."""
    labels = pod.metadata.labels
    if labels.get(kinds.JOB_ROLE) in {"master", "launcher"}:
        return -LAST_TASK
    written = labels.get(TASK_PRIORITY_LABEL)
    return -int(written) if written and _TASK_PRIORITY.fullmatch(written) else LAST_TASK


def member_rank(pod: Pod) -> tuple[int, Rank]:
    """Return the place of a pod among the members of its job."""
    return task_order(pod), pod.rank


def group_key(namespace: str, owner: OwnerReference, suffix: str = "") -> JobKey:
    """Return the key of an owner's group. The name is KAI's."""
    parts = ("pg", owner.name[:LONGEST_OWNER_NAME].rstrip("."), owner.uid, suffix)
    return JobKey(namespace, "-".join(filter(None, parts)))


def relay_key(namespace: str, owner: OwnerReference) -> JobKey:
    """Return the key of the PodGroup that relays an owner's labels. KAI may group that owner, so the name differs."""
    return group_key(namespace, owner, "labels")


def is_relay(group: ObjectMeta) -> bool:
    """Whether a PodGroup relays the labels of its owner, and so is no job."""
    return any(group.name == relay_key(group.namespace, one).name for one in group.owner_references[:1])


def subgroup_name(text: str) -> str:
    """Return the name of a role or replica type as a subgroup may be called."""
    return _NOT_IN_NAMES.sub("-", text.lower()).strip("-")


def _in_gang(pod: Pod, owner: OwnerReference) -> Membership:
    labels, suffix, replica = pod.metadata.labels, "", ""
    if kinds.POD_GANG in labels:
        owner = OwnerReference(f"{GROVE_GANG.group}/{GROVE_GANG.versions[0]}", GROVE_GANG.kind, labels[kinds.POD_GANG])
    match owner.kind:
        case "PodGang":
            leaf = labels.get(kinds.POD_CLIQUE, "")
        case "JobSet":
            leaf = f"{labels.get(kinds.REPLICATED_JOB)}-replica-{labels.get(kinds.JOB_INDEX)}"
        case "RayCluster":
            leaf = labels.get(kinds.RAY_GROUP, "")
        case "LeaderWorkerSet":
            suffix, replica = f"group-{labels.get(kinds.LWS_GROUP, 0)}", labels.get(kinds.LWS_WORKER, "")
            leaf = LEADER if replica == "0" else WORKERS
        case _:
            leaf, replica = labels.get(kinds.REPLICA_TYPE, ""), labels.get(kinds.REPLICA_INDEX, "")
    key = group_key(pod.metadata.namespace, owner, suffix)
    return Membership(key, GroupSource.OWNER, owner, subgroup_name(leaf), int(replica) if replica.isdecimal() else 0)


def _without_gang(pod: Pod, lineage: Lineage, terms: OwnerTerms) -> Membership | None:
    owner, meta = lineage.subject, pod.metadata
    # Such a group only orders turns and victims within a queue. Pods that name no queue stay as cheap as they were.
    if not terms.queue:
        return None
    if application := meta.labels.get(kinds.SPARK_APPLICATION):
        return Membership(JobKey(meta.namespace, application), GroupSource.MEMORY)
    if owner is not None and lineage.kind.grouped_by is GroupedBy.OWNER:
        return Membership(group_key(meta.namespace, owner), GroupSource.MEMORY, owner)
    return None


def class_name(pod: Pod, terms: OwnerTerms, default: str) -> str:
    """Return the PriorityClass that replaces the pod's own priority if it exists; empty if none does."""
    return terms.priority_class or ("" if pod.spec.priority_class_name or pod.spec.priority else default)


def lone_job(pod: Pod, lineage: Lineage, classes: Mapping[str, PriorityClass]) -> Job:
    """Return the job that a pod is by itself."""
    meta = pod.metadata
    terms = lineage.terms.over(OwnerTerms.of(meta))
    named = classes.get(class_name(pod, terms, lineage.default_class))
    return Job(
        key=JobKey(meta.namespace, meta.name, LONE_POD),
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=terms.queue_name or DEFAULT_QUEUE,
        priority=pod.spec.priority if named is None else named.value,
        preemptibility=terms.preemptibility,
        preemption_policy=pod.spec.preemption_policy if named is None else named.preemption_policy,
        preemption_delay=terms.delay_seconds,
    )


def missing_group(membership: Membership) -> Refusal:
    """Return why a pod waits whose group does not exist."""
    key, owner = membership.job, f"{membership.owner.kind} {membership.owner.name}"
    message = f"{key} does not exist"
    if membership.source is GroupSource.UNSEEN_OWNER:
        message = f"the pod's owner, {owner}, has not been seen yet"
    elif membership.source is GroupSource.OWNER:
        message += f" yet; if this lasts, check that the role podgroups runs, and the events of {owner}"
    elif key.kind == KUBERNETES_GROUP:
        message += f" in a supported version ({', '.join(SCHEDULED_CONDITIONS)})"
    return Refusal(reason=NOT_CREATED, message=message, wake=ClusterEvent.POD)
