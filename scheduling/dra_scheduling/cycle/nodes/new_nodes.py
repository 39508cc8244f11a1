"""The provisioner as a part of the loop: it follows objects and writes, and wakes the pods that wait for nodes."""

from collections.abc import Mapping

from dra_scheduling.basics.reasons import ClusterEvent
from dra_scheduling.cycle.background.searches import BackgroundSearches
from dra_scheduling.cycle.events import Event, LeadershipChanged, NodeClaimWrite, WriteResult
from dra_scheduling.cycle.nodes.provisioner import Provisioner
from dra_scheduling.cycle.nodes.terminating_pods import begins_to_terminate
from dra_scheduling.cycle.part import LoopPart, ObservedChange
from dra_scheduling.cycle.pending.pending_pods import PendingPods
from dra_scheduling.cycle.reporter import CycleReporter
from dra_scheduling.model.pods import Pod


class NewNodes(LoopPart):
    """Joins the provisioner and the queue of pending pods."""

    def __init__(
        self, provisioner: Provisioner, pods: PendingPods, reporter: CycleReporter, searches: BackgroundSearches
    ) -> None:
        self._searches = searches
        self._provisioner, self._pods, self._reporter = provisioner, pods, reporter

    def after_change(self, change: ObservedChange, wake: ClusterEvent) -> None:
        """Wake the pods whose NodeClaims nobody need wait for any more."""
        value, before, is_removed, now = change
        if isinstance(value, Pod) and not is_removed and isinstance(before, Pod) and begins_to_terminate(before, value):
            self._provisioner.terminates(value)
        for name in self._provisioner.changed(value, wake, now):
            self._pods.queue.wake_nominated(name, now)

    def observe_event(self, event: Event, now: float) -> None:
        """Follow the writes of NodeClaims, and begin with those of an earlier leader."""
        match event:
            case LeadershipChanged(is_leading=True):
                self._provisioner.begin()
            case NodeClaimWrite(name, WriteResult.DONE):
                self._reporter.nominated(self._provisioner.written(name))
            case NodeClaimWrite(name):
                pods, wake = self._provisioner.not_written(name)
                for pod in pods:
                    self._pods.pause(pod.key, pod.metadata.uid, now)
                self._pods.queue.wake(wake, now)
            case _:
                pass

    def next_time(self) -> float | None:
        """Return when a plan is due, or at once if a NodeClaim may be needless."""
        if self._provisioner.has_suspects or self._searches.has_plan:
            return 0.0
        return None if self._searches.is_running else self._provisioner.next_time()

    def saved(self) -> Mapping[str, object]:
        """Return the provisioner's state."""
        return {"provision": self._provisioner.state}
