"""What evictions do to services, for the removal of nodes and for victims alike. All of it is read from the cluster.

Two spare replicas may together be the last, and one whose eviction is decided counts as gone. Moves, and preemption by
a guest, ignore the order of victims by harm.

A drain is out of turn if it moves the only replica, or so many that several, and over a quarter, are not ready. Drift
waits only before the last ready replica, while another is being moved or is under 30 minutes old.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property

from dra_scheduling.basics.times import duration_of, seconds_of
from dra_scheduling.charges.restricted_nodes import is_down
from dra_scheduling.cluster import Cluster
from dra_scheduling.cluster.held_places import controller_of
from dra_scheduling.disruption.pod_disruption_budgets import PodBudgets
from dra_scheduling.inventory.replacements import is_to_go
from dra_scheduling.jobs.services import WHOLE, Replica, ServiceKey
from dra_scheduling.model.crds.holds import MOVE, Beneficiary
from dra_scheduling.model.crds.nodeclaims import NodeClaim
from dra_scheduling.model.ids import ObjectKey
from dra_scheduling.model.pod_disruption_budgets import PodDisruptionBudget
from dra_scheduling.model.pods import Pod
from dra_scheduling.topology.pod_selectors import is_covered

START_SECONDS = 1_800.0
"""So long a replica may take to be ready. A drifted node waits for one until that is so old."""
DRAINED_SHARE = 0.25
"""So much of a service may be away for drains, as in a default rollout. Else no node with two replicas could go."""


class ServiceOutages:
    """The services as they will be after all evictions that are decided, except those of the `undecided` pods.

    Ask while nobody is evicted by trial.
    """

    def __init__(self, cluster: Cluster, undecided: Iterable[Pod] = ()) -> None:
        self._cluster, self._services = cluster, cluster.jobs.services
        self._undecided = {pod.key for pod in undecided}
        self._leaving: dict[ObjectKey, bool] = {}
        self._absent: dict[ServiceKey, set[Replica | None]] = {}
        self._going: dict[ServiceKey, list[ObjectKey]] = {}
        self._kept: dict[tuple[ObjectKey, ServiceKey], bool] = {}

    def caused_by(self, pods: Iterable[Pod]) -> list[ServiceKey]:
        """Return the services that lose their last ready replica with these pods."""
        lost = self._replicas(pods)
        return self._stopped(lost.values(), lost)

    def caused_by_victims(self, pods: Iterable[Pod]) -> list[ServiceKey]:
        """Return the same for pods that make room for a job. To stop an idle notebook for that is no outage."""
        return self.caused_by(filter(self._is_in_use, pods) if self._services else ())

    def beyond[Part](self, most: int, parts: Mapping[Part, Sequence[Pod]]) -> dict[Part, str]:
        """Return the parts whose eviction, in this order, would cause more than `most` outages, each with why."""
        found, gone, stopped = dict[Part, str](), dict[ObjectKey, Replica](), set[ServiceKey]()
        for part, pods in parts.items():
            lost = self._replicas(pod for pod in pods if pod.key not in gone and self._is_in_use(pod))
            more = self._stopped(lost.values(), lost, gone)
            if len(stopped.union(more)) > most:
                found[part] = _last_of(more[0])
            else:
                gone |= lost
                stopped.update(more)
        return found

    def below_safe_number[Part](
        self, parts: Mapping[Part, Sequence[Pod]], safe: Collection[ObjectKey]
    ) -> Iterator[Part]:
        """Yield the parts with `safe` pods for which no spare replica would stay, if all parts were evicted."""

        def may_go(key: ObjectKey) -> bool:
            # A replica that a drain is about to evict cannot take the place of a safe one.
            state = self._cluster.nodes.get(pod.spec.node_name) if (pod := self._cluster.pod(key)) else None
            is_closed = state is not None and (state.node.spec.unschedulable or is_down(state.node))
            return is_closed or self._is_leaving(key)

        def going(service: ServiceKey) -> list[ObjectKey]:
            if service not in self._going:
                self._going[service] = list(filter(may_go, self._services.pods(service)))
            return self._going[service]

        def service_of(pod: Pod) -> ServiceKey | None:
            return replica.service if (replica := self._services.replica_of(pod)) else None

        return self._cluster.charges.protection.equal_replicas.beyond_spares(parts, safe, going, service_of)

    def out_of_turn[Part](
        self, moved: Mapping[Part, Sequence[Pod]], evicted: Iterable[Pod] = (), share: float = 0.0
    ) -> dict[Part, str]:
        """Return the parts that may not move together with the earlier ones and the `evicted` pods, each with why.

        Of each service one replica may be away, or this `share` of them.
        """
        found, gone = dict[Part, str](), self._replicas(evicted)
        for part, pods in moved.items():
            lost = self._replicas(pods)
            if why := next(self._objections(lost, gone, share), ""):
                found[part] = why
            else:
                gone |= lost
        return found

    def against_drains[Part](self, nodes: Mapping[Part, Sequence[Pod]]) -> dict[Part, str]:
        """Return `out_of_turn` for nodes. A drain evicts all pods at once, unless a budget sets its pace."""
        if not self._services:
            return {}
        # One pod that no budget holds back may be the one that the budget of the others counts on.
        hurried = self._replicas(pod for pods in nodes.values() for pod in pods if not self._is_paced(pod))
        services = {one.service for one in hurried.values()}

        def is_unpaced(pod: Pod) -> bool:
            return (replica := self._services.replica_of(pod)) is not None and replica.service in services

        unpaced = {node: list(filter(is_unpaced, pods)) for node, pods in nodes.items()}
        found = self.out_of_turn(unpaced, share=DRAINED_SHARE)
        return {node: f"a pod on it is {why}" for node, why in found.items()}

    def is_worth_waiting(self, pods: Sequence[Pod], now: float) -> bool:
        """Whether the pods are the last that serve, and another replica is moving or starting."""
        own = {pod.key for pod in pods}
        for pod in (one for service in self.caused_by(pods) for one in self._pods(service) if one.key not in own):
            meta = pod.metadata
            is_recent = now < seconds_of(meta.deletion_timestamp or meta.creation_timestamp) + START_SECONDS
            if is_recent or (self._is_leaving(pod.key) and not meta.is_deleting):
                return True
        return False

    @cached_property
    def _budgets(self) -> PodBudgets:
        return PodBudgets(self._cluster.budgets)

    def _is_paced(self, pod: Pod) -> bool:
        """Whether a budget keeps the pod's service up during a drain. None can make up for a lost head."""
        replica = self._services.replica_of(pod)
        if replica is None or replica.name == WHOLE:
            return False
        is_kept = any(self._keeps_a_replica(one, replica.service) for one in self._budgets.of(pod))
        return is_kept and _drain_waits_for_start(self._cluster, pod)

    def _keeps_a_replica(self, budget: PodDisruptionBudget, service: ServiceKey) -> bool:
        """Whether the budget lets fewer pods go than the service has replicas under it. It may select others too."""

        def is_under_budget(key: ObjectKey) -> bool:
            pod = self._cluster.pod(key)
            return pod is not None and not pod.metadata.is_deleting and is_covered(pod, budget)

        if (asked := (budget.key, service)) not in self._kept:
            status, replicas = budget.status, self._services.replicas(service)
            serving = (keys for one, keys in replicas.items() if one.name != WHOLE)
            covered = sum(all(map(is_under_budget, keys)) for keys in serving)
            # Pods that are not ready may become so during the drain.
            may_go = max(status.expected_pods, status.current_healthy) - status.desired_healthy
            self._kept[asked] = status.desired_healthy > 0 and may_go < covered
        return self._kept[asked]

    def _is_in_use(self, pod: Pod) -> bool:
        idle = self._cluster.idle_jobs
        return not (idle.pods and idle.of(pod))

    def _objections(
        self, lost: Mapping[ObjectKey, Replica], gone: Mapping[ObjectKey, Replica], share: float
    ) -> Iterator[str]:
        for service in sorted({one.service for one in lost.values()}):
            taken = {one for one in (*lost.values(), *gone.values()) if one.service == service}
            most = max(len(self._services.replicas(service)) * share, 1)
            if len(taken) > most:
                yield f"one of several replicas of {_name(service)} that would go at once"
            if None in (absent := self._absent_of(service)) or len(absent | taken) > most:
                yield f"waiting for another replica of {_name(service)} to be ready"
            if not self._survives(service, lost, gone):
                yield _last_of(service)

    def _absent_of(self, service: ServiceKey) -> set[Replica | None]:
        """Return the replicas that are not ready or about to go. None stands for those that have no pod yet."""
        if service not in self._absent:
            cluster, services, pods = self._cluster, self._services, self._pods(service)
            found = self._absent[service] = set()
            found.update(one for one in services.replicas(service) if not services.is_ready(one, self._is_leaving))
            wanted = dict(filter(None, map(cluster.jobs.wanted_pods, pods)))
            if len(pods) < sum(wanted.values()) or not _moving_owners(cluster).isdisjoint(map(controller_of, pods)):
                found.add(None)
        return self._absent[service]

    def _stopped(self, replicas: Iterable[Replica], *gone: Collection[ObjectKey]) -> list[ServiceKey]:
        services = sorted({one.service for one in replicas})
        return [one for one in services if not self._survives(one, *gone) and self._survives(one)]

    def _survives(self, service: ServiceKey, *gone: Collection[ObjectKey]) -> bool:
        return self._services.survives(service, lambda key: any(key in one for one in gone) or self._is_leaving(key))

    def _replicas(self, pods: Iterable[Pod]) -> dict[ObjectKey, Replica]:
        bound = (pod for pod in pods if pod.spec.node_name) if self._services else ()
        return {pod.key: replica for pod in bound if (replica := self._services.replica_of(pod))}

    def _pods(self, service: ServiceKey) -> list[Pod]:
        return list(filter(None, map(self._cluster.pod, self._services.pods(service))))

    def _is_leaving(self, key: ObjectKey) -> bool:
        if key not in self._leaving:
            pod = self._cluster.pod(key)
            self._leaving[key] = key not in self._undecided and (pod is None or _is_to_be_evicted(self._cluster, pod))
        return self._leaving[key]


