"""KubeRay 1.8: a head and one group of workers, whose replicas may have several hosts."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.world import LivePod


class RayCluster(Workload):
    """A pod counts until it is gone. A replica that has lost a host is deleted, and one with a new name is created."""

    def sync(self) -> None:
        wish = self.wish
        least = wish.size - wish.surplus
        group = {"groupName": "gpu", "replicas": wish.size, "minReplicas": least, "maxReplicas": 10}
        group |= {"numOfHosts": wish.copies, "template": self.template(wish.gpus)}
        spec = {"headGroupSpec": {"template": self.template(wish.head_gpus)}, "workerGroupSpecs": [group]}
        owner = self._save_cluster(spec | {"enableInTreeAutoscaling": not least}, least)
        if all(one.made.part != "head" for one in self.pods):
            labels = self._labels() | {"ray.io/group": "headgroup", "ray.io/node-type": "head"}
            made = ev.Created(f"{self.name}-head-{next(self.serial)}", self.name, self.name, wish.head_gpus, "head")
            self.create(made, self.template(wish.head_gpus, labels=labels), owner)
        replicas: dict[str, list] = {}
        for pod in self.pods:
            if pod.made.part == "worker":
                replicas.setdefault(pod.made.replica, []).append(pod)
        broken = [pods for pods in replicas.values() if len(pods) < wish.copies]
        for pods in broken or list(replicas.values())[wish.size :]:
            for pod in pods:
                self.world.delete(pod)
        free = sorted({*range(wish.size)} - {pods[0].index for pods in replicas.values()})
        for index in () if broken else free[: max(wish.size - len(replicas), 0)]:
            self._create_replica(index, owner)

    def _save_cluster(self, spec: dict, least: int) -> dict:
        self.needs(self.name, {"head": 1, "worker": least * self.wish.copies})
        return self.save("ray.io/v1", "RayCluster", self.name, spec=spec)

    def _labels(self) -> dict[str, str]:
        return {"ray.io/cluster": self.name}

    def _create_replica(self, index: int, owner: dict) -> None:
        wish, replica = self.wish, f"gpu-{next(self.serial)}"
        for host in range(wish.copies):
            labels = self._labels() | {"ray.io/group": "gpu", "ray.io/node-type": "worker"}
            labels["ray.io/worker-group-replica-index"] = str(index)
            if wish.copies > 1:
                labels |= {"ray.io/worker-group-replica-name": replica, "ray.io/replica-host-index": str(host)}
            name = f"{self.name}-{replica}-{host}"
            made = ev.Created(name, self.name, self.name, wish.gpus, "worker", replica, wish.copies)
            self.create(made, self.template(wish.gpus, labels=labels), owner, index)


class RayService(RayCluster):
    """Its cluster has a copy of its labels. Each worker serves by itself, so only the head is needed."""

    def _save_cluster(self, spec: dict, _least: int) -> dict:
        self.needs(self.name, {"head": 1})
        service = self.save("ray.io/v1", "RayService", self.name, spec={"rayClusterConfig": spec})
        return self.save("ray.io/v1", "RayCluster", f"{self.name}-c", service, {"labels": self.top_labels}, spec=spec)

    def _labels(self) -> dict[str, str]:
        return {"ray.io/cluster": f"{self.name}-c", "ray.io/serve": "true"}


class RayJob(RayCluster):
    """Its submitter is as large as its head, and is created once all pods of the cluster are ready."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._raw: dict = {}
        self._batch_job: dict | None = None

    def sync(self) -> None:
        super().sync()
        wish, template = self.wish, self.template(self.wish.head_gpus, "Never")
        if self._batch_job is None and sum(pod.is_ready for pod in self.pods) > wish.size * wish.copies:
            spec = {"template": template, "backoffLimit": 100}
            self._batch_job = self.save("batch/v1", "Job", self.name, self._raw, spec=spec)
        if self._batch_job is not None and self._submitter() is None:
            name = f"{self.name}-submitter-{next(self.serial)}"
            gang = f"{self.name}/{ev.SUBMITTER}"
            self.world.note(ev.Needs(gang, {ev.SUBMITTER: 1}))
            self.create(ev.Created(name, self.name, gang, wish.head_gpus, ev.SUBMITTER), template, self._batch_job)

    def worker(self) -> LivePod | None:
        return pod if (pod := self._submitter()) and pod.is_ready else None

    def finish(self) -> None:
        if pod := self.worker():
            self.world.end(pod, "Succeeded")
            self.world.delete_owner(self.name)
            self.end()

    def _submitter(self) -> LivePod | None:
        return next((pod for pod in self.pods if pod.made.part == ev.SUBMITTER), None)

    def _save_cluster(self, spec: dict, least: int) -> dict:
        wish = self.wish
        admitted = {"head": 1, "worker": wish.size * wish.copies, ev.SUBMITTER: 1}
        self.needs(self.name, {"head": 1, "worker": least * wish.copies}, admitted=admitted)
        own = {"rayClusterSpec": spec, "submitterPodTemplate": self.template(wish.head_gpus, "Never")}
        status = {"jobDeploymentStatus": "Running" if self._batch_job else "Initializing"}
        self._raw = self.save("ray.io/v1", "RayJob", self.name, spec=own, status=status)
        return self.save("ray.io/v1", "RayCluster", f"{self.name}-c", self._raw, {"labels": self.top_labels}, spec=spec)

    def _labels(self) -> dict[str, str]:
        return {"ray.io/cluster": f"{self.name}-c"}
