"""The storage of a seed: which workloads have which claims, the volumes that are there before, and failures."""

from collections.abc import Iterator, Sequence
from random import Random
from string import ascii_lowercase
from typing import NamedTuple

from dra_builders.manifests import HOSTNAME
from dra_builders.storage_manifests import ZONE
from dra_histories.checker.events import NodeSet
from dra_histories.plans import Step, Wish
from dra_soak.cluster_objects import MACHINE_ZONE

CSI_DRIVER = "disk.example.com"
PROVISIONED, PREMADE = "provisioned", "premade"
"""The StorageClasses. Both wait for the first consumer."""
ZONES = (MACHINE_ZONE, "zone-b")
OWN, EPHEMERAL, SHARED = "own", "ephemeral", "shared"
PROVISIONER_VERBS = ("stall", "refuse", "exhaust")
"""For a while no volume gets ready, or in one zone each attempt fails, or is answered with ResourceExhausted."""
WAYS = {
    "Pod": (OWN, EPHEMERAL),
    "Notebook": (OWN,),
    "Deployment": (EPHEMERAL, SHARED),
    "Job": (OWN, EPHEMERAL, SHARED),
    "Gang": (OWN, OWN, EPHEMERAL, SHARED),
}


class Mount(NamedTuple):
    """Each pod of the workload has one claim. Its `OWN` is ReadWriteOncePod, and passes on to its replacement."""

    workload: str
    way: str
    storage_class: str = PROVISIONED


class StoragePlan(NamedTuple):
    mounts: tuple[Mount, ...]
    premade: tuple[tuple[str, str], ...] = ()
    """For each volume, the label of the nodes that reach it."""
    attach_limit: int = 8
    seconds: float = 1.0
    """So long it takes to provision a volume, or to detach it."""

    @property
    def workloads(self) -> set[str]:
        return {one.workload for one in self.mounts}

    @property
    def limits(self) -> dict[str, int]:
        return {CSI_DRIVER: self.attach_limit}


def zone_of(node: str) -> str:
    """Return the zone of a node that is no machine. Zones cut across racks."""
    return ZONES[int(node.lstrip(ascii_lowercase) or 0) % len(ZONES)]


def random_storage(dice: Random, nodes: Sequence[NodeSet], wishes: Sequence[Wish]) -> StoragePlan:
    mounts = tuple(
        Mount(one.name, dice.choice(WAYS[one.kind]), dice.choice([PROVISIONED, PROVISIONED, PREMADE]))
        for one in wishes
        if one.kind in WAYS and dice.random() < 0.75
    )
    places = [*((HOSTNAME, one.name) for one in nodes), *((ZONE, one) for one in ZONES)]
    premade = tuple(dice.choices(places, k=dice.randint(2, 5)))
    return StoragePlan(mounts, premade, dice.choice([1, 2, 2, 8]), dice.choice([0.05, 1, 5, 20]))


def provisioner_faults(dice: Random, times: Sequence[int]) -> Iterator[Step]:
    """Yield steps that begin just before some of these times, one after the other."""
    end = 0
    for time in times:
        if time > end + 1 and dice.random() < 0.5:
            step = Step(time - 1, dice.choice(PROVISIONER_VERBS), dice.choice(ZONES), dice.choice([20, 60, 150]))
            end = step.time + step.number
            yield step
