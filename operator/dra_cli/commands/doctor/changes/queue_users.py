"""Changes in who may use a Queue, and in what chooses one."""

from collections.abc import Iterator

from dra_cli.commands.doctor.changes.outlook import ChangedMeaning, Outlook
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.model.base import ObjectMeta
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.queues.queue_access import restricted_queues

SINCE = (0, 32)


def _closed_to_users(found: Outlook) -> set[str]:
    queues, jobs = found.state.queues.objects.values(), found.state.jobs
    allowed = restricted_queues(found.namespaces.values(), queues, found.chosen.shared_queues, found.tenant_label)
    written = list(_own_terms(found))
    used = {(jobs.job_of(pod).queue, pod.metadata.namespace) for pod in found.own_pods()}
    # A running pod keeps the queue that its label project has chosen, but its successor will not ask for that.
    used -= {(terms.project, namespace) for _, namespace, terms in written}
    # This includes what has no pod at present, such as a CronJob.
    used |= {
        (terms.queue or _queue_of(found, namespace) or terms.project, namespace) for _, namespace, terms in written
    }
    return {f"{queue} (to {user})" for queue, user in used if user not in allowed.get(queue, (user,))}


def _chosen_by_project(found: Outlook) -> Iterator[str]:
    for name, namespace, terms in _own_terms(found):
        if (own := _queue_of(found, namespace)) and not terms.queue and terms.project not in {"", own}:
            yield f"{name} ({terms.project}, now {own})"


def _queue_of(found: Outlook, namespace: str) -> str:
    return found.namespaces[namespace].queue if namespace in found.namespaces else ""


def _own_terms(found: Outlook) -> Iterator[tuple[str, str, OwnerTerms]]:
    """Yield name, namespace and the terms in the labels of each workload whose pods are ours."""
    for workload in found.workloads:
        if found.next_pod(workload).spec.scheduler_name in found.chosen.scheduler_name:
            pod, top = (ObjectMeta(labels=one["metadata"].get("labels") or {}) for one in (workload.pod, workload.top))
            yield workload.name, workload.namespace, OwnerTerms.of(pod).below(OwnerTerms.of(top))


USER_CHANGES = (
    ChangedMeaning(
        SINCE,
        _closed_to_users,
        "Queue {} is closed to namespaces that use it but do not name it in their label, so their new pods wait",
        "add it to tenants.sharedQueues (DRA_SHARED_QUEUES), or give those namespaces its label",
    ),
    ChangedMeaning(
        SINCE,
        _chosen_by_project,
        "the label project no longer chooses the queue of {}",
        f"name that queue in the label {QUEUE_LABEL}, and add it to tenants.sharedQueues",
    ),
)
