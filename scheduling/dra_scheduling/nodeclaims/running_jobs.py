"""Which pods keep a node that has missed its deadline. Other schedulers do not wait for its initialization."""

from collections.abc import Iterable

from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.jobs.families.family import Lifetime
from dra_scheduling.jobs.owners.owner_kinds import lifetime_by_kind
from dra_scheduling.model.pods import Pod
from dra_scheduling.nodeclaims.conditions import DO_NOT_DISRUPT
from dra_scheduling.nodeclaims.termination import is_tied_to_node


def is_occupant(pod: Pod) -> bool:
    """Whether the pod keeps its node from being empty."""
    return not (pod.is_finished or is_tied_to_node(pod))


def is_empty(pods: Iterable[Pod]) -> bool:
    """Whether a node with these pods has none but those that belong to it."""
    return not any(map(is_occupant, pods))


def is_emptied(pods: Iterable[Pod]) -> bool:
    """Whether it is empty but for pods deleted before their start. A driver that fails may never release them."""
    return all(pod.metadata.is_deleting and not pod.has_started for pod in pods if is_occupant(pod))


def would_lose_work(pod: Pod) -> bool:
    """Whether the pod has started, and is a job, has devices, or must not be disrupted.

    Other replicas of services are drained, or one of the cluster's DNS would keep a useless machine for ever.
    """
    if not is_occupant(pod) or pod.metadata.is_deleting or not pod.has_started:
        return False
    has_devices = pod.has_claims or bool(extended_names(pod_requests(pod)))
    is_protected = pod.metadata.annotations.get(DO_NOT_DISRUPT) == "true"
    return has_devices or is_protected or lifetime_by_kind(pod.metadata, None) is not Lifetime.SERVICE
