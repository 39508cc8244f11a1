"""Makes the stand-ins of a leader's group: the pods that its controller creates later, with their claims."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager

from msgspec.structs import replace

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.extended_resources.resource_names import is_extended_name
from dra_scheduling.gangs.foreign_members import is_foreign_member
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.membership import has_completed
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in, uid_prefix_for
from dra_scheduling.model.base import ObjectMeta, OwnerReference, Value
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.fractions import share_named
from dra_scheduling.model.node_selectors import Toleration
from dra_scheduling.model.pods import Pod, PodResourceClaim, PodResourceClaimStatus, PodSpec, PodStatus

MOST_STAND_INS = 20_000
"""The size of a group is a number that any user can write. A leader of more pods starts without them."""


class StandIn(Value, frozen=True):
    """A pending pod, and the claims that the claim controller would make for it."""

    pod: Pod
    claims: tuple[ResourceClaim, ...] = ()

    @property
    def objects(self) -> tuple[ResourceClaim | Pod, ...]:
        """The claims, then the pod."""
        return (*self.claims, self.pod)


def stand_ins_of(cluster: Cluster, job: Job) -> list[StandIn]:
    """Return a stand-in for each later member of the job's minimum; none without a leader, or during an eviction.

    The same objects give the same names and UIDs, so that a NodeClaim still names its stand-ins after a restart.
    """
    jobs = cluster.jobs
    later = jobs.later_members(job) if job.fault is None and job.key != cluster.lone_leader else ()
    if not later or jobs.tally(job).victims or sum(one.count for one in later) > MOST_STAND_INS:
        return []
    members = active_members(cluster, job)
    if all(pod.spec.scheduling_gates for pod in members):
        # A gated pod asks nothing of its queue yet.
        return []
    present = Counter(jobs.leaf_of(job, pod) for pod in members)
    present.update(jobs.leaf_of(job, pod) for pod in jobs.members(job) if has_completed(pod))
    whole = jobs.with_later(job).root
    minimum = {leaf.name: leaf.minimum for leaf in whole.leaves()}
    found: list[StandIn] = []
    for part in later:
        first, leader = present[part.leaf], members[0]
        spec = _as_admitted(cluster, part.template, leader)
        for number in range(first, min(first + part.count, minimum.get(part.leaf, 0))):
            metadata = replace(
                part.template.metadata,
                name=f"{part.leaf or 'member'}-{number} of {leader.metadata.name} (not created yet)",
                namespace=leader.metadata.namespace,
                uid=f"{uid_prefix_for(leader)}{part.leaf} {number}",
                creation_timestamp=leader.metadata.creation_timestamp,
            )
            found.append(with_claims(cluster, Pod(metadata, spec)))
            present[part.leaf] += 1
    # Otherwise the leader would wait for pods of which nothing is known.
    return found if whole.is_satisfied(present) else []


@contextmanager
def standing_in(cluster: Cluster, pending: Iterable[Pod]) -> Iterator[None]:
    """Let the stand-ins of these pods' groups exist within the block, in a cluster that no loop keeps."""
    jobs = {job.key: job for pod in pending if (job := cluster.jobs.get(cluster.jobs.job_of(pod).key))}
    with ExitStack() as undo:
        # Files have a RayJob's submitter before its cluster runs, and a pod that exists gets no stand-in.
        waiting = [job for job in jobs.values() if not cluster.jobs.tally(job).counts]
        for pod in [pod for job in waiting for pod in cluster.jobs.helpers_of(job) if cluster.is_pending(pod)]:
            cluster.remove(Pod, pod.key)
            undo.callback(cluster.apply, pod)
        for value in [value for job in jobs.values() for one in stand_ins_of(cluster, job) for value in one.objects]:
            cluster.apply(value)
            undo.callback(cluster.remove, type(value), value.key)
        yield


@contextmanager
def applied(cluster: Cluster, stand_ins: Sequence[StandIn]) -> Iterator[list[Pod]]:
    """Let the stand-ins and their claims exist in a statement around the block, and yield their pods."""
    with cluster.statement():
        for value in (value for one in stand_ins for value in one.objects):
            cluster.add_by_trial(value)
        yield [one.pod for one in stand_ins]
    # Otherwise the next event would take the undone charges for released ones, and wake pods.
    cluster.charges.book()


