"""Devices in cool-down are given out only where no equivalent device is free.

The API calls a device free as soon as no claim names it. On the node its last user may still be there: after a forced
deletion, or while a driver has not unprepared it (dra-driver-nvidia-gpu issue 1162).
"""

from collections.abc import Iterator

from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.solver.constraints import equivalent
from dra_scheduling.allocation.solver.search_space import SearchSpace
from dra_scheduling.devices import PoolOnNode
from dra_scheduling.devices.bits import members, union
from dra_scheduling.devices.ledger import Cooldown


def avoid_cooldown(
    query: ClaimQuery, choice: tuple[int, ...], picks: tuple[int, ...], search_space: SearchSpace, cooldown: Cooldown
) -> tuple[int, ...]:
    """Return the picks with equivalent free devices of the same pool in place of those in cool-down, if there are any.

    Equivalent are devices that the same requests may have and that agree in every attribute a constraint compares.
    Those that are shared, draw from counters, or come with admin access stay: another one would draw something else.
    """
    taken, found = union(picks), list(picks)
    mine = [place for place, number in enumerate(choice) if not query.asks[place][number].alternative.is_admin]
    for offset, pool, _ in search_space.pools:
        plain = pool.everything & ~(pool.shareable | pool.profile.consumers | pool.profile.sharers)
        for place in mine:
            for picked in members(found[place] >> offset & plain):
                if _id(pool, picked) not in cooldown:
                    continue
                others = members(
                    equivalent(1 << offset + picked, _sides(query, search_space), ~taken) >> offset & plain
                )
                spare = next((one for one in others if _can_replace(pool, one, picked, cooldown)), None)
                if spare is not None:
                    change = (1 << picked | 1 << spare) << offset
                    found[place] ^= change
                    taken ^= change
    return tuple(found)


def _sides(query: ClaimQuery, search_space: SearchSpace) -> Iterator[int]:
    """Yield the sets of devices that requests and constraints tell apart."""
    yield from map(search_space.available, query.all_criteria)
    for source in query.attributes:
        yield from search_space.groups(source).values()


def _can_replace(pool: PoolOnNode, other: int, picked: int, cooldown: Cooldown) -> bool:
    """Whether the other device is not in cool-down, and choosing it changes nothing else of the result."""
    return _id(pool, other) not in cooldown and _beside(pool, other) == _beside(pool, picked)


def _id(pool: PoolOnNode, number: int) -> tuple[str, ...]:
    # A plain tuple equals the id, and is made in a fifth of the time.
    return (*pool.key, pool.device(number).name)


def _beside(pool: PoolOnNode, number: int) -> tuple[object, ...]:
    device = pool.device(number)
    return (
        pool.placement(number),
        pool.skipped_operations(number),
        device.allow_multiple_allocations,
        device.binds_to_node,
        device.binding_conditions,
        device.binding_failure_conditions,
        device.node_allocatable_resources,
        device.node_allocatable_resource_mappings,
    )
