"""The loop's texts as the users of one namespace may read them."""

from functools import partial

from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.job import KUBERNETES_GROUP, POD_GROUP, JobKey
from dra_scheduling.jobs.job_names import UNKNOWN_KIND, Pseudonym, hidden_from
from dra_scheduling.jobs.members.membership import GROUP_PREFIX
from dra_scheduling.jobs.members.stand_in_pods import is_stand_in
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import stored_reason
from dra_scheduling.model.pods import Pod


class ReaderTexts:
    """Texts for the readers of waiting pods, while the cluster does not change."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._victims: dict[JobKey, dict[ObjectKey, str]] = {}
        self._shown: dict[str, dict[str, str]] = {}

    def without_foreign_names(self, pod: Pod, text: str) -> str:
        """Return a text with the UID and queue of each object of another namespace in place of its name."""
        return hidden_from(pod.metadata.namespace, text, partial(self._noted, pod))

    def victim_queues(self, pod: Pod) -> dict[str, str]:
        """Return by UID the queues of the victims that the texts for this pod have named."""
        shown = self._shown.get(pod.metadata.uid, {})
        return {uid: shown[uid] for uid in self._victims_of(pod).values() if uid in shown} if shown else {}

    def _noted(self, pod: Pod, kind: str, key: ObjectKey) -> Pseudonym | None:
        if (found := self._identify(pod, kind, key)) and found.queue:
            self._shown.setdefault(pod.metadata.uid, {})[found.uid] = found.queue
        return found

    def _identify(self, pod: Pod, kind: str, key: ObjectKey) -> Pseudonym | None:
        if kind or self._cluster.pod(key) or not (uid := self._victims_of(pod).get(key)):
            return _identity(self._cluster, kind, key)
        # A victim that has gone reads as before. Otherwise the end of each would cost a write and an Event.
        stored = stored_reason(pod)
        return Pseudonym(uid, stored.victim_queues.get(uid, "") if stored else "")

    def _victims_of(self, pod: Pod) -> dict[ObjectKey, str]:
        """Return the UIDs of the pods that the promises of the pod's job await."""
        jobs, placements = self._cluster.jobs, self._cluster.placements
        if not placements.promise_of(pod.metadata.uid):
            return {}
        if (job := jobs.job_of(pod)).key not in self._victims:
            promises = (placements.promise_of(one.metadata.uid) for one in (pod, *jobs.members(job)))
            terms = filter(None, (one.assignment.promise for one in promises if one))
            self._victims[job.key] = {victim.key: victim.uid for one in terms for victim in one.victims}
        return self._victims[job.key]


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
