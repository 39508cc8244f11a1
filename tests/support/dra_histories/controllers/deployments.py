"""Deployments, after `pkg/controller/deployment` of Kubernetes."""

from collections import Counter

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.world import LivePod


class Deployment(Workload):
    """A ReplicaSet replaces a pod as soon as it terminates, and gives up pending pods first, then young ones."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._sizes = Counter({0: wish.size})
        """Of the ReplicaSets, by revision."""

    def scale(self, size: int) -> None:
        # Kubernetes divides the change in proportion, which at these sizes gives most of it to the largest.
        ((largest, had),) = self._sizes.most_common(1)
        self._sizes[largest] = max(had + size - self.wish.size, 0)
        super().scale(size)

    def sync(self) -> None:
        wish = self.wish
        spec = self._spec(wish.size, {})
        spec |= {"strategy": {"type": "RollingUpdate", "rollingUpdate": self.strategy}} if self.strategy else {}
        deployment = self.save("apps/v1", "Deployment", self.name, spec=spec)
        while self._roll():
            pass
        for revision in self._sizes:
            self._sync_replica_set(revision, deployment)
        if self._sizes.total() == self._ready(self.revision) == wish.size:
            self.end_rollout()

    def _spec(self, size: int, labels: dict) -> dict:
        selector = {"matchLabels": {"app": self.name} | labels}
        return {"replicas": size, "selector": selector, "template": self.template(self.wish.gpus, labels=labels)}

    def _active(self, revision: int) -> list[LivePod]:
        return [one for one in self.pods if one.is_active and one.made.revision == revision]

    def _ready(self, revision: int) -> int:
        return min(sum(one.is_ready for one in self._active(revision)), self._sizes[revision])

    def _roll(self) -> bool:
        """Grow the new ReplicaSet, and take one replica from an old one if that is allowed; return whether it was."""
        wish, sizes, new = self.wish, self._sizes, self.revision
        sizes[new] = min(sizes[new] + max(wish.size + wish.surge - sizes.total(), 0), wish.size)
        old = [one for one, size in sizes.items() if size and one != new]
        if not old or sizes.total() - sizes[new] + self._ready(new) <= wish.size - wish.unavailable:
            return False
        sizes[min(old, key=lambda one: self._ready(one) == sizes[one])] -= 1
        return True

    def _sync_replica_set(self, revision: int, deployment: dict) -> None:
        size, digest = self._sizes[revision], f"rs{revision or ''}"
        labels = {"pod-template-hash": digest} if self.strategy else {}
        counts = {"revision": revision + 1, "desired-replicas": self.wish.size}
        counts["max-replicas"] = self.wish.size + self.wish.surge
        annotations = {f"deployment.kubernetes.io/{name}": str(count) for name, count in counts.items()}
        spec, meta = self._spec(size, labels), labels and {"labels": labels, "annotations": annotations}
        replica_set = self.save("apps/v1", "ReplicaSet", f"{self.name}-{digest}", deployment, meta, spec=spec)
        active = sorted(self._active(revision), key=lambda one: (not one.node, self.is_rolling and not one.is_ready))
        for pod in active[size:]:
            self.world.delete(pod)
        for _ in range(size - len(active)):
            name = f"{self.name}-{next(self.serial)}"
            made = ev.Created(name, self.name, name, self.wish.gpus, revision=revision)
            self.create(made, spec["template"], replica_set)
