"""The common mistakes that keep jobs waiting or let them fail: in queues, extended resources and gangs."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import get_args

from dra_cli.commands.check.failure_policies import counting_jobs
from dra_cli.commands.check.podgroups import awaits_derived_group, cluster_with_jobs
from dra_cli.commands.check.pods import offered_by
from dra_cli.commands.doctor.diagnoses import Diagnosis, Health
from dra_cli.commands.doctor.server_checks import EXTENDED_RESOURCE, may_lack_gate
from dra_cli.commands.doctor.shard_checks import shards_of
from dra_cli.sources.examined_cluster import ExaminedCluster
from dra_cli.sources.installation import Installation
from dra_operator.settings import Role
from dra_reports.text.blocks import counted, some_of
from dra_scheduling.basics.mappings import grouped_by
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.gpu_fractions import NVIDIA_CLASS
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.opt_in_terms import opt_in_terms_of
from dra_scheduling.jobs.remedies import MissingQueue, UnservedResource, unserved_resource
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.instancetypes import InstanceType
from dra_scheduling.model.crds.nodepools import NodePool
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE, JobObject
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.metadata.fractions import WHOLE_GPU
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.shards import WRITER_LABEL, Shard
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.model.workloads import BatchJob, OwnerObject
from dra_scheduling.queues.queue_access import CLOSED_REMEDY, closed_text
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.queues.queue_warnings import parent_warning, queue_warnings
from dra_scheduling.queues.quota_waits import QuotaWaitCause, stored_wait
from dra_scheduling.wire import KubernetesObject

JOB_KINDS: tuple[type[KubernetesObject], ...] = (Pod, Namespace, *get_args(JobObject | OwnerObject))


async def check_queues(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the queues that are missing, invalid or suspicious; nothing before installing, or without any Queue."""
    if not installation.is_expected or not cluster.objects(Queue):
        return []
    shards = await shards_of(cluster, installation)
    names, shard = _names(installation), next(iter(shards), None)
    state = cluster.derived(live_state, names)
    settings = installation.settings_of(Role.SCHEDULER)
    state.use_remainder(is_on=settings.quota_remainder)
    state.jobs.access.tenant_label = opt_in_terms_of(settings.opt_in).tenant_label
    for namespace in state.namespaces.values():
        state.queue_gate.set_namespace(namespace.name, namespace)
    state.queue_gate.share(settings.shared_queues)
    return queue_findings(cluster.objects(Queue, HoldSet, DeviceClass, *JOB_KINDS), names, shard, state)


def queue_findings(
    objects: Sequence[KubernetesObject], names: frozenset[str], shard: Shard | None, state: Cluster | None = None
) -> list[Diagnosis]:
    """Return the findings on these Queues and on the pods that wait for one.

    `shard` is any of the cluster's. `state` has the Queues and jobs of the objects, if they are indexed already.
    """
    state = state or _state_of(objects, names)
    tree, pending = state.queues, state.pending()
    if shard is not None:
        # A shard without a Queue of its own asks for none.
        scope = ShardScope(shard, names, objects)
        with_queues = {shard.named_in(one.metadata.labels) for one in tree.objects.values()}
        pending = tuple(pod for pod in pending if scope.shard_of(pod) in with_queues)
    waiting = grouped_by(pending, lambda pod: _queue_of(state.jobs, pod))
    found = [
        Diagnosis(Health.WARNING, f"queue {name} is invalid: {error}", "correct the Queue")
        for name in sorted(tree.objects)
        for error in tree.errors(name)
    ]
    found += _suspicious_queues(objects, shard, has_remainder=tree.has_remainder)
    refused = filter(state.jobs.access_refusal, pending)
    by_cause = grouped_by(refused, lambda pod: closed_text(state.jobs.job_of(pod).charged_queue, pod.key.namespace))
    found += (_of_pods(cause, CLOSED_REMEDY, some) for cause, some in by_cause.items())
    for name in sorted({DEFAULT_QUEUE, *waiting} - {""}):
        pods = waiting.get(name, ())
        if name not in tree.objects and tree.refusal(name):
            by_mistake = grouped_by(pods, partial(MissingQueue.of, state.jobs)) or {MissingQueue(name): []}
            found += (_of_pods(one.cause, one.remedy, some) for one, some in by_mistake.items())
        elif pods and (text := parent_warning(tree, name)):
            found.append(Diagnosis(Health.WARNING, text, f"name one of its children: {some_of(tree.children(name))}"))
    return found or [Diagnosis(Health.OK, f"{counted(len(tree.objects), 'Queue')}, and no pod waits for a missing one")]


def _suspicious_queues(
    objects: Sequence[KubernetesObject], shard: Shard | None, *, has_remainder: bool
) -> Iterator[Diagnosis]:
    classes = {one.name for one in objects if isinstance(one, DeviceClass)}
    queues = (one for one in objects if isinstance(one, Queue))
    hold_sets = [one for one in objects if isinstance(one, HoldSet)]
    for writer, of_shard in grouped_by(
        queues, lambda one: shard.named_in(one.metadata.labels) if shard else ""
    ).items():
        tree = QueueTree()
        tree.use_remainder(is_on=has_remainder)
        for queue in of_shard:
            tree.apply(queue)
        for stored in hold_sets:
            if not shard or stored.metadata.labels.get(WRITER_LABEL, writer) == writer:
                for name, earlier in stored.kept_queues.items():
                    tree.keep(name, earlier)
        for name in sorted(tree.objects):
            for problem in queue_warnings(tree, name, classes):
                remedy = "correct the Queue" if problem.is_mistake else "correct the Queue, unless that is meant"
                yield Diagnosis(Health.WARNING, f"queue {name}: {problem}", remedy)


