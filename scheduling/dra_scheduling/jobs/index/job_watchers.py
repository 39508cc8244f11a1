"""Tells the rest of the scheduler which pods and groups have other terms than before."""

from collections.abc import Callable, Collection, Iterable, Sequence

from dra_scheduling.jobs.index.job_lookup import JobLookup
from dra_scheduling.jobs.job import (
    JobKey,
)
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

JobWatcher = Callable[[Sequence[Pod]], object]


class JobWatchers(JobLookup):
    """The calls of the watchers."""

    _by_namespace: dict[str, set[JobKey]]
    watchers: list[JobWatcher]
    replacement_watchers: list[JobWatcher]
    time_watchers: list[JobWatcher]
    group_watchers: list[Callable[[JobKey], object]]

    def touch_group(self, key: JobKey) -> None:
        """Report to the `group_watchers` that something about the group has changed."""
        for watcher in self.group_watchers:
            watcher(key)

    def touch_namespace(self, name: str) -> None:
        """Do `touch_group` for each job of a namespace."""
        for key in sorted(self._by_namespace.get(name, ())):
            self.touch_group(key)

    def retime(self, keys: Iterable[ObjectKey]) -> None:
        """Follow new run times. A pod that waits may end in time for reserved room now."""
        pods, placements = self._pods(keys), self._placements
        placements.touch_nodes_of(pod.key for pod in pods)
        for watcher in self.time_watchers:
            watcher(pods)
        waiting = [pod for pod in pods if not (pod.spec.node_name or placements.takes_room(pod.metadata.uid))]
        for watcher in self.watchers if waiting else ():
            watcher(waiting)

    def _replaced_otherwise(self, keys: Collection[ObjectKey]) -> None:
        for watcher in self.replacement_watchers:
            watcher(self._pods(keys))

    def _notify(self, key: JobKey) -> None:
        self.touch_group(key)
        self._notify_pods(self._pods(self._members.get(key, ())))

    def _notify_pods(self, pods: Sequence[Pod]) -> None:
        for watcher in self.watchers if pods else ():
            watcher(pods)
