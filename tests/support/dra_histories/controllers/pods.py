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
