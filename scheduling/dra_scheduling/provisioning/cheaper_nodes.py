"""Finds the planned nodes whose pods would cost less on several smaller ones.

Whether a pod should join a node cannot be told when it joins: a large type may pay off only once it is full. So nodes
are filled first, and cut here by arithmetic. That is an estimate, which a second plan has to confirm.
"""

from bisect import bisect_left
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from itertools import accumulate, pairwise
from math import inf
from typing import NamedTuple

from dra_scheduling.basics.mappings import plus
from dra_scheduling.basics.requirements import Requirement
from dra_scheduling.fit.plugins.taint_toleration import is_tolerated
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.inventory import Inventory
from dra_scheduling.inventory.machine_table import MachineRoom
from dra_scheduling.model.node_selectors import REFUSING_EFFECTS, Toleration
from dra_scheduling.model.pods import Pod
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import PlannedNode

FEW_PODS = 100
LEAST_SAVING = 0.02
"""A plan for more than a few pods is made again only to save this part of its price."""
ROUNDING = 1e-9
Parts = Mapping[str, tuple[str, int]]
"""By pod UID, a value that is equal for the pods that are to share a new node."""


class Demands(NamedTuple):
    """What decides which NodePools and offerings a pod can use."""

    requirements: tuple[Requirement, ...] | None
    tolerations: tuple[Toleration, ...]


class Joined(NamedTuple):
    """What a pod takes of a new node, and the `types` and the `price` of the node once it had joined."""

    amounts: tuple[tuple[str, int], ...]
    devices: int
    demands: Demands
    types: int
    price: float
    alone: float = inf
    """The price of a node of its own, if its devices were searched on one."""

    @classmethod
    def of(cls, asked: PendingPod, host: PlannedNode, need: ExtendedNeed, alone: float = inf) -> Joined:
        """Return what the last pod of the host took. Of a prioritized list the first alternative counts."""
        claims = need.query.claims if need.query is not None else ()
        devices = sum(request.alternatives[0].wanted or 1 for claim in claims for request in claim.requests)
        demands = Demands(asked.variants[0].requirements, asked.pod.spec.tolerations)
        return cls(tuple(need.node.items()), devices, demands, host.types, host.labels.price, alone)


class OwnNodes:
    """The prices of nodes that pods without claims would get by themselves, from any NodePool."""

    def __init__(self, inventory: Inventory) -> None:
        self._inventory = inventory
        self._offers: dict[Demands, list[tuple[Callable[[int], float], MachineRoom]]] = {}

    def price(self, demands: Demands, amounts: Mapping[str, int]) -> float:
        """Return the price in the heaviest NodePool that has such a node, infinity without one."""
        if demands not in self._offers:
            self._offers[demands] = list(self._offered(demands))
        prices = (cheapest(room.fitting(amounts)) for cheapest, room in self._offers[demands])
        return next((price for price in prices if price < inf), inf)

    def _offered(self, demands: Demands) -> Iterator[tuple[Callable[[int], float], MachineRoom]]:
        wanted, tolerations = demands
        for template in self._inventory.templates():
            taints = (one for one in template.taints if one.effect in REFUSING_EFFECTS)
            is_open = all(is_tolerated(one, tolerations) for one in taints)
            if is_open and wanted is not None and template.requirements.conflict(wanted) is None:
                table, requirements = self._inventory.table(template), template.requirements.narrowed(wanted)
                yield table.price_list(requirements), table.room(requirements)


def cheaper_parts(hosts: Sequence[PlannedNode], joined: Mapping[str, Joined], inventory: Inventory) -> Parts:
    """Return how the pods of these new nodes had better be divided; nothing if they are well as they are."""
    known: dict[Hashable, tuple[float, list[int]]] = {}
    cuts: dict[str, tuple[float, list[int]]] = {}
    own = OwnNodes(inventory)
    for host in hosts:
        pods = tuple(joined[pod.metadata.uid] for pod in host.pods)
        if pods[0].price < pods[-1].price and not any(map(_prefers_company, host.pods)):
            key = host.spec.table, frozenset(host.requirements.by_key.values()), pods
            cuts[host.spec.name] = known[key] = known.get(key) or _best_cuts(_Row(host, pods, own), len(pods))
    saving = sum(saved for saved, _ in cuts.values())
    if not saving or (len(joined) > FEW_PODS and saving < LEAST_SAVING * price_of(hosts)):
        return {}
    return {
        pod.metadata.uid: (host.spec.name, start)
        for host in hosts
        for start, end in pairwise((0, *cuts.get(host.spec.name, (0, []))[1], len(host.pods)))
        for pod in host.pods[start:end]
    }


