"""The MPI operator 0.8: workers with fixed names, and a launcher that is a Job."""

from dra_histories.checker import events as ev
from dra_histories.controllers.jobs import Job
from dra_histories.controllers.workload import Workload
from dra_histories.plans import RIVAL, Wish

PREFIX = "training.kubeflow.org/"


class LeftLauncher(Workload):
    """The launcher as a workload of the second scheduler. Its MPIJob keeps it up to date."""

    def sync(self) -> None:
        pass


class MpiJob(Workload):
    """A worker is created again once it is gone. The launcher's Job stays, and replaces its pod by itself."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._launcher: Job | None = None
        left = Wish(f"{wish.name}l", "Job", priority=wish.priority, gpus=0, source=RIVAL)
        self._launching = LeftLauncher(world, left) if wish.leaves_launcher else self

    def sync(self) -> None:
        wish = self.wish
        minimum = {"launcher": int(not wish.leaves_launcher), "worker": wish.size}
        self.needs(self.name, minimum, {"launcher": 0} if wish.is_staged else {})
        parts = {
            "Launcher": {"replicas": 1, "template": self._launching.template(0, "OnFailure")},
            "Worker": {"replicas": wish.size, "template": self.template(wish.gpus, "Never")},
        }
        policy = "WaitForWorkersReady" if wish.is_staged else "AtStartup"
        spec = {"mpiReplicaSpecs": parts, "launcherCreationPolicy": policy, "runPolicy": {"backoffLimit": wish.retries}}
        owner = self.save("kubeflow.org/v2beta1", "MPIJob", self.name, spec=spec)
        workers = {one.index: one for one in self.pods if one.made.part == "worker"}
        for index, pod in workers.items():
            if index >= wish.size:
                self.world.delete(pod)
        for index in sorted({*range(wish.size)} - workers.keys()):
            labels = self._labels("worker") | {f"{PREFIX}replica-index": str(index)}
            made = ev.Created(f"{self.name}-worker-{index}", self.name, self.name, wish.gpus, "worker")
            self.create(made, self.template(wish.gpus, "Never", labels), owner, index)
        if self._launcher is None and (not wish.is_staged or sum(one.is_ready for one in self.pods) >= wish.size):
            self._launcher = Job(self._launching, f"{self.name}-launcher", "launcher", 0)
        if self._launcher is not None:
            job = {"parallelism": 1, "completions": 1, "backoffLimit": wish.retries, "podReplacementPolicy": "Failed"}
            template = self._launching.template(0, "OnFailure", self._labels("launcher"))
            self._launcher.sync(job | {"template": template}, owner)
            if self._launcher.state:
                self.end(has_failed=self._launcher.state == "Failed")

    def finish(self) -> None:
        if self._launcher is not None:
            self._launcher.succeed()

    def _labels(self, role: str) -> dict:
        return {f"{PREFIX}job-name": self.name, f"{PREFIX}job-role": role, f"{PREFIX}operator-name": "mpi-operator"}
