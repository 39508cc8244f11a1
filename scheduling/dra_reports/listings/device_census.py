"""Which devices a cluster has and what state they are in: those of ResourceSlices, and the GPUs of device plugins.

While pods of a stopped plugin run, their GPUs count as used, and the node's other GPUs as held.
"""

from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_scheduling.basics.mappings import grouped, grouped_by
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.charges.restricted_nodes import DOWN_TAINTS, is_down
from dra_scheduling.cluster import Cluster
from dra_scheduling.devices.consumable_capacity import full_name
from dra_scheduling.devices.ledger import CounterKey
from dra_scheduling.devices.partitionable_devices import charge_of
from dra_scheduling.devices.pool_validity import Pool
from dra_scheduling.devices.product_names import attribute_text, device_model, is_admin_device, model_label
from dra_scheduling.devices.taints import is_blocking
from dra_scheduling.model.claims import DeviceRequestAllocationResult, ResourceClaim
from dra_scheduling.model.device_faults import DeviceFault
from dra_scheduling.model.ids import DeviceID, ObjectKey, PoolKey
from dra_scheduling.model.pods import Node
from dra_scheduling.model.slices import Device
from dra_scheduling.state.node_state import NodeState, TwinPools

DRA, DEVICE_PLUGIN = "DRA", "DevicePlugin"
FREE, USED, SHARED, HELD, TAINTED, OVERLAPPED = "free", "used", "shared", "held", "tainted", "overlapped"
PARTLY_USED, POOL_NOT_USABLE, STRANDED, BROKEN = "partly used", "pool not usable", "stranded", "broken"
CORDONED, NOT_READY, FAULTY = "cordoned", "not ready", "faulty"
"""The states of a node that takes no new pods, and of its idle devices."""
COUNTED_STATES = (USED, FREE, STRANDED, HELD, TAINTED, CORDONED, OVERLAPPED, BROKEN)
"""Tables, bars and filters count each device in exactly one of these."""
PARENT_ATTRIBUTE = "parentUUID"
"""Names the card of a MIG device that was made in advance, and so draws from no counters."""


class DeviceHolder(NamedTuple):
    """A claim that has a device, or a pod that has GPUs of a device plugin. `queue` is empty without Queues."""

    namespace: str
    claim: str
    pods: tuple[str, ...]
    queue: str
    amount: float
    """How many GPUs, or which part of the device by the capacity of which it takes most; 0 for admin access."""
    faulty: int = 0
    """How many of the pod's GPUs of a device plugin kubelet reports as unhealthy."""


class DeviceEntry(NamedTuple):
    """One published device, or all GPUs of one resource of a node: the API does not tell those apart.

    Of a device plugin, `driver` is the extended resource, `pool` the node and `device` empty. What is neither `used`
    nor `free` cannot be had now, and `state` says why. The `stranded` devices are among the free ones.
    """

    driver: str
    pool: str
    device: str
    node: str
    model: str
    state: str
    total: int
    used: int
    free: int
    held: int = 0
    stranded: int = 0
    holders: tuple[DeviceHolder, ...] = ()
    faults: tuple[str, ...] = ()
    """Its taints that have an effect, what kubelet reports to its pods, and that it has left its slice."""
    published: Device | None = None
    card: str = ""
    """The counter set or parent of a partition, which stands for the physical device."""
    size: float = 1.0
    """The part of the card that it takes, by the counter of which it draws most."""
    is_tainted: bool = False
    """Whether a taint keeps new pods from it, be it in use or not."""
    notes: tuple[str, ...] = ()
    """Its taints that only inform."""
    cordoned: int = 0
    profile: str = ""
    """The end of `model` that names the kind of partition."""
    faulty: int = 0
    """The used ones that are broken."""
    closed: str = ""
    """Why its node takes no new pods."""

    @property
    def broken(self) -> int:
        """How many are on a dead or faulty node, in a pool that is not usable, or have failed under their pods."""
        return self.total if self.closed in {NOT_READY, FAULTY} or self.state == POOL_NOT_USABLE else self.faulty

    @property
    def counts(self) -> DeviceCounts:
        """Its devices by state."""
        return counts_of((self,))

    @property
    def product(self) -> str:
        """The model of the physical device."""
        return self.model.removesuffix(self.profile).rstrip() if self.card else self.model

    @property
    def source(self) -> str:
        """Whether DRA or a device plugin serves it."""
        return DEVICE_PLUGIN if self.published is None else DRA

    @property
    def claims(self) -> list[str]:
        """The claims that have it, as `namespace/name`."""
        return [f"{one.namespace}/{one.claim}" for one in self.holders if one.claim]

    @property
    def pods(self) -> list[str]:
        """The pods that have it, as `namespace/name`."""
        return sorted({f"{one.namespace}/{pod}" for one in self.holders for pod in one.pods})

    @property
    def attributes(self) -> dict[str, str]:
        """Its attributes as text, by name."""
        attributes = self.published.attributes if self.published else {}
        return {name: attribute_text(value) for name, value in sorted(attributes.items())}