def active_members(cluster: Cluster, job: Job) -> list[Pod]:
    """Return the job's real pods that are ours, and neither finished nor terminating."""
    real = (pod for pod in cluster.jobs.members(job) if not (is_stand_in(pod) or pod.metadata.is_deleting))
    return [pod for pod in real if not pod.is_finished and not is_foreign_member(cluster, pod)]


def _as_admitted(cluster: Cluster, later: Pod, leader: Pod) -> PodSpec:
    """Return the spec of a pod from this template, with what admission is likely to add.

    A missing toleration would keep the leader waiting for ever, so a stand-in rather has one too many.
    """
    template, known = cluster.opt_in.admitted(later).spec, leader.spec
    if not template.containers or template.node_name or not cluster.opt_in.makes_ours(later):
        # Nothing is known of the pod, or it is not ours to place.
        template = PodSpec(tolerations=(Toleration(operator="Exists"),))
    is_like_leader = _images(template) == _images(known)
    has_same_runtime = template.runtime_class_name and template.runtime_class_name == known.runtime_class_name
    inherited = known.tolerations if is_like_leader or has_same_runtime else ()
    # Where nothing can be shared, the real members say so. Nothing would make a waiting stand-in anew.
    claims = (
        one
        for one in template.resource_claims
        if not share_named(one.resource_claim_template_name) or _template_of(cluster, leader.metadata.namespace, one)
    )
    return replace(
        template,
        resource_claims=tuple(claims),
        scheduler_name=known.scheduler_name,
        priority=known.priority,
        priority_class_name=known.priority_class_name,
        preemption_policy=known.preemption_policy,
        overhead=known.overhead if has_same_runtime else template.overhead,
        tolerations=tuple(dict.fromkeys((*template.tolerations, *inherited, *_for_extended_resources(template)))),
        scheduling_gates=(),
        volumes=tuple(one for one in template.volumes if one.ephemeral is None),
    )


def _images(spec: PodSpec) -> Sequence[tuple[str, str]]:
    return [(one.name, one.image) for one in spec.containers]


def _for_extended_resources(spec: PodSpec) -> Iterator[Toleration]:
    """Yield what the admission plugin ExtendedResourceToleration adds."""
    for name in filter(is_extended_name, pod_requests(Pod(ObjectMeta(), spec)).amounts):
        yield Toleration(key=name, operator="Exists", effect="NoSchedule")


def with_claims(cluster: Cluster, pod: Pod) -> StandIn:
    """Return the stand-in with a claim from each template that exists. For a missing one it waits, like a real pod."""
    meta, claims = pod.metadata, dict[str, ResourceClaim]()
    owner = OwnerReference(api_version="v1", kind="Pod", name=meta.name, uid=meta.uid, controller=True)
    for entry in pod.spec.resource_claims:
        template = _template_of(cluster, meta.namespace, entry)
        if template is not None:
            metadata = ObjectMeta(
                name=f"{entry.name} of {meta.name}",
                namespace=meta.namespace,
                uid=f"{meta.uid} {entry.name}",
                owner_references=(owner,),
            )
            claims[entry.name] = ResourceClaim(metadata=metadata, spec=template.spec.spec)
    statuses = tuple(PodResourceClaimStatus(name, claim.metadata.name) for name, claim in claims.items())
    return StandIn(replace(pod, status=PodStatus(resource_claim_statuses=statuses)), tuple(claims.values()))


def _template_of(cluster: Cluster, namespace: str, entry: PodResourceClaim) -> ResourceClaimTemplate | None:
    """Return the entry's template. The operator makes that of a fraction only once a real pod names it."""
    key = ObjectKey(namespace, entry.resource_claim_template_name)
    found = cluster.inventory.claim_templates.get(key) or (share_named(key.name) and cluster.gpu_sharing.template(key))
    return found if isinstance(found, ResourceClaimTemplate) else None
