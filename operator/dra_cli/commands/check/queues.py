"""Queues that cannot work or are probably not meant, and pods whose queue does not take them."""

from collections.abc import Collection, Iterator, Mapping

from dra_cli.commands.check.findings import Remark, Remarks, error, warning
from dra_cli.commands.check.podgroups import cluster_of_jobs
from dra_cli.emulation.loaded_manifests import LoadedManifests
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.run_times import too_long_refusal
from dra_scheduling.jobs.shard_scope import ShardScope
from dra_scheduling.model.crds.holds import HoldSet
from dra_scheduling.model.crds.podgroups import PodGroup
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.shards import DEFAULT_SHARD, Shard
from dra_scheduling.queues.amounts import NODE_RESOURCES, figure
from dra_scheduling.queues.models import ModelGap
from dra_scheduling.queues.queue_tree import NO_QUEUE, QueueTree
from dra_scheduling.queues.queue_warnings import model_warnings, parent_warning, queue_warnings
from dra_scheduling.queues.tree_repair import ROOT
from dra_scheduling.wire import KubernetesObject


class QueueChecks:
    """The queues of an input. A queue that is missing from it may exist in the cluster, so that is only a warning."""

    def __init__(
        self, manifests: LoadedManifests, classes: Collection[str], gaps: Mapping[str, ModelGap] | None = None
    ) -> None:
        self._classes, self._gaps = classes, gaps or {}
        self._cluster = cluster_of_jobs(manifests, Queue) if manifests.of(Queue) else Cluster()
        for stored in manifests.of(HoldSet):
            for name, earlier in stored.kept_queues.items():
                self._cluster.queues.keep(name, earlier)
        self._manifests = manifests
        self._scopes: dict[str, ShardScope] = {}

    def remarks(self, value: KubernetesObject) -> Remarks:
        """Yield what is wrong or suspicious in a Queue, or in the queue that a PodGroup names."""
        tree = self._cluster.queues
        if isinstance(value, Queue):
            for one in tree.errors(value.name):
                yield (warning if one.reason == "ParentNotFound" else error)(one.path, one.message)
            yield from (warning(one.path, one.message) for one in queue_warnings(tree, value.name, self._classes))
            yield from (warning(one.path, one.message) for one in model_warnings(tree, value.name, self._gaps))
        elif isinstance(value, PodGroup) and value.spec.queue:
            yield from _refused("$.spec.queue", tree, value.spec.queue)

    def pod_remarks(self, pod: Pod) -> Remarks:
        """Yield why the queue of a pending pod does not take it."""
        if (
            self._cluster.is_pending(pod)
            and (job := self._cluster.jobs.job_of(pod)).fault is None
            and job.charged_queue
        ):
            yield from _refused("$.metadata.labels", self._cluster.queues, job.queue)
            # A namespace that the input lacks may have the label in the cluster.
            if pod.key.namespace in self._cluster.namespaces and (refusal := self._cluster.jobs.access_refusal(pod)):
                yield warning("$.metadata.labels", refusal.message)
            if refusal := too_long_refusal(self._cluster.jobs, pod):
                yield warning("$.metadata.annotations", refusal.message)
            if job.queue in self._cluster.queues.objects:
                own = self._scope(self._scope(DEFAULT_SHARD).shard_of(pod))
                if elsewhere := own.queue_elsewhere(job.queue):
                    # The label may be there without any shards.
                    yield warning("$.metadata.labels", elsewhere)

    def _scope(self, shard: str) -> ShardScope:
        if shard not in self._scopes:
            manifests = self._manifests
            self._scopes[shard] = ShardScope(Shard(shard), manifests.settings.scheduler_names, manifests.objects)
        return self._scopes[shard]


def overbooking_remarks(cluster: Cluster) -> Iterator[tuple[Queue, Remark]]:
    """Yield the devices of which the queues are promised more than the nodes have, at the largest quota."""
    tree = cluster.queues
    for resource, promised, present in tree.remainder.overbooked(cluster.charges.total()):
        if resource not in NODE_RESOURCES:
            quotas = tree.remainder.quotas_below(ROOT, resource)
            largest = max(sorted(quotas), key=quotas.__getitem__)
            message = (
                f"the {resource} quotas add up to {figure(resource, promised)}, but the nodes "
                f"of the input have {figure(resource, present)}, so not all of them can be guaranteed"
            )
            yield tree.objects[largest], warning(tree.terms(largest).paths.get(resource, "$.spec"), message)


def _refused(path: str, tree: QueueTree, queue: str) -> Remarks:
    # An invalid queue has a finding of its own.
    refusal = tree.refusal(queue)
    if message := refusal.message if refusal and refusal.reason == NO_QUEUE else parent_warning(tree, queue):
        yield warning(path, message)
