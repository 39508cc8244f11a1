"""Whether a pod serves, and which replica it is part of: by a label, else by its workload's family."""

from dra_scheduling.jobs.families.family import Lifetime, MemberPlace, Replica, ReplicaInput, ServiceKey
from dra_scheduling.jobs.families.kserve import MODEL_HEAD
from dra_scheduling.jobs.job import LONE_POD, Job
from dra_scheduling.jobs.members.membership import Membership
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.jobs.owners.owner_kinds import family_of, labelled_family, lifetime_by_kind
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.metadata.guest_pods import is_unqueued_guest
from dra_scheduling.model.metadata.run_limit import run_limit
from dra_scheduling.model.metadata.workload_descriptions import Description
from dra_scheduling.model.pods import Pod


def lifetime_of(pod: Pod, lineage: Lineage, description: Description) -> Lifetime | None:
    """Return whether the pod ends by itself, None if nothing says so. A bound pod stays what it was."""
    if (grant := grant_of(pod)) and grant.serves:
        return Lifetime.SERVICE
    found = _present_lifetime(pod, lineage, description)
    if found is not Lifetime.SERVICE or not (pod.spec.node_name and run_limit(pod)):
        return found
    # No service is bound with a run limit. Without a grant, only a label is taken for an edit.
    return Lifetime.JOB if grant or lifetime_by_kind(pod.metadata, lineage.top) is not Lifetime.SERVICE else found


def _present_lifetime(pod: Pod, lineage: Lineage, description: Description) -> Lifetime | None:
    if description.ends is not None:
        return Lifetime.JOB if description.ends else Lifetime.SERVICE
    said, by_kind = _label(pod, lineage), lifetime_by_kind(pod.metadata, lineage.top)
    # The pods of a Deployment never end, whether or not they serve.
    if said == "true" or by_kind is Lifetime.SERVICE:
        return Lifetime.SERVICE
    return Lifetime.JOB if said else by_kind


def takes_requests(pod: Pod, lineage: Lineage, description: Description) -> bool:
    """Whether the pod is part of a service. Node agents and placeholders, of negative priority, only never end."""
    if lifetime_of(pod, lineage, description) is not Lifetime.SERVICE or pod.is_finished:
        return False
    if is_unqueued_guest(pod, lineage.terms.queue):
        return False
    if grant := grant_of(pod):
        return grant.serves
    said = "true" if description.ends is False else _label(pod, lineage)
    return not lineage.kind.is_node_agent and (said == "true" if said else pod.spec.priority >= 0)


def replica_for(
    pod: Pod, lineage: Lineage, description: Description, member: Membership | None, job: Job | None
) -> tuple[Replica, int]:
    """Return the replica of a pod that `takes_requests`, and how many pods that needs."""
    meta = pod.metadata
    group, place = (member.job, member.place) if member else (None, MemberPlace())
    minimum = max(job.root.lacking({}), 1) if job else 1
    if lineage.model and lineage.top and (own := lineage.model.place(meta)):
        replica = Replica(
            ServiceKey(meta.namespace, lineage.top.kind, lineage.top.name), own.gang or MODEL_HEAD, own.gang
        )
        return replica, minimum if job and place == own else 1 + (lineage.model.workers or 0)
    # Not the top: the Deployments of one operator are different parts, of which each has to stay up.
    owner = lineage.subject or group or OwnerReference(kind=LONE_POD, name=meta.name)
    service = ServiceKey(meta.namespace, owner.kind, owner.name)
    family = labelled_family(meta) or family_of(lineage.top or OwnerReference())
    return family.replica(ReplicaInput(meta, service, place, description, group.name if group else "", minimum))


def _label(pod: Pod, lineage: Lineage) -> str:
    return lineage.terms.serves or OwnerTerms.of(pod.metadata).serves
