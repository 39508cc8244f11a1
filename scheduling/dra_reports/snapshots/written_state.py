"""What the scheduler wrote on objects: the answer for a user who may not read all that it decided from."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from dra_reports.snapshots.snapshot import Snapshot
from dra_reports.status.group_status import INCOMPLETE, PASSING_REASONS, PENDING, SCHEDULED
from dra_reports.status.queue_positions import stored_position
from dra_reports.status.queue_views import MOST_JOBS
from dra_reports.waits.causes import plain_reason
from dra_scheduling.blocked.checks import gate_refusal
from dra_scheduling.cluster import Cluster
from dra_scheduling.cycle.pending.sort_keys import NO_QUEUE
from dra_scheduling.jobs.job import Job, JobKey
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.conditions import Condition
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, QueuePosition
from dra_scheduling.model.crds.queue_views import QueueView, ViewedJob, ViewedQueue
from dra_scheduling.model.crds.queues import Queue, QueueStatus
from dra_scheduling.model.events import BIND_FAILED, BIND_WAITS, KubernetesEvent
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.wait_reason import WaitReason, stored_reason
from dra_scheduling.model.pods import POD_SCHEDULED, Pod, PodCondition
from dra_scheduling.model.shards import DEFAULT_SHARD, Shard
from dra_scheduling.queues.amounts import BUILT_IN_RESOURCES, Amounts
from dra_scheduling.queues.queue_spec import guaranteed
from dra_scheduling.queues.queue_status import QueueFigures
from dra_scheduling.queues.queue_tree import QueueTree
from kube_cel.quantity import Quantity


def written_reason(pods: Iterable[Pod]) -> PodCondition | None:
    """Return the first condition among these pods that says why one is not scheduled, without advice to ask `dra`."""
    for pod in pods:
        for one in pod.status.conditions:
            if one.type == POD_SCHEDULED and one.status == "False":
                return replace(one, message=one.message[: stored.length]) if (stored := stored_reason(pod)) else one
    return None


def written_wait(pod: Pod) -> WaitReason | None:
    """Return why the pod waits. Where only a message was written, as by an older scheduler, that is its detail."""
    if gated := gate_refusal(pod):
        # The condition of such a pod is the API server's, and names no gate.
        return plain_reason(gated.reason, gated.message)
    if stored := stored_reason(pod):
        return stored
    written = written_reason([pod])
    return plain_reason(written.reason or PENDING, written.message) if written else None


def reported_pod(pending: Iterable[Pod]) -> Pod:
    """Return the pod whose reason says most about its job: one that lasts, and not that others are missing."""

    def order(pod: Pod) -> tuple[object, ...]:
        found = written_wait(pod)
        return found is None, found and (found.can_wait, found.cause == INCOMPLETE), pod.rank

    return min(pending, key=order)


def awaited_bind(snapshot: Snapshot, pods: Iterable[Pod]) -> PodCondition | None:
    """Return what the bind of one of these pending pods waits for, to a user who may not read BindRequests."""
    if BindRequest not in snapshot.unseen or not (last := snapshot.kept(_last_of_binds, KubernetesEvent)):
        return None
    events = filter(None, (last.get(pod.metadata.uid) for pod in pods))
    waits = (PodCondition("PodScheduled", "False", one.reason, one.message) for one in events)
    return next((one for one in waits if one.reason != BIND_FAILED), None)


def _last_of_binds(snapshot: Snapshot) -> dict[str, KubernetesEvent]:
    """Return by UID the last Event that says that a pod's bind waits or has failed."""
    every = snapshot.by_key(KubernetesEvent).values()
    events = (one for one in every if one.reason == BIND_FAILED or one.reason in BIND_WAITS)
    in_order = sorted(events, key=lambda one: (one.last_timestamp, one.reason == BIND_FAILED))
    return {one.involved_object.uid: one for one in in_order}


def written_state(cluster: Cluster, job: Job) -> Condition:
    """Return the group's condition `Scheduled`, or else that of a pod of it that waits."""
    pending = list(filter(cluster.is_pending, cluster.jobs.members(job)))
    pod = reported_pod(pending) if pending else None
    reason = written_reason([pod] if pod else ())
    for one in cluster.jobs.groups[job.key].status.conditions:
        if one.type.endswith(SCHEDULED) and not one.is_true:
            is_same = pod and stored_reason(pod) and one.reason not in {*PASSING_REASONS, BIND_FAILED}
            return replace(one, message=reason.message) if reason and is_same else one
    if reason is None:
        return Condition(SCHEDULED, "False", PENDING, "no decision yet")
    return Condition(SCHEDULED, "False", reason.reason, reason.message)


def written_figures(tree: QueueTree, computed: QueueFigures, status: QueueStatus) -> QueueFigures:
    """Return the figures with the amounts of the queue's status, which count the pods of all namespaces."""
    terms = tree.stated_terms(computed.name)
    names = dict.fromkeys((*BUILT_IN_RESOURCES, *computed.deserved, *status.allocated, *status.requested))

    def amounts(written: dict[str, Quantity]) -> Amounts:
        return {name: written[name].nano if name in written else 0 for name in names}

    return replace(
        computed,
        deserved={name: guaranteed(terms.allowance(name)) for name in names},
        limit={name: terms.allowance(name).limit for name in names},
        fair_share=amounts(status.fair_share),
        allocated=amounts(status.allocated),
        non_preemptible=amounts(status.allocated_non_preemptible),
        requested=amounts(status.requested),
        # They depend on the DeviceClasses; the status has them in its condition.
        warnings=(),
    )


