"""Quotas by GPU model, as on the day when they are introduced: the running jobs were placed without regard to them."""

from collections import Counter

from msgspec.structs import replace

from dra_bench.backlog_traits.trait import Mix, Trait, node_number
from dra_bench.backlog_workload import RACK_NODES, BacklogJob
from dra_bench.world import Json
from dra_histories.manifests import PRODUCT

IN_TURN = ("h100", "h100", "a100", "b200")
DEFINING_QUEUE = "department-0"


class Models(Trait):
    """Half of the racks have one model, and a quarter each two others. Every quota is divided likewise.

    Half of the borrowers' jobs that do not run yet name a model. With under four racks, the racks are smaller here.
    """

    def __init__(self, mix: Mix) -> None:
        super().__init__(mix)
        self._block = max(min(RACK_NODES, self.workload.nodes // len(IN_TURN)), 1)
        self._nodes = Counter(map(self._planned, range(self.workload.nodes)))

    def model_of(self, number: int) -> str:
        """Return a node's model. Cards that are partitioned or shared are of the first."""
        return self._planned(number) if number < self.workload.nodes else IN_TURN[0]

    def amend(self, raw: Json) -> None:
        name = raw["metadata"]["name"]
        if (number := node_number(raw)) is not None:
            raw["metadata"]["labels"][PRODUCT] = self.model_of(number)
        elif raw["kind"] == "Queue":
            quota = raw["spec"]["resources"]["gpu"]["quota"]
            raw["spec"]["deviceResources"] = [
                {"name": model, "quota": quota * nodes // self.workload.nodes}
                | ({"nodeSelector": {PRODUCT: model}} if name == DEFINING_QUEUE else {})
                for model, nodes in self._nodes.items()
            ]

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        if job.places or job.part or is_owed or self.dice.random() < 0.5:
            return job
        return replace(job, terms=job.terms | {"nodeSelector": {PRODUCT: self.dice.choice(IN_TURN)}})

    def _planned(self, number: int) -> str:
        return IN_TURN[number // self._block % len(IN_TURN)]


class ModelWithoutNodes(Models):
    """The last model has its quotas and its waiting jobs, but its nodes are of the first."""

    def model_of(self, number: int) -> str:
        model = super().model_of(number)
        return IN_TURN[0] if model == IN_TURN[-1] else model
