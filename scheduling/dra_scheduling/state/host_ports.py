"""Host ports: two pods of a node cannot listen on the same one."""

from collections.abc import Collection
from typing import NamedTuple

from dra_scheduling.basics.pod_requests import is_sidecar
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Pod

ANY_ADDRESS = "0.0.0.0"  # noqa: S104 - the API's wildcard, nothing is bound here
DEFAULT_PROTOCOL = "TCP"


class HostPort(NamedTuple):
    """A port of a node, on one of its addresses or on all (`0.0.0.0`)."""

    ip: str
    protocol: str
    port: int

    def clashes(self, other: HostPort) -> bool:
        """Whether both cannot be used at the same time."""
        return (
            self.port == other.port
            and self.protocol == other.protocol
            and (self.ip == other.ip or ANY_ADDRESS in {self.ip, other.ip})
        )

    @property
    def widened(self) -> HostPort:
        """The port as plans count it: `::` stands for all addresses, as in Karpenter, unlike in kube-scheduler."""
        return self._replace(ip=ANY_ADDRESS) if self.ip == "::" else self

    def __str__(self) -> str:
        where = "" if self.ip == ANY_ADDRESS else f"{self.ip}:"
        return f"{where}{self.port}/{self.protocol}"


def host_ports(pod: Pod) -> tuple[HostPort, ...]:
    """Return the host ports that the pod holds while it runs; init containers other than sidecars hold none.

    With `hostNetwork` every container port is one, as the server defaults it.
    """
    found: list[HostPort] = []
    containers = pod.spec.containers
    if pod.spec.init_containers:
        containers += tuple(filter(is_sidecar, pod.spec.init_containers))
    for container in containers:
        for port in container.ports:
            number = port.host_port or (port.container_port if pod.spec.host_network else 0)
            if number:
                found.append(HostPort(port.host_ip or ANY_ADDRESS, port.protocol or DEFAULT_PROTOCOL, number))
    return tuple(found)


def port_refusal(wanted: Collection[HostPort], taken: Collection[HostPort]) -> Refusal | None:
    """Return the refusal for the first wanted port that somebody on the node has."""
    for port in wanted:
        if any(port.clashes(other) for other in taken):
            return Refusal(
                reason="HostPortTaken",
                message=f"node(s) didn't have free ports for the requested pod ports: {port}",
                after_name=f"host port {port} is taken",
                wake=ClusterEvent.ROOM | ClusterEvent.NODE,
            )
    return None


def daemon_port_refusal(port: HostPort, daemon: ObjectKey) -> Refusal:
    """Return the refusal for a port that a DaemonSet has on every such node to come."""
    return Refusal(
        reason="HostPortTaken",
        message=f"host port {port} is taken by DaemonSet {daemon}",
        wake=ClusterEvent.SUPPLY | ClusterEvent.NODE,
    )
