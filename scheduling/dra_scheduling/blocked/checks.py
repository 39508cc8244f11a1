"""The checks for which a pod is blocked. They read the cluster as it is, also in a trial, and remember no verdict."""

from collections import Counter
from collections.abc import Callable
from typing import NamedTuple

from dra_scheduling.allocation.claims.pod_claims import leftover_refusal, resolve
from dra_scheduling.basics.features import Features
from dra_scheduling.basics.identity_cache import IdentityCache
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.unknown_fields import field_refusal
from dra_scheduling.blocked.gang_shapes import ShapeNeeds, levels_in, short_leaves, unknown_subgroup, unknown_topology
from dra_scheduling.blocked.reasons import GATED
from dra_scheduling.jobs.job import ONE_POD, Job
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.ready_backoff import FailedStarts
from dra_scheduling.jobs.run_times import too_long_refusal
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.state.claim_book import ClaimBook
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.topology.pod_terms import terms_of
from dra_scheduling.volumes.book import VolumeBook
from dra_scheduling.volumes.pod_volumes import claims_refusal


class BlockSources(NamedTuple):
    """The parts of a cluster that can block a pod."""

    placements: Commitments
    jobs: JobIndex
    claims: ClaimBook
    volumes: VolumeBook
    tree: QueueTree
    failed_starts: FailedStarts
    pause_refusal: Callable[[Pod], Refusal | None]
    features: Features
    scheduler_names: frozenset[str]


def gate_refusal(pod: Pod) -> Refusal | None:
    """Return what the pod waits for while it has scheduling gates."""
    gates = pod.spec.scheduling_gates
    if not gates:
        return None
    names = ", ".join(gate.name for gate in gates)
    return Refusal(reason=GATED, message=f"waiting for scheduling gates: {names}", wake=ClusterEvent.POD)


class BlockChecks:
    """The checks of a pending pod. Each refusal needs a row in `REASONS`, and `job` is the pod's `group_of`."""

    def __init__(self, sources: BlockSources) -> None:
        self.sources, self._jobs, self._claims, self._tree = sources, sources.jobs, sources.claims, sources.tree
        self._shapes, self._access = IdentityCache[ShapeNeeds](), sources.jobs.access

    def of_policy(self, pod: Pod) -> Refusal | None:
        """Return why a policy of its queue keeps the pod from starting."""
        return self._jobs.access_refusal(pod) or self.sources.pause_refusal(pod) or too_long_refusal(self._jobs, pod)

    def before_claims(self, pod: Pod, job: Job | None) -> list[Refusal]:
        """Return what an attempt reports before it looks at claims, the most urgent first."""
        spec = pod.spec
        found: list[Refusal | None] = []
        if job is not None:
            found += (job.fault, self.sources.failed_starts.refusal(job))
        if spec.scheduling_gates:
            found.append(gate_refusal(pod))
        elif self._tree.paused or self._tree.run_times or self._access.is_on:
            found.append(self.of_policy(pod))
        if leftovers := self._claims.special_claims_of(pod):
            found.append(leftover_refusal(pod, leftovers))
        if spec.unknown_fields:
            found.append(field_refusal("the pod", spec.unknown_fields, self.sources.features, ClusterEvent.POD))
        if job is not None and job.manager and job.admitted_by:
            found.append(self._jobs.excess(pod))
        return [*filter(None, found)]

    def of_pod(self, pod: Pod, job: Job | None, read: set[ObjectKey] | None = None) -> list[Refusal]:
        """Return all that blocks the pod, but for `Absences` and a lack of members. It adds its claims to `read`."""
        found = self.before_claims(pod, job)
        if (pod.spec.resource_claims or pod.metadata.annotations) and (refusal := self._of_claims(pod, read)):
            found.append(refusal)
        if pod.spec.volumes and (refusal := claims_refusal(self.sources.volumes, pod)):
            found.append(refusal)
        if refusal := terms_of(pod).fault:
            found.append(refusal)
        if job is not None and job.root is not ONE_POD and job.fault is None and (refusal := self._of_shape(pod, job)):
            found.append(refusal)
        return found

    def of_gang(self, pod: Pod, job: Job, is_blocked: Callable[[Pod, Job], object] | None = None) -> Refusal | None:
        """Return that too few members of the pod's gang are placed or could be. This reads all of them."""
        jobs, placements = self._jobs, self.sources.placements
        pending = (one for one in jobs.members(job) if self.waits(one) and not placements.is_committed(one.key))
        ready = Counter(jobs.leaf_of(job, one) for one in pending if not (is_blocked or self.of_pod)(one, job))
        return short_leaves(job, ready + jobs.tally(job).counts).get(jobs.leaf_of(job, pod))

    def waits(self, pod: Pod) -> bool:
        """Whether the pod is ours, alive and unbound."""
        is_over = pod.spec.node_name or pod.metadata.deletion_timestamp or pod.is_finished
        return not is_over and pod.spec.scheduler_name in self.sources.scheduler_names

    def _of_claims(self, pod: Pod, read: set[ObjectKey] | None) -> Refusal | None:
        def claim_of(key: ObjectKey) -> ResourceClaim | None:
            if read is not None:
                read.add(key)
            return self._claims.get(key)

        group = self._jobs.kubernetes.named_by(pod) if pod.spec.scheduling_group.pod_group_name else None
        # What is only on its way to a claim ends by itself.
        resolved = resolve(pod, claim_of, None, None, group)
        if isinstance(resolved, Refusal):
            return resolved
        for item in resolved.claims:
            if (fields := item.claim.spec.unknown_fields) and item.allocation is None:
                subject = f"ResourceClaim {item.claim.key}"
                if refusal := field_refusal(subject, fields, self.sources.features, ClusterEvent.CLAIMS):
                    return refusal
        return None

    def _of_shape(self, pod: Pod, job: Job) -> Refusal | None:
        root = job.root
        if not (root.children or root.constraint.topology):
            return None
        shape = self._shapes.get(root) or self._shapes.keep(root, ShapeNeeds.of(root))
        if (leaf := self._jobs.leaf_of(job, pod)) not in shape.leaves:
            return unknown_subgroup(job, leaf)
        found = (levels_in(self._jobs.topologies, one) for one in shape.constraints)
        return next((unknown_topology(job, one) for one in found if isinstance(one, str)), None)
