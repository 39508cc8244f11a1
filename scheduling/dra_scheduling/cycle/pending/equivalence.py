"""What makes two refused jobs equal: the nodes and the search for victims give both the same answer."""

from collections import Counter
from collections.abc import Sequence

from msgspec.structs import replace

from dra_scheduling.allocation.claims.pod_claims import ResolvedClaims
from dra_scheduling.basics.digests import digest_of
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.charges.queue_limits import OVER_LIMIT, OVER_QUOTA
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.failed_nodes import against_evictions
from dra_scheduling.cluster.held_places import controller_of
from dra_scheduling.cluster.job_terms import waiting_terms
from dra_scheduling.cluster.pod_prechecks import class_of, usable_claims
from dra_scheduling.cycle.pending.queue_state import EquivalenceKey
from dra_scheduling.jobs.job import Job
from dra_scheduling.jobs.members.membership import member_rank
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.jobs.system_pods import is_system_pod
from dra_scheduling.model.persistent_volumes import volume_claims
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.state.assignments import Unschedulable
from dra_scheduling.state.node_state import DAEMON_SET
from dra_scheduling.victims.borrowers import is_protected
from dra_scheduling.victims.eviction_backoff import has_timed_out


def owners_of(job: Job, pods: Sequence[Pod]) -> tuple[tuple[str, str, str], ...]:
    """Return for whom a place could be held that these pods of the job may use."""
    return (job.key, *sorted({controller_of(pod) for pod in pods if pod.metadata.controller is not None}))


def equivalence_key_of(cluster: Cluster, job: Job, pods: Sequence[Pod]) -> EquivalenceKey | None:
    """Return what the pods of one attempt have in common with equal jobs; None if the job cannot be in a set."""
    jobs = cluster.jobs
    if job.claims or job.preemption_delay or cluster.failed_starts.of(job) or (job.is_gang and jobs.tally(job).counts):
        return None
    holds = [hold for owner in owners_of(job, pods) for hold in cluster.holds.held_for(owner)] if cluster.holds else []
    members = [_member(cluster, job, pod) for pod in pods]
    if None in members or any(hold.pod is not None for hold in holds) or jobs.helped_by(pods[0]):
        return None
    # A job with other pods or a reservation shares its set with no other job. Its pods are victims for any job but
    # their own, so another job's refusal would not be true of it.
    own = job.key if holds or (not job.is_gang and jobs.size(job) > 1) else None
    policies = job.preemption_policy, sorted({pod.spec.preemption_policy for pod in pods})
    # Pods that share a claim need fewer devices, which their class does not show. Without the shared claims in the key,
    # such a job would wait behind a larger one.
    users = Counter(key for pod in pods for key in claim_keys(pod).values())
    shared = sorted(key for key, count in users.items() if count > 1)
    protection = cluster.charges.protection
    is_replica = protection.may_borrow(pods[0], job) or protection.passes_replicas(pods[0], job)
    serves = ("serves", job.names_priority) if is_replica else ()
    replica = jobs.services.replica_of(pods[0]) if jobs.rollouts.of(pods[0]) else None
    rolled = (replica.service, replica.cohort, jobs.rollouts.role_of(pods[0])) if replica else ()
    rights = (*serves, "timed out") if has_timed_out(cluster, pods[0]) else serves
    return EquivalenceKey(
        pods=digest_of((sorted(filter(None, members)), job.root, *shared, *rolled)),
        terms=digest_of((waiting_terms(cluster, job, pods[0]), policies, job.key.kind, own, *rights)),
        run_time=repr(sorted({cluster.run_terms_of(pod) for pod in pods})),
        is_own=own is not None,
        user=user[1] if (user := cluster.users.user_of(pods[0])) else "",
    )


def refusal_of_equal(
    outcome: Unschedulable, job: Job, pods: Sequence[Pod], other: tuple[Job, Sequence[Pod]]
) -> Unschedulable:
    """Return the refusal of a job for an equal one. Only that of a gang has names in it."""
    if not job.is_gang or outcome.gang is None:
        return outcome
    pairs = zip(sorted(pods, key=member_rank), sorted(other[1], key=member_rank), strict=True)
    names = {own.metadata.name: new.metadata.name for own, new in pairs}
    gang, (first, *of_nodes) = outcome.gang.of_equal(str(other[0].key), names), outcome.reasons
    text, remarks = gang.text(), outcome.message[len(first.message) :]
    return replace(outcome, message=text + remarks, reasons=(replace(first, message=text), *of_nodes), gang=gang)


def _member(cluster: Cluster, job: Job, pod: Pod) -> str | None:
    """Return what the rules read of a pod, apart from what follows from its job's terms."""
    owner = pod.metadata.controller
    if is_stand_in(pod) or is_system_pod(pod) or (owner is not None and owner.kind == DAEMON_SET):
        return None
    resolved = usable_claims(cluster, pod)
    if isinstance(resolved, Refusal):
        return None
    found = class_of(cluster, pod, resolved)
    if isinstance(found, Refusal) and found.reason not in {OVER_LIMIT, OVER_QUOTA}:
        return None
    across: object = None
    if isinstance(found, Refusal):
        found = cluster.pod_classes.class_of(pod, resolved, cluster.classes)
    if isinstance(found, Refusal) or any(check.domains for check in found.checks):
        meta, spec = pod.metadata, pod.spec
        across = meta.namespace, meta.labels, owner and owner.uid, spec.affinity, spec.topology_spread_constraints
    # A pod that a running job needs may pass reservations. It must not wait behind one that these keep out.
    needed = () if (blocking := cluster.jobs.blocking_jobs_if_needed(pod)) is None else (True, *blocking)
    # Reserved room is lent only to pods that can be evicted. Such a pod must not wait behind a protected one.
    protected = ("protected",) if is_protected(cluster, pod, cluster.reservations.now) else ()
    key = cluster.pod_classes.lasting_key(pod, resolved)
    avoided = cluster.failures.avoided_by(pod)
    rejected = (*avoided, against_evictions(cluster, pod)) if avoided else ()
    # A refusal names the pod's volume claims. Copied to an equal job, it would name the wrong ones.
    volumes = volume_claims(pod) if pod.has_storage else ()
    return digest_of((key, across, cluster.jobs.leaf_of(job, pod), *needed, *protected, *rejected, *volumes))


def kind_of(cluster: Cluster, pod: Pod) -> str:
    """Return a digest of what the rules of single nodes read of a pod that has just been placed."""
    # Pods of one class are of one kind, but placing a pod changes what the rules read of its volumes.
    found = None if pod.has_storage else cluster.pod_classes.last_class_of(pod)
    if found is not None and found.kind:
        return found.kind
    claims = filter(None, map(cluster.claims.get, claim_keys(pod).values()))
    kind = digest_of((cluster.pod_classes.lasting_key(pod, ResolvedClaims()), [one.spec for one in claims]))
    if found is not None:
        found.kind = kind
    return kind
