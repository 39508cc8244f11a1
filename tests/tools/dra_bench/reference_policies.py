"""The textbook policies, on nodes that are nothing but eight GPUs: what the scheduler's weeks are compared with.

None of them knows queues or evicts. Except in first fit, a job starts on the fullest node that has room for it. Above
eight GPUs it needs whole nodes.
"""

import heapq
import math
from collections.abc import Callable, Iterator, Mapping, Sequence

import msgspec

from dra_cli.simulation.job_tables.rows import JobRow

NODE_GPUS = 8


class Schedule(msgspec.Struct, frozen=True):
    """The seconds that each row waited, and the percent of GPUs allocated while one waited, until the last arrival."""

    waits: tuple[float, ...]
    use: float


class Closure(msgspec.Struct, frozen=True):
    """The nodes that are kept for the oldest waiting job. A job whose time limit ends by `until` may still use them."""

    nodes: frozenset[int] = frozenset()
    until: float = -math.inf


class Nodes:
    """The free GPUs of each node, and the jobs on it as index: (end by the time limit, GPUs)."""

    def __init__(self, count: int, *, is_packed: bool) -> None:
        self._is_packed = is_packed
        self.free = [NODE_GPUS] * count
        self.jobs: list[dict[int, tuple[float, int]]] = [{} for _ in range(count)]

    def room_for(self, row: JobRow, closed: frozenset[int]) -> list[int]:
        """Return the nodes on which the job starts now, or none."""
        pods, gpus = shape(row)
        fitting = [node for node, free in enumerate(self.free) if free >= gpus and node not in closed]
        if self._is_packed:
            fitting.sort(key=self.free.__getitem__)
        return fitting[:pods] if len(fitting) >= pods else []

    def free_at(self, node: int, gpus: int) -> float:
        """Return when the node has so many GPUs free at the latest."""
        free, when = self.free[node], -math.inf
        for end, held in sorted(self.jobs[node].values()):
            if free >= gpus:
                break
            free, when = free + held, end
        return when


Policy = Callable[[Nodes, JobRow], Closure]


def shape(row: JobRow) -> tuple[int, int]:
    """Return the number of pods of a job, and the GPUs of each."""
    return max(math.ceil(row.gpus / NODE_GPUS), 1), min(row.gpus, NODE_GPUS)


def fifo(nodes: Nodes, oldest: JobRow) -> Closure:
    """No job passes another."""
    return Closure(frozenset(range(len(nodes.free))))


def first_fit(nodes: Nodes, oldest: JobRow) -> Closure:
    """Each job that fits starts, on the first node with room."""
    return Closure()


def reserve(nodes: Nodes, oldest: JobRow) -> Closure:
    """The oldest waiting job closes the emptiest nodes."""
    emptiest = sorted(range(len(nodes.free)), key=lambda node: -nodes.free[node])
    return Closure(frozenset(emptiest[: shape(oldest)[0]]))


def easy(nodes: Nodes, oldest: JobRow) -> Closure:
    """EASY backfill: the oldest waiting job closes the nodes that are free first, and lends them until then."""
    pods, gpus = shape(oldest)
    first = sorted((nodes.free_at(node, gpus), node) for node in range(len(nodes.free)))[:pods]
    return Closure(frozenset(node for _, node in first), first[-1][0])


POLICIES: Mapping[str, Policy] = {"FIFO": fifo, "first fit": first_fit, "reserve": reserve, "EASY": easy}


def schedule(rows: Sequence[JobRow], node_count: int, policy: Policy) -> Schedule:
    """Return what the policy makes of rows in the order of their arrival. Raises `ValueError` for a job too large."""
    if any(shape(row)[0] > node_count for row in rows):
        raise ValueError(f"a job needs more than {node_count} nodes")
    nodes, waits = Nodes(node_count, is_packed=policy is not first_fit), [0.0] * len(rows)
    ends: list[tuple[float, int, list[int]]] = []
    waiting: dict[int, JobRow] = {}
    arrived, now, allocated, present = 0, rows[0].submit, 0.0, 0.0
    while arrived < len(rows) or waiting:
        arrival = rows[arrived].submit if arrived < len(rows) else math.inf
        before, now = now, min(arrival, ends[0][0] if ends else math.inf)
        if waiting and arrived < len(rows):
            present += (now - before) * node_count * NODE_GPUS
            allocated += (now - before) * (node_count * NODE_GPUS - sum(nodes.free))
        while ends and ends[0][0] <= now:
            _, index, room = heapq.heappop(ends)
            for node in room:
                nodes.free[node] += nodes.jobs[node].pop(index)[1]
        while arrived < len(rows) and rows[arrived].submit <= now:
            waiting[arrived] = rows[arrived]
            arrived += 1
        for index, room in _starts(nodes, waiting, policy, now):
            waits[index] = now - waiting.pop(index).submit
            heapq.heappush(ends, (now + rows[index].duration, index, room))
    return Schedule(tuple(waits), 100 * allocated / present if present else math.nan)


def _starts(nodes: Nodes, waiting: Mapping[int, JobRow], policy: Policy, now: float) -> Iterator[tuple[int, list[int]]]:
    closure = None
    for index, row in list(waiting.items()):
        end = math.inf if row.time_limit is None else now + row.time_limit
        is_lent = closure is None or (end <= closure.until and end != math.inf)
        if not (room := nodes.room_for(row, frozenset() if is_lent else closure.nodes)):
            closure = closure or policy(nodes, row)
            continue
        for node in room:
            nodes.free[node] -= shape(row)[1]
            nodes.jobs[node][index] = (end, shape(row)[1])
        yield index, room
