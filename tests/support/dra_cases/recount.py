"""An independent recount of what queues are charged: from the ledger and the pods, in rational numbers.

It shares no code with `dra_scheduling.charges`. Call `assert_charges` in any test, inside a statement or outside.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from fnmatch import fnmatchcase
from fractions import Fraction

from msgspec.structs import replace

from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.cel_views import device_view
from dra_scheduling.devices.ledger import holder_of, special_holder
from dra_scheduling.model.claims import DeviceRequest, DeviceRequestAllocationResult
from dra_scheduling.model.crds.podgroups import QUEUE_LABEL
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import DeviceResource
from kube_cel import compile_selector

NANO = 10**9
IMPLICIT = "deviceclass.resource.kubernetes.io/"
Item = tuple[str, str, Fraction]
"""A queue, a resource and an amount."""


@contextmanager
def without_holds(cluster: Cluster) -> Iterator[None]:
    """Let no place be held within the block. The loop holds them, not pods and claims."""
    places = [one for one in cluster.holds if one.pod is not None]
    with cluster.statement() if places and not cluster.journal.is_open else nullcontext():
        cluster.holds.lift(places)
        yield
        cluster.holds.put(*places)


def assert_charges(cluster: Cluster) -> None:
    """Fail unless every queue is charged what it and its descendants hold.

    The objects do not say whose a claim is after its last pod. Any queue may be charged for that, as leaving.
    """
    if cluster.queues:
        with without_holds(cluster):
            _assert_charges(cluster)


def _assert_charges(cluster: Cluster) -> None:
    recount, charges = _Recount(cluster), cluster.charges
    held: dict[tuple[str, str], int] = defaultdict(int)
    for queue, resource, amount in recount.items():
        for name in cluster.queues.path(queue):
            held[name, resource] += int(amount * NANO)
    for queue in {*cluster.queues.objects, *(name for name, _ in held)} - {""}:
        for resource in cluster.queues.resources:
            figures = (charges.staying, charges.leaving, charges.charged, charges.requested, charges.non_preemptible)
            staying, leaving, charged, requested, fixed = (figure(queue).get(resource, 0) for figure in figures)
            least, about = held[queue, resource], f"{resource} of queue {queue}"
            assert least <= staying + leaving <= least + held["", resource], (about, least, staying, leaving)
            assert 0 <= fixed <= staying <= min(charged, requested), about
            assert leaving <= charged <= staying + leaving, about
            assert recount.has_promises or charged == staying + leaving, about
    _assert_sums(cluster)


def _assert_sums(cluster: Cluster) -> None:
    """Fail unless each figure of a parent without pods of its own is the sum over its children."""
    charges, children = cluster.charges, defaultdict(list)
    for queue in cluster.queues.attached:
        for parent in cluster.queues.path(queue)[1:2]:
            children[parent].append(queue)
    for parent in children.keys() - {cluster.jobs.job_of(pod).queue for pod in cluster.placements.pods.values()}:
        for figure in (charges.staying, charges.leaving, charges.charged, charges.requested, charges.non_preemptible):
            total = sum((Counter(figure(child)) for child in children[parent]), Counter[str]())
            assert Counter(figure(parent)) == total, (parent, figure.__name__)


class _Recount:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        gpu = cluster.charges.gpu
        self._resources = [gpu] + [
            one
            if one.device_classes
            else replace(gpu, name=one.name, node_selector=one.node_selector, selectors=one.selectors)
            for one in cluster.queues.device_resources.values()
        ]
        self._users: dict[str, list[Pod]] = defaultdict(list)
        self._claims = {holder_of(one): one for one in cluster.claims.values()}
        self._requests = {holder: one.spec.devices.requests for holder, one in self._claims.items()}
        self._allocations = {holder: one.status.allocation for holder, one in self._claims.items()}
        self._names: dict[str, dict[str, str]] = defaultdict(dict)
        self.has_promises = False

    def items(self) -> Iterator[Item]:
        for pod in self._cluster.placements.pods.values():
            if pod.spec.scheduler_name in self._cluster.scheduler_names:
                yield from self._of_pod(pod)
        for key, allocation in self._cluster.claims.assumed():
            self._allocations[str(key)] = allocation
        held = self._cluster.ledger.held.items()
        for holder in {one.holder for source, one in held if source.kind != "cooldown"}:
            yield from self._of_holder(holder)

    def _of_pod(self, pod: Pod) -> Iterator[Item]:
        commitment, special = self._cluster.placements.commitment_of(pod.key), special_holder(pod.metadata.uid)
        if commitment is None:
            return
        self.has_promises |= commitment.is_nominated
        status = pod.status.extended_resource_claim_status
        mappings = status.request_mappings if status else ()
        for intent in commitment.intents:
            holder = special if intent.special else str(intent.claim)
            self._allocations[holder] = self._allocations.get(holder) or intent.allocation
            if intent.special:
                mappings, self._requests[holder] = intent.special.container_mappings, intent.special.device_requests
        self._names[special] = {one.request_name: one.resource_name for one in mappings}
        for holder in (*map(str, claim_keys(pod).values()), *([special] if mappings else [])):
            self._users[holder].append(pod)
        queue = self._cluster.jobs.job_of(pod).queue
        for name, amount in () if self._is_stuck(pod) else commitment.charge.amounts.items():
            if name in {"cpu", "memory"}:
                yield queue, name, Fraction(amount, 1000 if name == "cpu" else 1)
            elif name not in self._names[special].values():
                here = (one for one in self._resources if not one.selectors and self._is_on(one, pod))
                yield from (
                    (queue, one.name, amount * _size(one, name.partition("/mig-")[2]))
                    for one in here
                    if _lists(one, name)
                )

    def _is_on(self, resource: DeviceResource, pod: Pod) -> bool:
        state = self._cluster.nodes.get(self._cluster.placements.commitment_of(pod.key).node)
        return set(resource.node_selector) <= set(state.node.metadata.labels.items() if state else ())

    def _is_of(self, resource: DeviceResource, holder: str, result: DeviceRequestAllocationResult) -> bool:
        if resource.node_selector and not any(self._is_on(resource, pod) for pod in self._users[holder]):
            return False
        device = self._cluster.pools.device(result.device_id)
        return all(
            compile_selector(one).evaluate(device_view(result.driver, device)) for one in resource.selectors if device
        )

    def _is_stuck(self, pod: Pod) -> bool:
        state = self._cluster.nodes.get(pod.spec.node_name)
        conditions = state.node.status.conditions if state and pod.metadata.deletion_timestamp else ()
        return any(one.type == "Ready" and one.status != "True" for one in conditions)

    def _of_holder(self, holder: str) -> Iterator[Item]:
        if self._users[holder] and all(map(self._is_stuck, self._users[holder])):
            return
        allocation, queue = self._allocations.get(holder), self._queue(holder)
        for result in allocation.devices.results if allocation else ():
            names = (IMPLICIT + _class(self._requests.get(holder, ()), result), self._names[holder].get(result.request))
            for one in () if result.admin_access else self._resources:
                if not queue or (any(_lists(one, name) for name in names) and self._is_of(one, holder, result)):
                    yield queue, one.name, self._part(one, result)

    def _queue(self, holder: str) -> str:
        claim, users = self._claims.get(holder), self._users[holder]
        if claim and not claim.metadata.controller and QUEUE_LABEL in claim.metadata.labels:
            return claim.metadata.labels[QUEUE_LABEL]
        queues = {pod.metadata.uid: self._cluster.jobs.job_of(pod).queue for pod in users}
        listed = (queues[one.uid] for one in (claim.status.reserved_for if claim else ()) if one.uid in queues)
        return next(listed, min(queues.values(), default=""))

    def _part(self, resource: DeviceResource, result: DeviceRequestAllocationResult) -> Fraction:
        device = self._cluster.pools.device(result.device_id)
        if device is None:
            return Fraction(1)
        totals = self._cluster.pools.counters(result.device_id.pool_key)
        profile = (device.attributes["profile"].string or "") if "profile" in device.attributes else ""
        counter = resource.counter or "memory" * (resource.sizes_partitions and not re.match(r"\dg\.\d+gb", profile))
        drawn = (one for one in device.consumes_counters if counter in one.counters)
        part = sum(Fraction(one.counters[counter].value.nano, totals[one.counter_set, counter]) for one in drawn)
        part = part or _size(resource, profile)
        consumed = {name: one.nano for name, one in result.consumed_capacity.items() if one.nano}
        taken = {name: Fraction(one, device.capacity[name].value.nano) for name, one in consumed.items()}
        if resource.capacity != "*" and resource.capacity not in device.capacity:
            return Fraction(part)
        return part * taken.get(resource.capacity, max(taken.values(), default=Fraction(1)))


def _lists(resource: DeviceResource, name: str | None) -> bool:
    if name and name.startswith(IMPLICIT):
        return any(fnmatchcase(name, IMPLICIT + one) for one in resource.device_classes)
    return name == resource.name or any(fnmatchcase(name or "", one) for one in resource.resource_names)


def _size(resource: DeviceResource, profile: str) -> Fraction:
    """Return the part of a card, in whole billionths. Of the cards with four slices, tests have only the A30."""
    if not (resource.sizes_partitions and (found := re.match(r"(\d)g\.(\d+)gb", profile))):
        return Fraction(1)
    slices, memory = map(int, found.groups())
    return Fraction(NANO * slices // (4 if memory == 6 * slices and slices != 3 else 7), NANO)


def _class(requests: tuple[DeviceRequest, ...], result: DeviceRequestAllocationResult) -> str:
    name, _, alternative = result.request.partition("/")
    for request in requests:
        if request.name == name:
            chosen = request.exactly or next(one for one in request.first_available if one.name == alternative)
            return chosen.device_class_name
    return ""