class DeviceCounts(NamedTuple):
    """Devices by state. What is neither `used` nor `free` is `unavailable`; `by_state` has counts that do not overlap.

    `stranded` ones are also `free`, and `faulty` ones both `used` and `broken`.
    """

    total: int = 0
    used: int = 0
    free: int = 0
    unavailable: int = 0
    held: int = 0
    tainted: int = 0
    stranded: int = 0
    faulty: int = 0
    cordoned: int = 0
    overlapped: int = 0
    broken: int = 0

    @property
    def by_state(self) -> dict[str, int]:
        """The count of each of `COUNTED_STATES`. They add up to the total."""
        used, free = self.used - self.faulty, self.free - self.stranded
        counts = used, free, self.stranded, self.held, self.tainted, self.cordoned, self.overlapped, self.broken
        return dict(zip(COUNTED_STATES, counts, strict=True))


def counts_of(entries: Iterable[DeviceEntry]) -> DeviceCounts:
    """Return the sums of the entries."""
    total = used = free = held = tainted = stranded = faulty = cordoned = overlapped = broken = 0
    for one in entries:
        total, used, free, held = total + one.total, used + one.used, free + one.free, held + one.held
        tainted, stranded = tainted + (one.state == TAINTED), stranded + one.stranded
        faulty, cordoned = faulty + one.faulty, cordoned + one.cordoned
        overlapped, broken = overlapped + (one.state == OVERLAPPED), broken + one.broken
    rare = (held, tainted, stranded, faulty, cordoned, overlapped, broken)
    return DeviceCounts(total, used, free, total - used - free, *rare)


def present_states(rows: Iterable[DeviceCounts], always: Container[str] = (USED, FREE)) -> list[str]:
    """Return the states that a table with these rows needs a column for."""
    whole = added_counts(rows).by_state
    return [name for name in COUNTED_STATES if whole[name] or name in always]


def used_by(entries: Iterable[DeviceEntry], is_wanted: Callable[[DeviceHolder], bool]) -> Iterator[DeviceEntry]:
    """Yield the devices that these holders use, and of a device plugin's only so many."""
    for one in entries:
        holders = tuple([each for each in one.holders if each.amount and is_wanted(each)])
        if holders and one.device:
            yield one._replace(holders=holders)
        elif holders:
            used = min(int(sum(each.amount for each in holders)), one.used)
            faulty = used if one.broken == one.total else min(sum(each.faulty for each in holders), used)
            yield one._replace(total=used, used=used, faulty=faulty, free=0, held=0, stranded=0, cordoned=0)


def whole_cards(entries: Sequence[DeviceEntry]) -> list[DeviceEntry]:
    """Return the physical devices: one entry in place of all partitions of a card, in use if any of them is."""
    cards = grouped_by((one for one in entries if one.card), lambda one: (one.driver, one.pool, one.card))
    return [*(one for one in entries if not one.card), *map(_as_card, cards.values())]


def _as_card(partitions: Sequence[DeviceEntry]) -> DeviceEntry:
    telling = max(
        partitions,
        key=lambda one: (one.used, one.faulty, one.held, one.free, -one.stranded, one.cordoned, one.is_tainted),
    )
    return telling._replace(
        model=max(partitions, key=lambda one: one.size).product,
        profile="",
        holders=tuple([holder for one in partitions for holder in one.holders]),
        faults=tuple([fault for one in partitions if one.used for fault in one.faults]),
    )


