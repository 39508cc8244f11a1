"""Deprecated methods of the writers, which only old programs call."""

from collections.abc import Iterable
from functools import cached_property

from dra_deprecated.old_members import warn
from dra_operator.roles.scheduler.writers.writer import Ended
from dra_scheduling.cycle.events import WriteResult
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.assignments import Assignment


class OldBindRequestWriter:
    """What `BindRequestWriter` does for a caller whose reports name no decision."""

    @cached_property
    def _latest(self) -> dict[str, Ended[Pod]]:
        """By pod UID, the report of its last decision, until that is made."""
        return {}

    def supersede(self, pod: Pod) -> None:
        """Take note that the pod has a later decision, which needs no BindRequest."""
        warn("BindRequestWriter", "supersede", "the decision of BindRequestWrite")
        self._latest.pop(pod.metadata.uid, None)

    def _unless_superseded(self, members: Iterable[Assignment], ended: Ended[Pod]) -> Ended[Pod]:
        """Return `ended` without the failures of decisions that have a successor: the loop would take that back."""

        def report(pod: Pod, result: WriteResult) -> None:
            is_latest = self._latest.get(pod.metadata.uid) is report
            if is_latest and result is not WriteResult.UNSETTLED:
                del self._latest[pod.metadata.uid]
            if is_latest or result in {WriteResult.DONE, WriteResult.UNSETTLED}:
                ended(pod, result)

        self._latest.update((one.pod.metadata.uid, report) for one in members)
        return report
