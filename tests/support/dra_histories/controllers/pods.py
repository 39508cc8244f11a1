"""Lone pods, notebooks, and streams of small jobs."""

from dra_histories.checker import events as ev
from dra_histories.controllers.workload import Workload


class LonePod(Workload):
    _pod = None
    labels: tuple[tuple[str, str], ...] = ()

    def sync(self) -> None:
        if self._pod is None:
            labels = dict(self.labels) | self.top_labels
            made = ev.Created(self.name, self.name, self.name, self.wish.gpus)
            self._pod, _ = self.create(made, self.template(self.wish.gpus, "Never", labels), None)
        elif not self._pod.is_active:
            self.end(has_failed=self._pod.phase != "Succeeded")

    def finish(self) -> None:
        if self._pod and self._pod.is_ready:
            self.world.end(self._pod, "Succeeded", stays=True)


class Notebook(LonePod):
    """A server of JupyterHub. It has no owner, so only its label shows that it does not end."""

    labels = (("component", "singleuser-server"),)


class Stream(Workload):
    """Submits a lone pod at each interval, unless the last one still waits."""

    _last: LonePod | None = None
    _has_begun = False

    def sync(self) -> None:
        if not self._has_begun:
            self._has_begun = True
            for index in range(self.wish.size):
                self.world.after(index * self.wish.every, self._submit)

    def _submit(self) -> None:
        if not self.has_ended and not (self._last and any(not one.node for one in self._last.pods)):
            name = f"{self.name}x{next(self.serial)}"
            self.world.note(ev.Acted("submit", name))
            self._last = LonePod(self.world, self.wish._replace(name=name, kind="Pod", size=1))
            self._last.sync()


class PodsOfGroup(Workload):
    """A user's PodGroup with pods that nobody replaces. The first has `head_gpus`, starts first, and ends first."""

    _first = None

    def sync(self) -> None:
        wish, minimum = self.wish, self.wish.size - self.wish.surplus
        self.needs(self.name, {"": minimum - bool(self._first and self._first.phase == "Succeeded")})
        if self._first is None:
            self.save_pod_group(minimum)
            self._first, *_ = [self._create(index) for index in range(wish.size)]

    def _create(self, index: int):
        gpus = self.wish.gpus if index else self.wish.head_gpus
        labels = {"kai.scheduler/task-priority": "0" if index else "9"}
        template = self.template(gpus, "Never", labels, {"pod-group-name": self.name})
        return self.create(ev.Created(f"{self.name}-{index}", self.name, self.name, gpus), template, None)[0]

    def finish(self) -> None:
        if self._first.is_ready:
            self.world.end(self._first, "Succeeded", stays=True)
            self.sync()
