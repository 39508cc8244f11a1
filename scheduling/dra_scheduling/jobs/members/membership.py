"""Which job a pod belongs to. This follows from the pod and its owners; nothing is written to it.

That saves a write for each pod, and no member is bound alone before it is marked.
"""

import re
from collections.abc import Mapping
from enum import Enum, auto
from typing import NamedTuple

from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.jobs.families.family import GroupedBy, MemberPlace
from dra_scheduling.jobs.job import (
    COSCHEDULING_GROUP,
    KUBERNETES_GROUP,
    KUEUE_WORKLOAD,
    LONE_POD,
    VOLCANO_GROUP,
    Job,
    JobKey,
)
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.jobs.owners.owner_kinds import family_of, is_cleanup, is_vital, labelled_family, owner_kind
from dra_scheduling.jobs.owners.unnamed_queues import unnamed_queue
from dra_scheduling.jobs.priority_classes import class_name, names_priority
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds import podgroups
from dra_scheduling.model.crds.kueue import POD_SET_LABEL, WORKLOAD_ANNOTATION
from dra_scheduling.model.crds.other_podgroups import COSCHEDULING_LABEL, VOLCANO_ANNOTATION, VOLCANO_TASK_KEY
from dra_scheduling.model.crds.podgroups import PodGroup, PriorityClass
from dra_scheduling.model.kubernetes_groups import SCHEDULED_CONDITIONS
from dra_scheduling.model.metadata.guest_pods import GUEST_ANNOTATION, is_unqueued_guest
from dra_scheduling.model.pods import DISRUPTION_TARGET, Pod, Rank

LONGEST_OWNER_NAME = 200
"""This leaves room for a UID and an index within the 253 characters of a name."""
GROUP_PREFIX = "pg-"
NOT_CREATED = "PodGroupNotCreated"
LAST_TASK = 10**18
UNNAMED = "of "
"""Begins the name of a Workload that its pod does not name, until it is found. No real name has a space."""
_TASK_PRIORITY = re.compile(r"[0-9]{1,17}")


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
    ADMISSION = auto()
    """Kueue has admitted the pod, which waits for its Workload."""


class Membership(NamedTuple):
    """The group of a pod, which need not exist, its subgroup there, and its replica index in that subgroup."""

    job: JobKey
    source: GroupSource = GroupSource.USER
    owner: OwnerReference = OwnerReference()
    subgroup: str = ""
    replica: int = 0
    place: MemberPlace = MemberPlace()
    """What the family of its workload says of it."""


def membership_of(
    pod: Pod, lineage: Lineage, grouping: Grouping, *, by_name: bool = True, is_guest: bool = False
) -> Membership | None:
    """Return the pod's group, None for a lone pod: Kueue's, else one that it names, its owner's, or Kubernetes'."""
    if is_guest or (GUEST_ANNOTATION in pod.metadata.annotations and is_unqueued_guest(pod, lineage.terms.queue)):
        if name := pod.spec.scheduling_group.pod_group_name:
            return Membership(JobKey(pod.metadata.namespace, name, KUBERNETES_GROUP))
        # Once it is bound it counts like another scheduler's member, in case its namespace opts in or has opted out.
        if not pod.spec.node_name:
            return None
    return _by_marks_and_owners(pod, lineage, grouping, by_name=by_name)


def _by_marks_and_owners(pod: Pod, lineage: Lineage, grouping: Grouping, *, by_name: bool) -> Membership | None:
    meta = pod.metadata
    is_admitted = is_under_kueue(meta)
    if by_name and not is_admitted and (named := named_membership(meta)):
        return named
    terms = lineage.terms.over(OwnerTerms.of(meta))
    found: Membership | None = None
    if lineage.subject is not None and grouping is not Grouping.OFF and terms.skip != "true":
        if lineage.unseen is not None and grouping is Grouping.WATCHED and not pod.spec.node_name:
            return Membership(group_key(meta.namespace, lineage.unseen), GroupSource.UNSEEN_OWNER, lineage.unseen)
        found = _in_gang(meta, lineage.subject, lineage, terms)
    if is_admitted and (found is None or owner_kind(found.owner).grouped_by is not GroupedBy.SPEC):
        name = meta.annotations.get(WORKLOAD_ANNOTATION) or UNNAMED + (meta.controller or meta).name
        key = JobKey(meta.namespace, name, KUEUE_WORKLOAD)
        return Membership(key, GroupSource.ADMISSION, subgroup=meta.labels[POD_SET_LABEL])
    if found is not None:
        return found
    if name := pod.spec.scheduling_group.pod_group_name:
        return Membership(JobKey(meta.namespace, name, KUBERNETES_GROUP))
    return None if terms.skip == "true" else _without_gang(pod, lineage, terms)


