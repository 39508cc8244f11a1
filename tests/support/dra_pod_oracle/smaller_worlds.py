"""Shrinks a world of pods while a difference stays."""

from collections.abc import Iterator
from itertools import pairwise

import msgspec

from dra_oracle.shrinking import JsonPath, shrink, with_one_part_less
from dra_pod_oracle.comparison import compare
from dra_pod_oracle.kube_scheduler import KubeScheduler
from dra_pod_oracle.world import Cycle, PodWorld

KEPT = frozenset(
    {
        "cycles",
        "pod",
        "apiVersion",
        "kind",
        "metadata",
        "name",
        "namespace",
        "uid",
        "spec",
        "capacity",
        "storageClassName",
    }
)
"""What every object needs. Without one of the last two, the score of VolumeBinding may panic."""


def smallest_with(kube: KubeScheduler, world: PodWorld, subject: str) -> PodWorld:
    """The smallest world that an API server accepts and that still has a difference of this subject."""

    def is_still_wrong(other: PodWorld) -> bool:
        outcomes = list(compare(kube, other))
        subjects = {difference.subject for outcome in outcomes for difference in outcome.differences}
        return subject in subjects and not any(outcome.invalid for outcome in outcomes)

    return shrink(world, smaller_worlds, is_still_wrong)


def smaller_worlds(world: PodWorld) -> Iterator[PodWorld]:
    """Worlds with one cycle, object or field less."""
    for number, (first, second) in enumerate(pairwise(world.cycles)):
        joined = Cycle(applied=first.applied + second.applied, removed=first.removed + second.removed, pod=second.pod)
        yield msgspec.structs.replace(world, cycles=(*world.cycles[:number], joined, *world.cycles[number + 2 :]))
    plain = msgspec.json.decode(msgspec.json.encode(world))
    yield from (msgspec.convert(other, PodWorld) for other in with_one_part_less(plain, _is_optional))


def _is_optional(path: JsonPath) -> bool:
    return path[-1] not in KEPT and "removed" not in path[:-2]
