"""The mix of some pods, running or waiting: the cpu and memory that they ask for with a device, and which devices.

It depends only on the pods, their claims and the nodes, not on the order in which any of them came.

Node selectors and node affinity put no pressure on a model of devices, and neither do device selectors with a high
estimated cost.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from dra_scheduling.allocation.claims.requests import Alternative, parse_claim
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.basics.resources import CPU, Resources
from dra_scheduling.cluster.cluster import Cluster
from dra_scheduling.devices.pool_shares import ONE, PoolShares
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.scoring.device_waste import PodMix, SoughtDevices, UsualNeed, criteria_of
from dra_scheduling.model.claims import DeviceClaim, DeviceRequest, ExactDeviceRequest, ResourceClaimSpec
from dra_scheduling.model.pods import Pod, claim_keys
from dra_scheduling.queues.amounts import MEMORY

MOST_SELECTIONS = 24
"""Only the commonest selectors are put to the devices of all nodes."""
MOST_COST = 2_000
"""Nor are those whose estimated cost is higher: no deadline guards this, as it would make the result depend on time."""
MOST_EXPRESSIONS = 32
"""Only claims with the commonest expressions are read. Compiling one takes a millisecond, and all pods may differ."""
LEAST_PRESSURE, MOST_PRESSURE = ONE // 20, 2 * ONE
SPREAD_PART = 4
"""The mean is lowered by a quarter of the mean deviation: what is too little for most pods still serves the frugal."""
PLENTY = 4
"""Devices of which the empty nodes could serve under a quarter, such as virtual functions, are never stranded."""
SCATTERED_PART = 16
"""Unused nodes are spared once over a sixteenth of the free devices is on others. Sooner, that would strand more."""
LARGE_PART = 10
"""Nor are they spared for pods with several devices that make up less than a tenth of the demand."""

Expressions = tuple[str, ...]
_encoder = msgspec.json.Encoder(enc_hook=str)


class _Asker(NamedTuple):
    """Equal pods: their requests, and the preferred alternatives of their claims with the pods that share each."""

    pods: int
    requests: Resources
    alternatives: list[tuple[Alternative, int]]


class _Supply:
    """What the nodes have, by driver or by the name of a device plugin's resource."""

    def __init__(self, cluster: Cluster) -> None:
        self.pools: list[PoolShares] = []
        self.nodes: defaultdict[str, Counter[tuple[int, int, int]]] = defaultdict(Counter)
        """How many nodes have so much of the devices, cpu and memory when they are empty."""
        self.unused, self.scattered = Counter[str](), Counter[str]()
        """The whole devices that are free now on nodes where all are, and on the others."""
        for _, state in sorted(cluster.nodes.items()):
            room, sources = state.allocatable, dict[str, list[PoolShares]]()
            if state.offers_devices:
                sources = {name: [] for name in state.offered if "/" in name}
            for shares in cluster.waste.shares_on(state):
                self.pools.append(shares)
                sources.setdefault(shares.pool.key.driver, []).append(shares)
            for source, pools in sources.items():
                free, total = cluster.waste.amounts(state, source, pools)
                self.nodes[source][total, room.get(CPU, 0), room.get(MEMORY, 0)] += 1
                (self.unused if free == total else self.scattered)[source] += max(free, 0) // ONE

    def total(self, source: str) -> int:
        return sum(devices * count for (devices, _, _), count in self.nodes[source].items())

    def matching(self, expressions: Expressions) -> dict[PoolShares, int]:
        """Return how much the selectors match of each pool, for the driver of which they match most."""
        criteria, drivers = criteria_of(expressions), defaultdict[str, dict[PoolShares, int]](dict)
        for shares in self.pools:
            if amount := shares.matching(criteria):
                drivers[shares.pool.key.driver][shares] = amount
        return max(drivers.values(), key=lambda pools: sum(pools.values()), default={})


def mix_of(cluster: Cluster, pods: Sequence[Pod]) -> tuple[PodMix, int]:
    """Return the mix, and how many of the pods ask for devices that some node has."""
    askers, supply, counts = list(_askers(cluster, pods)), _Supply(cluster), Counter[Expressions]()
    for asker in askers:
        for expressions, _ in _selected(asker):
            counts[expressions] += asker.pods
    commonest = sorted(counts, key=lambda one: (-counts[one], one))[:MOST_SELECTIONS]
    matching = {one: pools for one in sorted(commonest) if (pools := supply.matching(one))}
    samples, demand, known = defaultdict[str, list[tuple[int, int, int]]](list), Counter[Expressions](), 0
    for asker in askers:
        cpu, memory, taken = asker.requests.get(CPU), asker.requests.get(MEMORY), Counter[str]()
        for name in extended_names(asker.requests) & supply.nodes.keys():
            taken[name] = asker.requests.get(name) * ONE
        for expressions, (asked, users) in _selected(asker):
            if shares := next(iter(matching.get(expressions, ())), None):
                amount = shares.taken(asked.criteria, asked.wanted, shares.own) // users
                taken[shares.pool.key.driver] += amount
                demand[expressions] += amount * asker.pods
        for source, amount in (+taken).items():
            # A pod that no node is large enough for says nothing about those that can run.
            if any(amount <= most[0] and cpu <= most[1] and memory <= most[2] for most in supply.nodes[source]):
                samples[source] += [(amount, cpu, memory)] * asker.pods
        known += asker.pods if +taken else 0
    uses = (
        _use(source, found, supply, tuple(_sought(source, supply, matching, demand)))
        for source, found in sorted(samples.items())
    )
    return tuple(use for use in uses if use.cpu or use.memory or use.sought), known


