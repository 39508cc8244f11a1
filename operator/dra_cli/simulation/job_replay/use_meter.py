"""Follows GPUs, waiting jobs and nodes over time, and sums them up."""

from array import array
from collections.abc import Callable, Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from dra_cli.simulation.api_server import SimulatedApi
from dra_cli.simulation.job_replay.gpu_supply import GpuSupply, gpus_in, whole_gpus
from dra_cli.simulation.job_replay.options import ReplayOptions
from dra_cli.simulation.job_replay.played_jobs import PlayedJobs
from dra_cli.simulation.job_replay.result import GpuUse, NodeUse, UsePoint
from dra_scheduling.charges.device_measure import ClaimResults, DeviceMeasure
from dra_scheduling.devices.indexed_slice import Reach
from dra_scheduling.disruption.prices import Prices
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.model.slices import ResourceSlice
from dra_scheduling.queues.amounts import DeviceResource
from dra_scheduling.state.node_state import charge_of
from dra_scheduling.wire import KubernetesObject

POINTS = 500
HOUR = 3_600


class UseSample(NamedTuple):
    """The figures that hold from `time` until the next sample."""

    time: float
    allocated: float
    present: float
    waiting: float
    stranded: float
    waiting_jobs: float
    nodes: float = 0.0
    unpriced: float = 0.0
    price: float = 0.0


class UseMeter:
    """The figures of a replay, sampled whenever one changes. Times are from the first arrival."""

    def __init__(self, api: SimulatedApi, jobs: PlayedJobs, supply: GpuSupply, options: ReplayOptions) -> None:
        self._api, self._cluster, self._jobs, self._supply, self._options = api, api.cluster, jobs, supply, options
        self._capacity = supply.capacity()
        self._prices = Prices(api.cluster.inventory)
        self._numbers = array("d")
        self._revision, self._is_changed = -1, True
        self._changed_nodes = set(api.cluster.nodes)
        self._gpus: dict[str, int] = {}
        self._price: dict[str, float | None] = {}
        self._of_nodes: tuple[float, ...] = ()
        self._present = 0
        self._held: dict[str, tuple[str, float]] = {}
        """The node and the GPUs of each running pod, by UID."""
        self._used: dict[str, float] = {}
        self._allocated = 0.0
        self._launched = self._launched_unpriced = self._removed = 0
        self._launch_cost = 0.0
        self._first = len(api.cluster.nodes)
        self._count_nodes()
        self._launched, self._launched_unpriced, self._launch_cost = 0, 0, 0.0
        for pod in api.of(Pod):
            self._observe(pod, exists=True)
        api.watchers.append(self._observe)

    def sample(self) -> None:
        """Take the figures of this moment, after all of its changes."""
        jobs = self._jobs
        if not self._is_changed and self._revision == jobs.revision:
            return
        self._is_changed, self._revision = False, jobs.revision
        if self._changed_nodes:
            self._count_nodes()
        # Pods can hold more GPUs than are offered, such as one that has failed. Their time counts; use stays at most 1.
        present, time = max(self._allocated, self._present), self._api.time - jobs.start
        of_gpus = (self._allocated, present, jobs.waiting_gpus, self._stranded())
        self._numbers.extend((time, *of_gpus, len(jobs.waiting), *self._of_nodes))

    def figures(
        self, last_arrival: float, end: float, hopeless: Sequence[tuple[float, float]]
    ) -> tuple[GpuUse, NodeUse, tuple[UsePoint, ...]]:
        """Return the sums until `end`. `hopeless` has the time and the GPUs of each wait that never ends."""
        gpus, timeline, whole = gpu_use(lambda: self._samples(hopeless), last_arrival, end)
        has_price = whole.unpriced < whole.nodes
        nodes = NodeUse(
            first=self._first,
            most=int(max(one.nodes for one in self._samples(()))),
            launched=self._launched,
            removed=self._removed,
            seconds=whole.nodes + self._launched * self._options.launch_seconds,
            unpriced_seconds=whole.unpriced + self._launched_unpriced * self._options.launch_seconds,
            cost=(whole.price + self._launch_cost) / HOUR if has_price else None,
        )
        return gpus, nodes, timeline

    def _samples(self, hopeless: Sequence[tuple[float, float]]) -> Iterator[UseSample]:
        later, jobs, gpus = sorted(hopeless, reverse=True), 0, 0.0
        width = len(UseSample._fields)
        for at in range(0, len(self._numbers), width):
            one = UseSample(*self._numbers[at : at + width])
            while later and later[-1][0] <= one.time:
                jobs, gpus = jobs + 1, gpus + later.pop()[1]
            if jobs:
                waiting = round(one.waiting - gpus, 3)
                stranded = one.stranded if waiting else 0
                one = one._replace(waiting_jobs=one.waiting_jobs - jobs, waiting=waiting, stranded=stranded)
            yield one

    def _observe(self, value: KubernetesObject, *, exists: bool) -> None:
        if isinstance(value, Pod):
            uid, is_running = value.metadata.uid, exists and bool(value.spec.node_name) and not value.is_finished
            if is_running and uid not in self._held:
                size = self._jobs.size_of(value)
                self._held[uid] = value.spec.node_name, self._gpus_of(value) if size is None else size.gpus
                self._use(*self._held[uid], 1)
            elif not is_running and uid in self._held:
                self._use(*self._held.pop(uid), -1)
        elif isinstance(value, Node | ResourceSlice):
            self._changed_nodes.add(value.name if isinstance(value, Node) else value.spec.node_name)
            self._is_changed = True

    def _use(self, node: str, gpus: float, sign: int) -> None:
        # Fractions are thousandths, and rounding keeps their sums exact.
        self._used[node] = round(self._used.get(node, 0) + sign * gpus, 3)
        self._allocated = round(self._allocated + sign * gpus, 3)
        self._is_changed = True

    def _gpus_of(self, pod: Pod) -> int:
        """Return the GPUs of a pod that the files have brought, which may use another class than the jobs."""
        gpu, own = self._cluster.charges.gpu, self._supply.measure.resources[0]
        names = (*gpu.resource_names, *own.resource_names)
        measure = DeviceMeasure([DeviceResource(gpu.name, (*gpu.device_classes, *own.device_classes), "", "", names)])
        status, pools = pod.status.extended_resource_claim_status, self._cluster.pools
        gpus = whole_gpus(measure.of_requests(charge_of(pod).amounts.items()))
        for claim in self._api.claims_of(pod):
            if claim.status.allocation and not (status and status.resource_claim_name == claim.metadata.name):
                results = ClaimResults(claim.spec.devices.requests, claim.status.allocation.devices.results)
                gpus += whole_gpus(measure.of_results(results, pools.device, pools.counters))
        return gpus

    def _count_nodes(self) -> None:
        self._capacity.touch(Reach(frozenset(self._changed_nodes)))
        for name in sorted(self._changed_nodes):
            state = self._cluster.nodes.get(name)
            if state is None:
                self._removed += self._gpus.pop(name, None) is not None
                self._price.pop(name, None)
                continue
            listed = self._prices.of(state.node.metadata.labels)
            price = self._options.node_price if listed is None else listed
            if name not in self._gpus:
                # A machine is paid for while it boots.
                self._launched += 1
                self._launched_unpriced += price is None
                self._launch_cost += (price or 0.0) * self._options.launch_seconds
            self._gpus[name], self._price[name] = self._supply.on_node(state), price
        self._changed_nodes.clear()
        prices = [one for one in self._price.values() if one is not None]
        self._present = gpus_in(self._capacity)
        self._of_nodes = len(self._gpus), len(self._gpus) - len(prices), sum(prices)

    def _stranded(self) -> float:
        wanted = [size for size in self._jobs.waiting_pods if size.gpus]
        stranded = 0.0
        for name, gpus in self._gpus.items() if wanted else ():
            if (free := round(gpus - self._used.get(name, 0), 3)) > 0:
                room = self._cluster.nodes[name].free
                cpu, memory = room.get("cpu", 0), room.get("memory", 0)
                if not any(one.gpus <= free and one.cpu <= cpu and one.memory <= memory for one in wanted):
                    stranded += free
        return min(stranded, max(self._present - self._allocated, 0))


