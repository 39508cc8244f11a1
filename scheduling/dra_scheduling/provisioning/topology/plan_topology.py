"""The world after a plan, as affinity and spread see it: planned nodes are domains, and their pods are counted.

The verdicts come from the `Domains` that judge existing nodes. Nothing is counted until a pod of the plan has a term.

A plan keeps no room for later pods that need the same hostname. No pod is planned where it could lock out an earlier
one, whatever its priority; DaemonSet pods and pods of other schedulers are not held back.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from enum import Enum, auto
from functools import partial

from msgspec.structs import replace

from dra_scheduling.basics.journal import Journal
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.requirements import HOSTNAME_LABEL, Requirement
from dra_scheduling.cluster import Cluster
from dra_scheduling.fit.plugins.inter_pod_affinity import AffinityDomains, AntiAffinityDomains
from dra_scheduling.fit.plugins.pod_topology_spread import SpreadDomains
from dra_scheduling.inventory.daemonset_overhead import DaemonSetOverhead
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning.hosts.labels import HostLabels, present_name
from dra_scheduling.provisioning.hosts.refusals import host_refusal
from dra_scheduling.provisioning.hosts.spec import Origin
from dra_scheduling.provisioning.pending_pod import PendingPod
from dra_scheduling.topology.domains import Domains
from dra_scheduling.topology.node_sets import Partition
from dra_scheduling.topology.placed_pods import PlacedPod
from dra_scheduling.topology.pod_selectors import SelectorIndex
from dra_scheduling.topology.pod_terms import AffinityTerm, terms_of

BLOCKS_PLANNED_POD = "BlocksPlannedPod"
Minimum = Callable[[SpreadDomains], int]
"""Returns the minimum of a spread, with the empty domains that the plan may still add."""


class PlannedTerm:
    """One term and the planned pods that have it. This class guards anti-affinity.

    Nodes come up in any order. A pod that is planned later may therefore be bound earlier, and the terms of the pods
    before it have to hold even then.
    """

    def __init__(self, domains: Domains, journal: Journal) -> None:
        self.domains = domains
        self.is_required = False
        """Whether any pod requires the term; others only prefer it."""
        self.reachable: Counter[str] = Counter()
        """For affinity: how many groups of pods with the term could get a new node in each domain."""
        self.undecided: Refusal | None = None
        """Set while a selected pod waits for a NodeClaim whose domain is not known."""
        self._owners: dict[str, ObjectKey] = {}
        self._journal = journal

    def add_owner(self, pod: Pod, value: str) -> None:
        """Note that a pod with the term is about to be counted in the domain."""
        if value not in self._owners:
            self._owners[value] = pod.key
            self._journal.note(self._owners.popitem)

    def refusal(self, node: Node, arriving: Sequence[Pod]) -> Refusal | None:
        """Return which planned pod might not be bound if the node and these pods were there first."""
        if not self._owners:
            return None
        owner = self._blocked_owner(node, sum(map(self.domains.selects, arriving)))
        if owner is None:
            return None
        message = f"it would break a rule by {self.domains.key} of pod {owner}, which is planned and not bound yet"
        return host_refusal(BLOCKS_PLANNED_POD, message, ClusterEvent.DOMAINS)

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        value = node.metadata.labels.get(self.domains.key)
        return self._owners.get(value) if selected and value is not None else None


class PlannedAffinity(PlannedTerm):
    """The first pod of a group relies on no peer being bound in another domain before it."""

    def add_owner(self, pod: Pod, value: str) -> None:
        """Note the pod if it is the first of its group."""
        if not self.domains.counts.pods and self.domains.allows(value):
            super().add_owner(pod, value)

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        value = node.metadata.labels.get(self.domains.key)
        is_elsewhere = value is not None and value not in self._owners
        return next(iter(self._owners.values())) if selected and is_elsewhere else None


class PlannedSpread(PlannedTerm):
    """A spread pod relies on its domain not getting too full, and on no empty domain lowering the minimum."""

    def __init__(self, domains: SpreadDomains, journal: Journal, minimum: Minimum) -> None:
        super().__init__(domains, journal)
        self._spread, self._minimum = domains, minimum

    def _blocked_owner(self, node: Node, selected: int) -> ObjectKey | None:
        spread, counts = self._spread, self.domains.counts
        value, skew = spread.partition.domain_of(node), spread.term.max_skew
        if value is None:
            return None
        if value in counts.domains:
            is_too_full = selected and counts.of(value) + selected > skew + self._minimum(spread)
            return self._owners.get(value) if is_too_full else None
        if not spread.minimum or counts.most() <= skew + selected:
            return None
        return next((pod for domain, pod in self._owners.items() if counts.of(domain) > skew + selected), None)


class TermIndex:
    """Finds the terms that count a pod without trying all of them."""

    def __init__(self, terms: Iterable[PlannedTerm]) -> None:
        self._terms = list(terms)
        self._by_selector = SelectorIndex[int]()
        self._by_owner: dict[AffinityTerm, int] = {}
        self._found: dict[ObjectKey, list[PlannedTerm]] = {}
        for number, term in enumerate(self._terms):
            if isinstance(counted := term.domains.counted, AffinityTerm):
                self._by_owner[counted] = number
            else:
                self._by_selector.add(number, counted.selectors[0])

    def selecting(self, pod: Pod) -> list[PlannedTerm]:
        """Return the terms that count the pod, in their order."""
        if pod.key not in self._found:
            own = {self._by_owner[one] for one in terms_of(pod).anti_affinity if one in self._by_owner}
            candidates = (self._terms[number] for number in sorted(own.union(self._by_selector.candidates(pod))))
            self._found[pod.key] = [one for one in candidates if one.domains.selects(pod)]
        return self._found[pod.key]


class PoolDomains(Enum):
    """Which domains that NodePools could add count as empty ones, and so keep the minimum of a spread at 0."""

    ALL = auto()
    HOSTNAMES = auto()
    NONE = auto()


class PlanTopology:
    """The `terms` that pods of one plan have. To be used in a statement, whose end undoes all counting."""

    def __init__(self, cluster: Cluster) -> None:
        self.terms: dict[Hashable, PlannedTerm] = {}
        self.pool_domains = PoolDomains.NONE
        self.spreads: dict[Partition, list[PlannedTerm]] = {}
        """The spread constraints among the terms, by the nodes that are their domains."""
        self._cluster, self._topology, self._journal = cluster, cluster.topology, cluster.journal
        self._daemons: dict[ObjectKey, Pod] = {}
        self._counted: dict[str, None] = {}
        self._index = TermIndex(())
        self._offered: dict[str, frozenset[str]] = {}

    def expect_daemons(self) -> None:
        """Make the anti-affinity of DaemonSets known to the classes of pods, even if they have no pod yet."""
        for daemon in self._cluster.inventory.daemon_sets.values():
            if terms := terms_of(daemon.pod).anti_affinity:
                self._topology.terms.count_pending(terms, 1)
                self._journal.note(partial(self._topology.terms.count_pending, terms, -1))

    def watch(self, pods: Sequence[PendingPod]) -> list[PlannedTerm]:
        """Add the required and preferred terms of the pods; return those that are new."""
        wanted = {one.identity: one for pod in pods for one in (*pod.domains, *pod.preferred)}
        new = {
            key: planned_term(one, self._journal, self._minimum) for key, one in wanted.items() if key not in self.terms
        }
        if new:
            self._journal.note(partial(self._set_terms, self.terms))
            self._set_terms(self.terms | new)
        for domains in (one for pod in pods for one in pod.domains):
            self.terms[domains.identity].is_required = True
        return list(new.values())

    def adds_domain(self, partition: Partition, value: str | None) -> bool:
        """Whether a node with this value would be the first of its domain."""
        return value is not None and value not in self._topology.nodes.table(partition).members

    def loses_domain(self, removed: Iterable[Node]) -> bool:
        """Whether one of these nodes was the last of its domain in a spread."""
        return any(self.adds_domain(one, one.domain_of(node)) for node in removed for one in self.spreads)

    def selecting(self, pod: Pod) -> list[PlannedTerm]:
        """Return the terms that count the pod."""
        return self._index.selecting(pod)

    def group_of(self, asked: PendingPod) -> Hashable:
        """Return what the pod shares with those that get the same answers in this plan."""
        return (asked.group, *self.selecting(asked.pod)) if self.terms else asked.group

    def undecided(self, asked: PendingPod) -> Refusal | None:
        """Return which launch the pod has to wait for before its terms can be judged."""
        return next(filter(None, (self.terms[one.identity].undecided for one in asked.domains)), None)

    def daemons(self, host: HostLabels) -> Iterator[tuple[DaemonSetOverhead, Pod]]:
        """Yield the DaemonSets that a term counts and that may still start a pod on the host, with that pod."""
        for key, pod in self._daemons.items() if host.spec.origin is not Origin.THERE else ():
            daemon = self._cluster.inventory.overhead(key)
            if daemon.tolerates(host.spec.taints) and daemon.may_run(host.requirements):
                owners = (one.metadata.controller for one in self._cluster.placements.pods_on(host.name))
                if not any(owner is not None and owner.name == key.name for owner in owners):
                    yield daemon, pod

    def is_new(self, host: HostLabels) -> bool:
        """Whether the host and its DaemonSet pods are not counted yet."""
        return host.spec.origin is not Origin.THERE and host.name not in self._counted

    def count_host(self, host: HostLabels) -> None:
        """Count a future node, with the pods of its DaemonSets."""
        if host.spec.origin is Origin.THERE:
            return
        if self.is_new(host):
            self._counted[host.name] = None
            self._journal.note(self._counted.popitem)
        self._topology.set_node(host.name, node := host.node())
        for pod in self._daemon_pods(host, node):
            key = ObjectKey(pod.metadata.namespace, f"{pod.metadata.name} on {host.name}")
            self._topology.place(key, PlacedPod(pod, host.name))

    def count_pod(self, host: HostLabels, asked: PendingPod) -> None:
        """Count a pod on a host that is counted."""
        node = self._topology.nodes.by_name.get(host.name)
        for domains in asked.domains:
            if node is not None and domains.key in node.metadata.labels:
                self.terms[domains.identity].add_owner(asked.pod, node.metadata.labels[domains.key])
        self._topology.place(asked.pod.key, PlacedPod(asked.pod, host.name))

    def note_undecided(self, term: PlannedTerm, host: HostLabels, pods: Iterable[Pod]) -> None:
        """Let pods with the term wait if it counts a pod of a NodeClaim that was written with its domain open."""
        key, everyone = term.domains.key, (*pods, *(pod for _, pod in self.daemons(host)))
        pod = next(filter(term.domains.selects, everyone), None) if key != HOSTNAME_LABEL else None
        if pod is not None and len(host.values(key)) > 1:
            message = f"pod {pod.key} waits for NodeClaim {host.name}, whose {key} is not known before its launch"
            term.undecided = host_refusal("DomainUndecided", message, ClusterEvent.DOMAINS)

    def refusal_of(self, domains: Domains, value: str | None) -> Refusal | None:
        """Return why a term closes the domain; None stands for a node without the label."""
        if value is None:
            return domains.missing
        if isinstance(domains, SpreadDomains) and domains.count(value) > domains.slack and self._can_grow(domains):
            return domains.refusal_beside_empty_domain(value)
        return domains.refusal_of(value)

    def refusal(self, host: HostLabels, pod: Pod, required: Sequence[Domains]) -> Refusal | None:
        """Return why the pod cannot be on the host: by one of its terms, or for the sake of a planned pod."""
        node, is_new = host.node(), self.is_new(host)
        daemons = self._daemon_pods(host, node) if is_new else []
        point = len(self._journal)
        if daemons:
            self.count_host(host)
        own = next(filter(None, (self.refusal_of(one, node.metadata.labels.get(one.key)) for one in required)), None)
        self._journal.rollback(point)
        guards = [term for one in (pod, *daemons) for term in self.selecting(one)]
        for partition, terms in self.spreads.items() if is_new else ():
            if self.adds_domain(partition, partition.domain_of(node)):
                guards += terms
        return own or next(filter(None, (one.refusal(node, (pod, *daemons)) for one in guards)), None)

    def state(self, terms: Iterable[Domains]) -> Hashable:
        """Return a value that stays the same as long as these terms open no host that they have closed."""
        return tuple(self._state_of(one) for one in terms if not isinstance(one, AntiAffinityDomains))

    def state_for(self, asked: PendingPod) -> Hashable:
        """Return the `state` of all terms that concern the pod."""
        if not self.terms:
            return ()
        guards = (one.domains for one in self.selecting(asked.pod))
        return self.pool_domains, self.state((*asked.domains, *asked.preferred, *guards))

    def _state_of(self, domains: Domains) -> Hashable:
        if not isinstance(domains, SpreadDomains):
            return len(domains.counts.pods)
        minimum = self._minimum(domains)
        if domains.key == HOSTNAME_LABEL:
            return minimum
        counts, values = domains.counts, self._topology.nodes.table(Partition(domains.key)).members
        return frozenset([value for value in values if counts.of(value) > minimum + domains.slack])

    def _minimum(self, spread: SpreadDomains) -> int:
        return 0 if self._can_grow(spread) else spread.minimum

    def _can_grow(self, spread: SpreadDomains) -> bool:
        if spread.key == HOSTNAME_LABEL:
            return self.pool_domains is not PoolDomains.NONE
        return self.pool_domains is PoolDomains.ALL and not spread.counts.domains.keys() >= self._values(spread.key)

    def _values(self, key: str) -> frozenset[str]:
        if key not in self._offered:
            inventory = self._cluster.inventory
            tables = ((inventory.table(one), one.requirements) for one in inventory.templates())
            values = (table.values_of(present_name(key), table.everything, known) for table, known in tables)
            self._offered[key] = frozenset().union(*values)
        return self._offered[key]

    def _daemon_pods(self, host: HostLabels, node: Node) -> list[Pod]:
        def is_met(term: Iterable[Requirement]) -> bool:
            return all(one.has(node.metadata.labels.get(one.key)) for one in term)

        return [pod for daemon, pod in self.daemons(host) if any(map(is_met, daemon.terms))]

    def _set_terms(self, terms: dict[Hashable, PlannedTerm]) -> None:
        self.terms, self._index = terms, TermIndex(terms.values())
        self.spreads, self._daemons = {}, {}
        for term in terms.values():
            if isinstance(term.domains, SpreadDomains):
                self.spreads.setdefault(term.domains.partition, []).append(term)
        for key, daemon in sorted(self._cluster.inventory.daemon_sets.items()) if terms else ():
            pod = replace(daemon.pod, metadata=replace(daemon.pod.metadata, name=f"{key.name} (DaemonSet)"))
            if self.selecting(pod):
                self._daemons[key] = pod


def planned_term(domains: Domains, journal: Journal, minimum: Minimum) -> PlannedTerm:
    """Return the guard for this kind of term."""
    if isinstance(domains, SpreadDomains):
        return PlannedSpread(domains, journal, minimum)
    return (PlannedAffinity if isinstance(domains, AffinityDomains) else PlannedTerm)(domains, journal)