def closed_state(node: Node, faulty: Container[str] = ()) -> str:
    """Return why the node takes no new pods; empty if it does. `faulty` are the names of faulty nodes."""
    if node.name in faulty:
        return FAULTY
    if not node.is_being_set_up and (is_down(node) or any(one.key in DOWN_TAINTS for one in node.spec.taints)):
        return NOT_READY
    return CORDONED if node.spec.unschedulable else ""


def on_closed_node(entry: DeviceEntry, closed: str) -> DeviceEntry:
    """Return the entry on a node with this `closed_state`. A cordon takes the free devices, and a failure all."""
    if closed == CORDONED:
        state = closed if entry.state == FREE else entry.state
        return entry._replace(closed=closed, state=state, free=0, cordoned=entry.free)
    return entry._replace(closed=closed, state=entry.state if entry.used else closed, free=0, held=0, faulty=entry.used)


def added_counts(counts: Iterable[DeviceCounts]) -> DeviceCounts:
    """Return the sum of sums."""
    return DeviceCounts(*map(sum, zip(*counts, strict=True)))


def results_of(claim: ResourceClaim) -> Sequence[DeviceRequestAllocationResult]:
    """Return the devices that the claim's status names."""
    return () if claim.status.allocation is None else claim.status.allocation.devices.results


def pool_devices(
    cluster: Cluster, pool: Pool, claims: Iterable[ResourceClaim], book: ChargeBook | None
) -> Iterator[DeviceEntry]:
    """Yield the devices of a pool, given the claims that have some and who is charged.

    They are the hardware in its newest generation, and the GPUs that have left it under running pods.
    """
    allocated = ((claim, one) for claim in claims for one in results_of(claim))
    results = grouped((one.device, (claim, one)) for claim, one in allocated if (one.driver, one.pool) == pool.key)
    taken, spent = cluster.ledger.taken_in(pool.key), Counter[CounterKey]()
    for device in filter(None, map(pool.current.device, taken if pool.totals else ())):
        spent.update(dict(charge_of(device)))
    may_be_tainted = cluster.faults.may_be_tainted(pool.key)
    siblings = Counter(_parent(one) for indexed in pool.current.slices.values() for one in indexed.devices)
    for _, indexed in sorted(pool.current.slices.items()):
        for number, device in enumerate(indexed.devices):
            if is_admin_device(device):
                continue
            id_, own = DeviceID(*pool.key, device.name), results.get(device.name, ())
            uses = [SHARED if result.share_id else USED for _, result in own if not result.admin_access]
            is_tainted = bool(indexed.taints.get(number))
            state = uses[-1] if uses else _idle_state(pool, device, spent, taken, is_tainted=is_tainted)
            holders = tuple([_holder(claim, result, device, book) for claim, result in own])
            taints = cluster.faults.taints(id_) if may_be_tainted else []
            blocking = [one.cause for one in taints if is_blocking(one)]
            of_pods = _faults_of_pods(cluster, id_) if own and cluster.faults.pods else []
            faults = (*blocking, *_unhealthy(of_pods))
            # A taint that its pods tolerate sets the device apart for them.
            is_tolerated = bool(of_pods) and all(one.is_tolerated for one in of_pods)
            (model, profile), (card, size) = (
                device_model(device.attributes),
                _part_of_card(device, pool.totals, siblings),
            )
            yield DeviceEntry(
                *id_,
                node=indexed.content.spec.node_name or device.node_name,
                model=model,
                state=state,
                total=1,
                used=int(bool(uses)),
                free=int(state == FREE),
                held=int(state == HELD),
                holders=holders,
                faults=faults,
                published=device,
                card=card,
                size=size,
                is_tainted=is_tainted,
                notes=tuple([one.cause for one in taints if not is_blocking(one)]),
                profile=profile,
                faulty=int(bool(uses and faults) and not is_tolerated),
            )
    for name in sorted(results.keys() - pool.current.homes.keys()) if cluster.faults.pods else ():
        yield from _unpublished(cluster, DeviceID(*pool.key, name), results[name], book)


