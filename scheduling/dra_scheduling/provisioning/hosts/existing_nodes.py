"""Initialized nodes as hosts of a plan, created lazily, the best for a pod class first."""

from collections.abc import Hashable, Iterator
from itertools import chain

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.cluster import Cluster
from dra_scheduling.provisioning.hosts.evaluation import evaluate_host
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts, host_of_node
from dra_scheduling.provisioning.hosts.spec import Origin
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.provisioning.planned_node import HostPlacement, PlannedNode


class ExistingNodes:
    """The nodes that take moved pods, or pods for which the plan opens a domain. The ranking says which to ask."""

    __slots__ = ("_budget", "_cluster", "_hosts", "_last", "_left", "_situation", "_there")

    def __init__(self, cluster: Cluster, situation: PendingChanges, hosts: Hosts, budget: SearchBudget) -> None:
        self._cluster = cluster
        self._situation = situation
        self._hosts = hosts
        self._budget = budget
        self._there = {host.spec.name: host for host in hosts.all if host.spec.origin is Origin.THERE}
        self._last: dict[Hashable, tuple[str, ...]] = {}
        self._left: dict[Hashable, Iterator[str]] = {}

    def take(self, asked: PendingPod) -> PlannedNode | None:
        """Return the node that takes the pod from now on, None if there is none."""
        # A node that refused one pod of a group refuses the others until a domain opens: a plan only adds to it.
        topology = self._hosts.context.topology
        group = topology.group_of(asked), topology.state_for(asked)
        self._hosts.context.journal.note_private(self._left.clear)
        if group not in self._left:
            self._left[group] = self._cluster.statement().evaluate(asked.pod_class, self._budget)
            self._last.pop(group, None)
        for name in chain(self._last.pop(group, ()), self._left[group]):
            if host := self.take_on(name, asked):
                self._last[group] = (name,)
                return host
        return None

    def take_on(self, name: str, asked: PendingPod) -> PlannedNode | None:
        """Return this node if it takes the pod from now on."""
        self._hosts.replay_for(asked)
        host = self._host(name)
        placement = self._placement(host, asked) if host is not None else None
        if host is None or placement is None:
            return None
        host.reserve(asked, placement, self._hosts.context)
        self._hosts.placed(host, asked, placement)
        return host

    def _host(self, name: str) -> PlannedNode | None:
        if name in self._situation.closed or name not in self._cluster.nodes:
            return None
        host = self._there.get(name)
        if host is None:
            state = self._cluster.nodes[name]
            if state.node.is_being_set_up:
                return None
            host = self._there[name] = host_of_node(state)
        return host

    def _placement(self, host: PlannedNode, asked: PendingPod) -> HostPlacement | None:
        # A node that is there already is good enough without what the pod only prefers.
        demanded = [one for one in asked.variants if not one.avoids] or asked.variants
        answers = (evaluate_host(host, asked, variant, self._hosts.context) for variant in demanded)
        return next(_placements(answers), None)


def _placements(answers: Iterator[object]) -> Iterator[HostPlacement]:
    return (answer for answer in answers if isinstance(answer, HostPlacement))
