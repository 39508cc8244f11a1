"""Equal parts of objects as one object: replicas and the partitions of devices differ in little but their names.

Drivers publish the same models, versions and sizes again and again, and the pods of a workload have the same labels,
owner, containers and conditions. Held once, they take half to a fifth of the memory. So no part of a value may ever be
changed in place, its dictionaries included.

The caches are bounded and serve the whole process, since objects are decoded where no cluster is at hand.
"""

from collections.abc import Hashable
from functools import cache, lru_cache
from typing import cast

import msgspec
from msgspec.structs import fields, force_setattr, replace

from dra_scheduling.model.base import ObjectMeta, Value
from dra_scheduling.model.claims import AllocationResult, ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.kueue import KueueWorkload
from dra_scheduling.model.expiry import expiring
from dra_scheduling.model.metadata.fractions import FRACTION_ANNOTATIONS
from dra_scheduling.model.pods import Container, ContainerImage, Node, Pod, PodSpec, PodStatus
from dra_scheduling.model.slices import Device, DeviceAttribute, ResourceSlice
from dra_scheduling.model.volume_sources import Volume
from dra_scheduling.model.workloads import PodTemplate

KEPT = 16_384
"""So many attributes and images are known at a time; where more are in use, some are held more than once."""
KEPT_TEXTS = 4_096
LONGEST_TEXT = 256
KEPT_AMOUNT_BYTES = 2**21
"""Of the capacities and counters of devices, so much JSON. One model of node with dynamic MIG has 100 KB."""
KEPT_BYTES = 2**18
"""Of the other parts, so much JSON. Replicas arrive together, and what has gone is to be forgotten soon."""
_EMPTY: dict[str, object] = {}

# Equal texts are parsed to one Quantity, and a kept part keeps its quantities alive, so their ids stay unique.
_content = msgspec.json.Encoder(enc_hook=id).encode


class _RecentParts:
    def __init__(self, most_bytes: int) -> None:
        self._most_bytes = most_bytes
        self._parts: dict[tuple[Hashable, bytes], object] = {}
        self._bytes = 0

    def like[T](self, name: Hashable, part: T) -> T:
        """Return an equal part that was seen under that name, or else this one. A name stands for one type."""
        try:
            key = (name, _content(part))
        except UnicodeEncodeError:
            return part
        known = self._parts.get(key)
        if known is not None:
            return cast("T", known)
        self._bytes += len(key[1])
        if self._bytes > self._most_bytes:
            self._parts, self._bytes = {}, len(key[1])
        self._parts[key] = part
        return part


_like = _RecentParts(KEPT_BYTES).like
_like_amounts = _RecentParts(KEPT_AMOUNT_BYTES).like


def share(value: Value) -> None:
    """Let an object have the parts of objects before it where they are equal.

    Only for one that nobody else has seen yet.
    """
    if isinstance(value, Pod):
        share_pod(value)
        return
    if isinstance(metadata := getattr(value, "metadata", None), ObjectMeta):
        _share_metadata(metadata)
    if isinstance(value, ResourceClaim):
        _share_claim(value)
    elif isinstance(value, BindRequest):
        _share_request(value)
    elif isinstance(value, Node):
        share_node(value)
    elif isinstance(value, ResourceSlice):
        share_parts(value)


def share_pod(pod: Pod) -> None:
    """Share a pod's metadata, spec and status."""
    force_setattr(pod, "metadata", _pod_metadata(pod.metadata))
    force_setattr(pod, "spec", _pod_spec(pod.spec))
    force_setattr(pod, "status", _pod_status(pod.status))


def share_node(node: Node) -> None:
    """Share a node's features and images."""
    _share_fields(node.status, "declared_features")
    force_setattr(node.status, "images", tuple(map(_image, node.status.images)))


def share_parts(piece: ResourceSlice) -> None:
    """Share the parts of a slice's devices and counter sets."""
    force_setattr(piece.spec, "driver", _text(piece.spec.driver))
    neighbour = None
    for device in piece.spec.devices:
        _share_device(device, neighbour)
        neighbour = device
    for counter_set in piece.spec.shared_counters:
        force_setattr(counter_set, "counters", _like_amounts("counters", counter_set.counters))


def share_with_former(pod: Pod, former: Pod) -> None:
    """Let a pod that nobody has seen yet keep what has not changed, however long ago its replicas arrived."""
    if pod.spec == former.spec:
        force_setattr(pod, "spec", former.spec)
    for name in ("name", "uid", "labels", "annotations", "owner_references"):
        if (part := getattr(former.metadata, name)) == getattr(pod.metadata, name):
            force_setattr(pod.metadata, name, part)


def drop_plain_volumes(pod: Pod) -> None:
    """Take ConfigMaps, Secrets and the like from a pod that was just read. Every pod has one under a random name."""
    if pod.spec.volumes:
        force_setattr(pod.spec, "volumes", tuple([one for one in pod.spec.volumes if one != Volume(one.name)]))
        if not (pod.spec.node_name or pod.spec.volumes):
            force_setattr(pod, "spec", _pod_spec(pod.spec))


def keep_only_requests(workload: KueueWorkload) -> None:
    """Cut the templates of a Workload that was just read down to what they ask for. Only tables of jobs read more."""
    for pod_set in workload.spec.pod_sets:
        notes, spec = pod_set.template.metadata.annotations, pod_set.template.spec
        containers, init = (
            tuple(Container(one.name, one.resources, restart_policy=one.restart_policy) for one in some)
            for some in (spec.containers, spec.init_containers)
        )
        kept = PodTemplate(
            ObjectMeta(annotations={key: notes[key] for key in FRACTION_ANNOTATIONS if key in notes}),
            PodSpec(containers=containers, init_containers=init, resource_claims=spec.resource_claims),
        )
        force_setattr(pod_set, "template", _like("template", kept))


