"""A trait of a cluster, and the cluster that a workload and some traits make."""

from collections.abc import Iterator, Sequence
from itertools import chain
from random import Random
from typing import TYPE_CHECKING

from dra_bench import backlog_manifests
from dra_bench.backlog_workload import BacklogJob, BacklogWorkload
from dra_bench.world import Json

if TYPE_CHECKING:
    from dra_bench.backlog_site import BacklogSite


def node_number(raw: Json) -> int | None:
    """Return the number of a Node, and None for any other object."""
    return int(raw["metadata"]["name"].rpartition("-")[2]) if raw["kind"] == "Node" else None


class Trait:
    """It has dice of its own, so that the workload and the other traits draw the same with it and without."""

    def __init__(self, mix: Mix) -> None:
        self.mix, self.workload = mix, mix.workload
        self.dice = Random(f"{type(self).__name__}-{mix.workload.seed}")

    def objects(self) -> Iterator[Json]:
        """Yield the objects that it adds to the cluster. Each replaces an earlier one of its name."""
        yield from ()

    def amend(self, raw: Json) -> None:
        """Change an object of the cluster, whoever has added it."""

    def jobs(self) -> Iterator[BacklogJob]:
        """Yield the further jobs that run or wait at the start."""
        yield from ()

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        """Return a job as it is in such a cluster. One that `is_owed` is within its quota."""
        return job

    def belongings(self, job: BacklogJob) -> Iterator[Json]:
        """Yield the objects that come and go with a job."""
        yield from ()

    def watch(self, site: BacklogSite) -> None:
        """Start what answers the operator from the first moment on."""

    def begin(self, site: BacklogSite) -> None:
        """Start what goes on while jobs arrive and end."""


class Mix:
    """The objects and jobs of a workload with traits."""

    def __init__(self, workload: BacklogWorkload, traits: Sequence[type[Trait]]) -> None:
        self.workload, self.gpu_nodes = workload, workload.nodes
        self.traits = [trait(self) for trait in traits]

    def more_nodes(self, count: int) -> range:
        """Return the numbers of so many further nodes with GPUs."""
        self.gpu_nodes += count
        return range(self.gpu_nodes - count, self.gpu_nodes)

    def cluster(self) -> Iterator[Json]:
        """Yield all but the jobs."""
        for raw in chain(backlog_manifests.cluster(self.workload), *(trait.objects() for trait in self.traits)):
            for trait in self.traits:
                trait.amend(raw)
            yield raw

    def jobs(self) -> Iterator[BacklogJob]:
        """Yield those that run or wait at the start."""
        found = chain(self.workload.running, self.workload.waiting, *(trait.jobs() for trait in self.traits))
        return (self.shaped(job, is_owed=False) for job in found)

    def belongings(self, job: BacklogJob) -> Iterator[Json]:
        """Yield the objects that come and go with a job, other than its owner, pods and claims."""
        return chain(backlog_manifests.groups(job), *(trait.belongings(job) for trait in self.traits))

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        """Return a job with what each trait adds to it."""
        for trait in self.traits:
            job = trait.shaped(job, is_owed=is_owed)
        return job
