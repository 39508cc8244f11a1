"""The GPUs that pods hold, measured and named as in the scheduler's daily bill."""

from collections import Counter
from collections.abc import Iterator
from math import inf

from msgspec.structs import replace

from dra_cli.simulation.job_tables.holdings import GpuHolding, HoldingDoubt
from dra_cli.simulation.job_tables.job_parts import JobParts, Kind
from dra_cli.simulation.job_tables.observed_jobs import pod_times
from dra_scheduling.basics.mappings import exchange, remove_member
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.charges.device_measure import (
    ONE_DEVICE,
    ClaimResults,
    DeviceMeasure,
    alternatives_of,
    size_named,
    unit_of,
)
from dra_scheduling.charges.entries import labelled_queue
from dra_scheduling.charges.model_match import expressions_of
from dra_scheduling.devices.pool_index import PoolIndex
from dra_scheduling.devices.product_names import device_model, model_label
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.model.claims import DeviceRequest, ResourceClaim, ResourceClaimTemplate
from dra_scheduling.model.crds.queues import Queue
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.kept_queue import KEPT_QUEUE
from dra_scheduling.model.pods import Node, Pod, claim_names
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import GPU, Amounts, DeviceResource
from dra_scheduling.queues.queue_tree import QueueTree
from dra_scheduling.wire import KubernetesObject

DEVICE_KINDS: tuple[Kind, ...] = (Node, ResourceSlice)
"""Without them a model is named by its driver or resource, and a part of a GPU counts as a whole one."""
_Sizes = Counter[tuple[str, HoldingDoubt]]