def _unpublished(
    cluster: Cluster,
    id_: DeviceID,
    uses: Sequence[tuple[ResourceClaim, DeviceRequestAllocationResult]],
    book: ChargeBook | None,
) -> Iterator[DeviceEntry]:
    """Yield an entry if pods run on the device. Only its name is known."""
    if not (nodes := cluster.faults.nodes_missing(id_)):
        return
    device, blocking = Device(name=id_.device), filter(is_blocking, cluster.faults.taints(id_))
    yield DeviceEntry(
        *id_,
        node="" if cluster.pools.is_shared(id_.pool_key) else min(nodes),
        model="",
        state=SHARED if any(result.share_id for _, result in uses) else USED,
        total=1,
        used=1,
        free=0,
        holders=tuple([_holder(claim, result, device, book) for claim, result in uses]),
        faults=(*(one.cause for one in blocking), *_unhealthy(_faults_of_pods(cluster, id_))),
        published=device,
        faulty=1,
    )


def plugin_gpus(cluster: Cluster, node: NodeState, book: ChargeBook | None = None) -> Iterator[DeviceEntry]:
    """Yield an entry for each extended resource of the node that counts as `gpu`.

    Of a plugin that has stopped beside a DRA driver, the entry has only the GPUs that its pods still hold.
    """
    for resource in (*filter(cluster.charges.gpu.lists, node.allocatable), *_stopped(cluster, node)):
        users = {uid: one.amounts[resource] for uid, one in node.charges.items() if resource in one.from_plugin}
        pods = sorted((pod.key, count) for uid, count in users.items() if (pod := cluster.placements.pod_with(uid)))
        total = node.allocatable.get(resource) or sum(users.values())
        # A plugin stops counting a GPU that has failed under its pod.
        used = min(sum(users.values()), total)
        free = min(max(node.free.get(resource, 0), 0), total - used)
        faults = {key: [one for one in cluster.faults.pods.get(key, ()) if one.device is None] for key, _ in pods}
        charged = {key: entry.own.payer.shown for key, _ in pods if book and (entry := book.pods.get(key))}
        holders = [
            DeviceHolder(key.namespace, "", (key.name,), charged.get(key, ""), count, min(len(faults[key]), count))
            for key, count in pods
        ]
        yield DeviceEntry(
            resource,
            node.node.name,
            "",
            node=node.node.name,
            model=node.node.metadata.labels.get(model_label(node.node.metadata.labels, resource), ""),
            state=USED if used == total else PARTLY_USED if used else FREE if free else HELD,
            total=total,
            used=used,
            free=free,
            held=total - used - free,
            holders=tuple(holders),
            faults=tuple(sorted({f"{one.name}: {one.cause}" for some in faults.values() for one in some})),
            faulty=min(sum(one.faulty for one in holders), used),
        )


def _stopped(cluster: Cluster, node: NodeState) -> TwinPools:
    return (
        cluster.two_ways.stopped_on(node, filter(cluster.charges.gpu.lists, node.migrating)) if node.migrating else {}
    )


def counted_once(cluster: Cluster, node: NodeState, entries: Sequence[DeviceEntry]) -> list[DeviceEntry]:
    """Return the entries with each GPU once: DRA's, unless pods have some from a device plugin, running or stopped."""
    found = _of_one_way(cluster, node, entries) if node.twice else list(entries)
    return _behind_stopped(stopped, found) if (stopped := _stopped(cluster, node)) else found


def _behind_stopped(stopped: TwinPools, entries: Sequence[DeviceEntry]) -> list[DeviceEntry]:
    """Nobody knows which cards the plugin's pods have. DRA's idle ones become its entry, and none of them is free."""
    pools = frozenset[PoolKey]().union(*stopped.values())
    is_idle = [not one.used and (one.driver, one.pool) in pools for one in entries]
    cards = [one for one in whole_cards(entries) if not one.used and (one.driver, one.pool) in pools]
    kept = [one for one, is_replaced in zip(entries, is_idle, strict=True) if not is_replaced]
    plugins = [one for one in kept if one.driver in stopped and not one.published]
    if not cards or not plugins:
        return kept
    first, held = plugins[0], max(len(cards) - sum(one.used for one in plugins), 0)
    whole = _without_free(first, first.used + held)._replace(
        model=first.model or cards[0].model, state=PARTLY_USED if held else USED
    )
    return [whole if one is first else one for one in kept]


