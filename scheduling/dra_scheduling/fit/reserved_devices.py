"""The devices and shares that a reserving job will take. To the pods that it keeps out, they look taken.

Devices that many nodes reach are kept only from pods on the reserved nodes. Volumes are not reserved.
"""

from collections import Counter
from collections.abc import Iterable

from dra_scheduling.devices.ledger import Held, Ledger, Share, Source, held_by
from dra_scheduling.fit.backfill import ReservedNodes
from dra_scheduling.model.claims import AllocationResult
from dra_scheduling.model.crds.holds import RESERVATION, ReservedRoom, StoredAmounts, whole_amounts
from dra_scheduling.model.ids import DeviceID
from dra_scheduling.model.pods import claim_keys


def devices_of(allocations: Iterable[AllocationResult | None]) -> dict[str, StoredAmounts]:
    """Return what the allocations take together, as `ReservedRoom.devices`."""
    found: dict[str, Counter[str]] = {}
    for held in (held_by("", one) for one in allocations):
        found |= {"/".join(device): Counter() for device in held.devices}
        for share in held.shares:
            found.setdefault("/".join(share.device), Counter()).update(dict(share.consumed))
    return {name: dict(found[name]) for name in sorted(found)}


def left_over(nodes: ReservedNodes, room: ReservedRoom, ledger: Ledger) -> Ledger:
    """Return the ledger in which only that is free which is free now, and also once the reserving job has started."""
    freed = _freed(nodes, room) if any(room.devices.values()) else {}
    devices, shares = [], []
    for name, amounts in room.devices.items():
        # Only the name of a pool may have slashes.
        driver, rest = name.split("/", 1)
        pool, _, own = rest.rpartition("/")
        device, back = DeviceID(driver, pool, own), whole_amounts(freed.get(name, {}))
        if amounts:
            more = tuple((one, max(amount - back.get(one, 0), 0)) for one, amount in whole_amounts(amounts).items())
            shares.append(Share(device, RESERVATION, more))
        else:
            devices.append(device)
    return ledger.with_taken(Source(RESERVATION, ""), Held(RESERVATION, tuple(devices), tuple(shares)))


def _freed(nodes: ReservedNodes, room: ReservedRoom) -> dict[str, StoredAmounts]:
    """Return what the claims have that only awaited pods use."""
    sources, awaited = nodes.sources, set(room.awaited)
    keys = {key for pod in filter(None, map(sources.placements.pod_with, awaited)) for key in claim_keys(pod).values()}
    states = (claim.status for claim in filter(None, map(sources.claims.get, keys)))
    return devices_of(one.allocation for one in states if awaited.issuperset(user.uid for user in one.reserved_for))
