"""An existing node as resource rules see it: one machine, with its free resources and its published devices."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Self

import msgspec

from dra_scheduling.allocation.allocator import allocate, fulfil, known_answer, survey
from dra_scheduling.allocation.claims.query import ClaimQuery
from dra_scheduling.allocation.node_answers import NodeAnswers
from dra_scheduling.allocation.outcomes import Allocated, Answer, Chosen, Exhausted, Impossible
from dra_scheduling.allocation.refusals import out_of_time
from dra_scheduling.allocation.search_budget import SearchBudget
from dra_scheduling.allocation.solver.reporter import Reporter
from dra_scheduling.basics.refusals import ClusterEvent, Refusal
from dra_scheduling.basics.resources import PODS, Resources
from dra_scheduling.devices import PoolIndex, PoolOnNode
from dra_scheduling.devices.ledger import Ledger
from dra_scheduling.devices.node_allocatable_resources import ClaimUse
from dra_scheduling.extended_resources.class_index import ClassIndex
from dra_scheduling.fit.host import Host, MachineDevices, ResourceHost
from dra_scheduling.fit.plugins.node_resources_fit import insufficient
from dra_scheduling.fit.plugins.reservation import ledger_for
from dra_scheduling.fit.pod_class import PodClass
from dra_scheduling.fit.pod_needs import ExtendedNeed
from dra_scheduling.state.change_log import ChangeLog
from dra_scheduling.state.node_state import NodeState

NODE_OR_ROOM = ClusterEvent.NODE | ClusterEvent.ROOM


class ClaimDevices(msgspec.Struct, frozen=True):
    """Where devices come from and which of them are taken. With `takes_first`, no devices are preferred."""

    pools: PoolIndex
    ledger: Ledger
    classes: ClassIndex
    takes_first: bool = False


class NodeHost(ResourceHost):
    """The host for one pod on one node after another (`visit`), within one search budget.

    It finds out whether devices can be allocated, without building the allocation. With a change log, these answers are
    cached with the query and shared by all pods with equal claims.
    """

    state: NodeState
    chosen: Chosen | None
    """The devices that the search found on this node, if any."""
    total: Resources | None
    """The pod's requests plus what its devices take of this node, None if they take nothing."""
    is_postponed = False
    """Whether an undecided search had less than a full budget, so that it is worth repeating."""

    def __init__(
        self, pod_class: PodClass, devices: ClaimDevices, budget: SearchBudget, changes: ChangeLog | None = None
    ) -> None:
        self.pod, self.classes = pod_class.pod, devices.classes
        self.budget = budget
        self.steps = 0
        self._requested, self._resolved = pod_class.needs.requested, pod_class.resolved
        self._pools, self._ledger, self._takes_first = devices.pools, devices.ledger, devices.takes_first
        self._changes, self._checks = changes, pod_class.plain_checks
        self._answers: dict[ClaimQuery, NodeAnswers] = {}

    def visit(self, state: NodeState, need: ExtendedNeed | None = None) -> Self:
        """Start on another node and return self. `need` is what earlier rules found for an equivalent node."""
        self.state, self.offered = state, state.offered
        self.need = self._requested if need is None else need
        self.chosen = self.total = None
        self.is_undecided = False
        return self

    @property
    def place(self) -> Host:
        """The node."""
        return self.state

    @property
    def migrating(self) -> tuple[str, ...]:
        """The resources that are changing between device plugin and DRA."""
        return self.state.migrating

    def offers(self, name: str) -> bool:
        """Return whether the host offers the resource itself."""
        return name in self.offered

    def drivers(self) -> frozenset[str]:
        """Return the drivers that have published slices for the node."""
        return self._pools.drivers_on(self.state.place)

    def require_room(self, requests: Resources) -> bool:
        """Return whether the node has room for the requests."""
        return requests.has_room_in(self.state.free)

    def most_free(self, name: str) -> int:
        """Return the free amount of a resource, in base units."""
        return self.state.free.get(name, 0)

    def shortage(self, name: str, wanted: int, free: int) -> Refusal:
        """Return the refusal; it waits for pods to leave only if the empty node would be large enough."""
        wake = ClusterEvent.NODE if self.state.allocatable.get(name, 0) < wanted else NODE_OR_ROOM
        if name == PODS:
            return Refusal(reason="TooManyPods", message="Too many pods", wake=wake)
        return insufficient(name, wanted, free, wake)

    def require_features(self, names: frozenset[str]) -> frozenset[str]:
        """Return the features that the node does not declare."""
        return names.difference(self.state.place.declared_features)

    def require_devices(self) -> Refusal | None:
        """Return why the node has no devices for the claims, or why that is not known."""
        query = self.need.query
        if query is None:
            return None
        if self._changes is None:
            answer = self._search(query, None)
        else:
            cached = self._answers.get(query) or self._refreshed(query, self._changes)
            answer = cached.known(self.state.place.name) or self._search(query, cached)
        if type(answer) is not Chosen:
            return answer.refusal
        self.chosen = answer
        return None

    def published_pools(self) -> Sequence[PoolOnNode]:
        """Return the pools that the node reaches."""
        return self._pools.on_node(self.state.place)

    def search_again(self, need: ExtendedNeed) -> Refusal | None:
        """Search for a narrower need. A reservation that leaves devices for the pod may leave none for this."""
        refusal = super().search_again(need)
        result = None if refusal or self._open_ledger() is self._ledger else self.allocation()
        return refusal if result is None or isinstance(result, Allocated) else result.refusal

    def found_devices(self) -> Iterable[MachineDevices]:
        """Return the devices of all claims; nothing if no device in reach takes resources of the node."""
        resolved = self._resolved
        if not any(item.allocation is not None for item in resolved.claims) and not any(
            pool.takes_of_node for pool in self._pools.on_node(self.state.place)
        ):
            return ()
        return self.all_devices()

    def require_machines(self, classes: Sequence[str]) -> bool:
        """Return whether the node is among them."""
        return self.state.place.name in classes

    def all_devices(self) -> Iterable[MachineDevices]:
        """Return the devices of all claims."""
        resolved, result = self._resolved, self.allocation()
        found = result.allocations if isinstance(result, Allocated) else ()
        planned = {item.claim.key: allocation for item, allocation in zip(resolved.unallocated, found, strict=False)}
        uses = [
            ClaimUse(item.name, item.claim.metadata.name, (item.allocation or planned[item.claim.key]).devices.results)
            for item in resolved.claims
        ]
        if self.need.special is not None:
            uses.append(ClaimUse("", "", found[-1].devices.results))
        return (MachineDevices(self.state.place.name, uses, self._pools.device, self._pools.counters),)

    def require_totals(self, totals: Mapping[str, Resources | Refusal]) -> bool:
        """Return whether the node has room for the pod together with its devices."""
        total = totals[self.state.place.name]
        if isinstance(total, Refusal):
            return False
        self.total = total
        return self.require_room(total)

    def allocation(self) -> Allocated | Impossible | Exhausted | None:
        """Return the devices for the claims of `need` on this node, None if it has none to allocate."""
        query = self.need.query
        if query is None:
            return None
        anchors = [
            result.device_id
            for item in self._resolved.claims
            if item.allocation is not None
            for result in item.allocation.devices.results
            if not result.admin_access
        ]
        return fulfil(query, self.state.place, self._pools, self._open_ledger(), anchors, takes_first=self._takes_first)

    def _open_ledger(self) -> Ledger:
        """Return the ledger in which the devices of a reservation that keeps the pod out are taken."""
        return ledger_for(self._checks, self.state.place.name, self._ledger) if self._checks else self._ledger

    def _search(self, query: ClaimQuery, cached: NodeAnswers | None) -> Answer:
        place, budget = self.state.place, self.budget.after(self.steps)
        if budget.is_late():
            answer = known_answer(query, place, self._pools, self._ledger) or Exhausted(
                refusal=out_of_time([asks[0] for asks in query.asks]), steps=0, is_late=True
            )
        else:
            answer = survey(query, place, self._pools, self._ledger, budget.share, budget.is_late)
            self.steps += answer.steps
        if type(answer) is not Chosen and isinstance(answer, Exhausted):
            self.is_undecided, self.is_postponed = True, budget.share < budget.each or answer.is_late
        elif cached is not None:
            cached.keep(place.name, answer)
        return answer

    def _refreshed(self, query: ClaimQuery, changes: ChangeLog) -> NodeAnswers:
        """Return the answers to the query that are still valid."""
        kept = self._answers[query] = query.on_nodes
        kept.refresh(changes)
        return kept


class AllocatingNodeHost(NodeHost):
    """The one node that was chosen: here the search builds the allocation. A reporter receives each of its steps."""

    reporter: Reporter | None = None
    result: Allocated | Impossible | Exhausted | None = None

    def require_devices(self) -> Refusal | None:
        """Allocate the claims into `result`; return the reason if that fails."""
        query = self.need.query
        if query is None or self.reporter is None:
            self.result = super().allocation()
        else:
            self.result = allocate(
                query.claims, self.state.place, self._pools, self._open_ledger(), reporter=self.reporter
            )
        return None if self.result is None or isinstance(self.result, Allocated) else self.result.refusal

    def allocation(self) -> Allocated | Impossible | Exhausted | None:
        """Return the `result` of the last search."""
        return self.result