def _of_one_way(cluster: Cluster, node: NodeState, entries: Sequence[DeviceEntry]) -> list[DeviceEntry]:
    plugins = [one for one in entries if one.driver in node.twice and not one.published]
    if not any(node.from_plugin(one.driver) for one in plugins):
        return [one for one in entries if one not in plugins]
    pools = frozenset[PoolKey]().union(*(node.twice[one.driver] for one in plugins))
    kept = [one for one in entries if one.used or (one.driver, one.pool) not in pools]
    if not cluster.two_ways.taken(pools):
        return kept
    # Both ways are in use, or one is promised the node: nothing is free.
    of_dra = sum((one.driver, one.pool) in pools for one in kept)
    return [_without_free(one, max(one.total - of_dra, one.used)) if one in plugins else one for one in kept]


def _without_free(entry: DeviceEntry, total: int) -> DeviceEntry:
    return entry._replace(total=total, free=0, held=total - entry.used)


def counted_twice(cluster: Cluster) -> int:
    """Return how many of the GPUs of device plugins are among the published devices too."""
    count = 0
    for node in (one for one in cluster.nodes.values() if one.twice or one.migrating):
        twins = {**node.twice, **_stopped(cluster, node)}
        pools = filter(None, map(cluster.pools.find, frozenset[PoolKey]().union(*twins.values())))
        offered = sum(one.total for one in plugin_gpus(cluster, node) if one.driver in twins)
        count += min(offered, sum(len(pool.hardware) for pool in pools))
    return count


def plugin_totals(cluster: Cluster) -> tuple[int, int]:
    """Return how many GPUs device plugins offer, and how many of them are used."""
    counts = counts_of(one for node in cluster.nodes.values() for one in plugin_gpus(cluster, node))
    return counts.total, counts.used


def claim_queue(key: ObjectKey, book: ChargeBook | None) -> str:
    """Return the queue that is charged for a claim as it is shown, if any is."""
    entry = book.claims.get(key) if book else None
    return entry.own.payer.shown if entry else ""


def _holder(
    claim: ResourceClaim,
    result: DeviceRequestAllocationResult,
    device: Device,
    book: ChargeBook | None,
) -> DeviceHolder:
    amount = 0.0 if result.admin_access else 1.0
    if amount and result.consumed_capacity:
        whole = {full_name(name, result.driver): one.value.nano for name, one in device.capacity.items()}
        taken = {full_name(name, result.driver): one.nano for name, one in result.consumed_capacity.items()}
        amount = max((taken[name] / own for name, own in whole.items() if min(taken.get(name, 0), own) > 0), default=1)
    key, pods = claim.key, tuple([user.name for user in claim.status.reserved_for if user.resource == "pods"])
    return DeviceHolder(*key, pods, claim_queue(claim.key, book), amount)


def _faults_of_pods(cluster: Cluster, device: DeviceID) -> list[DeviceFault]:
    holders = cluster.ledger.holders(device) | cluster.ledger.sharers(device)
    return [one for holder in holders for one in cluster.faults.of_holder(holder) if one.device == device]


def _unhealthy(faults: Iterable[DeviceFault]) -> list[str]:
    return sorted({one.cause for one in faults if one.taint is None})


def _idle_state(
    pool: Pool, device: Device, spent: Counter[CounterKey], taken: frozenset[str], *, is_tainted: bool
) -> str:
    if pool.problem is not None:
        return POOL_NOT_USABLE
    if is_tainted or device.name in taken:
        return TAINTED if is_tainted else HELD
    overlaps = any(spent[key] + amount > pool.totals.get(key, 0) for key, amount in charge_of(device))
    return OVERLAPPED if overlaps else FREE


def _parent(device: Device) -> str:
    return attribute_text(found) if (found := device.attributes.get(PARENT_ATTRIBUTE)) else ""


def _part_of_card(device: Device, totals: Mapping[CounterKey, int], siblings: Counter[str]) -> tuple[str, float]:
    if not device.consumes_counters:
        return (parent, 1 / siblings[parent]) if (parent := _parent(device)) else ("", 1.0)
    # Memory slices are counters of 1, of which any partition draws all.
    parts = [amount / totals[key] for key, amount in charge_of(device) if totals.get(key)]
    return device.consumes_counters[0].counter_set, max((part for part in parts if part < 1), default=1.0)
