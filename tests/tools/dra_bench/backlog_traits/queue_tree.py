"""A deeper tree of queues, in whose leaves users take turns."""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from dra_bench.backlog_manifests import queue
from dra_bench.backlog_traits.trait import Mix, Trait
from dra_bench.backlog_workload import BacklogJob
from dra_bench.world import Json

DEPARTMENTS, USERS, USER = 3, 5, "example.com/user"


class QueueTree(Trait):
    """Three departments make a division. Each team has five users, with `fairSharing`."""

    def __init__(self, mix: Mix) -> None:
        super().__init__(mix)
        departments = dict.fromkeys(team.department for team in self.workload.teams)
        self._divisions = {name: f"division-{number // DEPARTMENTS}" for number, name in enumerate(departments)}

    def objects(self) -> Iterator[Json]:
        quotas = Counter[str]()
        for team in self.workload.teams:
            quotas[self._divisions[team.department]] += team.quota
        return (queue(name, quota, fairSharing={"by": "Label", "label": USER}) for name, quota in quotas.items())

    def amend(self, raw: Json) -> None:
        if raw["kind"] == "Queue" and (division := self._divisions.get(raw["metadata"]["name"])):
            raw["spec"]["parentQueue"] = division

    def shaped(self, job: BacklogJob, *, is_owed: bool) -> BacklogJob:
        return replace(job, labels=job.labels | {USER: f"user-{self.dice.randrange(USERS)}"})