def _pod_metadata(own: ObjectMeta) -> ObjectMeta:
    rest = replace(own, name="", uid="", resource_version="", creation_timestamp="")
    common = _like("metadata", rest)
    if common is rest:
        _share_metadata(rest)
        _share_fields(rest, "owner_references")
    created = _text(own.creation_timestamp)
    return replace(
        common, name=own.name, uid=own.uid, resource_version=own.resource_version, creation_timestamp=created
    )


def _pod_spec(own: PodSpec) -> PodSpec:
    # The volume with a pod's token has a random name.
    rest = replace(own, node_name="", volumes=())
    common = _like("spec", rest)
    if common is rest:
        _share_fields(rest, "containers", "init_containers", "resources", "affinity", "tolerations")
        _share_fields(rest, "topology_spread_constraints", "scheduler_name", "restart_policy", "preemption_policy")
        _share_empty(rest, "overhead", "node_selector")
    if not (own.node_name or own.volumes):
        return common
    return replace(common, node_name=_text(own.node_name), volumes=own.volumes)


def _pod_status(own: PodStatus) -> PodStatus:
    rest = replace(own, resource_claim_statuses=(), extended_resource_claim_status=None)
    common = _like("status", rest)
    if common is rest:
        _share_fields(rest, "conditions", "container_statuses", "init_container_statuses")
        _share_fields(rest, "allocated_resources", "resources")
        _share_texts(rest, "start_time", "phase")
    if not own.resource_claim_statuses and own.extended_resource_claim_status is None:
        return common
    return replace(
        common,
        resource_claim_statuses=own.resource_claim_statuses,
        extended_resource_claim_status=own.extended_resource_claim_status,
    )


def _share_metadata(metadata: ObjectMeta) -> None:
    _share_texts(metadata, "namespace", "creation_timestamp")
    _share_fields(metadata, "finalizers")
    for name in ("labels", "annotations"):
        own = getattr(metadata, name)
        common = _like("mapping", own)
        if common is own:
            # Those of an indexed pod or a node differ in one entry.
            own.update([(key, _text(text)) for key, text in own.items() if len(text) <= LONGEST_TEXT])
        force_setattr(metadata, name, common)
    for owner in metadata.owner_references:
        _share_texts(owner, "api_version", "kind")


def _share_claim(claim: ResourceClaim) -> None:
    # Opaque parameters can be anything.
    if not claim.spec.devices.config:
        _share_fields(claim, "spec")
    for user in claim.status.reserved_for:
        _share_texts(user, "resource", "name", "uid")
    for owner in claim.metadata.owner_references:
        _share_texts(owner, "name", "uid")
    if claim.status.allocation is not None:
        _share_allocation(claim.status.allocation)


def _share_request(request: BindRequest) -> None:
    spec = request.spec
    _share_texts(request.metadata, "name")
    _share_texts(spec, "pod_name", "pod_uid", "selected_node", "received_resource_type")
    _share_fields(spec, "gang", "received_gpu")
    _share_texts(request.status, "phase", "last_attempt_time")
    for owner in request.metadata.owner_references:
        _share_texts(owner, "name", "uid")
    for claim in spec.resource_claim_allocations:
        _share_allocation(claim.allocation)
    if (extended := spec.extended_resource_claim_allocation) is not None:
        _share_allocation(extended.allocation)
        _share_fields(extended, "device_requests", "container_mappings")


def _share_allocation(allocation: AllocationResult) -> None:
    _share_fields(allocation, "node_selector")
    for result in allocation.devices.results:
        _share_texts(result, "request", "driver", "pool", "device")


def _share_fields(value: Value, *names: str) -> None:
    for name in names:
        if part := getattr(value, name):
            force_setattr(value, name, _like((type(value), name), part))


def _share_empty(value: Value, *names: str) -> None:
    """The decoder makes a new dictionary for each one that is left out."""
    for name in names:
        if not getattr(value, name):
            force_setattr(value, name, _EMPTY)


def _share_texts(value: Value, *names: str) -> None:
    """A text like the default is not shared: only the default object itself is left out when the value is written."""
    defaults = _defaults(type(value))
    for name in names:
        if (text := getattr(value, name)) != defaults[name]:
            force_setattr(value, name, _text(text))


@cache
def _defaults(kind: type[Value]) -> dict[str, object]:
    return {one.name: one.default for one in fields(kind)}


@lru_cache(KEPT)
def _image(value: ContainerImage) -> ContainerImage:
    return value


def _share_device(device: Device, neighbour: Device | None) -> None:
    force_setattr(device, "name", _text(device.name))
    _share_empty(device, "capacity", "node_allocatable_resources", "node_allocatable_resource_mappings")
    attributes = device.attributes
    # With a card's UUID among them, only partitions of that card have the same. Selectors can depend on their order.
    if neighbour is not None and neighbour.attributes == attributes and list(neighbour.attributes) == list(attributes):
        force_setattr(device, "attributes", neighbour.attributes)
    else:
        for name, value in attributes.items():
            attributes[name] = _attribute(value)
    if device.capacity:
        force_setattr(device, "capacity", _like_amounts("capacity", device.capacity))
    if own := device.consumes_counters:
        force_setattr(device, "consumes_counters", _like_amounts("draws", own))
        for consumption in own if device.consumes_counters is own else ():
            force_setattr(consumption, "counter_set", _text(consumption.counter_set))
            force_setattr(consumption, "counters", _like_amounts("counters", consumption.counters))


@expiring
@lru_cache(KEPT_TEXTS)
def _text(value: str) -> str:
    return value


@expiring
@lru_cache(KEPT)
def _attribute(value: DeviceAttribute) -> DeviceAttribute:
    return value
