"""Finds the first host of a plan that takes a pod, without asking those again that are known to refuse it."""

from collections.abc import Hashable
from functools import partial
from itertools import product

from dra_scheduling.basics.reasons import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL
from dra_scheduling.provisioning.hosts.evaluate_host import evaluate_host, known_refusal
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts
from dra_scheduling.provisioning.hosts.host_spec import Origin
from dra_scheduling.provisioning.hosts.merge_refusals import RefusalSource, TriedHosts
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlanContext, PlannedNode
from dra_scheduling.provisioning.pod_requirements import Variant

WRITTEN = Refusal(
    reason="NodeClaimIsWritten",
    message="it may still become a node that cannot take the pod",
    wake=ClusterEvent.SUPPLY | ClusterEvent.NODE,
)


class KnownHosts:
    """The hosts that a plan has already, in their order."""

    def __init__(self, hosts: Hosts) -> None:
        self._hosts = hosts
        self._closed: dict[Hashable, int] = {}

    def find(self, asked: PendingPod, number: int, tried: TriedHosts) -> tuple[PlannedNode, HostPlacement] | None:
        """Return a host for this variant of the pod. One without devices comes first if the pod needs none."""
        self._hosts.replay_for(asked)
        hosts, context, variant = self._hosts.all, self._hosts.context, asked.variants[number]
        first = max(self._first_open(asked, variant) if context.topology.terms else 0, tried.first_host)
        for is_plain in (None,) if asked.pod_class.has_devices else (True, False):
            for place in range(max(first, tried.next_host.get((number, is_plain), 0)), len(hosts)):
                host = hosts[place]
                if is_plain is not None and host.is_plain is not is_plain:
                    continue
                placement = known_refusal(host, asked, context) or self._consider(host, asked, variant, context)
                if isinstance(placement, HostPlacement):
                    tried.next_host[number, is_plain] = place
                    return host, placement
                if host.spec.origin in {Origin.SETTING_UP, Origin.PLANNED}:
                    tried.refusals[number, RefusalSource(host.spec.origin.value)] = placement
            tried.next_host[number, is_plain] = len(hosts)
        return None

    def named(self, name: str, asked: PendingPod) -> tuple[PlannedNode, HostPlacement] | None:
        """Return the host of that name, if it takes any variant of the pod."""
        self._hosts.replay_for(asked)
        for host, variant in product((one for one in self._hosts.all if one.spec.name == name), asked.variants):
            if isinstance(found := self._consider(host, asked, variant, self._hosts.context), HostPlacement):
                return host, found
        return None

    def _first_open(self, asked: PendingPod, variant: Variant) -> int:
        """Return how many leading hosts the terms by hostname close. All classes with these terms share the answer."""
        hosts, topology = self._hosts.all, self._hosts.context.topology
        terms = [one for one in (*asked.domains, *variant.preferred) if one.key == HOSTNAME_LABEL]
        key = topology.state(terms), *(one.identity for one in terms)
        place = self._closed.get(key, 0)
        self._hosts.context.journal.note_private(partial(self._closed.__setitem__, key, place))
        while place < len(hosts) and any(topology.refusal_of(one, hosts[place].labels.hostname) for one in terms):
            place += 1
        self._closed[key] = place
        return place

    def _consider(
        self, host: PlannedNode, asked: PendingPod, variant: Variant, context: PlanContext
    ) -> HostPlacement | Refusal:
        found = evaluate_host(host, asked, variant, context)
        counts_devices = isinstance(found, HostPlacement) and (
            found.allotment is not None or context.of_node is not None
        )
        if counts_devices and self._hosts.replay(host):
            found = evaluate_host(host, asked, variant, context)
        return WRITTEN if isinstance(found, HostPlacement) and host.is_narrowed_by(found) else found
