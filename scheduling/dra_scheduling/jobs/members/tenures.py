"""Since when each service has been running. Of two services, the one that ran first has the quota.

A new pod stores that time in its grant. Only the gap between a service's last pod and its replacement is bridged from
memory, so after a restart within it the service counts as new.
"""

from dra_scheduling.basics.mappings import add_count, exchange
from dra_scheduling.jobs.families.family import ServiceKey
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.metadata.grant import grant_of
from dra_scheduling.model.pods import Pod

GAP_SECONDS = 300.0
NOT_YET = "~"
"""Sorts after every time."""
TenureState = tuple[tuple[ServiceKey, str, float], ...]


def bound_time(pod: Pod) -> str:
    """Return when the pod was bound, or else started."""
    return (pod.spec.node_name and (pod.bound_at or pod.status.start_time)) or NOT_YET


def started_at(pod: Pod) -> str:
    """Return when a pod with a node got it, as far as its status says."""
    return pod.bound_at or pod.status.start_time or pod.metadata.creation_timestamp


def _own_since(pod: Pod) -> str:
    return (grant.since if (grant := grant_of(pod)) else "") or bound_time(pod)


class Tenures:
    """The services that have a bound pod, or had one a moment ago."""

    def __init__(self) -> None:
        self._now = 0.0
        self._pods: dict[ObjectKey, ServiceKey] = {}
        self._counts: dict[ServiceKey, int] = {}
        self._since: dict[ServiceKey, str] = {}
        self._ended: dict[ServiceKey, float] = {}
        """When the last pod went, the earliest first."""

    def since(self, pod: Pod, service: ServiceKey) -> str:
        """Return from when a pod of the service counts as running."""
        return _own_since(pod) if pod.spec.node_name else self._since.get(service, NOT_YET)

    def advance(self, now: float) -> None:
        """Forget the services that have had no pod for too long."""
        self._now = now
        while self._ended and self._ended[first := next(iter(self._ended))] + GAP_SECONDS < now:
            del self._ended[first], self._since[first]

    def set_pod(self, pod: Pod, service: ServiceKey) -> None:
        """Take over a pod that serves."""
        if not pod.spec.node_name or self._pods.get(pod.key, service) != service:
            self.remove_pod(pod.key)
        if pod.spec.node_name:
            if exchange(self._pods, pod.key, service) is None:
                add_count(self._counts, service, 1)
                self._ended.pop(service, None)
            self._since[service] = min(self._since.get(service, NOT_YET), _own_since(pod))

    def remove_pod(self, key: ObjectKey) -> None:
        """Forget a pod, if it is known."""
        if (service := self._pods.pop(key, None)) and not add_count(self._counts, service, -1):
            if self._now:
                self._ended[service] = self._now
            else:
                # Without a clock nothing would end the gap.
                del self._since[service]

    @property
    def state(self) -> TenureState:
        """Each service with its time, and the end of its last pod, or 0 while it has one."""
        return tuple((service, since, self._ended.get(service, 0.0)) for service, since in sorted(self._since.items()))

    def restore(self, state: TenureState) -> None:
        """Take over an earlier `state`, after the pods."""
        for service, since, end in sorted(state, key=lambda one: one[2]):
            if end and service not in self._counts:
                self._since[service], self._ended[service] = since, end
            elif service in self._since:
                self._since[service] = since
