"""The DaemonSets whose pods are placeholders: a pod that would preempt them is planned for as if they were absent."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from dra_scheduling.charges.protection import is_infrastructure
from dra_scheduling.cluster import Cluster
from dra_scheduling.jobs.members.membership import lone_job
from dra_scheduling.jobs.owners.job_labels import OwnerTerms
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.model.base import OwnerReference
from dra_scheduling.model.crds.nodeclaims import NEVER
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.node_state import DAEMON_SET


def placeholder_daemons(cluster: Cluster) -> Iterator[tuple[ObjectKey, int]]:
    """Yield the DaemonSets whose pods a higher priority evicts, each with its priority."""
    classes = cluster.jobs.priority_classes
    for key, daemon in cluster.inventory.daemon_sets.items():
        spec = daemon.spec.template.spec
        # Admission gives the pods their priority; the template names only the class.
        priority = named.value if (named := classes.get(spec.priority_class_name)) else spec.priority
        if priority < 0 and spec.scheduler_name in cluster.scheduler_names:
            pod, owner = daemon.pod, OwnerReference(kind=DAEMON_SET, name=key.name, controller=True)
            pod = Pod(replace(pod.metadata, owner_references=(owner,)), replace(spec, priority=priority))
            job = lone_job(pod, Lineage(terms=OwnerTerms.of(daemon.metadata)), classes)
            if job.is_placeholder and not is_infrastructure(pod):
                yield key, job.priority


def daemons_evicted_by(cluster: Cluster, pods: Iterable[Pod]) -> frozenset[ObjectKey]:
    """Return the DaemonSets that one of these pods would evict from a new node.

    A running pod evicts none: it moves only to a node that has room for it already.
    """
    placeholders = list(placeholder_daemons(cluster))
    if not placeholders:
        return frozenset()
    jobs = (cluster.jobs.job_of(pod) for pod in pods if not pod.spec.node_name and pod.spec.preemption_policy != NEVER)
    priorities = [job.priority for job in jobs if job.preemption_policy != NEVER]
    return frozenset(key for key, own in placeholders if priorities and own < max(priorities))
