"""`spark-submit`: a driver without an owner, which creates its executors once it is ready."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload
from dra_histories.world import LivePod


class SparkApplication(Workload):
    """The driver replaces lost executors, and ends only after one of them has worked for the run time."""

    _driver: LivePod | None = None

    def sync(self) -> None:
        wish = self.wish
        if self._driver is None:
            made = ev.Created(f"{self.name}-driver", self.name, self.name, wish.head_gpus)
            self._driver, self._raw = self.create(made, self._template("driver", wish.head_gpus), None)
        elif not self._driver.is_active:
            self.end(has_failed=self._driver.phase != "Succeeded")
        elif self._driver.is_ready:
            for _ in range(wish.size + 1 - sum(one.is_active for one in self.pods)):
                name = f"{self.name}-exec-{next(self.serial)}"
                made = ev.Created(name, self.name, self.name, wish.gpus, parent=self._driver.made.pod)
                self.create(made, self._template("executor", wish.gpus), self._raw)

    def worker(self) -> LivePod | None:
        return next((one for one in self.pods if one.made.parent and one.is_ready), None)

    def finish(self) -> None:
        if self.worker() is not None:
            self.world.end(self._driver, "Succeeded", stays=True)
            self.end()

    def _template(self, role: str, gpus: int) -> dict:
        queue = {"kai.scheduler/queue": self.named_queue} if self.named_queue else {}
        return self.template(gpus, "Never", {"spark-app-selector": self.name, "spark-role": role} | queue)
