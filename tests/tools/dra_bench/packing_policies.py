"""Reference policies for packing, on a model of the cluster that shares no code with the scheduler.

Best fit leaves the least cpu and GPU free. FGD (Weng et al., USENIX ATC 2023) lets the free GPU grow least that a
random one of the commonest pods could not use; it is told all pods beforehand.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from itertools import accumulate
from math import exp
from typing import NamedTuple

from dra_bench.packing_trace import WHOLE, Arrivals, TracePod

COMMONEST = 0.95
BEST_SCORE = 100


class ModelRoom(NamedTuple):
    """What is free on a node; `gpus` has the thousandths of each, sorted."""

    cpu: int
    memory: int
    gpus: tuple[int, ...]
    model: str


Cost = Callable[[ModelRoom, ModelRoom], int]
"""What it costs that the first room becomes the second."""


def best_fit(_: Sequence[TracePod]) -> Cost:
    """Return the cost as free cpus / 128 + free GPUs / 8."""
    return lambda _, after: after.cpu + 16 * sum(after.gpus)


def fgd(population: Sequence[TracePod]) -> Cost:
    """Return the cost as the growth of fragmentation, in whole scores of a sigmoid, as in its authors' plugin."""
    typical: list[tuple[TracePod, int]] = []
    for pod, count in Counter(pod._replace(memory=0) for pod in population).most_common():
        if sum(times for _, times in typical) < COMMONEST * len(population):
            typical.append((pod, count))
    typical.sort()
    cpus, everyone = [pod.cpu for pod, _ in typical], sum(count for _, count in typical)

    @cache
    def unusable(gpus: tuple[int, ...], model: str) -> list[int]:
        """Return the fragmentation by the number of typical pods for which the cpu is enough."""
        usable = (-count * sum(_usable(pod, gpus, model)) for pod, count in typical)
        return list(accumulate(usable, initial=everyone * sum(gpus)))

    def fragmentation(room: ModelRoom) -> int:
        return unusable(room.gpus, room.model)[bisect_right(cpus, room.cpu)]

    def cost(before: ModelRoom, after: ModelRoom) -> int:
        growth = (fragmentation(after) - fragmentation(before)) / (everyone * WHOLE)
        return -int(BEST_SCORE / (1 + exp(growth)))

    return cost


POLICIES = {"best fit": best_fit, "FGD": fgd}


def placed_by(policy: str, arrivals: Arrivals) -> Iterator[bool]:
    """Yield for each pod whether the policy finds it a place. Ties go by the name of the node."""
    cost = POLICIES[policy](arrivals.population)
    rooms = [ModelRoom(node.cpu, node.memory, (WHOLE,) * node.gpus, node.model) for node in arrivals.nodes]
    changed = list(range(len(rooms)))
    offers: dict[TracePod, dict[int, tuple[int, int, ModelRoom]]] = {}
    seen = Counter[TracePod]()
    for pod in arrivals.pods:
        known = offers.setdefault(pod, {})
        for node in set(changed[seen[pod] :]):
            known.pop(node, None)
            if ways := [(cost(rooms[node], after), node, after) for after in _rooms_after(pod, rooms[node])]:
                known[node] = min(ways, key=lambda way: way[0])
        seen[pod] = len(changed)
        if known:
            _, node, after = min(known.values())
            rooms[node] = after
            changed.append(node)
        yield bool(known)


def _usable(pod: TracePod, gpus: tuple[int, ...], model: str) -> list[int]:
    """Return the free GPUs that the pod could use, none unless they are enough."""
    roomy = [free for free in gpus if free >= pod.milli]
    return roomy if 0 < pod.gpus <= len(roomy) and (not pod.models or model in pod.models) else []


def _rooms_after(pod: TracePod, room: ModelRoom) -> Iterator[ModelRoom]:
    """Yield what may be left after the pod, the tightest GPUs first."""
    cpu, memory, gpus = room.cpu - pod.cpu, room.memory - pod.memory, room.gpus
    if cpu < 0 or memory < 0:
        return
    if not pod.gpus:
        yield ModelRoom(cpu, memory, gpus, room.model)
        return
    for free in dict.fromkeys(_usable(pod, gpus, room.model)):
        start = gpus.index(free)
        end = start + pod.gpus
        if end <= len(gpus):
            left = (*gpus[:start], *(one - pod.milli for one in gpus[start:end]), *gpus[end:])
            yield ModelRoom(cpu, memory, tuple(sorted(left)), room.model)
