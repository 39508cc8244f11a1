"""The devices of a snapshot by node. After a change, only the pools and nodes that it concerns are read again."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from dra_reports.listings import device_census
from dra_reports.listings.device_census import FREE, HELD, DeviceCounts, DeviceEntry, results_of
from dra_reports.snapshots.snapshot import Snapshot
from dra_scheduling.basics.mappings import discard_member, exchange, grouped_by, move_member
from dra_scheduling.basics.resources import CPU
from dra_scheduling.charges.charge_book import ChargeBook
from dra_scheduling.cluster.pod_mix import mix_of
from dra_scheduling.cycle.attempts.mix_learning import PodSample, are_alike
from dra_scheduling.devices.pool_shares import ONE
from dra_scheduling.fit.scoring.device_waste import UsualNeed
from dra_scheduling.model.claims import ResourceClaim
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.crds.holds import Hold
from dra_scheduling.model.ids import ObjectKey, PoolKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import DeviceClass, ResourceSlice
from dra_scheduling.queues.amounts import MEMORY
from dra_scheduling.state.node_state import NodeState

NETWORK = ""
"""Stands for the node of devices that have none."""
WHOLE = 100
SMALL_CLUSTER, NOTICEABLE_PART = 2_000, 10
"""With more pods and nodes than this, the usual need is learned again only after a tenth as many changes."""


class DeviceModel(NamedTuple):
    """What devices are summed by."""

    model: str
    driver: str

    def __str__(self) -> str:
        return self.model or self.driver


class PartitionProfile(NamedTuple):
    """One way to divide the cards of a model. Without a `profile`, its `size` in percent tells it from others."""

    card: DeviceModel
    size: int
    profile: str
    model: str

    def __str__(self) -> str:
        return self.profile or ("whole card" if self.size == WHOLE else f"{self.size}% of a card")


class DeviceUser(NamedTuple):
    """Who has devices of a model."""

    model: DeviceModel
    namespace: str
    queue: str


class DevicesOfNode(NamedTuple):
    """The devices of one node in the order of their slices, with their sums.

    A share counts as its device, and a partition as its card, except in `partitions`.
    """

    node: str
    entries: tuple[DeviceEntry, ...]
    counts: DeviceCounts
    models: Mapping[DeviceModel, DeviceCounts]
    users: Mapping[DeviceUser, int]
    words: str
    """The names of its models, holders and their queues, and its taints, to search in."""
    partitions: Mapping[PartitionProfile, DeviceCounts] = {}

    def has_model(self, model: str) -> bool:
        """Whether it has cards or partitions of this model."""
        return model in map(str, self.models) or any(one.model == model for one in self.partitions)


class DeviceReport(NamedTuple):
    """All devices at one time. `needs` is what pods usually ask for with one device, by driver or resource."""

    nodes: Mapping[str, DevicesOfNode]
    models: Mapping[DeviceModel, DeviceCounts]
    needs: Mapping[str, UsualNeed]
    partitions: Mapping[PartitionProfile, DeviceCounts] = {}

    @property
    def model_names(self) -> list[str]:
        """The models of cards and of partitions, sorted."""
        return sorted({*map(str, self.models), *(one.model for one in self.partitions)})


class _PoolRecord(NamedTuple):
    version: object
    stamp: object
    nodes: Mapping[str, Sequence[DeviceEntry]]


def device_report(snapshot: Snapshot) -> DeviceReport:
    """Return the devices as they are now."""
    return snapshot.kept(DeviceTracker).report()


def claims_in(snapshot: Snapshot, pool: PoolKey) -> list[ResourceClaim]:
    """Return the claims that have devices of a pool, published or not."""
    return snapshot.kept(DeviceTracker).claims_in(pool)


def entries_in(snapshot: Snapshot, pool: PoolKey) -> list[DeviceEntry]:
    """Return the devices of a pool."""
    nodes, found = device_report(snapshot).nodes, snapshot.cluster.pools.find(pool)
    names = [*sorted(found.nodes), NETWORK] if found else []
    return [one for name in names if name in nodes for one in nodes[name].entries if one.device and one[:2] == pool]


def is_reserved_by(hold: Hold, entry: DeviceEntry) -> bool:
    """Whether a hold on the entry's node keeps other pods from it without naming it."""
    room = hold.reservation
    if room is None:
        return hold.is_whole_node
    pool = f"{entry.driver}/{entry.pool}"
    is_named = f"{pool}/{entry.device}" in room.devices if room.devices else pool in room.pools
    return room.is_emptied or entry.driver in room.amounts or is_named


