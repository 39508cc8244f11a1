"""Chooses whether a job reserves the nodes that are open now, or waits for the end of a maintenance.

An *opening* is the time at which a maintenance of some nodes ends. A large job may fit only then. If it reserved
nothing until then, younger jobs would fill the other nodes meanwhile, and it would wait for those too.
"""

from collections.abc import Callable, Iterator
from functools import cache
from math import inf

from dra_scheduling.cluster import Cluster
from dra_scheduling.victims.room_times import HORIZON_SECONDS, FreeRoom

MOST_OPENINGS = 4
"""So many openings are compared: the earliest ones, and the last."""


def starts_to_try(cluster: Cluster, now: float, count: Callable[[float], FreeRoom | None]) -> Iterator[float]:
    """Yield the openings that the job could wait for, the best first; minus infinity stands for not waiting.

    `count` returns the room for such a time. Open nodes come first unless they are known to be free later.
    """
    times = [time for time in cluster.openings() if time <= now + HORIZON_SECONDS]
    if not times:
        yield -inf
        return
    del times[MOST_OPENINGS - 1 : -1]

    @cache
    def free_at(time: float) -> float | None:
        room = count(time)
        return room.time if room and _kept_nodes(cluster, room) else None

    def ranked(before: float) -> list[tuple[float, float]]:
        return sorted((free, time) for time in times if time < before and (free := free_at(time)) is not None)

    known = present.known_time if (present := count(-inf)) else -inf
    sooner = [time for free, time in ranked(known) if free < known]
    yield from sooner
    yield -inf
    yield from (time for _, time in ranked(inf) if time not in sooner)


def worth_keeping(cluster: Cluster, room: FreeRoom) -> FreeRoom | None:
    """Return the part of a room that pods are to be kept off; None if there is none, or if it needs no opening."""
    if _opened_nodes(cluster, room).isdisjoint(room.pods) or not (kept := _kept_nodes(cluster, room)):
        return None
    return room._replace(
        pods={node: room.pods[node] for node in kept}, awaited={node: room.awaited[node] for node in kept}
    )


def _kept_nodes(cluster: Cluster, room: FreeRoom) -> list[str]:
    """Return the room's nodes, without those whose maintenance is still far off.

    Pods that start on such a node have to leave for the maintenance anyway. To reserve it would only keep it idle.
    """
    opened = _opened_nodes(cluster, room)
    return [node for node in room.pods if node not in opened or cluster.is_closing(node)]


def _opened_nodes(cluster: Cluster, room: FreeRoom) -> set[str]:
    return {node for time, nodes in cluster.openings().items() if time <= room.opens_at for node in nodes}
