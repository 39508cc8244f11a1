"""The queue that a running pod of a file would have been bound in."""

from collections.abc import Collection, Iterable, Sequence

from dra_scheduling.jobs.job import VOLCANO_GROUP
from dra_scheduling.jobs.members.membership import named_membership
from dra_scheduling.jobs.owners.owner_index import OwnerIndex
from dra_scheduling.jobs.owners.owner_kinds import owner_kind
from dra_scheduling.jobs.owners.unnamed_queues import offered_queue
from dra_scheduling.model.crds.podgroups import DEFAULT_QUEUE
from dra_scheduling.model.metadata.kept_queue import kept_queue, with_kept_queue
from dra_scheduling.model.namespaces import Namespace
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import OwnerObject
from dra_scheduling.wire import KubernetesObject, key_of


def bound_in_namespace_queues(
    values: Sequence[KubernetesObject], scheduler_names: Collection[str]
) -> Iterable[KubernetesObject]:
    """Return the objects, with the namespace's queue on the running pods that name none and were written by hand.

    A pod with a creation time is from a cluster. If it keeps no queue, it was bound before the label was read.
    """
    namespaces = [one for one in values if isinstance(one, Namespace) and one.queue]
    if not namespaces:
        return values
    owners = OwnerIndex()
    for namespace in namespaces:
        owners.set_namespace_queue(namespace.name, namespace.queue)
    for one in values:
        if isinstance(one, OwnerObject):
            owners.set_owner(type(one), key_of(one), one.metadata)
    return [
        _bound(one, owners) if isinstance(one, Pod) and one.spec.scheduler_name in scheduler_names else one
        for one in values
    ]


def _bound(pod: Pod, owners: OwnerIndex) -> Pod:
    if not pod.spec.node_name or pod.metadata.creation_timestamp or kept_queue(pod):
        return pod
    lineage, member = owners.lineage(pod), named_membership(pod.metadata)
    # A kept queue would win over the one that these may name.
    may_name = (lineage.top and owner_kind(lineage.top).is_relayed) or (member and member.job.kind == VOLCANO_GROUP)
    if may_name or lineage.queue_named(pod.metadata):
        return pod
    return pod if (queue := offered_queue(pod, lineage)) == DEFAULT_QUEUE else with_kept_queue(pod, queue)
