"""Controllers that create no pods: Jobs that have failed or are suspended, and any whose pods are refused.

The scheduler never sees these pods, so the cause is in the controller's status or Events. It is quoted as it is.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.text.subjects import ManifestSubject, subject_of
from dra_reports.waits.causes import PendingCause
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.jobs.families.built_in import ignores_evictions, may_lack_pods, pods_at_a_time
from dra_scheduling.jobs.job_names import WorkloadName
from dra_scheduling.model.base import ObjectMeta, OwnerReference
from dra_scheduling.model.crds.kueue import QUEUE_NAME_LABEL
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QUEUE_LABEL
from dra_scheduling.model.events import FAILED_CREATE, KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.kinds import KIND_NAMES, KIND_OF
from dra_scheduling.model.pods import Pod, PodResourceClaim, PodSpec
from dra_scheduling.model.workloads import BatchJob, ReplicaSet, StatefulSet

JOB_FAILED = PendingCause("JobFailed", "The Job has failed", "bad")
SUSPENDED = PendingCause("JobSuspended", "Suspended", "info")
NOT_ADMITTED = PendingCause("JobNotAdmitted", "Waits for Kueue", "warn")
PODS_REFUSED = PendingCause(FAILED_CREATE, "Its pods are refused", "bad")
Controller = BatchJob | ReplicaSet | StatefulSet
_KINDS: Mapping[str, type[Controller]] = {KIND_NAMES[one]: one for one in (BatchJob, ReplicaSet, StatefulSet)}


class MissingPods(NamedTuple):
    """Why a `controller` creates no pods. `predicate` follows its name, and `message` is Kubernetes' own."""

    controller: Controller
    cause: PendingCause
    predicate: str
    remedy: str
    message: str = ""
    since: str = ""

    def clause(self, asked: str) -> str:
        """Return what follows "because" for a reader who has asked about a workload of that kind."""
        kind = KIND_NAMES[type(self.controller)]
        return f"it {self.predicate}" if kind == asked else f"{kind} {self.controller.key.name} {self.predicate}"

    def text(self, asked: str) -> str:
        """Return the same with Kubernetes' message."""
        return ": ".join(filter(None, (self.clause(asked), self.message)))


def missing_pods(snapshot: Snapshot) -> list[MissingPods]:
    """Return the controllers that create no pods, whichever scheduler those are meant for."""
    return [*snapshot.kept(_stopped_jobs, BatchJob), *refused_pods(snapshot).values()]


def why_missing(snapshot: Snapshot, name: WorkloadName, pods: Sequence[Pod]) -> MissingPods | None:
    """Return why no pod of a job or workload waits or runs, if its controller tells."""
    if not all(pod.is_finished or pod.metadata.is_deleting for pod in pods):
        return None
    around = {workload_around(snapshot, pod) for pod in pods}
    names = {name._replace(part=""), *(around if len(around) == 1 else ())}
    for one in missing_pods(snapshot):
        if one.controller.key.namespace == name.namespace and not names.isdisjoint(names_of(snapshot, one.controller)):
            return one
    return None


def names_of(snapshot: Snapshot, controller: Controller) -> tuple[WorkloadName, ...]:
    """Return the names of the controller's workload and of itself, which may be the same."""
    own = WorkloadName(KIND_NAMES[type(controller)], *controller.key)
    return workload_around(snapshot, next_pod(controller)) or own, own


def refused_pods(snapshot: Snapshot) -> Mapping[WorkloadName, MissingPods]:
    """Return by their workloads the controllers that lack pods, and whose last try to create one was refused."""
    return snapshot.kept(_refused, KubernetesEvent, Pod, *_KINDS.values())


def next_pod(controller: Controller) -> Pod:
    """Return as much of the controller's next pod as is read: its owner, its scheduler and its queue."""
    meta, template, kind = controller.metadata, controller.spec.template, KIND_OF[type(controller)]
    owner = OwnerReference(kind.api_versions[0], kind.name, meta.name, meta.uid, controller=True)
    labels = {QUEUE_LABEL: queue} if (queue := template.metadata.labels.queue) else {}
    own = ObjectMeta(namespace=meta.namespace, labels=labels, owner_references=(owner,))
    return Pod(own, PodSpec(scheduler_name=template.spec.scheduler_name))


def is_meant_for_us(snapshot: Snapshot, pod: Pod) -> bool:
    """Whether a `next_pod` would be ours. Its resources are not read: one with a queue is taken to ask for devices."""
    cluster = snapshot.cluster
    if cluster.jobs.job_of(pod).queue not in {"", DEFAULT_QUEUE} or QUEUE_LABEL in pod.metadata.labels:
        pod = replace(pod, spec=replace(pod.spec, resource_claims=(PodResourceClaim(name="device"),)))
    return cluster.opt_in.admitted(pod).spec.scheduler_name in cluster.scheduler_names


