"""Host ports: what somebody on the node listens on already."""

from dra_scheduling.basics.refusals import Refusal
from dra_scheduling.fit.host import Host
from dra_scheduling.fit.rule import Rule, RuleView, Wanted
from dra_scheduling.model.pods import Pod
from dra_scheduling.state.host_ports import HostPort, host_ports, port_refusal


class NodePorts(Rule[tuple[HostPort, ...]]):
    """Keeps pods off hosts where another pod has one of their host ports."""

    name = "NodePorts"
    signs_only_spec = True

    def signature(self, pod: Pod, _view: RuleView) -> object:
        """Return what the rule reads of the pod."""
        return host_ports(pod)

    def prepare(self, wanted: Wanted, _: RuleView) -> tuple[HostPort, ...] | None:
        """Return the ports that the pods take, None where they take none."""
        return wanted.ports or None

    def filter(self, prepared: tuple[HostPort, ...], host: Host) -> Refusal | None:
        """Return the refusal for the first port that is taken."""
        taken = host.used_ports
        if taken and not host.node.name:
            # A node without a name is only planned.
            return port_refusal([one.widened for one in prepared], [one.widened for one in taken])
        return port_refusal(prepared, taken)