def is_under_kueue(meta: ObjectMeta) -> bool:
    """Whether a pod has the mark of admitted pods. A cleanup pod only inherits it, and outlives the admission."""
    return POD_SET_LABEL in meta.labels and not is_cleanup(meta)


def named_group(namespace: str, labels: Mapping[str, str], annotations: Mapping[str, str]) -> JobKey | None:
    """Return the PodGroup that a pod names in its metadata: ours, else Volcano's, else coscheduling's."""
    if name := annotations.get(podgroups.POD_GROUP_ANNOTATION):
        return JobKey(namespace, name)
    if name := annotations.get(VOLCANO_ANNOTATION):
        return JobKey(namespace, name, VOLCANO_GROUP)
    return JobKey(namespace, name, COSCHEDULING_GROUP) if (name := labels.get(COSCHEDULING_LABEL)) else None


def named_membership(meta: ObjectMeta) -> Membership | None:
    """Return a pod's place in the PodGroup that its metadata names."""
    group = named_group(meta.namespace, meta.labels, meta.annotations)
    return None if group is None else Membership(group, subgroup=_subgroup(meta, group))


def _subgroup(meta: ObjectMeta, group: JobKey) -> str:
    if group.kind == VOLCANO_GROUP:
        return meta.annotations.get(VOLCANO_TASK_KEY) or meta.labels.get(VOLCANO_TASK_KEY, "")
    return meta.labels.get(podgroups.SUBGROUP_LABEL, "")


def gang_by_owners(pod: Pod, lineage: Lineage) -> Membership | None:
    """Return the gang that the pod's owners put it in, whatever group it names."""
    if lineage.subject is None:
        return None
    terms = lineage.terms.over(OwnerTerms.of(pod.metadata))
    return None if terms.skip == "true" else _in_gang(pod.metadata, lineage.subject, lineage, terms)


def has_completed(pod: Pod) -> bool:
    """Whether the pod has done its work.

    One that exits with 0 when it is deleted has the phase Succeeded, too. So has a server whose node shuts down.
    """
    if pod.status.phase != "Succeeded" or pod.metadata.is_deleting:
        return False
    was_stopped = any(one.type == DISRUPTION_TARGET and one.status == "True" for one in pod.status.conditions)
    return not (was_stopped and pod.spec.restart_policy == "Always")


def task_order(pod: Pod) -> int:
    """Return a sort key within a job: a vital pod, then the highest task priority, then the rest."""
    if is_vital(pod):
        return -LAST_TASK
    written = pod.metadata.labels.get(podgroups.TASK_PRIORITY_LABEL)
    return -int(written) if written and _TASK_PRIORITY.fullmatch(written) else LAST_TASK


def member_rank(pod: Pod) -> tuple[int, Rank]:
    """Return the place of a pod among the members of its job."""
    return task_order(pod), pod.rank


def group_key(namespace: str, owner: OwnerReference, suffix: str = "") -> JobKey:
    """Return the key of an owner's group. The name is KAI's."""
    parts = (owner.name[:LONGEST_OWNER_NAME].rstrip("."), owner.uid, suffix)
    return JobKey(namespace, GROUP_PREFIX + "-".join(filter(None, parts)))


def relay_key(namespace: str, owner: OwnerReference) -> JobKey:
    """Return the key of the PodGroup that relays an owner's labels. KAI may group that owner, so the name differs."""
    return group_key(namespace, owner, "labels")


def is_relay(group: ObjectMeta) -> bool:
    """Whether a PodGroup relays the labels of its owner, and so is no job."""
    return any(group.name == relay_key(group.namespace, one).name for one in group.owner_references[:1])


def queue_relay(group: PodGroup | None) -> ObjectMeta | None:
    """Return a relay of the group's queue, if its owner has pods that are not in the gang."""
    owners = () if group is None else group.metadata.owner_references[:1]
    if group is None or not (
        group.is_managed and group.spec.queue and owners and owner_kind(owners[0]).has_helper_pods
    ):
        return None
    return ObjectMeta(labels={podgroups.QUEUE_LABEL: group.spec.queue}, owner_references=owners)


