"""JobSet 0.12: an initializer that completes, workers, and a driver that waits until they are ready."""

from dra_histories.controllers.jobs import Job, job_spec
from dra_histories.controllers.workload import Workload

PREFIX = "jobset.sigs.k8s.io/"
INITIALIZER_SECONDS, COLLECTED_SECONDS = 40, 30


class JobSet(Workload):
    """A failed Job restarts the set: all Jobs are deleted in the foreground, and then created anew."""

    def __init__(self, world, wish) -> None:
        super().__init__(world, wish)
        self._jobs: dict[tuple[str, int], Job] = {}
        self._old: list[Job] = []
        self._restarts = 0
        self._initializing: Job | None = None

    def sync(self) -> None:
        if self._old and self.pods:
            return
        while self._old:
            self._old[-1].collect()
            self.world.drop(self._old.pop().raw)
        parts = self._parts()
        owner = self._save(parts)
        for part in parts:
            self._tell_needs()
            if all(self._count(one["name"], one["status"]) == self._size(one["name"]) for one in part["dependsOn"]):
                for index in range(part["replicas"]):
                    self._job(part["name"], index)
            for (name, index), job in self._jobs.items():
                if name == part["name"]:
                    self._sync_job(job, part, index, owner)
        self._follow_jobs()
        self._save(parts)

    def crash(self, pod) -> None:
        for job in self._jobs.values():
            job.crash(pod)

    def finish(self) -> None:
        if all(self._count(one["name"], "Ready") == one["replicas"] for one in self._parts()):
            for job in self._jobs.values():
                job.succeed()

    def _follow_jobs(self) -> None:
        initializer = self._jobs.get(("init", 0))
        if initializer and initializer.is_ready and self._initializing is not initializer:
            self._initializing = initializer
            self.world.after(INITIALIZER_SECONDS, lambda: self._initialized(initializer))
        if any(one.state == "Failed" for one in self._jobs.values()):
            if self._restarts == self.wish.restarts:
                self.end(has_failed=True)
                return
            self._restarts += 1
            self._old, self._jobs = list(self._jobs.values()), {}
            for pod in self.pods:
                self.world.delete(pod)
            self.wake()
        elif self._count("work", "Complete") == self.wish.copies:
            self.end()

    def _initialized(self, job: Job) -> None:
        self._initializing = None
        job.succeed()
        self.world.after(COLLECTED_SECONDS, job.collect)

    def _size(self, part: str) -> int:
        return self.wish.copies if part == "work" else 1

    def _count(self, part: str, status: str) -> int:
        """Return how many Jobs of the part are Complete, or else at least Ready."""
        jobs = (job for (name, _), job in self._jobs.items() if name == part)
        return sum(one.state == "Complete" or (status == "Ready" and one.is_ready) for one in jobs)

    def _gpus(self, part: str) -> int:
        return self.wish.gpus if part == "work" else self.wish.head_gpus

    def _parts(self) -> list[dict]:
        wish = self.wish
        after = {
            "init": [],
            "work": [{"name": "init", "status": "Complete"}] * wish.has_initializer,
            "driver": [{"name": "work", "status": "Ready"}],
        }
        return [
            {
                "name": name,
                "replicas": self._size(name),
                "dependsOn": after[name],
                "template": {
                    "spec": job_spec(self, wish.size if name == "work" else 1, self.template(self._gpus(name), "Never"))
                },
            }
            for name in ["init"] * wish.has_initializer + ["work"] + ["driver"] * wish.is_staged
        ]

    def _tell_needs(self) -> None:
        wish = self.wish
        if wish.has_initializer and not self._count("init", "Complete"):
            self.needs(self.name, {"init-0": 1})
            return
        workers = {f"work-{index}": wish.size for index in range(wish.copies)}
        later = {"driver-0": wish.head_gpus} if wish.is_staged else {}
        self.needs(self.name, workers | dict.fromkeys(later, 1), later)

    def _job(self, part: str, index: int) -> None:
        if (part, index) not in self._jobs:
            self._jobs[part, index] = Job(self, f"{self.name}-{part}-{index}", f"{part}-{index}", self._gpus(part))

    def _sync_job(self, job: Job, part: dict, index: int, owner: dict) -> None:
        own = {
            f"{PREFIX}jobset-name": self.name,
            f"{PREFIX}replicatedjob-name": part["name"],
            f"{PREFIX}replicatedjob-replicas": str(part["replicas"]),
            f"{PREFIX}job-index": str(index),
            f"{PREFIX}restart-attempt": str(self._restarts),
        }
        spec = part["template"]["spec"] | {"template": self.template(self._gpus(part["name"]), "Never", own, own)}
        job.sync(spec, owner, {"labels": own, "annotations": own})

    def _save(self, parts: list[dict]) -> dict:
        statuses = []
        for name in (one["name"] for one in parts):
            done, jobs = self._count(name, "Complete"), sum(key[0] == name for key in self._jobs)
            ready = self._count(name, "Ready") - done
            statuses.append({"name": name, "succeeded": done, "ready": ready, "active": jobs - done, "failed": 0})
        spec = {"replicatedJobs": parts, "failurePolicy": {"maxRestarts": self.wish.restarts}}
        status = {"restarts": self._restarts, "restartsCountTowardsMax": self._restarts}
        status["replicatedJobsStatus"] = statuses
        return self.save("jobset.x-k8s.io/v1alpha2", "JobSet", self.name, spec=spec, status=status)