def _askers(cluster: Cluster, pods: Sequence[Pod]) -> Iterator[_Asker]:
    parsed: dict[bytes, list[Alternative]] = {}

    def preferred(spec: ResourceClaimSpec) -> list[Alternative]:
        text = _encoder.encode(spec)
        if text not in parsed:
            claim = parse_claim("", spec, cluster.classes.classes, cluster.features)
            requests = () if isinstance(claim, Refusal) else claim.requests
            parsed[text] = [one for request in requests for one in request.alternatives[:1] if _counts(one)]
        return parsed[text]

    keys = [tuple(claim_keys(pod).values()) for pod in pods]
    users = Counter(key for own in keys for key in own)
    claims = {key: claim for key in users if (claim := cluster.claims.get(key)) is not None}
    written = {key: _expressions(claim.spec) for key, claim in claims.items()}
    counts = Counter(text for texts in written.values() for text in texts)
    common = set(sorted(counts, key=lambda text: (-counts[text], len(text), text))[:MOST_EXPRESSIONS])
    equal = defaultdict[bytes, list[tuple[Pod, list[tuple[ResourceClaimSpec, int]]]]](list)
    for pod, own in zip(pods, keys, strict=True):
        read = [(key, claims[key]) for key in own if key in claims and written[key] <= common]
        specs, spec = [(one.spec, max(users[key], len(one.status.reserved_for))) for key, one in read], pod.spec
        text = _encoder.encode((specs, spec.containers, spec.init_containers, spec.resources, spec.overhead))
        equal[text].append((pod, specs))
    for same in equal.values():
        pod, specs = same[0]
        asker = _Asker(len(same), pod_requests(pod), [(one, n) for each, n in specs for one in preferred(each)])
        for name in extended_names(asker.requests):
            if (serving := cluster.classes.serving(name)) is not None:
                asked = ExactDeviceRequest(device_class_name=serving.metadata.name, count=asker.requests.get(name))
                special = ResourceClaimSpec(DeviceClaim((DeviceRequest("r", asked),)))
                asker.alternatives.extend((one, 1) for one in preferred(special))
        yield asker


def _expressions(spec: ResourceClaimSpec) -> set[str]:
    wanted = (one for each in spec.devices.requests for one in (each.exactly, *each.first_available) if one is not None)
    return {selector.cel.expression for one in wanted for selector in one.selectors if selector.cel is not None}


def _counts(asked: Alternative) -> bool:
    return not asked.is_admin and sum(program.cost for program in asked.criteria.selection.programs) <= MOST_COST


def _selected(asker: _Asker) -> Iterator[tuple[Expressions, tuple[Alternative, int]]]:
    for one in asker.alternatives:
        yield tuple([program.source for program in one[0].criteria.selection.programs]), one


def _sought(
    driver: str, supply: _Supply, matching: dict[Expressions, dict[PoolShares, int]], demand: Counter[Expressions]
) -> Iterator[SoughtDevices]:
    """Yield the selectors for devices of the driver that some of its pools cannot satisfy."""
    own = {one: pools for one, pools in matching.items() if next(iter(pools)).pool.key.driver == driver}
    asked = sum(demand[one] for one in own)
    everywhere = sum(1 for shares in supply.pools if shares.total and shares.pool.key.driver == driver)
    for expressions, pools in own.items():
        if demand[expressions] and len(pools) < everywhere:
            pressure = ONE * demand[expressions] * supply.total(driver) // (asked * sum(pools.values()))
            if pressure >= LEAST_PRESSURE:
                yield SoughtDevices(expressions=expressions, pressure=min(pressure, MOST_PRESSURE))


def _use(
    source: str, samples: Sequence[tuple[int, int, int]], supply: _Supply, sought: tuple[SoughtDevices, ...]
) -> UsualNeed:
    devices, cpus, memories = zip(*samples, strict=True)
    use = UsualNeed(source=source, cpu=_per_device(cpus, devices), memory=_per_device(memories, devices), sought=sought)
    served = sum((room[0] - use.stranded(*room)) * count for room, count in supply.nodes[source].items())
    if served * PLENTY < supply.total(source):
        return UsualNeed(source=source, sought=sought)
    sizes, asked, scattered = Counter(size for size in devices if size > ONE), sum(devices), supply.scattered[source]
    if scattered * SCATTERED_PART <= scattered + supply.unused[source] or sum(sizes.elements()) * LARGE_PART < asked:
        return use
    return replace(use, large=tuple((size, ONE * size * count // asked) for size, count in sorted(sizes.items())))


def _per_device(amounts: Sequence[int], devices: Sequence[int]) -> int:
    """Return a little less than the mean amount for one device; exactly the mean where all pods agree."""
    total, count = sum(amounts), sum(devices)
    deviation = sum(abs(amount * count - total * share) for amount, share in zip(amounts, devices, strict=True))
    return (total - deviation // (count * SPREAD_PART)) * ONE // count
