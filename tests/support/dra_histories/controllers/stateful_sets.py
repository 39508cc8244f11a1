"""StatefulSets whose pods start in parallel."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload


class StatefulSet(Workload):
    """A pod is created again, under its name, once it is gone."""

    def sync(self) -> None:
        wish, template = self.wish, self.template(self.wish.gpus)
        spec = {"replicas": wish.size, "podManagementPolicy": "Parallel", "template": template}
        owner = self.save(
            "apps/v1", "StatefulSet", self.name, spec=spec | {"selector": {"matchLabels": {"app": self.name}}}
        )
        pods = {one.index: one for one in self.pods}
        for index in sorted(pods.keys() - range(wish.size)):
            self.world.delete(pods[index])
        for index in sorted(range(wish.size) - pods.keys()):
            name = f"{self.name}-{index}"
            self.create(ev.Created(name, self.name, name, wish.gpus), template, owner, index)