def price_of(hosts: Iterable[PlannedNode]) -> float:
    """Return what the nodes cost by the hour."""
    return sum(host.labels.price for host in hosts)


def _prefers_company(pod: Pod) -> bool:
    """Whether the second plan could give up a preference for the price. It keeps what is required anyway."""
    return bool(pod.spec.affinity.pod_affinity.preferred_during_scheduling_ignored_during_execution)


class _Row:
    """The pods of a node in the order in which they joined, and what a node for some neighbours would cost."""

    def __init__(self, host: PlannedNode, pods: Sequence[Joined], own: OwnNodes) -> None:
        table = host.spec.table
        self._pods, self._own = pods, own
        self._cheapest, self._room = table.price_list(host.requirements), table.room(host.requirements)
        self._used = list(accumulate((dict(one.amounts) for one in pods), plus, initial=dict[str, int]()))
        self._devices = list(accumulate((one.devices for one in pods), initial=0))
        self._types = [table.everything, *(one.types for one in pods)]
        self._changes = list(accumulate((one.demands != other.demands for one, other in pairwise(pods)), initial=0))
        self._alone: dict[Hashable, float] = {}

    def price(self, start: int, end: int) -> float:
        """Return the price of a node for `pods[start:end]`."""
        if not start:
            return self._pods[end - 1].price
        amounts, devices = plus(self._used[end], self._used[start], -1), self._devices[end] - self._devices[start]
        are_alike = not devices and self._changes[start] == self._changes[end - 1]
        if are_alike and (price := self._own.price(self._pods[start].demands, amounts)) < inf:
            return price
        if end == start + 1 and self._pods[start].alone < inf:
            return self._pods[start].alone
        # Devices are not searched here: a type that served the first n of them is taken to serve any n.
        served = bisect_left(self._devices, devices)
        price = self._cheapest(self._types[served] & self._room.fitting(amounts))
        if end == start + 1 or self._devices[served] == devices:
            return price
        # The first pods took more than these would. The next plan shows their price, and parts them if need be.
        return min(price, self._apart[end] - self._apart[start])

    @cached_property
    def _apart(self) -> list[float]:
        return list(accumulate(map(self.alone, range(len(self._pods))), initial=0.0))

    def alone(self, place: int) -> float:
        """Return the price of a node for one pod."""
        pod = self._pods[place]
        key = pod.amounts, pod.devices, pod.alone, self._changes[place]
        if key not in self._alone:
            self._alone[key] = self.price(place, place + 1)
        return self._alone[key]


def _best_cuts(row: _Row, count: int) -> tuple[float, list[int]]:
    """Return what cutting the row of pods saves, and where to cut.

    Each round takes the leading pods that are cheapest together, measured against nodes of their own. On the way it
    tries every cut before a pod that needs a dearer type, with all the rest on one node.
    """
    price = row.price
    whole = price(0, count)
    best, best_cuts = whole, list[int]()
    spent, cuts, start = 0.0, list[int](), 0
    while start < count and spent < best:
        ends = range(start + 1, count + 1)
        prices = [price(start, end) for end in ends]
        for end, here, after in zip(ends, prices, prices[1:], strict=False):
            if here < after and (total := spent + here + price(end, count)) < best * (1 - ROUNDING):
                best, best_cuts = total, [*cuts, end]
        apart = accumulate(map(row.alone, range(start, count)))
        ratios = (round(here / (own or 1), 9) for here, own in zip(prices, apart, strict=True))
        _, start, here = min(zip(ratios, ends, prices, strict=True), key=lambda one: (one[0], -one[1]))
        spent, cuts = spent + here, [*cuts, start]
    if spent < best * (1 - ROUNDING):
        best, best_cuts = spent, cuts[:-1]
    return (whole - best, best_cuts) if best_cuts else (0.0, [])
