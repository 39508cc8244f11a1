"""Further nodes whose cards are partitioned or shared. They are full of the borrowers' jobs."""

import uuid
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from itertools import count
from random import Random
from typing import ClassVar

from msgspec.structs import replace

from dra_bench import backlog_manifests
from dra_bench.backlog_site import BacklogSite
from dra_bench.backlog_traits.trait import Mix, Trait
from dra_bench.backlog_workload import ARRIVALS_AN_HOUR, HOUR, LONGEST_WAIT, WAITING, BacklogJob, Part
from dra_bench.world import Json, node_name
from dra_builders import manifests, nvidia
from dra_histories.manifests import CARD_GIB, DRIVER, mig_classes

ONE_FOR_NODES, ONE_FOR_JOBS = 10, 3
SLICES = nvidia.WHOLE.width
SHARES = ((40, 24, 8), (20, 20, 20, 16), (24, 24, 16, 10), (40, 16, 10, 10), (24, 24, 24))
"""Ways to fill a card, in GiB."""


class PartedNodes(Trait, ABC):
    """A tenth more nodes. A third more jobs wait and arrive, each for one of the `parts`."""

    parts: ClassVar[Mapping[str, Part]]
    more_jobs = 1 / ONE_FOR_JOBS

    def __init__(self, mix: Mix) -> None:
        super().__init__(mix)
        self._nodes, self._numbers = mix.more_nodes(self.node_count()), count()

    def node_count(self) -> int:
        """Return how many nodes it adds."""
        return max(self.workload.nodes // ONE_FOR_NODES, 1)

    @abstractmethod
    def slices(self, node: str) -> list[Json]:
        """Return what the driver publishes for a node."""

    @abstractmethod
    def filling(self, card: int, dice: Random) -> Iterator[Part]:
        """Yield the parts that running jobs have of a card."""

    def objects(self) -> Iterator[Json]:
        for team in self.workload.teams:
            for part in self.parts.values():
                spec = {"devices": {"requests": [{"name": "gpu", "exactly": part.request}]}}
                yield backlog_manifests.claim_template(part.name, team.name, spec)
        for number in self._nodes:
            yield backlog_manifests.node(number)
            yield from self.slices(node_name(number))

    def jobs(self) -> Iterator[BacklogJob]:
        for number in self._nodes:
            for card in range(nvidia.CARDS):
                for job in map(self._job, self.filling(card, self.dice)):
                    yield replace(job, places=((number, card),), age=self.dice.uniform(0, job.seconds))
        for _ in range(int(self.more_jobs * len(self.workload.waiting))):
            yield replace(self._any_job(), age=self.dice.uniform(0, LONGEST_WAIT))

    def begin(self, site: BacklogSite) -> None:
        if rate := self.more_jobs * ARRIVALS_AN_HOUR * self.workload.nodes / HOUR:
            site.loop.call_later(self.dice.expovariate(rate), self._arrive, site)

    def _arrive(self, site: BacklogSite) -> None:
        site.submit(self._any_job())
        self.begin(site)

    def _any_job(self) -> BacklogJob:
        return self._job(self.dice.choice(list(self.parts.values())))

    def _job(self, part: Part) -> BacklogJob:
        job = self.workload.another(f"{part.name}-{next(self._numbers)}", self.dice, WAITING)
        millicores, mib = (int(amount / job.gpus * part.cards) for amount in (job.millicores, job.mib))
        job = replace(job, priority=min(job.priority, max(WAITING)), is_service=False, rack="")
        return replace(job, pods=1, gpus=1, millicores=millicores, mib=mib, part=part)


def _partition(name: str) -> Part:
    asked = manifests.request("gpu", nvidia.MIG_CLASS, *nvidia.partition(name)["where"])["exactly"]
    return Part(f"mig-{name.replace('.', '-')}", nvidia.PROFILES[name].width / SLICES, asked)


def _share(gib: int) -> Part:
    asked = {"deviceClassName": DRIVER, "capacity": {"requests": {"memory": f"{gib}Gi"}}}
    return Part(f"share-{gib}gi", gib / CARD_GIB, asked)


class Partitions(PartedNodes):
    """Nodes with dynamic MIG, as NVIDIA's driver publishes them."""

    parts: ClassVar = {name: _partition(name) for layout in nvidia.LAYOUTS for name in layout.values()}

    def objects(self) -> Iterator[Json]:
        for device_class in mig_classes():
            del device_class["metadata"]["uid"]
            yield device_class
        yield from super().objects()

    def slices(self, node: str) -> list[Json]:
        return nvidia.partitioned(node)

    def filling(self, card: int, dice: Random) -> Iterator[Part]:
        for start, name in dice.choice(nvidia.LAYOUTS).items():
            yield self.parts[name]._replace(held={"device": nvidia.PROFILES[name].device_name(card, start)})


class OneMigNode(Partitions):
    """No job waits for a partition."""

    more_jobs = 0.0

    def node_count(self) -> int:
        return 1


class Fractions(PartedNodes):
    """Nodes whose cards are shared by their memory."""

    parts: ClassVar = {str(gib): _share(gib) for layout in SHARES for gib in layout}

    def slices(self, node: str) -> list[Json]:
        return nvidia.shared(node)

    def filling(self, card: int, dice: Random) -> Iterator[Part]:
        for gib in dice.choice(SHARES):
            share = {"shareID": str(uuid.UUID(int=dice.getrandbits(128))), "consumedCapacity": {"memory": f"{gib}Gi"}}
            yield self.parts[str(gib)]._replace(held={"device": f"gpu-{card}", **share})