def gpu_use(
    samples: Callable[[], Iterator[UseSample]], last_arrival: float, end: float
) -> tuple[GpuUse, tuple[UsePoint, ...], UseSample]:
    """Return the use of the GPUs until `end`, the timeline, and each figure summed over the seconds."""

    def use_while_waiting(until: float) -> float | None:
        sums = _sums((one, seconds) for one, seconds in _spans(samples(), 0, until) if one.waiting_jobs)
        return sums.allocated / sums.present if sums.present else None

    whole, early = _sums(_spans(samples(), 0, end)), use_while_waiting(last_arrival)
    gpus = GpuUse(
        present=whole.present,
        allocated=whole.allocated,
        stranded=whole.stranded,
        most_gpus=int(max(one.present for one in samples())),
        while_waiting=use_while_waiting(end) if early is None else early,
    )
    return gpus, tuple(_timeline(_spans(samples(), 0, end), end)), whole


def _spans(samples: Iterator[UseSample], since: float, until: float) -> Iterator[tuple[UseSample, float]]:
    """Yield the samples with the seconds for which each holds between two times."""
    before = next(samples)
    for one in chain(samples, [before._replace(time=until)]):
        if (seconds := min(one.time, until) - max(before.time, since)) > 0:
            yield before, seconds
        before = one


def _sums(spans: Iterator[tuple[UseSample, float]]) -> UseSample:
    sums = [0.0] * len(UseSample._fields)
    for one, seconds in spans:
        sums = [total + amount * seconds for total, amount in zip(sums, one, strict=True)]
    return UseSample(*sums)


def _timeline(spans: Iterator[tuple[UseSample, float]], end: float) -> Iterator[UsePoint]:
    """Yield the means of `POINTS` equal parts of the time."""
    width = end / POINTS
    parts: list[list[tuple[UseSample, float]]] = [[] for _ in range(POINTS if end else 0)]
    for one, seconds in spans:
        until = one.time + seconds
        for number in range(int(one.time / width), min(int(until / width) + 1, POINTS)):
            inside = min(until, (number + 1) * width) - max(one.time, number * width)
            parts[number].append((one, max(inside, 0.0) / width))
    for number, part in enumerate(parts):
        mean = _sums(iter(part))
        yield UsePoint(
            time=number * width,
            allocated=mean.allocated,
            present=mean.present,
            waiting=mean.waiting,
            stranded=mean.stranded,
            waiting_jobs=mean.waiting_jobs,
            nodes=mean.nodes,
        )
