"""Proves, for a fraction of the cost of a plan, that no NodePool and no NodeClaim in flight has a node for a pod.

The hosts of a plan are asked about the pod alone, and without what comes and goes while the supply stays the same: its
queue's limits, reservations, volumes, affinity, spread and its failures on nodes. All that only rules out more hosts.
So a plan would refuse the pod too, and would do so until the `revision` changes.

The revision misses rare inputs, such as a hand-made claim of a DaemonSet. So all proofs also end some time after any
change in the cluster. In a cluster at rest they last.
"""

from collections.abc import Hashable, Iterable, Sequence
from functools import cached_property

from msgspec.structs import replace

from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.basics.mappings import exchange, keep_bounded
from dra_scheduling.basics.pod_requests import pod_requests
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.times import time_of
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.pod_prechecks import usable_claims
from dra_scheduling.cycle.reporter import CycleReporter, Phase
from dra_scheduling.extended_resources.device_plugin_or_dra import extended_names
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.pods import Node, Pod
from dra_scheduling.provisioning import is_in_flight
from dra_scheduling.provisioning.blocking_nodes import BlockingNodes, suspect_claims
from dra_scheduling.provisioning.hosts.existing_hosts import Hosts, KnownHosts
from dra_scheduling.provisioning.hosts.in_flight_nodeclaims import planned_nodes
from dra_scheduling.provisioning.hosts.new_hosts import LIMIT_REACHED, NewHosts
from dra_scheduling.provisioning.hosts.refusals import NODE_POOL, RefusalSource, TriedHosts
from dra_scheduling.provisioning.nodepool_limits import Limits
from dra_scheduling.provisioning.offering_backoff import BackoffIndex
from dra_scheduling.provisioning.pending_changes import PendingChanges
from dra_scheduling.provisioning.pending_pod import PendingPod, shared_claims_of
from dra_scheduling.provisioning.placeholder_daemons import daemons_evicted_by
from dra_scheduling.provisioning.reserved_capacity import ReservedCapacity
from dra_scheduling.provisioning.result import with_unusable_pools
from dra_scheduling.provisioning.who_provisions import is_beyond_karpenter

MOST_IN_FLIGHT, MOST_ASKED = 64, 4
"""With more NodeClaims in flight, or more that may suit a pod, a proof for each costs more than a plan for all."""
KEPT_ANSWERS = 20_000
BUDGET = SearchBudget(steps=5_000)
"""A longer search for devices is left to a plan, which can go on in the background."""
EXPIRY_SECONDS = 120.0
"""Shorter than any safety net, so that the attempt which a change leads to finds new proofs."""
_CHANGES_SUPPLY = ClusterEvent.SUPPLY | ClusterEvent.CLASSES | ClusterEvent.NODE
_END_OF_TIME = "9999"
Refusals = tuple[Refusal, ...]
Revision = tuple[object, ...]
_NO_PROOFS: Revision = ("no proofs",)


