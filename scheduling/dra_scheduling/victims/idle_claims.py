"""Explains devices that no eviction frees: a PodGroup without pods keeps its claims until it is deleted."""

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.refusals import in_short
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import allocations_of
from dra_scheduling.devices.ledger import held_by
from dra_scheduling.jobs.job import KUBERNETES_GROUP, JobKey
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.state.claim_book import claim_source
from dra_scheduling.victims.group_claims import SHOWN_CLAIMS
from dra_scheduling.victims.preemptor import Preemptor
from dra_scheduling.victims.search.trials import Trials

TRIAL_STEPS = 8_000


def idle_claims_in_the_way(cluster: Cluster, preemptor: Preemptor) -> tuple[str, int]:
    """Return in words which claims of groups without placed pods the job would fit without, and the steps taken."""
    claims = cluster.claims.of_groups.values() if any(one.has_devices for one in preemptor.classes) else ()
    idle = [claim for claim in claims if _is_idle(cluster, claim, preemptor.job.key)]
    if not idle:
        return "", 0
    with cluster.statement() as statement:
        for claim in idle:
            statement.release(claim_source(claim))
        trials = Trials(cluster, statement, preemptor.pods, SearchBudget(steps=TRIAL_STEPS))
        placed = trials.place(cluster.nodes)
    allocations = [one for place in placed for one in allocations_of(place)]
    # By pool, since a partition is kept from the job by other devices than itself.
    pools = {device.pool_key for one in allocations for device in held_by("", one).everything}
    devices = ((claim, held_by("", claim.status.allocation).everything) for claim in idle)
    found = [claim for claim, used in devices if any(one.pool_key in pools for one in used)]
    return in_short(sorted(map(_kept, found)), SHOWN_CLAIMS), trials.steps


def _is_idle(cluster: Cluster, claim: ResourceClaim, own: JobKey) -> bool:
    jobs, at = cluster.jobs, cluster.placements
    key = JobKey(claim.key.namespace, claim.reserving_group, KUBERNETES_GROUP)
    pods = (pod for pod in map(at.pods.get, jobs.kubernetes.pods.get(key, ())) if pod and not pod.metadata.is_deleting)
    return key in jobs.groups and not any(at.is_committed(pod.key) or jobs.job_of(pod).key == own for pod in pods)


def _kept(claim: ResourceClaim) -> str:
    group = JobKey(claim.key.namespace, claim.reserving_group)
    return f"ResourceClaim {claim.key} stays allocated until {group} is deleted"