async def check_quotas(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the jobs that the scheduler reports as waiting within quota; nothing before installing."""
    return quota_findings(cluster.objects(Queue)) if installation.is_expected else []


def quota_findings(objects: Iterable[KubernetesObject]) -> list[Diagnosis]:
    """Return a finding for each Queue with the condition. A pause is meant, and is only noted."""
    waits = {one.name: wait for one in objects if isinstance(one, Queue) and (wait := stored_wait(one.status))}
    return [
        Diagnosis(
            Health.NOTE if one.cause is QuotaWaitCause.QUEUE_PAUSED else Health.WARNING,
            f"queue {name}: {one} ({one.cause.value})",
            one.remedy,
        )
        for name, one in sorted(waits.items())
    ]


async def check_resources(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the extended resources that DRA devices should serve and do not; nothing before installing."""
    if not installation.is_expected:
        return []
    objects = cluster.objects(DeviceClass, Node, Pod, NodePool, InstanceType)
    gate = f"; that needs the feature gate {EXTENDED_RESOURCE}" * await may_lack_gate(cluster, EXTENDED_RESOURCE)
    return list(resource_findings(objects, _names(installation), gate))


def resource_findings(
    objects: Sequence[KubernetesObject], names: frozenset[str], note: str = ""
) -> Iterator[Diagnosis]:
    """Yield the resources without a DeviceClass that pending pods ask for, and NVIDIA's. `note` ends each remedy."""
    state = Cluster(names)
    for value in objects:
        if isinstance(value, DeviceClass | NodePool | InstanceType):
            state.apply(value)
    of_nodes = (offered_by(one) for one in objects if isinstance(one, Node))
    offered = frozenset[str]().union(*of_nodes, *state.inventory.offers)
    asking: dict[str, list[Pod]] = {WHOLE_GPU: []}
    for pod in (one for one in objects if isinstance(one, Pod) and state.is_pending(one)):
        for name in extended_names(pod_requests(pod)):
            asking.setdefault(name, []).append(pod)
    for name, pods in sorted(asking.items()):
        if state.classes.serving(name) is not None:
            continue
        mistake = unserved_resource(name, state.classes.classes.values(), offered)
        is_nvidia = mistake == UnservedResource(WHOLE_GPU, NVIDIA_CLASS)
        if name not in offered and (pods or is_nvidia):
            yield _of_pods(mistake.cause, mistake.remedy + note, pods)
        elif pods and is_nvidia:
            yield _of_pods(f"only device plugins serve {name}, and no DeviceClass", mistake.remedy + note, pods)


async def check_gangs(cluster: ExaminedCluster, installation: Installation) -> list[Diagnosis]:
    """Return the gangs that evictions can fail; nothing before installing."""
    if not installation.is_expected or not cluster.objects(BatchJob):
        return []
    names = _names(installation)
    return gang_findings(cluster.objects(*JOB_KINDS), names, cluster.derived(live_state, names))


def gang_findings(
    objects: Sequence[KubernetesObject], names: frozenset[str], state: Cluster | None = None
) -> list[Diagnosis]:
    """Return one finding on all Jobs of this scheduler's gangs that count evictions as failures."""
    ours = _without_other_pods(objects, names)
    batch_jobs, pods = (one for one in ours if isinstance(one, BatchJob)), (one for one in ours if isinstance(one, Pod))
    found = sorted(counting_jobs((state or _state_of(objects, names)).jobs, batch_jobs, pods))
    if not found:
        return []
    (key, first), details = found[0], tuple(str(key) for key, _ in found)
    more = f" (and {counted(len(found) - 1, 'more Job')})" if found[1:] else ""
    return [Diagnosis(Health.WARNING, first._replace(job=str(key)).cause + more, first.remedy, details)]


def live_state(cluster: ExaminedCluster, names: frozenset[str]) -> Cluster:
    """Return the Queues, and the jobs of the scheduler with these names."""
    return _state_of(cluster.objects(Queue, *JOB_KINDS), names)


def _state_of(objects: Iterable[KubernetesObject], names: frozenset[str]) -> Cluster:
    return cluster_with_jobs(_without_other_pods(objects, names), names, Queue)


def _queue_of(jobs: JobIndex, pod: Pod) -> str:
    """Return the pod's queue; empty if it needs none, or if that depends on a group that is missing or invalid."""
    job = jobs.job_of(pod)
    return job.charged_queue if job.fault is None or awaits_derived_group(jobs, pod) else ""


def _names(installation: Installation) -> frozenset[str]:
    return installation.settings_of(Role.SCHEDULER).scheduler_name


def _without_other_pods(objects: Iterable[KubernetesObject], names: frozenset[str]) -> list[KubernetesObject]:
    return [one for one in objects if not isinstance(one, Pod) or one.spec.scheduler_name in names]


def _of_pods(cause: str, remedy: str, pods: Iterable[Pod]) -> Diagnosis:
    keys = tuple(sorted(str(pod.key) for pod in pods))
    affected = f" ({counted(len(keys), 'pending pod')}: {some_of(keys)})" if keys else ""
    return Diagnosis(Health.WARNING, cause + affected, remedy, keys)
