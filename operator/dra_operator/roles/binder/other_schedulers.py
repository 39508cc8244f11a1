"""Other schedulers whose pods wait for devices: before long they may give out the same ones as this scheduler."""

from collections.abc import Iterator

from dra_binder.claim_queries import classes_of
from dra_operator.watch.cache import Cache
from dra_operator.watch.inverted_index import InvertedIndex
from dra_scheduling.basics.pod_requests import container_requests
from dra_scheduling.extended_resources.resource_names import implicit_name, is_extended_name
from dra_scheduling.model.claims import ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.model.slices import DeviceClass
from dra_scheduling.wire import KubernetesObject, key_of


class Rivals:
    """An index of the DeviceClasses that unbound pods of other schedulers want devices of."""

    def __init__(self, cache: Cache, scheduler_names: frozenset[str]) -> None:
        self._cache = cache
        self._scheduler_names = scheduler_names
        self._pods_by_claim: InvertedIndex[ObjectKey] = InvertedIndex()
        self._pods_by_template: InvertedIndex[ObjectKey] = InvertedIndex()
        self._pods_by_resource: InvertedIndex[str] = InvertedIndex()
        self._claims_by_class: InvertedIndex[str] = InvertedIndex()
        self._templates_by_class: InvertedIndex[str] = InvertedIndex()

    def changed(self, value: KubernetesObject, *, is_gone: bool = False) -> None:
        """Take note of an object that is in the cache, or has left it."""
        if isinstance(value, Pod):
            self._pod_changed(value, is_gone=is_gone)
        elif isinstance(value, ResourceClaim):
            is_open = not is_gone and value.status.allocation is None
            self._claims_by_class.set(value.key, classes_of(value.spec.devices.requests) if is_open else ())
        elif isinstance(value, ResourceClaimTemplate):
            self._templates_by_class.set(key_of(value), () if is_gone else classes_of(value.spec.spec.devices.requests))

    def removed(self, value: KubernetesObject) -> None:
        """Take note of an object that has left the cache."""
        self.changed(value, is_gone=True)

    def want(self, class_name: str) -> bool:
        """Whether a pod of another scheduler waits for devices of the class."""
        found = self._cache.get(DeviceClass, ObjectKey("", class_name))
        names = (implicit_name(class_name), found.spec.extended_resource_name if found is not None else "")
        if any(map(self._pods_by_resource.has, names)):
            return True
        if any(map(self._pods_by_template.has, self._templates_by_class.keys_with(class_name))):
            return True
        # Where there is no other scheduler, its claims need not be looked for among thousands of ours.
        return len(self._pods_by_claim) > 0 and any(
            map(self._pods_by_claim.has, self._claims_by_class.keys_with(class_name))
        )

    def _pod_changed(self, pod: Pod, *, is_gone: bool) -> None:
        is_ours = pod.spec.scheduler_name in self._scheduler_names
        if is_gone or is_ours or pod.spec.node_name or pod.is_finished or pod.metadata.is_deleting:
            key = pod.key
            for index in (self._pods_by_claim, self._pods_by_template, self._pods_by_resource):
                index.set(key, ())
            return
        self._pods_by_claim.set(pod.key, claim_keys(pod).values())
        names = filter(None, (one.resource_claim_template_name for one in pod.spec.resource_claims))
        self._pods_by_template.set(pod.key, (ObjectKey(pod.metadata.namespace, name) for name in names))
        self._pods_by_resource.set(pod.key, _extended_names(pod))


def _extended_names(pod: Pod) -> Iterator[str]:
    for container in (*pod.spec.init_containers, *pod.spec.containers):
        yield from filter(is_extended_name, container_requests(container))
