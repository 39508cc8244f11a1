"""The devices that the selectors of a pending pod mean, free or not."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from dra_scheduling.allocation.claims.validation import class_selector_texts, selector_texts
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.charges.device_measure import alternatives_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members
from dra_scheduling.devices.device_criteria import SelectorText, device_criteria, selection
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import Pod, claim_keys
from kube_cel import CompileError

Selectors = tuple[SelectorText, ...]


def claim_selectors(cluster: Cluster, pod: Pod) -> Iterator[tuple[Selectors, ...]]:
    """Yield for each request of the pod's claims the selectors of its alternatives."""
    classes = cluster.classes.classes
    for claim in filter(None, map(cluster.claims.get, claim_keys(pod).values())):
        for request in claim.spec.devices.requests:
            known = (one for _, one in alternatives_of(request) if one.device_class_name in classes)
            yield tuple(selector_texts(one, classes[one.device_class_name]) for one in known)


def extended_selectors(cluster: Cluster, pod: Pod) -> dict[str, Selectors | None]:
    """Return the pod's extended resources, each with the selectors of the class that serves it, if one does."""
    serving = {name: cluster.classes.serving(name) for name, _ in pod_requests(pod).items() if "/" in name}
    return {name: None if one is None else class_selector_texts(one) for name, one in serving.items()}


def selected_devices(selectors: Selectors, pools: Iterable[PoolOnNode]) -> Iterator[DeviceID]:
    """Yield the devices of these pools that the selectors select; none if they do not compile."""
    with suppress(CompileError):
        criteria = device_criteria(selection(selectors))
        for pool in pools:
            yield from (DeviceID(*pool.key, pool.device(one).name) for one in members(pool.verdict(criteria).matching))
