"""Lone pods, and Deployments."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload


class LonePod(Workload):
    _pod = None

    def sync(self) -> None:
        if self._pod is None:
            labels = {"kai.scheduler/queue": self.wish.queue} if self.wish.queue else {}
            made = ev.Created(self.name, self.name, self.name, self.wish.gpus)
            self._pod, _ = self.create(made, self.template(self.wish.gpus, "Never", labels), None)
        elif not self._pod.is_active:
            self.end(has_failed=self._pod.phase != "Succeeded")

    def finish(self) -> None:
        if self._pod and self._pod.is_ready:
            self.world.end(self._pod, "Succeeded", stays=True)


class Deployment(Workload):
    """A ReplicaSet replaces a pod as soon as it terminates, and gives up pending pods first, then young ones."""

    def sync(self) -> None:
        wish, template = self.wish, self.template(self.wish.gpus)
        spec = {"replicas": wish.size, "selector": {"matchLabels": {"app": self.name}}, "template": template}
        deployment = self.save("apps/v1", "Deployment", self.name, spec=spec)
        replica_set = self.save("apps/v1", "ReplicaSet", f"{self.name}-rs", deployment, spec=spec)
        active = sorted((one for one in self.pods if one.is_active), key=lambda one: not one.node)
        for pod in active[wish.size :]:
            self.world.delete(pod)
        for _ in range(wish.size - len(active)):
            name = f"{self.name}-{next(self.serial)}"
            self.create(ev.Created(name, self.name, name, wish.gpus), template, replica_set)
