"""`InMemoryReport` as the first release had it. Only the table of moved names leads here."""

from dra_binder.ports import WaitCause
from dra_scheduling.model.crds.bindrequests import BindRequest
from dra_scheduling.model.pods import Pod
from dra_simulator.testing.fake_ports import InMemoryReport


class OldInMemoryReport(InMemoryReport):
    """Calls the event of a bound pod `Bound`."""

    __slots__ = ()

    def bound(self, request: BindRequest, pod: Pod) -> None:  # noqa: ARG002  as the port
        """Note the event."""
        self.events.append(("Bound", pod.metadata.uid, ""))

    def waiting(self, request: BindRequest, pod: Pod, reason: str, cause: WaitCause = WaitCause.DEVICES) -> None:
        """Note the event."""
        super().waiting(request, pod, reason, cause)