class DeviceTracker:
    """The cache of a report. Pools and the ledger have stamps that change with them; other changes are noted."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot, self._cluster = snapshot, snapshot.cluster
        self._claims: dict[PoolKey, set[ObjectKey]] = {}
        self._pools: dict[PoolKey, _PoolRecord] = {}
        self._pools_on = defaultdict[str, set[PoolKey]](set)
        self._stale_pools, self._stale_nodes = set[PoolKey](), set(self._cluster.nodes)
        self._nodes: dict[str, DevicesOfNode] = {}
        self._models: dict[DeviceModel, DeviceCounts] = {}
        self._partitions: dict[PartitionProfile, DeviceCounts] = {}
        self._needs: dict[str, UsualNeed] = {}
        self._sample = PodSample(self._cluster)
        self._arrivals: int | None = None
        """The changes since the needs were learned."""
        self._has_queues = False
        self._report: DeviceReport | None = None
        for claim in self._cluster.claims.values():
            self._note_claim(None, claim)
        self._in_maintenance: set[str] = set()
        snapshot.watchers.append(self._note)
        self._cluster.jobs.watchers.append(self._note_pods)
        self._cluster.holds.watchers.append(self._note_hold)
        self._cluster.placements.node_watchers.append(self._stale_nodes.add)

    def claims_in(self, pool: PoolKey) -> list[ResourceClaim]:
        """Return the claims that have devices of the pool, by name."""
        return list(filter(None, map(self._cluster.claims.get, sorted(self._claims.get(pool, ())))))

    def report(self) -> DeviceReport:
        """Return the devices as they are now."""
        # A maintenance begins and ends without any change of an object.
        closed = set(filter(self._cluster.is_closed, self._cluster.maintenance.by_node))
        if closed != self._in_maintenance:
            self._stale_nodes.update(closed ^ self._in_maintenance)
            self._in_maintenance, self._report = closed, None
        if self._report is None:
            book = self._cluster.charges.book()
            if self._has_queues != (book is not None):
                self._has_queues = book is not None
                self._stale_pools.update(self._pools)
                self._stale_nodes.update(self._nodes)
            self._learn_needs()
            self._read_pools(book)
            for name in self._stale_nodes:
                self._set_node(name, self._read_node(name, book))
            self._stale_nodes.clear()
            models, partitions = dict(sorted(self._models.items())), dict(sorted(self._partitions.items()))
            self._report = DeviceReport(dict(self._nodes), models, self._needs, partitions)
        return self._report

    def _note(self, kind: type, key: ObjectKey, before: object, now: object) -> None:
        self._report = None
        if kind is ResourceClaim:
            self._note_claim(before, now)
        elif kind is Pod:
            self._sample.set(key, now if isinstance(now, Pod) else None)
            self._note_pods([one for one in (before, now) if isinstance(one, Pod)])
        elif kind is Node:
            self._stale_nodes.add(key.name)
        self._stale_nodes.update(one.spec.selected_node for one in (before, now) if isinstance(one, BindRequest))
        if self._arrivals is not None and kind in {Pod, ResourceClaim, Node, ResourceSlice, DeviceClass}:
            self._arrivals += before is None or now is None or self._is_small

    def _note_claim(self, before: object, now: object) -> None:
        for claim, is_there in ((before, False), (now, True)):
            if isinstance(claim, ResourceClaim):
                for pool in {PoolKey(one.driver, one.pool) for one in results_of(claim)}:
                    move_member(self._claims, claim.key, *((None, pool) if is_there else (pool, None)))
                    self._stale_pools.add(pool)

    def _note_pods(self, pods: Sequence[Pod]) -> None:
        for pod in pods:
            self._stale_nodes.update(filter(None, (pod.spec.node_name, pod.status.nominated_node_name)))
            for claim in self._cluster.claims.of_pod(pod):
                self._stale_pools.update(PoolKey(one.driver, one.pool) for one in results_of(claim))

    def _note_hold(self, before: Hold | None, now: Hold | None) -> None:
        self._stale_nodes.update(one.node for one in (before, now) if one is not None)

    @property
    def _is_small(self) -> bool:
        return len(self._cluster.placements.pods) + len(self._cluster.nodes) <= SMALL_CLUSTER

    def _learn_needs(self) -> None:
        cluster = self._cluster
        due = 1 if self._is_small else (len(cluster.placements.pods) + len(cluster.nodes)) // NOTICEABLE_PART
        # Without the pods of others, nobody knows what room a node has left.
        if self._snapshot.is_partial or (self._arrivals is not None and self._arrivals < due):
            return
        mix, _ = mix_of(cluster, self._sample.drawn()) if self._sample else ((), 0)
        needs = {one.source: UsualNeed(source=one.source, cpu=one.cpu, memory=one.memory) for one in mix}
        self._arrivals = 0
        if needs != self._needs and (self._is_small or not are_alike((*needs.values(),), (*self._needs.values(),))):
            self._needs = needs
            self._stale_nodes.update(name for name, one in self._nodes.items() if self._may_be_stranded(one))

    def _may_be_stranded(self, devices: DevicesOfNode) -> bool:
        node = self._cluster.nodes.get(devices.node)
        counts = device_census.counts_of(devices.entries) if devices.partitions else devices.counts
        if node is None or not counts.free:
            return False
        return bool(counts.stranded) or any(_stranded(one, node, counts.free * ONE) for one in self._needs.values())

    def _read_pools(self, book: ChargeBook | None) -> None:
        cluster = self._cluster
        pools = cluster.pools.by_key
        for key in self._pools.keys() - pools.keys():
            self._set_pool(key, None)
        for key, pool in pools.items():
            known, taken = self._pools.get(key), cluster.ledger.taken(key)
            stamp = None if taken is None else taken.stamp
            if not known or known.version is not pool.version or known.stamp is not stamp or key in self._stale_pools:
                entries = device_census.pool_devices(cluster, pool, self.claims_in(key), book)
                self._set_pool(key, _PoolRecord(pool.version, stamp, grouped_by(entries, lambda one: one.node)))
        self._stale_pools.clear()

    def _set_pool(self, key: PoolKey, record: _PoolRecord | None) -> None:
        before = exchange(self._pools, key, record)
        for node in before.nodes if before else ():
            discard_member(self._pools_on, node, key)
        for node in record.nodes if record else ():
            self._pools_on[node].add(key)
        self._stale_nodes.update(*(one.nodes for one in (before, record) if one))

    def _set_node(self, name: str, devices: DevicesOfNode | None) -> None:
        for one, sign in ((exchange(self._nodes, name, devices), -1), (devices, 1)):
            if one is not None:
                _add(self._models, one.models, sign)
                _add(self._partitions, one.partitions, sign)

    def _read_node(self, name: str, book: ChargeBook | None) -> DevicesOfNode | None:
        cluster, state = self._cluster, self._cluster.nodes.get(name)
        entries = [one for key in sorted(self._pools_on.get(name, ())) for one in self._pools[key].nodes[name]]
        if state is not None:
            entries += device_census.plugin_gpus(cluster, state, book)
            entries = device_census.counted_once(cluster, state, entries)
            for hold in cluster.holds.on(name):
                entries = [_reserved(one) if one.free and is_reserved_by(hold, one) else one for one in entries]
            closed = device_census.closed_state(state.node, cluster.faults.nodes)
            if closed := closed or (device_census.CORDONED if name in self._in_maintenance else ""):
                entries = [device_census.on_closed_node(one, closed) for one in entries]
            elif state.node.is_being_set_up:
                entries = [_reserved(one) if one.free else one for one in entries]
            for source in {one.driver for one in entries if one.free} & self._needs.keys():
                entries = list(self._with_stranded(entries, state, self._needs[source]))
        return node_devices(name, entries) if entries else None

    def _with_stranded(self, entries: list[DeviceEntry], node: NodeState, need: UsualNeed) -> Iterator[DeviceEntry]:
        """Yield the entries. The measure gives an amount; it is rounded, and the last free devices stand for it."""
        own = [one for one in entries if one.free and one.driver == need.source]
        served = free = sum(one.free for one in own)
        amount, waste = free * ONE, self._cluster.waste
        if any(one.card for one in own):
            # Partitions overlap, so they add up to more than their cards.
            pools = (one for one in waste.shares_on(node) if one.pool.key.driver == need.source)
            amount = min(waste.amounts(node, need.source, pools)[0], amount)
        if amount > 0:
            served -= (2 * free * _stranded(need, node, amount) + amount) // (2 * amount)
        for one in entries:
            count = one.free if one.driver == need.source else 0
            yield one._replace(stranded=count - served) if count > served else one
            served = max(served - count, 0)


def _add[K](totals: dict[K, DeviceCounts], more: Mapping[K, DeviceCounts], sign: int) -> None:
    for key, counts in more.items():
        pairs = zip(totals.get(key, DeviceCounts()), counts, strict=True)
        sums = DeviceCounts(*(known + sign * count for known, count in pairs))
        exchange(totals, key, sums if sums.total else None)


def _stranded(need: UsualNeed, node: NodeState, amount: int) -> int:
    return need.stranded(amount, node.free.get(CPU, 0), node.free.get(MEMORY, 0))


def node_devices(name: str, entries: Iterable[DeviceEntry]) -> DevicesOfNode:
    """Return these devices with their sums."""
    own, users = tuple(entries), defaultdict[DeviceUser, int](int)
    by_model = grouped_by(device_census.whole_cards(own), lambda one: (one.model, one.driver))
    for model, members in zip(map(DeviceModel._make, by_model), by_model.values(), strict=True):
        for one in members:
            counts = [(each.namespace, each.queue, each.amount) for each in one.holders if each.amount]
            for namespace, queue, count in {(*each[:2], 1) for each in counts} if one.device else counts:
                users[DeviceUser(model, namespace, queue)] += int(count)
    models = {DeviceModel(*model): device_census.counts_of(members) for model, members in by_model.items()}
    holders = (f"{each.namespace}/{name}" for one in own for each in one.holders for name in (each.claim, *each.pods))
    partitions = _partitions(own)
    names = (*map(str, models), *(one.model for one in partitions), *(one.queue for one in users))
    words = " ".join(dict.fromkeys((*names, *holders, *(text for one in own for text in one.faults + one.notes))))
    return DevicesOfNode(name, own, device_census.added_counts(models.values()), models, users, words, partitions)


def _partitions(entries: Sequence[DeviceEntry]) -> dict[PartitionProfile, DeviceCounts]:
    found = defaultdict[PartitionProfile, list[DeviceEntry]](list)
    for card in grouped_by((one for one in entries if one.card), lambda one: (*one[:2], one.card)).values():
        model = DeviceModel(max(card, key=lambda one: one.size).product, card[0].driver)
        for one in card:
            size = 0 if one.profile else round(WHOLE * one.size)
            found[PartitionProfile(model, size, one.profile, one.model or one.driver)].append(one)
    return {profile: device_census.counts_of(some) for profile, some in found.items()}


def _reserved(entry: DeviceEntry) -> DeviceEntry:
    return entry._replace(state=HELD if entry.state == FREE else entry.state, free=0, held=entry.held + entry.free)
