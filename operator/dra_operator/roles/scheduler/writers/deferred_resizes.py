"""The Event for a pod whose resize waits for room. From 1.38 on, Kubernetes expects its scheduler to preempt."""

from collections.abc import Callable

from dra_operator.api.events import EventMessage, warning
from dra_scheduling.basics.pod_resize import is_resize_deferred
from dra_scheduling.model.pods import Pod

REASON = "ResizePreemptionUnsupported"
MESSAGE = "the resize waits for room, and this scheduler preempts only for pending pods: wait, or recreate the pod"


class DeferredResizes:
    """Reports each wait of a pod of ours once."""

    def __init__(
        self, scheduler_names: frozenset[str], report: Callable[[EventMessage], None], *, may_write: Callable[[], bool]
    ) -> None:
        self._scheduler_names, self._report, self._may_write = scheduler_names, report, may_write
        self._reported: set[str] = set()

    def changed(self, pod: Pod) -> None:
        """Check a pod that is new or different."""
        uid = pod.metadata.uid
        if pod.spec.scheduler_name not in self._scheduler_names or not is_resize_deferred(pod):
            self._reported.discard(uid)
        elif uid not in self._reported and self._may_write():
            self._reported.add(uid)
            self._report(warning(pod, REASON, MESSAGE))

    def removed(self, uid: str) -> None:
        """Forget an object that is gone."""
        self._reported.discard(uid)
