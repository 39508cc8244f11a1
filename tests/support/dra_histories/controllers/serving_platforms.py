"""KServe 0.20's model on several nodes and Knative 1.23's revisions, each with the Deployments below it."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.world import LivePod

LATE_SECONDS, CANARY_SECONDS, IDLE_SECONDS = 3, 400, 90


class _OfDeployments(Workload):
    """Keeps a ReplicaSet for each revision and part."""

    def _active(self, revision: int, part: str | None = None) -> list[LivePod]:
        own = (one for one in self.pods if one.is_active and one.made.revision == revision)
        return [one for one in own if part in {None, one.made.part}]

    def _deployment(self, name: str, owner: dict, size: int, labels: dict) -> dict:
        spec = {"replicas": size, "selector": {"matchLabels": {"app": self.name}}, "template": self.template(0)}
        return self.save("apps/v1", "Deployment", name, owner, {"labels": self.top_labels | labels}, spec=spec)

    def _keep(self, deployment: dict, size: int, made: ev.Created, labels: dict) -> None:
        name = f"{deployment['metadata']['name']}-{made.revision}"
        labels = labels | {"pod-template-hash": name}
        template = self.template(self.wish.gpus, labels=labels)
        spec = {"replicas": size, "selector": {"matchLabels": labels}, "template": template}
        replica_set = self.save("apps/v1", "ReplicaSet", name, deployment, spec=spec)
        active = sorted(self._active(made.revision, made.part), key=lambda one: (not one.node, not one.is_ready))
        for pod in active[size:]:
            self.world.delete(pod)
        for _ in range(size - len(active)):
            pod = f"{self.name}-{next(self.serial)}"
            self.create(made._replace(pod=pod, gang=made.gang or pod), template, replica_set)


class MultiNodeService(_OfDeployments):
    """Each edit makes a generation. The last one that was ready stays until the newest is. Workers may come late."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._workers, self._serving = {0: wish.size - 1}, 0
        self._workers_at = world.now + LATE_SECONDS * wish.is_staged
        world.after(LATE_SECONDS, self.wake)

    def scale(self, size: int) -> None:
        super().scale(max(size, 2))
        self.roll(is_broken=False)

    def roll(self, *, is_broken: bool) -> None:
        super().roll(is_broken=is_broken)
        self._workers[self.revision] = self.wish.size - 1

    def sync(self) -> None:
        meta = {"name": self.name, "uid": f"uid-of-{self.name}"}
        owner = {"apiVersion": "serving.kserve.io/v1beta1", "kind": "InferenceService", "metadata": meta}
        if sum(one.is_ready for one in self._active(self.revision)) == self.wish.size:
            self._serving = self.revision
        parts = {"head": "predictor", "worker": "predictor-worker"}
        for part in list(parts)[: 1 + (self.world.now >= self._workers_at)]:
            sizes = self._workers if part == "worker" else dict.fromkeys(self._workers, 1)
            name = f"{self.name}-{parts[part]}"
            deployment = self._deployment(name, owner, sizes[self.revision], _generation(self.revision))
            for revision, size in sizes.items():
                self.needs(gang := f"{self.name}/{revision}", {"head": 1, "worker": self._workers[revision]})
                made = ev.Created("", self.name, gang, self.wish.gpus, part, revision=revision)
                self._keep(deployment, size * (revision in {self._serving, self.revision}), made, _generation(revision))
        if self._serving == self.revision:
            self.end_rollout()


def _generation(revision: int) -> dict[str, str]:
    return {"isvc.generation": str(revision + 1)}


class KnativeService(_OfDeployments):
    """A new revision is a canary for a while. Then it gets all requests, and the old one is scaled to zero later."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._main, self._rolled_at = 0, 0.0
        self._idle_until: dict[int, float] = {}
        world.note(ev.Routed(self.name, 0))

    def roll(self, *, is_broken: bool) -> None:
        super().roll(is_broken=is_broken)
        self._rolled_at = self.world.now
        self.world.after(CANARY_SECONDS, self.wake)

    def sync(self) -> None:
        now, new, wish = self.world.now, self.revision, self.wish
        is_proven = now >= self._rolled_at + CANARY_SECONDS and any(one.is_ready for one in self._active(new))
        if is_proven and self._main != new:
            self._idle_until[self._main], self._main = now + IDLE_SECONDS, new
            self.world.note(ev.Routed(self.name, new))
            self.world.after(IDLE_SECONDS, self.wake)
        traffic = [
            {"revisionName": f"{self.name}-{one}", "percent": part} for one, part in ((self._main, 90), (new, 10))
        ]
        self.save("serving.knative.dev/v1", "Service", self.name, status={"traffic": traffic})
        kept = {self._main, new, *(one for one, end in self._idle_until.items() if now < end)}
        for revision in range(new + 1):
            name, size = f"{self.name}-{revision}", wish.size * (revision in kept)
            labels = {"serving.knative.dev/service": self.name, "serving.knative.dev/revision": name}
            owner = {
                "apiVersion": "serving.knative.dev/v1",
                "kind": "Revision",
                "metadata": {"name": name, "uid": name},
            }
            made = ev.Created("", self.name, "", wish.gpus, revision=revision)
            self._keep(self._deployment(name, owner, size, labels), size, made, labels)
        if kept == {new} and sum(one.is_ready for one in self._active(new)) == wish.size:
            self.end_rollout()