def _in_gang(meta: ObjectMeta, owner: OwnerReference, lineage: Lineage, terms: OwnerTerms) -> Membership | None:
    if lineage.model and lineage.top and (own := lineage.model.place(meta)):
        key = group_key(meta.namespace, lineage.top, own.gang)
        return Membership(key, GroupSource.OWNER, lineage.top, own.subgroup, place=own)
    family = labelled_family(meta)
    named = None if family is None else family.gang_owner(meta)
    is_by_spec = lineage.kind.grouped_by is GroupedBy.SPEC
    if not (named or is_by_spec or terms.asks_for_gang):
        return None
    if family is None or (is_by_spec and not named):
        family = family_of(owner)
    place, owner = family.place(meta, terms), named or owner
    if place is None:
        return None
    key = group_key(meta.namespace, owner, place.gang)
    return Membership(key, GroupSource.OWNER, owner, place.subgroup, place.ordinal, place)


def _without_gang(pod: Pod, lineage: Lineage, terms: OwnerTerms) -> Membership | None:
    owner, meta = lineage.subject, pod.metadata
    if (family := labelled_family(meta)) is not None and (application := family.application(pod, terms)):
        return Membership(JobKey(meta.namespace, application), GroupSource.MEMORY, place=MemberPlace(gang=application))
    # Such a group only orders attempts and victims within a queue. Pods without a queue stay as cheap as they were.
    if owner is None or lineage.kind.grouped_by is not GroupedBy.OWNER:
        return None
    if not terms.queue and (
        (terms.project and lineage.reads_project) or unnamed_queue(pod, lineage) == podgroups.DEFAULT_QUEUE
    ):
        return None
    return Membership(group_key(meta.namespace, owner), GroupSource.MEMORY, owner)


def lone_job(pod: Pod, lineage: Lineage, classes: Mapping[str, PriorityClass]) -> Job:
    """Return the job that a pod is by itself."""
    meta = pod.metadata
    terms = lineage.terms.over(OwnerTerms.of(meta))
    named = classes.get(class_name(pod, terms, lineage.default_class))
    return Job(
        key=JobKey(meta.namespace, meta.name, LONE_POD),
        uid=meta.uid,
        created=meta.creation_timestamp,
        queue=terms.queue_name(reads_project=lineage.reads_project) or unnamed_queue(pod, lineage),
        priority=pod.spec.priority if named is None else named.value,
        names_priority=names_priority(pod, terms, classes),
        preemptibility=terms.preemptibility,
        preemption_policy=pod.spec.preemption_policy if named is None else named.preemption_policy,
        preemption_delay=terms.delay_seconds,
    )


def unread_group(kind: str) -> Refusal:
    """Return why a pod waits whose kind of group cannot be listed."""
    message = (
        f"the scheduler cannot list the kind {kind}; its log and /readyz say why, and `dra doctor` checks its rights"
    )
    return Refusal(reason=NOT_CREATED, message=message, wake=ClusterEvent.POD)


def missing_group(membership: Membership) -> Refusal:
    """Return why a pod waits whose group does not exist."""
    key, owner = membership.job, f"{membership.owner.kind} {membership.owner.name}"
    message = key.sentence("does not exist")
    if membership.source is GroupSource.UNSEEN_OWNER:
        message = f"the pod's owner, {owner}, has not been seen yet"
    elif membership.source is GroupSource.OWNER:
        message += f" yet; if this lasts, check that the role podgroups runs, and the events of {owner}"
    elif key.kind == KUEUE_WORKLOAD:
        remedy = "turn on Kueue's feature gate TopologyAwareScheduling, with which pods name their Workload"
        remedy = remedy if key.name.startswith(UNNAMED) else "remove the labels that the pod has from Kueue"
        message = key.sentence(f"has not been seen; if this lasts and the scheduler is ready, {remedy}")
    elif key.kind in {COSCHEDULING_GROUP, VOLCANO_GROUP}:
        mark = f"annotation {VOLCANO_ANNOTATION}" if key.kind == VOLCANO_GROUP else f"label {COSCHEDULING_LABEL}"
        message += f"; create it, or remove the pod's {mark}"
    elif key.kind == KUBERNETES_GROUP:
        message += f" in a supported version ({', '.join(SCHEDULED_CONDITIONS)})"
        message += "; if it exists in another one, which `dra doctor` shows, upgrade dra-scheduler"
    return Refusal(reason=NOT_CREATED, message=message, wake=ClusterEvent.POD)