class _Supply:
    """What is read of the NodePools and NodeClaims once for all pods."""

    def __init__(self, cluster: Cluster, flying: Sequence[NodeClaim], now: float) -> None:
        self._cluster, self.flying, self.now = cluster, flying, time_of(now // 1)
        self.limits, self.backoffs = Limits(cluster), BackoffIndex(cluster, self.now)
        self.with_devices = [
            cluster.inventory.claims[host.spec.name] for host in planned_nodes(cluster, flying) if not host.is_plain
        ]
        inventory, capacity = cluster.inventory, ReservedCapacity(cluster)
        tables = ((pool, inventory.table(pool)) for pool in inventory.templates())
        left = [
            (self.limits.within(pool, table), capacity.left(pool, ()).used_up, self.backoffs.of(table))
            for pool, table in tables
        ]
        self.wide, self.has_hosts = _wide_drivers(cluster), bool(left or flying)
        self.offer = inventory.revision, cluster.classes.revision, left, self.wide, self.has_hosts
        """All that the answers of the NodePools depend on."""

    @cached_property
    def situation(self) -> PendingChanges:
        """What a plan would anticipate, without the pods that terminate."""
        return PendingChanges.of(self._cluster, _END_OF_TIME, may_exceed=False)

    def state_of(self, claims: Sequence[NodeClaim]) -> object:
        """Return what the room of these NodeClaims depends on; None if they are too many to be asked."""
        cluster = self._cluster
        if len(claims) > MOST_ASKED:
            return None
        return [
            (
                claim.name,
                claim in self.situation.in_flight,
                claim.spec,
                claim.metadata.labels,
                (state := cluster.node_of(claim)) and (state.node.metadata.labels, state.node.spec, state.allocatable),
                [pod.metadata.uid for pod in cluster.nominated_pods(claim) if self._is_to_come(pod)],
            )
            for claim in claims
        ]

    def _is_to_come(self, pod: Pod) -> bool:
        return self._cluster.is_pending(pod) or pod.metadata.uid in self.situation.going


class ExhaustedSupply:
    """The proofs for one cluster. Pods that ask the same of a node share one. Unless it `is_on`, there are none."""

    def __init__(self, cluster: Cluster, reporter: CycleReporter, expires: float | None, *, is_on: bool) -> None:
        self._cluster, self._reporter, self._is_on = cluster, reporter, is_on
        self.expires = expires
        """When all proofs end; None if nothing has changed since they last did."""
        self._is_outdated = True
        self._flying: dict[str, NodeClaim] = {}
        self._supply: _Supply | None = None
        self._offer: object = None
        self._of_pools: dict[Hashable, Refusals] = {}
        self._of_claims: dict[bool, tuple[object, dict[Hashable, bool]]] = {}
        """For pods with and without devices: the state of the NodeClaims in flight, and which pods they refuse."""
        self._has_suspects: bool | None = None
        cluster.inventory.claim_watchers.append(self._follow_claim)
        for name in cluster.inventory.claims:
            self._follow_claim(name)

    def begin(self) -> None:
        """Forget what holds only within one call of `decide`."""
        self._has_suspects = None

    def changed(self, change: ClusterEvent) -> None:
        """Take note of a change of these kinds."""
        if change & _CHANGES_SUPPLY:
            self._is_outdated = True

    def node_changed(self, node: Node, claims: Iterable[str]) -> None:
        """Take note of a node that the cluster took in or removed, with the names of its NodeClaims."""
        for name in claims:
            self._follow_claim(name)
        if node.name not in self._cluster.nodes:
            self._is_outdated = True

    def start_expiry(self, now: float) -> None:
        """Let the proofs end some time after this change, even if it should not concern them."""
        if self.expires is None and self._is_on:
            self.expires = now + EXPIRY_SECONDS

    def expire(self, now: float) -> bool:
        """Forget all proofs if their time has come; return whether it has."""
        if self.expires is None or now < self.expires:
            return False
        self.expires, self._is_outdated, self._of_pools, self._of_claims = None, True, {}, {}
        return True

    def revision(self, now: float) -> Revision:
        """Return a value that changes whenever a proof may end."""
        if (supply := self._read(now)) is None:
            return _NO_PROOFS
        return supply.offer, supply.state_of(supply.flying), supply.state_of(supply.with_devices)

    def refusals(self, pod: Pod, now: float) -> Refusals:
        """Return why no NodePool makes a node for the pod; nothing if it may get one, or a place on one in flight."""
        if (supply := self._read(now)) is None:
            return ()
        try:
            return self._refusals(supply, _without_volumes(pod))
        except Exception as error:  # noqa: BLE001  without a proof the pod is planned for
            self._reporter.failed(Phase.PLAN, error, (pod,))
            return ()

    def explained(self, pod: Pod, found: Refusals) -> Refusals:
        """Return the pod's `refusals` with what uses up the limits just now: a reservation, or a bad node."""
        cluster = self._cluster
        if (supply := self._supply) is None or all(refusal.reason != LIMIT_REACHED.reason for refusal in found):
            return found
        if self._has_suspects is None:
            self._has_suspects = any(suspect_claims(cluster, supply.limits))
        is_reserved = any(hold.node_pools for hold in cluster.reservations.quotas.values())
        if not (is_reserved or self._has_suspects):
            return found
        return self._ask_pools(supply, _without_volumes(pod), names_nodes=self._has_suspects) or found

    def _follow_claim(self, name: str) -> None:
        inventory = self._cluster.inventory
        claim = inventory.claims.get(name)
        is_flying = claim is not None and is_in_flight(self._cluster, claim) and not inventory.is_karpenters(claim)
        if exchange(self._flying, name, claim if is_flying else None) is not None or is_flying:
            self._is_outdated = True

    def _read(self, now: float) -> _Supply | None:
        """Return the present supply; None while nothing can be proved."""
        if not self._is_outdated and (self._supply is None or self._supply.wide == _wide_drivers(self._cluster)):
            return self._supply
        self._is_outdated, self._supply = False, None
        if self._is_on and len(self._flying) <= MOST_IN_FLIGHT:
            try:
                self._supply = _Supply(self._cluster, [self._flying[name] for name in sorted(self._flying)], now)
            except Exception as error:  # noqa: BLE001  until the supply changes, all pods are planned for
                self._reporter.failed(Phase.PLAN, error, ())
                return None
            if self._supply.offer != self._offer:
                self._offer, self._of_pools, self._of_claims = self._supply.offer, {}, {}
        return self._supply

    def _refusals(self, supply: _Supply, pod: Pod) -> Refusals:
        cluster = self._cluster
        if isinstance(resolved := usable_claims(cluster, pod), Refusal):
            return ()
        # A claim loses its devices with its last user, without any change of supply.
        is_allocated = any(item.allocation is not None for item in resolved.claims)
        if is_allocated and supply.has_hosts:
            return ()
        asks_for = cluster.pod_classes.lasting_key(pod, resolved)
        key = asks_for, is_beyond_karpenter(cluster, pod), daemons_evicted_by(cluster, (pod,))
        if (found := self._of_pools.get(key)) is None:
            with cluster.reservations.waived():
                found = keep_bounded(self._of_pools, key, self._ask_pools(supply, pod), KEPT_ANSWERS)
        if not found or not supply.flying:
            return found
        requests = (item.claim.spec.devices.requests for item in resolved.unallocated)
        needs_devices = any(requests) or bool(extended_names(pod_requests(pod)))
        # A pod of a NodeClaim may bring the devices of a shared claim with it.
        with_shared = key, shared_claims_of(resolved)
        return found if self._is_refused_in_flight(supply, pod, with_shared, needs_devices=needs_devices) else ()

    def _ask_pools(self, supply: _Supply, pod: Pod, *, names_nodes: bool = False) -> Refusals:
        cluster, tried = self._cluster, TriedHosts()
        if (asked := self._asked(pod)) is None or (supply.has_hosts and self._may_use(asked, supply.wide)):
            return ()
        with cluster.statement():
            hosts = Hosts(cluster, BUDGET, supply.now, PendingChanges(), supply.backoffs)
            new_hosts = NewHosts(cluster, hosts, supply.limits)
            for number in _required_variants(asked):
                for template in cluster.inventory.templates():
                    answer = new_hosts.propose(template, asked, asked.variants[number])
                    if not isinstance(answer, Refusal) or _is_undecided(hosts):
                        return ()
                    tried.refusals[number, RefusalSource(NODE_POOL, template.name)] = answer
            found = with_unusable_pools(cluster, asked, tried.merge())
            return BlockingNodes(cluster, supply.limits, hosts.context).named_in(asked, found) if names_nodes else found

    def _is_refused_in_flight(self, supply: _Supply, pod: Pod, key: Hashable, *, needs_devices: bool) -> bool:
        """Whether no NodeClaim in flight takes the pod beside those that it was made for."""
        claims = supply.with_devices if needs_devices else supply.flying
        if not claims or (state := supply.state_of(claims)) is None:
            return not claims
        if self._of_claims.get(needs_devices, (None,))[0] != state:
            self._of_claims[needs_devices] = state, {}
        known = self._of_claims[needs_devices][1]
        if (is_refused := known.get(key)) is None:
            keep_bounded(known, key, is_refused := self._ask_claims(supply, pod, claims), KEPT_ANSWERS)
        return is_refused

    def _ask_claims(self, supply: _Supply, pod: Pod, claims: Sequence[NodeClaim]) -> bool:
        if (asked := self._asked(pod)) is None:
            return False
        names = {claim.name for claim in claims}
        flying = tuple(claim for claim in supply.situation.in_flight if claim.name in names)
        with self._cluster.statement(), self._cluster.reservations.waived():
            hosts = Hosts(
                self._cluster, BUDGET, supply.now, replace(supply.situation, in_flight=flying), supply.backoffs
            )
            known, tried = KnownHosts(hosts), TriedHosts()
            has_host = any(known.find(asked, number, tried) for number in _required_variants(asked))
            return not (has_host or _is_undecided(hosts))

    def _may_use(self, asked: PendingPod, drivers: frozenset[str]) -> bool:
        """Whether the pod may get devices of these drivers."""
        if drivers and any(map(self._cluster.classes.serving, asked.pod_class.extended)):
            return True
        requests = (request for claim in asked.pod_class.claims for request in claim.requests)
        selections = (way.criteria.selection for request in requests for way in request.alternatives)
        return any(selection.may_select(driver) for selection in selections for driver in drivers)

    def _asked(self, pod: Pod) -> PendingPod | None:
        cluster = self._cluster
        if isinstance(resolved := usable_claims(cluster, pod), Refusal):
            return None
        found = cluster.pod_classes.lasting_class(pod, resolved, cluster.classes)
        if not isinstance(found, PodClass) or found.refusal is not None:
            return None
        return PendingPod(pod, found, resolved, cluster.classes, cluster.features)


def _wide_drivers(cluster: Cluster) -> frozenset[str]:
    """Return the drivers with devices that a new node may reach. These come free without any change of supply."""
    return frozenset(pool.key.driver for pool in cluster.pools.wide())


def _without_volumes(pod: Pod) -> Pod:
    return replace(pod, spec=replace(pod.spec, volumes=())) if pod.has_storage else pod


def _required_variants(asked: PendingPod) -> list[int]:
    """Return the numbers of the variants that have given up all that the pod only prefers."""
    return [number for number, variant in enumerate(asked.variants) if not variant.avoids]


def _is_undecided(hosts: Hosts) -> bool:
    return BUDGET.after(hosts.context.effort.steps).is_spent