def workload_around(snapshot: Snapshot, pod: Pod) -> WorkloadName | None:
    """Return the name of the pod's workload; None if it has no controller."""
    owner = snapshot.cluster.jobs.workload_of(pod)
    return WorkloadName(owner.kind, pod.key.namespace, owner.name) if owner else None


def _stopped_jobs(snapshot: Snapshot) -> list[MissingPods]:
    jobs = (job for job in snapshot.by_key(BatchJob).values() if not job.metadata.is_deleting)
    return list(filter(None, (_failed(job) or _suspended(job) for job in jobs)))


def _failed(job: BatchJob) -> MissingPods | None:
    if (found := job.status.true_condition("Failed", "FailureTarget")) is None:
        return None
    reason, message, since = (str(found.get(key) or "") for key in ("reason", "message", "lastTransitionTime"))
    if reason == "DeadlineExceeded":
        first = "raise its activeDeadlineSeconds, which also count the time in line"
    else:
        first = f"find out why its pods failed (kubectl logs -n {job.key.namespace} job/{job.key.name})"
        if not ignores_evictions(job):
            first += "; if they were evicted, add a podFailurePolicy that ignores the condition DisruptionTarget"
    remedy = f"{first}. Then delete the Job and create it again, since a failed one never restarts"
    return MissingPods(job, JOB_FAILED, f"has failed ({reason})" if reason else "has failed", remedy, message, since)


def _suspended(job: BatchJob) -> MissingPods | None:
    if not job.spec.suspend or job.status.holds("Complete", "SuccessCriteriaMet"):
        return None
    (namespace, name), owner = job.key, job.metadata.controller
    if queue := job.metadata.labels.get(QUEUE_NAME_LABEL):
        remedy = f"wait, or read why in its Workload (kubectl describe workloads.kueue.x-k8s.io -n {namespace})"
        return MissingPods(job, NOT_ADMITTED, f"is suspended until Kueue admits it to LocalQueue {queue}", remedy)
    if owner is not None and owner.kind != "CronJob":
        remedy = f"resume {owner.kind} {owner.name}, unless Kueue does that when it admits it"
    else:
        remedy = f"""resume it: kubectl patch job {name} -n {namespace} -p '{{"spec":{{"suspend":false}}}}'"""
    return MissingPods(job, SUSPENDED, "is suspended", remedy)


def _refused(snapshot: Snapshot) -> dict[WorkloadName, MissingPods]:
    if not (last := dict(_refusals(snapshot))):
        return {}
    by_owner = grouped_by(snapshot.by_key(Pod).values(), lambda pod: (owner := pod.metadata.controller) and owner.uid)
    found: dict[WorkloadName, MissingPods] = {}
    for controller, event in last.values():
        pods = by_owner.get(controller.metadata.uid, ())
        # The Event stays for an hour after its cause is gone.
        is_last_word = all(pod.metadata.creation_timestamp <= event.last_timestamp for pod in pods)
        if is_last_word and _lacks_pods(controller, pods) and (name := workload_around(snapshot, next_pod(controller))):
            edit = "create the Job anew" if isinstance(controller, BatchJob) else "apply it"
            remedy = f"have the cause removed, and Kubernetes tries again; or correct the pod template, and {edit}"
            found[name] = MissingPods(controller, PODS_REFUSED, "cannot create pods", remedy, event.message)
    return found


def _refusals(snapshot: Snapshot) -> Iterator[tuple[ManifestSubject, tuple[Controller, KubernetesEvent]]]:
    """Yield each Event with its controller, the oldest first."""
    events = (one for one in snapshot.by_key(KubernetesEvent).values() if one.reason == FAILED_CREATE)
    for event in sorted(events, key=lambda one: (one.last_timestamp, one.key)):
        about = event.involved_object
        kind = _KINDS.get(about.kind)
        controller = snapshot.by_key(kind).get(ObjectKey(event.key.namespace, about.name)) if kind else None
        if controller is not None and controller.metadata.uid == about.uid and not controller.metadata.is_deleting:
            yield subject_of(controller), (controller, event)


def _lacks_pods(controller: Controller, pods: Sequence[Pod]) -> bool:
    alive = sum(not (pod.is_finished or pod.metadata.is_deleting) for pod in pods)
    if isinstance(controller, BatchJob):
        return may_lack_pods(controller, alive) and alive < pods_at_a_time(controller)
    return alive < (1 if controller.spec.replicas is None else controller.spec.replicas)
