"""The short path for the first sight of a running pod of another scheduler. Most pods of a large cluster are such.

It leaves the same state as the long one, so all later changes of the pod take that. A list has replicas one after the
other, so what follows from their template is derived once.
"""

from msgspec.structs import replace

from dra_scheduling.basics.refusals import ClusterEvent
from dra_scheduling.inventory import Inventory
from dra_scheduling.jobs.job_index import JobIndex
from dra_scheduling.jobs.owners.owner_index import Lineage
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.commitments import Commitments
from dra_scheduling.state.node_state import PodCharge, charge_of


class ForeignPods:
    """Takes in the pods that only take room and count for rules between pods."""

    def __init__(self, placements: Commitments, jobs: JobIndex, inventory: Inventory) -> None:
        self._placements, self._jobs, self._inventory = placements, jobs, inventory
        self._last: tuple[Pod, Lineage, PodCharge | None] | None = None

    def add(self, pod: Pod) -> ClusterEvent | None:
        """Take in a bound pod of another scheduler and return whom that could help; None if it needs the long path."""
        if not self._placements.is_unknown(pod):
            return None
        lineage, last = self._jobs.link_owners(pod), self._last
        if last is None or last[1] is not lineage or not _are_replicas(pod, last[0]):
            last = self._last = pod, lineage, self._charge_of(pod, lineage)
        if (charge := last[2]) is None:
            return None
        change = self._placements.add_bound(pod, charge)
        return change | self._inventory.apply_pod(pod) if charge.is_daemon else change

    def _charge_of(self, pod: Pod, lineage: Lineage) -> PodCharge | None:
        if pod.is_finished or pod.has_claims or pod.has_storage or not self._jobs.has_no_ties(pod, lineage):
            return None
        return charge_of(pod, pod.status.taken_of_node)


def _are_replicas(pod: Pod, other: Pod) -> bool:
    """Whether they differ only in identity, place and times. Most parts are shared, and so compared at no cost."""
    meta, spec = pod.metadata, pod.spec
    version, created = meta.resource_version, meta.creation_timestamp
    named = replace(other.metadata, name=meta.name, uid=meta.uid, resource_version=version, creation_timestamp=created)
    return (
        named == meta
        # A DaemonSet pins each pod to its node by affinity.
        and replace(other.spec, node_name=spec.node_name, affinity=spec.affinity) == spec
        and (pod.status is other.status or _timeless(pod) == _timeless(other))
    )


def _timeless(pod: Pod) -> object:
    conditions = [(one.type, one.status, one.reason) for one in pod.status.conditions]
    return conditions, replace(pod.status, start_time="", conditions=())
