"""The loop's texts as the users of one namespace may read them."""

from functools import partial

from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import KUBERNETES_GROUP, POD_GROUP, JobKey
from dra_scheduling.jobs.job_names import UNKNOWN_KIND, Pseudonym, hidden_from
from dra_scheduling.jobs.members.membership import GROUP_PREFIX
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.ids import ObjectKey


def without_foreign_names(cluster: Cluster, namespace: str, text: str) -> str:
    """Return a text with the UID and queue of each object of another namespace in place of its name."""
    return hidden_from(namespace, text, partial(_identity, cluster))


def _identity(cluster: Cluster, kind: str, key: ObjectKey) -> Pseudonym | None:
    match kind.lower():
        case "" | "pod" | "pods":
            found = _of_pod(cluster, key) or (None if kind else _of_claim(cluster, key))
        case "resourceclaim" | "claim" | "claims":
            found = _of_claim(cluster, key)
        case "poddisruptionbudget":
            found = Pseudonym(budget.metadata.uid) if (budget := cluster.budgets.get(key)) else None
        case _:
            found = _of_group(cluster, JobKey(*key, kind))
    if found is not None:
        return found if cluster.queues else found._replace(queue="")
    # A resource such as rdma/hca may begin like a namespace.
    is_name = key.namespace in cluster.namespaces and not any(str(key) in names for names in cluster.offers)
    return Pseudonym() if is_name else None


def _of_pod(cluster: Cluster, key: ObjectKey) -> Pseudonym | None:
    if (pod := cluster.pod(key)) is None or is_stand_in(pod):
        return None
    is_ours = pod.spec.scheduler_name in cluster.scheduler_names
    return Pseudonym(pod.metadata.uid, cluster.jobs.job_of(pod).charged_queue if is_ours else "")


def _of_claim(cluster: Cluster, key: ObjectKey) -> Pseudonym | None:
    if (claim := cluster.claims.get(key)) is None:
        return None
    users = (cluster.placements.pod_with(one.uid) for one in claim.status.reserved_for)
    user = next((_of_pod(cluster, pod.key) for pod in users if pod), None)
    return Pseudonym(claim.metadata.uid, user.queue if user else "")


def _of_group(cluster: Cluster, key: JobKey) -> Pseudonym | None:
    jobs = cluster.jobs
    is_derived = key.kind == POD_GROUP and key.name.startswith(GROUP_PREFIX)
    # Texts also call a PodGroup of Kubernetes by its plain kind.
    job = jobs.get(key) or (jobs.get(key._replace(kind=KUBERNETES_GROUP)) if key.kind == POD_GROUP else None)
    if job is None:
        return Pseudonym(kind=UNKNOWN_KIND) if is_derived else None
    # People know the workload, which also outlasts its group.
    if (owner := jobs.owner_of(job.key)) is not None and owner.uid:
        return Pseudonym(owner.uid, job.charged_queue, owner.kind)
    return Pseudonym(job.uid, job.charged_queue, key.kind.partition(".")[0])