class PublishedViews(NamedTuple):
    """What the QueueViews say. `queues` are by namespace and name, since each view knows its own unlisted jobs.

    Each shard writes its own view, with its own `default-queue`. Of those, `queues` has that of `--shard`, or else of
    the default shard.
    """

    jobs: Mapping[JobKey, ViewedJob]
    queues: Mapping[tuple[str, str], ViewedQueue]
    gpu_resources: frozenset[str]
    listed_in: Mapping[JobKey, str] = {}
    """The name of the view that lists each job."""

    @property
    def lacks_queues(self) -> bool:
        """Whether the cluster is known to have no Queues."""
        return bool(self.queues) and all(name == NO_QUEUE for _, name in self.queues)

    def queue_of(self, job: Job) -> ViewedQueue | None:
        """Return the job's entry in `queues`. `published_queue` also tells the shards apart."""
        return self.queues.get((job.key.namespace, job.queue)) or self.queues.get((job.key.namespace, NO_QUEUE))


def published(snapshot: Snapshot) -> PublishedViews:
    """Return what the scheduler has published in the namespaces that the user may read."""
    return snapshot.kept(_published, QueueView)


def _published(snapshot: Snapshot) -> PublishedViews:
    # Where shards have queues of one name, that of the default shard comes last and stays.
    views = sorted(snapshot.of(QueueView), key=lambda one: one.key.name == Shard(DEFAULT_SHARD).record_name)
    if snapshot.shard is not None:
        views = [one for one in views if one.key.name == snapshot.shard.scope.shard.record_name]
    jobs = [(JobKey(view.key.namespace, one.name, one.kind), one, view) for view in views for one in view.status.jobs]
    return PublishedViews(
        {key: one for key, one, _ in jobs},
        {(view.key.namespace, one.name): one for view in views for one in view.status.queues},
        frozenset(name for view in views for name in view.status.gpu_resources),
        {key: view.key.name for key, _, view in jobs},
    )


def published_queue(snapshot: Snapshot, job: Job, pod: Pod | None = None) -> ViewedQueue | None:
    """Return the job's queue, which has no name in a cluster without Queues; None if it is not published.

    The job is in the shard that lists it, or else in that of the `pod`, by default its first member.
    """
    views, pod = published(snapshot), pod or next(iter(snapshot.cluster.jobs.members(job)), None)
    if (of_any_shard := views.queue_of(job)) is None or pod is None:
        return of_any_shard
    name = views.listed_in.get(job.key) or Shard(snapshot.kept(_shard_scope, object).owner_of(pod)).record_name
    view = snapshot.by_key(QueueView).get(ObjectKey(job.key.namespace, name))
    return next((one for one in (view.status.queues if view else ()) if one.name == of_any_shard.name), of_any_shard)


def _shard_scope(snapshot: Snapshot) -> ShardScope:
    if snapshot.shard is not None:
        return snapshot.shard.scope
    return ShardScope(Shard(DEFAULT_SHARD, snapshot.shard_label), snapshot.scheduler_names, snapshot.objects)


def several_default_queues(snapshot: Snapshot) -> list[str]:
    """Return a note if several shards publish a `default-queue`, of which a list of queues shows only one."""
    views = snapshot.of(QueueView) if snapshot.shard is None else ()
    names = {view.key.name for view in views for one in view.status.queues if one.name == DEFAULT_QUEUE}
    note = f"Each shard has its own {DEFAULT_QUEUE}, and these figures are of one of them. To choose, add --shard NAME."
    return [note] if len(names) > 1 else []


def written_position(snapshot: Snapshot, key: JobKey) -> QueuePosition | None:
    """Return the place of a waiting job by its QueueView, or else by its group, where it is less exact."""
    if (one := published(snapshot).jobs.get(key)) is None:
        return stored_position(snapshot.cluster, key)
    return QueuePosition(one.position, one.expected_start, one.reserved_nodes)


def has_queues(snapshot: Snapshot) -> bool:
    """Whether jobs are in queues. That is assumed where the Queues are hidden, and nothing says otherwise."""
    return bool(snapshot.cluster.queues) or (Queue in snapshot.unseen and not published(snapshot).lacks_queues)


def why_no_position(snapshot: Snapshot, job: Job) -> str:
    """Return why a waiting job has no `written_position`."""
    if QueueView in snapshot.unseen:
        return "its place in line needs the role dra-viewer in this namespace"
    if (queue := published_queue(snapshot, job)) and queue.unlisted_from:
        return f"position {queue.unlisted_from} or later; only a namespace's first {MOST_JOBS:,} jobs are listed"
    return "no place in line yet; a running scheduler publishes it within a few minutes"