class PodHoldings:
    """Follows the objects of `parts` and those of `DEVICE_KINDS`."""

    def __init__(self, parts: JobParts, gpu: DeviceResource) -> None:
        self._parts, self._gpu = parts, gpu
        self._pools, self._classes, self._tree = PoolIndex(), ClassIndex(), QueueTree()
        self._labels: dict[str, dict[str, str]] = {}
        self._known_measure: DeviceMeasure | None = None
        self.pods: dict[ObjectKey, Pod] = {}
        self.users: dict[ObjectKey, dict[ObjectKey, Pod]] = {}
        """By claim."""

    def change(self, kind: Kind, key: ObjectKey, value: KubernetesObject | None) -> None:
        """Take in the new state of an object, None if it is gone."""
        if kind is Pod:
            self._set_pod(key, value if isinstance(value, Pod) else None)
        elif kind is Node:
            exchange(self._labels, key.name, value.metadata.labels if value else None)
        elif kind is ResourceSlice:
            self._pools.apply(value) if isinstance(value, ResourceSlice) else self._pools.remove(key.name)
        elif kind is DeviceClass:
            self._classes.apply(value) if isinstance(value, DeviceClass) else self._classes.remove(key.name)
        elif kind is Queue:
            self._tree.apply(value) if isinstance(value, Queue) else self._tree.remove(Queue, key.name)
            self._known_measure = None

    def _set_pod(self, key: ObjectKey, pod: Pod | None) -> None:
        if before := exchange(self.pods, key, pod):
            for claim in claims_of(key, before):
                remove_member(self.users, claim, key)
        if pod:
            for claim in claims_of(key, pod):
                self.users.setdefault(claim, {})[key] = pod

    @property
    def _measure(self) -> DeviceMeasure:
        if self._known_measure is None:
            self._known_measure = DeviceMeasure((self._gpu, *self._tree.device_resources.values()), self._classes)
        return self._known_measure

    def of(self, key: ObjectKey) -> list[GpuHolding]:
        """Return what a pod holds or has held. A claim counts for one pod at a time: the first of those that use it."""
        if (pod := self.pods.get(key)) is None:
            return []
        since, until = pod_times(pod)
        found, queue = list[GpuHolding](), pod.metadata.annotations.get(KEPT_QUEUE, "")
        for name, sizes in self._sizes(key.namespace, pod) if since else ():
            begin = max(since, self._free_at(ObjectKey(key.namespace, name), key)) if sizes else inf
            payer = labelled_queue(self._parts.find(ResourceClaim, key.namespace, name)) or queue
            for (model, doubt), amount in sizes.items() if begin < until or begin == since else ():
                why = HoldingDoubt.END if until == since else doubt
                found.append(GpuHolding(key.name, begin, amount / ONE_DEVICE, until, model, name, payer, why))
        return found

    def _free_at(self, claim: ObjectKey, user: ObjectKey) -> float:
        """Return when the last of the pods ended that had the claim before this one."""
        times = {key: pod_times(pod) for key, pod in self.users.get(claim, {}).items()}
        earlier = (until for key, (since, until) in times.items() if since and (since, key) < (times[user][0], user))
        return max(earlier, default=0.0)

    def _sizes(self, namespace: str, pod: Pod) -> Iterator[tuple[str, _Sizes]]:
        """Yield the name of each claim with its GPUs, and with an empty name those of a device plugin."""
        labels, special = self._labels.get(pod.spec.node_name, {}), pod.status.extended_resource_claim_status
        models, of_plugin = self._measure.models_on(labels), _Sizes()
        claim = self._parts.find(ResourceClaim, namespace, special.resource_claim_name) if special else None
        mappings = special.request_mappings if special else ()
        if claim and claim.status.allocation:
            held = ClaimResults(claim.spec.devices.requests, claim.status.allocation.devices.results, mappings)
            yield claim.metadata.name, self._of_results(held, models)
        elif mappings and not pod.is_finished:
            # The claim is about to be seen.
            return
        else:
            mappings = ()
        for name, count in pod_requests(pod).without([one.resource_name for one in mappings]).items():
            serving = self._classes.serving(name)
            amounts = self._measure.of_requests([(name, count)], models)
            if GPU in amounts or (serving and self._gpu.lists_class(serving.name) and special):
                model = self._models_among(amounts) or labels.get(model_label(labels, name), "") or name
                of_plugin[model, HoldingDoubt.NONE] += count * unit_of(self._gpu, name)
        yield "", of_plugin
        yield from self._of_claims(namespace, pod, models)

    def _of_claims(self, namespace: str, pod: Pod, models: frozenset[str]) -> Iterator[tuple[str, _Sizes]]:
        names = claim_names(pod)
        entries = {names.get(one.name, f"({one.name})"): one for one in pod.spec.resource_claims}
        for name, entry in (one for one in entries.items() if one[0]):
            claim = self._parts.find(ResourceClaim, namespace, name)
            template = self._parts.find(ResourceClaimTemplate, namespace, entry.resource_claim_template_name)
            if claim and (allocation := claim.status.allocation):
                held = ClaimResults(claim.spec.devices.requests, allocation.devices.results)
                yield name, self._of_results(held, models)
            elif spec := claim.spec if claim else template.spec.spec if template else None:
                yield name, self._of_requests(spec.devices.requests)

    def _of_results(self, held: ClaimResults, models: frozenset[str]) -> _Sizes:
        sizes, pools = _Sizes(), self._pools
        for one in held.results:
            amounts = self._measure.of_results(replace(held, results=(one,)), pools.device, pools.counters, models)
            device = pools.device(one.device_id)
            model = self._models_among(amounts) or (device_model(device.attributes)[0] if device else "")
            may_be_part = bool(self._gpu.counter or (self._gpu.capacity and one.consumed_capacity))
            may_be_part = may_be_part or self._measure.names_partition(held, one)
            doubt = HoldingDoubt.SIZE if may_be_part and device is None else HoldingDoubt.NONE
            sizes[model or one.driver, doubt] += amounts.get(GPU, 0)
        return +sizes

    def _of_requests(self, requests: tuple[DeviceRequest, ...]) -> _Sizes:
        """Return what a claim asked for, whose allocation is gone or not seen yet."""
        sizes = _Sizes()
        for request in requests:
            for _, asked in list(alternatives_of(request))[:1]:
                is_free = request.exactly is not None and request.exactly.admin_access
                if self._gpu.lists_class(asked.device_class_name) and not is_free:
                    each = size_named(self._gpu, " ".join(expressions_of(asked.selectors)))
                    sizes[asked.device_class_name, HoldingDoubt.ASKED] += (asked.count or 1) * each
        return sizes

    def _models_among(self, amounts: Amounts) -> str:
        return "+".join(sorted(self._measure.models.keys() & amounts.keys()))


def claims_of(key: ObjectKey, pod: Pod) -> set[ObjectKey]:
    """Return the claims of a pod, with the one for its extended resources."""
    special = pod.status.extended_resource_claim_status
    names = (*claim_names(pod).values(), special.resource_claim_name if special else "")
    return {ObjectKey(key.namespace, name) for name in names if name}
