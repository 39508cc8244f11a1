"""StatefulSets, after `pkg/controller/statefulset` of Kubernetes."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload


class StatefulSet(Workload):
    """A pod is created again, under its name, once it is gone. An update begins at the highest ordinal.

    One that `is_staged` has the policy `OrderedReady`, and does nothing behind a pod that is not ready.
    """

    def sync(self) -> None:
        wish = self.wish
        labels = {"controller-revision-hash": f"rev{self.revision}"} if self.strategy else {}
        template, policy = self.template(wish.gpus, labels=labels), "OrderedReady" if wish.is_staged else "Parallel"
        spec = {"replicas": wish.size, "podManagementPolicy": policy, "template": template}
        owner = self.save(
            "apps/v1", "StatefulSet", self.name, spec=spec | {"selector": {"matchLabels": {"app": self.name}}}
        )
        pods = {one.index: one for one in self.pods}
        down = [at for at in range(wish.size) if at not in pods or not (pods[at].is_active and pods[at].is_ready)]
        for index in () if wish.is_staged and down else sorted(pods.keys() - range(wish.size)):
            self.world.delete(pods[index])
        for index in down[:1] if wish.is_staged else down:
            if index not in pods:
                name = f"{self.name}-{index}"
                made = ev.Created(name, self.name, name, wish.gpus, revision=self.revision, ordinal=index)
                self.create(made, template, owner, index)
        outdated = [at for at, one in pods.items() if one.made.revision != self.revision]
        if outdated and not down:
            self.world.delete(pods[max(outdated)])
        elif not down:
            self.end_rollout()