def outage_inputs(cluster: Cluster, claims: Iterable[NodeClaim]) -> object:
    """Return what `ServiceOutages` reads besides pods and budgets. The `claims` include all that are to go."""
    going = [(one, state.node) for one in claims if is_to_go(one) and (state := cluster.node_of(one))]
    return going, frozenset(cluster.faults.evicting), _moving_owners(cluster), cluster.jobs.scalings


def _moving_owners(cluster: Cluster) -> set[Beneficiary]:
    """Return the controllers that have yet to replace a pod that was evicted for a move."""
    moved = (one.pod for one in cluster.holds.of_kind(MOVE) if not cluster.placements.takes_room(one.id))
    return set(map(controller_of, filter(None, moved)))


def _is_to_be_evicted(cluster: Cluster, pod: Pod) -> bool:
    if cluster.placements.is_victim(pod.metadata.uid) or pod.key in cluster.faults.evicting:
        return True
    inventory, state = cluster.inventory, cluster.nodes.get(pod.spec.node_name)
    return state is not None and any(is_to_go(inventory.claims[one]) for one in inventory.claims_of_node(state.node))


def _drain_waits_for_start(cluster: Cluster, pod: Pod) -> bool:
    """Whether a replica has time to start before the grace period of the pod's node overrides all budgets."""
    inventory, state = cluster.inventory, cluster.nodes.get(pod.spec.node_name)
    claims = (inventory.claims[one] for one in inventory.claims_of_node(state.node)) if state else ()
    periods = (duration_of(one.spec.termination_grace_period) for one in claims)
    return all(seconds is None or seconds - pod.grace_seconds >= START_SECONDS for seconds in periods)


def _last_of(service: ServiceKey) -> str:
    return f"needed to keep {_name(service)} up"


def _name(service: ServiceKey) -> str:
    return f"{service.kind} {service.namespace}/{service.name}"
