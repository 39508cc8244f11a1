"""The stored objects that admission and controllers have finished with. They are most of a cluster.

Controllers look only into their own namespace. Where none has anything to do, pods and claims need no completion.
"""

from dra_cli.manifests.load import RawManifests
from dra_cli.manifests.names_and_uids import metadata_of
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.metadata.fractions import share_named
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.model.workloads import DaemonSet
from dra_scheduling.wire import KubernetesObject

_NUMEROUS_KINDS = frozenset({Pod, ResourceClaim, BindRequest})
_BUSY_KINDS = _NUMEROUS_KINDS | {DaemonSet, PodDisruptionBudget}
"""Unless it is complete, an object of these kinds makes a controller read the pods or claims of its namespace."""


def idle_and_others(loaded: RawManifests, namespace: str) -> tuple[list[KubernetesObject], list[KubernetesObject]]:
    """Return the stored objects that stay as they are and matter at most to PodGroups, and the other stored ones."""
    complete, others = list[KubernetesObject](), list[KubernetesObject]()
    for value in loaded.stored:
        (complete if _is_complete(value) else others).append(value)
    busy = {value.metadata.namespace for value in others if type(value) in _BUSY_KINDS}
    busy.update(str(metadata_of(one.raw).get("namespace") or namespace) for one in loaded.manifests)
    idle = list[KubernetesObject]()
    for value in complete:
        (others if value.metadata.namespace in busy else idle).append(value)
    return idle, others


def _is_complete(value: KubernetesObject) -> bool:
    if type(value) not in _NUMEROUS_KINDS or not (value.metadata.uid and value.metadata.creation_timestamp):
        return False
    if type(value) is not Pod:
        return True
    spec, status = value.spec, value.status
    if not status.phase or (spec.priority_class_name and not spec.priority):
        return False
    if spec.volumes and any(one.ephemeral for one in spec.volumes):
        return False
    for entry in spec.resource_claims:
        served = [one.name for one in status.resource_claim_statuses]
        template = entry.resource_claim_template_name
        if template and (entry.name not in served or share_named(template) is not None):
            return False
    return True
