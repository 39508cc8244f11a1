"""The initialization gate: a node is not ready for pods before its DRA drivers have published what was planned with.

A driver has published when one of its pools on the node is not empty, and the allocator would hand out its devices.
"""

from collections.abc import Iterable

import msgspec

from dra_deprecated.old_places import keep_old_names
from dra_scheduling.basics.features import Features
from dra_scheduling.devices.generations import Generation
from dra_scheduling.devices.indexed_slice import IndexedSlice
from dra_scheduling.model.slices import Device, ResourceSlice
from dra_scheduling.nodeclaims.node_slices import NodeSlices

NOT_PUBLISHED = "DRADriverPoolsNotPublished"
EMPTY = "DRADriverPoolsEmpty"
TIMEOUT = "DRADriverPoolsTimeout"


class GateReason(msgspec.Struct, frozen=True):
    """The reason why the gate is closed: that of the condition `Initialized`, a sentence, and the missing driver."""

    reason: str
    message: str
    driver: str


def gate_reason(drivers: Iterable[str], node: str, slices: NodeSlices) -> GateReason | None:
    """Return why the gate of a node is closed, for the first driver that has not published; None if all have."""
    for driver in sorted(set(drivers)):
        pools = list(slices.pools(node, driver))
        states = [pool_state(pool, slices.features) for pool in pools]
        if any(state is None for state in states):
            continue
        empty = next((state for state in states if state is not None and state.reason == EMPTY), None)
        found = empty or next((state for state in states if state is not None), None)
        text = f'DRA driver "{driver}" has not published a complete resource pool'
        if found is None:
            return GateReason(NOT_PUBLISHED, f"{text}: no slice of node {node} is there", driver)
        if found.reason == EMPTY:
            return GateReason(EMPTY, f'DRA driver "{driver}" has published no devices: {found.message}', driver)
        return GateReason(NOT_PUBLISHED, f"{text}: {found.message}", driver)
    return None


def published_devices(node: str, driver: str, slices: NodeSlices) -> dict[str, Device]:
    """Return the devices in the newest generation of the driver's pools on the node, by name."""
    return {
        device.name: device
        for pool in slices.pools(node, driver)
        for one in newest_slices(pool)
        for device in one.spec.devices
    }


def pool_state(pool: tuple[ResourceSlice, ...], features: Features) -> GateReason | None:
    """Return why the slices of one pool hand out no devices, None where they do."""
    newest = newest_slices(pool)
    first = newest[0].spec.pool
    generation = Generation(first.generation, features)
    for one in newest:
        generation.add(IndexedSlice(one, features))
    if (problem := generation.problem()) is not None:
        return GateReason(NOT_PUBLISHED, _in_words(first.name, generation, problem.text), "")
    return None if generation.homes else GateReason(EMPTY, f"pool {first.name} is complete and empty", "")


def _in_words(pool: str, generation: Generation, problem: str) -> str:
    counts = sorted(generation.counts)
    if counts[1:]:
        return f"slices of pool {pool} say that there are {' and '.join(map(str, counts))} of them"
    if len(generation.slices) != counts[0]:
        return f"pool {pool} has {len(generation.slices)} of {counts[0]} slices of generation {generation.number}"
    if generation.clashing:
        return f"pool {pool} has device {min(generation.clashing)} twice"
    return f"pool {pool} hands out no devices: {problem}"


def newest_slices(pool: tuple[ResourceSlice, ...]) -> tuple[ResourceSlice, ...]:
    """Return the slices of a pool that count: those of its highest generation."""
    generation = max(one.spec.pool.generation for one in pool)
    return tuple(one for one in pool if one.spec.pool.generation == generation)


keep_old_names(__name__)
